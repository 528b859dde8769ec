/** Makes a table over PostgreSQL's common types from a seed, with awkward values and statements. */
import { hash } from 'node:crypto';

interface Kind {
  readonly types: readonly string[];
  /** A column takes one of these lists. */
  readonly values: readonly (readonly string[])[];
  /** In all of these, # stands for the column. */
  readonly conditions: readonly string[];
  readonly aggregates?: readonly string[];
  readonly keys?: readonly string[];
}

const NUMBERS = {
  conditions: ['# / 2 > 1', '# > 0.1', '# <= 2.7', '(# + 1) / 4 = 1', '# BETWEEN 0.1 AND 3', '#::int % 2 = 0'],
  aggregates: ['avg(# / 4)', 'sum(round(#))', 'sum(#) / count(*)', 'avg(10 / nullif(#, 0))', 'avg(coalesce(#, 1) / 2)'],
};
const WHOLE = ['-7', '0', '1', '3', '50'];
const TEXTS = {
  conditions: [
    "# <> 'ab'",
    "# = ''",
    "# IN ('ab', 'NULL')",
    "# LIKE 'a_'",
    "# LIKE 'A%'",
    "# < 'b'",
    "#::text = 'AB'",
    "nullif(#, 'ab') IS NULL",
  ],
  aggregates: ['count(#)', 'sum(length(#))', "sum(CASE # WHEN 'AB' THEN 1 ELSE 2 END)"],
  keys: ['#', 'upper(#)', "coalesce(#, 'none')"],
};
const WORDS = ['', 'ab', 'AB', 'ab ', ' b', 'NULL', 'NA', 'Zoe'];
const INSTANTS = [
  '2025-03-09 07:30Z',
  '2025-03-09 12:00Z',
  '2025-03-31 22:30Z',
  '2025-07-01 00:00Z',
  '2025-12-31 23:59:59.5Z',
];
const TIMES = {
  conditions: [
    "# >= '2025-03-09 03:00-08'",
    "#::date <= '2025-03-31'",
    "# < timestamptz '2025-07-01 03:00+02'",
    "# BETWEEN '2025-03-09' AND '2025-07-01T00:00:00Z'",
    "# + interval '1 day' > '2025-04-02'",
  ],
  keys: ['extract(hour FROM #)', 'extract(isodow FROM #)'],
};

const KINDS: Readonly<Record<string, Kind>> = {
  whole: { types: ['int2', 'int4', 'int8'], values: [WHOLE], ...NUMBERS },
  round: { types: ['numeric(5,2)', 'numeric(4)', 'numeric', 'float8'], values: [WHOLE], ...NUMBERS },
  broken: {
    types: ['real', 'float8', 'numeric(12,8)'],
    values: [
      ['0.1', '0.5', '2.5', '-1.5', '2.7'],
      ['0.1', '2.5', 'NaN'],
    ],
    ...NUMBERS,
  },
  cost: {
    types: ['money'],
    values: [['1200.50', '-3', '7']],
    conditions: ['#::numeric > 0'],
    aggregates: ['avg(#::numeric / 2)'],
  },
  word: { types: ['text', 'varchar(9)', 'text COLLATE "en-x-icu"'], values: [WORDS], ...TEXTS },
  padded: { types: ['char(4)', 'char(6)'], values: [WORDS], ...TEXTS },
  caseless: { types: ['citext'], values: [WORDS], ...TEXTS },
  level: {
    types: ['level'],
    values: [
      ['low', 'mid', 'high'],
      ['none', 'low', 'top'],
    ],
    conditions: [
      "# >= 'mid'",
      "'high' > #",
      "# BETWEEN 'low' AND 'high'",
      "#::text > 'low'",
      "greatest(#, 'mid') = 'mid'",
    ],
    keys: ['#'],
  },
  instant: {
    types: ['timestamptz', 'timestamptz(0)'],
    values: [INSTANTS],
    ...TIMES,
    aggregates: [
      "avg(extract(epoch FROM # - '2025-01-01 00:00Z') / 3600)",
      "avg(extract(hour FROM # AT TIME ZONE 'America/New_York'))",
      'avg(extract(epoch FROM #)::bigint % 86400)',
    ],
  },
  clock: {
    types: ['timestamp'],
    values: [INSTANTS],
    ...TIMES,
    aggregates: ["avg(extract(hour FROM # AT TIME ZONE 'UTC'))"],
  },
  day: { types: ['date'], values: [['2024-02-29', '2025-01-01']], conditions: ["# + 1 < '2024-03-02'"] },
  slot: {
    types: ['time'],
    values: [['08:00', '09:00', '23:59:59.5']],
    conditions: ["# > '9:00'", "# = time '8:00'"],
    keys: ['#'],
  },
  flag: { types: ['bool'], values: [['t', 'f']], conditions: ['#', '# IS NOT TRUE'], keys: ['#'] },
};
const ZONES = ['America/Los_Angeles', 'UTC', 'Asia/Kolkata', 'Europe/Berlin'];
const PEOPLE = 1500;

export const SHARED_TYPES = "CREATE EXTENSION citext; CREATE TYPE level AS ENUM ('none', 'low', 'mid', 'high', 'top')";

export const schemaOf = (seed: number) => {
  let draws = 0;
  const pick = <T>(options: readonly T[]): T =>
    options[hash('sha256', `${seed} ${draws++}`, 'buffer').readUInt32LE() % options.length]!;
  const relname = pick([`sale${seed}`, `Sale ${seed}`]);
  const table = `${pick(['', 'public.'])}"${relname}"`;
  const columns = Object.entries(KINDS).map(([kind, rest]) => {
    const type = pick(rest.types);
    // PostgreSQL has no operators for a domain over an enum.
    const used = kind === 'level' ? type : pick([type, `${kind}${seed}`]);
    return { ...rest, kind, type, used, name: pick([`${kind}_x`, `"${kind} X"`]), own: pick(rest.values) };
  });
  const cells = columns.map(
    ({ own, used, name, kind }) =>
      `(ARRAY['${own.join("','")}'])[abs(hashtext(i || '${kind}${seed}')) % ${own.length + 1}]::${used} AS ${name}`,
  );
  const statements = columns.flatMap(({ kind, name, conditions, aggregates = [], keys }) => {
    const filtered = (condition: string): string => `count(*) FILTER (WHERE ${condition})`;
    const ofPeople = pick([
      `SELECT customer_id, ${kind === 'flag' ? 'bool_or' : pick(['min', 'max'])}(#) AS # FROM ${table} GROUP BY 1`,
      `SELECT DISTINCT customer_id, # FROM ${table}`,
      `SELECT DISTINCT ON (customer_id) * FROM ${table} ORDER BY customer_id, # DESC`,
      `SELECT lag(#) OVER (PARTITION BY customer_id ORDER BY #) AS # FROM ${table}`,
    ]);
    // The database keeps any one spelling of equal citexts.
    const caseless = conditions.filter((one) => !one.includes('::text'));
    return [
      `SELECT ${[filtered(pick(conditions)), filtered(pick(conditions)), ...aggregates].join(', ')} FROM ${table}`,
      `WITH chosen AS (${ofPeople}) SELECT ${filtered(pick(caseless))}, ${pick(['count(*)', ...aggregates])} FROM chosen`,
      ...(keys ? [`SELECT ${pick(keys)}, count(*) FROM ${table} GROUP BY 1 ORDER BY 1 LIMIT 3`] : []),
    ].map((text) => ({ text: text.replaceAll('#', name), column: `${kind}_x` }));
  });
  return {
    relname,
    statements,
    timeZone: ZONES[seed % ZONES.length]!,
    setup: `${columns.map(({ kind, type }) => `CREATE DOMAIN ${kind}${seed} AS ${type};`).join('\n')}
      CREATE TABLE ${table} AS SELECT 1 + i % ${PEOPLE} AS customer_id, ${cells.join()} FROM generate_series(1, ${2 * PEOPLE}) i`,
  };
};

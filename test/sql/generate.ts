/** Seeded statements of the kinds that an analyst writes. */
import { LISTS } from '@scs/planner/internal/testing/catalogue.ts';
import { seededRandom, type Random } from './purchases.ts';

/** The expressions that a FROM offers. */
export interface Vocabulary {
  readonly from: string;
  readonly numbers: readonly string[];
  readonly conditions: readonly (() => string)[];
  readonly groups: readonly string[];
  readonly counts: readonly string[];
}

export const quoted = (value: string): string => `'${value.replaceAll("'", "''")}'`;
const DAYS = ['2016-01-04', '2016-02-29', '2016-03-01', '2017-01-01', '2017-01-02', '2017-07-01', '2017-12-31'];
const RANGES = [
  "purchase_day BETWEEN '2015-12-28' AND '2016-03-06'",
  "purchase_day >= DATE '2016-12-01' AND purchase_day < DATE '2016-12-01' + interval '3 months'",
  'extract(year FROM purchase_day) = 2017',
  "date_trunc('quarter', purchase_day) = '2016-01-01'",
  "NOT (purchase_day < '2017-11-01' OR purchase_day > '2018-01-07')",
];
const PERIODS = [
  ...['week', 'month', 'quarter', 'year'].map((period) => `date_trunc('${period}', purchase_day)`),
  ...['year', 'isoyear', 'week', 'dow', 'isodow', 'month'].map((part) => `extract(${part} FROM purchase_day)`),
  "date_trunc('month', purchase_day)::date",
  "to_char(purchase_day, 'YYYY-MM')",
  "to_char(purchase_day, 'IYYY-IW')",
  "'Q' || date_part('quarter', purchase_day)",
];

const rowConditions = ({ pick, int }: Random): (() => string)[] => {
  const listed = (write: (name: string, value: () => string) => string) => () => {
    const [name, values] = pick(Object.entries(LISTS));
    return write(name, () => quoted(pick(values)));
  };
  const operator = (): string => pick(['=', '<>', '<', '<=', '>', '>=']);
  return [
    listed((name, value) => `${name} ${operator()} ${value()}`),
    listed(
      (name, value) => `${name} ${pick(['IN', 'NOT IN'])} (${value()}, ${pick([value(), value(), value(), 'NULL'])})`,
    ),
    listed((name, value) => `${name} IS ${pick(['', 'NOT '])}DISTINCT FROM ${value()}`),
    listed((name) => `${name} IS ${pick(['', 'NOT '])}NULL`),
    () => `category ${pick(['LIKE', 'NOT LIKE', 'ILIKE'])} ${pick(["'%TEA%'", "'CO%'", "'%S'"])}`,
    () =>
      pick([
        "lower(brand) = 'private'",
        "category ~ '^[CT]'",
        'length(category) > 8',
        "coalesce(brand, 'none') <> 'National'",
      ]),
    () => `spend ${operator()} ${pick(['0', '150', '-20', '99.5', 'quantity * 100'])}`,
    () => `quantity ${pick(['', 'NOT '])}BETWEEN ${int(0, 2)} AND ${int(2, 4)}`,
    () => `purchase_day ${operator()} '${pick(DAYS)}'`,
    () => `purchase_day + interval '1 year' ${pick(['<', '>='])} '2017-02-28'`,
    () => `extract(month FROM purchase_day) IN (1, ${int(2, 12)})`,
  ];
};

export const conditionOf = (random: Random, leaves: Vocabulary['conditions'], depth = 2): string => {
  if (depth === 0 || random.chance(0.55)) return random.pick(leaves)();
  const a = conditionOf(random, leaves, depth - 1);
  const b = conditionOf(random, leaves, depth - 1);
  return random.pick([`(${a} AND ${b})`, `(${a} OR ${b})`, `NOT (${a})`, `(${a}) IS NOT TRUE`]);
};

export const numberOf = (random: Random, words: Vocabulary, depth = 2): string => {
  if (depth === 0 || random.chance(0.5)) return random.pick(words.numbers);
  const a = numberOf(random, words, depth - 1);
  const b = numberOf(random, words, depth - 1);
  return random.pick([
    `(${a} + ${b})`,
    `(${a} - ${b} * 2)`,
    `(${a} / 7)`,
    `(${a} / 100.0)`,
    `(${a} / nullif(${random.pick(words.numbers)}, 0))`,
    `abs(${a})`,
    `(-${a})`,
    `round(${a} / 8.0, 1)`,
    `floor(${a} / 4.0)`,
    `coalesce(${a}, 1)`,
    `${random.pick(['least', 'greatest'])}(${a}, ${b})`,
    `CASE WHEN ${conditionOf(random, words.conditions, 1)} THEN ${a}${random.pick(['', ' ELSE 0', ` ELSE ${b}`])} END`,
    `(${conditionOf(random, words.conditions, 0)})::int`,
  ]);
};

const records = (random: Random): Vocabulary => {
  const rows = rowConditions(random);
  const where = (): string => conditionOf(random, rows, 1);
  const negated = (): string => random.pick(['', 'NOT ']);
  const subqueries = [
    () =>
      `${random.pick(['subject', 'basket'])} ${negated()}IN (SELECT % FROM purchase WHERE ${where()})`.replace(
        /^(\w+)(.*?)%/,
        '$1$2$1',
      ),
    () => `${negated()}EXISTS (SELECT 1 FROM purchase q WHERE q.subject = p.subject AND ${where()})`,
    () =>
      `${negated()}EXISTS (SELECT FROM purchase q WHERE p.subject = q.subject AND q.purchase_day ${random.pick(['>', '<=', '<>', '='])} p.purchase_day AND ${where()})`,
    () => `category ${negated()}IN (SELECT category FROM purchase q WHERE q.subject = p.subject AND ${where()})`,
    () => `subject IN (SELECT subject FROM purchase GROUP BY subject HAVING count(*) FILTER (WHERE ${where()}) > 2)`,
    () =>
      `(SELECT ${random.pick(['count(*)', 'max(quantity)'])} FROM purchase q WHERE q.basket = p.basket AND ${where()}) < 2`,
  ];
  const inRange = random.chance(0.4);
  return {
    from: inRange ? `(SELECT * FROM retail.purchase WHERE ${random.pick(RANGES)}) p` : 'retail.purchase p',
    numbers: ['spend', 'quantity', '(spend % 10)'],
    conditions: [...rows, ...rows, ...subqueries],
    groups: [
      ...Object.keys(LISTS),
      ...(inRange ? [...PERIODS, ...PERIODS] : ['extract(quarter FROM purchase_day)', "to_char(purchase_day, 'Dy')"]),
      'initcap(category)',
      "brand || ' ' || department",
      'width_bucket(spend, 0, 1000, 4)',
      'least(greatest(spend / 500, -1), 3) * 500',
      'CASE WHEN quantity > 2 THEN 3 WHEN quantity >= 0 THEN quantity END',
    ],
    counts: ['*', 'DISTINCT subject', 'DISTINCT basket', 'category', 'subject'],
  };
};

const perPerson = (random: Random, keys: string): string => {
  const words = records(random);
  const filter = (): string =>
    random.chance(0.4) ? ` FILTER (WHERE ${conditionOf(random, words.conditions, 1)})` : '';
  return `SELECT ${keys}, sum(${numberOf(random, words, 1)})${filter()} AS total, count(${random.pick(['*', 'brand', 'DISTINCT category', 'DISTINCT purchase_day'])})${filter()} AS n,
    ${random.pick(['avg', 'min', 'max'])}(quantity) AS items, max(purchase_day) - min(purchase_day) AS span, max(age_band) AS age,
    ${random.pick(['bool_or', 'bool_and'])}(${conditionOf(random, words.conditions, 1)}) AS flag
    FROM ${words.from} WHERE ${conditionOf(random, words.conditions, 1)} GROUP BY ${keys}${random.pick(['', '', ' HAVING count(*) > 1'])}`;
};

const personWords = (random: Random, from: string): Vocabulary => ({
  from,
  numbers: ['total', 'n', 'items', 'span'],
  conditions: [
    () => 'flag',
    () => `n >= ${random.int(1, 4)}`,
    () => 'total > 500',
    () => 'total IS NULL',
    () => "age = 'unknown'",
    () => 'span < 100',
  ],
  groups: [
    'age',
    'flag',
    'least(n, 3)',
    "CASE WHEN total < 0 THEN 'refund' WHEN total < 1000 THEN 'small' ELSE 'large' END",
  ],
  counts: ['*', 'total', 'DISTINCT h.subject'],
});

const vocabularyOf = (random: Random): Vocabulary => {
  const kind = random.pick(['records', 'records', 'people', 'joined']);
  if (kind === 'records') return records(random);
  const keys = random.pick(['subject', 'subject', 'subject, basket', 'subject, category']);
  if (kind === 'people') return personWords(random, `(${perPerson(random, keys)}) h`);
  const on = random.pick([
    `USING (${keys})`,
    `ON ${keys
      .split(', ')
      .map((key) => `h.${key} = p.${key}`)
      .join(' AND ')}${random.pick(['', ' AND h.n > 1', ' AND h.n > p.quantity'])}`,
  ]);
  const people = `(${perPerson(random, keys)}) h`;
  const words = personWords(
    random,
    random.pick([
      `purchase p JOIN ${people} ${on}`,
      `purchase p LEFT JOIN ${people} ${on}`,
      `${people} JOIN purchase p ${on}`,
    ]),
  );
  return {
    ...words,
    numbers: [...words.numbers, 'spend'],
    groups: [...words.groups, 'brand'],
    counts: [...words.counts, 'DISTINCT p.subject', 'h.subject'],
  };
};

/**
 * A sum over no rows is 0 in SCS, since noise can't tell it from a small sum. So sums are
 * coalesced.
 */
const measureOf = (random: Random, words: Vocabulary): string => {
  const filter = random.chance(0.3) ? ` FILTER (WHERE ${conditionOf(random, words.conditions, 1)})` : '';
  const sum = `coalesce(sum(${numberOf(random, words)})${filter}, 0)`;
  const spread = `${random.pick(['stddev', 'var_pop'])}(${random.pick(words.numbers.filter((name) => name !== 'items' && name !== 'total'))})${filter}`;
  const count = `count(${random.pick(words.counts)})${filter}`;
  return random.pick([
    count,
    count,
    sum,
    sum,
    `avg(${numberOf(random, words)})${filter}`,
    spread,
    `${sum} / nullif(count(*), 0)`,
  ]);
};

/** PostgreSQL breaks ties as it likes, so a window that picks rows is ordered by all columns. */
const ordered = (random: Random): Vocabulary => {
  const { pick, int } = random;
  const keys = ['purchase_day', 'spend', 'quantity', 'category', 'brand', 'basket'];
  const direction = (): string => `${pick(['', ' DESC'])}${pick(['', '', ' NULLS FIRST', ' NULLS LAST'])}`;
  const partition = pick(['subject', 'subject', 'subject, brand', 'basket', 'subject, quantity > 2']);
  const some = `${pick([...keys, 'spend / 500'])}${direction()}`;
  const all = [some, ...keys.map((key) => key + direction())].join(', ');
  const rows = `ROWS BETWEEN ${pick(['UNBOUNDED PRECEDING', '2 PRECEDING'])} AND ${pick(['1 PRECEDING', 'CURRENT ROW', '1 FOLLOWING', 'UNBOUNDED FOLLOWING'])}`;
  const peers = pick(['', '', 'RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING']);
  const where = (): string => conditionOf(random, rowConditions(random).slice(0, 9), 1);
  const aggregate = (): string =>
    `${pick(['sum', 'count', 'min', 'max', 'avg'])}(${pick(['spend', 'quantity', 'spend / 8.0'])})${pick(['', ' FILTER (WHERE quantity > 1)'])}`;
  const neighbour = (): string => pick(['lag', 'lead']);
  const distinct = random.chance(0.25);
  const from = `(SELECT ${distinct ? `DISTINCT ON (${partition})` : ''} subject, basket, brand, spend,
      ${pick(['row_number() OVER total', 'rank() OVER tied', 'dense_rank() OVER tied'])} AS n,
      ${aggregate()} OVER ${pick([`(tied ${peers})`, `(total ${rows})`, 'whole'])} AS running,
      ${pick([`${neighbour()}(spend, ${int(0, 2)}, -1) OVER total`, `${pick(['first', 'last'])}_value(spend) OVER (total ${pick([rows, peers])})`])} AS other,
      purchase_day - ${neighbour()}(purchase_day) OVER total AS gap, ${neighbour()}(category) OVER total AS next
    FROM purchase WHERE ${where()}
    WINDOW whole AS (PARTITION BY ${partition}), tied AS (whole ORDER BY ${some}), total AS (whole ORDER BY ${all})
    ${distinct ? `ORDER BY ${partition}, ${all}, row_number() OVER total` : ''}) w`;
  return {
    from,
    numbers: ['n', 'running', 'other', 'gap', 'spend'],
    conditions: [
      () => `n ${pick(['=', '<=', '>'])} ${int(1, 3)}`,
      () => 'gap > 30',
      () => 'other IS NULL',
      () => 'running > spend',
      () => "next = 'TEAS'",
    ],
    groups: ['brand', 'next', 'least(n, 3)', 'gap IS NULL'],
    counts: ['*', 'DISTINCT subject', 'DISTINCT basket', 'other'],
  };
};

const lookedUp = (random: Random): Vocabulary => {
  const { pick, int, chance } = random;
  const [key, values] = pick<readonly [string, readonly string[]]>([
    ['category', ["'COFFEE'", "'NO SUCH CODE'", "'TEAS'", "'SOFT DRINKS'", 'NULL']],
    ['lower(brand)', ["'private'", "'own'", "'national'"]],
    ['quantity', ['3', '0', '2.5', '-1', '5', 'NULL']],
    ['quantity / 2.0', ['1', '0.5', '2.5', '7']],
    ["date_trunc('month', purchase_day)", ["DATE '2017-01-01'", "'2017-07-01'", "'2016-02-01'", "'2017-12-02'"]],
  ]);
  const rows = values.map(
    (value) =>
      `(${value}, ${pick(["'Private'", "'National'"])}, ${pick(["'a'", "'b'", "'c'"])}, ${pick([`${int(-2, 9)}`, '1.25'])})`,
  );
  const table = `(VALUES ${rows.join(', ')}) l(key, kind, label, price)`;
  const on = `l.key = ${key}${pick(['', '', " AND l.label <> 'a'", ' AND l.price < p.quantity', " AND coalesce(p.brand, '') = l.kind"])}`;
  return {
    from: pick([
      `purchase p JOIN ${table} ON ${on}`,
      `purchase p LEFT JOIN ${table} ON ${on}`,
      `${table} JOIN purchase p ON ${on}`,
    ]),
    numbers: [
      'price',
      'spend',
      `(SELECT price FROM ${table} WHERE ${on})`,
      'round(sqrt(abs(spend))::numeric, 4)',
      'exp(quantity / 3.0)::numeric',
      'ln(abs(spend) + 1.5)',
      'power(quantity + 0.5, 1.5)',
    ],
    conditions: [
      () => "label = 'b'",
      () => 'l.key IS NULL',
      () => 'spend > 300',
      () => `${chance(0.5) ? 'NOT ' : ''}EXISTS (SELECT 1 FROM ${table} WHERE ${on})`,
      () => `${key} ${pick(['IN', 'NOT IN'])} (${pick([`SELECT key FROM ${table}`, values.join(', ')])})`,
    ],
    groups: [
      'label',
      'kind',
      'price',
      'age_band',
      "extract(year FROM age(DATE '2018-02-28', purchase_day)) > 0",
      "date_part('month', age(purchase_day, '2017-01-31'))::int",
    ],
    counts: ['*', 'DISTINCT subject', 'label'],
  };
};

const VOCABULARIES = { plain: vocabularyOf, ordered, lookedUp };

export const statementOf = (random: Random, words: Vocabulary): string => {
  const group = (): string =>
    random.chance(0.15) ? `NOT ${conditionOf(random, words.conditions, 0)}` : random.pick(words.groups);
  const groups = [...new Set(Array.from({ length: random.pick([0, 1, 1, 1, 2, 2]) }, group))];
  const measures = Array.from({ length: random.int(1, 3) }, () => measureOf(random, words));
  const where = random.chance(0.7) ? ` WHERE ${conditionOf(random, words.conditions)}` : '';
  const keys = groups.map((text, i) => random.pick([text, String(i + 1), `g${i}`])).join(', ');
  const grouping =
    groups.length === 0
      ? ''
      : ` GROUP BY ${random.pick([keys, keys, keys, `ROLLUP (${keys})`])}${random.pick(['', '', ' HAVING count(*) > 2'])}`;
  const window = groups.length > 0 && random.chance(0.2) ? ['rank() OVER (ORDER BY count(*))'] : [];
  const columns = [...groups.map((text, i) => `${text} AS g${i}`), ...measures, ...window];
  return `SELECT ${columns.join(', ')} FROM ${words.from}${where}${grouping}`;
};

export const generatedStatement = (seed: number, kind: keyof typeof VOCABULARIES = 'plain'): string => {
  const random = seededRandom(seed);
  return statementOf(random, VOCABULARIES[kind](random));
};

/**
 * Stages a file's rows and checks every cell before anything in the Vault changes. Parquet is
 * reread as needed, which is cheaper than holding its rows in memory. Text is parsed once and kept.
 * The first pass takes cells as they are, and only a file with an unnormalized or invalid cell gets
 * a second, normalizing pass.
 */
import { Mapping } from '@scs/protocol/resources';
import {
  absentNotes,
  cellNote,
  columnNotes,
  currencyColumns,
  deletionNote,
  describeExpected,
  fieldsOf,
  filteredNote,
  formatColumnNames,
  ImportError,
  INTEGER_AS_FLOAT,
  isDeletionName,
  isFloat,
  lacksDecimalMark,
  matchColumns,
  NOT_MISSING,
  precisionFinding,
  SAMPLE_ROWS,
  typeFor,
  unreadColumns,
  withDecimalMark,
  type CellNote,
  type CellProblem,
  type Finding,
  type RejectedRows,
} from '@scs/ingest';
import { quoteIdentifier, quoteLiteral, type Sql } from '../store/database/database.ts';
import { needsNormalizingSql, normalizeNameSql } from '../store/subjects/spellings.ts';
import { asText, cellOf, inUtcSql, meantSql, regexMatchSql, readField, type ExpectedField } from './columns.ts';
import { findingOf, tallyOf } from './findings.ts';
import { assertNoSharedIdentifier, digestReaders, type DigestReader } from './identifiers.ts';
import { countLocal, type LocalCount } from './local-attributes.ts';
import { plainValueSql } from './plain-cells.ts';
import { currencyRemark, remarksOn, tooPreciseSql, valueOf } from './remarks.ts';
import { damaged, withFormatErrors, type FileTable, type TableColumn } from './table.ts';

export interface StagingRules {
  readonly expected: readonly ExpectedField[];
  /** The producer of all rows, if no column names one. */
  readonly producer?: string | undefined;
  /** Whether unread columns are ignored, counted (S3) or named in a note. */
  readonly others: 'ignore' | 'report' | 'note';
  readonly unmatched: 'refuse' | 'skip';
  /** The lists and ranges were made from this very file. */
  readonly skipsFindings?: boolean | undefined;
  readonly csv?: Mapping['csv'];
  readonly sheet?: Mapping['sheet'];
}
export type UnmatchedCount = Omit<RejectedRows, 'expected'>;
export interface StagedFile {
  readonly rows: bigint;
  /** The approximate number of subjects. */
  readonly subjects: number;
  /**
   * The fields that the file has. They are the columns of `staged`, along with `number` (from 1).
   */
  readonly fields: readonly ExpectedField[];
  /** Whether cells were normalized. If so, `originalColumn` names the original subject and key. */
  readonly tidied: boolean;
  readonly losses: readonly RejectedRows[];
  /** The rows that are left out, because their subject is a phone number that can't exist. */
  readonly impossible?: UnmatchedCount;
  /** The identifiers that release 4 read otherwise in some cell. See `formerColumn`. */
  readonly reread: readonly string[];
  readonly unread: readonly string[];
  readonly notes: readonly string[];
  readonly findings: readonly Finding[];
  /** The producer of all rows, if no column names one. */
  readonly producer: string | undefined;
  readonly local: readonly LocalCount[];
}
export const originalColumn = (field: string): string => quoteIdentifier(`written/${field}`);
const preciseColumn = (field: string): string => quoteIdentifier(`precise/${field}`);
const plainColumn = (field: string): string => quoteIdentifier(`plain/${field}`);
export const formerColumn = (field: string): string => quoteIdentifier(`former/${field}`);

/** A field, with the SQL expression and type of its raw cell. */
interface FieldInput {
  readonly field: ExpectedField;
  readonly raw: string;
  readonly type: string;
}
const inputOf = (field: ExpectedField, column: TableColumn): FieldInput => {
  const [{ sql }, type] = [column, typeFor(field, column)];
  if (field.replacements?.length) {
    const text = asText(sql, column.type);
    return { field, raw: meantSql(normalizeNameSql(text), field.replacements, text), type: 'VARCHAR' };
  }
  if (type !== column.type) return { field, raw: inUtcSql(sql), type };
  if (type === '"NULL"') return { field, raw: 'NULL::VARCHAR', type: 'VARCHAR' };
  // A comparison would not work: the statistics that pandas writes omit NaN, and DuckDB trusts
  // them.
  return { field, raw: isFloat(type) ? `(CASE WHEN NOT isnan(${sql}) THEN ${sql} END)` : sql, type };
};
const withMarkOfFile = async (sql: Sql, { source }: FileTable, input: FieldInput): Promise<FieldInput> => {
  if (!lacksDecimalMark(input.field, input.type)) return input;
  const first = await sql.rows(`SELECT coalesce(${input.raw}, '') AS cell FROM ${source} LIMIT ${SAMPLE_ROWS}`);
  const cells = first.map((row) => String(row['cell']));
  return { ...input, field: withDecimalMark(input.field, cells) };
};
const among = (text: string, texts: readonly string[] = []): string => {
  if (texts.length === 0) return 'false';
  const longest = Math.max(...texts.map((one) => Buffer.byteLength(one)));
  return `(CASE WHEN strlen(${text}) <= ${longest} THEN list_contains([${texts.map(quoteLiteral).join(', ')}], ${text}) ELSE false END)`;
};
const isFloated = (text: string): string =>
  `(CASE WHEN suffix(${text}, '.0') THEN ${regexMatchSql(text, INTEGER_AS_FLOAT)} ELSE false END)`;
/** Checks for missing-value markers that parse as valid values, such as -999 or 1900-01-01. */
const hasValidMarkers = ({ field }: FieldInput): boolean => field.markers.some((marker) => /\d/.test(marker));
const tidyCell = (input: FieldInput): string => {
  const { field, raw, type } = input;
  if (type !== 'VARCHAR' && !hasValidMarkers(input)) return raw;
  const cell = type === 'VARCHAR' ? normalizeNameSql(raw) : raw;
  return `CASE WHEN NOT ${among(asText(cell, type), field.markers)} THEN ${cell} END`;
};
/**
 * Returns SQL conditions that hold if free text needs the second pass. Other unnormalized cells
 * fail their checks anyway.
 */
const needsSecondPass = ({ field, type }: FieldInput): readonly string[] => {
  if (type !== 'VARCHAR' || field.read || !['string', 'name', 'part', 'identifier'].includes(field.kind)) return [];
  const cell = cellOf(field.name);
  return [
    needsNormalizingSql(cell),
    among(cell, [...field.markers, ...(field.doubtful ?? [])]),
    ...(field.kind === 'name' ? [isFloated(cell)] : []),
  ];
};

/** Builds the condition under which `mapping.where` keeps a row. */
const isKeptSql = (filters: readonly FieldInput[]): string =>
  filters
    .map((input) => {
      const { values, keeps } = input.field.filter!;
      const text = `lower(coalesce(${asText(`(${tidyCell(input)})`, input.type)}, ''))`;
      return `${text} ${keeps ? 'IN' : 'NOT IN'} (${values.map(quoteLiteral).join(', ')})`;
    })
    .join(' AND ') || 'true';
/** Returns the table of the rows that `mapping.where` keeps. Throws ImportError. */
export const keptRows = (table: FileTable, { where, missing }: Partial<Mapping>): FileTable => {
  if (!where?.length) return table;
  const filters = fieldsOf('', [], Mapping.parse({ where, missing })).filter(({ filter }) => filter);
  const inputs = matchColumns(filters, table.columns, table.shape).map((column, i) => inputOf(filters[i]!, column!));
  const { rows: _, ...uncounted } = table;
  return { ...uncounted, source: `(FROM ${table.source} WHERE ${isKeptSql(inputs)})` };
};
/** The value of `wrong` in the rows that `mapping.where` leaves out. */
const FILTERED = -1;
/** Those rows, with the columns of `staged`. Their cells are not checked. */
export const FILTERED_ROWS = `checked WHERE wrong = ${FILTERED}`;
interface Pass {
  readonly inputs: readonly FieldInput[];
  readonly isKept: string;
  /** The unread columns that name a currency. */
  readonly currencies: readonly TableColumn[];
  readonly digests: ReadonlyMap<string, DigestReader>;
}

/**
 * Creates `checked`, whose column `wrong` is the index of a row's first failed check, and counts
 * the rows by it.
 */
const check = async (sql: Sql, table: FileTable, { inputs, isKept, currencies, digests }: Pass, tidied: boolean) => {
  const plain = new Map<string, string>();
  const reads = inputs.map(({ field, type }) => {
    const special = digests.get(field.name) ?? field.read?.(type);
    const { value, checks: ofType } = special ?? readField(field, type);
    const missing = { wrong: `${cellOf(field.name)} IS NULL`, reason: 'Missing', says: NOT_MISSING } as const;
    const checks: typeof ofType = field.isRequired ? [missing, ...ofType] : ofType;
    const ofPlain = special ? undefined : plainValueSql(field, type);
    if (ofPlain === undefined) return { field, value, checks };
    plain.set(field.name, `${ofPlain} AS ${plainColumn(field.name)}`);
    return { field, value: `coalesce(${plainColumn(field.name)}, ${value})`, checks };
  });
  const unlessPlain = ({ name }: ExpectedField, expression: string): string =>
    plain.has(name) ? `CASE WHEN ${plainColumn(name)} IS NULL THEN ${expression} END` : expression;
  const faults: (CellProblem & { readonly field: ExpectedField })[] = [];
  const cases = reads.flatMap(({ field, checks }) =>
    checks.map(({ wrong, special, ...fault }) => {
      const index = faults.push({ field, ...fault }) - 1;
      if (special) faults.push({ field, ...fault, says: special.says });
      return `WHEN ${unlessPlain(field, wrong)} THEN ${special ? `CASE WHEN ${special.when} THEN ${index + 1} ELSE ${index} END` : index}`;
    }),
  );
  if (!tidied) cases.push(...inputs.flatMap(needsSecondPass).map((untidy) => `WHEN ${untidy} THEN ${faults.length}`));
  const names = inputs.filter(({ field }) => tidied && field.kind === 'name');
  const cells = [
    ...inputs.map((input) => `${tidied ? tidyCell(input) : input.raw} AS ${cellOf(input.field.name)}`),
    ...names.map(({ field, raw, type }) => `${asText(raw, type)} AS ${originalColumn(field.name)}`),
    ...currencies.map((column, i) => `upper(trim(${column.sql})) AS "currency/${i}"`),
  ];
  const remarks = [
    ...inputs.flatMap(({ field, type }) => (field.read ? [] : remarksOn(field, type))),
    ...currencies.map(({ name }, i) => currencyRemark(name, `"currency/${i}"`, 'names')),
  ];
  const precise = inputs.flatMap(({ field, type }) => {
    const ofRow = tooPreciseSql(field, type);
    return ofRow === undefined ? [] : [{ name: field.name, ofRow: unlessPlain(field, ofRow) }];
  });
  const values = [
    ...precise.map(({ name, ofRow }) => `${ofRow} AS ${preciseColumn(name)}`),
    ...reads.map(({ field }) => `${valueOf(field.name)} AS ${quoteIdentifier(field.name)}`),
    ...names.map(({ field }) => originalColumn(field.name)),
    ...[...digests].flatMap(([name, { former }]) => (former ? [`${former} AS ${formerColumn(name)}`] : [])),
    ...remarks.map(({ ofRow }, i) => `${ofRow} AS "remark/${i}"`),
  ];
  await sql.run(
    `CREATE OR REPLACE TEMP ${table.format === 'parquet' ? 'VIEW' : 'TABLE'} checked AS SELECT ${values.join(', ')}, wrong, number FROM (
       SELECT *, ${reads.map(({ field, value }) => `${value} AS ${valueOf(field.name)}`).join(', ')},
         CASE WHEN NOT is_kept THEN ${FILTERED} ${cases.join(' ')} END AS wrong
       FROM (SELECT ${['*', ...plain.values()].join(', ')}
         FROM (SELECT ${cells.join(', ')}, ${isKept} AS is_kept, ${table.number} AS number FROM ${table.source}))
       ${Array.from(digests.values(), ({ join }) => join).join(' ')})`,
  );
  const subjects = inputs.some(({ field }) => field.name === 'subject') ? 'approx_count_distinct(subject)' : '1';
  const counts = await sql.rows(
    `SELECT wrong, count(*) AS rows, min(number) AS first, ${subjects} AS subjects
       ${precise.map(({ name }) => `, count(${preciseColumn(name)}) AS ${preciseColumn(name)}`).join('')}
       ${remarks.map(({ count }, i) => `, ${count(`"remark/${i}"`)} AS remark${i}`).join('')} FROM checked GROUP BY wrong ORDER BY first`,
  );
  if (counts.reduce((sum, row) => sum + (row['rows'] as bigint), 0n) < (table.rows ?? 0n)) throw damaged(table.format);
  const [right, filtered] = [null, FILTERED].map((wrong) => counts.find((row) => row['wrong'] === wrong));
  return {
    tidied,
    faults,
    right,
    bad: counts.filter((row) => row !== right && row !== filtered),
    isWhole: counts.every((row) => row === right),
    tooPrecise: precise.map(({ name }) => name).filter((name) => right?.[`precise/${name}`]),
    hidden: ['wrong', ...precise.map(({ name }) => preciseColumn(name)), ...remarks.map((_, i) => `"remark/${i}"`)],
    notes: [
      ...(filtered ? [filteredNote(filtered['rows'] as bigint)] : []),
      ...remarks.flatMap(({ note }, i) => (right?.[`remark${i}`] ? [note(right[`remark${i}`] as bigint)] : [])),
      ...(counts.length === 0 ? ['the file has no rows'] : []),
    ],
  };
};

const findingsOf = async (
  sql: Sql,
  fields: readonly ExpectedField[],
  tooPrecise: readonly string[],
): Promise<readonly Finding[]> => {
  const findings: Finding[] = [];
  for (const attribute of fields.flatMap(({ of }) => of ?? [])) {
    for (const limit of attribute.limits ?? []) findings.push(await findingOf(sql, 'staged', attribute, limit));
    if (!tooPrecise.includes(attribute.name)) continue;
    const tally = await tallyOf(sql, '(FROM checked WHERE wrong IS NULL)', preciseColumn(attribute.name));
    findings.push(precisionFinding(attribute, tally));
  }
  return findings.filter(({ rows }) => rows > 0);
};

const cellNotes = async (sql: Sql, { source }: FileTable, { inputs, isKept }: Pass): Promise<readonly string[]> => {
  const asked = inputs.flatMap(({ field, raw, type }): (readonly [ExpectedField, CellNote, string])[] =>
    type === 'VARCHAR'
      ? [
          [field, 'respelled', needsNormalizingSql(raw)],
          [field, 'marked', among(normalizeNameSql(raw), field.markers.filter(Boolean))],
          [field, 'doubtful', among(normalizeNameSql(raw), field.doubtful)],
          [field, 'floated', field.kind === 'name' ? isFloated(raw) : 'false'],
        ]
      : [],
  );
  if (asked.length === 0) return [];
  const [counts] = await sql.rows(
    `SELECT ${asked.map(([, , holds], i) => `count_if(${holds}) AS n${i}`).join(', ')} FROM ${source} WHERE ${isKept}`,
  );
  return [
    ...new Set(
      asked.flatMap(([field, note], i) =>
        counts![`n${i}`] ? [cellNote(field, note, counts![`n${i}`] as bigint)] : [],
      ),
    ),
  ];
};
/**
 * A file is imported only once, so a column that looks like an attribute is rejected rather than
 * skipped. It may be a typo, or belong to a later catalogue.
 */
const unreadNotes = (columns: readonly TableColumn[], { expected }: StagingRules): readonly string[] => {
  const unread = columns.map(({ name }) => name);
  const unknown = expected.some(({ optional }) => optional)
    ? columns.find(({ name, isInner }) => !isInner && /^[a-z_]+\.[a-z_]+$/.test(name))?.name
    : undefined;
  if (unknown !== undefined)
    throw new ImportError(
      'ColumnUnknown',
      `column ${unknown} is not known; expected ${formatColumnNames(expected.map(({ from }) => from))}`,
    );
  return unread.length === 0 ? [] : [`columns that are not read: ${formatColumnNames(unread)}`];
};

const deletionNotes = (unread: readonly TableColumn[], expected: readonly ExpectedField[]): readonly string[] =>
  expected.some(({ of }) => of) && !expected.some(({ name }) => name === 'deleted')
    ? unread.filter(({ name }) => isDeletionName(name)).map(({ name }) => `column ${name} ${deletionNote(name)}`)
    : [];

/**
 * Creates the temporary view `staged` of the rows that map, and counts the others. Throws
 * ImportError if the columns do not match.
 */
export const stage = (sql: Sql, table: FileTable, rules: StagingRules): Promise<StagedFile> =>
  withFormatErrors(table, async () => {
    const { expected, others } = rules;
    const found = matchColumns(expected, table.columns, table.shape);
    const all: FieldInput[] = [];
    for (const [i, field] of expected.entries())
      if (found[i]) all.push(await withMarkOfFile(sql, table, inputOf(field, found[i])));
    const producer = all.some(({ field }) => field.name === 'producer') ? undefined : rules.producer;
    const inputs = all.filter(({ field }) => !field.filter);
    const [fields, unread] = [inputs.map(({ field }) => field), unreadColumns(table.columns, found)];
    const isKept = isKeptSql(all.filter(({ field }) => field.filter));
    const identifiers = inputs.flatMap((input) =>
      input.field.identifier ? [{ ...input, cell: tidyCell(input) }] : [],
    );
    const digests = await digestReaders(sql, table.source, identifiers);
    const pass = { inputs, isKept, currencies: currencyColumns(fields, unread), digests };
    const notes = [
      ...table.notes,
      ...absentNotes(expected, found),
      ...columnNotes(expected, found),
      ...deletionNotes(unread, expected),
      ...(others === 'note' ? unreadNotes(unread, rules) : []),
    ];
    // A local attribute that this Vault keeps is still not canonical, so it is reported too (S3).
    const notCanonical = table.columns.filter(
      (column) =>
        !column.isInner &&
        !column.problem &&
        !expected.some(({ optional }, i) => optional !== 'local' && found[i] === column),
    );

    const first = await check(sql, table, pass, inputs.some(hasValidMarkers));
    const checked = first.tidied || first.bad.length === 0 ? first : await check(sql, table, pass, true);
    const { tidied, faults, right, bad } = checked;
    await sql.run(
      `CREATE OR REPLACE TEMP VIEW staged AS SELECT * EXCLUDE (${checked.hidden.join(', ')}) ${producer === undefined ? '' : `, ${quoteLiteral(producer)} AS producer`}
         FROM checked ${checked.isWhole ? '' : 'WHERE wrong IS NULL'}`,
    );
    await assertNoSharedIdentifier(sql, fields);
    return {
      rows: (right?.['rows'] as bigint | undefined) ?? 0n,
      subjects: Math.max(1, Number(right?.['subjects'] ?? 1)),
      fields,
      tidied,
      losses: bad.map((row): RejectedRows => {
        const { field, reason, says } = faults[Number(row['wrong'])]!;
        return {
          column: field.from,
          reason,
          rows: String(row['rows']),
          firstRow: String(row['first']),
          expected: says ?? describeExpected(field),
        };
      }),
      reread: [...digests].flatMap(([name, { former }]) => (former ? [name] : [])),
      unread: unread.map(({ name }) => name),
      notes: [...notes, ...(tidied ? await cellNotes(sql, table, pass) : []), ...checked.notes],
      findings: rules.skipsFindings ? [] : await findingsOf(sql, fields, checked.tooPrecise),
      producer,
      local: others === 'report' ? await countLocal(sql, table.source, notCanonical) : [],
    };
  });

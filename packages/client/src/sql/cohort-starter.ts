/**
 * Writes the statement that compares two groups of a cohort, column by column
 * (docs/design/intervals.md, "Sampling error"). The user edits it before asking. Its answer has rows such as these:
 *
 *   characteristic   not treated   treated   difference
 *   age median                61        64            3
 *   smoker %                  22        25            3
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { MAX_SUMS, type Table, type TableColumn } from '@scs/protocol/sql';
import { ScsError } from '../errors.ts';

/** One row of the cohort's table. */
interface Characteristic {
  readonly label: string;
  readonly aggregate: string;
  /** The most noised sums that this row needs in addition to those of the rows before it. */
  readonly sums: number;
  /** Whether the groups' difference is shown. Its interval must then include the sampling error. */
  readonly isCompared: boolean;
}

type Quoter = (name: string) => string;

const MAX_LISTED_VALUES = 6;
const PEOPLE: Characteristic = { label: 'people', aggregate: 'count(*)', sums: 1, isCompared: false };

const sharesOf = ({ name, type, values = [], nullable }: TableColumn, column: string): Characteristic[] => {
  const shareRow = (label: string, condition: string): Characteristic => ({
    label: `${label} %`,
    aggregate: `100 * sample_avg(${condition}::int)`,
    sums: nullable ? 2 : 1,
    isCompared: true,
  });
  if (type === 'boolean') return [shareRow(name, column)];
  // The share of one of two values follows from the other's.
  const levels = values.length === 2 ? values.slice(1) : values;
  return levels.map((value) => shareRow(`${name} ${value}`, `(${column} = ${quoteLiteral(value)})`));
};

const characteristicsOf = (described: TableColumn, quoted: Quoter, hasMeans: boolean): Characteristic[] => {
  const { name, type, values, range } = described;
  const column = quoted(name);
  if (type === 'boolean' || (type === 'text' && values && values.length <= MAX_LISTED_VALUES))
    return sharesOf(described, column);
  const isNumber = type === 'integer' || type === 'decimal';
  const isBounded = Boolean(range ?? values);
  if (!isNumber || !isBounded) return [];
  const median = { label: `${name} median`, aggregate: `sample_median(binned(${column}))`, sums: 1, isCompared: true };
  if (!hasMeans) return [median];
  return [
    { label: `${name} mean`, aggregate: `sample_avg(${column})`, sums: 3, isCompared: true },
    { label: `${name} SD`, aggregate: `stddev(${column})`, sums: 0, isCompared: false },
    median,
  ];
};

const fitOneStatement = (rows: readonly Characteristic[]): boolean =>
  rows.reduce((sum, row) => sum + row.sums, 0) <= MAX_SUMS;

const hasTwoValues = ({ type, values }: TableColumn): boolean =>
  type === 'boolean' || (type === 'text' && values?.length === 2);

/** The condition for the second group, and the headings of both. */
const groupsBy = (
  { name, values }: TableColumn,
  quoted: Quoter,
): { condition: string; headings: readonly string[] } => {
  const second = values?.[1];
  return second === undefined
    ? { condition: quoted(name), headings: [`not ${name}`, name] }
    : { condition: `${quoted(name)} = ${quoteLiteral(second)}`, headings: values ?? [] };
};

/** PostgreSQL cuts a longer name off, so two labels that begin alike would become one. */
const MAX_NAME_BYTES = 63;
const aliasOf = (label: string, row: number): string =>
  Buffer.byteLength(label) > MAX_NAME_BYTES ? `row_${row + 1}` : quoteIdentifier(label);

/** Writes one row of VALUES. The aliases `a` and `b` are the first and the second group. */
const rowText = ({ label, isCompared }: Characteristic, row: number): string => {
  const name = aliasOf(label, row);
  const difference = isCompared ? `b.${name} - a.${name}` : 'NULL';
  return `(${quoteLiteral(label)}, a.${name}, b.${name}, ${difference})`;
};

/** Finds a table with one row for each person, and its first column `by` with two values. */
const findCohort = (tables: readonly Table[], domain: string | undefined): { table: Table; by: TableColumn } => {
  const candidates = domain === undefined ? tables : tables.filter(({ name }) => name === domain);
  for (const table of candidates) {
    const by = table.columns.find(hasTwoValues);
    if (table.onePerSubject && by) return { table, by };
  }
  const lack = domain ? `${domain} is none` : 'the catalogue has none';
  throw new ScsError(
    'UnknownAttribute',
    `A cohort needs a table of rows: one-per-subject with a column of two values, and ${lack}. For other tables, ask sample_avg and sample_median of a subquery with GROUP BY subject.`,
  );
};

/** Takes each column whose rows still fit into one statement, and names the others. */
const chooseRows = (columns: readonly TableColumn[], quoted: Quoter): { rows: Characteristic[]; leftOut: string[] } => {
  const rows = [PEOPLE];
  const leftOut: string[] = [];
  // A mean needs three sums and a median only one, so all means are dropped before any column is.
  const hasMeans = fitOneStatement([PEOPLE, ...columns.flatMap((column) => characteristicsOf(column, quoted, true))]);
  for (const column of columns) {
    const columnRows = characteristicsOf(column, quoted, hasMeans);
    if (columnRows.length > 0 && fitOneStatement([...rows, ...columnRows])) rows.push(...columnRows);
    else leftOut.push(column.name);
  }
  return { rows, leftOut };
};

/** Takes the first table that fits, unless `domain` names one. Throws ScsError. */
export const cohortStarter = (tables: readonly Table[], domain: string | undefined, quoted: Quoter): string => {
  const { table, by } = findCohort(tables, domain);
  const otherColumns = table.columns.filter((column) => column !== by);
  const { rows, leftOut } = chooseRows(otherColumns, quoted);
  const aggregates = rows.map(({ label, aggregate }, row) => `${aggregate} AS ${aliasOf(label, row)}`);
  const { condition, headings } = groupsBy(by, quoted);
  const omissions = leftOut.length > 0 ? `-- These columns are left out: ${leftOut.join(', ')}.\n` : '';
  return `${omissions}-- For other groups, change is_second, its WHERE and the headings at the end.
-- Each aggregate that you delete leaves less noise in the others.
-- binned() suits a few thousand people. With far more, a median is more precise without it.
-- The cohort by ${by.name}
WITH cohort AS (
  SELECT ${condition} AS is_second,
    ${aggregates.join(',\n    ')}
  FROM ${quoted(table.name)} WHERE ${quoted(by.name)} IS NOT NULL GROUP BY 1
)
SELECT line.* FROM cohort a, cohort b, LATERAL (VALUES
  ${rows.map(rowText).join(',\n  ')}
) line (characteristic, ${headings.map(quoteIdentifier).join(', ')}, difference)
WHERE b.is_second AND NOT a.is_second;`;
};

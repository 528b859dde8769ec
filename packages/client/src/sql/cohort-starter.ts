/** Writes the statement that compares two groups of a cohort, column by column (ADR 0125). */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { MAX_SUMS, type Table, type TableColumn } from '@scs/protocol/sql';
import { ScsError } from '../errors.ts';

/** One row of the cohort's table. */
interface Characteristic {
  readonly label: string;
  readonly aggregate: string;
  /** The most noised sums that it adds to the rows before it. */
  readonly sums: number;
  /** A difference is shown only if its interval holds the error of sampling. */
  readonly isCompared: boolean;
}

type Quoter = (name: string) => string;

const MAX_LISTED_VALUES = 6;
const PEOPLE: Characteristic = { label: 'people', aggregate: 'count(*)', sums: 1, isCompared: false };

const sharesOf = ({ name, type, values, nullable }: TableColumn, column: string): Characteristic[] => {
  // The share of one of two values follows from the other's.
  const levels = values?.slice(Number(values.length === 2)) ?? [];
  const conditions =
    type === 'boolean'
      ? [[name, column]]
      : levels.map((value) => [`${name} ${value}`, `(${column} = ${quoteLiteral(value)})`]);
  return conditions.map(([label, condition]) => ({
    label: `${label} %`,
    aggregate: `100 * sample_avg(${condition}::int)`,
    sums: nullable ? 2 : 1,
    isCompared: true,
  }));
};

const characteristicsOf = (described: TableColumn, quoted: Quoter, hasMeans: boolean): Characteristic[] => {
  const { name, type, values, range } = described;
  const column = quoted(name);
  if (type === 'boolean' || (type === 'text' && values && values.length <= MAX_LISTED_VALUES))
    return sharesOf(described, column);
  if ((type !== 'integer' && type !== 'decimal') || !(range ?? values)) return [];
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
const groupsBy = ({ name, values }: TableColumn, quoted: Quoter) => {
  const second = values?.[1];
  return second === undefined
    ? { condition: quoted(name), headings: [`not ${name}`, name] }
    : { condition: `${quoted(name)} = ${quoteLiteral(second)}`, headings: values ?? [] };
};

/** PostgreSQL cuts a longer name off, so two labels that begin alike would become one. */
const MAX_NAME_BYTES = 63;
const aliasOf = (label: string, row: number): string =>
  Buffer.byteLength(label) > MAX_NAME_BYTES ? `row_${row + 1}` : quoteIdentifier(label);

const rowText = ({ label, isCompared }: Characteristic, row: number): string => {
  const name = aliasOf(label, row);
  return `(${quoteLiteral(label)}, a.${name}, b.${name}, ${isCompared ? `b.${name} - a.${name}` : 'NULL'})`;
};

/** Takes the first table that fits, unless `domain` names one. Throws ScsError. */
export const cohortStarter = (tables: readonly Table[], domain: string | undefined, quoted: Quoter): string => {
  const table = tables.find(
    ({ name, onePerSubject, columns }) => name === (domain ?? name) && onePerSubject && columns.some(hasTwoValues),
  );
  const by = table?.columns.find(hasTwoValues);
  if (!table || !by)
    throw new ScsError(
      'UnknownAttribute',
      `A cohort needs a table of rows: one-per-subject with a column of two values, and ${domain ? `${domain} is none` : 'the catalogue has none'}. For other tables, ask sample_avg and sample_median of a subquery with GROUP BY subject.`,
    );
  const rows = [PEOPLE];
  const leftOut: string[] = [];
  const columns = table.columns.filter((one) => one !== by);
  // A mean takes the room of three medians, so means give way before any column does.
  const hasMeans = fitOneStatement([PEOPLE, ...columns.flatMap((column) => characteristicsOf(column, quoted, true))]);
  for (const column of columns) {
    const columnRows = characteristicsOf(column, quoted, hasMeans);
    if (columnRows.length > 0 && fitOneStatement([...rows, ...columnRows])) rows.push(...columnRows);
    else leftOut.push(column.name);
  }
  const { condition, headings } = groupsBy(by, quoted);
  const omissions = leftOut.length > 0 ? `-- These columns are left out: ${leftOut.join(', ')}.\n` : '';
  return `${omissions}-- For other groups, change is_second, its WHERE and the headings at the end.
-- Each aggregate that you delete leaves less noise in the others.
-- binned() suits a few thousand people. With far more, a median is more precise without it.
-- The cohort by ${by.name}
WITH cohort AS (
  SELECT ${condition} AS is_second,
    ${rows.map(({ label, aggregate }, row) => `${aggregate} AS ${aliasOf(label, row)}`).join(',\n    ')}
  FROM ${quoted(table.name)} WHERE ${quoted(by.name)} IS NOT NULL GROUP BY 1
)
SELECT line.* FROM cohort a, cohort b, LATERAL (VALUES
  ${rows.map(rowText).join(',\n  ')}
) line (characteristic, ${headings.map(quoteIdentifier).join(', ')}, difference)
WHERE b.is_second AND NOT a.is_second;`;
};

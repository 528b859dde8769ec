/** SQL that takes a field's cell from its column, tidies it, and filters rows by it. */
import { quoteLiteral } from '@scs/protocol/core';
import { Mapping } from '@scs/protocol/resources';
import { fieldsOf, isFloat, matchColumns, typeFor } from '../../fields.ts';
import { lacksDecimalMark, withDecimalMark } from '../../remarks.ts';
import type { Sql } from '../database/sql.ts';
import { normalizeNameSql } from '../name-sql.ts';
import { among, asText, inUtcSql, meantSql, type ExpectedField } from '../columns.ts';
import { firstRows, type FileTable, type TableColumn } from '../table.ts';

/** A field, with the SQL expression and type of its raw cell. */
export interface FieldInput {
  readonly field: ExpectedField;
  readonly raw: string;
  readonly type: string;
}
export const inputOf = (field: ExpectedField, column: TableColumn): FieldInput => {
  const { sql } = column;
  const type = typeFor(field, column);
  if (field.replacements?.length) {
    const text = asText(sql, column.type);
    return { field, raw: meantSql(normalizeNameSql(text), field.replacements, text), type: 'VARCHAR' };
  }
  // The types differ only for Spark's timestamps, which are instants in UTC.
  if (type !== column.type) return { field, raw: inUtcSql(sql), type };
  if (type === '"NULL"') return { field, raw: 'NULL::VARCHAR', type: 'VARCHAR' };
  // NaN becomes NULL. A comparison would not find it: the statistics that pandas writes omit NaN,
  // and DuckDB trusts them.
  return { field, raw: isFloat(type) ? `(CASE WHEN NOT isnan(${sql}) THEN ${sql} END)` : sql, type };
};
/** Guesses from the first rows the decimal mark of each field that lacks one. */
export const withMarksOfFile = async (
  sql: Sql,
  table: FileTable,
  inputs: readonly FieldInput[],
): Promise<readonly FieldInput[]> => {
  const undecided = inputs.filter(({ field, type }) => lacksDecimalMark(field, type));
  if (undecided.length === 0) return inputs;
  const { rows } = await firstRows(sql, {
    ...table,
    columns: undecided.map(({ raw, type }) => ({ name: '', sql: raw, type })),
  });
  return inputs.map((input) => {
    const place = undecided.indexOf(input);
    if (place < 0) return input;
    const cells = rows.map((row) => row[place] ?? '');
    return { ...input, field: withDecimalMark(input.field, cells) };
  });
};
/** Checks for missing-value markers that parse as valid values, such as -999 or 1900-01-01. */
export const hasValidMarkers = ({ field }: FieldInput): boolean =>
  field.markers.some((marker) => /\d|infinity|^-?inf$/.test(marker));
/** Builds the SQL of the normalized cell, which is NULL for a missing-value marker. */
export const tidyCell = (input: FieldInput): string => {
  const { field, raw, type } = input;
  if (type !== 'VARCHAR' && !hasValidMarkers(input)) return raw;
  const cell = type === 'VARCHAR' ? normalizeNameSql(raw) : raw;
  return `CASE WHEN NOT ${among(asText(cell, type), field.markers)} THEN ${cell} END`;
};

const filterSql = (input: FieldInput): string => {
  const { values, keeps } = input.field.filter!;
  const text = asText(`(${tidyCell(input)})`, input.type);
  const operator = keeps ? 'IN' : 'NOT IN';
  return `lower(coalesce(${text}, '')) ${operator} (${values.map(quoteLiteral).join(', ')})`;
};
/** Builds the condition under which `mapping.where` keeps a row. */
export const isKeptSql = (filters: readonly FieldInput[]): string =>
  filters.length === 0 ? 'true' : filters.map(filterSql).join(' AND ');

/** Returns the table of the rows that `mapping.where` keeps. Throws ImportError. */
export const keptRows = (table: FileTable, { where, missing }: Partial<Mapping>): FileTable => {
  if (!where?.length) return table;
  // Filters depend on no table, so its name and attributes stay empty.
  const filters = fieldsOf('', [], Mapping.parse({ where, missing })).filter(({ filter }) => filter);
  const inputs = matchColumns(filters, table.columns, table.shape).map((column, i) => inputOf(filters[i]!, column!));
  const { rows: _, ...uncounted } = table;
  return { ...uncounted, source: `(FROM ${table.source} WHERE ${isKeptSql(inputs)})` };
};

/**
 * The cells that mean "not deleted" if the mapping lists no values. Without them, a flag that is
 * filled in every row would delete every row.
 */
const UNSET_FLAGS = "'false', 'f', 'no', 'n', '0'";
/** Builds the condition under which a row is a deletion. */
export const deletedSql = ({ deleted }: Partial<Mapping>, column = 'deleted'): string => {
  if (!deleted) return 'false';
  const listed = deleted.values?.map((value) => `lower(${quoteLiteral(value.trim())})`).join(', ');
  const meansDeleted = listed ? `IN (${listed})` : `NOT IN (${UNSET_FLAGS})`;
  return `coalesce(lower(${column}) ${meansDeleted}, false)`;
};

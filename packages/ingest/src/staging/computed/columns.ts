/** Adds a mapping's computed columns to a file's table. Later steps read them as any other. */
import { quoteLiteral } from '@scs/protocol/core';
import { columnFinder } from '../../column-names.ts';
import { DOUBTFUL_MARKERS, MARKERS, normalizeName } from '../../spelling.ts';
import { formatColumnNames, INSTANT_TYPE, isFloat, problemOf } from '../../fields.ts';
import { ImportError } from '../../import-error.ts';
import type { MappedAttribute, MappingPreset } from '../../guess/settings.ts';
import type { Sql } from '../database/sql.ts';
import { normalizeNameSql } from '../name-sql.ts';
import { among, asText, inUtcSql, regexMatchSql } from '../columns.ts';
import type { FileTable, TableColumn } from '../file-table.ts';
import { columnsRead, invalidExpression, parseExpression, type ComputedColumn } from './syntax.ts';
import { kindOf, translate, Untranslatable, type Term } from './translate.ts';

export type Computing = Pick<MappingPreset, 'computed' | 'missing' | 'timeZone' | 'attributes'>;

export const NOT_COMPUTED =
  "cells on which its expression works; a word or a decimal comma is no number, and nothing divides by zero; use replace(x, ',', '.'), nullif, try_cast or try_strptime";

/**
 * A column that is always true, so that TRY can be wrapped in CASE. DuckDB 1.5.5 moves a repeated
 * part of an expression out of TRY, but not out of CASE.
 */
const ALWAYS = '"computed/always"';
const WITH_COMMA = '[+-]?([0-9]+|[1-9][0-9]{0,2}(\\.[0-9]{3})+)(,[0-9]+)?';

const inputColumn = (table: FileTable, name: string, { column: computed }: ComputedColumn): TableColumn => {
  const [column, second] = columnFinder(table.columns)(name)?.columns ?? [];
  const start = `computed column ${computed} reads column ${name}, which`;
  const headings = formatColumnNames(table.columns.map((one) => one.name));
  if (!column) throw new ImportError('ColumnMissing', `${start} is missing; the file has ${headings}`);
  if (second) throw new ImportError('ColumnTwice', `${start} is there twice`);
  if (problemOf(column)) throw new ImportError('ColumnTypeInvalid', `${start} ${problemOf(column)}`);
  return column;
};

const tidySql = ({ name, sql, type, isInt96 }: TableColumn, timeZone: string | undefined): string => {
  if (type === INSTANT_TYPE || isInt96) {
    if (timeZone === undefined) throw new Untranslatable(`column ${name} has instants; set mapping.timeZone`);
    return `timezone(${quoteLiteral(timeZone)}, ${isInt96 ? inUtcSql(sql) : sql})`;
  }
  // The FLOAT 4.99 would become the DOUBLE 4.98999977.
  if (isFloat(type)) return `CASE WHEN NOT isnan(${sql}) THEN ${sql}${type === 'FLOAT' ? '::VARCHAR' : ''}::DOUBLE END`;
  // A product of small integers would overflow their type.
  if (/^U?(TINYINT|SMALLINT|INTEGER)$/.test(type)) return `${sql}::BIGINT`;
  return isText(type) ? normalizeNameSql(`${sql}::VARCHAR`) : sql;
};
const isText = (type: string): boolean => type !== 'BOOLEAN' && !['number', 'time'].includes(kindOf(type));

/**
 * Makes an operand of an input column, with missing values as NULL. `cell` is the SQL of the tidied
 * cell.
 */
const termOf = (cell: string, { type }: TableColumn, { missing }: Computing, attribute?: MappedAttribute): Term => {
  const unlessMarker = (defaults: readonly string[]): string => {
    const markers = ['', ...(missing ?? defaults), ...(attribute?.missing ?? [])].map(normalizeName);
    return `(CASE WHEN NOT ${among(asText(cell, type), markers)} THEN ${cell} END)`;
  };
  if (!isText(type)) return { sql: (missing ?? attribute?.missing) ? unlessMarker([]) : cell, kind: kindOf(type) };
  const typed = unlessMarker([...MARKERS, ...DOUBTFUL_MARKERS]);
  // The question mark makes the cast fail on a number with a decimal point.
  const ofComma = `(CASE WHEN ${regexMatchSql(cell, WITH_COMMA)} THEN translate(${typed}, ',.', '.') ELSE ${typed} || '?' END)`;
  return {
    sql: unlessMarker(MARKERS),
    kind: 'text',
    spelledAs: { time: typed, number: attribute?.decimal === 'comma' ? ofComma : typed },
  };
};

/**
 * Returns an expression's type. It runs on a row of NULLs, which reveals a bad pattern and keeps
 * cells out of DuckDB's message. Throws Untranslatable.
 */
const typeOf = async (sql: Sql, value: string, rows: string): Promise<string> => {
  const [row] = await sql
    .rows(
      `SELECT typeof(value) AS type, value::VARCHAR FROM (SELECT CASE WHEN i > 0 THEN ${value} END AS value FROM range(1) t(i) POSITIONAL JOIN (FROM ${rows} LIMIT 0))`,
    )
    .catch((cause: unknown) => {
      const [, why] =
        /(?:Binder|Parser|Conversion|Invalid Input|Not implemented) Error: (.*)/.exec(String(cause)) ?? [];
      throw why === undefined ? cause : new Untranslatable(why.replace(/\.$/, ''));
    });
  return String(row!['type']);
};

/** Translates one computed column. Returns the SQL of its input `cells` and of its `result`. */
const compile = async (sql: Sql, table: FileTable, computing: Computing, computed: ComputedColumn, place: number) => {
  const expression = await parseExpression(sql, computed);
  const names = columnsRead(expression);
  const inputs = names.map((name) => inputColumn(table, name, computed));
  const replaced = columnFinder(table.columns)(computed.column)?.columns[0];
  const name = replaced?.name ?? computed.column;
  const attribute = computing.attributes?.find(({ column }) => columnFinder([{ name }])(column));
  const cellAt = (i: number): string => `"input/${place}/${i}"`;
  const cells = inputs.map((input, i) => `${tidySql(input, computing.timeZone)} AS ${cellAt(i)}`);
  // A code such as -99 must be missing before it is converted to another unit.
  const terms = inputs.map((input, i) =>
    termOf(cellAt(i), input, computing, input === replaced || inputs.length === 1 ? attribute : undefined),
  );
  const value = translate(expression, (wanted) => terms[names.indexOf(wanted)]!).sql;
  const type = await typeOf(sql, value, `(SELECT ${[...cells, '1'].join(', ')} FROM ${table.source})`);
  const problem = problemOf({ name, type });
  if (problem) throw new Untranslatable(`it ${problem}`);
  // The value lies in a list, so that a failure differs from NULL.
  const result = `"computed/${place}"`;
  const failed = `(${result} IS NULL${isFloat(type) ? ` OR isfinite(${result}[1]) IS FALSE` : ''})`;
  const valueSql = isFloat(type) ? `(CASE WHEN NOT ${failed} THEN ${result}[1] END)` : `${result}[1]`;
  const column: TableColumn = { name, type, sql: valueSql, failed, expression: computed.sql };
  return { column, replaced, inputs, cells, result: `CASE WHEN ${ALWAYS} THEN try([${value}]) END AS ${result}` };
};

/**
 * Returns the table with its computed columns. Each expression reads the file's own cells, also of
 * a replaced column. Throws ImportError.
 */
export const withComputed = async (sql: Sql, table: FileTable, computing: Computing): Promise<FileTable> => {
  const additions: Awaited<ReturnType<typeof compile>>[] = [];
  for (const [place, computed] of (computing.computed ?? []).entries()) {
    const compiled = await compile(sql, table, computing, computed, place).catch((cause: unknown) => {
      throw cause instanceof Untranslatable ? invalidExpression(computed, cause.message) : cause;
    });
    if (additions.some(({ column }) => column.name === compiled.column.name))
      throw invalidExpression(computed, 'it is there twice');
    additions.push(compiled);
  }
  if (additions.length === 0) return table;
  const inputs = new Set(additions.flatMap((one) => one.inputs));
  const kept = table.columns.map(
    (column) =>
      additions.find(({ replaced }) => replaced === column)?.column ?? { ...column, isInput: inputs.has(column) },
  );
  // The star leaves out Parquet's row numbers.
  const hidden = table.number.startsWith('file_row_number') ? ['file_row_number'] : [];
  const cells = [...additions.flatMap((one) => one.cells), `true AS ${ALWAYS}`, ...hidden, '*'];
  return {
    ...table,
    source: `(SELECT ${additions.map(({ result }) => result).join(', ')}, * FROM (SELECT ${cells.join(', ')} FROM ${table.source}))`,
    columns: [...kept, ...additions.filter(({ replaced }) => !replaced).map(({ column }) => column)],
  };
};

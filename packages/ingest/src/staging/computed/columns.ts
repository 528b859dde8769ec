/**
 * Adds a mapping's computed columns, such as `hb / 0.6206`, to a file's table. Later steps read
 * them as any other. An inner SELECT tidies the input cells, and an outer one computes from them.
 */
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
/** Matches a number such as 1.234,50. */
const DECIMAL_COMMA_NUMBER = '[+-]?([0-9]+|[1-9][0-9]{0,2}(\\.[0-9]{3})+)(,[0-9]+)?';

const inputColumn = (table: FileTable, name: string, { column: computed }: ComputedColumn): TableColumn => {
  const [column, second] = columnFinder(table.columns)(name)?.columns ?? [];
  const start = `computed column ${computed} reads column ${name}, which`;
  const headings = formatColumnNames(table.columns.map((one) => one.name));
  if (!column) throw new ImportError('ColumnMissing', `${start} is missing; the file has ${headings}`);
  if (second) throw new ImportError('ColumnTwice', `${start} is there twice`);
  if (problemOf(column)) throw new ImportError('ColumnTypeInvalid', `${start} ${problemOf(column)}`);
  return column;
};

const isText = (type: string): boolean => type !== 'BOOLEAN' && !['number', 'time'].includes(kindOf(type));

const tidySql = ({ name, sql, type, isInt96 }: TableColumn, timeZone: string | undefined): string => {
  if (type === INSTANT_TYPE || isInt96) {
    if (timeZone === undefined) throw new Untranslatable(`column ${name} has instants; set mapping.timeZone`);
    return `timezone(${quoteLiteral(timeZone)}, ${isInt96 ? inUtcSql(sql) : sql})`;
  }
  if (isFloat(type)) {
    // The FLOAT 4.99 would become the DOUBLE 4.98999977.
    const double = type === 'FLOAT' ? `${sql}::VARCHAR::DOUBLE` : `${sql}::DOUBLE`;
    return `CASE WHEN NOT isnan(${sql}) THEN ${double} END`;
  }
  // A product of small integers would overflow their type.
  if (/^U?(TINYINT|SMALLINT|INTEGER)$/.test(type)) return `${sql}::BIGINT`;
  return isText(type) ? normalizeNameSql(`${sql}::VARCHAR`) : sql;
};

/**
 * Makes an operand of an input column, with missing values as NULL. `cell` is the SQL of the tidied
 * cell.
 */
const termOf = (cell: string, { type }: TableColumn, { missing }: Computing, attribute?: MappedAttribute): Term => {
  const unlessMarker = (defaults: readonly string[]): string => {
    const markers = ['', ...(missing ?? defaults), ...(attribute?.missing ?? [])].map(normalizeName);
    return `(CASE WHEN NOT ${among(asText(cell, type), markers)} THEN ${cell} END)`;
  };
  if (!isText(type)) {
    const listsMarkers = missing !== undefined || attribute?.missing !== undefined;
    return { sql: listsMarkers ? unlessMarker([]) : cell, kind: kindOf(type) };
  }
  // NA may be real text, but it is no number and no time.
  const numberOrTime = unlessMarker([...MARKERS, ...DOUBTFUL_MARKERS]);
  // This turns 1.234,50 into 1234.50. Any other text gets a question mark, so that the later cast
  // fails on a number with a decimal point.
  const commaNumber = `(CASE WHEN ${regexMatchSql(cell, DECIMAL_COMMA_NUMBER)} THEN translate(${numberOrTime}, ',.', '.') ELSE ${numberOrTime} || '?' END)`;
  return {
    sql: unlessMarker(MARKERS),
    kind: 'text',
    spelledAs: { time: numberOrTime, number: attribute?.decimal === 'comma' ? commaNumber : numberOrTime },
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

/**
 * Returns the SQL of an expression's value and of its failure. `list` holds `try([value])`, which
 * is NULL if the expression failed and [NULL] if its value is NULL. A float that is not finite
 * counts as a failure too.
 */
const unwrappedSql = (list: string, type: string): Pick<TableColumn, 'sql' | 'failed'> => {
  if (!isFloat(type)) return { sql: `${list}[1]`, failed: `(${list} IS NULL)` };
  const failed = `(${list} IS NULL OR isfinite(${list}[1]) IS FALSE)`;
  return { sql: `(CASE WHEN NOT ${failed} THEN ${list}[1] END)`, failed };
};

interface CompiledColumn {
  readonly column: TableColumn;
  /** The file's column of the same name. */
  readonly replaced: TableColumn | undefined;
  readonly inputs: readonly TableColumn[];
  /** Its entries in the inner SELECT. */
  readonly cells: readonly string[];
  /** Its entry in the outer SELECT. */
  readonly result: string;
}

/** `place` is the column's index in `mapping.computed`, which keeps its SQL names apart. */
const compile = async (
  sql: Sql,
  table: FileTable,
  computing: Computing,
  computed: ComputedColumn,
  place: number,
): Promise<CompiledColumn> => {
  const expression = await parseExpression(sql, computed);
  const names = columnsRead(expression);
  const inputs = names.map((name) => inputColumn(table, name, computed));
  const replaced = columnFinder(table.columns)(computed.column)?.columns[0];
  const name = replaced?.name ?? computed.column;
  const attribute = computing.attributes?.find(({ column }) => columnFinder([{ name }])(column));

  const cells: string[] = [];
  const terms = new Map<string, Term>();
  for (const [i, input] of inputs.entries()) {
    const cell = `"input/${place}/${i}"`;
    cells.push(`${tidySql(input, computing.timeZone)} AS ${cell}`);
    // A code such as -99 must be missing before it is converted to another unit.
    const sharesSettings = input === replaced || inputs.length === 1;
    terms.set(names[i]!, termOf(cell, input, computing, sharesSettings ? attribute : undefined));
  }

  const value = translate(expression, (wanted) => terms.get(wanted)!).sql;
  const type = await typeOf(sql, value, `(SELECT ${[...cells, '1'].join(', ')} FROM ${table.source})`);
  const problem = problemOf({ name, type });
  if (problem) throw new Untranslatable(`it ${problem}`);
  const list = `"computed/${place}"`;
  const column: TableColumn = { name, type, ...unwrappedSql(list, type), expression: computed.sql };
  return { column, replaced, inputs, cells, result: `CASE WHEN ${ALWAYS} THEN try([${value}]) END AS ${list}` };
};

const sourceWith = (table: FileTable, additions: readonly CompiledColumn[]): string => {
  // The star leaves out Parquet's row numbers.
  const rowNumber = table.number.startsWith('file_row_number') ? ['file_row_number'] : [];
  const inner = [...additions.flatMap(({ cells }) => cells), `true AS ${ALWAYS}`, ...rowNumber, '*'];
  const outer = additions.map(({ result }) => result);
  return `(SELECT ${outer.join(', ')}, * FROM (SELECT ${inner.join(', ')} FROM ${table.source}))`;
};

/** A computed column takes the place of the one that it replaces, or else comes last. */
const columnsWith = (table: FileTable, additions: readonly CompiledColumn[]): TableColumn[] => {
  const inputs = new Set(additions.flatMap((addition) => addition.inputs));
  const existing = table.columns.map((column) => {
    const replacement = additions.find(({ replaced }) => replaced === column);
    return replacement?.column ?? { ...column, isInput: inputs.has(column) };
  });
  return [...existing, ...additions.filter(({ replaced }) => !replaced).map(({ column }) => column)];
};

/**
 * Returns the table with its computed columns. Each expression reads the file's own cells, also of
 * a replaced column. Throws ImportError.
 */
export const withComputed = async (sql: Sql, table: FileTable, computing: Computing): Promise<FileTable> => {
  const additions: CompiledColumn[] = [];
  for (const [place, computed] of (computing.computed ?? []).entries()) {
    const compiled = await compile(sql, table, computing, computed, place).catch((cause: unknown) => {
      throw cause instanceof Untranslatable ? invalidExpression(computed, cause.message) : cause;
    });
    if (additions.some(({ column }) => column.name === compiled.column.name))
      throw invalidExpression(computed, 'it is there twice');
    additions.push(compiled);
  }
  if (additions.length === 0) return table;
  return { ...table, source: sourceWith(table, additions), columns: columnsWith(table, additions) };
};

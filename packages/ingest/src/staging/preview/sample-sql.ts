/**
 * The SQL with which `Sample` reads and summarizes cells. Its queries have one row for each cell,
 * or for each group of equal cells, with these columns:
 *
 *   file, place   the index of the file, and that of the column
 *   cell, value   the text as written, and as an import would store it
 *   n             the number of rows
 *   one, other    the least and the greatest hash of the people who have it
 */
import { quoteLiteral } from '@scs/protocol/core';
import { INSTANT_TYPE, staysVerbatim } from '../../fields.ts';
import { MARKERS, normalizeName } from '../../spelling.ts';
import { SURELY_DAY_FIRST, SURELY_MONTH_FIRST } from '../../guess/readings.ts';
import type { MappedAttribute, MappingPreset } from '../../guess/settings.ts';
import { normalizeNameSql } from '../name-sql.ts';
import { asText, meantSql } from '../columns.ts';
import type { FileTable, TableColumn } from '../table.ts';

export interface SourceFile {
  readonly path: string;
  readonly table: FileTable;
  readonly settings: MappingPreset;
}
export interface SourceColumn extends TableColumn {
  /** Its entry in the file's settings. */
  readonly given?: MappedAttribute | undefined;
}
export interface SampledColumn {
  /** A file may lack the column. */
  readonly inFiles: readonly (SourceColumn | undefined)[];
}

const MAX_SHAPES = 300;
export const EXAMPLES = 20;
/** A single day above 12 tells a column's days from its months, so the examples must not miss it. */
const TELLING_DATES = [SURELY_DAY_FIRST, SURELY_MONTH_FIRST]
  .map(({ source }) => `min(value) FILTER (regexp_matches(value, '${source}'))`)
  .join();
/** Every digit becomes a nine. DuckDB's `translate` takes several times as long. */
const SHAPE = [0, 1, 2, 3, 4, 5, 6, 7, 8].reduce((text, digit) => `replace(${text}, '${digit}', '9')`, 'value');

const castToTextSql = ({ sql, type, declared }: SourceColumn): string => {
  if (type === INSTANT_TYPE) return `coalesce(make_timestamp(epoch_us(${sql}))::VARCHAR || 'Z', ${sql}::VARCHAR)`;
  return asText(declared?.hasNonFinite ? `if(isfinite(${sql}), ${sql}, NULL)` : sql, type);
};

/** Reads a column as text. The values and the missing markers of its settings are applied. */
export const textSql = (column: SourceColumn): string => {
  const text = castToTextSql(column);
  const markers = column.given?.missing ?? [];
  const replacements = [...(column.given?.values ?? []), ...markers.map((from) => ({ from, to: '' }))];
  return replacements.length > 0 ? meantSql(normalizeNameSql(text), replacements, text) : text;
};
export const textOrNullSql = (column: SourceColumn | undefined): string => (column ? textSql(column) : 'NULL::VARCHAR');

/** Holds unless the text marks a missing value in its file. */
export const isPresentSql = (files: readonly SourceFile[], text: string): string => {
  const cases = files.map(({ settings }, file) => {
    const markers = ['', ...(settings.missing ?? MARKERS)].map(normalizeName).map(quoteLiteral);
    return `WHEN ${file} THEN NOT list_contains([${markers.join()}], ${text})`;
  });
  return `CASE file ${cases.join(' ')} END`;
};

/** Holds if the cell is a text that an import stores as it is. */
const isVerbatimSql = (files: readonly SourceFile[], columns: readonly SampledColumn[]): string => {
  const conditions: string[] = [];
  for (const [file, { settings }] of files.entries()) {
    const places = [...columns.keys()].filter((place) => {
      const column = columns[place]!.inFiles[file];
      return column?.type === 'VARCHAR' && staysVerbatim(settings, column.given);
    });
    if (places.length === 0) continue;
    const markers = (settings.missing ?? []).map(quoteLiteral).join();
    conditions.push(
      `file = ${file} AND place IN (${places.join()}) AND NOT list_contains([${markers}]::VARCHAR[], cell)`,
    );
  }
  return `(${conditions.join(' OR ') || 'false'})`;
};

/** Defines the columns `is_verbatim` and `value`. */
export const valueColumnsSql = (files: readonly SourceFile[], columns: readonly SampledColumn[]): string =>
  `${isVerbatimSql(files, columns)} AS is_verbatim, if(is_verbatim, cell, ${normalizeNameSql('cell')}) AS value`;

/**
 * Builds three SQL expressions. `name` reads the person's id from a row. `person` hashes it, and
 * `isNamed` tests that it is present. Both expect the first to be selected as the column `name`.
 */
export const personSql = (
  files: readonly SourceFile[],
  subject: SourceColumn | undefined,
): Record<'name' | 'person' | 'isNamed', string> => {
  // Trimming and comparing each row's name would take as long as all the rest.
  if (subject?.type === 'BIGINT' && !subject.given)
    return { name: subject.sql, person: 'hash(name)', isNamed: 'name IS NOT NULL' };
  const text = textOrNullSql(subject);
  return {
    name: `if(contains(${text}, ' '), trim(${text}), ${text})`,
    person: 'hash(lower(name))',
    isNamed: isPresentSql(files, 'name'),
  };
};

/** A query of which each column gets the first `limit` rows. */
export interface RankedQuery {
  readonly select: string;
  readonly order: string;
  readonly limit: number;
}

export const topRowsSql = ({ select, order, limit }: RankedQuery, columnCount: number): string =>
  columnCount > 1
    ? `FROM (${select}) QUALIFY row_number() OVER (PARTITION BY place ORDER BY ${order}) <= ${limit} ORDER BY ${order}`
    : `FROM (${select}) ORDER BY ${order} LIMIT ${limit}`;

/** Counts each value's rows and people. `cells` is a FROM clause, and `people` an aggregate. */
export const valueCountsSql = (cells: string, people: string, files: readonly SourceFile[]): string => {
  const rowsByFile = files.map((_, i) => `sum(if(file = ${i}, n, 0))`);
  return `SELECT place::INT AS place, value, hash(value) AS digest, sum(n)::INT AS rows, min(one) AS one, max(other) AS other,
         ${people}::INT AS people,
         concat_ws(',', ${rowsByFile.join()}) AS by_file ${cells} GROUP BY 1, 2`;
};

/**
 * Finds the commonest shapes, such as 99.99, each with examples and with its column's totals.
 * Nearly every free text has a shape of its own, and DuckDB can't spill lists of examples to disk.
 * So the commonest shapes are chosen first, and only they get examples. `counted` has each distinct
 * value with its shape, `totals` sums up each column, and `commonest` has the chosen shapes. The
 * examples are the least value, the greatest, and some picked by their hashes.
 */
export const commonestShapes = (cells: string): RankedQuery => ({
  select: `WITH counted AS MATERIALIZED (SELECT *, hash(${SHAPE}) AS shape FROM (
         SELECT place, file, value, sum(n)::BIGINT AS n, min(one) < max(other) AS is_shared ${cells} GROUP BY ALL)),
       totals AS (SELECT place, sum(n) AS total, count(*) AS different, max(length(value)) AS longest,
         bool_or(is_shared) AS shared FROM counted GROUP BY place),
       commonest AS (FROM (SELECT place, file, shape, sum(n)::INT AS rows, min(value) AS lowest FROM counted GROUP BY ALL)
         QUALIFY row_number() OVER (PARTITION BY place ORDER BY rows DESC, lowest) <= ${MAX_SHAPES})
       FROM totals JOIN (
         SELECT place, file, shape, rows, list_filter([min(value), max(value), ${TELLING_DATES}], lambda one: one IS NOT NULL)
           || min_by(value, hash(value), ${EXAMPLES}) AS examples
         FROM counted JOIN commonest USING (place, file, shape) GROUP BY ALL) USING (place)`,
  order: 'rows DESC, examples[1]',
  limit: MAX_SHAPES,
});

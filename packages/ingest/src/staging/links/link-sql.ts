/**
 * The queries that follow links (foreign keys), for a Vault and for a trial. A path is a chain of
 * links, as from an order's line to its product to its brand. `rows` is a table or a subquery.
 */
import type { StoredLink, StoredTable } from '@scs/protocol/catalogue';
import { quoteIdentifier } from '@scs/protocol/core';
import { linkedField, type LinkPath } from '@scs/protocol/sql';
import { ImportError } from '../../import-error.ts';
import type { Sql } from '../database/sql.ts';

export const fieldsSql = (fields: readonly string[], alias?: string): string[] =>
  fields.map((field) => (alias ? `${alias}.${quoteIdentifier(field)}` : quoteIdentifier(field)));

const allPresentSql = (values: readonly string[]): string =>
  values.map((value) => `${value} IS NOT NULL`).join(' AND ');

/** Holds if the row `from` links to the row `to`. A missing value links to nothing. */
export const linksToSql = ({ fields, key }: Pick<StoredLink, 'fields' | 'key'>, from: string, to: string): string =>
  fieldsSql(fields, from)
    .map((field, i) => `${field} = ${fieldsSql(key, to)[i]}`)
    .join(' AND ');

/**
 * Adds `subject`, the person, to the rows `r` by following their link to `parentRows`. The subquery
 * `p` has each parent key whose rows all belong to one person. For any other key, `subject` is
 * NULL.
 */
export const withOwnersSql = (link: StoredLink, rows: string, parentRows: string): string =>
  `SELECT r.*, p.subject FROM ${rows} r LEFT JOIN (
     SELECT ${fieldsSql(link.key).join(', ')}, min(o.subject) AS subject FROM ${parentRows} o
     GROUP BY ALL HAVING min(o.subject) = max(o.subject)) p ON ${linksToSql(link, 'r', 'p')}`;

/**
 * Returns the rows that one step of a path joins. A bridge table, as in a many-to-many relation,
 * has several rows per key. The step keeps only the nth of them, so the join finds at most one.
 */
const stepRowsSql = ({ key, nth }: LinkPath['steps'][number], rows: string): string => {
  if (!nth) return rows;
  const place = `row_number() OVER (PARTITION BY ${fieldsSql(key).join()} ORDER BY ${fieldsSql(nth.order).join()})`;
  return `(FROM ${rows} QUALIFY ${place} = ${nth.place})`;
};

/** Reads a path's field from its last table. A path without a field gives 1 if it finds a row. */
const pathValueSql = ({ field, steps }: LinkPath, lastAlias: string): string => {
  if (field) return `${lastAlias}.${quoteIdentifier(field)}`;
  const [keyColumn] = fieldsSql(steps.at(-1)?.key ?? [], lastAlias);
  return `(${keyColumn} IS NOT NULL)::BIGINT`;
};

/** Adds the column of each path to the rows. Paths that begin alike share their joins. */
export const withLinkedSql = (rows: string, paths: readonly LinkPath[], rowsOf: (table: string) => string): string => {
  const joins = new Map<string, { alias: string; join: string }>();
  const columns = new Set(['r.*']);
  for (const path of paths) {
    let previous = 'r';
    for (const step of path.steps) {
      const joinKey = JSON.stringify([previous, step]);
      const alias = joins.get(joinKey)?.alias ?? `l${joins.size}`;
      const target = stepRowsSql(step, rowsOf(step.table));
      joins.set(joinKey, { alias, join: `LEFT JOIN ${target} ${alias} ON ${linksToSql(step, previous, alias)}` });
      previous = alias;
    }
    columns.add(`${pathValueSql(path, previous)} AS ${quoteIdentifier(linkedField(path))}`);
  }
  const joinClauses = Array.from(joins.values(), ({ join }) => join);
  return `SELECT ${[...columns].join(', ')} FROM ${rows} r ${joinClauses.join(' ')}`;
};

/**
 * Throws ImportError KeyNotUnique if rows share the table's key. The message reaches logs, so it
 * quotes no value.
 */
export const assertUniqueKey = async (
  sql: Sql,
  { name, key, withoutPeople }: StoredTable,
  rows: string,
  advice = 'correct the rows, or add to the key what tells them apart',
): Promise<void> => {
  if (!key) return;
  const fields = fieldsSql(key.fields);
  const [counts] = await sql.rows(
    `SELECT count(*) AS repeated, count(*) FILTER (is_shared) AS shared FROM (
       SELECT ${withoutPeople ? 'false' : 'min(subject) <> max(subject)'} AS is_shared FROM ${rows}
       WHERE ${allPresentSql(fields)} GROUP BY ${fields.join(', ')} HAVING count(*) > 1)`,
  );
  const repeated = Number(counts?.['repeated']);
  const shared = Number(counts?.['shared']);
  if (repeated === 0) return;
  const fault =
    shared > 0
      ? `${shared} of its values would lead to two people`
      : `${repeated} of its values would have several rows`;
  throw new ImportError('KeyNotUnique', `${key.columns.join(', ')} is the key of ${name}, and ${fault}; ${advice}`);
};

/** Gives `most`, the largest number of rows that agree in these values. */
export const mostMatchesSql = (values: readonly string[], rows: string): string =>
  `SELECT coalesce(max(n), 0) AS most FROM (SELECT count(*) AS n FROM ${rows} r
     WHERE ${allPresentSql(values)} GROUP BY ${values.join()})`;

/** Throws ImportError TooManyMatches beyond a link's limit, because a join would miss matches. */
export const assertMatchLimits = async (sql: Sql, { name, links }: StoredTable, rows: string): Promise<void> => {
  for (const { columns, fields, maxMatches } of links) {
    if (!maxMatches) continue;
    const [counts] = await sql.rows(mostMatchesSql(fieldsSql(fields), rows));
    const most = Number(counts?.['most']);
    if (most > maxMatches)
      throw new ImportError(
        'TooManyMatches',
        `${most} rows of ${name} would share one ${columns.join(', ')}, and its link has maxMatches: ${maxMatches}; raise that in the table file, or leave rows out by mapping.where`,
      );
  }
};

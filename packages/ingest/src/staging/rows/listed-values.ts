/**
 * Fits the staged values to their columns' lists and ranges. A text that differs from a listed one
 * in letter case alone becomes the listed one, and `mapping.dropOutside` makes a number NULL.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';
import { listedValues, type ImportAttribute, type ValueLimit } from '../../attributes.ts';
import { ImportError } from '../../import-error.ts';
import { storedSql } from '../cells/not-null.ts';
import { meantSql } from '../columns.ts';
import type { Sql } from '../database/sql.ts';

export type OutsideRules = Pick<Mapping, 'clampOutside' | 'dropOutside'>;
export const listSql = (texts: readonly string[]): string => `(SELECT unnest([${texts.join(', ')}]))`;

export interface Recasing {
  /** The SQL of the attribute's listed spelling. It also suits stored records, which may have the file's. */
  readonly sql: string;
  readonly rows: number;
}

/** Undefined if no value needs it. A list with both `a` and `A` tells cases apart, so those are never chosen. */
export const recasingOf = async (sql: Sql, attribute: ImportAttribute): Promise<Recasing | undefined> => {
  const column = quoteIdentifier(attribute.name);
  const list = listSql(listedValues(attribute).map(quoteLiteral));
  const found = await sql.rows(
    `SELECT value, min(listed) AS meant, min(rows) AS rows
       FROM (SELECT ${column} AS value, count(*) AS rows FROM staged GROUP BY 1) JOIN ${list} l(listed) ON lower(listed) = lower(value)
       GROUP BY value HAVING count(*) = 1 AND meant <> value ORDER BY value`,
  );
  if (found.length === 0) return undefined;
  const pairs = found.map(({ value, meant }) => ({ from: String(value), to: String(meant) }));
  return { sql: meantSql(column, pairs, column), rows: found.reduce((sum, { rows }) => sum + Number(rows), 0) };
};

export const isOutsideSql = (attribute: ImportAttribute, { low, high }: ValueLimit & { kind: 'OutOfRange' }): string =>
  `${quoteIdentifier(attribute.name)} NOT BETWEEN ${storedSql(attribute)(low)} AND ${storedSql(attribute)(high)}`;

/**
 * The SQL of a number that is NULL outside the ranges which the mapping names. An unlisted value needs none, since
 * questions see it as NULL. Throws ImportError MappingInvalid.
 */
export const droppingSql = (attribute: ImportAttribute, { dropOutside = [] }: OutsideRules): string | undefined => {
  const { name, limits = [], notNull: [neverNull] = [] } = attribute;
  const outside = limits.flatMap((limit) =>
    limit.kind === 'OutOfRange' && dropOutside.includes(limit.column) ? isOutsideSql(attribute, limit) : [],
  );
  if (outside.length === 0) return undefined;
  if (neverNull !== undefined)
    throw new ImportError(
      'MappingInvalid',
      `mapping.dropOutside can't apply, because ${neverNull} has nullable: false`,
    );
  return `CASE WHEN NOT (${outside.join(' OR ')}) THEN ${quoteIdentifier(name)} END`;
};

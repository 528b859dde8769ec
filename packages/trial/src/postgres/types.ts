/** Asks PostgreSQL for the types of a query's columns, and says how each travels to DuckDB. */
import type { Client, FieldDef } from 'pg';
import type { DatabaseType } from '@scs/ingest';

/** A column's type. For a PostgreSQL domain, this is its base type. */
export interface ColumnType {
  readonly name: string;
  /** A length, or a precision and a scale of 16 bits each. It is negative if there is none. */
  readonly modifier: number;
  /** The values of an enum, in their order. */
  readonly labels?: readonly string[] | null;
  readonly locale?: string | null;
  readonly isDeterministic?: boolean | null;
}

/**
 * Returns one ColumnType for each column of a query.
 * - `u` has a row per column: its type, its modifier, and the table and column it comes from.
 * - PostgreSQL adds 4 to the modifier of a char or a numeric, so the query subtracts that.
 * - `c` is the column's collation and `d` is the database. Both are read as JSON, because the names
 *   of their ICU locale columns differ between versions of PostgreSQL.
 */
const TYPES = `
  SELECT CASE WHEN typcategory = 'A' THEN 'text[]' ELSE typname::text END AS name, modifier - 4 AS modifier,
    (SELECT array_agg(enumlabel::text ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = id) AS labels,
    CASE WHEN c->>'collname' = 'default' THEN coalesce(d->>'datlocale', d->>'daticulocale', d->>'datcollate')
      ELSE coalesce(c->>'colllocale', c->>'colliculocale', c->>'collcollate') END AS locale,
    (c->>'collisdeterministic')::bool AS "isDeterministic"
  FROM unnest($1::oid[], $2::int[], $3::oid[], $4::int[]) WITH ORDINALITY u(id, modifier, attrelid, attnum, place)
    JOIN pg_type t ON t.oid = id LEFT JOIN pg_attribute USING (attrelid, attnum)
    LEFT JOIN pg_collation used ON used.oid = coalesce(attcollation, typcollation)
    JOIN pg_database db ON datname = current_database(), to_jsonb(used) c, to_jsonb(db) d
  ORDER BY place`;

export const typesOf = async (client: Client, fields: readonly FieldDef[]): Promise<ColumnType[]> => {
  const parts = ['dataTypeID', 'dataTypeModifier', 'tableID', 'columnID'] as const;
  const lists = parts.map((part) => fields.map((field) => field[part]));
  return (await client.query<ColumnType>(TYPES, lists)).rows;
};

/** Both engines know these by the same name. */
const SHARED_TYPES = ['bool', 'int2', 'int4', 'int8', 'float4', 'float8', 'uuid'];
/** No import reads these, so their values stay in the database. */
const UNREAD_TYPES = ['time', 'timetz', 'interval', 'text[]'];
const MAX_DUCKDB_DIGITS = 38;

/** Undefined for a numeric without a precision, or with a scale outside of it. */
const digitsOf = ({ modifier }: ColumnType) => {
  const precision = modifier >> 16;
  const scale = modifier & 0xffff;
  return scale <= precision ? { precision, scale } : undefined;
};

export const mayBeNonFinite = ({ name }: ColumnType): boolean => ['numeric', 'float4', 'float8'].includes(name);
export const nonFiniteSql = (cell: string): string => `${cell} IN ('NaN', 'Infinity', '-Infinity')`;

/** `sent` is the cell as text in PostgreSQL's SQL, and `stored` its value in DuckDB's. */
export const transferOf = (type: ColumnType, cell: string): Readonly<Record<'sent' | 'stored', string>> => {
  const { name } = type;
  const sent = `${cell}::text`;
  if (UNREAD_TYPES.includes(name)) return { sent: 'NULL', stored: `NULL::${name}` };
  if (name === 'json' || name === 'jsonb') return { sent: `${cell} #>> '{}'`, stored: cell };
  if (name === 'bytea') return { sent: `encode(${cell}, 'hex')`, stored: `unhex(${cell})` };
  if (name === 'numeric') {
    const { precision = Infinity, scale } = digitsOf(type) ?? {};
    const exact = precision <= MAX_DUCKDB_DIGITS ? `DECIMAL(${precision},${scale})` : 'DOUBLE';
    return { sent, stored: `nullif(${cell}, 'NaN')::${exact}` };
  }
  // DuckDB spells the years before Christ otherwise. An import refuses them all the same.
  const time = `if(suffix(${cell}, 'BC'), '-infinity', ${cell})`;
  if (name === 'date' || name === 'timestamp') return { sent, stored: `${time}::${name}` };
  if (name === 'timestamptz')
    return { sent: `timezone('UTC', ${cell})::text`, stored: `timezone('UTC', ${time}::timestamp)` };
  return { sent, stored: SHARED_TYPES.includes(name) ? `${cell}::${name}` : cell };
};

/** The declaration for each known type. It is empty if SCS's stored values need none. */
const MEANINGS = new Map<string, DatabaseType>([
  ...['bool', 'int8', 'date', 'timestamp', 'timestamptz', 'text', 'varchar', 'name'].map((name) => [name, {}] as const),
  ['int2', { sqlType: 'integer', scale: 0 }],
  ['int4', { sqlType: 'integer', scale: 0 }],
  ['float4', { sqlType: 'real' }],
  ['float8', { sqlType: 'float8' }],
  ['citext', { sqlType: 'citext' }],
  ['uuid', { sqlType: 'uuid' }],
]);
const ORDERED_BY_BYTES = /^(C|POSIX|C\.utf-?8|PG_UNICODE_FAST)$/i;

export const meaningOf = (type: ColumnType): DatabaseType => {
  const { name, modifier, labels, locale } = type;
  if (labels) return { sqlType: 'enum', labels };
  if (name === 'numeric') return { sqlType: 'numeric', scale: digitsOf(type)?.scale };
  const meaning = name === 'bpchar' && modifier > 0 ? { sqlType: `char(${modifier})` } : MEANINGS.get(name);
  return {
    ...(meaning ?? { sqlType: 'other' }),
    ...(locale && !ORDERED_BY_BYTES.test(locale) && { collation: locale }),
  };
};

/** Reads a database's tables and keys from PostgreSQL's own catalog. */
import type { Client } from 'pg';
import type { RelationName } from '../files/declarations.ts';

export interface Relation extends RelationName {
  readonly id: string;
  /** The query of all columns that the role may read. It is null if there is none. */
  readonly select: string | null;
  readonly isView: boolean;
  /** Whether its rows are also read with those of another table. */
  readonly isPart: boolean;
  /** The query without the rows of its children. It is null if it has none. */
  readonly selectOnly: string | null;
  /** The columns with times of day. */
  readonly times: readonly string[];
  readonly hasRowSecurity: boolean;
  /** The columns that the role may not read. */
  readonly forbidden: readonly string[];
  /**
   * The primary key and the foreign keys. A foreign key leads to the columns `to` of the relation
   * with the id `target`. For the primary key, `target` is null.
   */
  readonly keys: readonly {
    readonly columns: readonly string[];
    readonly target: string | null;
    readonly to: readonly string[];
  }[];
}

/** SQL for the names of a table's columns, from an array of their numbers. */
const namesSql = (numbers: string, table: string): string =>
  `ARRAY(SELECT attname FROM unnest(${numbers}) WITH ORDINALITY u(attnum, place)
     JOIN pg_attribute USING (attnum) WHERE attrelid = ${table} ORDER BY place)`;

/**
 * Casts money to numeric and times of day to text, because an import would read money as text and
 * can't read times of day. Types are matched by their output function, so that a domain over such a
 * type matches too.
 */
const CASTS = `(VALUES ('cash_out'::regproc, '::numeric'), ('time_out'::regproc, '::text')) casts(typoutput, conversion)`;

/**
 * Sums up the columns of the relation `c`: those that the role may read (`columns`) and their
 * select list (`list`), the `forbidden` ones, the `times` of day, and whether any needs a cast.
 */
const COLUMN_SUMMARY = `
    SELECT array_agg(attname::text ORDER BY attnum) FILTER (WHERE allowed) AS columns,
      array_agg(attname::text ORDER BY attnum) FILTER (WHERE NOT allowed) AS forbidden,
      string_agg(concat(quote_ident(attname), conversion), ', ' ORDER BY attnum) FILTER (WHERE allowed) AS list,
      array_agg(attname::text) FILTER (WHERE conversion = '::text') AS times,
      count(conversion) > 0 AS has_casts
    FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN ${CASTS} USING (typoutput), has_column_privilege(c.oid, attnum, 'SELECT') allowed
    WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped`;

/**
 * The primary key ('p') and the foreign keys ('f') of the relation `c`, as JSON. A partition's rows
 * come with its parent, and so do its foreign keys.
 */
const KEYS = `SELECT coalesce(jsonb_agg(DISTINCT jsonb_build_object('columns', ${namesSql('conkey', 'conrelid')},
        'target', nullif(confrelid, 0)::text, 'to', ${namesSql('confkey', 'confrelid')})), '[]')
      FROM pg_constraint WHERE conrelid = ANY (c.oid || ARRAY(SELECT inhrelid FROM pg_inherits WHERE inhparent = c.oid))
        AND (contype = 'f' OR contype = 'p' AND conrelid = c.oid)`;

const SELECT_LIST = `CASE WHEN forbidden IS NULL AND NOT has_casts THEN '*' ELSE list END`;
const HAS_READABLE_PARENT = `EXISTS (SELECT FROM pg_inherits WHERE inhrelid = c.oid AND has_any_column_privilege(inhparent, 'SELECT'))`;
const BELONGS_TO_EXTENSION = `EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`;
/** Ordinary and partitioned tables. */
const TABLE_KINDS = `'r', 'p'`;
/** Views, materialized views and foreign tables. */
const VIEW_KINDS = `'v', 'm', 'f'`;

/** Each row is a Relation. The information schema would hide keys from a role that only reads. */
const RELATIONS = `
  SELECT c.oid::text AS id, nspname AS schema, relname, relname AS name, relkind NOT IN (${TABLE_KINDS}) AS "isView",
    pg_table_is_visible(c.oid) AS "isVisible", row_security_active(c.oid) AS "hasRowSecurity",
    coalesce(columns, '{}') AS columns, coalesce(forbidden, '{}') AS forbidden,
    CASE WHEN has_schema_privilege(n.oid, 'USAGE') AND list IS NOT NULL
      THEN format('SELECT %s FROM %I.%I', ${SELECT_LIST}, nspname, relname) END AS "select",
    CASE WHEN relhassubclass THEN format('SELECT %s FROM ONLY %I.%I', list, nspname, relname) END AS "selectOnly",
    ${HAS_READABLE_PARENT} AS "isPart",
    coalesce(times, '{}') AS times,
    (${KEYS}) AS keys
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace, LATERAL (${COLUMN_SUMMARY}) a
  WHERE relkind IN (${TABLE_KINDS}, ${VIEW_KINDS}) AND nspname !~ '^(pg_|information_schema$)'
    AND NOT ${BELONGS_TO_EXTENSION}
  ORDER BY relname, nspname`;

export const relationsOf = async (client: Client): Promise<Relation[]> =>
  (await client.query<Relation>(RELATIONS)).rows;

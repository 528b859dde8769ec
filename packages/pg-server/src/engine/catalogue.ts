/**
 * The catalogue as PostgreSQL's own tables, so that every client's look-ups work unchanged.
 *
 * An empty table would count to zero. So each is marked as not populated, like a materialized view
 * without data, and PostgreSQL refuses every plan that scans it. A statement that succeeds needed
 * no private row.
 */
import type { RangeVar } from 'libpg-query';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Table, TableColumn } from '@scs/protocol/sql';
import { KEY_USE } from '@scs/client/sql';
import { SQLSTATE, SqlStateError } from '../wire/errors.ts';
import { DATABASE, ROLE, SIGNALS } from './calls.ts';
import type { Database } from './database.ts';

const OWNER = 'postgres';
const MAX_NAMED_VALUES = 20;

const TYPES = {
  integer: 'bigint',
  decimal: 'numeric',
  key: 'text',
  date: 'date',
  timestamp: 'timestamp',
  text: 'text',
  boolean: 'boolean',
};

/** The domain retail.purchase is the table purchase in the schema retail. */
export const placeOf = ({ name }: Table): { schema: string; relation: string } => {
  const dot = name.lastIndexOf('.');
  return { schema: dot < 0 ? 'public' : name.slice(0, dot), relation: name.slice(dot + 1) };
};

/** If PostgreSQL refused to scan a table, the name of that table without its schema. */
export const scannedRelation = (error: unknown): string | undefined =>
  error instanceof SqlStateError && error.diagnostic.code === SQLSTATE.objectNotInPrerequisiteState
    ? /"(.+)" has not been populated/.exec(error.message)?.[1]
    : undefined;

/** The table that a name stands for under the database's search_path. */
export const tableNamed = (
  { schemaname, relname }: RangeVar,
  tables: readonly Table[],
  database: Database,
): Table | undefined => {
  const candidates = tables.filter((table) => placeOf(table).relation === relname);
  if (candidates.length === 0) return undefined;
  const schemas =
    schemaname === undefined ? database.script('SELECT unnest(current_schemas(false))').flat() : [schemaname];
  return schemas.flatMap((schema) => candidates.filter((table) => placeOf(table).schema === schema))[0];
};

/**
 * Replaces PostgreSQL's functions and view for connections, because PGlite knows only its one
 * process. The replacements read the server's connections from the settings scs.pid and
 * scs.activity. To cancel or end a connection, they raise a notice on which the server acts.
 */
const CONNECTIONS = `
  ALTER FUNCTION pg_backend_pid RENAME TO engine_pid;
  CREATE FUNCTION pg_catalog.pg_backend_pid() RETURNS integer STABLE RETURN current_setting('scs.pid')::integer;
  ALTER VIEW pg_stat_activity RENAME TO engine_activity;
  CREATE VIEW pg_catalog.pg_stat_activity AS
    SELECT * FROM json_populate_recordset(NULL::engine_activity, current_setting('scs.activity')::json);
  GRANT SELECT ON pg_stat_activity TO PUBLIC;
  ${Object.entries(SIGNALS)
    .map(
      ([code, verb]) => `ALTER FUNCTION pg_${verb}_backend RENAME TO engine_${verb};
      CREATE FUNCTION pg_catalog.pg_${verb}_backend(target integer) RETURNS boolean STRICT LANGUAGE plpgsql
        SET client_min_messages = notice AS $$ BEGIN
          RAISE NOTICE '%', target USING ERRCODE = '${code}';
          RETURN EXISTS (SELECT FROM pg_stat_activity WHERE pid = target);
        END $$;`,
    )
    .join('\n')}`;

/**
 * Wraps set_config(), so that a client can't switch back to the superuser as which PGlite logged
 * in. Checking the statement would miss a call inside a string, as in query_to_xml(). So the
 * wrapper is SECURITY DEFINER, within which PostgreSQL itself refuses every change of role. The
 * wrapper also refuses the settings that `isWithheld` names.
 */
const SET_CONFIG = `
  CREATE ROLE settings;
  ALTER FUNCTION set_config RENAME TO engine_set_config;
  REVOKE EXECUTE ON FUNCTION engine_set_config FROM PUBLIC;
  GRANT EXECUTE ON FUNCTION engine_set_config TO settings;
  CREATE FUNCTION pg_catalog.set_config(text, text, boolean) RETURNS text SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN
    IF $1 ~* '_timeout$|^client_encoding$' THEN
      RAISE feature_not_supported USING MESSAGE = 'This call of set_config() would have no effect. Use SET.';
    END IF;
    RETURN engine_set_config($1, $2, $3);
  END $$;
  ALTER FUNCTION set_config OWNER TO settings;`;

/** The statistics would count the rows of our empty tables, so they say NULL for "not known". */
const STATISTICS = String.raw`
  DO $$ BEGIN
    EXECUTE 'CREATE OR REPLACE VIEW pg_catalog.pg_stat_all_tables AS ' || regexp_replace(
      pg_get_viewdef('pg_stat_all_tables'::regclass), 'pg_stat_get_\w*tuples\w*\(c\.oid\)', 'NULL::bigint', 'g');
  END $$;`;

/**
 * Prepares a new database. low(), high() and the like are stubs that let PostgreSQL type a
 * statement; interval-ends.ts gives them their meaning. They lie in pg_catalog, so that they are
 * found under any search_path. Each must read its argument, or PostgreSQL plans the statement
 * without the table.
 */
const SETUP = `
  SET allow_system_table_mods = on;
  UPDATE pg_database SET datname = '${DATABASE}' WHERE datname = current_database();
  UPDATE pg_database SET datistemplate = datname <> '${DATABASE}', datallowconn = datname = '${DATABASE}';
  CREATE ROLE ${ROLE} LOGIN;
  CREATE FUNCTION pg_catalog.low(x float8) RETURNS float8 IMMUTABLE RETURN x;
  CREATE FUNCTION pg_catalog.high(x float8) RETURNS float8 IMMUTABLE RETURN x;
  CREATE FUNCTION pg_catalog.noise_only(x float8) RETURNS boolean IMMUTABLE RETURN x IS NULL;
  CREATE FUNCTION pg_catalog.faint(x float8) RETURNS boolean IMMUTABLE RETURN x IS NULL;
  CREATE FUNCTION pg_catalog.clipped(x float8) RETURNS float8 IMMUTABLE RETURN x;
  CREATE FUNCTION pg_catalog.clipped_low(x float8) RETURNS float8 IMMUTABLE RETURN x;
  CREATE FUNCTION pg_catalog.clipped_high(x float8) RETURNS float8 IMMUTABLE RETURN x;
  COMMENT ON FUNCTION clipped IS 'A noised number with each person counted only up to the bound.';
  COMMENT ON FUNCTION noise_only IS 'Whether a noised number may be biased.';
  COMMENT ON FUNCTION faint IS 'Whether the group of a noised number may be empty.';
  COMMENT ON FUNCTION low IS 'The lower end of the 95 % interval of a noised number.';
  COMMENT ON FUNCTION high IS 'The upper end of the 95 % interval of a noised number.';
  CREATE SCHEMA scs;
  CREATE VIEW scs.spending AS SELECT * FROM json_to_record(current_setting('scs.spending')::json)
    AS (spent_sym numeric, cap_sym numeric, spent_budget_percent numeric, cap_budget_percent numeric);
  COMMENT ON VIEW scs.spending IS 'What this server has spent since its start, beside its caps.';
  GRANT USAGE ON SCHEMA scs TO ${ROLE};
  GRANT SELECT ON scs.spending TO ${ROLE};
  ${STATISTICS}
  ${SET_CONFIG}
  ${CONNECTIONS}`;

const commentOf = ({ attribute, type, unit, range, values, minimumDays }: TableColumn): string => {
  const successor = attribute.successor === undefined ? '' : `; use ${attribute.successor}`;
  return [
    attribute.state === 'deprecated' && `Deprecated${successor}.`,
    attribute.description,
    unit !== undefined && `Unit: ${unit}.`,
    range && `Range: ${range.low} to ${range.high}.`,
    type === 'key' && 'It is only grouped by, joined on and counted.',
    minimumDays > 1 && `Ranges and periods have at least ${minimumDays} days.`,
    values && values.length <= MAX_NAMED_VALUES && `Values: ${values.join(', ')}.`,
  ]
    .filter(Boolean)
    .join(' ');
};

interface SqlColumn {
  readonly name: string;
  readonly type: string;
  readonly comment: string;
}

const textColumn = (name: string, comment: string): SqlColumn => ({ name, type: 'text', comment });

const sqlColumn = (column: TableColumn): SqlColumn => ({
  name: column.name,
  type: TYPES[column.type],
  comment: commentOf(column),
});

export const personColumns = ({ withoutPeople, subject }: Table): string[] =>
  withoutPeople ? [] : ['subject', ...(subject ? [subject] : [])];

/** Every column that the planner knows. PostgreSQL types a statement first, and would refuse any other. */
export const sqlColumns = (table: Table): SqlColumn[] => {
  const all = [
    ...personColumns(table).map((name) => textColumn(name, `The person or household. It is ${KEY_USE}.`)),
    ...table.columns.map(sqlColumn),
    ...(table.identifiers ?? []).map(({ name, description }) => textColumn(name, `${description} It is ${KEY_USE}.`)),
    ...(table.withoutPeople ? [] : [textColumn('vault', 'The Vault that holds the row.')]),
    // A short name could make a dashboard's statement ambiguous, so these have only their full names.
    ...(table.further ?? []).map(sqlColumn),
  ];
  return all.filter(({ name }, i) => all.findIndex((one) => one.name === name) === i);
};

export const qualifiedName = (table: Table): string => Object.values(placeOf(table)).map(quoteIdentifier).join('.');

const createTableSql = (table: Table): string => {
  const name = qualifiedName(table);
  const schema = quoteIdentifier(placeOf(table).schema);
  const allColumns = sqlColumns(table);
  const columns = allColumns.map((column) => `${quoteIdentifier(column.name)} ${column.type}`);
  const comments = allColumns.map(
    (column) => `COMMENT ON COLUMN ${name}.${quoteIdentifier(column.name)} IS ${quoteLiteral(column.comment)};`,
  );
  return `CREATE SCHEMA IF NOT EXISTS ${schema};
    CREATE TABLE ${name} (${columns.join(', ')});
    COMMENT ON TABLE ${name} IS ${quoteLiteral(table.description)};
    ${comments.join('\n')}
    UPDATE pg_class SET relispopulated = false WHERE oid = ${quoteLiteral(name)}::regclass;
    GRANT USAGE ON SCHEMA ${schema} TO ${ROLE};
    GRANT SELECT ON ${name} TO ${ROLE};`;
};

export const setUp = (database: Database): void => void database.script(SETUP);

export const replaceTables = (database: Database, old: readonly Table[], tables: readonly Table[]): void => {
  database.script(`SET SESSION AUTHORIZATION ${OWNER}; RESET ALL`);
  database.script(`${old.map((table) => `DROP TABLE ${qualifiedName(table)};`).join('')}
    ${tables.map(createTableSql).join('\n')}`);
  const schemas = new Set([...tables.map((table) => placeOf(table).schema), 'public']);
  database.searchPath = [...schemas].map(quoteIdentifier).join(', ');
};

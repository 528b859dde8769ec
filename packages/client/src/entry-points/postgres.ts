/** The embedded PostgreSQL, with its parser and the quoting of names. */
export { nameQuoter, quoteLiteral } from '../sql/names.ts';
export { loadPostgres, PostgresError, type Postgres, type Row } from '../sql/postgres.ts';

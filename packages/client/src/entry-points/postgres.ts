/** The embedded PostgreSQL, with its parser and the quoting of names. */
export { loadPostgres, nameQuoter, PostgresError, type Postgres, type Row } from '@scs/planner/postgres';

/** The embedded PostgreSQL, with its parser and the quoting of names. */
export {
  exceedsLimit,
  loadPostgres,
  nameQuoter,
  outOfMemory,
  PostgresError,
  type Postgres,
  type Row,
} from '@scs/planner/postgres';

/** The embedded PostgreSQL, its syntax trees, and the quoting of names. */
export type { FuncCall, Node, SelectStmt } from 'libpg-query';
export { exceedsLimit, outOfMemory } from '../postgres/limits.ts';
export { nameQuoter } from '../postgres/names.ts';
export {
  haveSameTree,
  loadPostgres,
  PostgresError,
  readOnly,
  type Postgres,
  type Row,
  type Rows,
} from '../postgres/postgres.ts';
export {
  allOf,
  as,
  binaryOperation,
  columnNode,
  conjuncts,
  findAll,
  findOwn,
  fromItems,
  functionName,
  lastName,
  nameNodes,
  outputName,
  rewrite,
  tableName,
  targetsOf,
  walk,
} from '../postgres/syntax-tree.ts';

/** Helpers for PostgreSQL's syntax trees. */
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
} from '@scs/planner/postgres';

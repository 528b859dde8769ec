/** Builds queries that show what an expression of a statement's post-processing gives in each row, wherever it stands. */
import { as, findOwn, functionName, walk, type Node, type Postgres, type SelectStmt } from '@scs/planner/postgres';

export interface ScopedSelect {
  readonly select: SelectStmt;
  /** The WITH clauses in whose scope it stands. The innermost comes first. */
  readonly scopes: readonly string[];
}

const selectOf = (sql: string, postgres: Postgres): SelectStmt => as('SelectStmt', postgres.parse(sql)[0]!.stmt)!;

export const expressionOf = (text: string, postgres: Postgres): Node =>
  as('ResTarget', selectOf(`SELECT ${text}`, postgres).targetList![0])!.val!;

/** The nodes of a SELECT, without those of the SELECTs within it. */
export const ownNodes = (select: SelectStmt): object[] =>
  walk({ ...select, larg: undefined, rarg: undefined }, (node) => !('SelectStmt' in node));

/** Finds this SELECT and all within it. */
export const scopedSelects = (
  select: SelectStmt,
  postgres: Postgres,
  outer: readonly string[] = [],
): ScopedSelect[] => {
  const { withClause, larg, rarg } = select;
  const own = withClause && postgres.deparse({ SelectStmt: { ...selectOf('SELECT *', postgres), withClause } });
  const scopes = own ? [own, ...outer] : outer;
  const inner = [larg, rarg, ...ownNodes(select).map((node) => as('SelectStmt', node))];
  return [{ select, scopes }, ...inner.flatMap((one) => (one ? scopedSelects(one, postgres, scopes) : []))];
};

/** An expression of aggregates has a value for each group, and any other has one for each row of FROM. */
const selectOfValues = (select: SelectStmt, values: readonly Node[], postgres: Postgres): SelectStmt => {
  const { fromClause, whereClause, windowClause, groupClause, targetList = [] } = select;
  const isOfGroups = findOwn('FuncCall', values).some(
    (call) => !call.over && postgres.functions.get(functionName(call)) === 'aggregate',
  );
  const parts = Object.entries({ fromClause, whereClause, windowClause, ...(isOfGroups && { groupClause }) });
  return {
    ...selectOf('SELECT', postgres),
    ...Object.fromEntries(parts.filter(([, part]) => part)),
    targetList: [...(isOfGroups ? targetList : []), ...values.map((val) => ({ ResTarget: { val } }))],
  };
};

/** The query's last columns are the `values`. It sorts nothing, so that noise does not change the order of its rows. */
export const rowQuery = ({ select, scopes }: ScopedSelect, values: readonly Node[], postgres: Postgres): string => {
  const own = postgres.deparse({ SelectStmt: selectOfValues(select, values, postgres) });
  const scoped = selectOf(
    scopes.reduce((inner, scope) => `${scope} FROM (${inner}) own`, own),
    postgres,
  );
  for (const node of walk(scoped)) delete as('SelectStmt', node)?.sortClause;
  return postgres.deparse({ SelectStmt: scoped });
};

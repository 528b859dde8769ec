/** Builds queries that show what an expression of a statement's post-processing gives in each row. */
import {
  as,
  findOwn,
  functionName,
  rewrite,
  walk,
  type FuncCall,
  type Node,
  type Postgres,
  type SelectStmt,
} from '@scs/planner/postgres';

export interface ScopedSelect {
  readonly select: SelectStmt;
  /** The clauses whose names it may read. The innermost comes first. */
  readonly scopes: readonly Pick<SelectStmt, 'withClause' | 'fromClause'>[];
}

const selectOf = (sql: string, postgres: Postgres): SelectStmt => as('SelectStmt', postgres.parse(sql)[0]!.stmt)!;

export const expressionOf = (text: string, postgres: Postgres): Node =>
  as('ResTarget', selectOf(`SELECT ${text}`, postgres).targetList![0])!.val!;

/** The nodes of a SELECT, without those of the SELECTs within it. Each comes after those that it reads. */
export const ownNodes = (select: SelectStmt): object[] => {
  const { withClause, fromClause, whereClause, havingClause, larg: _left, rarg: _right, ...later } = select;
  const nodesOf = (clause: unknown): object[] => walk(clause, (node) => !('SelectStmt' in node));
  const clauses = [fromClause, whereClause, havingClause, later];
  return [...nodesOf(withClause), ...clauses.flatMap((clause) => nodesOf(clause).toReversed())];
};

/** The items of FROM that a subquery can read. One that stands in FROM itself reads only those before it. */
const itemsVisibleTo = (subquery: SelectStmt, items: readonly Node[]): Node[] => {
  const place = items.findIndex((item) => walk(item).includes(subquery));
  if (place < 0) return [...items];
  const { larg, rarg } = as('JoinExpr', items[place]) ?? {};
  return [...items.slice(0, place), ...(larg && rarg ? itemsVisibleTo(subquery, [larg, rarg]) : [])];
};

/** Finds all SELECTs within this one, and then itself. */
export const scopedSelects = (select: SelectStmt, outer: ScopedSelect['scopes'] = []): ScopedSelect[] => {
  const { withClause, fromClause, larg, rarg } = select;
  const scopes = withClause ? [{ withClause }, ...outer] : outer;
  const own = ownNodes(select);
  const mayBeCorrelated = own.map((node) => {
    const { lateral, subquery } = as('RangeSubselect', node) ?? {};
    return as('SelectStmt', lateral ? subquery : as('SubLink', node)?.subselect);
  });
  const scopesOf = (one: SelectStmt): ScopedSelect['scopes'] =>
    fromClause && mayBeCorrelated.includes(one) ? [{ fromClause: itemsVisibleTo(one, fromClause) }, ...scopes] : scopes;
  const inner = [...own.map((node) => as('SelectStmt', node)), larg, rarg].flatMap((one) =>
    one ? scopedSelects(one, scopesOf(one)) : [],
  );
  return [...inner, { select, scopes }];
};

/** Leaves out the outer FROM clauses. They would repeat an uncorrelated subquery's rows for each outer row. */
export const uncorrelated = ({ select, scopes }: ScopedSelect): ScopedSelect => ({
  select,
  scopes: scopes.filter(({ withClause }) => withClause),
});

/** An expression of aggregates has a value for each group, and any other has one for each row of FROM. */
const selectOfValues = (select: SelectStmt, values: readonly Node[], postgres: Postgres): SelectStmt => {
  const { fromClause, whereClause, windowClause, groupClause, havingClause, targetList = [] } = select;
  // PostgreSQL also checks a window that nothing uses, and its aggregates would need the groups.
  const windows = findOwn('FuncCall', values).some(({ over }) => over) ? windowClause : undefined;
  const isAggregate = (call: FuncCall): boolean =>
    !call.over && postgres.functions.get(functionName(call)) === 'aggregate';
  const isOfGroups =
    findOwn('FuncCall', [values, windows]).some(isAggregate) || findOwn('GroupingFunc', values).length > 0;
  const parts = {
    fromClause,
    whereClause,
    ...(isOfGroups ? { groupClause, havingClause, windowClause } : { windowClause: windows }),
  };
  return {
    ...selectOf('SELECT', postgres),
    ...Object.fromEntries(Object.entries(parts).filter(([, part]) => part)),
    targetList: [...(isOfGroups ? targetList : []), ...values.map((val) => ({ ResTarget: { val } }))],
  };
};

/** The query's last columns are the `values`. It shares its nodes with the statement. */
export const rowQuery = ({ select, scopes }: ScopedSelect, values: readonly Node[], postgres: Postgres): Node =>
  scopes.reduce(
    (subquery: Node, scope): Node => {
      const own = { RangeSubselect: { lateral: true, subquery, alias: { aliasname: 'own' } } };
      const fromClause = [...(scope.fromClause ?? []), own];
      return { SelectStmt: { ...selectOf('SELECT own.*', postgres), ...scope, fromClause } };
    },
    { SelectStmt: selectOfValues(select, values, postgres) },
  );

/** Leaves out each ORDER BY that chooses no rows, so that noise does not change the order of the rest. */
export const unsortedText = (query: Node, postgres: Postgres): string => {
  const copy = rewrite(query, () => undefined);
  for (const select of walk(copy).map((node) => as('SelectStmt', node)))
    if (select && !(select.limitCount ?? select.limitOffset ?? select.distinctClause)) delete select.sortClause;
  return postgres.deparse(copy);
};

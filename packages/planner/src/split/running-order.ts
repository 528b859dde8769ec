/**
 * Recognises a running total whose earliest rows may share a cell (pooled-ends.ts). That is only right if the statement
 * adds up all of those rows. A total for each month, or one after HAVING, would gain rows that don't belong to it.
 */
import type { FuncCall, Node, SelectStmt, SortBy, WindowDef } from 'libpg-query';
import { fingerprint, type GroupKey, type Scope, type Target } from '../bind/scope.ts';
import { as, findAll, findOwn, functionName, lastName } from '../postgres/syntax-tree.ts';

export interface GroupingSelect {
  readonly select: SelectStmt;
  readonly targets: readonly Target[];
}

interface CellWindow {
  readonly call: FuncCall;
  readonly window: WindowDef;
}

const namesIn = (tree: unknown): string[] => findAll('ColumnRef', tree).map(({ fields }) => lastName(fields));
const isTotal = (call: FuncCall): boolean => ['count', 'sum'].includes(functionName(call));

const privateQueriesIn = ({ context }: Scope): unknown[] =>
  [...context.named.values()].flatMap(({ planned, definition }) => (planned?.kind === 'private' ? [definition] : []));

/** The statement's windows, without those within a person. */
const cellWindows = (select: SelectStmt, scope: Scope): CellWindow[] => {
  const { outermost } = scope.context;
  const withinPeople = new Set(findAll('FuncCall', [select.fromClause, privateQueriesIn(scope)]));
  const definitions = findAll('WindowDef', outermost);
  return findAll('FuncCall', [select, outermost]).flatMap((call) => {
    const { over } = call;
    if (!over || withinPeople.has(call)) return [];
    return { call, window: { ...definitions.find(({ name }) => name === (over.name ?? over.refname)), ...over } };
  });
};

/** Whether HAVING, a LIMIT or an outer query chooses among the cells, or joins them. */
const choosesCells = (select: SelectStmt, scope: Scope): boolean => {
  const { outermost } = scope.context;
  if (select.havingClause ?? (select !== outermost && select.limitCount)) return true;
  // A rewritten SELECT is a copy, so its parts are known by their places in the text.
  const placesIn = (tree: unknown) =>
    [...findAll('ColumnRef', tree), ...findAll('RangeVar', tree), ...findAll('FuncCall', tree)].map(
      ({ location }) => location,
    );
  const own = new Set(placesIn([select, privateQueriesIn(scope)]));
  const clauses = [outermost, ...findAll('SelectStmt', outermost)].map((one) => [one.whereClause, one.havingClause]);
  return placesIn([clauses, findAll('JoinExpr', outermost)]).some((place) => !own.has(place));
};

/** The key's names, and those of all columns that are computed from it. */
const namesFollowing = (names: readonly string[], columns: readonly Target[]): readonly string[] => {
  const next = columns.filter(
    ({ name, node }) => !names.includes(name) && namesIn(node).some((one) => names.includes(one)),
  );
  return next.length > 0 ? namesFollowing([...names, ...next.map(({ name }) => name)], columns) : names;
};

/** Whether the value of two cells together is the sum of their values. */
const addsUp = (node: Node, columns: readonly Target[]): boolean => {
  if ('TypeCast' in node) return addsUp(node.TypeCast.arg!, columns);
  if ('FuncCall' in node) return isTotal(node.FuncCall) && !node.FuncCall.over;
  if (!('ColumnRef' in node)) return false;
  const { named = [], others = [] } = Object.groupBy(columns, ({ name }) =>
    name === lastName(node.ColumnRef.fields) ? 'named' : 'others',
  );
  return named.every((one) => addsUp(one.node, others));
};

/** The order of the first window that adds up the SELECT's cells along this key, if pooling changes no window. */
export const runningOrder = (
  { node }: GroupKey,
  { select, targets }: GroupingSelect,
  scope: Scope,
): SortBy | undefined => {
  const isKey = (other: Node): boolean => fingerprint(other, scope.bindings) === fingerprint(node, scope.bindings);
  const names = targets.filter((target) => isKey(target.node)).map(({ name }) => name);
  const own = new Set(findOwn('FuncCall', select.targetList));
  const windows = cellWindows(select, scope);
  const [first] = windows.flatMap(({ call, window }) => {
    const order = as('SortBy', window.orderClause?.[0]);
    if (!order || functionName(call) !== 'sum') return [];
    const isAlongKey = own.has(call)
      ? isKey(order.node!)
      : names.includes(lastName(as('ColumnRef', order.node)?.fields));
    return isAlongKey ? order : [];
  });
  if (!first || choosesCells(select, scope)) return undefined;

  const aliased = findAll('ResTarget', scope.context.outermost).flatMap(({ name, val }) =>
    name ? { name, node: val! } : [],
  );
  const columns = [...targets, ...aliased];
  const ofKey = namesFollowing([...names, ...namesIn(node)], columns);
  const takesAllEarlier = ({ call, window }: CellWindow): boolean =>
    isTotal(call) &&
    !window.startOffset &&
    (call.args ?? []).every((one) => addsUp(one, columns)) &&
    !namesIn([call.agg_filter, window.partitionClause]).some((name) => ofKey.includes(name));
  return windows.every(takesAllEarlier) ? first : undefined;
};

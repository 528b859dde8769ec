/**
 * Turns windows over the rows of many people into windows over cells. Such a window gives all rows with the same keys
 * one value, so it can be answered if DISTINCT or GROUP BY then merges those rows. For example,
 *
 *   SELECT DISTINCT day, count(*) OVER (ORDER BY day) FROM firsts
 *
 * becomes
 *
 *   SELECT DISTINCT day, c1 FROM (SELECT day, sum(count(*)) OVER (ORDER BY day) AS c1 FROM rows GROUP BY day) cells
 *
 * `rows` is the SELECT that had the window, with a column for each window-free part that the statement reads.
 */
import type { FuncCall, Node, SelectStmt, WindowDef } from 'libpg-query';
import {
  translate,
  fingerprint,
  namedTarget,
  type Context,
  type Query,
  type Scope,
  type Target,
} from '../bind/scope.ts';
import { renamed } from '../bind/sources.ts';
import { isConstantNode } from '../lower/evaluate.ts';
import { aggregateCalls, isAggregateCall } from '../lower/per-person-aggregates.ts';
import { comparesPeople, FRAME } from '../lower/windows.ts';
import {
  allOf,
  as,
  findOwn,
  functionName,
  integerNode,
  lastName,
  locationOf,
  nameNodes,
  outputName,
  rewrite,
  targetsOf,
} from '../postgres/syntax-tree.ts';
import { Refusal } from '../refusal.ts';
import { meetsFault } from '../known-faults.ts';

/** A SELECT over people's rows that has windows across people. */
interface Windowed {
  readonly select: SelectStmt;
  readonly scope: Scope;
  readonly targets: readonly Target[];
  readonly windows: ReadonlyMap<FuncCall, WindowDef>;
  /** Plans the SELECT's rows with another select list. */
  readonly rowsWith: (targets: readonly Target[]) => Query;
}

/** The refusal of such windows, from which the SELECT that merges their rows recovers. */
export class SharedWindows extends Refusal {
  readonly windowed: Windowed;
  constructor(windowed: Windowed) {
    const [first] = windowed.windows.keys();
    super('SqlMixesPeople', comparesPeople(first!), first);
    this.windowed = windowed;
  }
}

const ROWS = ' rows';
const EXPRESSION =
  /^(ColumnRef|FuncCall|A_Expr|A_Indirection|TypeCast|SubLink|(Case|Coalesce|MinMax|Bool)Expr|\w+Test)$/;
const isExpression = (node: Node): boolean => EXPRESSION.test(Object.keys(node)[0]!);

/** A select list that grows by each new expression. */
class Columns {
  readonly #byPrint = new Map<string, Target>();
  readonly #scope: Pick<Scope, 'bindings' | 'context'>;
  constructor(scope: Pick<Scope, 'bindings' | 'context'>) {
    this.#scope = scope;
  }

  get targets(): Target[] {
    return [...this.#byPrint.values()];
  }

  has(node: Node): boolean {
    return this.#byPrint.has(fingerprint(node, this.#scope.bindings));
  }

  /** Adds the expression, and refers to its column. Notes quote the column's name. */
  add(node: Node, wanted = `c${this.#byPrint.size}`): Node {
    const print = fingerprint(node, this.#scope.bindings);
    const isTaken = this.targets.some(({ name }) => name === wanted);
    const target = this.#byPrint.get(print) ?? { name: isTaken ? `${wanted} ${this.#byPrint.size}` : wanted, node };
    this.#byPrint.set(print, target);
    return { ColumnRef: { fields: nameNodes(target.name), location: locationOf(node) ?? -1 } };
  }
}

/** Rewrites expressions of the windowed SELECT so that they read `columns`. `shared` collects their windows. */
const overColumns = ({ scope, targets, windows }: Windowed, columns: Columns, shared: Set<FuncCall>) => {
  const { postgres } = scope.context;
  const replace = (node: Node): Node | undefined => {
    const call = as('FuncCall', node);
    if (call && windows.has(call)) {
      const { name: _name, refname: _refname, ...over } = windows.get(call)!;
      const copy = rewrite({ ...call, over }, replace);
      shared.add(copy);
      return { FuncCall: copy };
    }
    if (!isExpression(node) || findOwn('FuncCall', node).some((one) => windows.has(one))) return undefined;
    if (!('SubLink' in node) && isConstantNode(node, postgres)) return node;
    const selected = targets.find((target) => target.node === node);
    return columns.add(node, selected?.name ?? outputName({ val: node }));
  };
  return (node: Node): Node => rewrite(node, replace);
};

/** The clauses of the SELECT that merges the rows, over the columns of `rows`. */
interface Merging {
  readonly targets: readonly Target[];
  readonly groups: readonly Node[] | undefined;
  readonly conditions: readonly Node[];
  readonly rest: SelectStmt;
}

/** Items of ORDER BY and DISTINCT ON that name a column of the select list stay as they are. */
const withClauses = (select: SelectStmt, names: readonly Target[], map: (node: Node) => Node): SelectStmt => {
  const { sortClause, distinctClause, windowClause, ...rest } = select;
  const key = (node: Node): Node => (Object.keys(node).length === 0 || namedTarget(node, names) ? node : map(node));
  const sorted = (item: Node): Node => ({ SortBy: { ...as('SortBy', item), node: key(as('SortBy', item)!.node!) } });
  return {
    ...rest,
    ...(sortClause && { sortClause: sortClause.map(sorted) }),
    ...(distinctClause && { distinctClause: distinctClause.map(key) }),
    ...(windowClause && { windowClause: windowClause.map(map) }),
  };
};

const mergingItself = ({ select, targets }: Windowed, overRows: (node: Node) => Node): Merging => {
  const { windowClause: _, ...clauses } = select;
  return {
    targets: targets.map(({ name, node }) => ({ name, node: overRows(node) })),
    groups: undefined,
    conditions: [],
    rest: withClauses(clauses, targets, overRows),
  };
};

/** The columns of the windowed SELECT, if it is all that `select` reads. */
const columnsRead = (select: SelectStmt, windowed: Windowed, { named }: Context): Target[] | undefined => {
  const [item, second] = select.fromClause ?? [];
  const range = as('RangeVar', item);
  const definition = range && named.get(range.relname!)?.definition;
  const source = as('SelectStmt', definition?.ctequery ?? as('RangeSubselect', item)?.subquery);
  const { distinctClause, limitCount, limitOffset } = windowed.select;
  if (second || source !== windowed.select || (distinctClause ?? limitCount ?? limitOffset)) return undefined;
  const { alias } = range ?? as('RangeSubselect', item)!;
  return renamed(renamed(windowed.targets, definition?.aliascolnames), alias?.colnames);
};

const mergingOutside = (
  select: SelectStmt,
  columns: readonly Target[],
  overRows: (node: Node) => Node,
  refusal: SharedWindows,
): Merging => {
  const columnOf = (node: Node): Target | undefined =>
    columns.find(({ name }) => name === lastName(as('ColumnRef', node)?.fields));
  const inlined = (tree: Node): Node =>
    rewrite(tree, (node) => {
      if (!('ColumnRef' in node)) return 'SelectStmt' in node ? node : undefined;
      const column = columnOf(node);
      if (!column) throw refusal;
      return overRows(column.node);
    });
  const targets = targetsOf(select).flatMap((target) =>
    as('A_Star', as('ColumnRef', target.val)?.fields?.at(-1))
      ? columns.map(({ name, node }) => ({ name, node: overRows(node) }))
      : [{ name: outputName(target), node: inlined(target.val!) }],
  );
  const { groupClause, whereClause, havingClause, targetList } = select;
  const aggregates = aggregateCalls([targetList, havingClause], refusal.windowed.scope.context.postgres).length > 0;
  const groupOf = (node: Node): Node =>
    (columnOf(node) ? undefined : namedTarget(node, targets)?.node) ?? inlined(node);
  return {
    targets,
    groups: groupClause?.map(groupOf) ?? (aggregates ? [] : undefined),
    conditions: [whereClause, havingClause].flatMap((node) => (node ? inlined(node) : [])),
    rest: withClauses(select, targets, inlined),
  };
};

const callNode = (name: string, parts: Partial<FuncCall>): Node => ({
  FuncCall: { ...parts, funcname: nameNodes(name) },
});
const cast = (arg: Node, type: string): Node => ({ TypeCast: { arg, typeName: { names: nameNodes(type) } } });
const quotient = (lexpr: Node, rexpr: Node): Node => ({
  A_Expr: { kind: 'AEXPR_OP', name: nameNodes('/'), lexpr, rexpr },
});

const hasFrame = ({ frameOptions = 0 }: WindowDef, bits: number): boolean => (frameOptions & bits) === bits;
const hasExclusion = ({ frameOptions = 0 }: WindowDef): boolean => (frameOptions & FRAME.excludes) !== 0;
const UP_TO_PEERS = FRAME.startsUnbounded | FRAME.endsHere;
const withoutFrame = ({ partitionClause = [], orderClause = [] }: WindowDef): WindowDef => ({
  ...(partitionClause.length > 0 && { partitionClause }),
  ...(orderClause.length > 0 && { orderClause }),
});
const keysOf = ({ partitionClause = [], orderClause = [] }: WindowDef): Node[] =>
  [...partitionClause, ...orderClause.map((item) => as('SortBy', item)!.node!)].filter(
    (node) => findOwn('ColumnRef', node).length > 0,
  );

/** The window over cells that gives the same values. Undefined if rows with the same keys may get different ones. */
const overCells = ({ over, ...call }: FuncCall, rows: Scope): Node | undefined => {
  const splitsPeers = hasFrame(over!, FRAME.rows) && !hasFrame(over!, FRAME.startsUnbounded | FRAME.endsUnbounded);
  if (splitsPeers || hasExclusion(over!) || call.agg_distinct) return undefined;
  const total = (name: string, parts: FuncCall = call, window = over!): Node =>
    callNode('sum', { args: [callNode(name, parts)], over: window, location: call.location ?? -1 });
  switch (functionName(call)) {
    case 'count':
      return cast({ CoalesceExpr: { args: [total('count'), integerNode(0)] } }, 'int8');
    case 'sum':
      return call.args && translate(call.args[0]!, rows).type === 'integer' ? cast(total('sum'), 'int8') : total('sum');
    case 'avg':
      return quotient(total('sum'), total('count'));
    case 'cume_dist': {
      const everyRow = { ...call, agg_star: true };
      const partition = withoutFrame({ ...over, orderClause: [] });
      return cast(
        quotient(total('count', everyRow, withoutFrame(over!)), total('count', everyRow, partition)),
        'float8',
      );
    }
    default:
      return undefined;
  }
};

/** For a window that numbers the rows one by one, the count that the last of its peers has. */
const lastOfPeers = (call: FuncCall): FuncCall | undefined => {
  const over = withoutFrame(call.over!);
  if (functionName(call) === 'row_number') return { ...call, funcname: nameNodes('count'), agg_star: true, over };
  if (functionName(call) !== 'count' || !hasFrame(call.over!, UP_TO_PEERS)) return undefined;
  if (!hasExclusion(call.over!)) return { ...call, over };
  meetsFault('ignoredClauses');
  return undefined;
};

/** The SELECT that merges the rows, as one over their cells. Throws `refusal` if the cells can't tell its result. */
const overGroups = (merging: Merging, rows: Scope, shared: ReadonlySet<FuncCall>, refusal: Refusal): SelectStmt => {
  const { targets, groups, conditions, rest } = merging;
  const { postgres } = rows.context;
  const hasWindow = (node: Node): boolean => findOwn('FuncCall', node).some((call) => shared.has(call));
  const keys = new Columns(rows);
  const cells = new Columns(rows);
  for (const group of groups ?? []) {
    if (!isExpression(group) && !('A_Const' in group)) throw refusal;
    if (!hasWindow(group) && !('A_Const' in group)) keys.add(group);
  }

  const ofWindow = (call: FuncCall): Node => {
    const needed = keysOf(call.over!);
    const window = overCells(call, rows);
    if (!window || (groups && !needed.every((key) => keys.has(key)))) throw refusal;
    for (const key of needed) keys.add(key);
    return cells.add(window);
  };
  const ofAggregate = (call: FuncCall): Node => {
    if (!hasWindow({ FuncCall: call })) return cells.add({ FuncCall: call });
    // A window has one value in a group, and so has an expression of it and the keys.
    const [argument] = call.args ?? [];
    const name = functionName(call);
    if (!argument || call.agg_filter || !/^(min|max|avg|any_value)$/.test(name)) throw refusal;
    const window = as('FuncCall', argument);
    const last = name === 'max' && window && shared.has(window) ? lastOfPeers(window) : undefined;
    const ownKeys = new Set(last && keysOf(last.over!).map((key) => fingerprint(key, rows.bindings)));
    if (last && ownKeys.size === keys.targets.length) return ofWindow(last);
    return name === 'avg' ? cast(lifted(argument), 'numeric') : lifted(argument);
  };
  const lifted = (tree: Node): Node =>
    rewrite(tree, (node) => {
      const call = as('FuncCall', node);
      if ('SelectStmt' in node) return node;
      if (call && shared.has(call)) return ofWindow(call);
      if (isAggregateCall(node, postgres)) return ofAggregate(call!);
      // Without GROUP BY, another window would count the rows before DISTINCT merges them.
      if (call?.over && !groups) throw refusal;
      const isPlain = isExpression(node) && !findOwn('FuncCall', node).some(({ over }) => over);
      if (isPlain && !groups && findOwn('ColumnRef', node).length > 0) keys.add(node);
      if (isPlain && keys.has(node)) return cells.add(node);
      if ('ColumnRef' in node) throw refusal;
      return undefined;
    });
  // A window among the groups adds none, if the keys decide it.
  for (const group of groups?.filter(hasWindow) ?? []) lifted(group);
  // WHERE applies before an aggregate without GROUP BY, whose row it can't remove.
  if (groups && keys.targets.length === 0 && rest.whereClause) throw refusal;

  const selected = (list: readonly Target[]): Node[] =>
    list.map(({ name, node }) => ({ ResTarget: { name, val: node } }));
  const targetList = selected(targets.map(({ name, node }) => ({ name, node: lifted(node) })));
  const {
    whereClause: _where,
    groupClause: _group,
    havingClause: _having,
    ...clauses
  } = withClauses(rest, targets, lifted);
  const where = conditions.length > 0 && { whereClause: allOf(conditions.map(lifted)) };
  const grouped: SelectStmt = {
    targetList: selected(cells.targets),
    fromClause: [{ RangeVar: { relname: ROWS } }],
    ...(keys.targets.length > 0 && { groupClause: keys.targets.map(({ node }) => node) }),
    op: 'SETOP_NONE',
  };
  const fromClause = [{ RangeSubselect: { subquery: { SelectStmt: grouped }, alias: { aliasname: 'cells' } } }];
  return { ...clauses, ...where, targetList, fromClause };
};

/** Rewrites a SELECT that merges the rows of the refused windows. Throws `refusal` for any other SELECT. */
export const withWindowsOverCells = (
  select: SelectStmt,
  context: Context,
  refusal: SharedWindows,
): { select: SelectStmt; context: Context } => {
  const { windowed } = refusal;
  const columns = new Columns(windowed.scope);
  const shared = new Set<FuncCall>();
  const overRows = overColumns(windowed, columns, shared);
  const read = select === windowed.select ? undefined : columnsRead(select, windowed, context);
  if (!read && select !== windowed.select) throw refusal;
  const merging = read ? mergingOutside(select, read, overRows, refusal) : mergingItself(windowed, overRows);
  if (!merging.groups && !select.distinctClause) throw refusal;

  const query = windowed.rowsWith(columns.targets);
  if (query.kind !== 'private') throw refusal;
  const rows: Scope = { context, relation: query.relation, bindings: query.columns };
  const named = new Map(context.named).set(ROWS, { definition: { ctename: ROWS }, context, plan: () => query });
  return { select: overGroups(merging, rows, shared, refusal), context: { ...context, named } };
};

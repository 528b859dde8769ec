/**
 * Phase 4, split: decides for each SELECT whether it stays within one person, aggregates across
 * people, or is post-processing. One that aggregates across people is split into sums over public
 * cells, and a SELECT over those cells (block.ts). For example, over one row for each person,
 *
 *   SELECT least(baskets, 3) AS visits, avg(spent) FROM people GROUP BY 1 ORDER BY 2 DESC
 *
 * gives this, where _aggregate1_0 is `baskets` and _aggregate1_1 is `spent`:
 *
 *   cells least(_aggregate1_0, 3): 0, 1, 2, 3
 *   sum 0: people(), norm at most 1
 *   sum 1: sum(_aggregate1_1), norm at most Infinity
 *   sum 2: people() where not(isNull(_aggregate1_1)), norm at most 1
 *   post-processing: SELECT cells.key0 AS visits, cells.value0 AS avg
 *     FROM json_to_recordset($1) cells (key0 bigint, grouped0 int, value0 numeric, shown0 numeric)
 *     ORDER BY cells.shown0 DESC
 *
 * Sum 0 counts people for suppression. The mean, `value0`, is sum 1 over sum 2.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { msg } from '@scs/protocol/core';
import { MAX_STATEMENTS } from '@scs/protocol/sql';
import { as, conjuncts, findOwn, locationOf, nameNodes, walk } from '../postgres/syntax-tree.ts';
import { planBlock } from './block.ts';
import type { Aggregation } from './key-cells.ts';
import { fromScope } from '../lower/from-clause.ts';
import { applyConditions, joinEither } from '../lower/subject-joins.ts';
import { aggregateCalls, groupPerPerson, isAggregateCall, separatesPeople } from '../lower/per-person-aggregates.ts';
import { tieSubjects } from '../lower/same-person.ts';
import { allRowsOf, distinctRowsOf } from '../lower/unions.ts';
import { firstRows, windowsAcrossPeople, withWindows } from '../lower/windows.ts';
import { finishPublic, mergedColumn, planPublic, requirePublic } from './post-processing.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import { filter, join, subjectsIn } from '../algebra/relation.ts';
import {
  findBinding,
  fingerprint,
  namedTarget,
  selectList,
  translate,
  type Context,
  type GroupKey,
  type PrivateQuery,
  type Query,
  type Scope,
  type Target,
} from '../bind/scope.ts';
import { dependsOn } from '../bind/dependent-columns.ts';
import { recordSiteLists, takeSiteLists, withPlainSites } from '../bind/site-column.ts';
import { unusedTargets } from '../bind/unused-columns.ts';
import { withSemiJoins } from '../lower/semi-joins.ts';
import { enterWith, leaveWith, readsPrivateRows } from '../bind/sources.ts';
import { expressionsOf, isTrue, not, withKnownType } from '../algebra/value.ts';
import { translateLabel } from './found-values.ts';
import { SharedWindows, withWindowsOverCells } from './shared-windows.ts';
import { meetsFault } from '../known-faults.ts';

/**
 * Resolves an item of GROUP BY to its expression. GROUP BY prefers a column of FROM to a name of
 * the select list.
 */
const groupedNode = (node: Node, targets: readonly Target[], scope: Scope): Node => {
  const reference = as('ColumnRef', node);
  return reference && findBinding(reference, scope.bindings) ? node : (namedTarget(node, targets)?.node ?? node);
};

/** Refuses a name of the select list in HAVING, which other dialects allow. */
const checkNoAlias = (having: Node | undefined, targets: readonly Target[], scope: Scope): void => {
  for (const reference of findOwn('ColumnRef', having)) {
    if (findBinding(reference, scope.bindings)) continue;
    const target = namedTarget({ ColumnRef: reference }, targets);
    if (!target) continue;
    const message = `HAVING can't use the names of the select list. Repeat the expression of ${target.name} here.`;
    throw new Refusal('SqlUnknownName', message, reference);
  }
};

const tooManySets = (at: object): Refusal =>
  new Refusal(
    'SqlTooManyCells',
    `This makes more than ${MAX_STATEMENTS} grouping sets. List those you need in GROUPING SETS.`,
    at,
  );

/** The grouping sets that a list of GROUP BY stands for: each combination of its items' sets. */
const groupingSets = (items: readonly Node[]): Node[][] => {
  let sets: Node[][] = [[]];
  for (const item of items) {
    const itemSets = setsOfItem(item);
    if (sets.length * itemSets.length > MAX_STATEMENTS) throw tooManySets(item);
    sets = sets.flatMap((set) => itemSets.map((more) => [...set, ...more]));
  }
  return sets;
};

/** ROLLUP (a, b) gives (a, b), (a) and (). */
const rollupSets = (parts: readonly Node[][]): Node[][] =>
  Array.from({ length: parts.length + 1 }, (_, i) => parts.slice(0, parts.length - i).flat());

/** CUBE (a, b) gives (a, b), (a), (b) and (). */
const cubeSets = (parts: readonly Node[][], at: Node): Node[][] => {
  if (2 ** parts.length > MAX_STATEMENTS) throw tooManySets(at);
  let sets: Node[][] = [[]];
  for (const part of parts) sets = sets.flatMap((set) => [[...set, ...part], set]);
  return sets;
};

const setsOfItem = (item: Node): Node[][] => {
  if ('RowExpr' in item) return [item.RowExpr.args ?? []];
  if (!('GroupingSet' in item)) return [[item]];
  const { kind, content = [] } = item.GroupingSet;
  if (kind === 'GROUPING_SET_SETS') return content.flatMap(setsOfItem);
  const parts = content.map((part) => setsOfItem(part).flat());
  return kind === 'GROUPING_SET_CUBE' ? cubeSets(parts, item) : rollupSets(parts);
};

/** Two columns with one definition are one key, but a grouping set may show one of them and leave out the other. */
const checkSameColumn = (node: Node, earlier: Node, targets: readonly Target[], { bindings }: Scope): void => {
  const nameOf = (one: Node) => 'ColumnRef' in one && findBinding(one.ColumnRef, bindings)?.name;
  const selected = [node, earlier].flatMap((one) => targets.find((target) => target.node === one)?.name ?? []);
  const [name, other] = selected.length === 2 ? selected : [node, earlier].map(nameOf);
  if (node === earlier || (name === other && selected.length < 2)) return;
  meetsFault('groupingSetKeys');
  throw new Refusal('SqlUnsupported', `${name} is the same as ${other}. Group by one of them.`, node);
};

const aggregationOf = (
  select: SelectStmt,
  targets: readonly Target[],
  scope: Scope,
): Pick<Aggregation, 'keys' | 'sets'> => {
  const items = select.groupClause ?? [];
  const keys = new Map<string, GroupKey>();
  const written = groupingSets(items);
  const isKeyOfAll = select === scope.context.outermost && written.length === 1;
  const indexOf = (item: Node): number => {
    const node = groupedNode(item, targets, scope);
    const print = fingerprint(node, scope.bindings);
    if (!keys.has(print)) keys.set(print, { node, value: translateLabel(node, scope, isKeyOfAll) });
    if (written.length > 1) checkSameColumn(node, keys.get(print)!.node, targets, scope);
    return [...keys.keys()].indexOf(print);
  };
  const all = written.map((set) => [...new Set(set.map(indexOf))]);
  const contents = all.map((set) => set.toSorted((a, b) => a - b).join());
  const sets = select.groupDistinct ? all.filter((_, i) => contents.indexOf(contents[i]!) === i) : all;
  if (sets.length < all.length) meetsFault('ignoredClauses');
  return { keys: [...keys.values()], sets };
};

/** The columns that these clauses show beside the keys, and that the keys decide. */
const dependentKeys = (clauses: unknown, keys: readonly GroupKey[], select: SelectStmt, scope: Scope): GroupKey[] => {
  const { bindings, context } = scope;
  const grouped = new Set(keys.map(({ node }) => fingerprint(node, bindings)));
  const isUngrouped = (node: object): boolean =>
    !('SelectStmt' in node) && !isAggregateCall(node, context.postgres) && !grouped.has(fingerprint(node, bindings));
  const shown = walk(clauses, isUngrouped).flatMap((node) => {
    const reference = as('ColumnRef', node);
    if (!reference || !isUngrouped(node)) return [];
    const value = findBinding(reference, bindings)?.value;
    return value && value.expression.op !== 'constant' ? { node: { ColumnRef: reference }, value } : [];
  });
  if (shown.length === 0) return [];
  const isDependent = dependsOn(
    keys.map(({ value }) => value),
    select,
    scope,
  );
  const dependent = shown.filter(({ value }) => value.type !== 'subject' && isDependent(value));
  return [...new Map(dependent.map((key) => [fingerprint(key.node, bindings), key])).values()];
};

const checkNoLimit = ({ limitCount, limitOffset }: SelectStmt): void => {
  if (!limitCount && !limitOffset) return;
  const message =
    "LIMIT would choose among people's rows. Aggregate across people first and limit the result, or choose people by a condition, such as HAVING sum(x) > AMOUNT.";
  throw new Refusal('SqlMixesPeople', message, limitCount ?? limitOffset);
};

/** Plans DISTINCT as GROUP BY the whole select list, within a person or across people. */
const distinctByGrouping = (
  select: SelectStmt,
  scope: Scope,
  targets: readonly Target[],
  keys: readonly GroupKey[],
): Query => {
  if (keys.some(({ value }) => separatesPeople(value, scope))) {
    const grouped = groupPerPerson(scope, keys, []);
    const columns = targets.map(({ name, node }) => ({ name, value: translate(node, grouped) }));
    return { kind: 'private', relation: grouped.relation, columns };
  }
  if (scope.computed) {
    const message = 'Put this query into a subquery, and write DISTINCT outside of it.';
    throw new Refusal('SqlUnsupported', message, select.targetList);
  }
  const { distinctClause: _, ...plain } = select;
  return planBlock(plain, scope, { targets, keys, sets: [[...keys.keys()]], calls: [] });
};

/** The select list over private rows. Only DISTINCT ON heeds an order of such rows. */
const selectRows = (select: SelectStmt, rows: Scope, targets: readonly Target[]): Query => {
  const { distinctClause, ...plain } = select;
  const windows = windowsAcrossPeople(select, rows, targets);
  const rowsWith = (others: readonly Target[]): Query => selectRows(plain, { ...rows }, others);
  if (windows.size > 0) throw new SharedWindows({ select, scope: rows, targets, windows, rowsWith });
  const scope = withWindows(select, rows, targets);
  const keys = targets.map(({ node }) => {
    const isUnused = (): boolean => unusedTargets(select, scope.context).some(({ val }) => val === node);
    return { node, value: translateLabel(node, scope, false, isUnused) };
  });
  const columns = keys.map(({ value }, i) => ({ name: targets[i]!.name, value }));
  if (!distinctClause) return { kind: 'private', relation: scope.relation, columns };
  // The parser gives a plain DISTINCT as a list with one empty node.
  const distinctOn = distinctClause.filter((node) => Object.keys(node).length > 0);
  // A Vault can't group by the result of a window, so DISTINCT keeps the first of equal rows.
  const hasWindows = scope !== rows;
  if (distinctOn.length > 0 || hasWindows)
    return { kind: 'private', relation: firstRows(select, distinctOn, scope, targets), columns };
  return distinctByGrouping(select, scope, targets, keys);
};

/** The parts of a SELECT that are computed after GROUP BY. */
const clausesOverGroups = (select: SelectStmt, targets: readonly Target[], isPerPerson: boolean): unknown[] => {
  const { havingClause, windowClause, distinctClause, sortClause = [] } = select;
  const clauses = [...targets.map(({ node }) => node), havingClause, windowClause];
  // Private rows have an order only for DISTINCT ON.
  if (isPerPerson && !distinctClause) return clauses;
  const sortKeys = sortClause.map((item) => as('SortBy', item)!.node!);
  return [...clauses, ...sortKeys.filter((node) => !namedTarget(node, targets))];
};

/** Plans the select list: over plain rows, over groups within a person, or across people. */
const planTargets = (select: SelectStmt, scope: Scope, targets: readonly Target[]): Query => {
  const { context } = scope;
  const { havingClause, sortClause, windowClause, distinctClause, groupClause } = select;
  const calls = aggregateCalls(
    [targets.map(({ node }) => node), havingClause, sortClause, windowClause, distinctClause],
    context.postgres,
  );
  if (!groupClause && !havingClause && calls.length === 0) return selectRows(select, scope, targets);
  checkNoAlias(havingClause, targets, scope);
  const { keys, sets } = aggregationOf(select, targets, scope);
  if (sets.length > 1) return planBlock(select, scope, { targets, keys, sets, calls });
  const isPerPerson = keys.some(({ value }) => separatesPeople(value, scope));
  const dependent = dependentKeys(clausesOverGroups(select, targets, isPerPerson), keys, select, scope);
  if (!isPerPerson) {
    const allKeys = [...keys, ...dependent];
    return planBlock(select, scope, { targets, keys: allKeys, sets: [[...allKeys.keys()]], calls });
  }
  const grouping = findOwn('GroupingFunc', select.targetList)[0];
  if (grouping)
    throw new Refusal('SqlUnsupported', 'GROUPING goes with grouping sets across people. Leave it out.', grouping);
  // An aggregate carries each dependent column through the grouping. No aggregate accepts the type
  // `key`, so columns of that type join the GROUP BY instead.
  const furtherKeys = dependent.filter(({ value }) => value.type === 'key');
  const carried = expressionsOf(dependent.map(({ value }) => value).filter(({ type }) => type !== 'key'));
  const grouped = groupPerPerson(scope, [...keys, ...furtherKeys], calls, carried);
  return selectRows(select, applyConditions(grouped, conjuncts(havingClause)), targets);
};

const NULL: Node = { A_Const: { isnull: true } };
const COUNT: Node = { FuncCall: { funcname: nameNodes('count'), agg_star: true } };

/** Plans a SELECT whose FROM has private rows. */
const planOverRows = (select: SelectStmt, context: Context): Query => {
  const { rest, lists } = takeSiteLists(select, context);
  const from = fromScope(withSemiJoins(rest, context), context);
  const rows = withPlainSites(from.scope);
  const ofOtherColumns = recordSiteLists(lists, select, rows);
  const scope = applyConditions(rows, [...from.conditions, ...ofOtherColumns]);
  const query = planSelectList(select, scope);
  const { sites } = context.report;
  if (sites && query.kind === 'public' && lists.length === ofOtherColumns.length) sites.hasUnlistedBlock = true;
  return query;
};

/** A select list that is refused is tried again without the items that nothing reads. */
const planSelectList = (select: SelectStmt, scope: Scope): Query => {
  const { context } = scope;
  const targets = selectList(select, scope.bindings);
  const blocks = context.blocks.length;
  try {
    return planTargets(select, { ...scope }, targets);
  } catch (error) {
    const isBeyondPlans = error instanceof Refusal && error.code !== 'SqlInvalid' && error.code !== 'SqlUnknownName';
    const unused = isBeyondPlans && context.blocks.length === blocks ? unusedTargets(select, context) : [];
    if (unused.length === 0) throw error;
    const needed = targets.map(({ name, node }) => {
      if (!unused.some(({ val }) => val === node)) return { name, node };
      // Without GROUP BY, only an aggregate makes one row of many.
      return { name, node: !select.groupClause && aggregateCalls(node, context.postgres).length > 0 ? COUNT : NULL };
    });
    return planTargets(select, scope, needed);
  }
};

/** Across Vaults, the joiner can put any rows of a person together. */
const unionOfRows = (keepsAll: boolean, sides: readonly PrivateQuery[], context: Context, at: object): PrivateQuery => {
  const [left, right] = sides.map(({ relation, columns }) => ({ relation, values: columns.map(({ value }) => value) }));
  const all = allRowsOf(left!, right!, context, at);
  if (!keepsAll && !all.values.some(({ type, expression }) => type === 'subject' && isTrue(expression))) {
    const message = msg`UNION would merge equal rows of different people. Select ${SUBJECT} too, or write UNION ALL.`;
    throw new Refusal('SqlMixesPeople', message, at);
  }
  const { relation, values } = keepsAll ? all : distinctRowsOf(all, locationOf(at));
  return { kind: 'private', relation, columns: sides[0]!.columns.map(({ name }, i) => ({ name, value: values[i]! })) };
};

/** UNION, INTERSECT and EXCEPT of two sets of people. */
const combinePeople = (
  { op, all, rarg }: SelectStmt,
  sides: readonly PrivateQuery[],
  context: Context,
): PrivateQuery => {
  const isSetOfPeople = ({ columns }: PrivateQuery): boolean =>
    columns.length === 1 && columns[0]!.value.type === 'subject' && isTrue(columns[0]!.value.expression);
  if (all || !sides.every(isSetOfPeople)) {
    if (op === 'SETOP_UNION' && context.report.matching) return unionOfRows(all === true, sides, context, rarg!);
    const message = msg`Before they are aggregated, only queries that select ${SUBJECT} alone can be combined, and without ALL. For a key, write WHERE key IN (SELECT key ...) or NOT EXISTS. For rows, write one query with OR, CASE or FILTER, or aggregate each side first.`;
    throw new Refusal('SqlUnsupported', message, rarg);
  }
  tieSubjects(
    sides.map(({ columns }) => columns[0]!.value),
    context,
    rarg!,
  );
  const people = sides.map(({ relation }) => ({ relation: subjectsIn(relation), values: [] }));
  const { columns } = sides[0]!;
  if (op === 'SETOP_UNION') return { kind: 'private', relation: joinEither(context, people).relation, columns };
  const { relation, matched } = join('left', people[0]!.relation, people[1]!.relation, [], []);
  return { kind: 'private', relation: filter(relation, op === 'SETOP_EXCEPT' ? not(matched) : matched), columns };
};

const planSetOperation = (select: SelectStmt, context: Context): Query => {
  const sides = [select.larg!, select.rarg!];
  const queries = sides.map((side) => planOperand(side, context));
  if (queries.every((query) => query.kind === 'private')) return combinePeople(select, queries, context);
  const [left, right] = queries.map((query, i) => requirePublic(query, sides[i]));
  const columns = left!.columns.map((one, i) => mergedColumn(one.name, [one, right!.columns[i] ?? one]));
  return { ...finishPublic({ ...select, larg: left!.select, rarg: right!.select }, [], context), columns };
};

const planPlainSelect = (select: SelectStmt, context: Context): Query =>
  readsPrivateRows(select, context) ? planOverRows(select, context) : planPublic(select, context);

const planSelect = (select: SelectStmt, context: Context): Query => {
  if (select.larg) return planSetOperation(select, context);
  try {
    return planPlainSelect(select, context);
  } catch (error) {
    if (!(error instanceof SharedWindows)) throw error;
    const rewritten = withWindowsOverCells(select, context, error);
    return planPlainSelect(rewritten.select, rewritten.context);
  }
};

/**
 * Plans the statement itself, whose rows are shown. Unlike `planQuery`, it does not refuse a LIMIT
 * on private rows. Such a statement is refused later for its real fault: it shows people's rows.
 */
export const planOutermost = (select: SelectStmt, outer: Context): Query => {
  const context = enterWith(select, outer);
  const query = planSelect(select, context);
  return query.kind === 'public' ? leaveWith(query, select, context) : query;
};

/** Plans a side of a set operation, whose literals take their types from the other side. */
const planOperand = (select: SelectStmt, context: Context): Query => {
  const query = planOutermost(select, context);
  if (query.kind === 'private') checkNoLimit(select);
  return query;
};

/**
 * Plans a subquery. The result is `private` if its rows belong to single people, and `public` if it
 * reads only noised cells and public tables.
 */
export const planQuery = (select: SelectStmt, context: Context): Query => {
  const query = planOperand(select, context);
  if (query.kind === 'public') return query;
  return { ...query, columns: query.columns.map((one) => ({ ...one, value: withKnownType(one.value) })) };
};

/**
 * Translates a FROM clause over private rows. Each item is one of three kinds:
 * - private rows, which belong to people and have a relation in the plan;
 * - a public table, such as VALUES, which becomes a lookup of constants;
 * - a linked table, a Vault's table without people, which is read along a foreign key.
 *
 * `report.matching` is set in a join across Vaults. `hasDeclaredKeys` allows rewrites that statements over other tables
 * don't get, because stored approvals hold their plans without them.
 */
import type { Alias, JoinExpr, Node, SelectStmt } from 'libpg-query';
import { msg } from '@scs/protocol/core';
import { joinLateral } from './federated-joins.ts';
import { findOwn, namesOf } from '../postgres/syntax-tree.ts';
import { conditionsOf, sidesOf, usedColumn } from './equalities.ts';
import { joinLinked, linkedTable, type LinkedTable } from './linked-tables.ts';
import { lookUpRows, publicTable, type PublicTable } from './lookups.ts';
import { condition } from './operators.ts';
import { inOrderOf, withOwnJoinsFirst } from './own-joins-first.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import { filter, type PersonRelation } from '../algebra/relation.ts';
import { withoutPeople } from '../bind/links.ts';
import { type Binding, type Context, type Scope } from '../bind/scope.ts';
import { withoutSiteEqualities } from '../bind/site-column.ts';
import { isLateral, planSource, readsPrivateRows, renamed } from '../bind/sources.ts';
import { and, call, isNumber, onlyIf, or, TRUE, widerType, type Value } from '../algebra/value.ts';
import { applyConditions, joinPrivate, type JoinRequest, type JoinResult } from './subject-joins.ts';
import { meetsFault } from '../known-faults.ts';

/**
 * One side of a join. Private rows have a `relation`, and a public or linked table has `table`. The
 * bindings of a public table with one row are constants.
 */
interface JoinOperand {
  readonly relation: PersonRelation | undefined;
  readonly bindings: readonly Binding[];
  readonly table?: PublicTable | LinkedTable;
  /** The equalities of WHERE that its joins have applied. */
  readonly applied?: readonly Node[];
}

const NO_PUBLIC_JOIN =
  'A public table is joined to private rows by JOIN or LEFT JOIN, with the private rows first. To show its rows that nobody has, aggregate first and join the result.';

const unappliedIn = ({ applied }: JoinOperand, conditions: readonly Node[]): Node[] =>
  conditions.filter((node) => !applied?.includes(node));

const isLinked = (table: JoinOperand['table']): table is LinkedTable => table !== undefined && 'follow' in table;

const isOneRow = ({ table }: JoinOperand): boolean => !table || ('rowCount' in table && table.rowCount === 1);

/** Joins private rows with a public table, or with a table without people. */
const joinLookup = (left: JoinOperand, right: JoinOperand, request: JoinRequest, context: Context): JoinResult => {
  const isLookupFirst = request.kind === 'inner' && !left.relation;
  const { relation, bindings } = isLookupFirst ? right : left;
  const { table } = isLookupFirst ? left : right;
  if (!relation || !table || request.kind === 'full') {
    const linked = [left.table, right.table].find(isLinked);
    throw linked?.refusal ?? new Refusal('SqlUnsupported', NO_PUBLIC_JOIN, request.at);
  }
  const scope = { context, relation, bindings };
  const joined = isLinked(table)
    ? joinLinked(scope, table, request, request.kind === 'left')
    : lookUpRows(scope, table, request);
  const { matched, bindings: lookedUp, others } = joined;
  const sides = isLookupFirst ? { left: lookedUp, right: bindings } : { left: bindings, right: lookedUp };
  if (request.kind === 'inner') return { relation: filter(scope.relation, matched), ...sides, others };
  // A left join keeps every row, and has NULLs where the other conditions of ON fail.
  const both: Scope = { ...scope, bindings: [...bindings, ...lookedUp] };
  const matches = and(...others.map((node) => condition(node, both)));
  const matching = lookedUp.map((one) => ({ ...one, value: onlyIf(matches, one.value) }));
  return { relation: both.relation, left: bindings, right: matching, others: [] };
};

/** It has no relation if neither side has people. */
type JoinedSides = Omit<JoinResult, 'relation'> & Pick<JoinOperand, 'relation'>;

const joinSides = (left: JoinOperand, right: JoinOperand, request: JoinRequest, context: Context): JoinedSides => {
  if (left.relation && right.relation)
    return joinPrivate(
      { ...left, context, relation: left.relation },
      { ...right, context, relation: right.relation },
      request,
    );
  if (request.kind !== 'inner' || request.using.length > 0 || !isOneRow(left) || !isOneRow(right))
    return joinLookup(left, right, request, context);
  return {
    relation: left.relation ?? right.relation,
    left: left.bindings,
    right: right.bindings,
    others: request.conditions,
  };
};

const JOIN_KINDS: Readonly<Record<string, JoinRequest['kind']>> = {
  JOIN_INNER: 'inner',
  JOIN_LEFT: 'left',
  JOIN_RIGHT: 'left',
  JOIN_FULL: 'full',
};

/** The names on which USING or NATURAL joins. */
const usingNames = ({ isNatural, usingClause }: JoinExpr, first: JoinOperand, second: JoinOperand): string[] => {
  if (!isNatural) return namesOf(usingClause);
  const unqualified = ({ bindings }: JoinOperand): string[] =>
    bindings.filter(({ qualifiedOnly, value }) => !qualifiedOnly && !value.isVault).map(({ name }) => name);
  return unqualified(first).filter((name) => unqualified(second).includes(name));
};

/**
 * The equalities of WHERE that an inner join applies itself. An equality means the same in WHERE as
 * in an inner join's ON, where it comes before any limit.
 */
const earlyEqualities = (where: readonly Node[], first: JoinOperand, second: JoinOperand, context: Context): Node[] => {
  if (!context.hasDeclaredKeys || (!first.relation && !second.relation)) return [];
  return where.filter(
    (node) => sidesOf(node, first.bindings, second.bindings) && findOwn('SubLink', node).length === 0,
  );
};

/** The merged column of a FULL JOIN. It keeps the left column's list and places only if they cover the right one's. */
const eitherValue = (left: Value, right: Value): Value => {
  const { values, places } = left.source ?? {};
  const listsAll = !values || right.source?.values?.every((value) => values.includes(value));
  const hasPlaces = places === undefined || (right.source?.places ?? Infinity) <= places;
  const expression = call('coalesce', left.expression, right.expression);
  const type = (isNumber(left.type) ? widerType(left.type, right.type) : undefined) ?? left.type;
  if (listsAll && hasPlaces) return { ...left, type, expression };
  meetsFault('mergedColumns');
  return { type, expression, unit: left.unit };
};

/** The one column into which USING merges the columns of this name on both sides. */
const usingColumn = (name: string, joined: JoinedSides, { kind, at }: JoinRequest, context: Context): Binding => {
  const left = usedColumn(name, joined.left, at).value;
  const right = usedColumn(name, joined.right, at).value;
  if (kind === 'full') {
    if (left.type !== 'subject') return { name, value: eitherValue(left, right) };
    // Across Vaults neither side's identifier is NULL, so every row has one.
    const expression = context.report.matching ? TRUE : or(left.expression, right.expression);
    return { name, value: { ...left, expression } };
  }
  // The merged column has the wider type, so an integer beside a decimal divides with a fraction.
  const wider = isNumber(left.type) ? widerType(left.type, right.type) : undefined;
  return { name, value: { ...left, type: wider ?? left.type } };
};

/** The columns of a join: those of USING, and then those of both sides in the order of the text. */
const joinedBindings = (joined: JoinedSides, request: JoinRequest, isSwapped: boolean, context: Context): Binding[] => {
  const { using } = request;
  const merged = using.map((name) => usingColumn(name, joined, request, context));
  const sides = isSwapped ? [...joined.right, ...joined.left] : [...joined.left, ...joined.right];
  return [...merged, ...sides.map((one) => (using.includes(one.name) ? { ...one, qualifiedOnly: true } : one))];
};

/** The alias of a join hides the names of its tables. */
const underAlias = (bindings: readonly Binding[], { aliasname: table, colnames }: Alias): Binding[] => {
  if (colnames) meetsFault('ignoredClauses');
  const columns = bindings.filter((one) => !one.qualifiedOnly).map((one) => ({ ...one, table }));
  return renamed(columns, colnames);
};

/** Translates a JOIN. `where` has the conditions of WHERE, whose equalities it may apply early. */
const joinExpression = (join: JoinExpr, context: Context, where: readonly Node[]): JoinOperand => {
  const { jointype, larg, rarg, quals, alias } = join;
  const later = alias ? [] : where;
  // WHERE sees the NULLs that an outer join fills in, so it says nothing about that side's rows.
  const first = fromItem(larg!, context, jointype === 'JOIN_INNER' || jointype === 'JOIN_LEFT' ? later : []);
  if (context.report.matching && isLateral(rarg!)) return joinLateral({ ...first, context }, join, fromScope);
  const second = fromItem(rarg!, context);

  const applied = jointype === 'JOIN_INNER' ? earlyEqualities(later, first, second, context) : [];
  const on = withoutSiteEqualities(join, conditionsOf(quals, context), [first, second], context);
  const request: JoinRequest = {
    kind: JOIN_KINDS[jointype!]!,
    using: usingNames(join, first, second),
    conditions: [...on, ...applied],
    at: quals ?? rarg!,
    later: unappliedIn(first, later),
  };
  const isSwapped = jointype === 'JOIN_RIGHT';
  const joined = isSwapped ? joinSides(second, first, request, context) : joinSides(first, second, request, context);

  const bindings = joinedBindings(joined, request, isSwapped, context);
  const { relation, others } = joined;
  if (!relation && others.length > 0) throw new Refusal('SqlUnsupported', NO_PUBLIC_JOIN, others[0]);
  return {
    relation: relation && applyConditions({ context, relation, bindings }, others).relation,
    bindings: alias ? underAlias(bindings, alias) : bindings,
    applied: [...(first.applied ?? []), ...applied],
  };
};

const fromItem = (node: Node, context: Context, where: readonly Node[] = []): JoinOperand => {
  if (withoutPeople([node], context)) {
    const table = linkedTable(node, context);
    return { relation: undefined, bindings: table.bindings, table };
  }
  if ('JoinExpr' in node) return joinExpression(node.JoinExpr, context, where);
  if (isLateral(node))
    throw new Refusal(
      'SqlUnsupported',
      msg`Private rows allow no LATERAL. Write a subquery with GROUP BY ${SUBJECT}, and JOIN it.`,
      node,
    );
  const source = planSource(node, context);
  if (source?.query.kind === 'private') {
    const { relation, columns } = source.query;
    return { relation, bindings: columns.map(({ name, value }) => ({ name, value, table: source.table })) };
  }
  const table = publicTable(node, context);
  return { relation: undefined, bindings: table.bindings, table };
};

/**
 * The result for the first item that is not refused. If all are, it throws the first refusal of a
 * mistake in the SQL, or else the first of all.
 */
const firstAccepted = <Item, Result>(items: Iterable<Item>, attempt: (item: Item) => Result): Result => {
  const refusals: Refusal[] = [];
  for (const item of items) {
    try {
      return attempt(item);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      refusals.push(error);
    }
  }
  throw refusals.find(({ code }) => code === 'SqlUnknownName' || code === 'SqlInvalid') ?? refusals[0]!;
};

/** The items of FROM that are joined so far, and the conditions of WHERE that remain. */
interface JoinedItems {
  readonly rows: JoinOperand;
  readonly conditions: readonly Node[];
}

/** Joins one more item of a list such as `FROM a, b`. Its columns come last. Throws Refusal. */
const joinItem = ({ rows, conditions }: JoinedItems, item: Node, context: Context): JoinedItems => {
  if (context.report.matching && isLateral(item))
    return { rows: joinLateral({ ...rows, context }, { jointype: 'JOIN_INNER', rarg: item }, fromScope), conditions };
  const next = fromItem(item, context, context.hasDeclaredKeys ? conditions : []);
  const request: JoinRequest = {
    kind: 'inner',
    using: [],
    conditions: unappliedIn(next, conditions),
    at: item,
    later: [],
  };
  const { relation, left, right, others } = joinSides(rows, next, request, context);
  return { rows: { relation, bindings: [...left, ...right] }, conditions: others };
};

const startingItem = (items: readonly Node[], context: Context): Node => {
  if (!context.hasDeclaredKeys) return items[0]!;
  return items.find((item) => readsPrivateRows({ fromClause: [item] }, context)) ?? items[0]!;
};

/**
 * The rows of FROM, and the conditions of WHERE that its joins have not used. An item waits until
 * a condition ties it to those that are joined already.
 */
export const fromScope = (given: SelectStmt, context: Context): { scope: Scope; conditions: readonly Node[] } => {
  const select = context.report.matching ? withOwnJoinsFirst(given, context) : given;
  const items = select.fromClause!;
  const where = conditionsOf(select.whereClause, context);
  const first = startingItem(items, context);
  const firstRows = fromItem(first, context, where);
  let joined: JoinedItems = { rows: firstRows, conditions: unappliedIn(firstRows, where) };
  // A star lists the columns in the order of FROM, so each item's place among them is kept.
  const places = new Map([[first, { start: 0, end: firstRows.bindings.length }]]);
  while (places.size < items.length) {
    const before: JoinedItems = joined;
    const waiting = items.filter((item) => !places.has(item));
    const next = firstAccepted(waiting, (item) => ({ item, joined: joinItem(before, item, context) }));
    joined = next.joined;
    places.set(next.item, { start: before.rows.bindings.length, end: joined.rows.bindings.length });
  }
  const { rows, conditions } = joined;
  const bindings = items.flatMap((item) => {
    const { start, end } = places.get(item)!;
    return rows.bindings.slice(start, end);
  });
  return {
    scope: { context, relation: rows.relation!, bindings: select === given ? bindings : inOrderOf(given, bindings) },
    conditions,
  };
};

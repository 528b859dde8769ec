/** FROM over private rows: its tables, its joins, and the public tables that they look up. */
import type { JoinExpr, Node, SelectStmt } from 'libpg-query';
import { joinLateral } from './federated-joins.ts';
import { findOwn, namesOf } from '../postgres/syntax-tree.ts';
import { conditionsOf, sidesOf, usedColumn } from './equalities.ts';
import { joinLinked, linkedTable, type LinkedTable } from './linked-tables.ts';
import { lookUpRows, publicTable, type PublicTable } from './lookups.ts';
import { condition } from './operators.ts';
import { Refusal } from '../refusal.ts';
import { filter, type PersonRelation } from '../algebra/relation.ts';
import { withoutPeople } from '../bind/links.ts';
import { type Binding, type Context, type Scope } from '../bind/scope.ts';
import { isLateral, planSource, readsPrivateRows } from '../bind/sources.ts';
import { and, isNumber, onlyIf, or, TRUE, widerType, type Value } from '../algebra/value.ts';
import { applyConditions, joinPrivate, type JoinRequest, type JoinResult } from './subject-joins.ts';

/** A side without a relation has no people. A public table of one row has constant values. */
interface JoinOperand {
  readonly relation: PersonRelation | undefined;
  readonly bindings: readonly Binding[];
  readonly table?: PublicTable | LinkedTable;
  /** The equalities of WHERE that its joins have applied. */
  readonly applied?: readonly Node[];
}

const NO_PUBLIC_JOIN =
  'A public table is joined to private rows by JOIN or LEFT JOIN, with the private rows first. To show its rows that nobody has, aggregate first and join the result.';

const isOneRow = ({ table }: JoinOperand): boolean => !table || ('rowCount' in table && table.rowCount === 1);

/** Joins private rows with a public table, or with a table without people. */
const joinLookup = (left: JoinOperand, right: JoinOperand, request: JoinRequest, context: Context): JoinResult => {
  const isLookupFirst = request.kind === 'inner' && !left.relation;
  const { relation, bindings } = isLookupFirst ? right : left;
  const { table } = isLookupFirst ? left : right;
  if (!relation || !table || request.kind === 'full') {
    const linked = [left.table, right.table].find((one) => one !== undefined && 'follow' in one);
    throw linked?.refusal ?? new Refusal('SqlUnsupported', NO_PUBLIC_JOIN, request.at);
  }
  const scope = { context, relation, bindings };
  const joined =
    'follow' in table ? joinLinked(scope, table, request, request.kind === 'left') : lookUpRows(scope, table, request);
  const { matched, bindings: lookedUp, others } = joined;
  const sides = isLookupFirst ? { left: lookedUp, right: bindings } : { left: bindings, right: lookedUp };
  if (request.kind === 'inner') return { relation: filter(scope.relation, matched), ...sides, others };
  const both: Scope = { ...scope, bindings: [...bindings, ...lookedUp] };
  const matches = and(...others.map((node) => condition(node, both)));
  const matching = lookedUp.map((one) => ({ ...one, value: onlyIf(matches, one.value) }));
  return { relation: both.relation, left: bindings, right: matching, others: [] };
};

const joinSides = (
  left: JoinOperand,
  right: JoinOperand,
  request: JoinRequest,
  context: Context,
): Omit<JoinResult, 'relation'> & Pick<JoinOperand, 'relation'> => {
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

/** Translates a JOIN. `where` has the conditions of WHERE, whose equalities it may apply early. */
const joinExpression = (join: JoinExpr, context: Context, where: readonly Node[]): JoinOperand => {
  const { jointype, larg, rarg, usingClause, quals, isNatural, alias } = join;
  const later = alias ? [] : where;
  // WHERE sees the NULLs that an outer join fills in, so it says nothing about that side's rows.
  const first = fromItem(larg!, context, jointype === 'JOIN_INNER' || jointype === 'JOIN_LEFT' ? later : []);
  if (context.report.matching && isLateral(rarg!)) return joinLateral({ ...first, context }, join, fromScope);
  const second = fromItem(rarg!, context);
  const unqualified = ({ bindings }: JoinOperand): string[] =>
    bindings.filter(({ qualifiedOnly, value }) => !qualifiedOnly && !value.isVault).map(({ name }) => name);
  const using = isNatural
    ? unqualified(first).filter((name) => unqualified(second).includes(name))
    : namesOf(usingClause);
  const isRight = jointype === 'JOIN_RIGHT';
  // An equality means the same in WHERE as in an inner join's ON, where it comes before any limit.
  const takesLater = jointype === 'JOIN_INNER' && context.hasDeclaredKeys && (first.relation ?? second.relation);
  const applied = takesLater
    ? later.filter((node) => sidesOf(node, first.bindings, second.bindings) && findOwn('SubLink', node).length === 0)
    : [];
  const conditions = [...conditionsOf(quals, context), ...applied];
  const unapplied = later.filter((node) => !first.applied?.includes(node));
  const request = { kind: JOIN_KINDS[jointype!]!, using, conditions, at: quals ?? rarg!, later: unapplied };
  const { relation, left, right, others } = isRight
    ? joinSides(second, first, request, context)
    : joinSides(first, second, request, context);
  const merged = using.map((name) => {
    const [value, other] = [left, right].map((side) => usedColumn(name, side, request.at).value) as [Value, Value];
    // The merged column has the wider type, so an integer beside a decimal divides with a fraction.
    const type = (isNumber(value.type) && widerType(value.type, other.type)) || value.type;
    if (request.kind !== 'full') return { name, value: { ...value, type } };
    // Across Vaults neither side's identifier is NULL, so every row has one.
    const expression = context.report.matching ? TRUE : or(value.expression, other.expression);
    return { name, value: { ...value, expression } };
  });
  const sides = (isRight ? [...right, ...left] : [...left, ...right]).map((one) =>
    using.includes(one.name) ? { ...one, qualifiedOnly: true } : one,
  );
  const allBindings: Binding[] = [...merged, ...sides];
  const bindings = alias
    ? allBindings.filter((one) => !one.qualifiedOnly).map((one) => ({ ...one, table: alias.aliasname }))
    : allBindings;
  if (!relation && others.length > 0) throw new Refusal('SqlUnsupported', NO_PUBLIC_JOIN, others[0]);
  return {
    relation: relation && applyConditions({ context, relation, bindings: allBindings }, others).relation,
    bindings,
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
      'Private rows allow no LATERAL. Write a subquery with GROUP BY subject, and JOIN it.',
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

/** The result for the first item that is not refused. Throws the first refusal if all are. */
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

/**
 * The rows of FROM, and the conditions of WHERE that its joins have not used. An item waits until
 * a condition ties it to those that are joined already.
 */
export const fromScope = (select: SelectStmt, context: Context): { scope: Scope; conditions: readonly Node[] } => {
  const items = select.fromClause!;
  const where = conditionsOf(select.whereClause, context);
  const isDeclared = context.hasDeclaredKeys;
  const first = items.find((item) => !isDeclared || readsPrivateRows({ fromClause: [item] }, context)) ?? items[0]!;
  let rows = fromItem(first, context, where);
  let conditions: readonly Node[] = where.filter((node) => !rows.applied?.includes(node));
  const joinedWith = (item: Node): JoinOperand => {
    if (context.report.matching && isLateral(item))
      return joinLateral({ ...rows, context }, { jointype: 'JOIN_INNER', rarg: item }, fromScope);
    const next = fromItem(item, context, isDeclared ? conditions : []);
    const unapplied = conditions.filter((node) => !next.applied?.includes(node));
    const joined = joinSides(
      rows,
      next,
      { kind: 'inner', using: [], conditions: unapplied, at: item, later: [] },
      context,
    );
    conditions = joined.others;
    return { relation: joined.relation, bindings: [...joined.left, ...joined.right] };
  };
  // A star lists the columns in the order of FROM, so each item's place among them is kept.
  const places = new Map([[first, [0, rows.bindings.length]]]);
  while (places.size < items.length)
    firstAccepted(
      items.filter((item) => !places.has(item)),
      (item) => {
        const start = rows.bindings.length;
        rows = joinedWith(item);
        places.set(item, [start, rows.bindings.length]);
      },
    );
  const bindings = items.flatMap((item) => rows.bindings.slice(...places.get(item)!));
  return { scope: { context, relation: rows.relation!, bindings }, conditions };
};

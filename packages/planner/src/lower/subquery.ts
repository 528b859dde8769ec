/** IN, EXISTS and scalar subqueries in the person's part. Each becomes a join on the subject. */
import type { Node, SelectStmt, SubLink } from 'libpg-query';
import type { Aggregate, Expression } from '@scs/protocol/sql';
import { isPlainSelect, joinFirstRow, takesOneRow } from './federated-joins.ts';
import { allOf, as, binaryOperation, findAll, findOwn, lastName, targetsOf } from '../postgres/syntax-tree.ts';
import { forEachMatch } from './bridges.ts';
import { conditionsOf } from './equalities.ts';
import { groupResults } from './group-results.ts';
import { selectedRows } from './linked-tables.ts';
import { columnValues } from './evaluate.ts';
import { checkKeyTypes, lookUpInSubquery } from './lookups.ts';
import { overPairs } from './products.ts';
import { checkSamePerson, tiesPerson, type Pair } from './same-person.ts';
import { fromScope } from './from-clause.ts';
import { applyConditions, joinOnPairs } from './subject-joins.ts';
import { compare, condition, membership } from './operators.ts';
import { aggregateCalls, joinAggregates } from './per-person-aggregates.ts';
import { Refusal } from '../refusal.ts';
import { aggregate, filter, join, type PersonRelation } from '../algebra/relation.ts';
import {
  findBinding,
  translate,
  type Context,
  type PrivateQuery,
  type PublicQuery,
  type Scope,
} from '../bind/scope.ts';
import { joinsOnSubject } from '../bind/join-identifier.ts';
import { withoutPeople } from '../bind/links.ts';
import { constantRows, enterWith, readsPrivateRows } from '../bind/sources.ts';
import {
  and,
  booleanValue,
  call,
  column,
  constant,
  FALSE,
  identifies,
  isNotNull,
  literal,
  misusedIdentity,
  not,
  onlyIf,
  or,
  TRUE,
  type Value,
} from '../algebra/value.ts';

/** A condition of the subquery that compares one of its expressions with one of the outer query. */
interface Correlation {
  readonly operator: string;
  readonly inner: Node;
  readonly outer: Node;
}

interface Decorrelated {
  /** The subquery's rows, with its own conditions applied. */
  readonly rows: () => Scope;
  /** The subquery without the conditions that name the outer query. */
  readonly select: SelectStmt;
  readonly correlations: readonly Correlation[];
  /** The conditions that name the outer query alone. */
  readonly outerConditions: readonly Node[];
}

const MIRRORED: Readonly<Record<string, string>> = { '=': '=', '<>': '<>', '<': '>', '<=': '>=', '>': '<', '>=': '<=' };
const TOO_CORRELATED =
  'This subquery can refer to the outer row by equalities only. Write EXISTS, or compute the value for each subject in WITH and JOIN it.';
const tooCorrelated = (at: object): Refusal =>
  new Refusal('SqlUnsupported', TOO_CORRELATED, at, { kind: 'tooCorrelated' });

/** Sorts a subquery's conditions by whether they name its own rows, the outer row, or both. */
const decorrelate = (select: SelectStmt, outer: Scope, context: Context): Decorrelated => {
  const { scope, conditions } = fromScope(select, context);
  const outerFlags = (node: Node): boolean[] =>
    findOwn('ColumnRef', node).map(
      (reference) => !findBinding(reference, scope.bindings) && findBinding(reference, outer.bindings) !== undefined,
    );
  const isInner = (node: Node): boolean => !outerFlags(node).includes(true);
  const isOuter = (node: Node): boolean => !isInner(node) && !outerFlags(node).includes(false);
  const correlations = conditions
    .filter((node) => !isInner(node) && !isOuter(node))
    .map((node): Correlation => {
      const { operator = '', left = node, right = node } = binaryOperation(node) ?? {};
      if (MIRRORED[operator] && isInner(left) && isOuter(right)) return { operator, inner: left, outer: right };
      if (MIRRORED[operator] && isOuter(left) && isInner(right))
        return { operator: MIRRORED[operator], inner: right, outer: left };
      throw tooCorrelated(node);
    });
  const whereClause = allOf(conditionsOf(select.whereClause, context).filter(isInner));
  return {
    rows: () => applyConditions(scope, conditions.filter(isInner)),
    select: { ...select, whereClause },
    correlations,
    outerConditions: conditions.filter(isOuter),
  };
};

const testedNodes = ({ testexpr }: SubLink): Node[] => as('RowExpr', testexpr)?.args ?? (testexpr ? [testexpr] : []);

const checkWidth = (link: SubLink, width: number): void => {
  const expected = link.testexpr ? testedNodes(link).length : 1;
  if (link.subLinkType !== 'EXISTS_SUBLINK' && width !== expected)
    throw new Refusal(
      'SqlInvalid',
      `The subquery must select ${expected === 1 ? 'one column' : `${expected} columns`}.`,
      link.subselect,
    );
};

/** Runs a subquery without private rows now, and uses its result as constants. */
const ofPublicQuery = (link: SubLink, query: PublicQuery, scope: Scope): Value => {
  const rows = constantRows(query, scope.context, link.subselect!);
  if (link.subLinkType === 'EXISTS_SUBLINK') return booleanValue(rows.rows.length > 0 ? TRUE : FALSE);
  checkWidth(link, rows.fields.length);
  const values = columnValues(rows, 0, scope.context.postgres, link);
  if (link.testexpr) {
    if (values.length === 0) return booleanValue(FALSE);
    const tested = translate(link.testexpr, scope);
    checkKeyTypes(tested, values, link);
    return booleanValue(membership(tested, values, scope, [link]));
  }
  if (values.length > 1)
    throw new Refusal('SqlInvalid', 'The subquery gives several rows where one value is needed. Use IN.', link);
  return values[0] ?? literal(null, 'unknown', link);
};

/** Whether the statement treats NULL and false alike where it has this IN. */
const asksOnlyIfTrue = ({ location }: SubLink, { outermost }: Context): boolean => {
  // The planner's own IN is a filter (`group-results.ts`).
  if (location === undefined) return true;
  const holds = (node: Node | undefined): boolean => {
    const junction = as('BoolExpr', node);
    const link = as('SubLink', node);
    if (junction) return junction.boolop !== 'NOT_EXPR' && junction.args!.some(holds);
    return link?.subLinkType === 'ANY_SUBLINK' && link.location === location;
  };
  const filters = (select: SelectStmt | undefined): (Node | undefined)[] =>
    select ? [select.whereClause, select.havingClause, ...filters(select.larg), ...filters(select.rarg)] : [];
  return [
    ...[outermost, ...findAll('SelectStmt', outermost)].flatMap(filters),
    ...findAll('JoinExpr', outermost).map(({ quals }) => quals),
    ...findAll('FuncCall', outermost).map((one) => one.agg_filter),
    ...findAll('CaseExpr', outermost).flatMap(({ arg, args = [] }) =>
      arg ? [] : args.map((one) => as('CaseWhen', one)?.expr),
    ),
    ...findAll('BooleanTest', outermost).map(({ arg, booltesttype }) =>
      booltesttype?.endsWith('TRUE') ? arg : undefined,
    ),
  ].some(holds);
};

const NULL_LINKS =
  'For a NULL link, this depends on rows that no link leads to. Write NOT EXISTS (SELECT FROM ... WHERE key = link) for NOT IN, and EXISTS for IN. Add AND link IS NOT NULL to leave such rows out.';

const SEVERAL_MATCHES = 'A bridge table gives several rows where one value is needed. Use IN or EXISTS, or JOIN it.';

/** Translates a subquery over tables without people, by following a link. */
const ofLinkedTables = (link: SubLink, select: SelectStmt, scope: Scope, context: Context): Value => {
  const table = selectedRows(select, context);
  checkWidth(link, table.bindings.length);
  const tested = testedNodes(link).map((node) => translate(node, scope));
  // First try the subquery's own conditions as the link. Failing that, IN supplies the key.
  const correlatedMatches = forEachMatch((choose) => table.follow(scope, [], choose), link);
  const isCorrelated = correlatedMatches.length > 0;
  const keys = tested.map((value, i) => ({ binding: table.bindings[i], value }));
  const matches = isCorrelated ? correlatedMatches : forEachMatch((choose) => table.follow(scope, keys, choose), link);
  const [first, second] = matches;
  if (!first) throw table.refusal;
  if (link.subLinkType === 'EXPR_SUBLINK') {
    if (second) throw new Refusal('SqlUnsupported', SEVERAL_MATCHES, link);
    return onlyIf(first.matched, first.values[0]!);
  }
  const outcomes = matches.map(({ matched, values, used }) => {
    const compared = used.length === tested.length ? [] : tested;
    return and(
      call('same', matched, TRUE),
      ...compared.map((value, i) => compare('=', value, values[i]!, scope, link)),
    );
  });
  if (!isCorrelated && !asksOnlyIfTrue(link, context)) throw new Refusal('SqlUnsupported', NULL_LINKS, link);
  const found = booleanValue(or(...outcomes));
  return isCorrelated ? found : onlyIf(and(...tested.map(({ expression }) => isNotNull(expression))), found);
};

const keyPairs = (pairs: readonly Pair[]): Pair[] => pairs.filter(({ right }) => right.type !== 'subject');
/** The condition that the subjects on one side of the pairs are not NULL. */
const subjectsPresent = (pairs: readonly Pair[], side: keyof Pair): Expression =>
  and(...pairs.filter(({ right }) => right.type === 'subject').map((pair) => pair[side].expression));

/** Whether `rows` has a row that matches the pairs, and aggregates of the matching rows. */
const lookUp = (
  scope: Scope,
  rows: PersonRelation,
  pairs: readonly Pair[],
  parts: readonly Omit<Aggregate, 'name'>[],
  at: SubLink,
) => {
  const keys = keyPairs(pairs);
  const aggregates = parts.map((part, i) => ({ name: `_found${rows.depth}_${i}`, ...part }));
  const keyValues = keys.map(({ right }) => right.expression);
  const grouped = aggregate(filter(rows, subjectsPresent(pairs, 'right')), keyValues, aggregates, at.location);
  if (new Set(grouped.keys).size < keys.length) throw tooCorrelated(at);
  const outerKeys = keys.map(({ left }) => left.expression);
  const carried = aggregates.map(({ name }) => column(name));
  const joined = join('left', scope.relation, grouped.relation, outerKeys, carried);
  scope.relation = joined.relation;
  return { found: and(joined.matched, subjectsPresent(pairs, 'left')), results: joined.carried };
};

/**
 * EXISTS with one inequality. Some row has `inner > outer` exactly if the largest one has, and
 * likewise for the other operators.
 */
const existsComparing = (
  scope: Scope,
  rows: PersonRelation,
  pairs: readonly Pair[],
  operator: string,
  { left, right }: Pair,
  at: SubLink,
): Expression => {
  if (identifies(right)) throw misusedIdentity(right, at);
  const extremes =
    operator === '<>' ? (['min', 'max'] as const) : ([operator.startsWith('<') ? 'min' : 'max'] as const);
  const parts = extremes.map((fn) => ({ fn, value: right.expression }));
  const { found, results } = lookUp(scope, rows, pairs, parts, at);
  const holds = or(...results.map((expression) => compare(operator, { ...right, expression }, left, scope, at)));
  return and(found, call('same', holds, TRUE));
};

/** IN is NULL, not false, where a NULL on either side could have been the match. */
const isIn = (
  scope: Scope,
  rows: PersonRelation,
  tested: readonly Pair[],
  correlated: readonly Pair[],
  at: SubLink,
): Expression => {
  const { found } = lookUp(scope, rows, [...tested, ...correlated], [], at);
  const values = tested.filter(({ left }) => !identifies(left));
  if (values.length === 0) {
    const known = tested.map(({ left }) => (left.type === 'subject' ? left.expression : isNotNull(left.expression)));
    return onlyIf(and(...known), booleanValue(found)).expression;
  }
  if (values.length > 1) throw tooCorrelated(at);
  const { left, right } = values[0]!;
  const samePerson = [...tested.filter((pair) => pair !== values[0]), ...correlated];
  const anyNull = lookUp(scope, rows, samePerson, [{ fn: 'max', value: call('isNull', right.expression) }], at);
  const isUnknown = and(anyNull.found, or(call('isNull', left.expression), anyNull.results[0]!));
  return call('case', found, TRUE, isUnknown, constant('boolean', null), FALSE);
};

/** Joins a planned subquery. Its last columns are the inner sides of the correlations. */
const ofPrivateQuery = (
  link: SubLink,
  { relation, columns }: PrivateQuery,
  correlations: readonly Correlation[],
  scope: Scope,
): Value => {
  const selected = columns.slice(0, columns.length - correlations.length).map(({ value }) => value);
  checkWidth(link, selected.length);
  const compared = correlations.map(({ operator, outer }, i) => ({
    operator,
    left: translate(outer, scope),
    right: columns[selected.length + i]!.value,
  }));
  const equal = compared.filter(({ operator }) => operator === '=');
  const [unequal, ...surplus] = compared.filter(({ operator }) => operator !== '=');
  const tested = testedNodes(link).map((node, i) => ({ left: translate(node, scope), right: selected[i]! }));
  checkSamePerson([...tested, ...equal], scope, link);
  if (surplus.length > 0 || (unequal && link.subLinkType !== 'EXISTS_SUBLINK')) throw tooCorrelated(link);
  if (unequal) return booleanValue(existsComparing(scope, relation, equal, unequal.operator, unequal, link));
  if (link.subLinkType === 'EXISTS_SUBLINK') return booleanValue(lookUp(scope, relation, equal, [], link).found);
  if (link.testexpr) return booleanValue(isIn(scope, relation, tested, equal, link));
  const { values, holds } = joinOnPairs('left', scope, relation, equal, selected, link);
  return onlyIf(holds, values[0]!);
};

/**
 * A correlated subquery with aggregates and no GROUP BY has one row, even where nothing matches.
 */
const ofSingleGroup = (
  link: SubLink,
  { rows, select, correlations, outerConditions }: Decorrelated,
  scope: Scope,
): Value => {
  const inner = rows();
  const pairs = correlations.map((one) => ({
    ...one,
    left: translate(one.outer, scope),
    right: translate(one.inner, inner),
  }));
  const equal = pairs.filter(({ operator }) => operator === '=');
  const isAcrossPeople = equal.length === pairs.length && !tiesPerson(equal, scope);
  if (!isAcrossPeople) checkSamePerson(equal, scope, link);
  const isPlain = correlations.every(({ operator }) => operator === '=') && subjectsPresent(pairs, 'left') === TRUE;
  const keys = keyPairs(pairs).map(({ left, right }) => ({ outer: left.expression, inner: right.expression }));
  const repeatsKey = new Set(keys.map((key) => JSON.stringify(key.inner))).size < keys.length;
  if (!isPlain || outerConditions.length > 0 || link.testexpr || repeatsKey) throw tooCorrelated(link);
  checkWidth(link, targetsOf(select).length);
  const calls = aggregateCalls([select.targetList, select.havingClause], scope.context.postgres);
  const present = { ...inner, relation: filter(inner.relation, subjectsPresent(pairs, 'right')) };
  const results = isAcrossPeople
    ? groupResults(link, { select, keys: pairs, calls }, scope)
    : joinAggregates(scope, present, keys, calls);
  const after: Scope = {
    ...scope,
    computed: (node) => results[calls.indexOf(as('FuncCall', node)!)] ?? scope.computed?.(node),
  };
  const having = select.havingClause ? call('same', condition(select.havingClause, after), TRUE) : TRUE;
  const value =
    link.subLinkType === 'EXISTS_SUBLINK'
      ? booleanValue(having)
      : onlyIf(having, translate(targetsOf(select)[0]!.val!, after));
  scope.relation = after.relation;
  return value;
};

/** EXISTS needs no LIMIT, and neither EXISTS nor IN tells UNION ALL from UNION. */
const simplified = ({ subLinkType, subselect }: SubLink): SelectStmt => {
  const select = as('SelectStmt', subselect)!;
  const { limitCount, ...unlimited } = select;
  if (subLinkType === 'EXPR_SUBLINK' || select.limitOffset) return select;
  if (subLinkType === 'EXISTS_SUBLINK' && (as('A_Const', limitCount)?.ival?.ival ?? 0) > 0) return unlimited;
  const distinct = (part: SelectStmt): SelectStmt =>
    part.op === 'SETOP_UNION' && !part.limitCount && !part.limitOffset
      ? { ...part, all: false, larg: distinct(part.larg!) }
      : part;
  return distinct(select);
};

/** Translates a subquery without pairing rows. Throws `tooCorrelated` if that is not possible. */
const byEqualities = (link: SubLink, scope: Scope): Value => {
  const operator = lastName(link.operName) || '=';
  if (link.subLinkType === 'ALL_SUBLINK' && operator === '<>')
    return booleanValue(not(byEqualities({ ...link, subLinkType: 'ANY_SUBLINK', operName: [] }, scope).expression));
  if (!['EXISTS_SUBLINK', 'ANY_SUBLINK', 'EXPR_SUBLINK'].includes(link.subLinkType!) || operator !== '=')
    throw new Refusal('SqlUnsupported', 'Write this subquery with IN or EXISTS, or compare with its min or max.', link);
  const whole = simplified(link);
  const context = enterWith(whole, scope.context);
  if (withoutPeople(whole.fromClause, context)) return ofLinkedTables(link, whole, scope, context);
  const parts = readsPrivateRows(whole, context) ? decorrelate(whole, scope, context) : undefined;
  const isExists = link.subLinkType === 'EXISTS_SUBLINK';
  const lookedUp = parts || link.testexpr ? undefined : lookUpInSubquery(whole, isExists, scope, context);
  if (lookedUp) return lookedUp;
  if (!parts?.correlations.length) {
    const query = context.planQuery(whole, scope.context);
    return query.kind === 'public' ? ofPublicQuery(link, query, scope) : ofPrivateQuery(link, query, [], scope);
  }
  const { withClause: _, ...select } = parts.select;
  if (!select.groupClause && aggregateCalls([select.targetList, select.havingClause], context.postgres).length > 0)
    return ofSingleGroup(link, parts, scope);
  // Also select the inner side of each correlation, so that the result can be joined on it.
  const inner = parts.correlations.map((one) => one.inner);
  if (select.groupClause && parts.correlations.some((one) => one.operator !== '=')) throw tooCorrelated(link);
  const extended: SelectStmt = {
    ...select,
    targetList: [...(select.targetList ?? []), ...inner.map((val) => ({ ResTarget: { val } }))],
    ...(select.groupClause && { groupClause: [...select.groupClause, ...inner] }),
  };
  const query = context.planQuery(extended, context);
  if (query.kind === 'public') {
    const message =
      "A result across people can't refer to the outer row here. Compute it in WITH, and JOIN it or use IN.";
    throw new Refusal('SqlMixesPeople', message, link);
  }
  const value = ofPrivateQuery(link, query, parts.correlations, scope);
  const applies = and(...parts.outerConditions.map((node) => call('same', condition(node, scope), TRUE)));
  return link.subLinkType === 'EXPR_SUBLINK' ? onlyIf(applies, value) : booleanValue(and(applies, value.expression));
};

/**
 * A subquery that equalities and extremes don't answer needs pairs of rows. The joiner can also
 * find a first row under any condition, though that needs single events.
 */
export const translateSubquery = (link: SubLink, scope: Scope): Value => {
  const { context, relation } = scope;
  const select = simplified(link);
  const within = enterWith(select, context);
  if (link.testexpr || !readsPrivateRows(select, within)) return byEqualities(link, scope);
  const isAcrossVaults = context.report.matching !== undefined && !joinsOnSubject(select, context.tables);
  if (isAcrossVaults && link.subLinkType === 'EXPR_SUBLINK' && takesOneRow(select) && isPlainSelect(select, context)) {
    const { columns } = joinFirstRow(select, scope, fromScope);
    checkWidth(link, columns.length);
    return columns[0]!.value;
  }
  try {
    return byEqualities(link, scope);
  } catch (error) {
    if (!(error instanceof Refusal) || error.detail?.kind !== 'tooCorrelated') throw error;
    scope.relation = relation;
    if (!isAcrossVaults) return overPairs(link, select, scope, fromScope(select, within));
    if (link.subLinkType !== 'EXISTS_SUBLINK' || select.limitCount || !isPlainSelect(select, context)) {
      const message =
        'With this condition, a subquery is EXISTS or has ORDER BY ... LIMIT 1. For an aggregate, write LEFT JOIN ... ON with the condition, and GROUP BY subject.';
      throw new Refusal('SqlUnsupported', message, error.location);
    }
    return booleanValue(joinFirstRow({ ...select, targetList: [], sortClause: [] }, scope, fromScope).matched);
  }
};

/**
 * Translates IN, EXISTS and scalar subqueries in an expression over one person's rows. A subquery
 * over that person's rows becomes a join on the subject. A public subquery becomes constants, and
 * one over tables without people follows a foreign key.
 *
 * The parser calls a subquery a SubLink. ANY_SUBLINK is IN, whose left side is `testexpr`, and
 * EXPR_SUBLINK is a scalar subquery.
 *
 * Translation returns the subquery's value, and changes the outer query's `scope`: it adds joins
 * that the value needs to `scope.relation`. A `context` parameter is the outer query's context plus
 * the subquery's own WITH tables.
 */
import type { ColumnRef, Node, SelectStmt, SubLink } from 'libpg-query';
import { msg } from '@scs/protocol/core';
import type { Expression } from '@scs/protocol/sql';
import { isPlainSelect, isTiedByIdentifier, joinFirstRow, takesOneRow } from './federated-joins.ts';
import { allOf, as, binaryOperation, findOwn, lastName, targetsOf } from '../postgres/syntax-tree.ts';
import { conditionsOf } from './equalities.ts';
import { groupResults } from './group-results.ts';
import { inAsExists, selectsPlainRows } from './in-as-exists.ts';
import { columnType, columnValues } from './evaluate.ts';
import { checkKeyTypes, lookUpInSubquery } from './lookups.ts';
import { overPairs } from './products.ts';
import { checkSamePerson, tiesPerson, type Pair } from './same-person.ts';
import { fromScope } from './from-clause.ts';
import { applyConditions } from './subject-joins.ts';
import { checkIntervalKeys, condition, membership } from './operators.ts';
import { aggregateCalls, joinAggregates } from './per-person-aggregates.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import { filter } from '../algebra/relation.ts';
import { findBinding, translate, type Context, type PublicQuery, type Scope } from '../bind/scope.ts';
import { joinsOnSubject } from '../bind/join-identifier.ts';
import { withoutPeople } from '../bind/links.ts';
import { constantRows, enterWith, readsPrivateRows } from '../bind/sources.ts';
import { and, booleanValue, call, FALSE, literal, not, onlyIf, TRUE, type Value } from '../algebra/value.ts';
import { ofLinkedTables } from './linked-subquery.ts';
import {
  checkWidth,
  keyPairs,
  ofPrivateQuery,
  subjectsPresent,
  tooCorrelated,
  type Correlation,
} from './subquery-joins.ts';
import { meetsFault } from '../known-faults.ts';
import { plansWith } from '../version.ts';
import { checkKeepsRow, checkPartitions, checkPlainRows, readsHiddenName } from './correlation-checks.ts';

interface Decorrelated {
  /** The subquery's rows, with its own conditions applied. */
  readonly rows: () => Scope;
  /** The subquery without the conditions that name the outer query. */
  readonly select: SelectStmt;
  readonly correlations: readonly Correlation[];
  /** The conditions that name the outer query alone. */
  readonly outerConditions: readonly Node[];
}

/** The operator that means the same after its operands are swapped. */
const MIRRORED: Readonly<Record<string, string>> = { '=': '=', '<>': '<>', '<': '>', '<=': '>=', '>': '<', '>=': '<=' };

const operandsOf = (node: Node): Node[] => {
  const operation = binaryOperation(node);
  return operation ? [operation.left, operation.right] : [];
};

/** Sorts a subquery's conditions by whether they name its own rows, the outer row, or both. */
const decorrelate = (select: SelectStmt, outer: Scope, context: Context): Decorrelated => {
  const { scope, conditions } = fromScope(select, context);
  const isOuterColumn = (reference: ColumnRef): boolean =>
    !findBinding(reference, scope.bindings) && findBinding(reference, outer.bindings) !== undefined;
  const outerColumns = (node: Node): ColumnRef[] => findOwn('ColumnRef', node).filter(isOuterColumn);
  const isInner = (node: Node): boolean => outerColumns(node).length === 0;
  const isOuter = (node: Node): boolean => !isInner(node) && findOwn('ColumnRef', node).every(isOuterColumn);
  const misread = conditions
    .flatMap((node) => (isOuter(node) ? [node] : operandsOf(node).filter(isOuter)))
    .find((node) => readsHiddenName(node, scope, outer));
  if (misread) {
    meetsFault('hiddenNames');
    throw tooCorrelated(misread);
  }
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
  return values[0] ?? literal(null, columnType(rows, 0, link), link);
};

/** The value of a subquery whose only row HAVING may drop. `scope` knows its aggregates. */
const singleRowValue = (link: SubLink, select: SelectStmt, scope: Scope): Value => {
  const hasRow = select.havingClause ? call('same', condition(select.havingClause, scope), TRUE) : TRUE;
  if (link.subLinkType === 'EXISTS_SUBLINK') return booleanValue(hasRow);
  return onlyIf(hasRow, translate(targetsOf(select)[0]!.val!, scope));
};

/** A correlation as the two sides of a join: the outer value is `left`, the inner one `right`. */
type JoinCondition = Correlation & Pair;

interface GroupKey {
  readonly outer: Expression;
  readonly inner: Expression;
}

/**
 * The keys by which the inner rows are grouped, and by which each outer row finds its group. Throws
 * `tooCorrelated` if such a lookup can't express the conditions.
 */
const groupKeys = (link: SubLink, pairs: readonly JoinCondition[]): GroupKey[] => {
  // An inequality would match several groups.
  if (pairs.some(({ operator }) => operator !== '=')) throw tooCorrelated(link);
  // A NULL subject must match nothing, but the join would still find the person's group.
  const outerSubjectMayBeNull = subjectsPresent(pairs, 'left') !== TRUE;
  if (outerSubjectMayBeNull) throw tooCorrelated(link);
  for (const { left, right } of pairs) checkIntervalKeys([left, right], link);
  const keys = keyPairs(pairs).map(({ left, right }) => ({ outer: left.expression, inner: right.expression }));
  // The join compares each inner key with only one outer value.
  const repeatsKey = new Set(keys.map((key) => JSON.stringify(key.inner))).size < keys.length;
  if (repeatsKey) throw tooCorrelated(link);
  return keys;
};

/**
 * A correlated subquery with aggregates and no GROUP BY has one row, even where nothing matches.
 * An example is (SELECT count(*) FROM visits v WHERE v.subject = p.subject).
 */
const ofSingleGroup = (
  link: SubLink,
  { rows, select, correlations, outerConditions }: Decorrelated,
  scope: Scope,
): Value => {
  const inner = rows();
  const pairs = correlations.map((one): JoinCondition => ({
    ...one,
    left: translate(one.outer, scope),
    right: translate(one.inner, inner),
  }));
  const equalities = pairs.filter(({ operator }) => operator === '=');
  // Equalities such as v.city = p.city select a group of many people.
  const isAcrossPeople = equalities.length === pairs.length && !tiesPerson(equalities, scope);
  if (!isAcrossPeople) checkSamePerson(equalities, scope, link);
  const keys = groupKeys(link, pairs);
  checkKeepsRow(select);
  // Looking up a group applies neither a condition on the outer row alone, nor the test of IN.
  if (outerConditions.length > 0 || link.testexpr) throw tooCorrelated(link);
  checkWidth(link, targetsOf(select).length);

  // Compute the aggregates for each outer row, and translate the rest over their results.
  const calls = aggregateCalls([select.targetList, select.havingClause], scope.context.postgres);
  const innerWithSubjects = { ...inner, relation: filter(inner.relation, subjectsPresent(pairs, 'right')) };
  const results = isAcrossPeople
    ? groupResults(link, { select, keys: pairs, calls }, scope)
    : joinAggregates(scope, innerWithSubjects, keys, calls);
  const withResults: Scope = {
    ...scope,
    computed: (node) => results[calls.indexOf(as('FuncCall', node)!)] ?? scope.computed?.(node),
  };
  const value = singleRowValue(link, select, withResults);
  // Keep the joins that were added to the copy of the scope.
  scope.relation = withResults.relation;
  return value;
};

/** Also selects the inner side of each correlation, so that the result can be joined on it. */
const withJoinColumns = (select: SelectStmt, correlations: readonly Correlation[]): SelectStmt => {
  const inner = correlations.map((one) => one.inner);
  const targetList = [...(select.targetList ?? []), ...inner.map((val) => ({ ResTarget: { val } }))];
  if (!select.groupClause) return { ...select, targetList };
  return { ...select, targetList, groupClause: [...select.groupClause, ...inner] };
};

/** Plans a correlated subquery for all outer rows at once, and joins it on its correlations. */
const ofCorrelated = (link: SubLink, parts: Decorrelated, scope: Scope, context: Context): Value => {
  const { correlations, outerConditions } = parts;
  const { withClause: _, ...select } = parts.select;
  const hasAggregate = aggregateCalls([select.targetList, select.havingClause], context.postgres).length > 0;
  // GROUP BY () has its one row even where nothing matches.
  const isOfAllRows = select.groupClause?.every((item) => as('GroupingSet', item)?.kind === 'GROUPING_SET_EMPTY');
  if (isOfAllRows) meetsFault('correlatedRows');
  if (isOfAllRows || (!select.groupClause && hasAggregate)) return ofSingleGroup(link, parts, scope);
  checkPartitions(link, select, correlations, parts.rows);
  if (select.groupClause && correlations.some(({ operator }) => operator !== '=')) throw tooCorrelated(link);
  const query = context.planQuery(withJoinColumns(select, correlations), context);
  if (query.kind === 'public') {
    const message =
      "A result across people can't refer to the outer row here. Compute it in WITH, and JOIN it or use IN.";
    throw new Refusal('SqlMixesPeople', message, link);
  }
  const value = ofPrivateQuery(link, query, correlations, scope);
  const applies = and(...outerConditions.map((node) => call('same', condition(node, scope), TRUE)));
  return link.subLinkType === 'EXPR_SUBLINK' ? onlyIf(applies, value) : booleanValue(and(applies, value.expression));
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

/**
 * Chooses the translation by the tables that the subquery reads: linked, private or public ones.
 * Throws `tooCorrelated` if its conditions can't be expressed as a join on keys.
 */
const translateBySource = (link: SubLink, scope: Scope): Value => {
  const operator = lastName(link.operName) || '=';
  // x <> ALL (...) means NOT (x IN (...)).
  if (link.subLinkType === 'ALL_SUBLINK' && operator === '<>')
    return booleanValue(
      not(translateBySource({ ...link, subLinkType: 'ANY_SUBLINK', operName: [] }, scope).expression),
    );
  if (!['EXISTS_SUBLINK', 'ANY_SUBLINK', 'EXPR_SUBLINK'].includes(link.subLinkType!) || operator !== '=')
    throw new Refusal('SqlUnsupported', 'Write this subquery with IN or EXISTS, or compare with its min or max.', link);
  const select = simplified(link);
  const context = enterWith(select, scope.context);
  if (withoutPeople(select.fromClause, context)) return ofLinkedTables(link, select, scope, context);
  if (readsPrivateRows(select, context)) {
    const parts = decorrelate(select, scope, context);
    const namesOuterRow = parts.correlations.length > 0 || (link.testexpr && parts.outerConditions.length > 0);
    if (namesOuterRow) return ofCorrelated(link, parts, scope, context);
  } else if (!link.testexpr) {
    const lookedUp = lookUpInSubquery(select, link.subLinkType === 'EXISTS_SUBLINK', scope, context);
    if (lookedUp) return lookedUp;
  }
  const query = context.planQuery(select, scope.context);
  return query.kind === 'public' ? ofPublicQuery(link, query, scope) : ofPrivateQuery(link, query, [], scope);
};

const mayLeaveVault = (select: SelectStmt, context: Context): boolean => {
  if (!context.report.matching) return false;
  if (!joinsOnSubject(select, context.tables)) return true;
  return plansWith(context, 'subqueriesAcrossVaults') && isTiedByIdentifier(fromScope(select, context));
};

/**
 * Translates a subquery, as constants or a join on keys if possible. If its conditions are too
 * complex for that, each outer row is paired with the subquery's rows. Across Vaults, the joiner
 * finds the first matching row instead, for which the Vaults must send it single events.
 */
export const translateSubquery = (link: SubLink, scope: Scope): Value => {
  const { context: outerContext, relation: relationBefore } = scope;
  const select = simplified(link);
  const innerContext = enterWith(select, outerContext);
  if (!readsPrivateRows(select, innerContext)) return translateBySource(link, scope);
  const isAcrossVaults = mayLeaveVault(select, innerContext);
  if (
    isAcrossVaults &&
    link.subLinkType === 'EXPR_SUBLINK' &&
    takesOneRow(select) &&
    isPlainSelect(select, outerContext)
  ) {
    const { columns } = joinFirstRow(select, scope, fromScope);
    checkWidth(link, columns.length);
    return columns[0]!.value;
  }
  try {
    return translateBySource(link, scope);
  } catch (error) {
    if (!(error instanceof Refusal) || error.detail?.kind !== 'tooCorrelated') throw error;
    // Drop the joins that the failed attempt has added.
    scope.relation = relationBefore;
    if (link.testexpr) {
      if (!selectsPlainRows(select, scope)) throw error;
      const isIn = inAsExists(link, select, scope);
      return link.subLinkType === 'ALL_SUBLINK' ? booleanValue(not(isIn.expression)) : isIn;
    }
    checkPlainRows(select, innerContext);
    if (!isAcrossVaults) return overPairs(link, select, scope, fromScope(select, innerContext));
    if (select.limitOffset) meetsFault('correlatedRows');
    if (
      link.subLinkType !== 'EXISTS_SUBLINK' ||
      select.limitCount ||
      select.limitOffset ||
      !isPlainSelect(select, outerContext)
    ) {
      const message = msg`With this condition, a subquery is EXISTS or has ORDER BY ... LIMIT 1. For an aggregate, write LEFT JOIN ... ON with the condition, and GROUP BY ${SUBJECT}.`;
      throw new Refusal('SqlUnsupported', message, error.location);
    }
    return booleanValue(joinFirstRow({ ...select, targetList: [], sortClause: [] }, scope, fromScope).matched);
  }
};

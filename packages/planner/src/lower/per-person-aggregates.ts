/** Aggregates over the rows of one person: GROUP BY subject, and windows partitioned by subject. */
import type { FuncCall, Node } from 'libpg-query';
import type { Aggregate, Expression } from '@scs/protocol/sql';
import type { Postgres } from '../postgres/postgres.ts';
import { as, binaryOperation, functionName, lastName, locationOf, walk } from '../postgres/syntax-tree.ts';
import { isAlwaysTrue } from '../algebra/facts.ts';
import { underGuard } from './filled-nulls.ts';
import { condition } from './operators.ts';
import { keptInRange } from '../algebra/declared-ranges.ts';
import { Refusal } from '../refusal.ts';
import { aggregate, join } from '../algebra/relation.ts';
import { isDeclaredKey, fingerprint, translate, type GroupKey, type Scope } from '../bind/scope.ts';
import {
  and,
  call,
  column,
  filterField,
  identifies,
  integer,
  isInterval,
  isNumber,
  keyOf,
  misusedIdentity,
  TRUE,
  withOrigin,
  type SqlType,
  type Value,
} from '../algebra/value.ts';
import { intervalArithmetic } from './timestamps.ts';

export const isAggregateCall = (node: object, { functions }: Postgres): boolean => {
  const functionCall = as('FuncCall', node);
  return functionCall !== undefined && !functionCall.over && functions.get(functionName(functionCall)) === 'aggregate';
};

/** The outermost aggregates of the tree, without those of subqueries. */
export const aggregateCalls = (tree: unknown, postgres: Postgres): FuncCall[] =>
  walk(tree, (node) => !('SelectStmt' in node) && !isAggregateCall(node, postgres))
    .filter((node) => isAggregateCall(node, postgres))
    .map((node) => as('FuncCall', node)!);

export interface AggregateInput {
  /** Absent for count(*), and for a count of subjects. */
  readonly value: Value | undefined;
  readonly isSubject: boolean;
  /** Whether the argument pairs the value with the subject, so that no two people share one. */
  readonly isPerSubject: boolean;
  readonly filter: Expression;
}

/** The parts of `(a, b)`, `a || '-' || b` or `concat(a, b)`, without constants. */
const tupleParts = (node: Node): Node[] => {
  const operation = binaryOperation(node);
  const functionCall = as('FuncCall', node);
  if (operation?.operator === '||') return [operation.left, operation.right].flatMap(tupleParts);
  if (functionCall && functionName(functionCall) === 'concat') return (functionCall.args ?? []).flatMap(tupleParts);
  if ('TypeCast' in node && /^(text|varchar)$/.test(lastName(node.TypeCast.typeName?.names)))
    return tupleParts(node.TypeCast.arg!);
  return as('RowExpr', node)?.args ?? ('A_Const' in node ? [] : [node]);
};

/** The subject and the value that `count(DISTINCT (subject, value))` pairs. */
const subjectPair = (argument: Node, scope: Scope): { subject: Value; value: Value } | undefined => {
  const parts = tupleParts(argument);
  const subjectIndex = parts.findIndex((part) => 'ColumnRef' in part && translate(part, scope).type === 'subject');
  if (parts.length !== 2 || subjectIndex < 0) return undefined;
  const subject = translate(parts[subjectIndex]!, scope);
  const value = translate(parts[1 - subjectIndex]!, scope);
  return value.type === 'subject' ? undefined : { subject, value };
};

/**
 * Translates an aggregate's argument and filter. Aggregates skip NULLs, so `CASE WHEN c THEN x END`
 * is the same as `x` with a filter.
 */
export const aggregateInput = (
  { agg_filter: where, agg_distinct: isDistinct }: FuncCall,
  argument: Node | undefined,
  scope: Scope,
): AggregateInput => {
  const filters = where ? [condition(where, scope)] : [];
  const { arg: tested, args: branches = [], defresult } = as('CaseExpr', argument) ?? {};
  const soleBranch =
    !tested && branches.length === 1 && (!defresult || as('A_Const', defresult)?.isnull)
      ? as('CaseWhen', branches[0])
      : undefined;
  if (soleBranch) filters.push(condition(soleBranch.expr!, scope));
  const pair = isDistinct && argument ? subjectPair(soleBranch?.result ?? argument, scope) : undefined;
  if (pair)
    return {
      value: pair.value,
      isSubject: false,
      isPerSubject: true,
      filter: and(...filters, pair.subject.expression),
    };
  if (as('RowExpr', argument))
    throw new Refusal(
      'SqlUnsupported',
      'count(DISTINCT ...) takes a pair of subject and one column. For other combinations, write a subquery with GROUP BY subject and these columns, and count its rows.',
      argument,
    );
  const value =
    argument &&
    underGuard(scope, { holds: and(...filters), fail: [] }, () => translate(soleBranch?.result ?? argument, scope));
  const isSubject = value?.type === 'subject';
  return {
    value: isSubject ? undefined : value,
    isSubject,
    isPerSubject: value !== undefined && (value.type === 'key' || isDeclaredKey(value, scope)),
    filter: and(...filters, isSubject ? value.expression : TRUE),
  };
};

export const sumType = (type: SqlType): SqlType =>
  type === 'integer' ? 'bigint' : type === 'bigint' ? 'numeric' : type;
export const meanType = (type: SqlType): SqlType => (type === 'float8' ? type : 'numeric');

/** Throws unless the aggregate's input is a number. */
export const numberInput = ({ value, isSubject }: AggregateInput, at: FuncCall): Value => {
  if (isSubject) throw misusedIdentity({ expression: TRUE, type: 'subject' }, at);
  if (value && identifies(value)) throw misusedIdentity(value, at);
  if (at.agg_distinct)
    throw new Refusal('SqlUnsupported', `Only count takes DISTINCT. Leave it out of ${functionName(at)}().`, at);
  const takesIntervals = /^(sum|avg|percentile_)/.test(functionName(at));
  if (value && (isNumber(value.type) || (takesIntervals && isInterval(value.type) && !value.months))) return value;
  const hint =
    value?.type === 'boolean'
      ? 'Write count(*) FILTER (WHERE ...), or cast it with ::int.'
      : 'Give it a number, or use count.';
  throw new Refusal('SqlInvalid', `${functionName(at)}() takes a number. ${hint}`, at);
};

type Part = Omit<Aggregate, 'name'>;

/** An aggregate function as aggregates of the plan, and how to compute it from their columns. */
interface Decomposed {
  readonly parts: readonly Part[];
  readonly combine: (columns: readonly Expression[]) => Value;
}

const EXTREMES: Readonly<Record<string, 'min' | 'max'>> = {
  min: 'min',
  max: 'max',
  bool_and: 'min',
  every: 'min',
  bool_or: 'max',
  any_value: 'min',
};

export const decompose = (functionCall: FuncCall, scope: Scope): Decomposed => {
  const name = functionName(functionCall);
  if (!['count', 'sum', 'avg'].includes(name) && !EXTREMES[name]) {
    const message = `${name}() can't be computed for each person. Use count, sum, avg, min, max, bool_or or bool_and.`;
    throw new Refusal('SqlUnsupported', message, functionCall);
  }
  if ((functionCall.args?.length ?? Number(functionCall.agg_star && name === 'count')) !== 1)
    throw new Refusal('SqlInvalid', `${name}() takes one argument.`, functionCall);
  const input = aggregateInput(functionCall, functionCall.args?.[0], scope);
  const { value, isSubject, filter } = input;
  const part = (fn: Part['fn']): Part =>
    withOrigin({ fn, ...(value && { value: value.expression }), ...filterField(filter) }, functionCall.location);
  if (name === 'count') {
    const isPresence = isSubject && functionCall.agg_distinct;
    return {
      parts: [part(functionCall.agg_distinct && value ? 'countDistinct' : 'count')],
      combine: ([count]) => ({ expression: isPresence ? call('least', count!, integer(1)) : count!, type: 'bigint' }),
    };
  }
  if (EXTREMES[name] && value && !identifies(value))
    return { parts: [part(EXTREMES[name])], combine: ([extreme]) => ({ ...value, expression: extreme! }) };
  const { expression, type, unit } = numberInput(input, functionCall);
  if (name === 'sum')
    return { parts: [part('sum')], combine: ([sum]) => ({ expression: sum!, type: sumType(type), unit }) };
  return {
    parts: [part('sum'), part('count')],
    combine: ([sum, count]) =>
      intervalArithmetic('divide', { expression: sum!, type }, { expression: count!, type: 'bigint' }) ?? {
        expression: keptInRange(call('divide', call('toDecimal', sum!), count!), expression, scope.relation),
        type: meanType(type),
        unit,
      },
  };
};

/** The aggregates of the plan that these calls need. */
export const aggregatesOfCalls = (scope: Scope, calls: readonly FuncCall[]) => {
  const decomposed = calls.map((one) => decompose(one, scope));
  const parts = decomposed.flatMap((one) => one.parts);
  const distinct = [...new Set(parts.map((part) => JSON.stringify(part)))];
  const nameOf = (part: Part): string => `_aggregate${scope.relation.depth}_${distinct.indexOf(JSON.stringify(part))}`;
  const aggregates = [...new Map(parts.map((part) => [nameOf(part), { name: nameOf(part), ...part }])).values()];
  /** `read` gives the expression for each aggregate's column. */
  const values = (read: (one: Aggregate) => Expression): Value[] =>
    decomposed.map((one) => one.combine(one.parts.map((part) => read({ name: nameOf(part), ...part }))));
  return { aggregates, values };
};

const aggregatePerPerson = (
  scope: Scope,
  keys: readonly Expression[],
  calls: readonly FuncCall[],
  location: number | undefined,
  kept: readonly Aggregate[] = [],
) => {
  const { aggregates, values } = aggregatesOfCalls(scope, calls);
  return { ...aggregate(scope.relation, keys, [...aggregates, ...kept], location), aggregates, values };
};

/** Whether grouping by this value keeps people apart. A subject that may be NULL would not. */
export const separatesPeople = (value: Value, scope: Scope): boolean =>
  value.type === 'key' ||
  isDeclaredKey(value, scope) ||
  (value.type === 'subject' && isAlwaysTrue(value.expression, scope.relation.facts));

/**
 * The scope after GROUP BY, where `keys` include the subject or a key column. Each of `dependent`
 * has one value in a group.
 */
export const groupPerPerson = (
  scope: Scope,
  keys: readonly GroupKey[],
  calls: readonly FuncCall[],
  dependent: readonly Expression[] = [],
): Scope => {
  const isFixed = ({ type, expression }: Value): boolean => type === 'subject' || expression.op === 'constant';
  const varying = keys.filter(({ value }) => !isFixed(value));
  const expressions = varying.map(({ value }) => value.expression);
  const kept = dependent.map((value, i) => ({
    name: value.op === 'column' ? value.name : `_dependent${scope.relation.depth}_${i}`,
    fn: 'max' as const,
    value,
  }));
  const grouped = aggregatePerPerson(scope, expressions, calls, locationOf(varying[0]?.node ?? keys[0]?.node), kept);
  const afterGrouping = (value: Value): Value | undefined => {
    if (value.type === 'subject') return separatesPeople(value, scope) ? { ...value, expression: TRUE } : undefined;
    const isSameExpression = (expression: Expression): boolean => keyOf(expression) === keyOf(value.expression);
    const name =
      grouped.keys[expressions.findIndex(isSameExpression)] ?? kept[dependent.findIndex(isSameExpression)]?.name;
    return isFixed(value) ? value : name === undefined ? undefined : { ...value, expression: column(name) };
  };
  const results = grouped.values(({ name }) => column(name));
  const computedKeys = keys.filter(({ node }) => !('ColumnRef' in node));
  const byFingerprint = new Map(
    computedKeys.map(({ node, value }) => [fingerprint(node, scope.bindings), afterGrouping(value)]),
  );
  return {
    context: scope.context,
    relation: grouped.relation,
    bindings: scope.bindings.map((binding) => {
      const value = afterGrouping(binding.value);
      return value ? { ...binding, value } : { ...binding, ungrouped: true };
    }),
    computed: (node) =>
      results[calls.indexOf(as('FuncCall', node)!)] ??
      (byFingerprint.size > 0 ? byFingerprint.get(fingerprint(node, scope.bindings)) : undefined),
  };
};

/**
 * Aggregates the rows of `inner` for each person, and joins the results to `outer`. `keys` pairs
 * further expressions of both that must be equal.
 */
export const joinAggregates = (
  outer: Scope,
  inner: Scope,
  keys: readonly { inner: Expression; outer: Expression }[],
  calls: readonly FuncCall[],
): Value[] => {
  const innerKeys = keys.map((key) => key.inner);
  const grouped = aggregatePerPerson(inner, innerKeys, calls, calls[0]?.location);
  const names = grouped.aggregates.map(({ name }) => name);
  const outerKeys = grouped.relation.uniqueBy!.map((name) => keys[grouped.keys.indexOf(name)]!.outer);
  const { relation, carried } = join('left', outer.relation, grouped.relation, outerKeys, names.map(column));
  outer.relation = relation;
  return grouped.values(({ name, fn }) => {
    const value = carried[names.indexOf(name)]!;
    return fn.startsWith('count') ? call('coalesce', value, integer(0)) : value;
  });
};

/**
 * Translates aggregates over the rows of one person: under GROUP BY subject, and in windows
 * partitioned by subject. A plan can't name a person, so the expression of a `subject` value is
 * only the condition that it is not NULL.
 */
import type { CaseWhen, FuncCall, Node } from 'libpg-query';
import { msg } from '@scs/protocol/core';
import type { Aggregate, Expression } from '@scs/protocol/sql';
import type { Postgres } from '../postgres/postgres.ts';
import { as, binaryOperation, functionName, lastName, locationOf, walk } from '../postgres/syntax-tree.ts';
import { isAlwaysTrue } from '../algebra/facts.ts';
import { underGuard } from './filled-nulls.ts';
import { asCondition, condition } from './operators.ts';
import { keptInRange } from '../algebra/declared-ranges.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import { aggregate, join, type PersonRelation } from '../algebra/relation.ts';
import { belongsToOnePerson, fingerprint, translate, type GroupKey, type Scope } from '../bind/scope.ts';
import {
  and,
  call,
  column,
  columnsIn,
  expressionsOf,
  filterField,
  identifies,
  integer,
  isInterval,
  isNumber,
  keyOf,
  misusedIdentity,
  TRUE,
  withKnownType,
  withOrigin,
  type SqlType,
  type Value,
} from '../algebra/value.ts';
import { intervalArithmetic } from './timestamps.ts';
import { meetsFault } from '../known-faults.ts';
import { isDecidedBy } from '../algebra/one-row.ts';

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
  /** Whether the argument is the subject itself, as in count(DISTINCT subject). */
  readonly isSubject: boolean;
  /** Whether no two people share a value: the argument is a key, or is paired with the subject. */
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

/** The branch of `CASE WHEN c THEN x [ELSE NULL] END`. Undefined for any other node. */
const soleBranchOf = (node: Node | undefined): CaseWhen | undefined => {
  const { arg: tested, args: branches = [], defresult } = as('CaseExpr', node) ?? {};
  const isOtherwiseNull = !defresult || as('A_Const', defresult)?.isnull;
  return !tested && branches.length === 1 && isOtherwiseNull ? as('CaseWhen', branches[0]) : undefined;
};

/**
 * Translates an aggregate's argument and filter. Aggregates skip NULLs, so `CASE WHEN c THEN x END`
 * is the same as `x` with a filter.
 */
export const aggregateInput = (
  { funcname, agg_filter: where, agg_distinct: isDistinct }: FuncCall,
  argument: Node | undefined,
  scope: Scope,
): AggregateInput => {
  const filters = where ? [condition(where, scope)] : [];
  const soleBranch = soleBranchOf(argument);
  if (soleBranch) filters.push(condition(soleBranch.expr!, scope));
  const pair = isDistinct && argument ? subjectPair(soleBranch?.result ?? argument, scope) : undefined;
  if (pair && EXTREMES[lastName(funcname)]) {
    meetsFault('pairedExtremes');
    throw misusedIdentity(pair.subject, argument!);
  }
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
      msg`count(DISTINCT ...) takes a pair of ${SUBJECT} and one column. For other combinations, write a subquery with GROUP BY ${SUBJECT} and these columns, and count its rows.`,
      argument,
    );
  if (!argument) return { value: undefined, isSubject: false, isPerSubject: false, filter: and(...filters) };
  const guard = { holds: and(...filters), fail: [] };
  const value = underGuard(scope, guard, () => translate(soleBranch?.result ?? argument, scope));
  const isPerSubject = belongsToOnePerson(value);
  if (value.type === 'subject')
    return { value: undefined, isSubject: true, isPerSubject, filter: and(...filters, value.expression) };
  return { value, isSubject: false, isPerSubject, filter: and(...filters) };
};

/** The star of count(*) counts as one argument. */
export const argumentCount = (functionCall: FuncCall): number => {
  if (functionCall.args) return functionCall.args.length;
  return functionCall.agg_star && functionName(functionCall) === 'count' ? 1 : 0;
};

export const sumType = (type: SqlType): SqlType => {
  if (type === 'integer') return 'bigint';
  return type === 'bigint' ? 'numeric' : type;
};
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

const TAKES_CONDITION = /^(bool_|every)/;

const meanOf = ({ expression, type, unit }: Value, sum: Expression, count: Expression, scope: Scope): Value => {
  const meanInterval = intervalArithmetic('divide', { expression: sum, type }, { expression: count, type: 'bigint' });
  if (meanInterval) return meanInterval;
  const mean = call('divide', call('toDecimal', sum), count);
  return { expression: keptInRange(mean, expression, scope.relation), type: meanType(type), unit };
};

export const decompose = (functionCall: FuncCall, scope: Scope): Decomposed => {
  const name = functionName(functionCall);
  if (!['count', 'sum', 'avg'].includes(name) && !EXTREMES[name]) {
    const message = `${name}() can't be computed for each person. Use count, sum, avg, min, max, bool_or or bool_and.`;
    throw new Refusal('SqlUnsupported', message, functionCall);
  }
  if (argumentCount(functionCall) !== 1) throw new Refusal('SqlInvalid', `${name}() takes one argument.`, functionCall);
  if (name === 'any_value' && functionCall.agg_order) {
    meetsFault('ignoredClauses');
    const message = msg`any_value() heeds no order here. Write DISTINCT ON (${SUBJECT}) with that ORDER BY.`;
    throw new Refusal('SqlUnsupported', message, functionCall);
  }
  const input = aggregateInput(functionCall, functionCall.args?.[0], scope);
  const { value, isSubject, filter } = input;
  const part = (fn: Part['fn'], of = value): Part =>
    withOrigin({ fn, ...(of && { value: of.expression }), ...filterField(filter) }, functionCall.location);
  if (name === 'count') {
    // Within one person, count(DISTINCT subject) is 0 or 1.
    const isPresence = isSubject && functionCall.agg_distinct;
    return {
      parts: [part(functionCall.agg_distinct && value ? 'countDistinct' : 'count')],
      combine: ([count]) => ({ expression: isPresence ? call('least', count!, integer(1)) : count!, type: 'bigint' }),
    };
  }
  if (EXTREMES[name] && value && !identifies(value)) {
    const typed = TAKES_CONDITION.test(name) ? asCondition(value, scope, functionCall) : withKnownType(value);
    return { parts: [part(EXTREMES[name], typed)], combine: ([extreme]) => ({ ...typed, expression: extreme! }) };
  }
  const number = numberInput(input, functionCall);
  if (name === 'avg')
    return { parts: [part('sum'), part('count')], combine: ([sum, count]) => meanOf(number, sum!, count!, scope) };
  return {
    parts: [part('sum')],
    combine: ([sum]) => ({ expression: sum!, type: sumType(number.type), unit: number.unit }),
  };
};

interface CallAggregates {
  readonly aggregates: Aggregate[];
  /** Gives each call's value. `read` gives the expression for each aggregate's column. */
  readonly values: (read: (one: Aggregate) => Expression) => Value[];
}

/** The aggregates of the plan that these calls need. Equal parts share one aggregate. */
export const aggregatesOfCalls = (scope: Scope, calls: readonly FuncCall[]): CallAggregates => {
  const decomposed = calls.map((one) => decompose(one, scope));
  const partsByJson = new Map(decomposed.flatMap(({ parts }) => parts).map((part) => [JSON.stringify(part), part]));
  const distinct = [...partsByJson.keys()];
  const named = (part: Part): Aggregate => {
    const index = distinct.indexOf(JSON.stringify(part));
    return { name: `_aggregate${scope.relation.depth}_${index}`, ...part };
  };
  return {
    aggregates: [...partsByJson.values()].map(named),
    values: (read) => decomposed.map(({ parts, combine }) => combine(parts.map((part) => read(named(part))))),
  };
};

interface GroupedRows extends CallAggregates {
  readonly relation: PersonRelation;
  /** The name of each key's column. */
  readonly keys: readonly string[];
}

const aggregatePerPerson = (
  scope: Scope,
  keys: readonly Expression[],
  calls: readonly FuncCall[],
  location: number | undefined,
  kept: readonly Aggregate[] = [],
): GroupedRows => {
  const { aggregates, values } = aggregatesOfCalls(scope, calls);
  return { ...aggregate(scope.relation, keys, [...aggregates, ...kept], location), aggregates, values };
};

/** Whether grouping by this value keeps people apart. A subject that may be NULL would not. */
export const separatesPeople = (value: Value, scope: Scope): boolean =>
  belongsToOnePerson(value) || (value.type === 'subject' && isAlwaysTrue(value.expression, scope.relation.facts));

/** Whether the value is left out of a person's group keys, as a subject or a constant is. */
const isFixed = ({ type, expression }: Value): boolean => type === 'subject' || expression.op === 'constant';

/** Whether the key is a subject that is NULL in some rows of a group and not in others, as after an outer join. */
export const dividesGroups = (key: Value, keys: readonly Value[], { relation }: Scope): boolean => {
  if (key.type !== 'subject' || isAlwaysTrue(key.expression, relation.facts)) return false;
  const others = expressionsOf(keys.filter(({ type }) => type !== 'subject'));
  if (columnsIn(key.expression).every((name) => isDecidedBy(others, name, relation))) return false;
  meetsFault('optionalSubjects');
  return true;
};

/** A column after GROUP BY, and the expression over the ungrouped rows that it holds. */
interface GroupColumn {
  readonly name: string;
  readonly value: Expression;
}

/** Undefined if the value may differ within a group. */
const afterGrouping = (value: Value, columns: readonly GroupColumn[], scope: Scope): Value | undefined => {
  if (value.type === 'subject') return separatesPeople(value, scope) ? { ...value, expression: TRUE } : undefined;
  if (isFixed(value)) return value;
  const found = columns.find((one) => keyOf(one.value) === keyOf(value.expression));
  return found && { ...value, expression: column(found.name) };
};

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
  const values = keys.map(({ value }) => value);
  const varying = keys.filter(({ value }) => !isFixed(value) || dividesGroups(value, values, scope));
  const expressions = varying.map(({ value }) => value.expression);
  const kept = dependent.map((value, i) => ({
    name: value.op === 'column' ? value.name : `_dependent${scope.relation.depth}_${i}`,
    fn: 'max' as const,
    value,
  }));
  const grouped = aggregatePerPerson(scope, expressions, calls, locationOf(varying[0]?.node ?? keys[0]?.node), kept);
  const keyColumns = expressions.map((value, i) => ({ name: grouped.keys[i]!, value }));
  const columns = [...keyColumns, ...kept];
  const results = grouped.values(({ name }) => column(name));
  const computedKeys = keys.filter(({ node }) => !('ColumnRef' in node));
  const byFingerprint = new Map(
    computedKeys.map(({ node, value }) => [fingerprint(node, scope.bindings), afterGrouping(value, columns, scope)]),
  );
  return {
    context: scope.context,
    relation: grouped.relation,
    bindings: scope.bindings.map((binding) => {
      // DISTINCT groups again, and the columns that GROUP BY dropped are no longer in the rows.
      const value = !binding.ungrouped && afterGrouping(binding.value, columns, scope);
      return value ? { ...binding, value } : { ...binding, ungrouped: true };
    }),
    computed: (node) => {
      const result = results[calls.indexOf(as('FuncCall', node)!)];
      if (result || byFingerprint.size === 0) return result;
      return byFingerprint.get(fingerprint(node, scope.bindings));
    },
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

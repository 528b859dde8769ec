/**
 * Translates each form in which SQL writes an operator: symbols, BETWEEN, IN, LIKE, IS DISTINCT
 * FROM and NULLIF. A form that gives undefined is left to `evaluate`, in which PostgreSQL computes
 * it for each possible value. The rules for types are in operators.ts.
 */
import type { A_Expr, Node } from 'libpg-query';
import { noteOf } from '@scs/protocol/core';
import type { Expression, FunctionName } from '@scs/protocol/sql';
import { as, binaryOperation, lastName, locationOf, nameNodes } from '../postgres/syntax-tree.ts';
import { evaluate, evaluateSql, isConstantNode } from './evaluate.ts';
import { listedItems, mayMatchNothing, warnOfTextOrder } from './listed-values.ts';
import { isOpenValue, freeTextPattern } from './free-text.ts';
import { warnOfTextDates } from './text-dates.ts';
import { valuesOf } from '../algebra/facts.ts';
import { Refusal } from '../refusal.ts';
import { translate, type Scope } from '../bind/scope.ts';
import {
  and,
  booleanValue,
  call,
  constant,
  constantIn,
  expressionsOf,
  FALSE,
  identifies,
  INSTANT,
  integer,
  isDay,
  isNumber,
  isWhole,
  isTrue,
  literal,
  misusedIdentity,
  not,
  or,
  planType,
  withKnownType,
  type Value,
} from '../algebra/value.ts';
import { arithmetic, compare, COMPARISONS, membership, unify } from './operators.ts';
import { warnOfDividedCounts } from './integer-division.ts';
import { meetsFault } from '../known-faults.ts';

const ARITHMETIC: Readonly<Record<string, FunctionName>> = {
  '+': 'add',
  '-': 'subtract',
  '*': 'multiply',
  '/': 'divide',
  '%': 'modulo',
};

/**
 * The right side of `left OPERATOR node`. Dashboards end a range of days with a time of day, which
 * is moved to the midnight that keeps the same days.
 */
const rightOperand = (left: Value, operator: string, node: Node, scope: Scope): Value => {
  const { postgres } = scope.context;
  const limit = translate(node, scope);
  const isLimit = isDay(left.type) && /^[<>]=?$/.test(operator) && isConstantNode(node, postgres);
  if (limit.type !== INSTANT || !isLimit) return limit;
  const day = `(${postgres.deparse(node)})::date`;
  return evaluateSql(operator === '<=' || operator === '>' ? day : `${day} + 1`, postgres, node)[0]!;
};

/**
 * Translates `time ± n * interval '1 month'` into one addMonths. The product can't be translated by
 * itself, because only a constant interval can have months.
 */
const movedByMonths = (time: Value, operator: string, node: Node, scope: Scope): Value | undefined => {
  const product = binaryOperation(node);
  const moves = (operator === '+' || operator === '-') && (isDay(time.type) || time.type === INSTANT);
  if (!moves || product?.operator !== '*' || isConstantNode(node, scope.context.postgres)) return undefined;
  const { left, right } = product;
  const [fixed, varying] = isConstantNode(left, scope.context.postgres) ? [left, right] : [right, left];
  const step = isConstantNode(fixed, scope.context.postgres) ? translate(fixed, scope) : undefined;
  if (!step?.months || constantIn(step.expression) !== '0') return undefined;
  const count = translate(varying, scope);
  if (valuesOf(count.expression, scope.relation.facts).type !== 'integer' || !isNumber(count.type)) return undefined;
  const months = call('multiply', count.expression, integer(operator === '+' ? step.months : -step.months));
  const type = time.type === 'date' ? 'timestamp' : time.type;
  return { expression: call('addMonths', time.expression, months), type, hasZone: time.hasZone };
};

const signed = (operator: string, value: Value): Value | undefined => {
  if (!isNumber(value.type)) return undefined;
  if (operator !== '-') return value;
  return { expression: call('negate', value.expression), type: value.type, unit: value.unit };
};

const isListedText = (value: Value, scope: Scope): boolean =>
  value.type === 'text' && !value.wasLiteral && !isOpenValue(value, scope);

/** Translates a comparison. Ordering a listed text against a literal is left to `evaluate`. */
const comparison = (operator: string, left: Value, right: Value, scope: Scope, at: Node): Value | undefined => {
  if (operator !== '=' && operator !== '<>') {
    const leftConstant = constantIn(left.expression);
    const rightConstant = constantIn(right.expression);
    warnOfTextOrder(left, [rightConstant], (column) => `${column} ${operator} ${rightConstant}`, scope);
    warnOfTextOrder(right, [leftConstant], (column) => `${leftConstant} ${operator} ${column}`, scope);
    const hasLiteral = [left, right].some(({ type, wasLiteral }) => type === 'unknown' || wasLiteral);
    if (hasLiteral && (isListedText(left, scope) || isListedText(right, scope))) {
      warnOfTextDates([left, right], scope);
      return undefined;
    }
  }
  return booleanValue(compare(operator, left, right, scope, at));
};

/** An operator that is written as a symbol, such as `+` or `<=`. */
const operation = (node: Node, { name, lexpr, rexpr }: A_Expr, scope: Scope): Value | undefined => {
  const operator = lastName(name);
  if (operator === '^' && lexpr) {
    const power = { funcname: nameNodes('power'), args: [lexpr, rexpr!], location: locationOf(node) ?? -1 };
    return translate({ FuncCall: power }, scope);
  }
  if (!Object.hasOwn(COMPARISONS, operator) && !Object.hasOwn(ARITHMETIC, operator)) return undefined;
  if (!lexpr) return signed(operator, translate(rexpr!, scope));
  const left = translate(lexpr, scope);
  const moved = movedByMonths(left, operator, rexpr!, scope);
  if (moved) return moved;
  const right = rightOperand(left, operator, rexpr!, scope);
  if (operator === '/') warnOfDividedCounts(left, right, scope);
  if (ARITHMETIC[operator]) return arithmetic(ARITHMETIC[operator], left, right, scope, node);
  return comparison(operator, left, right, scope, left.type === 'text' ? rexpr! : node);
};

const warnOfTextRange = (text: Value, kind: string, ends: readonly Node[], scope: Scope): void => {
  const limits = ends.map((end) => as('A_Const', end)?.sval?.sval);
  // For example, AEXPR_NOT_BETWEEN_SYM gives NOT BETWEEN SYMMETRIC.
  const words = kind.replace('AEXPR_', '').replace('SYM', 'SYMMETRIC').replaceAll('_', ' ');
  warnOfTextOrder(text, limits, (column) => `${column} ${words} ${limits.join(' AND ')}`, scope);
  const texts = limits.map((limit): Value => ({ expression: constant('text', limit ?? null), type: 'text' }));
  warnOfTextDates([text, ...texts], scope);
};

const between = (node: Node, { kind, lexpr, rexpr }: A_Expr, scope: Scope): Value | undefined => {
  const value = translate(lexpr!, scope);
  const ends = as('List', rexpr)!.items!;
  if (isListedText(value, scope)) {
    warnOfTextRange(value, kind!, ends, scope);
    return undefined;
  }
  const isSymmetric = kind!.endsWith('_SYM');
  const low = isSymmetric ? translate(ends[0]!, scope) : rightOperand(value, '>=', ends[0]!, scope);
  const high = isSymmetric ? translate(ends[1]!, scope) : rightOperand(value, '<=', ends[1]!, scope);
  const range = (from: Value, to: Value): Expression =>
    and(compare('>=', value, from, scope, node), compare('<=', value, to, scope, node));
  const inside = isSymmetric ? or(range(low, high), range(high, low)) : range(low, high);
  return booleanValue(kind!.includes('NOT') ? not(inside) : inside);
};

/** The elements of a constant array that is searched for the value. An array that is NULL acts as one NULL. */
const elementsOf = (array: Node, tested: Value, { context: { postgres } }: Scope): Value[] => {
  const written = `(${postgres.deparse(array)})`;
  const inTestedType = `${written}::${withKnownType(tested).type}[]`;
  // A cast would round the fractions or the times of an array that has its own type.
  const keepsType = !('A_Const' in array) && (isNumber(tested.type) || isDay(tested.type));
  const sql = keepsType ? written : inTestedType;
  const holds = (test: string): boolean => isTrue(evaluateSql(test, postgres, array)[0]!.expression);
  const isNull = holds(`${sql} IS NULL`);
  const elements = isNull ? [literal(null, 'unknown', array)] : evaluateSql(`unnest(${sql})`, postgres, array);
  const isFiner = ({ expression }: Value): boolean =>
    expression.op === 'constant' && expression.type === (isWhole(tested.type) ? 'decimal' : 'timestamp');
  if (isNull || (keepsType && elements.some(isFiner))) meetsFault('arrayTests');
  return elements;
};

/** IN, = ANY (array) and <> ALL (array). */
const inList = ({ kind, name, lexpr, rexpr }: A_Expr, scope: Scope): Value | undefined => {
  const isNegated = lastName(name) === '<>';
  if (kind !== 'AEXPR_IN' && lastName(name) !== (kind === 'AEXPR_OP_ANY' ? '=' : '<>')) return undefined;
  const nodes = as('List', rexpr)?.items ?? as('A_ArrayExpr', rexpr)?.elements;
  const { postgres } = scope.context;
  if (!nodes && !isConstantNode(rexpr!, postgres)) return undefined;
  const value = translate(lexpr!, scope);
  if (identifies(value)) throw misusedIdentity(value, lexpr!);
  const items = nodes?.map((item) => translate(item, scope)) ?? elementsOf(rexpr!, value, scope);
  // Not even a NULL is among no values.
  const hasNullAmongNone = items.length === 0 && valuesOf(value.expression, scope.relation.facts).nullable;
  if (hasNullAmongNone) meetsFault('arrayTests');
  const found = hasNullAmongNone ? FALSE : membership(value, items, scope, nodes ?? [rexpr!]);
  return booleanValue(isNegated ? not(found) : found);
};

const like = (node: Node, { name, rexpr }: A_Expr, scope: Scope): Value => {
  const value = evaluate(node, scope);
  const { expression } = value;
  const matchesNone = expression.op === 'in' && expression.list.length === 0 && expression.value.op === 'column';
  if (!matchesNone || lastName(name).startsWith('!')) return value;
  const advice = 'ILIKE ignores case, and kubectl symphony describe lists the values.';
  if (!mayMatchNothing(node, scope))
    throw new Refusal('SqlUnknownName', `No value matches this pattern. ${advice}`, rexpr);
  const text = `No value matches ${scope.context.postgres.deparse(node)}. ${advice}`;
  scope.context.warnings.push(noteOf('value-matches-nothing', text));
  return value;
};

const distinctFrom = (node: Node, { kind, lexpr, rexpr }: A_Expr, scope: Scope): Value => {
  const left = translate(lexpr!, scope);
  const right = translate(rexpr!, scope);
  const sides = expressionsOf(unify([left, right], scope, node));
  const isUnlisted = listedItems(left, [right], scope, [rexpr!]).length === 0 && left.type === 'text';
  const same = isUnlisted ? FALSE : call('same', ...sides);
  return booleanValue(kind === 'AEXPR_DISTINCT' ? not(same) : same);
};

/** PostgreSQL compares two whole numbers, or a date with a time, without a cast. So NULLIF keeps its first type there. */
const keepsOwnType = (given: Value, widened: Value): boolean => {
  const needsNoCast = given.type === 'date' || (isWhole(given.type) && isWhole(widened.type));
  if (!needsNoCast || given.type === widened.type) return false;
  meetsFault('nullIfTypes');
  return true;
};

const nullIf = (node: Node, { lexpr, rexpr }: A_Expr, scope: Scope): Value => {
  const given = translate(lexpr!, scope);
  const [left, right] = unify([given, translate(rexpr!, scope)], scope, node) as [Value, Value];
  // People write NULLIF(x, 0) out of habit. If x's listed values lack 0, no test is needed.
  const isNeverZero = isNumber(left.type) && left.source?.values?.includes('0') === false;
  if (constantIn(right.expression) === '0' && isNeverZero) return left;
  const isEqual = compare('=', left, right, scope, node);
  const kept = keepsOwnType(given, left) ? given : left;
  return { ...kept, expression: call('case', isEqual, constant(planType(kept.type), null), kept.expression) };
};

/** Translates an operator that a plan has itself. Undefined leaves it to `evaluate`. */
const nativeOperator = (node: Node, expression: A_Expr, scope: Scope): Value | undefined => {
  switch (expression.kind) {
    case 'AEXPR_OP':
      return operation(node, expression, scope);
    case 'AEXPR_IN':
    case 'AEXPR_OP_ANY':
    case 'AEXPR_OP_ALL':
      return inList(expression, scope);
    case 'AEXPR_LIKE':
    case 'AEXPR_ILIKE':
      return like(node, expression, scope);
    case 'AEXPR_DISTINCT':
    case 'AEXPR_NOT_DISTINCT':
      return distinctFrom(node, expression, scope);
    case 'AEXPR_NULLIF':
      return nullIf(node, expression, scope);
    default:
      return expression.kind?.includes('BETWEEN') ? between(node, expression, scope) : undefined;
  }
};

export const translateOperator = (node: Node, expression: A_Expr, scope: Scope): Value =>
  freeTextPattern(expression, scope) ?? nativeOperator(node, expression, scope) ?? evaluate(node, scope);

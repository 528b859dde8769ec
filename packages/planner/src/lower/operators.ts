/** Comparisons and arithmetic of the person's part, with PostgreSQL's rules for types. */
import type { A_Expr, Node } from 'libpg-query';
import { noteOf, quoteLiteral } from '@scs/protocol/core';
import { parseDay, type Expression, type FunctionName } from '@scs/protocol/sql';
import { as, binaryOperation, lastName, locationOf, nameNodes } from '../postgres/syntax-tree.ts';
import { evaluate, evaluateSql, isConstantNode } from './evaluate.ts';
import { asNumberText, listedItems, warnOfTextOrder } from './listed-values.ts';
import { isOpenValue, freeTextPattern } from './free-text.ts';
import { READ_AS_DATE, warnOfTextDates } from './text-dates.ts';
import { valuesOf } from '../algebra/facts.ts';
import { Refusal } from '../refusal.ts';
import { aboutColumn, translate, type Scope } from '../bind/scope.ts';
import {
  and,
  booleanValue,
  call,
  constant,
  constantIn,
  DURATION,
  expressionsOf,
  identifies,
  INSTANT,
  integer,
  isDay,
  isInterval,
  isNumber,
  isWhole,
  literal,
  misusedIdentity,
  not,
  or,
  planType,
  widerType,
  type SqlType,
  type Value,
} from '../algebra/value.ts';
import { intervalArithmetic, isTimed, isZoned, timeArithmetic, timed, withoutMonths } from './timestamps.ts';

const COMPARISONS: Readonly<Record<string, FunctionName>> = {
  '=': 'eq',
  '<>': 'ne',
  '<': 'lt',
  '<=': 'le',
  '>': 'gt',
  '>=': 'ge',
};
const ARITHMETIC: Readonly<Record<string, FunctionName>> = {
  '+': 'add',
  '-': 'subtract',
  '*': 'multiply',
  '/': 'divide',
  '%': 'modulo',
};

/** Gives a literal the type that its place asks for. */
export const coerce = (value: Value, type: SqlType, scope: Scope, at: object): Value => {
  if (value.type !== 'unknown') return type === INSTANT || type === DURATION ? timed(value) : { ...value, type };
  const text = constantIn(value.expression);
  if (typeof text !== 'string') return literal(null, type, at);
  if (type === 'text' || (isDay(type) && parseDay(text) !== undefined)) return literal(text, type, at);
  if ((isDay(type) || type === INSTANT) && /now|today|tomorrow|yesterday/i.test(text))
    throw new Refusal('SqlUnsupported', "Write current_date, or a day such as '2017-01-31'.", at);
  return evaluateSql(`${quoteLiteral(text)}::${type}`, scope.context.postgres, at)[0]!;
};

const mismatchHint = (values: readonly Value[]): string => {
  const has = (is: (type: SqlType) => boolean): boolean => values.some(({ type }) => is(type));
  const { source } = values.find(({ type }) => type === 'text') ?? {};
  const [first] = source?.values ?? [];
  if (source && first !== undefined && has(isNumber))
    return source.values?.every((text) => /^-?\d+$/.test(text))
      ? `${source.name} holds digits as text, where '10' comes before '9'. Write ${asNumberText(source)}.`
      : `Write a text in single quotes, such as ${source.name} = ${quoteLiteral(first)}.`;
  if (has((type) => type === 'text') && has((type) => isDay(type) || type === INSTANT))
    return `${source?.name ?? 'One side'} is text. ${READ_AS_DATE}`;
  if (has((type) => type === 'text')) return "Write a text in single quotes, such as '1'.";
  if (!has(isNumber)) return 'Cast one of them.';
  if (has((type) => isDay(type) || type === INSTANT)) return "Write a day in single quotes, such as '2017-01-31'.";
  if (has(isInterval)) return "Write an interval, such as interval '2 days'.";
  return has((type) => type === 'boolean')
    ? 'Write true or false, or cast the boolean with ::int.'
    : 'Cast one of them.';
};

/** Converts the values to their common type. */
export const unify = (values: readonly Value[], scope: Scope, at: object): Value[] => {
  const identity = values.find(identifies);
  if (identity) throw misusedIdentity(identity, at);
  const common = values.reduce<SqlType>((type, value) => {
    const wider = widerType(type, value.type);
    if (wider && !value.months) return wider;
    if (wider)
      throw new Refusal(
        'SqlUnsupported',
        'Months differ in length. Add the interval to a date, and compare the dates.',
        at,
      );
    const types = `${type} and ${value.type}`.replaceAll('(6)', '');
    throw new Refusal('SqlInvalid', `The types ${types} don't go together. ${mismatchHint(values)}`, at);
  }, 'unknown');
  const ofLiterals = values.some(isZoned) ? 'timestamptz' : common === 'unknown' ? 'text' : common;
  const coerced = values.map((value) => coerce(value, value.type === 'unknown' ? ofLiterals : common, scope, at));
  // Only a literal's text shows whether it has a time of day, or months.
  const differ = coerced.some(({ type, months }) => type !== coerced[0]!.type || months);
  return differ ? unify(coerced, scope, at) : coerced;
};

export const condition = (node: Node, scope: Scope): Expression => {
  const value = translate(node, scope);
  if (value.type === 'boolean' || value.type === 'unknown') return coerce(value, 'boolean', scope, node).expression;
  throw new Refusal(
    'SqlInvalid',
    `A condition is needed here, and this has the type ${value.type}. Compare it with a value.`,
    node,
  );
};

/**
 * Codes that look like numbers may be stored as text, and are then matched by their digits.
 */
const asCode = (item: Value, tested: Value, scope: Scope): Value => {
  const digits = isWhole(item.type) && tested.type === 'text' ? constantIn(item.expression) : undefined;
  if (typeof digits !== 'string') return item;
  const code: Value = { expression: constant('text', digits), type: 'text' };
  if (tested.source?.values?.every((text) => /^(0|-?[1-9]\d*)$/.test(text))) return code;
  if (!isOpenValue(tested, scope)) return item;
  scope.context.warnings.push(
    noteOf(
      'number-compared-with-text',
      `${tested.source?.name ?? 'A compared value'} is text, so a number such as 7 matches '7', and not '007' or '7.0'.`,
      aboutColumn(tested.source),
    ),
  );
  return code;
};

/** `value IN (items)`. `places` has the node of each item. */
export const membership = (
  value: Value,
  items: readonly Value[],
  scope: Scope,
  places: readonly object[],
): Expression => {
  const unified = unify([value, ...items.map((item) => asCode(item, value, scope))], scope, places[0]!);
  const tested = unified[0]!.expression;
  const candidates = listedItems(value, unified.slice(1), scope, places).map(({ expression }) => expression);
  if (value.isVault)
    for (const name of candidates.map(constantIn))
      if (typeof name === 'string') scope.context.report.matching?.namedVaults.add(name);
  const { type } = valuesOf(tested, scope.relation.facts);
  const isListed = (item: Expression): boolean => item.op === 'constant' && item.value !== null && item.type === type;
  const list = [...new Set(candidates.filter(isListed).map((item) => constantIn(item)!))].toSorted((a, b) =>
    a < b ? -1 : 1,
  );
  const others = candidates.filter((item) => !isListed(item)).map((item) => call('eq', tested, item));
  return or(...(list.length > 0 || others.length === 0 ? [{ op: 'in', value: tested, list } as const] : []), ...others);
};

export const compare = (operator: string, left: Value, right: Value, scope: Scope, at: object): Expression => {
  if (operator === '=' && left.type === 'subject' && right.type === 'subject')
    return and(left.expression, right.expression);
  const [variable, fixed] = left.expression.op === 'constant' ? [right, left] : [left, right];
  const mayBeUnlisted = variable.type === 'text' || (variable.source?.values && scope.context.preliminary?.mayBeBiased);
  if ((operator === '=' || operator === '<>') && mayBeUnlisted && fixed.expression.op === 'constant') {
    const equal = membership(variable, [fixed], scope, [at]);
    return operator === '=' ? equal : not(equal);
  }
  if (operator !== '=' && operator !== '<>') warnOfTextDates([left, right], scope);
  const asIntervalBeside = (value: Value, { type }: Value): Value =>
    value.type === 'unknown' && isInterval(type) ? coerce(value, type, scope, at) : value;
  const sides = [asIntervalBeside(left, right), asIntervalBeside(right, left)];
  if (sides.some(({ months }) => months))
    scope.context.warnings.push(
      noteOf(
        'month-of-thirty-days',
        "In a comparison of intervals, a month has 30 days and a year 360, as in PostgreSQL. For the calendar's, write later < earlier + interval '1 year'.",
      ),
    );
  return call(COMPARISONS[operator]!, ...expressionsOf(unify(sides.map(withoutMonths), scope, at)));
};

const dayArithmetic = (op: FunctionName, day: Value, other: Value): Value | undefined => {
  if (op !== 'add' && op !== 'subtract') return undefined;
  const expression = call(op, day.expression, other.expression);
  if (isWhole(other.type) && day.type === 'date') return { expression, type: 'date' };
  if (isDay(other.type) && op === 'subtract')
    return { expression, type: day.type === 'date' && other.type === 'date' ? 'integer' : 'interval', unit: 'days' };
  if (other.type !== 'interval') return undefined;
  const moved = other.months
    ? call('addMonths', day.expression, integer(op === 'add' ? other.months : -other.months))
    : day.expression;
  return {
    expression: constantIn(other.expression) === '0' ? moved : call(op, moved, other.expression),
    type: day.type === 'date' ? 'timestamp' : day.type,
  };
};

/** Undefined if the plan has no such operator for these types. */
export const arithmetic = (
  op: FunctionName,
  left: Value,
  right: Value,
  scope: Scope,
  at: object,
): Value | undefined => {
  const types = [left.type, right.type];
  if (op === 'subtract' && types.includes('unknown') && (types.some(isDay) || types.includes(INSTANT))) {
    const [later, earlier] = unify([left, right], scope, at);
    return arithmetic(op, later!, earlier!, scope, at);
  }
  if (left.type === INSTANT && right.type === 'unknown')
    return timeArithmetic(op, left, coerce(right, DURATION, scope, at));
  const ofIntervals = intervalArithmetic(op, left, right);
  if (ofIntervals) return ofIntervals;
  if (isTimed(left) || isTimed(right)) return timeArithmetic(op, left, right);
  if (isDay(left.type)) return dayArithmetic(op, left, right);
  if (isDay(right.type)) return op === 'add' ? dayArithmetic(op, right, left) : undefined;
  if (![left, right].every(({ type }) => isNumber(type) || type === 'unknown')) return undefined;
  const [a, b] = unify([left, right], scope, at) as [Value, Value];
  const dividend = op === 'divide' && !isWhole(a.type) ? call('toDecimal', a.expression) : a.expression;
  const keepsUnit = (op === 'add' || op === 'subtract') && (a.unit === b.unit || b.expression.op === 'constant');
  return { expression: call(op, dividend, b.expression), type: a.type, unit: keepsUnit ? a.unit : undefined };
};

/**
 * The right side of `left OPERATOR node`. Dashboards end a range of days with a time of day, which
 * is moved to the midnight that keeps the same days.
 */
const limitOf = (left: Value, operator: string, node: Node, scope: Scope): Value => {
  const { postgres } = scope.context;
  const limit = translate(node, scope);
  const isLimit = isDay(left.type) && /^[<>]=?$/.test(operator) && isConstantNode(node, postgres);
  if (limit.type !== INSTANT || !isLimit) return limit;
  const day = `(${postgres.deparse(node)})::date`;
  return evaluateSql(operator === '<=' || operator === '>' ? day : `${day} + 1`, postgres, node)[0]!;
};

/** `time + n * interval '1 month'`. Only a constant interval has months, so it is one step. */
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

const operation = (node: Node, { name, lexpr, rexpr }: A_Expr, scope: Scope): Value | undefined => {
  const operator = lastName(name);
  if (operator === '^' && lexpr)
    return translate(
      { FuncCall: { funcname: nameNodes('power'), args: [lexpr, rexpr!], location: locationOf(node) ?? -1 } },
      scope,
    );
  if (!Object.hasOwn(COMPARISONS, operator) && !Object.hasOwn(ARITHMETIC, operator)) return undefined;
  if (!lexpr) {
    const right = translate(rexpr!, scope);
    if (!isNumber(right.type)) return undefined;
    return operator === '-'
      ? { expression: call('negate', right.expression), type: right.type, unit: right.unit }
      : right;
  }
  const left = translate(lexpr, scope);
  const moved = movedByMonths(left, operator, rexpr!, scope);
  if (moved) return moved;
  const right = limitOf(left, operator, rexpr!, scope);
  if (ARITHMETIC[operator]) return arithmetic(ARITHMETIC[operator], left, right, scope, node);
  const orders = operator !== '=' && operator !== '<>';
  if (orders) {
    const before = constantIn(left.expression);
    const after = constantIn(right.expression);
    warnOfTextOrder(left, [after], (column) => `${column} ${operator} ${after}`, scope);
    warnOfTextOrder(right, [before], (column) => `${before} ${operator} ${column}`, scope);
  }
  const ordersText =
    orders &&
    [left, right].some(({ type }) => type === 'unknown') &&
    [left, right].some((value) => value.type === 'text' && !isOpenValue(value, scope));
  if (ordersText) warnOfTextDates([left, right], scope);
  return ordersText
    ? undefined
    : booleanValue(compare(operator, left, right, scope, left.type === 'text' ? rexpr! : node));
};

const between = (node: Node, { kind, lexpr, rexpr }: A_Expr, scope: Scope): Value | undefined => {
  const value = translate(lexpr!, scope);
  if (value.type === 'text' && !isOpenValue(value, scope)) {
    const limits = as('List', rexpr)!.items!.map((item) => as('A_Const', item)?.sval?.sval);
    const words = kind!.replace('AEXPR_', '').replace('SYM', 'SYMMETRIC').replaceAll('_', ' ');
    warnOfTextOrder(value, limits, (column) => `${column} ${words} ${limits.join(' AND ')}`, scope);
    const texts = limits.map((limit): Value => ({ expression: constant('text', limit ?? null), type: 'text' }));
    warnOfTextDates([value, ...texts], scope);
    return undefined;
  }
  const [low, high] = as('List', rexpr)!.items!.map((item, i) =>
    kind!.endsWith('_SYM') ? translate(item, scope) : limitOf(value, i === 0 ? '>=' : '<=', item, scope),
  ) as [Value, Value];
  const range = (from: Value, to: Value): Expression =>
    and(compare('>=', value, from, scope, node), compare('<=', value, to, scope, node));
  const inside = kind!.endsWith('_SYM') ? or(range(low, high), range(high, low)) : range(low, high);
  return booleanValue(kind!.includes('NOT') ? not(inside) : inside);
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
  const items =
    nodes?.map((item) => translate(item, scope)) ??
    evaluateSql(`unnest((${postgres.deparse(rexpr!)})::${value.type}[])`, postgres, rexpr!);
  const found = membership(value, items, scope, nodes ?? [rexpr!]);
  return booleanValue(isNegated ? not(found) : found);
};

const like = (node: Node, { name, rexpr }: A_Expr, scope: Scope): Value => {
  const value = evaluate(node, scope);
  const { expression } = value;
  const matchesNone = expression.op === 'in' && expression.list.length === 0 && expression.value.op === 'column';
  if (!matchesNone || lastName(name).startsWith('!')) return value;
  throw new Refusal(
    'SqlUnknownName',
    'No value matches this pattern. ILIKE ignores case, and kubectl symphony describe lists the values.',
    rexpr,
  );
};

/** Translates an operator that a plan has itself. Undefined leaves it to `evaluate`. */
const nativeOperator = (node: Node, expression: A_Expr, scope: Scope): Value | undefined => {
  const operands = (): Value[] => [translate(expression.lexpr!, scope), translate(expression.rexpr!, scope)];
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
    case 'AEXPR_NOT_DISTINCT': {
      const [left, right] = operands() as [Value, Value];
      listedItems(left, [right], scope, [expression.rexpr!]);
      const same = call('same', ...unify([left, right], scope, node).map((value) => value.expression));
      return booleanValue(expression.kind === 'AEXPR_DISTINCT' ? not(same) : same);
    }
    case 'AEXPR_NULLIF': {
      const [left, right] = unify(operands(), scope, node) as [Value, Value];
      // A divisor is guarded against zero out of habit, also if its list of numbers has none.
      if (constantIn(right.expression) === '0' && isNumber(left.type) && left.source?.values?.includes('0') === false)
        return left;
      const isEqual = compare('=', left, right, scope, node);
      return { ...left, expression: call('case', isEqual, constant(planType(left.type), null), left.expression) };
    }
    default:
      return expression.kind?.includes('BETWEEN') ? between(node, expression, scope) : undefined;
  }
};

export const translateOperator = (node: Node, expression: A_Expr, scope: Scope): Value =>
  freeTextPattern(expression, scope) ?? nativeOperator(node, expression, scope) ?? evaluate(node, scope);

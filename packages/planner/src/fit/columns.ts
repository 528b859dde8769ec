/** Turns the columns of a statement into the integers that a fit reads, or refuses them. */
import { nearestName, quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import {
  MAX_CURVES,
  MAX_FEATURES,
  MAX_TIME_STEPS,
  RANGE_PARTS,
  STEP_PARTS,
  stepsOf,
  type FitColumn,
} from '@scs/protocol/plan';
import type { Expression } from '@scs/protocol/sql';
import { minus } from '../algebra/declared-ranges.ts';
import { pointsOf, toConstant, type Point } from '../algebra/value-set.ts';
import { and, call, constant, decimalText, integer, isNumber, literal, not } from '../algebra/value.ts';
import type { PlannedRows, RowColumn } from '../plan-rows.ts';

export interface EncodedColumn {
  readonly description: FitColumn;
  readonly integers: readonly Expression[];
}

/**
 * Finds a selected column by an option's value. SQL writes a name in lower case unless it is
 * quoted, and an option has no quotes.
 */
export const named = ({ columns, refusal }: PlannedRows, name = ''): RowColumn => {
  const found = columns.find((one) => one.name === name) ?? columns.find((one) => one.name === name.toLowerCase());
  if (found) return found;
  const names = columns.map((one) => one.name);
  const nearest = nearestName(name, names);
  const hint = nearest ? `Did you mean ${nearest}?` : `It selects ${['subject', ...names].join(', ')}.`;
  throw refusal('SqlUnknownName', `The statement selects no column ${name}. ${hint}`);
};

const MIN_RANGE_WIDTH = 0.001;
const MAX_RANGE_WIDTH = 1e9;

const number = (value: number): Expression => literal(decimalText(value), 'numeric', {}).expression;
export const flag = (condition: Expression): Expression => call('case', condition, integer(1), integer(0));

const equals = ({ expression, values: { type } }: RowColumn, point: Point): Expression => {
  if (type === 'boolean') return point ? expression : not(expression);
  return { op: 'in', value: expression, list: [toConstant(type, point)] };
};

const checkVaries = ({ name, values, refusal }: RowColumn): void => {
  if (pointsOf(values, 1) || values.low >= values.high)
    throw refusal('SqlInvalid', `${name} has one value for everybody here. Widen WHERE, or choose another column.`);
};

const listOf = (column: RowColumn, most: number): { points: readonly Point[]; description: FitColumn } => {
  const { name, values, refusal } = column;
  checkVaries(column);
  const points = pointsOf(values, most);
  if (!points) {
    const advice =
      column.type === 'text'
        ? `Name some with WHERE ${name} IN (...), or merge them with CASE.`
        : `Select a condition, such as ${name} > ..., or make bands with CASE.`;
    const isFree = column.type === 'text' && !values.points;
    const message = `${name} ${isFree ? 'is free text, without a list of its' : `has more than ${most}`} values. ${advice}`;
    throw refusal(values.points ? 'SqlTooManyCells' : 'SqlCellsUnknown', message);
  }
  return { points, description: { name, values: points.map((point) => String(toConstant(values.type, point))) } };
};

const checkNumber = ({ name, type, refusal }: RowColumn): void => {
  if (isNumber(type)) return;
  const day = type === 'date' ? name : `${name}::date`;
  const example = type === 'text' ? `${name} = '...'` : `the days since a start: ${day} - DATE '2020-01-01'`;
  throw refusal('SqlUnsupported', `${name} is of type ${type}. Compute a number from it, such as ${example}.`);
};

/** Scales a number's range to the integers from 0 to RANGE_PARTS. */
export const numberColumn = (column: RowColumn): EncodedColumn => {
  const { name, expression, values, refusal } = column;
  checkNumber(column);
  checkVaries(column);
  const width = values.high - values.low;
  if (width === Infinity) {
    const floored = Number.isFinite(values.low) ? '...' : 'greatest(..., 0)';
    const capped = Number.isFinite(values.high) ? floored : `least(${floored}, 100)`;
    const message = `${name} has no range, and the noise must hide its largest value. Write ${values.nullable ? `CASE WHEN ... IS NOT NULL THEN ${capped} END` : capped} AS ${name}, with limits that few people exceed, or give the column a range in its table. Within Vaults, --clip finds such limits.`;
    throw refusal('SqlUnsupported', message);
  }
  if (width < MIN_RANGE_WIDTH || width > MAX_RANGE_WIDTH)
    throw refusal('SqlUnsupported', `The range of ${name} must be from 0.001 to a billion wide. Change its unit.`);
  return {
    description: { name, low: decimalText(values.low), high: decimalText(values.high) },
    integers: [call('round', call('multiply', minus(expression, values.low), number(RANGE_PARTS / width)))],
  };
};

/** Returns the indices of the values, with that of the reference in front. Throws SqlError. */
export const referenceFirst = (
  { name, refusal }: Pick<RowColumn, 'name' | 'refusal'>,
  values: readonly string[],
  reference = values[0]!,
): number[] => {
  const first = values.indexOf(values.includes(reference) ? reference : reference.toLowerCase());
  if (first < 0)
    throw refusal('SqlInvalid', `${name} has no value ${reference} to compare with. It has ${values.join(', ')}.`);
  return [first, ...values.keys().filter((i) => i !== first)];
};

/** One indicator for each value but the reference. */
export const categoryColumn = (column: RowColumn, reference?: string): EncodedColumn => {
  const { points, description } = listOf(column, MAX_FEATURES + 1);
  const order = referenceFirst(column, description.values!, reference);
  return {
    description: { ...description, values: order.map((i) => description.values![i]!) },
    integers: order.slice(1).map((i) => flag(equals(column, points[i]!))),
  };
};

export const featureColumn = (column: RowColumn): EncodedColumn =>
  column.type === 'text' || column.type === 'boolean' || column.source?.values
    ? categoryColumn(column)
    : numberColumn(column);

/** A Poisson model's label or exposure. Its range begins at zero, which keeps its ratios. */
export const amountColumn = (column: RowColumn): EncodedColumn => {
  const { name, values, refusal } = column;
  checkNumber(column);
  if (values.low < 0)
    throw refusal(
      'SqlInvalid',
      `${name} can be negative, which a Poisson model rules out. Leave such people out with WHERE ... >= 0.`,
    );
  return numberColumn({ ...column, values: { ...values, low: 0 } });
};

export const countColumn = (column: RowColumn): EncodedColumn => {
  if (column.type === 'boolean') return binaryColumn(column);
  const amount = amountColumn(column);
  const isWhole = column.values.type === 'integer' && column.values.high <= RANGE_PARTS;
  return isWhole ? { description: { ...amount.description, whole: true }, integers: [column.expression] } : amount;
};

/**
 * Suggests a comparison that makes the column a condition. A list may have its "yes" in any place,
 * and a comparison with its "no" would turn every sign.
 */
const exampleComparison = ({ type, values: { points = [], low } }: RowColumn): string => {
  if (type !== 'text') return isNumber(type) && low <= 0 ? '> 0' : '> ...';
  const texts = points.map(String);
  return `= ${quoteLiteral(texts.find((text) => /^(y|yes|true)$/i.test(text)) ?? texts.at(-1) ?? '...')}`;
};

/** A boolean, or a number that is 0 or 1. */
const conditionOf = (column: RowColumn): Expression => {
  const { name, type, values, refusal } = column;
  const isZeroOrOne = pointsOf(values, 2)?.every((point) => point === 0 || point === 1);
  if (type === 'boolean' || isZeroOrOne) return equals(column, 1);
  // A label's name may be a reserved word, such as default.
  const quoted = quoteIdentifier(name);
  throw refusal(
    'SqlInvalid',
    `${name} must be true or false. Select a condition, such as ${quoted} ${exampleComparison(column)} AS ${quoted}.`,
  );
};

const yesOrNo = (name: string, condition: Expression): EncodedColumn => ({
  description: { name, values: ['false', 'true'] },
  integers: [flag(condition)],
});

export const binaryColumn = (column: RowColumn): EncodedColumn => {
  checkVaries(column);
  return yesOrNo(column.name, conditionOf(column));
};

/** Encodes a value as its index in the column's list. */
export const groupColumn = (column: RowColumn): EncodedColumn => {
  const { points, description } = listOf(column, MAX_CURVES);
  const cases = points.slice(1).flatMap((point, i) => [equals(column, point), integer(i + 1)]);
  return { description, integers: [call('case', ...cases, integer(0))] };
};

/** The shortest round step that reaches `end`. Each divides `STEP_PARTS` into an exact decimal. */
const stepFor = (end: number, isWhole: boolean): number => {
  const power = 10 ** Math.floor(Math.log10(end / MAX_TIME_STEPS));
  const steps = [1, 2, 2.5, 5, 10].map((digits) => Number(decimalText(digits * power)));
  return steps.find((step) => step * MAX_TIME_STEPS >= end && (!isWhole || Number.isInteger(step))) ?? 1;
};

/**
 * Encodes a survival time and its event. A person whose time lies beyond the curves' end is
 * censored there.
 */
export const timeColumns = (time: RowColumn, event: RowColumn, until = Infinity): [EncodedColumn, EncodedColumn] => {
  const { name, expression, values, refusal } = time;
  checkNumber(time);
  const end = Math.min(values.high, until);
  if (end < MIN_RANGE_WIDTH)
    throw refusal('SqlInvalid', `${name} is never above zero. Subtract the start from the end, and not the reverse.`);
  if (end > MAX_RANGE_WIDTH)
    throw refusal('SqlUnsupported', `${name} has no range. Say with --until where the follow-up ends.`);
  if (event.values.high === 0) throw event.refusal('SqlInvalid', `${event.name} is never true here. Widen WHERE.`);
  const whole = values.type === 'integer';
  const step = stepFor(end, whole);
  const description = { name, low: '0', high: decimalText(end), step: decimalText(step), whole };
  const parts = call(
    'case',
    call('lt', expression, integer(0)),
    integer(-1),
    call('ge', expression, number(end)),
    integer(stepsOf(description) * STEP_PARTS),
    call('ceil', call('multiply', expression, constant('decimal', decimalText(STEP_PARTS / step)))),
  );
  return [
    { description, integers: [call('add', parts, integer(1))] },
    yesOrNo(event.name, and(conditionOf(event), call('le', expression, number(end)))),
  ];
};

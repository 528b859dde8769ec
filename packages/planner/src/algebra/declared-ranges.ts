/**
 * Uses the ranges that a catalogue declares (docs/design/intervals.md, "Declared ranges"). Noise grows with the most
 * that one person adds, so a value in [0, 100] is added up as x - 50, which is called centring. If a range is wide,
 * most values may lie far below its end, and it pays to search for a smaller bound.
 */
import type { Expression } from '@scs/protocol/sql';
import { centringOf, type Centring, type ValueRange } from '../formats/centring.ts';
import { valuesOf } from './facts.ts';
import type { PersonRelation } from './relation.ts';
import type { ValueSet } from './value-set.ts';
import { call, constant, decimalText, literal, operandsOf, type Value } from './value.ts';

/**
 * A range is wide if its largest magnitude is at least this many times its smallest, which counts
 * as 1 or more. In the sql-studies benchmark, means over the flchain data have the same error with
 * a factor of 4, and 2.5 to 5 times as much with 64.
 */
export const WIDE_RANGE = 16;

/** A wider range is ignored. Half of this width, squared, is the largest number of a plan. */
const MAX_WIDTH = 2e9;

const hasRange = ({ type, low, high }: ValueSet): boolean =>
  (type === 'integer' || type === 'decimal') && low < high && high - low <= MAX_WIDTH;

const declaresRanges = ({ inputs, facts }: PersonRelation): boolean =>
  inputs.length === 0 ? [...facts.values()].some(hasRange) : inputs.some(declaresRanges);

/**
 * Whether the set is bounded, and a scanned table declares a range. Sums over tables without a
 * declared range stay uncentred, so that their stored answers still match.
 */
export const isDeclaredRange = (set: ValueSet, relation: PersonRelation): boolean =>
  hasRange(set) && declaresRanges(relation);

/** Whether the user has written `least`. The one that `keptInRange` writes does not count. */
const hasOwnLimit = (of: Expression): boolean => {
  const isKeptInRange = of.op === 'case' && of.args[0]?.op === 'isNull';
  return of.op === 'least' || (!isKeptInRange && operandsOf(of).some(hasOwnLimit));
};

/**
 * Whether the user has subtracted a middle. In [0, 100], sum(x - 50) hashes like the centred sum
 * behind avg(x). But its 50 is part of the question, and must not move with a smaller bound.
 */
const isCentredByHand = (of: Expression, { low, high }: ValueSet): boolean => {
  if (of.op !== 'subtract') return false;
  const [minuend, subtrahend] = of.args;
  const isAroundZero = low === -high;
  return subtrahend!.op === 'constant' && (isAroundZero || minuend!.op === 'multiply');
};

/**
 * Whether most values may lie far below the range's end, so that a smaller bound is worth searching
 * for. A range that the user has limited or centred by hand is taken as it is.
 */
export const isWideRange = (of: Expression, set: ValueSet, relation: PersonRelation): boolean => {
  if (!isDeclaredRange(set, relation)) return false;
  const largestMagnitude = Math.max(-set.low, set.high);
  const smallestMagnitude = Math.max(1, set.low, -set.high);
  return largestMagnitude >= WIDE_RANGE * smallestMagnitude && !hasOwnLimit(of) && !isCentredByHand(of, set);
};

const numberOf = (number: number): Expression => literal(decimalText(number), 'numeric', {}).expression;

/** A person's mean of some values, written so that it is known to lie in their declared range. */
export const keptInRange = (mean: Expression, of: Expression, relation: PersonRelation): Expression => {
  const set = valuesOf(of, relation.facts);
  if (!isDeclaredRange(set, relation)) return mean;
  const clamped = call('least', call('greatest', mean, numberOf(set.low)), numberOf(set.high));
  return call('case', call('isNull', mean), constant('decimal', null), clamped);
};

export const minus = (expression: Expression, number: number): Expression =>
  number === 0 ? expression : call('subtract', expression, numberOf(number));

export const minusText = (text: string, number: number): string =>
  number === 0 ? text : `${text} ${number < 0 ? '+' : '-'} ${decimalText(Math.abs(number))}`;

/** An argument of a statistic. It has a range if it is to be centred. */
export interface Factor {
  readonly value: Value;
  readonly text: string;
  readonly range: ValueRange | undefined;
}

export interface CentredFactor extends Omit<Factor, 'range'> {
  /** The text as it stands in a product. */
  readonly operand: string;
  readonly centring?: Centring;
}

export const centred = ({ value, text, range }: Factor): CentredFactor => {
  if (!range) return { value, text, operand: text };
  const centring = centringOf(range);
  const moved = minusText(text, centring.middle);
  const expression = minus(value.expression, centring.middle);
  return { value: { ...value, expression }, text: moved, operand: `(${moved})`, centring };
};

/**
 * Arithmetic on integers and decimals that saturates, and gives NULL for a division by zero.
 *
 * The functions build code without branches. A number's `low` and `high` are its public range,
 * `words` are its one or two 64-bit words, and `known` is 0 for NULL.
 */
import { DECIMAL_ONE, MAX_MAGNITUDE } from '@scs/protocol/sql';
import { double, resized, toDouble, word } from '../kernel/for-operators.ts';
import { quotient, remainder, roundedQuotient } from './division.ts';
import { saturated, type Value } from './values.ts';
import {
  all,
  choose,
  flag,
  isEqual,
  isLess,
  literal,
  magnitude,
  minus,
  multiplyIntegers,
  negatedIf,
  not,
  plus,
  times,
  whole,
  ZERO,
  type Whole,
} from './whole.ts';

/** The decimal 1. A decimal is a whole number of billionths. */
const ONE = literal(DECIMAL_ONE);
/** A product of this magnitude fits into two words. */
const MAX_PRODUCT = 2n ** 126n;

export const toDecimal = (value: Value): Value =>
  value.type === 'decimal' ? value : saturated('decimal', times(value, ONE), value.known);

/**
 * Multiplies without overflow. The product is exact if its magnitude is at most `limit`. Otherwise
 * the result has the right sign and a magnitude of at least `limit`, so it saturates alike.
 */
const productUpTo = (a: Whole, b: Whole, limit: bigint): Whole => {
  if (magnitude(a) * magnitude(b) <= MAX_PRODUCT) return times(a, b);
  // The exact product could overflow, so a double says whether it is needed. The factors 2 and 3
  // leave room for that double's rounding.
  const estimate = double.multiply(toDouble(a.words), toDouble(b.words));
  const isBeyond = double.isLess(double.of(Number(2n * limit)), double.abs(estimate));
  const exact = whole(multiplyIntegers(resized(a.words, 2), resized(b.words, 2)), {
    low: -3n * limit,
    high: 3n * limit,
  });
  const signedLimit = negatedIf(word.isLess(estimate, 0), literal(limit));
  return choose(isBeyond, signedLimit, exact);
};

export const multiply = (a: Value, b: Value): Value => {
  const decimals = [a, b].filter(({ type }) => type === 'decimal').length;
  const product = productUpTo(a, b, MAX_MAGNITUDE * DECIMAL_ONE ** BigInt(decimals));
  const result = decimals === 2 ? roundedQuotient(product, ONE) : product;
  return saturated(decimals === 0 ? 'integer' : 'decimal', result, all(a.known, b.known));
};

/** Both operands have one type. */
export const divide = (op: 'divide' | 'modulo', a: Value, b: Value): Value => {
  const isNeverZero = b.low > 0n || b.high < 0n;
  const isZero = isNeverZero ? 0 : isEqual(b, ZERO);
  const divisor = choose(isZero, literal(1n), b);
  const known = all(a.known, b.known, not(isZero));
  if (op === 'modulo') return saturated(a.type, remainder(a, divisor), known);
  if (a.type === 'decimal') return saturated(a.type, roundedQuotient(times(a, ONE), divisor), known);
  return saturated(a.type, quotient(a, divisor), known);
};

const ROUNDINGS = {
  round: (value: Whole) => roundedQuotient(value, ONE),
  trunc: (value: Whole) => quotient(value, ONE),
  floor: (value: Whole) => minus(quotient(value, ONE), flag(isLess(remainder(value, ONE), ZERO))),
  ceil: (value: Whole) => plus(quotient(value, ONE), flag(isLess(ZERO, remainder(value, ONE)))),
};

export const toInteger = (op: keyof typeof ROUNDINGS, value: Value): Value =>
  value.type === 'integer' ? value : saturated('integer', ROUNDINGS[op](value), value.known);

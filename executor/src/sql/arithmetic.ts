/** Arithmetic on integers and decimals that saturates, and gives NULL for a division by zero. */
import { DECIMAL_ONE, MAX_MAGNITUDE } from '@scs/protocol/sql';
import { quotient, remainder, roundedQuotient } from './division.ts';
import type { Terms } from './terms.ts';
import {
  all,
  compute,
  flag,
  holds,
  literal,
  magnitude,
  minus,
  not,
  plus,
  saturated,
  times,
  type Value,
  type Whole,
} from './values.ts';

const ONE = literal(DECIMAL_ONE);
const MAX_PRODUCT = 2n ** 126n;

export const toDecimal = (terms: Terms, value: Value): Value => {
  if (value.type === 'decimal') return value;
  return saturated(
    terms,
    'decimal',
    value.low === value.high ? literal(value.low * DECIMAL_ONE) : times(terms, value, ONE),
    value.known,
  );
};

/** A product that is exact up to `limit`, and beyond it wherever the exact one is. */
const productUpTo = (terms: Terms, a: Whole, b: Whole, limit: bigint): Whole => {
  if (magnitude(a) * magnitude(b) <= MAX_PRODUCT) return times(terms, a, b);
  const size = compute(terms, 1n, magnitude(a), [a], (x) => `greatest(abs(${x}), 1)`);
  const most = plus(terms, quotient(terms, literal(limit), size), literal(1n));
  const reach = limit + magnitude(a);
  return compute(
    terms,
    -reach,
    reach,
    [a, b, most],
    (x, y, bound) => `${x} * least(greatest(${y}, -${bound}), ${bound})`,
  );
};

export const multiply = (terms: Terms, a: Value, b: Value): Value => {
  const decimals = [a, b].filter(({ type }) => type === 'decimal').length;
  const product = productUpTo(terms, a, b, MAX_MAGNITUDE * DECIMAL_ONE ** BigInt(decimals));
  const result = decimals === 2 ? roundedQuotient(terms, product, ONE) : product;
  return saturated(terms, decimals === 0 ? 'integer' : 'decimal', result, all(terms, [a.known, b.known]));
};

/** Both operands have one type. */
export const divide = (terms: Terms, op: 'divide' | 'modulo', a: Value, b: Value): Value => {
  const isZero = b.low > 0n || b.high < 0n ? '0' : holds(terms, `${b.sql} = 0`);
  const divisor = isZero === '0' ? b : plus(terms, b, flag(isZero));
  const known = all(terms, [a.known, b.known, not(terms, isZero)]);
  if (op === 'modulo') return saturated(terms, a.type, remainder(terms, a, divisor), known);
  const result =
    a.type === 'decimal' ? roundedQuotient(terms, times(terms, a, ONE), divisor) : quotient(terms, a, divisor);
  return saturated(terms, a.type, result, known);
};

export const absolute = (terms: Terms, value: Value): Value =>
  saturated(
    terms,
    value.type,
    compute(terms, 0n, magnitude(value), [value], (x) => `abs(${x})`),
    value.known,
  );

/** Moves a truncated number by one, where what it left over has the rounding's direction. */
const BEYOND = {
  floor: (terms: Terms, whole: Whole, rest: Whole) => minus(terms, whole, flag(holds(terms, `${rest.sql} < 0`))),
  ceil: (terms: Terms, whole: Whole, rest: Whole) => plus(terms, whole, flag(holds(terms, `${rest.sql} > 0`))),
};

export const toInteger = (terms: Terms, op: 'round' | 'trunc' | 'floor' | 'ceil', value: Value): Value => {
  if (value.type === 'integer') return value;
  const whole = (op === 'round' ? roundedQuotient : quotient)(terms, value, ONE);
  const rounded = op === 'floor' || op === 'ceil' ? BEYOND[op](terms, whole, remainder(terms, value, ONE)) : whole;
  return saturated(terms, 'integer', rounded, value.known);
};

/** Finds a number in a public list, in the same steps wherever it stands there (rule B4). */
import type { Terms } from './terms.ts';
import { all, compute, holds, widthOf, type Value } from './values.ts';

/** The value's place among the ascending keys, counted from 1. It is 0 if no key equals it. */
export const placeAmong = (terms: Terms, value: Value, keys: readonly bigint[]): string => {
  const [first] = keys;
  if (first === undefined) return '0';
  const halvings = keys.length.toString(2).length;
  const steps = Array.from({ length: halvings }, (_, i) => 2 ** (halvings - 1 - i));
  // The list is filled up with a number that no value reaches.
  const beyond = [value.high, keys.at(-1) ?? first].reduce((a, b) => (a > b ? a : b)) + 1n;
  const range = { low: first < value.low ? first : value.low, high: beyond };
  const values = Array.from({ length: 2 ** halvings }, (_, i) => String(keys[i] ?? beyond));
  const list = `(${terms.parameters.add({ type: 'texts', values })}::${widthOf(range)}[])`;
  const sought = terms.define(compute(terms, range.low, range.high, [value], String).sql);
  const place = steps.reduce(
    (found, step) => terms.define(`${found} + ${step} * CAST(${sought} >= ${list}[${found} + ${step}] AS INTEGER)`),
    '0',
  );
  const isFound = all(terms, [value.known, holds(terms, `${sought} = ${list}[greatest(${place}, 1)]`)]);
  return terms.define(`${place} * ${isFound}`);
};

/**
 * The columns that a Vault stores as whole numbers: decimals, numbers with a range or a list,
 * booleans and timestamps. The scan holds each to what its rule declares, whatever was stored.
 */
import { scaledNumber } from '@scs/protocol/catalogue';
import { DECIMAL_DIGITS, MAX_TIMESTAMP, MIN_TIMESTAMP, type ColumnSource } from '@scs/protocol/sql';
import type { SqlParameters } from '../statement.ts';
import type { Terms } from './terms.ts';
import { holds, literal, maxOf, minOf, times, widthOf, type Value, type Whole } from './values.ts';

const KINDS = ['number', 'listedNumbers', 'nullableBoolean', 'timestamp'] as const;
type Rule = Extract<ColumnSource['derivation'], { kind: (typeof KINDS)[number] }>;

export const isStoredNumber = (rule: ColumnSource['derivation']): rule is Rule =>
  KINDS.some((kind) => kind === rule.kind);

export const BIGINT = { low: -(2n ** 63n), high: 2n ** 63n - 1n };

const rangeOf = (rule: Rule): Omit<Whole, 'sql'> => {
  if (rule.kind === 'nullableBoolean') return { low: 0n, high: 1n };
  if (rule.kind === 'timestamp') return { low: MIN_TIMESTAMP, high: MAX_TIMESTAMP };
  const declared = rule.kind === 'number' ? rule.range && [rule.range.low, rule.range.high] : rule.values;
  const numbers = declared?.map((text) => scaledNumber(text, rule.places));
  return numbers ? { low: minOf(...numbers), high: maxOf(...numbers) } : BIGINT;
};

/** A search of so many values takes less time than a join. */
const MAX_SEARCHED = 16;

/** The stored column within its range, or NULL where its list lacks the number. */
export const decodedNumber = (
  rule: Rule,
  stored: string,
  alias: string,
  parameters: SqlParameters,
): { readonly sql: string; readonly join?: string } => {
  const range = rangeOf(rule);
  const column = `CAST(${stored} AS BIGINT)`;
  const narrowed = (sql: string): string => `CAST(${sql} AS ${widthOf(range)})`;
  if (range === BIGINT) return { sql: column };
  if (rule.kind !== 'listedNumbers') {
    const clamped = `least(greatest(${column}, ${literal(range.low).sql}), ${literal(range.high).sql})`;
    // Both functions skip a NULL, and the second term brings it back.
    return { sql: narrowed(`${clamped} + (${column} & 0)`) };
  }
  const values = rule.values.map((text) => String(scaledNumber(text, rule.places)));
  const list = `(${parameters.add({ type: 'texts', values })}::BIGINT[])`;
  if (values.length <= MAX_SEARCHED) return { sql: narrowed(`${list}[list_position(${list}, ${column})]`) };
  const join = `LEFT JOIN (SELECT unnest(${list}) AS value) ${alias} ON ${column} = ${alias}.value`;
  return { sql: narrowed(`${alias}.value`), join };
};

/** The decoded column as a value. Its number is 0 where it is NULL. */
export const storedValue = (terms: Terms, rule: Rule, attribute: string): Value => {
  const { low, high } = rangeOf(rule);
  const values = rule.kind === 'listedNumbers' ? rule.values.length : Number(high - low) + 1;
  terms.markAttribute(attribute, values < 2 ** 32 ? values + 1 : Infinity);
  const stored = { sql: `coalesce(${attribute}, 0)`, low: minOf(low, 0n), high: maxOf(high, 0n) };
  const known = holds(terms, `${attribute} IS NOT NULL`);
  if (rule.kind === 'nullableBoolean') return { ...stored, type: 'boolean', known, attribute };
  if (rule.kind === 'timestamp') return { ...stored, type: 'timestamp', known, attribute };
  if (!rule.places) return { ...stored, type: 'integer', known, attribute };
  const billionths = times(terms, stored, literal(10n ** BigInt(DECIMAL_DIGITS - rule.places)));
  return { ...billionths, type: 'decimal', known, attribute };
};

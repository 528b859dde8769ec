/**
 * Compiled values (rules B4, X3). Every value is a whole number in a known range, and a flag beside
 * it says whether it is NULL. Conditions are arithmetic with 0 and 1, because DuckDB's CASE, AND
 * and NULL handling take longer for some values than for others. The range picks an integer type
 * that can't overflow, so no expression fails.
 */
import {
  compareTexts,
  DECIMAL_ONE,
  MAX_DAY,
  MAX_MAGNITUDE,
  MAX_TEXT_CHARACTERS,
  MAX_TIMESTAMP,
  MIN_DAY,
  MIN_TIMESTAMP,
  type ColumnType,
} from '@scs/protocol/sql';
import type { Terms } from './terms.ts';

export interface Whole {
  readonly sql: string;
  readonly low: bigint;
  readonly high: bigint;
}

/**
 * A decimal counts billionths, and a date days since 1970. A text is its place in `texts`, counted
 * from 1. A boolean or a text that is NULL is 0; any other NULL is some number of the range. A key
 * alone stays as the snapshot has it.
 */
export interface Value extends Whole {
  readonly type: ColumnType;
  /** 0 where the value is NULL, and else 1. */
  readonly known: string;
  readonly texts?: readonly string[];
  /** Set for an attribute or a period of one: the grouping column with as many values as this. */
  readonly attribute?: string;
  /** Set for a date that is an attribute: the same as a DATE, with SQL's own NULL. */
  readonly date?: string;
}

/**
 * The range of an open text, which is a VARCHAR and is empty where it is NULL. The ends stand for
 * the least and the greatest text, so `literal`, `choose` and `times` with a flag take it too.
 */
export const ANY_TEXT = { low: -(2n ** 256n), high: 2n ** 256n };
export const isOpen = ({ low, high }: Omit<Whole, 'sql'>): boolean => low === ANY_TEXT.low || high === ANY_TEXT.high;

export const minOf = (...numbers: readonly bigint[]): bigint => numbers.reduce((a, b) => (b < a ? b : a));
export const maxOf = (...numbers: readonly bigint[]): bigint => numbers.reduce((a, b) => (b > a ? b : a));
export const magnitude = ({ low, high }: Omit<Whole, 'sql'>): bigint => maxOf(-low, high);

export type Width = 'INTEGER' | 'BIGINT' | 'HUGEINT';
export const widthOf = ({ low, high }: Omit<Whole, 'sql'>): Width => {
  if (low > -(2n ** 31n) && high < 2n ** 31n) return 'INTEGER';
  return low >= -(2n ** 63n) && high < 2n ** 63n ? 'BIGINT' : 'HUGEINT';
};

export const literal = (number: bigint): Whole => {
  const range = { low: number, high: number };
  if (isOpen(range))
    return { ...ANY_TEXT, sql: number < 0n ? "''" : `repeat(chr(1114111), ${MAX_TEXT_CHARACTERS + 1})` };
  const width = widthOf(range);
  if (width !== 'INTEGER') return { ...range, sql: `CAST('${number}' AS ${width})` };
  return { ...range, sql: number < 0n ? `(${number})` : String(number) };
};
export const flag = (sql: string): Whole => ({ sql, low: 0n, high: 1n });

/**
 * Applies `write` to the operands in a type that holds all of them and the result. `write` must
 * not make a number on the way that is outside of these ranges.
 */
export const compute = (
  terms: Terms,
  low: bigint,
  high: bigint,
  operands: readonly Whole[],
  write: (...sql: string[]) => string,
): Whole => {
  const width = widthOf({
    low: minOf(low, ...operands.map((of) => of.low)),
    high: maxOf(high, ...operands.map((of) => of.high)),
  });
  const sql = write(
    ...operands.map((operand) => (widthOf(operand) === width ? operand.sql : `CAST(${operand.sql} AS ${width})`)),
  );
  const narrow = widthOf({ low, high });
  return { low, high, sql: terms.operand(narrow === width ? sql : `CAST(${sql} AS ${narrow})`) };
};

export const plus = (terms: Terms, a: Whole, b: Whole): Whole => {
  if (a.sql === '0' || b.sql === '0') return a.sql === '0' ? b : a;
  return compute(terms, a.low + b.low, a.high + b.high, [a, b], (x, y) => `${x} + ${y}`);
};
export const minus = (terms: Terms, a: Whole, b: Whole): Whole =>
  compute(terms, a.low - b.high, a.high - b.low, [a, b], (x, y) => `${x} - ${y}`);

const chooseText = (terms: Terms, condition: string, a: Whole, b: Whole): Whole => ({
  ...ANY_TEXT,
  sql: condition === '1' ? a.sql : terms.operand(`CASE WHEN ${condition} = 1 THEN ${a.sql} ELSE ${b.sql} END`),
});

/** The product's range must fit into a HUGEINT. */
export const times = (terms: Terms, a: Whole, b: Whole): Whole => {
  if (isOpen(a)) return chooseText(terms, b.sql, a, literal(a.low));
  if (a.sql === '0' || b.sql === '0') return literal(0n);
  if (a.sql === '1' || b.sql === '1') return a.sql === '1' ? b : a;
  const corners = [a.low * b.low, a.low * b.high, a.high * b.low, a.high * b.high];
  return compute(terms, minOf(...corners), maxOf(...corners), [a, b], (x, y) => `${x} * ${y}`);
};

export const clamp = (terms: Terms, value: Whole, low: bigint, high: bigint): Whole => {
  if (value.low >= low && value.high <= high) return value;
  const within = (number: bigint): bigint => maxOf(low, minOf(high, number));
  const operands = [value, literal(low), literal(high)];
  return compute(
    terms,
    within(value.low),
    within(value.high),
    operands,
    (x, least, most) => `least(greatest(${x}, ${least}), ${most})`,
  );
};

/** Combines neighbours in a balanced tree, so that a long list gives no deep expression. */
export const foldBalanced = <T>(items: readonly T[], combine: (a: T, b: T) => T): T => {
  const half = items.length >> 1;
  return half === 0
    ? items[0]!
    : combine(foldBalanced(items.slice(0, half), combine), foldBalanced(items.slice(half), combine));
};

const bitwise = (terms: Terms, operator: string, neutral: string, flags: readonly string[]): string => {
  const rest = [...new Set(flags)].filter((sql) => sql !== neutral);
  const decisive = rest.find((sql) => sql === '0' || sql === '1');
  return (
    decisive ?? (rest.length === 0 ? neutral : foldBalanced(rest, (a, b) => terms.operand(`${a} ${operator} ${b}`)))
  );
};
export const all = (terms: Terms, flags: readonly string[]): string => {
  const [first = '1', ...others] = flags.filter((sql) => sql !== '1');
  const partsOf = (sql: string): readonly string[] => terms.conjunctions.get(sql) ?? [sql];
  const present = new Set(partsOf(first));
  const missing = others.flatMap(partsOf).filter((part) => !present.has(part));
  const result = bitwise(terms, '&', '1', [first, ...missing]);
  if (missing.length > 0 && result !== '0') terms.conjunctions.set(result, [...new Set([...present, ...missing])]);
  return result;
};
export const any = (terms: Terms, flags: readonly string[]): string => bitwise(terms, '|', '0', flags);
export const not = (terms: Terms, sql: string): string =>
  sql === '0' || sql === '1' ? String(1 - Number(sql)) : terms.operand(`1 - ${sql}`);
export const holds = (terms: Terms, condition: string): string => terms.operand(`CAST(${condition} AS INTEGER)`);

/** `a` where the flag is 1, and else `b`. */
export const choose = (terms: Terms, condition: string, a: Whole, b: Whole): Whole => {
  if (condition === '1' || condition === '0' || a.sql === b.sql) return condition === '0' ? b : a;
  if (isOpen(a)) return chooseText(terms, condition, a, b);
  if (b.sql === '0' && a.low >= 0n && a.high <= 1n) return flag(all(terms, [a.sql, condition]));
  const parts = [times(terms, a, flag(condition)), times(terms, b, flag(not(terms, condition)))].filter(
    ({ sql }) => sql !== '0',
  );
  return compute(terms, minOf(a.low, b.low), maxOf(a.high, b.high), parts, (...sql) => sql.join(' + '));
};

const MAX_STEPS = 4;
/** `table[index]`, for an index from 0 to the table's last. */
export const lookUp = (terms: Terms, index: string, table: readonly bigint[]): Whole => {
  const range = { low: table.reduce((a, b) => minOf(a, b)), high: table.reduce((a, b) => maxOf(a, b)) };
  if (table.every((number, i) => number === BigInt(i))) return { ...range, sql: index };
  const steps = table.flatMap((number, i) =>
    i > 0 && number !== table[i - 1] ? [{ at: i, by: number - table[i - 1]! }] : [],
  );
  if (steps.length > MAX_STEPS) {
    const list = terms.parameters.add({ type: 'texts', values: table.map(String) });
    return { ...range, sql: terms.operand(`(${list}::${widthOf(range)}[])[${index} + 1]`) };
  }
  const rises = steps.map(({ at, by }) => times(terms, literal(by), flag(holds(terms, `${index} >= ${at}`))));
  const sum = rises.reduce((total, rise) => plus(terms, total, rise), literal(table[0]!));
  return compute(terms, range.low, range.high, [sum], (sql) => sql);
};

const LIMITS: Readonly<Partial<Record<ColumnType, readonly [bigint, bigint]>>> = {
  integer: [-MAX_MAGNITUDE, MAX_MAGNITUDE],
  decimal: [-MAX_MAGNITUDE * DECIMAL_ONE, MAX_MAGNITUDE * DECIMAL_ONE],
  date: [BigInt(MIN_DAY), BigInt(MAX_DAY)],
  timestamp: [MIN_TIMESTAMP, MAX_TIMESTAMP],
};

/** A value of the type, saturated at the type's limits. */
export const saturated = (terms: Terms, type: ColumnType, whole: Whole, known: string): Value => {
  const limits = LIMITS[type];
  const { sql, low, high } = limits ? clamp(terms, whole, ...limits) : whole;
  return { type, sql, low, high, known };
};

/** A value of the same type as `like`. */
export const sameKind = (terms: Terms, like: Value, whole: Whole, known: string): Value => {
  const zeroed = (): Whole =>
    like.type === 'boolean' ? flag(all(terms, [whole.sql, known])) : times(terms, whole, flag(known));
  const { sql, low, high } = like.type === 'boolean' || like.type === 'text' ? zeroed() : whole;
  return { type: like.type, sql, low, high, known, ...(like.texts && { texts: like.texts }) };
};

export const sortedTexts = (texts: Iterable<string>): readonly string[] => [...new Set(texts)].toSorted(compareTexts);
export const codesOf = (texts: readonly string[]): ReadonlyMap<string, number> =>
  new Map(texts.map((text, i) => [text, i + 1]));

/** The value as one number, and the number that stands for NULL. */
export const packed = (terms: Terms, value: Value): Whole & { readonly none: bigint } => {
  if (value.type === 'text') return { ...value, none: 0n };
  const none = value.low - 1n;
  return { ...choose(terms, value.known, value, literal(none)), none };
};

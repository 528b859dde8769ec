/** Looks into public lists, in the same steps wherever a number stands there (rule B4). */
import { word, type Word } from '../kernel/for-operators.ts';
import { clamp, isEqual, isLess, literal, maxOf, minOf, minus, whole, wordOf, type Whole } from './whole.ts';

/** Returns the function that gives `table[index]`, or the last entry for an index beyond it. */
const tableOf = (table: readonly bigint[]): ((index: Word) => Whole) => {
  const range = { low: table.reduce((a, b) => minOf(a, b)), high: table.reduce((a, b) => maxOf(a, b)) };
  if (range.low === range.high) return () => literal(range.low);
  const upper = (): bigint[] => table.map((number) => number >> 64n);
  return (index) => whole([word.lookup(table, index), word.deferred(() => word.lookup(upper(), index))], range);
};

/** `table[index]`, for an index from 0 to the table's last. */
export const lookUp = (index: Word, table: readonly bigint[]): Whole =>
  table.every((number, i) => number === BigInt(i))
    ? whole([index], { low: 0n, high: BigInt(table.length - 1) })
    : tableOf(table)(index);

export const ascending = (a: bigint, b: bigint): number => Number(a - b);

/** The number of ascending edges that are at most this number. */
export const rankAmong = (number: Whole, edges: readonly bigint[]): Word => {
  const edgeAt = tableOf(edges);
  // A binary search, whose first step is the largest power of two within the number of edges.
  const firstStep = 2 ** (31 - Math.clz32(edges.length));
  let rank: Word = 0;
  for (let step = firstStep; step >= 1; step /= 2) {
    const edge: Whole = edgeAt(word.add(rank, step - 1));
    rank = word.select(isLess(number, edge), rank, word.add(rank, step));
  }
  return word.least(rank, edges.length);
};

/** Keys that lie so far apart on average get a table with a place for each number between them. */
const MAX_GAP = 32n;

/** Looks into a table of all numbers from `first` to `beyond`. Any other counts as `beyond`. */
const denseLookup = (number: Whole, first: bigint, beyond: bigint, resultOf: (key: bigint) => bigint): Word => {
  const table = Array.from({ length: Number(beyond - first) + 1 }, (_, i) => resultOf(first + BigInt(i)));
  // The index is one word, so a wider number is clamped first.
  const fitsOneWord = [number, literal(beyond), literal(first)].every(({ words }) => words.length === 1);
  const bounded = fitsOneWord ? number : clamp(number, { low: first - 1n, high: beyond });
  return word.lookup(table, wordOf(minus(bounded, literal(first))));
};

/** The result that belongs to the number, or `otherwise` if it is none of the keys. */
export const mapped = (number: Whole, results: ReadonlyMap<bigint, number>, otherwise: number): Word => {
  const keys = [...results.keys()].toSorted(ascending);
  const [first] = keys;
  if (first === undefined) return otherwise;
  const resultOf = (key: bigint): bigint => BigInt(results.get(key) ?? otherwise);
  if (keys.length === 1) return word.select(isEqual(number, literal(first)), resultOf(first), otherwise);

  const beyond = keys.at(-1)! + 1n;
  if (beyond - first <= MAX_GAP * BigInt(keys.length)) return denseLookup(number, first, beyond, resultOf);
  // The keys are too sparse for a table, so use a binary search.
  const index = word.subtract(rankAmong(number, keys), 1);
  const keyAt = tableOf(keys);
  return word.select(isEqual(number, keyAt(index)), word.lookup(keys.map(resultOf), index), otherwise);
};

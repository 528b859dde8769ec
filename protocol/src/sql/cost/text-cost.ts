/** The costs of operations on free text, in the tariff's nanoseconds (cost.ts). */
import { runsOf, type KeyBits } from '../key-search.ts';
import { FUNCTIONS, type TextFunction } from '../functions.ts';
import { floatingPlaces, patternParts, prefixOf } from '../free-text.ts';
import type { Expression } from '../plan-expressions.ts';

export const TEXT_COSTS = {
  /** To copy a text into a table or out of it. */
  copy: 100,
  compare: 60,
  /** To hash a text for each row, and to keep it for each group. */
  group: 700,
};

/** The cost of each character that `substring` skips or takes. */
const CHARACTER = 6;
/** The cost of each `_` that comes after a `%` in a LIKE pattern. */
const FLOATING_PLACE = 1000;

/** The cost of finding a text among so many, by halving the list. */
export const searchCost = (texts: number): number => {
  const halvings = 32 - Math.clz32(texts);
  return TEXT_COSTS.compare * (2 + halvings);
};

const patternCost = (pattern: string): number => {
  const parts = patternParts(pattern) ?? [];
  if (prefixOf(parts) !== undefined) return TEXT_COSTS.compare;
  return FUNCTIONS.like.cost + FLOATING_PLACE * floatingPlaces(parts);
};

export const textFunctionCost = (op: TextFunction, args: readonly Expression[]): number => {
  const constants = args.flatMap((arg) => (arg.op === 'constant' ? [String(arg.value)] : []));
  if (op === 'like') return patternCost(constants.at(-1) ?? '');
  const passed = op === 'substring' ? constants.reduce((sum, count) => sum + Number(count), 0) : 0;
  return FUNCTIONS[op].cost + CHARACTER * passed;
};

/**
 * The costs of a search for common texts (key-search.ts), for each text of a person: computing its
 * fingerprint, and fetching and adding up each byte.
 */
const BITS = { fingerprint: 2500, byte: 70 };

export const keyBitsCost = (of: KeyBits): number => BITS.fingerprint + BITS.byte * Math.max(...runsOf(of));

/** The cost per output bit of such a search, for turning totals of bytes into totals of bits. */
export const BIT_OUTPUT_COST = 5000;

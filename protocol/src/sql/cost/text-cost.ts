/** The tariff of steps over free text (cost.ts). */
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

/** To pass one character on the way to a part of the text. */
const CHARACTER = 6;
/** For each `_` behind a `%`. */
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

/** For each text of a person: its fingerprint, and each byte that is fetched and added up. */
const BITS = { fingerprint: 2500, byte: 70 };

export const keyBitsCost = (of: KeyBits): number => BITS.fingerprint + BITS.byte * Math.max(...runsOf(of));

/** To turn the totals of each byte into those of its bits. */
export const BIT_OUTPUT_COST = 5000;

/** A SQL value: a whole number of fixed width, and a flag that says whether it is NULL. */
import {
  compareTexts,
  DECIMAL_ONE,
  MAX_DAY,
  MAX_MAGNITUDE,
  MAX_TIMESTAMP,
  MIN_DAY,
  MIN_TIMESTAMP,
  type ColumnType,
} from '@scs/protocol/sql';
import type { Person, TextStep, Word } from '../kernel/for-operators.ts';
import { clamp, flag, masked, type Range, type Whole } from './whole.ts';

/** A column of free text or of keys, or some public texts, and the functions applied to them. */
export interface TextOrigin {
  readonly of:
    | { readonly kind: 'text' | 'key'; readonly table: number; readonly from: string }
    | { readonly texts: readonly string[] };
  readonly steps: readonly TextStep[];
}

/**
 * A decimal counts billionths, and a date days since 1970. A listed text is its place in `texts`,
 * counted from 1. A free text or a key points into its origins (free-text.ts). A boolean or a
 * listed text that is NULL is 0. Any other NULL is some number of the range.
 */
export interface Value extends Whole {
  readonly type: ColumnType;
  /** 0 where the value is NULL, and else 1. */
  readonly known: Word;
  readonly texts?: readonly string[] | undefined;
  /** Set for a free text or a key. */
  readonly open?: { readonly person: Person; readonly origins: readonly TextOrigin[] } | undefined;
  /** Set for a table's column or a period of it, such as its month. Its NULLs have the number 0. */
  readonly isAttribute?: boolean | undefined;
}

/** `isTrue` must be 0 where the value is NULL. */
export const boolean = (isTrue: Word, known: Word = 1): Value => ({ type: 'boolean', ...flag(isTrue), known });

export const DAYS: Range = { low: BigInt(MIN_DAY), high: BigInt(MAX_DAY) };
export const TIMESTAMPS: Range = { low: MIN_TIMESTAMP, high: MAX_TIMESTAMP };
const LIMITS: Readonly<Partial<Record<ColumnType, Range>>> = {
  integer: { low: -MAX_MAGNITUDE, high: MAX_MAGNITUDE },
  decimal: { low: -MAX_MAGNITUDE * DECIMAL_ONE, high: MAX_MAGNITUDE * DECIMAL_ONE },
  date: DAYS,
  timestamp: TIMESTAMPS,
};

/** A value of the type, saturated at the type's limits. */
export const saturated = (type: ColumnType, number: Whole, known: Word): Value => ({
  type,
  ...clamp(number, LIMITS[type] ?? number),
  known,
});

/** A computed value of the same type as the first argument. */
export const sameKind = ({ type, texts, open }: Value, number: Whole, known: Word): Value => ({
  type,
  texts,
  open,
  ...masked(number, type === 'boolean' || texts ? known : 1),
  known,
});

export const sortedTexts = (texts: Iterable<string>): readonly string[] => [...new Set(texts)].toSorted(compareTexts);
export const codesOf = (texts: readonly string[]): ReadonlyMap<string, number> =>
  new Map(texts.map((text, i) => [text, i + 1]));

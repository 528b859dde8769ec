/**
 * The columns that operators can ask of the scan. Each has one number of fixed width for a record.
 * That number follows from the record alone, or for a rank from its person's records alone.
 */
import type { Width } from './memory.ts';

/** A function from text to text, with its constants. */
export type TextStep = readonly [
  name: 'lower' | 'upper' | 'trim' | 'substring' | 'right' | 'split_part' | 'replace',
  ...constants: (number | string)[],
];

/** A number that a text or a key is turned into. */
export type TextView =
  /** The first 64 and the last 32 of the bits that tell free texts apart (scan/column-sql.ts). */
  | { readonly kind: 'identity' | 'identityEnd' }
  /** `digest` tells keys apart. `rank` orders all texts that the plan compares for one person. */
  | { readonly kind: 'digest' | 'rank' | 'isPresent' | 'length' | 'fingerprint' | 'hash' }
  /** A spelled number's whole part, and its billionths plus an offset. Other texts give 0. */
  | { readonly kind: 'units' | 'billionths' }
  /** -1, 0 or 1 if the text is less than, equal to, or greater than this one. */
  | { readonly kind: 'compare'; readonly text: string }
  | { readonly kind: 'like'; readonly pattern: string }
  /** The place among these texts from 1 on, or 0. */
  | { readonly kind: 'place'; readonly texts: readonly string[] }
  /** `TEXT_WORD_BYTES` bytes, with the first as the highest. Spaces fill the text up. */
  | { readonly kind: 'bytes'; readonly word: number };

export const TEXT_WORD_BYTES = 7;
export const BILLIONTHS_OFFSET = 1_000_000_001n;

export type Decoding =
  | { readonly kind: 'integer' | 'day' }
  /** The lower or the upper word of an identifier's digest. */
  | { readonly kind: 'identifier'; readonly word: number }
  | { readonly kind: 'hashGroup'; readonly key: string; readonly groups: number }
  /** As the view `place`. */
  | { readonly kind: 'listed'; readonly texts: readonly string[] }
  | { readonly kind: 'text' | 'key'; readonly steps: readonly TextStep[]; readonly view: TextView };

/** `table` is an index into the plan's tables, and `from` a column of the snapshot. */
export type ScanColumn = Decoding & { readonly table: number; readonly from: string };

/** The same view of texts that the plan itself names. */
export interface PublicColumn {
  readonly texts: readonly string[];
  readonly steps: readonly TextStep[];
  readonly view: TextView;
}

const WIDE = new Set(['integer', 'identifier', 'identity', 'digest', 'rank', 'fingerprint', 'hash', 'bytes', 'units']);

export const widthOf = (column: Decoding | PublicColumn): Width =>
  WIDE.has('view' in column ? column.view.kind : column.kind) ? 8 : 4;

/** Two different numbers of the column differ within so many of their lowest bits. */
export const bitsOf = (column: Decoding): number => {
  const decoding = 'view' in column ? column.view : column;
  if ('texts' in decoding) return decoding.texts.length.toString(2).length;
  return ['isPresent', 'like', 'compare'].includes(decoding.kind) ? 2 : 8 * widthOf(column);
};

/**
 * Describes the columns that a compiled plan can ask of the scan, which decodes the stored records.
 * The compiled code handles only numbers, so each column has one number of fixed width for a
 * record. A text is read through a view, such as its length or whether it matches a pattern.
 *
 * The number follows from its record alone. A rank follows from its person's records alone.
 */
import type { Width } from './memory.ts';

/** A function from text to text, with its constants. */
export type TextStep = readonly [
  name: 'lower' | 'upper' | 'trim' | 'substring' | 'right' | 'split_part' | 'replace',
  ...constants: (number | string)[],
];

/** A way to turn a free text or a key (such as a visit's ID) into a number. */
export type TextView =
  /** The first 64 and the last 32 of the bits that tell free texts apart (scan/column-sql.ts). */
  | { readonly kind: 'identity' | 'identityEnd' }
  /** `digest` tells keys apart. `rank` orders all texts that the plan compares for one person. */
  | { readonly kind: 'digest' | 'rank' | 'isPresent' | 'length' | 'fingerprint' | 'hash' }
  /**
   * For a text that spells a number: its whole part, and its fraction in billionths plus
   * `BILLIONTHS_OFFSET`. Any other text gives 0.
   */
  | { readonly kind: 'units' | 'billionths' }
  /** -1, 0 or 1 if the text is less than, equal to, or greater than this one. */
  | { readonly kind: 'compare'; readonly text: string }
  | { readonly kind: 'like'; readonly pattern: string }
  /** The text's position in `texts`, counted from 1, or 0 if it is not listed. */
  | { readonly kind: 'place'; readonly texts: readonly string[] }
  /** The piece of `TEXT_WORD_BYTES` bytes at index `word`, big-endian and padded with spaces. */
  | { readonly kind: 'bytes'; readonly word: number };

export const TEXT_WORD_BYTES = 7;
export const BILLIONTHS_OFFSET = 1_000_000_001n;

export type Decoding =
  | { readonly kind: 'integer' | 'day' }
  /** The lower or the upper word of an identifier's digest. */
  | { readonly kind: 'identifier'; readonly word: number }
  /** The one of `groups` buckets into which the value is hashed under `key`. */
  | { readonly kind: 'hashGroup'; readonly key: string; readonly groups: number }
  /** The value's position in `texts`, as in the view `place`. */
  | { readonly kind: 'listed'; readonly texts: readonly string[] }
  | { readonly kind: 'text' | 'key'; readonly steps: readonly TextStep[]; readonly view: TextView };

/** `table` is an index into the plan's tables, and `from` a column of the snapshot. */
export type ScanColumn = Decoding & { readonly table: number; readonly from: string };

/** A view of constant texts that the plan itself lists, with one number for each text. */
export interface PublicColumn {
  readonly texts: readonly string[];
  readonly steps: readonly TextStep[];
  readonly view: TextView;
}

const WIDE = new Set(['integer', 'identifier', 'identity', 'digest', 'rank', 'fingerprint', 'hash', 'bytes', 'units']);

export const widthOf = (column: Decoding | PublicColumn): Width =>
  WIDE.has('view' in column ? column.view.kind : column.kind) ? 8 : 4;

/** Returns how many of the lowest bits are enough to tell the column's numbers apart. */
export const bitsOf = (column: Decoding): number => {
  const decoding = 'view' in column ? column.view : column;
  if ('texts' in decoding) return decoding.texts.length.toString(2).length;
  return ['isPresent', 'like', 'compare'].includes(decoding.kind) ? 2 : 8 * widthOf(column);
};

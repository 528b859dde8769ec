/** The arrays in which one row group is decoded. They lie in the kernel's memory, at its end. */
import type { Memory } from '../../kernel/batch.ts';
import { loopsIn, type Loops } from './loops.ts';

export interface BufferSizes {
  /** The most rows of a row group. */
  readonly rows: number;
  readonly subjects: number;
  /** The most texts that are listed for one column. */
  readonly texts: number;
}

/** The arrays' lengths, in numbers of 32 bits. */
const lengthsOf = ({ rows, subjects, texts }: BufferSizes) => ({
  /** A loop's results, or an argument of 64 bits. */
  results: 2,
  /** Packed bits. A loop loads whole words, so it looks a little beyond them. */
  packed: 2 * rows + 4,
  /** Parquet's definition levels: 1 for a row with a value, and 0 for NULL. */
  levels: rows,
  /** The place of each row's value among the page's or the dictionary's values, from 1 on. */
  codes: rows,
  /** A page's values, as encodings.ts describes them. */
  pairs: 2 * rows,
  /** The converted values by their codes. */
  entries: 2 * (rows + 1),
  /** Maps a text's place among all listed texts of a column to its place in one list. */
  translation: texts + 1,
  /** The index of each row's subject and of its table, each plus 1, or 0 if the row has none. */
  people: rows,
  tables: rows,
  /** A byte for each subject, indexed by the values of `people`. It is 1 if the subject counts. */
  isWanted: (subjects + 1) / 4,
  /** The numbers of the rows that belong to one table and to a wanted subject. */
  chosenRows: rows,
});
type Arrays = Readonly<Record<keyof ReturnType<typeof lengthsOf>, Int32Array>>;
export type Buffers = Arrays & { readonly loops: Loops; readonly packedBytes: Uint8Array };

const aligned = (length: number): number => 2 * Math.ceil(length / 2);

export const bufferBytes = (sizes: BufferSizes): number =>
  Object.values(lengthsOf(sizes)).reduce((bytes, length) => bytes + 4 * aligned(length), 0);

export const asBytes = ({ buffer, byteOffset, byteLength }: Int32Array): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

/** Lays the arrays out at the end of the memory. They are not cleared. */
export const buffersIn = (memory: Memory, sizes: BufferSizes): Buffers => {
  let start = memory.buffer.byteLength;
  const arrays = Object.fromEntries(
    Object.entries(lengthsOf(sizes)).map(([name, length]): [string, Int32Array] => {
      start -= 4 * aligned(length);
      return [name, new Int32Array(memory.buffer, start, aligned(length))];
    }),
  ) as Arrays;
  return { ...arrays, loops: loopsIn(memory), packedBytes: asBytes(arrays.packed) };
};

/**
 * Copies chosen rows of a stored column into columns of fixed width. Parquet pages give values, and
 * for each row a code that points to one. Each value is converted once, into the buffer `entries`.
 * WebAssembly loops then copy `entries[code]` for each chosen row.
 */
import type { BatchColumn } from '../../kernel/batch.ts';
import type { Buffers } from '../parquet/buffers.ts';
import type { Chunk } from '../parquet/footer.ts';
import { PageReader } from '../parquet/pages.ts';
import type { Conversion } from './conversions.ts';

/**
 * A column to fill: `numbers` gets each row's value in `width` bytes, and `known` gets 0 for NULL
 * and else 1. Both arrays must lie in the same memory as the buffers.
 */
export interface Target extends Omit<BatchColumn, 'column'> {
  /** Turns the source's number into this column's. Such a column is NULL where that gives 0. */
  readonly translation?: Int32Array;
  /** Set if a NULL becomes a known 0. */
  readonly isAlwaysKnown?: boolean;
}
/** One conversion of a stored column, and the columns of one width that follow from it. */
export interface Source {
  readonly from: string;
  readonly convert: Conversion;
  readonly targets: readonly Target[];
}

/** The chosen rows that lie in one page. */
interface PageRows {
  readonly count: number;
  readonly rowsAddress: number;
  /** The address at which the code of the chunk's row 0 would lie. */
  readonly codesAddress: number;
}

const INT32_BYTES = 4;

export class ColumnCopier {
  readonly #buffers: Buffers;
  readonly #pages: PageReader;

  constructor(buffers: Buffers) {
    this.#buffers = buffers;
    this.#pages = new PageReader(buffers);
  }

  /** Writes one int32 for each row of the chunk, and 0 for NULL. `into` must be one of the buffers. */
  copyAll(chunk: Chunk, convert: Conversion, into: Int32Array): void {
    const { loops, entries } = this.#buffers;
    entries[0] = 0;
    this.#pages.read(chunk, {
      values: (values) => convert(values, entries.subarray(1)),
      codes: (codes, first) =>
        loops.lookUp(codes.length, codes.byteOffset, entries.byteOffset, into.byteOffset + INT32_BYTES * first),
    });
  }

  /**
   * Copies the chunk's `rows` into the targets, from index `at` on. `rows` must ascend, and must
   * lie in the buffers' memory.
   */
  copy(chunk: Chunk, { convert, targets }: Source, rows: Int32Array, at: number): void {
    if (targets.some(({ known }) => at + rows.length > known.length)) throw new RangeError('the rows have no room');
    // The first entry is that of NULL, and takes one int32 or two.
    const entries = this.#buffers.entries.fill(0, 0, 2);
    const converted = entries.subarray(targets[0]!.width / INT32_BYTES);
    let done = 0;
    this.#pages.read(chunk, {
      values: (values) => convert(values, converted),
      codes: (codes, first) => {
        const end = 1 + rows.findLastIndex((row) => row < first + codes.length);
        const pageRows = {
          count: end - done,
          rowsAddress: rows.byteOffset + INT32_BYTES * done,
          codesAddress: codes.byteOffset - INT32_BYTES * first,
        };
        for (const target of targets) this.#gather(pageRows, target, at + done);
        done = end;
      },
    });
    for (const { known, isAlwaysKnown } of targets) if (isAlwaysKnown) known.fill(1, at, at + rows.length);
  }

  #gather({ count, rowsAddress, codesAddress }: PageRows, target: Target, at: number): void {
    const { loops, entries, translation } = this.#buffers;
    const numbersAddress = target.numbers.byteOffset + target.width * at;
    const knownAddress = target.known.byteOffset + at;
    const args = [count, rowsAddress, codesAddress, entries.byteOffset, numbersAddress, knownAddress] as const;
    if (target.translation) {
      translation.set(target.translation);
      loops.gatherThrough(...args, translation.byteOffset);
    } else if (target.width === 8) {
      loops.gatherWide(...args);
    } else {
      loops.gatherNarrow(...args);
    }
  }
}

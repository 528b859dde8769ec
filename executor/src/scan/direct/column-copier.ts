/** Copies chosen rows of a stored column into columns of fixed width. */
import type { BatchColumn } from '../../kernel/batch.ts';
import type { Buffers } from '../parquet/buffers.ts';
import type { Chunk } from '../parquet/footer.ts';
import { PageReader } from '../parquet/pages.ts';
import type { Conversion } from './conversions.ts';

/** A column to fill. Its arrays must lie in the same memory as the buffers. */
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

export class ColumnCopier {
  readonly #buffers: Buffers;
  readonly #pages: PageReader;

  constructor(buffers: Buffers) {
    this.#buffers = buffers;
    this.#pages = new PageReader(buffers);
  }

  /** Fills the targets from `at` on. `rows` is one of the buffers, and ascends. */
  copy(chunk: Chunk, { convert, targets }: Source, rows: Int32Array, at: number): void {
    if (targets.some(({ known }) => at + rows.length > known.length)) throw new RangeError('the rows have no room');
    const { loops, entries, translation } = this.#buffers;
    // The first entry is that of NULL.
    const converted = entries.fill(0, 0, 2).subarray(targets[0]!.width / 4);
    let done = 0;
    this.#pages.read(chunk, {
      values: (values) => convert(values, converted),
      codes: (codes, first) => {
        const end = 1 + rows.findLastIndex((row) => row < first + codes.length);
        const sourceArgs = [
          end - done,
          rows.byteOffset + 4 * done,
          codes.byteOffset - 4 * first,
          entries.byteOffset,
        ] as const;
        for (const target of targets) {
          const { width, numbers, known } = target;
          const targetArgs = [numbers.byteOffset + width * (at + done), known.byteOffset + at + done] as const;
          if (target.translation) {
            translation.set(target.translation);
            loops.gatherThrough(...sourceArgs, ...targetArgs, translation.byteOffset);
          } else loops[width === 8 ? 'gatherWide' : 'gatherNarrow'](...sourceArgs, ...targetArgs);
        }
        done = end;
      },
    });
    for (const { known, isAlwaysKnown } of targets) if (isAlwaysKnown) known.fill(1, at, at + rows.length);
  }
}

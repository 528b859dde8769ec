/** The longest that `fill.ts` takes on the reference machine, in nanoseconds (rule B4). */
import { paddedCount } from '@scs/protocol/core';
import type { ScanColumn } from '../../kernel/columns.ts';
import type { Lookup, SizedFile } from './lookups.ts';

const NS = {
  /** Once for each file in each batch, for each of its rows, and for each of its bytes. */
  query: 10e6,
  row: 200,
  byte: 4,
  /** To pass a record in order, and to reach a place that is not in the processor's cache. */
  inOrder: 5,
  uncached: 20,
};

const ROW_STEP = 2_048;
/** A row takes at most 9 bytes in one pass, so these fit into a core's own cache of 256 KiB. */
const CACHED_ROWS = 2 ** 14;

const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

const readingNs = ({ rows, bytes }: SizedFile): number =>
  NS.query + NS.row * paddedCount(rows, ROW_STEP) + NS.byte * 2 ** Math.ceil(Math.log2(Math.max(bytes, 2 ** 20)));

/** The time to reach one row's place in an array. */
const reachingNs = ({ rows }: SizedFile): number => (rows <= CACHED_ROWS ? NS.inOrder : NS.uncached);

const isRanked = (column: ScanColumn): boolean => 'view' in column && column.view.kind === 'rank';

/** The time of all lookups. `decodingNs` gives the time to decode one value into these columns. */
export const lookupsNs = (
  lookups: readonly Lookup[],
  { records, batches }: { readonly records: number; readonly batches: number },
  decodingNs: (columns: readonly ScanColumn[]) => number,
): number =>
  sumOf(
    lookups.map(({ hops, values, columns }) => {
      const followingNs = sumOf(hops.map((hop) => batches * readingNs(hop) + records * reachingNs(hop)));
      const sharedNs = followingNs + records * NS.inOrder * (2 + columns.length);
      if (!values) return sharedNs;
      // Texts are ranked among those of their person, so each record costs its own time.
      const decoded = columns.some(isRanked)
        ? records
        : Math.min(records, batches * paddedCount(values.rows, ROW_STEP));
      const copyingNs = reachingNs(values) * (2 * records + columns.length * (records + decoded));
      return sharedNs + batches * readingNs(values) + decoded * decodingNs(columns) + copyingNs;
    }),
  );

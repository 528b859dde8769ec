/**
 * Reads linked files straight from their pages, as ../direct reads the segments. It borrows that
 * reader's buffers, which are free once a batch is decoded.
 */
import { setImmediate } from 'node:timers/promises';
import { ROW_FIELD } from '@scs/protocol/sql';
import type { ExecutionContext } from '../../execution-context.ts';
import type { Program } from '../../kernel/program.ts';
import { ColumnCopier } from '../direct/column-copier.ts';
import type { Conversion } from '../direct/conversions.ts';
import { canConvert, hasReadable, sourcesOf } from '../direct/sources.ts';
import type { Buffers } from '../parquet/buffers.ts';
import type { Chunk } from '../parquet/footer.ts';
import { lookupsOf, type SizedFile } from './lookups.ts';
import { USED, type LinkReader } from './reader.ts';

/** The answer follows from the plan, the columns' types and the writer's options (rule B4). */
export const canReadLinksDirectly = (program: Program, { footers, columns: types }: ExecutionContext): boolean => {
  const isReadable = ({ name }: SizedFile, type: string | undefined): boolean => {
    const file = footers.linked!.get(name)!;
    return hasReadable(file, ROW_FIELD, 'BIGINT') && hasReadable(file, 'value', type);
  };
  return lookupsOf(program).every(({ hops, values, columns }) => {
    if (!hops.every((hop) => isReadable(hop, 'BIGINT'))) return false;
    const type = types.get(columns[0]!.from);
    // The padding allows for the digests of the keys in use, and a page would give all of its keys.
    const converts = columns.every((column) => column.kind !== 'key' && canConvert(column, type, false));
    return !values || (isReadable(values, type) && converts);
  });
};

/** A number that is negative or exceeds 31 bits becomes 0, which is no row. */
const rowNumbers: Conversion = ({ count, pairs }, into) => {
  for (let i = 0; i < count; i++) {
    const lower = pairs[2 * i]!;
    into[i] = Math.imul(lower, Number((pairs[2 * i + 1]! | (lower >>> 31)) === 0));
  }
};

/** Lists the indices of the used `rows`, and notes their places from `first` on. Returns their number. */
const chooseUsed = (rows: Int32Array, marks: Buffer, chosen: Int32Array, places: Int32Array, first: number): number => {
  let count = 0;
  for (let i = 0; i < rows.length; i++) {
    const isUsed = Number(marks[rows[i]!] === USED);
    // The next row overwrites an unused one.
    chosen[count] = i;
    places[rows[i]!] = Math.imul(first + count, isUsed);
    count += isUsed;
  }
  return count;
};

export const directLinkReader = (
  { database, footers, columns: types }: ExecutionContext,
  buffers: Buffers,
): LinkReader => {
  const { people: rowsBuffer, tables: nextBuffer, chosenRows } = buffers;
  const copier = new ColumnCopier(buffers);
  const forEachGroup = async (file: string, visit: (rows: Int32Array, values: Chunk) => void): Promise<void> => {
    for (const { rows, chunks } of footers.linked!.get(file)!.rowGroups) {
      await setImmediate();
      database.throwIfInterrupted();
      copier.copyAll(chunks.get(ROW_FIELD)!, rowNumbers, rowsBuffer);
      visit(rowsBuffer.subarray(0, rows), chunks.get('value')!);
    }
  };
  return {
    readHop: (file, next) =>
      forEachGroup(file, (rows, values) => {
        copier.copyAll(values, rowNumbers, nextBuffer);
        for (let i = 0; i < rows.length; i++) next[rows[i]!] = nextBuffer[i]!;
      }),

    decodeUsed: async (file, marks, places, targets) => {
      const sources = sourcesOf(targets, types, false);
      let count = 0;
      await forEachGroup(file, (rows, values) => {
        const used = chosenRows.subarray(0, chooseUsed(rows, marks, chosenRows, places, 1 + count));
        for (const source of sources) copier.copy(values, source, used, count);
        count += used.length;
      });
      return count;
    },
  };
};

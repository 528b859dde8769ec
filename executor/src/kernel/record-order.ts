/**
 * Finds the columns whose order operators could observe (rules B7, X3). The order of a file can
 * change with other people's records, so the kernel sorts each person's records by these columns.
 *
 * A loop over a table's records observes no order if both hold:
 * 1. it uses its row only to read that record's columns;
 * 2. it passes nothing to its next turn, and only adds to totals that ignore the order.
 *
 * A number that such a loop derives from each record counts as the columns that the loop has read.
 *
 * For example, a sum of prices observes no order. A loop that keeps the last price in a variable
 * does, so the records are sorted by price.
 *
 * All this happens while a plan is compiled. The callback of a `deferred` word runs only when the
 * compiled code uses that word, and that is how a use is noticed.
 */
import type { ScanColumn } from './columns.ts';
import type { Routine } from './routine.ts';
import type { Size } from './sizes.ts';
import { deferred, type Word } from './words.ts';

interface RecordLoop {
  readonly table: number;
  readonly index: Word;
  readonly columns: Set<ScanColumn>;
  seesOrder: boolean;
}

/** The numbers that a loop has stored at its indices, where only the kernel can read them. */
export interface Derived {
  /** The index at which to read a row's number. */
  readonly indexOf: (row: Word) => Word;
  /** Wraps any other word that could show which number lies at which index. */
  readonly observing: (word: Word) => Word;
}

export class RecordOrder {
  /** The columns that the routine so far reads in a way that could show their order. */
  readonly observed = new Set<ScanColumn>();
  readonly #routine: Routine;
  readonly #counts: readonly Size[];
  /** The loops that are being built, by their rows. */
  readonly #loops = new Map<Word, RecordLoop>();

  /** `counts` are the person's numbers of records in each table. */
  constructor(routine: Routine, counts: readonly Size[]) {
    this.#routine = routine;
    this.#counts = counts;
  }

  /** The rows of the loops over records that are being built. */
  get openLoops(): readonly Word[] {
    return [...this.#loops.keys()];
  }

  /**
   * Builds a loop. Operators get only `row`. It equals `index`, but computing with it marks the
   * loop as one that observes the order.
   */
  loop(size: Size, build: (row: Word, index: Word) => void): void {
    const table = this.#counts.indexOf(size);
    this.#routine.loop(size, (index) => {
      const isOverRecords = table >= 0;
      if (!isOverRecords) return build(index, index);
      const loop: RecordLoop = { table, index, columns: new Set(), seesOrder: false };
      const row = deferred(() => {
        loop.seesOrder = true;
        return index;
      });
      this.#loops.set(row, loop);
      build(row, index);
      this.#loops.delete(row);
      if (loop.seesOrder) for (const column of loop.columns) this.observed.add(column);
    });
  }

  /**
   * Builds a loop in which `store` writes a number for each row at its `index`. Later reads of
   * those numbers must go through the result, which tracks whether they observe the order.
   */
  derive(size: Size, store: (row: Word, index: Word) => void): Derived {
    // The numbers outlast the turn of any loop around this one.
    this.noteState();
    let source: RecordLoop | undefined;
    this.loop(size, (row, index) => {
      source = this.#loops.get(row);
      store(row, index);
    });
    const observing: Derived['observing'] = (word) =>
      deferred(() => {
        for (const column of source?.columns ?? []) this.observed.add(column);
        return word;
      });
    const indexOf: Derived['indexOf'] = (row) =>
      deferred(() => {
        const reader = this.#loops.get(row);
        if (!source || source.seesOrder || reader?.table !== source.table) return observing(row);
        // A loop over the same table reads its own record's number, as if it read those columns.
        for (const column of source.columns) reader.columns.add(column);
        return reader.index;
      });
    return { indexOf, observing };
  }

  /**
   * Marks the open loops as observing the order, but not those whose rows are in `except`. Call it
   * where one turn of a loop could learn of another.
   */
  noteState(except: readonly Word[] = []): void {
    for (const [row, loop] of this.#loops) if (!except.includes(row)) loop.seesOrder = true;
  }

  /**
   * Records the read of a column, and must be called for each read. Returns the loop's index if
   * `row` is that of a loop over the table.
   */
  noteRead(column: ScanColumn, row: Word): Word | undefined {
    const loop = this.#loops.get(row);
    if (loop?.table === column.table) {
      loop.columns.add(column);
      return loop.index;
    }
    this.observed.add(column);
    return undefined;
  }
}

/**
 * A compiled plan: WebAssembly functions (routines) that each run once for every person. It is
 * built from the plan alone, so its steps (units of time) and its memory are known before any
 * record is read (rule B4).
 *
 * A region is memory at a fixed address, for constants, addresses and totals. A workspace holds a
 * routine's arrays for the current person.
 */
import { unsigned } from '@scs/protocol/plan';
import { widthOf, type PublicColumn, type ScanColumn } from './columns.ts';
import { checkLocals, encodeModule, type Finished } from './encode.ts';
import { Region, type Width } from './memory.ts';
import { forOnePerson, type BuildRoutine, type Layout } from './person.ts';
import { ownMisses, Routine, stepsOf, type Linker } from './routine.ts';
import { recordSorts } from './sort-records.ts';
import type { Subroutine } from './words.ts';

const CALL_OPCODE = 0x10;
const CALL_STEPS = 30;
/** `index` has the addresses of the batch's `starts` and `order`, and of the workspace. */
const INDEX_WORDS = 3;
/** A column has the addresses of its numbers and of its flags. */
const COLUMN_WORDS = 2;

const memoized = <Key, Value>(cache: Map<Key, Value>, key: Key, make: () => Value): Value => {
  if (!cache.has(key)) cache.set(key, make());
  return cache.get(key)!;
};

/** Equal columns have one key, in whatever order their properties stand. */
const columnKey = (column: ScanColumn): string =>
  JSON.stringify(Object.entries(column).toSorted(([a], [b]) => (a < b ? -1 : 1)));

/** A column that the program reads. A batch writes into `addresses` where its values lie. */
export interface ColumnPlace {
  readonly column: ScanColumn;
  readonly addresses: Region;
  readonly width: Width;
}

/** The steps and the workspace are for a person who has so many records in each table. */
interface PersonRoutine extends Finished {
  readonly steps: (records: number) => number;
  readonly misses: (records: number) => number;
  readonly workspace: (records: number) => number;
}

export class Program implements Layout, Linker {
  /** The names of the tables that it reads. */
  readonly tables: readonly string[];
  readonly index: Region;
  readonly columns = new Map<string, ColumnPlace>();
  readonly publicColumns = new Map<string, { column: PublicColumn; region: Region }>();
  readonly constants = new Map<string, { entries: readonly bigint[]; region: Region }>();
  /** Each person's records are sorted by these columns before any other routine runs. */
  readonly sortedBy = new Set<ScanColumn>();
  readonly #subroutines: Finished[] = [];
  readonly #calls = new Map<Subroutine, ReturnType<Linker['callOf']>>();
  readonly #added: PersonRoutine[] = [];
  /** The routines that sort by `sortedBy`. They are built on demand, and again after `add`. */
  #sorts: readonly PersonRoutine[] | undefined;
  #regionBytes = 0;
  /** It is encoded on demand, and again after `add` or `region`. */
  #code: Uint8Array | undefined;

  constructor(tables: readonly string[]) {
    this.tables = tables;
    this.index = this.region(INDEX_WORDS);
  }

  get regionBytes(): number {
    return this.#regionBytes;
  }

  /** The steps for a person who has so many records in each table. */
  steps(records: number): number {
    return this.#routines.reduce((sum, { steps }) => sum + steps(records), 0);
  }

  /** The cache misses of that person's searches. */
  misses(records: number): number {
    return this.#routines.reduce((sum, { misses }) => sum + misses(records), 0);
  }

  /** The bytes of each routine's workspace for that person. All routines reuse the same memory. */
  workspaces(records: number): readonly number[] {
    return this.#routines.map(({ workspace }) => workspace(records));
  }

  get code(): Uint8Array {
    this.#code ??= encodeModule([...this.#subroutines, ...this.#routines]);
    return this.#code;
  }

  /** The routines in the order in which they run. */
  get #routines(): readonly PersonRoutine[] {
    this.#sorts ??= recordSorts(this, [...this.sortedBy]).map((build) => this.#compile(build));
    return [...this.#sorts, ...this.#added];
  }

  /** Adds a routine. Records are then also sorted by the columns whose order it could observe. */
  add(build: BuildRoutine): void {
    const built = this.#compile((person, routine, order) => {
      build(person, routine, order);
      for (const column of order.observed) this.sortedBy.add(this.placeOf(column).column);
    });
    this.#added.push(built);
    this.#sorts = undefined;
    this.#code = undefined;
  }

  #compile(build: BuildRoutine): PersonRoutine {
    const routine = new Routine(this, 1);
    const workspace = forOnePerson(routine, this, build);
    checkLocals(routine);
    return { routine, workspace, steps: stepsOf(routine.block), misses: stepsOf(routine.block, ownMisses) };
  }

  /** Allocates a region of that many words, and of one at least. */
  region(words: number): Region {
    const region = new Region(this.#regionBytes, Math.max(1, words));
    this.#regionBytes += 8 * region.length;
    this.#code = undefined;
    return region;
  }

  placeOf(column: ScanColumn): ColumnPlace {
    return memoized(this.columns, columnKey(column), () => ({
      column,
      addresses: this.region(COLUMN_WORDS),
      width: widthOf(column),
    }));
  }

  publicPlaceOf(column: PublicColumn): Region {
    const key = JSON.stringify(column);
    return memoized(this.publicColumns, key, () => ({ column, region: this.region(column.texts.length) })).region;
  }

  /** Returns the region of a lookup table of constants. */
  table(entries: readonly bigint[]): Region {
    return memoized(this.constants, entries.join(), () => ({ entries, region: this.region(entries.length) })).region;
  }

  /** Compiles a subroutine once, and returns the instruction that calls it. */
  callOf(subroutine: Subroutine, args: number): ReturnType<Linker['callOf']> {
    return memoized(this.#calls, subroutine, () => {
      const routine = new Routine(this, args);
      const results = subroutine(...routine.parameters).map((result) => routine.operand(result));
      const index = this.#subroutines.length;
      this.#subroutines.push({ routine, results });
      // A subroutine has no loop, so its steps are the same for any number of records.
      const steps = CALL_STEPS + stepsOf(routine.block)(0);
      return {
        instruction: { code: () => [CALL_OPCODE, ...unsigned(index)], conversions: [], steps },
        results: results.length,
      };
    });
  }
}

/**
 * A running program, with room for the decoded records of many people (rules A2, B4). Its memory is
 * allocated once, from public sizes. The scan fills it with whole people, batch after batch.
 *
 * Records stay where the scan put them, from place 1 on. Record 0 is NULL in every column.
 * `order` lists the records by person and table, and `starts` says where each such group begins.
 * The program's first routines may sort a person's part of `order` (sort-records.ts).
 *
 * For example, with one table, if records 1 and 3 are person 1's and record 2 is person 0's:
 *
 *   groups = [-, 1, 0, 1]   order = [0, 2, 1, 3]   starts = [1, 2, 4]
 */
import type { ScanColumn } from './columns.ts';
import type { Width } from './memory.ts';
import type { ColumnPlace, Program } from './program.ts';

export interface Capacity {
  readonly records: number;
  readonly people: number;
  /** A person with more records than this is not run, and so adds nothing to any total. */
  readonly recordsPerPerson: number;
}

export interface BatchColumn {
  readonly column: ScanColumn;
  readonly width: Width;
  /** The values: one or two int32 for each record, depending on `width`. */
  readonly numbers: Int32Array;
  /** 0 where the record has NULL, and else 1. */
  readonly known: Uint8Array;
}

export interface Memory {
  readonly buffer: ArrayBuffer;
  grow(pages: number): void;
}
/** Runs for one person of the batch, and returns the steps that it took. */
type CompiledRoutine = (person: number) => number;
declare const WebAssembly: {
  readonly Memory: new (pages: { initial: number }) => Memory;
  readonly Module: new (code: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: Record<string, CompiledRoutine> };
};

const PAGE_BYTES = 65_536;
const INT32_BYTES = 4;

export const newMemory = (bytes: number): Memory => new WebAssembly.Memory({ initial: Math.ceil(bytes / PAGE_BYTES) });

/** Enlarges a memory that no batch uses to `bytes` at least. Its pages stay where they are. */
export const growMemory = (memory: Memory, bytes: number): void => {
  const missingBytes = bytes - memory.buffer.byteLength;
  if (missingBytes > 0) memory.grow(Math.ceil(missingBytes / PAGE_BYTES));
};

/** The address of each array in a batch's memory, aligned to 8 bytes, and the total size. */
interface BatchLayout {
  readonly workspace: number;
  readonly starts: number;
  readonly order: number;
  readonly groups: number;
  readonly columns: readonly (ColumnPlace & { readonly numbers: number; readonly known: number })[];
  readonly bytes: number;
}

const layoutOf = (program: Program, { records, people, recordsPerPerson }: Capacity): BatchLayout => {
  let end = program.regionBytes;
  const reserve = (bytes: number): number => {
    const start = end;
    end += 8 * Math.ceil(bytes / 8);
    return start;
  };
  return {
    workspace: reserve(Math.max(0, ...program.workspaces(recordsPerPerson))),
    starts: reserve(INT32_BYTES * (people * program.tables.length + 1)),
    order: reserve(INT32_BYTES * (records + 1)),
    groups: reserve(INT32_BYTES * (records + 1)),
    columns: Array.from(program.columns.values(), (place) => ({
      ...place,
      numbers: reserve(place.width * (records + 1)),
      known: reserve(records + 1),
    })),
    bytes: end,
  };
};

export const batchBytes = (program: Program, capacity: Capacity): number => layoutOf(program, capacity).bytes;

/** Clears the regions, and writes into them the arrays' addresses and the constant tables. */
const initializeRegions = (program: Program, layout: BatchLayout, memory: ArrayBuffer): void => {
  const { starts, order, workspace, columns } = layout;
  new Uint8Array(memory).fill(0, 0, program.regionBytes);
  program.index.words(memory).set([starts, order, workspace].map(BigInt));
  for (const { addresses, numbers, known } of columns) addresses.words(memory).set([numbers, known].map(BigInt));
  for (const { region, entries } of program.constants.values()) region.words(memory).set(entries);
};

/** Counts each group's records. They mostly lie side by side, so this goes run by run. */
const countRecords = (groups: Int32Array, counts: Int32Array): void => {
  for (let record = groups.length - 1; record > 0;) {
    const group = groups[record]!;
    const last = record;
    while (record > 0 && groups[record] === group) record--;
    counts[group]! += last - record;
  }
};
/** Fills `order` from the back, also run by run. Afterwards `ends` has each group's start. */
const listRecords = (groups: Int32Array, ends: Int32Array, order: Int32Array): void => {
  for (let record = groups.length - 1; record > 0;) {
    const group = groups[record]!;
    let end = ends[group]!;
    while (record > 0 && groups[record] === group) {
      end--;
      order[end] = record;
      record--;
    }
    ends[group] = end;
  }
};

type Compiling = <Module>(compile: () => Module, records: number) => Module;
let compiling: Compiling = (compile) => compile();

/** Lets a local trial set V8's flags around each compilation. A slice never calls this. */
export const wrapCompiling = (wrapper: Compiling): void => {
  compiling = wrapper;
};

/** A module is only code. Each batch has an instance of its own. */
const modules = new WeakMap<Uint8Array, object>();

export const compileModule = (code: Uint8Array, records: number): object => {
  const module = modules.get(code) ?? compiling(() => new WebAssembly.Module(code), records);
  modules.set(code, module);
  return module;
};

export class Batch {
  readonly memory: ArrayBuffer;
  readonly columns: readonly BatchColumn[];
  /** Each record's group, which is `person * tables + table`. People count from 0 in each batch. */
  readonly groups: Int32Array;
  /** The steps that the routines have counted so far. */
  steps = 0;
  readonly #starts: Int32Array;
  readonly #order: Int32Array;
  readonly #tables: number;
  readonly #recordsPerPerson: number;
  readonly #routines: readonly CompiledRoutine[];

  /** The memory has `batchBytes` at least, and may hold anything. */
  constructor(program: Program, capacity: Capacity, memory: Memory) {
    const layout = layoutOf(program, capacity);
    const { starts, order, groups, columns } = layout;
    const module = compileModule(program.code, capacity.records);
    const { exports } = new WebAssembly.Instance(module, { kernel: { memory } });
    const records = capacity.records + 1;
    this.memory = memory.buffer;
    this.#routines = Object.values(exports);
    this.#tables = program.tables.length;
    this.#recordsPerPerson = capacity.recordsPerPerson;
    this.#starts = new Int32Array(this.memory, starts, capacity.people * this.#tables + 1);
    this.#order = new Int32Array(this.memory, order, records);
    this.groups = new Int32Array(this.memory, groups, records);
    this.columns = columns.map(({ column, width, numbers, known }) => ({
      column,
      width,
      numbers: new Int32Array(this.memory, numbers, (records * width) / INT32_BYTES),
      known: new Uint8Array(this.memory, known, records),
    }));

    // Set up record 0, the NULL record.
    this.#order[0] = 0;
    for (const { known } of this.columns) known[0] = 0;
    initializeRegions(program, layout, this.memory);
  }

  /** Orders the first so many records by a counting sort, so the files may have any order. */
  arrange(records: number, people: number): void {
    const groups = this.groups.subarray(0, records + 1);
    const starts = this.#starts.subarray(0, people * this.#tables + 1).fill(0);
    // `starts` holds first each group's count, then its end, and at last its start.
    countRecords(groups, starts);
    let end = 1;
    for (let group = 0; group < starts.length - 1; group++) {
      end += starts[group]!;
      starts[group] = end;
    }
    if (end !== records + 1) throw new RangeError('a record belongs to nobody of its batch');
    starts[starts.length - 1] = end;
    listRecords(groups, starts, this.#order);
  }

  /** The places of a person's records of one table. */
  recordsOf(person: number, table: number): Int32Array {
    const group = person * this.#tables + table;
    return this.#order.subarray(this.#starts[group], this.#starts[group + 1]);
  }

  isCapped(person: number): boolean {
    const group = person * this.#tables;
    return this.#starts[group + this.#tables]! - this.#starts[group]! > this.#recordsPerPerson;
  }

  run(person: number): void {
    if (this.isCapped(person)) throw new RangeError('the workspace has no room for this person');
    for (const routine of this.#routines) this.steps += routine(person);
  }
}

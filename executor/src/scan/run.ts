/**
 * Decodes the records of one range of subjects into batches of whole people, and runs a compiled
 * plan for each person (rule B4). A subject's place is their index among the eligible subjects.
 * Public texts are the constants of the plan, which are decoded once beforehand.
 */
import { setImmediate } from 'node:timers/promises';
import { BLOB, type DuckDBVector } from '@duckdb/node-api';
import type { Collector, ExecutionContext } from '../execution-context.ts';
import { Batch, type BatchColumn, type Memory } from '../kernel/batch.ts';
import { widthOf, type PublicColumn, type ScanColumn } from '../kernel/columns.ts';
import type { Program } from '../kernel/program.ts';
import { canReadLinksDirectly, directLinkReader } from './links/direct-reader.ts';
import { engineLinkReader } from './links/engine-reader.ts';
import { LinkFiller } from './links/fill.ts';
import type { RunCapacity } from './capacity.ts';
import { ColumnSql, saltOf, withSteps } from './column-sql.ts';
import { bufferSizesOf, DirectReader } from './direct/direct-reader.ts';
import { engineReader } from './engine-reader.ts';
import { buffersIn, type Buffers } from './parquet/buffers.ts';
import type { Places, RangeReader } from './reader.ts';
import { isRanked, rankingBytes, TextRanks } from './text-ranks.ts';
import { copyDigests, copyHalves, copyInline, copyKnown, numbersOf } from './vectors.ts';

type AfterPerson = Collector<unknown>['afterPerson'];

/** The run yields to the event loop after this many steps, so that a cancelled task can stop. */
const STEPS_PER_TURN = 100_000_000;

type Target = Pick<BatchColumn, 'numbers' | 'known'> & { readonly column: ScanColumn | PublicColumn };

/** A column of the plan's own texts. `indices` says which text each decoded row belongs to. */
type PublicTarget = Omit<Target, 'column'> & { readonly column: PublicColumn; readonly indices: number[] };

/** Fills batch after batch with whole people. A person with too many records is skipped. */
const packBatches = (recordCounts: Int32Array, capacity: RunCapacity): readonly Places[] => {
  const batches: { first: number; end: number; skipped: number[]; records: number }[] = [];
  recordCounts.forEach((count, place) => {
    const isSkipped = count > capacity.recordsPerPerson;
    const records = isSkipped ? 0 : count;
    let batch = batches.at(-1);
    if (!batch || batch.records + records > capacity.records) {
      batch = { first: place, end: place, skipped: [], records: 0 };
      batches.push(batch);
    }
    batch.end++;
    batch.records += records;
    if (isSkipped) batch.skipped.push(place);
  });
  return batches;
};

export class Run {
  readonly batch: Batch;
  /** The people so far who had more records than the cap. */
  capped = 0;
  readonly #execution: ExecutionContext;
  readonly #program: Program;
  readonly #capacity: RunCapacity;
  readonly #ranks: TextRanks;
  readonly #buffers: Buffers | undefined;
  /** Undefined if DuckDB reads the linked files. */
  readonly #linkBuffers: Buffers | undefined;
  readonly #salt: string;

  private constructor(execution: ExecutionContext, program: Program, capacity: RunCapacity, memory: Memory) {
    this.#execution = execution;
    this.#program = program;
    this.#capacity = capacity;
    this.#salt = saltOf(program);
    this.batch = new Batch(program, capacity, memory);
    if (capacity.isDirect) this.#buffers = buffersIn(memory, bufferSizesOf(program, execution));
    if (canReadLinksDirectly(program, execution)) this.#linkBuffers = this.#buffers;
    this.#ranks = new TextRanks(rankingBytes(program, capacity.records));
  }

  /** Compiles the program, and opens the database if the run needs it. It reads no record. */
  static async prepare(
    execution: ExecutionContext,
    program: Program,
    capacity: RunCapacity,
    memory: Memory,
  ): Promise<Run> {
    const run = new Run(execution, program, capacity, memory);
    // The padded time has no allowance for a database's start.
    if (!run.#buffers || !run.#linkBuffers) await execution.database.open();
    await run.#decodePublicTexts();
    return run;
  }

  /** Runs the program for each subject. `ownSteps` says about how long `afterPerson` takes. */
  async forEachPerson(afterPerson?: AfterPerson, ownSteps = 0): Promise<void> {
    const { database, sizes } = this.#execution;
    if (sizes.subjects === 0) return;
    const reader = this.#buffers
      ? new DirectReader(this.#execution, this.#program, this.batch, this.#buffers)
      : await engineReader(this.#execution, this.#program, this.batch, this.#capacity, this.#copy.bind(this));
    const linkReader = this.#linkBuffers
      ? directLinkReader(this.#execution, this.#linkBuffers)
      : engineLinkReader(this.#execution, this.#program, this.#copy.bind(this));
    const links = new LinkFiller(this.#program, this.batch, linkReader);
    for (const places of await this.#batchesOf(reader)) {
      this.#ranks.forgetRecords();
      const records = await reader.decode(places);
      await links.fill(records);
      this.batch.arrange(records, places.end - places.first);
      for (let place = places.first; place < places.end;) {
        place = this.#runSome(places, place, afterPerson, ownSteps);
        await setImmediate();
        database.throwIfInterrupted();
      }
    }
  }

  /** Runs people from place `from` on, for about `STEPS_PER_TURN` steps. Returns the next place. */
  #runSome({ first, end, skipped }: Places, from: number, afterPerson: AfterPerson, ownSteps: number): number {
    const { batch } = this;
    const ranked = batch.columns.filter(({ column }) => isRanked(column));
    let place = from;
    let stepLimit = batch.steps + STEPS_PER_TURN;
    while (place < end && batch.steps < stepLimit) {
      const person = place - first;
      const isCapped = batch.isCapped(person) || skipped.includes(place);
      if (isCapped) this.capped++;
      else {
        if (ranked.length > 0) this.#ranks.rank(batch, ranked, person);
        batch.run(person);
      }
      afterPerson?.(place, isCapped);
      stepLimit -= ownSteps;
      place++;
    }
    return place;
  }

  /**
   * Splits the subjects into batches. It counts each person's records first, unless the whole range
   * fits into one batch.
   */
  async #batchesOf(reader: RangeReader): Promise<readonly Places[]> {
    const { sizes } = this.#execution;
    if (sizes.records <= this.#capacity.records) return [{ first: 0, end: sizes.subjects, skipped: [] }];
    return packBatches(await reader.count(), this.#capacity);
  }

  /**
   * Copies a DuckDB vector into a column from index `at` on, converted as its view requires. A
   * text's identity is three int32: the view `identity` takes two, and `identityEnd` the third.
   */
  #copy(vector: DuckDBVector, target: Target, at: number): void {
    const { column, numbers, known } = target;
    const perItem = widthOf(column) / 4;
    const view = 'view' in column ? column.view.kind : undefined;
    copyKnown(vector, known, at);
    if (isRanked(column)) this.#ranks.keep(vector, target, at);
    else if (view === 'identity') copyInline(vector, 0, 2, numbers, at);
    else if (view === 'identityEnd') copyInline(vector, 2, 1, numbers, at);
    else if (view === 'digest' && vector.type === BLOB) copyDigests(vector, numbers, at);
    else if ('word' in column) copyHalves(vector, column.word, numbers, at);
    else numbers.set(numbersOf(vector, perItem), at * perItem);
  }

  /** The plan's own texts go through the same SQL as those of the records. */
  async #decodePublicTexts(): Promise<void> {
    const targets = Array.from(this.#program.publicColumns.values(), ({ column, region }) => ({
      column,
      region,
      indices: new Array<number>(),
      numbers: new Int32Array(2 * region.length),
      known: new Uint8Array(region.length),
    }));
    for (const target of targets) await this.#scanPublicColumn(target);
    this.#ranks.rankPublic(targets.filter(({ column }) => isRanked(column)).map(({ numbers }) => numbers));
    for (const { column, region, indices, numbers, known } of targets) {
      const decoded = widthOf(column) === 8 ? new BigInt64Array(numbers.buffer) : numbers;
      const words = region.words(this.batch.memory);
      for (const [i, index] of indices.entries()) words[index] = known[i] ? BigInt(decoded[i]!) : 0n;
    }
  }

  async #scanPublicColumn(target: PublicTarget): Promise<void> {
    const { texts, steps, view } = target.column;
    const sql = new ColumnSql(this.#salt);
    const selected = ['CAST(r.index - 1 AS INTEGER)', sql.view(withSteps('r.text', steps), view)];
    const list = sql.parameters.add(texts);
    const from = [`unnest(${list}::VARCHAR[]) WITH ORDINALITY r(text, index)`, ...sql.joins].join(' ');
    await this.#execution.database.scan({ selected, from, parameters: sql.parameters.list }, ([indices, vector]) => {
      this.#copy(vector!, target, target.indices.length);
      target.indices.push(...numbersOf(indices!, 1));
    });
  }
}

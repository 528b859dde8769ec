/**
 * Runs one plan over one range of a snapshot. The result is the output's numbers and any audience
 * or features for the Vault to keep (S8, B4, B7, T1, X3).
 */
import { stat } from 'node:fs/promises';
import { outputLength, reportOf, type Plan } from '@scs/protocol/plan';
import { isJoin } from '@scs/protocol/sql';
import { runBuiltIn } from './compute/built-in.ts';
import { runModule } from './compute/module.ts';
import { outputOf } from './compute/outputs.ts';
import { unfitness } from './column-checks.ts';
import { eligibleMask } from './eligible-mask.ts';
import { done, failed, type ExecutorOutcome } from './fault.ts';
import { realTimer, StartedDatabase, type QueryLimits, type LockedDatabase, type Timer } from './locked-database.ts';
import type { PlanInputs, PlanResult, ExecutionContext } from './execution-context.ts';
import { thisMachine, type Machine } from './machine.ts';
import { beginHold, type OnOverrun } from './release-time.ts';
import { runJoinSide } from './sql/join-side.ts';
import { AUDIENCE_WORD, compile, compileAudience } from './sql/query.ts';
import { runReport } from './sql/report.ts';
import { countParquetRows, forEachRange, isOutOfMemory, segmentPaths } from './subject-ranges.ts';

export type { PlanInputs, PlanResult };

/** DuckDB's messages may quote values, so only the kind of error is passed on. */
export const readFault = (thrown: unknown): ExecutorOutcome<never> =>
  isOutOfMemory(thrown)
    ? failed('MemoryExceeded', "The slice's memory limit is too small to read this Vault's snapshots.")
    : failed('SnapshotUnreadable', 'The snapshot or the list of eligible subjects is not a readable Parquet file.');

type Rows = readonly (readonly unknown[])[];

/** Runs a statement for each range of subjects in turn, and passes its rows to `take`. */
const overRanges = (
  execution: ExecutionContext,
  compiled: typeof compile,
  take: (rows: Rows) => void,
): Promise<void> => {
  const { database, plan, files, columns } = execution;
  return forEachRange(execution, async (subjects) =>
    take(await database.rows(compiled(plan, columns, { ...files, subjects }))),
  );
};
const cellsOf = async (execution: ExecutionContext): Promise<readonly bigint[]> => {
  const numbers = Array.from({ length: outputLength(execution.plan) }, () => 0n);
  await overRanges(execution, compile, (rows) => {
    for (const [place, number] of rows) numbers[Number(place)]! += BigInt(String(number));
  });
  return numbers;
};
const audienceOf = async (execution: ExecutionContext): Promise<Uint8Array> => {
  if (!execution.plan.audience) return new Uint8Array();
  const bitmap = new Uint8Array(Math.ceil((await countParquetRows(execution.database, execution.files.eligible)) / 8));
  await overRanges(execution, compileAudience, (rows) => {
    for (const [word, bits] of rows)
      for (let byte = 0; byte < AUDIENCE_WORD / 8; byte++) {
        const at = (Number(word) * AUDIENCE_WORD) / 8 + byte;
        if (at < bitmap.length) bitmap[at]! |= Number(bits) >>> (8 * byte);
      }
  });
  return bitmap;
};
const computed = async (
  execution: ExecutionContext,
  compute: NonNullable<Plan['compute']>,
): Promise<ExecutorOutcome<PlanResult>> => {
  const { program } = compute;
  const { eligible, parameters = [] } = execution.files;
  const output = outputOf(compute, await countParquetRows(execution.database, eligible), parameters);
  return program.kind === 'module'
    ? runModule(execution, compute, program, output)
    : runBuiltIn(execution, program, output);
};

/** Fails unless the files have the columns that the plan reads. */
export const executionOf = async (
  given: Omit<ExecutionContext, 'columns'>,
): Promise<ExecutorOutcome<ExecutionContext>> => {
  const { database, plan, files } = given;
  const columns = await database.columns(files.snapshot);
  const eligible = await database.columns(files.eligible);
  // Both files must use the same type, because a conversion could merge two subjects.
  if (eligible.get('subject') !== columns.get('subject'))
    return failed('ColumnTypeUnfit', "The eligible subjects are not of the snapshot's type of subject.");
  const unfit = unfitness(plan, columns);
  if (unfit) return unfit;
  const mask = files.lastSubject === undefined ? await eligibleMask(database, files.eligible, columns) : undefined;
  return done({ ...given, columns, files: { ...files, ...(mask && { mask }) } });
};

/** Runs the plan in a database that is locked already. Throws DuckDB's errors. */
export const evaluate = async (given: Omit<ExecutionContext, 'columns'>): Promise<ExecutorOutcome<PlanResult>> => {
  const checked = await executionOf(given);
  if (!checked.ok) return checked;
  const execution = checked.value;
  const { plan } = execution;
  const report = reportOf(plan);
  if (report) return done(await (isJoin(report) ? runJoinSide(execution, report) : runReport(execution, report)));
  if (plan.compute) return computed(execution, plan.compute);
  return done({ cells: await cellsOf(execution), audience: await audienceOf(execution) });
};

/** With less data than this, a thread costs more than it saves. */
const BYTES_PER_THREAD = 1024 * 1024;
const threadsFor = async (files: PlanInputs, most: number): Promise<number> => {
  const segments = await Promise.all(segmentPaths(files).map((path) => stat(path)));
  return Math.min(most, Math.ceil(segments.reduce((bytes, { size }) => bytes + size, 0) / BYTES_PER_THREAD));
};

/** With a pace, an outcome is held until its public time (rule B4). */
interface Pace {
  readonly machine: Machine;
  readonly onOverrun?: OnOverrun | undefined;
}

const tooLong = (publicMs: number, timeoutMs: number): ExecutorOutcome<never> =>
  failed(
    'ExecutorTimeout',
    `At this Vault's size the plan takes up to ${Math.ceil(publicMs)} ms, and a slice has ${timeoutMs}. Split the report, compute less for each record, or have the Vault's operator lower spec.resources.rangeRecords.`,
  );

/**
 * Never throws: every failure becomes a fault with a stable code. `started` cannot be reused.
 * Without `pace` the outcome comes at once, and its time tells about the records.
 */
export const runPlan = async (
  plan: Plan,
  files: PlanInputs,
  limits: QueryLimits,
  timer: Timer = realTimer,
  started: Promise<StartedDatabase> = StartedDatabase.start(),
  pace?: Pace,
): Promise<ExecutorOutcome<PlanResult>> => {
  let expired = false;
  let database: LockedDatabase | undefined;
  const waited = Promise.withResolvers<void>();
  const cancelTimer = timer(limits.timeoutMs, () => {
    expired = true;
    waited.resolve();
    database?.interrupt();
  });
  const tooSlow = () => failed('ExecutorTimeout', `The query did not end within ${limits.timeoutMs} ms.`);
  const close = (): void => {
    database?.[Symbol.dispose]();
    database = undefined;
  };
  try {
    const threads = await threadsFor(files, limits.threads);
    database = await (await started).lock([...segmentPaths(files), files.eligible], { ...limits, threads });
    if (expired) return tooSlow();
    const given = { ...limits, database, plan, files };
    using hold = pace && (await beginHold(given, pace.machine, pace.onOverrun));
    if (hold && hold.publicMs >= limits.timeoutMs) return tooLong(hold.publicMs, limits.timeoutMs);
    const outcome = await evaluate({ ...given, onSplit: hold?.onSplit }).catch(readFault);
    if (hold) {
      // The time of closing follows from the memory that was used, so it is held too.
      close();
      await waited.promise.finally(timer(hold.end(), waited.resolve));
    }
    return expired ? tooSlow() : outcome;
  } catch (thrown) {
    return expired ? tooSlow() : readFault(thrown);
  } finally {
    cancelTimer();
    // Closing takes as long as a small query, so the caller gets the answer first.
    setImmediate(close);
  }
};

/**
 * Runs each plan in its own DuckDB instance, because a lock can't be undone, and holds each outcome
 * until its public time.
 */
export class PlanRunner {
  readonly #threads: number;
  #next: Promise<StartedDatabase> | undefined;
  readonly #machine: Machine;
  constructor(threads: number, machine = thisMachine) {
    this.#machine = machine;
    this.#threads = threads;
  }
  /** Starts the next plan's database ahead of time. It never rejects: `run` reports any failure. */
  async prepare(): Promise<void> {
    this.#next ??= StartedDatabase.start();
    await this.#next.catch(() => undefined);
  }
  run(
    plan: Plan,
    files: PlanInputs,
    limits: Omit<QueryLimits, 'threads'>,
    timer?: Timer,
    onOverrun?: OnOverrun,
  ): Promise<ExecutorOutcome<PlanResult>> {
    const started = this.#next;
    this.#next = undefined;
    // A slice's next range follows at once. Starting its database would disturb the measure.
    const slowness: Machine['slowness'] = (database) =>
      this.#machine.slowness(database).finally(() => void this.prepare());
    const machine = { ...this.#machine, slowness };
    return runPlan(plan, files, { ...limits, threads: this.#threads }, timer, started, { machine, onOverrun });
  }
}

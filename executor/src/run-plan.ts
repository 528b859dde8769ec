/**
 * Runs one plan over one range of a snapshot. The result is the output's numbers and any audience
 * or features for the Vault to keep (S8, B4, B7, T1, X3).
 */
import { statSync } from 'node:fs';
import type { Plan } from '@scs/protocol/plan';
import type { Job, PlanInputs, PlanResult } from './execution-context.ts';
import { failed, type ExecutorOutcome } from './fault.ts';
import { jobOf } from './jobs.ts';
import {
  LockedDatabase,
  realTimer,
  StartedDatabase,
  type QueryLimits,
  type StartDatabase,
  type Timer,
} from './locked-database.ts';
import { thisMachine, type Machine } from './machine.ts';
import { prepare, runJob, type Given } from './prepare.ts';
import { beginHold, type OnOverrun } from './release-time.ts';
import { inputPaths, segmentPaths } from './scan/files.ts';

export type { PlanInputs, PlanResult };

/** DuckDB's messages may quote values, so only the kind of error is passed on. */
export const readFault = (thrown: unknown): ExecutorOutcome<never> =>
  thrown instanceof Error && /Out of Memory/i.test(thrown.message)
    ? failed('MemoryExceeded', "The slice's memory limit is too small to read this Vault's snapshots.")
    : failed('SnapshotUnreadable', 'The snapshot or the list of eligible subjects is not a readable Parquet file.');

/**
 * Returns a fault if the computation failed for anybody. Trials and tests report the people whose
 * vectors fail, so that no bug hides as bias.
 */
export const failuresFault = (failures: readonly string[]): ExecutorOutcome<never> | undefined => {
  if (failures.length === 0) return undefined;
  return failed(
    'ExecutorFaulty',
    `The computation failed for ${failures.length} of the people (${failures[0]}). A slice would add zeros for them, and bias the answer. Please report this bug.`,
  );
};

/** Runs the plan outside a slice, in a database that is locked already. Throws DuckDB's errors. */
export const evaluate = async (given: Given): Promise<ExecutorOutcome<PlanResult>> => {
  const failures: string[] = [];
  const outcome = await runJob({ ...given, onFailure: (failure) => failures.push(failure) }, jobOf);
  return failuresFault(failures) ?? outcome;
};

/** With less data than this, a thread costs more than it saves. */
const BYTES_PER_THREAD = 1024 * 1024;
const threadsFor = (files: PlanInputs, maxThreads: number): number => {
  const bytes = segmentPaths(files).reduce((sum, path) => sum + statSync(path).size, 0);
  return Math.min(maxThreads, Math.ceil(bytes / BYTES_PER_THREAD));
};

/**
 * Turns on timing padding: the outcome is held back until a time that reveals nothing about the
 * records (rule B4). `onOverrun` is called if the work takes longer.
 */
interface Pace {
  readonly machine: Machine;
  readonly onOverrun?: OnOverrun | undefined;
}

const reportJobs = { linked: new WeakMap<Plan, Job>(), unlinked: new WeakMap<Plan, Job>() };

/** Compiles a report once for all ranges of its task. Its job keeps nothing of a run. */
const jobForAllRanges = (plan: Plan, hasLinkedFiles: boolean): Job => {
  const jobs = hasLinkedFiles ? reportJobs.linked : reportJobs.unlinked;
  const job = jobs.get(plan) ?? jobOf(plan);
  if (plan.kind === 'report') jobs.set(plan, job);
  return job;
};

const paddingExceedsTimeout = (publicMs: number, timeoutMs: number): ExecutorOutcome<never> =>
  failed(
    'ExecutorTimeout',
    `At this Vault's size the plan takes up to ${Math.ceil(publicMs)} ms, and a slice has ${timeoutMs}. Split the report, compute less for each record, or have the Vault's operator lower spec.resources.rangeRecords.`,
  );

/**
 * Runs the plan on the files, within its limits. Never throws: every failure becomes a fault with a
 * stable code. `start` is called only if the run needs DuckDB. A slice gives a `pace`. Without one,
 * the outcome and its time tell about the records.
 */
export const runPlan = async (
  plan: Plan,
  files: PlanInputs,
  limits: QueryLimits,
  timer: Timer = realTimer,
  start?: StartDatabase,
  pace?: Pace,
): Promise<ExecutorOutcome<PlanResult>> => {
  let expired = false;
  let database: LockedDatabase | undefined;
  const waitEnded = Promise.withResolvers<void>();
  const cancelTimeout = timer(limits.timeoutMs, () => {
    expired = true;
    waitEnded.resolve();
    database?.interrupt();
  });
  const timedOut = (): ExecutorOutcome<never> =>
    failed('ExecutorTimeout', `The query did not end within ${limits.timeoutMs} ms.`);
  const close = (): void => {
    database?.[Symbol.dispose]();
    database = undefined;
  };
  try {
    const threads = threadsFor(files, limits.threads);
    database = new LockedDatabase(inputPaths(files), { ...limits, threads }, start);
    if (expired) return timedOut();
    const given = { ...limits, database, plan, files };
    if (!pace) {
      const unpadded = await evaluate(given);
      return expired ? timedOut() : unpadded;
    }

    const prepared = await prepare(given, jobForAllRanges);
    if (!prepared.ok) return prepared;
    using ready = prepared.value;
    using hold = await beginHold(ready, pace.machine, pace.onOverrun);
    if (hold.publicMs >= limits.timeoutMs) return paddingExceedsTimeout(hold.publicMs, limits.timeoutMs);
    const outcome = await ready.finish().catch(readFault);
    // Closing takes longer if more memory was used, so it happens within the padded time.
    close();
    // Wait for the rest of the padded time, or for the timeout if that comes first.
    const remainingMs = hold.end();
    const cancelPadding = timer(remainingMs, waitEnded.resolve);
    await waitEnded.promise.finally(cancelPadding);
    return expired ? timedOut() : outcome;
  } catch (thrown) {
    return expired ? timedOut() : readFault(thrown);
  } finally {
    cancelTimeout();
    // Closing takes as long as a small query, so the caller gets the answer first.
    setImmediate(close);
  }
};

/**
 * Holds each outcome until its padded time. A plan that needs DuckDB gets an instance of its own,
 * because a lock can't be undone.
 */
export class PlanRunner {
  readonly #threads: number;
  #next: Promise<StartedDatabase> | undefined;
  readonly #machine: Machine;
  constructor(threads: number, machine = thisMachine) {
    this.#machine = machine;
    this.#threads = threads;
  }
  /** Starts a database for the next plan that needs one. It never rejects: `run` reports any failure. */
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
    const start: StartDatabase = () => {
      const started = this.#next ?? StartedDatabase.start();
      this.#next = undefined;
      return started;
    };
    // A slice's next range follows at once, so its database starts early. It starts only after the
    // machine's speed is measured, because it would disturb that measure.
    const slowness: Machine['slowness'] = () => this.#machine.slowness().finally(() => void this.prepare());
    const machine = { ...this.#machine, slowness };
    return runPlan(plan, files, { ...limits, threads: this.#threads }, timer, start, { machine, onOverrun });
  }
}

/**
 * Timing padding: the executor holds its answer back until a public time, so that the duration reveals nothing about
 * the records (rule B4; docs/design/side-channels.md, "Timing padding"). That time follows from the plan's worst-case
 * cost, the padded sizes of the files, and the machine's speed. Work that takes longer is an overrun.
 */
import { paddedCount } from '@scs/protocol/core';
import { programMs, type Plan } from '@scs/protocol/plan';
import { scatteredNs, searchesNs, worstCaseMs } from './cost.ts';
import type { Job, PlanInputs } from './execution-context.ts';
import type { Machine } from './machine.ts';
import type { Prepared } from './prepare.ts';
import { touchPages } from './run-memory.ts';
import { paddedSizes, type RunCapacity } from './scan/capacity.ts';
import { textsNs, type RangeShape } from './scan/text-cost.ts';

/** Opening the files and finding the eligible subjects, in a process that has not done so yet. */
const OPENING_MS = 30;
/** The time of one value of a hashed attribute. */
const HASH_MS = 0.012;
/** The number of those values is padded to a multiple of this. */
const HASH_STEP = 2_048;

/**
 * The padded time of a submitter's WebAssembly module. It is not scaled by the machine's speed,
 * because a module's limits already allow for slow machines.
 */
const moduleMs = (plan: Plan, { shareSubjects, bandSubjects = 0 }: PlanInputs): number =>
  plan.kind === 'compute' && plan.compute.program.kind === 'module'
    ? programMs(plan.compute.program, shareSubjects ?? bandSubjects)
    : 0;

/** An answer that is handed in by this fraction of the execution window is still in time. */
const LAST_RELEASE_FRACTION = 3 / 4;

/**
 * Returns when to release an answer that took `busyMs` and has the padded time `publicMs`. An
 * overrun goes to the next doubling of the padded time, or to three quarters of the policy's
 * window. The task's deadline plays no part, because the submitter chooses it.
 */
export const releaseMs = (publicMs: number, busyMs: number, windowMs: number): number => {
  if (busyMs <= publicMs) return publicMs;
  const doubledMs = publicMs * 2 ** Math.ceil(Math.log2(busyMs / publicMs));
  const lastMs = LAST_RELEASE_FRACTION * windowMs;
  return busyMs <= lastMs ? Math.min(doubledMs, lastMs) : doubledMs;
};

/** An answer is late through its own `work`, or through other `load` on the machine. */
type OverrunCause = 'work' | 'load';
export type OnOverrun = (cause: OverrunCause) => void;

/** CPU time beyond the padding, to compile code, collect garbage and start the next database. */
const CPU_ALLOWANCE_MS = 250;
const WATCH_MS = 100;

const overrunCause = (publicMs: number, busyMs: number, cpuMs: number): OverrunCause | undefined => {
  if (busyMs <= publicMs) return undefined;
  return cpuMs > publicMs + CPU_ALLOWANCE_MS ? 'work' : 'load';
};

/** The timing padding of one run. `publicMs` is its padded time. */
export interface Hold extends Disposable {
  readonly publicMs: number;
  /** Call it when the work is done or stopped. Returns how long its answer must still wait. */
  readonly end: () => number;
}

/** The worst-case time of a run on the reference machine, apart from a module and from hashing. */
export const referenceMsOf = (job: Job<unknown>, execution: RangeShape, capacity: RunCapacity): number => {
  const sizes = paddedSizes(execution.sizes);
  const addedNs =
    textsNs(job.program, execution, capacity) +
    scatteredNs(job.program, sizes, capacity) +
    searchesNs(job.program, sizes, capacity);
  return OPENING_MS + worstCaseMs(job, sizes, capacity) + addedNs / 1e6;
};

/**
 * The time to hash the values of hashed attributes. A file's dictionary decides their number, and
 * no condition of a plan can change it.
 */
const hashingMs = (hashedValues: number, slowness: number): number =>
  hashedValues === 0 ? 0 : slowness * HASH_MS * paddedCount(hashedValues, HASH_STEP);

interface Timing {
  readonly allowedMs: number;
  readonly busyMs: number;
  readonly cause: OverrunCause | undefined;
}

/** Times a run from its construction on, and reports the first overrun. */
class OverrunWatch {
  readonly #machine: Machine;
  readonly #allowedMs: () => number;
  readonly #onOverrun: OnOverrun | undefined;
  readonly #began: number;
  readonly #cpuBegan: number;
  readonly #polling: NodeJS.Timeout | undefined;
  #hasReported = false;

  constructor(machine: Machine, allowedMs: () => number, onOverrun: OnOverrun | undefined) {
    this.#machine = machine;
    this.#allowedMs = allowedMs;
    this.#onOverrun = onOverrun;
    this.#began = machine.now();
    this.#cpuBegan = machine.cpuMs?.() ?? 0;
    // A submitter who sees no answer after the padding can cancel, so the report can't wait.
    this.#polling = machine.cpuMs ? setInterval(() => this.#poll(), WATCH_MS).unref() : undefined;
  }

  finish(): Timing {
    this.stopPolling();
    const timing = this.#measure();
    if (timing.cause) this.#reportOnce(timing.cause);
    return timing;
  }

  stopPolling(): void {
    clearInterval(this.#polling);
  }

  #poll(): void {
    if (this.#measure().cause === 'work') this.#reportOnce('work');
  }

  #measure(): Timing {
    const machine = this.#machine;
    const allowedMs = this.#allowedMs();
    const busyMs = machine.now() - this.#began;
    const cpuMs = machine.cpuMs ? machine.cpuMs() - this.#cpuBegan : busyMs;
    return { allowedMs, busyMs, cause: overrunCause(allowedMs, busyMs, cpuMs) };
  }

  #reportOnce(cause: OverrunCause): void {
    if (this.#hasReported) return;
    this.#onOverrun?.(cause);
    this.#hasReported = true;
  }
}

/**
 * Computes the padded time, and starts its clock. Call it before any record is read. `onOverrun` is
 * called once at most.
 */
export const beginHold = async (
  prepared: Prepared<unknown>,
  machine: Machine,
  onOverrun?: OnOverrun,
): Promise<Hold> => {
  const { database, plan, files, timeoutMs } = prepared.execution;
  const referenceMs = referenceMsOf(prepared.job, prepared.execution, prepared.capacity);
  // Only a task's first range needs fresh pages, so the others should not be padded for them.
  if (prepared.capacity.isDirect) touchPages(prepared.run.batch.memory);
  const slowness = await machine.slowness();
  const publicMs = slowness * referenceMs + moduleMs(plan, files);
  const watch = new OverrunWatch(machine, () => publicMs + hashingMs(database.hashedValues, slowness), onOverrun);
  const end: Hold['end'] = () => {
    const { allowedMs, busyMs } = watch.finish();
    return releaseMs(allowedMs, busyMs, timeoutMs) - busyMs;
  };
  return { publicMs, end, [Symbol.dispose]: () => watch.stopPolling() };
};

/**
 * The moment at which the executor hands in its answer (rule B4, ADR 0100). It follows from the
 * plan's worst-case cost, the padded sizes of the files, and the machine's speed.
 */
import { paddedCount } from '@scs/protocol/core';
import { programMs, type Plan } from '@scs/protocol/plan';
import { scatteredNs, searchesNs, worstCaseMs } from './cost.ts';
import type { PlanInputs } from './execution-context.ts';
import type { Machine } from './machine.ts';
import type { Prepared } from './prepare.ts';
import { touchPages } from './run-memory.ts';
import { paddedSizes } from './scan/capacity.ts';
import { textsNs } from './scan/text-cost.ts';

/** Opening the files and finding the eligible subjects, in a process that has not done so yet. */
const OPENING_MS = 30;
/** The time of one value of a hashed attribute. */
const HASH_MS = 0.012;
/** The number of those values is padded to a multiple of this. */
const HASH_STEP = 2_048;

/** The padded time of a module. It is not scaled, because its limits allow for slow machines. */
const moduleMs = ({ compute }: Plan, { shareSubjects, bandSubjects = 0 }: PlanInputs): number =>
  compute?.program.kind === 'module' ? programMs(compute.program, shareSubjects ?? bandSubjects) : 0;

/** An answer that waits for no more than this part of the window can still be released in it. */
const LAST_CLASS = 3 / 4;

/**
 * Returns when to release an answer that took `busyMs` and has the padded time `publicMs`. An
 * overrun goes to the next doubling of the padded time, or to the last class of the policy's
 * window. The task's deadline plays no part, because the submitter chooses it.
 */
export const releaseMs = (publicMs: number, busyMs: number, windowMs: number): number => {
  if (busyMs <= publicMs) return publicMs;
  const doubledMs = publicMs * 2 ** Math.ceil(Math.log2(busyMs / publicMs));
  const lastMs = LAST_CLASS * windowMs;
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

/**
 * Computes the padded time, and starts its clock. Call it before any record is read. `onOverrun` is
 * called once at most.
 */
export const beginHold = async (
  { execution, job, capacity, run }: Prepared<unknown>,
  machine: Machine,
  onOverrun?: OnOverrun,
): Promise<Hold> => {
  const { database, plan, files, timeoutMs } = execution;
  const sizes = paddedSizes(execution.sizes);
  const addedNs =
    textsNs(job.program, execution, capacity) +
    scatteredNs(job.program, sizes, capacity) +
    searchesNs(job.program, sizes, capacity);
  const referenceMs = OPENING_MS + worstCaseMs(job, sizes, capacity) + addedNs / 1e6;
  // Only a task's first range needs fresh pages, so the others should not be padded for them.
  if (capacity.isDirect) touchPages(run.batch.memory);
  const slowness = await machine.slowness(database);
  const publicMs = slowness * referenceMs + moduleMs(plan, files);
  const began = machine.now();
  const cpuBegan = machine.cpuMs?.() ?? 0;
  let reportedCause: OverrunCause | undefined;
  const measure = () => {
    // A file's dictionary decides how many values are hashed. No condition of a plan does.
    const hashingMs = database.hashedValues && slowness * HASH_MS * paddedCount(database.hashedValues, HASH_STEP);
    const allowedMs = publicMs + hashingMs;
    const busyMs = machine.now() - began;
    const cpuMs = machine.cpuMs ? machine.cpuMs() - cpuBegan : busyMs;
    return { allowedMs, busyMs, cause: overrunCause(allowedMs, busyMs, cpuMs) };
  };
  const reportOnce = (cause: OverrunCause | undefined): void => {
    if (cause && !reportedCause) onOverrun?.(cause);
    reportedCause ??= cause;
  };
  // A submitter who sees no answer after the padding can cancel, so the report can't wait.
  const watch = machine.cpuMs && setInterval(() => measure().cause === 'work' && reportOnce('work'), WATCH_MS).unref();
  const end: Hold['end'] = () => {
    clearInterval(watch);
    const { allowedMs, busyMs, cause } = measure();
    reportOnce(cause);
    return releaseMs(allowedMs, busyMs, timeoutMs) - busyMs;
  };
  return { publicMs, end, [Symbol.dispose]: () => clearInterval(watch) };
};

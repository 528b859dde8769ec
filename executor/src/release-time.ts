/**
 * The moment at which the executor hands in its answer (rule B4, ADR 0100). It follows from the
 * plan's worst-case cost, the padded sizes of the files, and the machine's speed.
 */
import { paddedCount } from '@scs/protocol/core';
import { programMs, type Plan } from '@scs/protocol/plan';
import { sourcesOf } from './column-checks.ts';
import { worstCaseMs } from './cost.ts';
import type { ExecutionContext, PlanInputs } from './execution-context.ts';
import type { Machine } from './machine.ts';
import type { Prepared } from './prepare.ts';
import { paddedSizes } from './scan/capacity.ts';
import { segmentPaths } from './scan/files.ts';

/** Opening the files and finding the eligible subjects, in a process that has not done so yet. */
const OPENING_MS = 30;
/** The time of one value of a hashed attribute, and the step to which their number is padded. */
const [HASH_MS, HASH_STEP] = [0.012, 2_048];

/** The time to read or digest a byte, and the bytes that count for a record at least. */
const BYTE_MS = 4e-6;
const LEAST_BYTES = 128;

/**
 * A plan cuts each text and digests each key, but reads all of it. Up to an average that few tables
 * reach, no length changes this time. Beyond it, the time doubles when the bytes of all records
 * together do.
 */
const readingTextsMs = async ({ database, plan, files, columns: types }: ExecutionContext, records: number) => {
  const columns = sourcesOf(plan).flatMap(({ derivation: { kind, from } }) =>
    kind === 'text' || (kind === 'key' && types.get(from) !== 'BIGINT') ? [from] : [],
  );
  if (columns.length === 0) return 0;
  const sql = `SELECT CAST(coalesce(sum(total_uncompressed_size), 0) AS VARCHAR) FROM parquet_metadata($1)
    WHERE list_contains($2, path_in_schema)`;
  const parameters = [segmentPaths(files), columns];
  const [[bytes] = ['0']] = await database.rows({ sql, parameters });
  const least = LEAST_BYTES * records * columns.length;
  return BYTE_MS * least * 2 ** Math.max(0, Math.ceil(Math.log2(Number(bytes) / least)));
};

/** A module's limits allow for slow machines already. */
const moduleMs = ({ compute }: Plan, { shareSubjects, bandSubjects = 0 }: PlanInputs): number =>
  compute?.program.kind === 'module' ? programMs(compute.program, shareSubjects ?? bandSubjects) : 0;

/** An answer that waits for no more than this part of the window can still be released in it. */
const LAST_CLASS = 3 / 4;

/**
 * An overrun goes to the next doubling of the padded time, or to the last class of the policy's
 * window. The task's deadline plays no part, because the submitter chooses it.
 */
export const releaseMs = (publicMs: number, busyMs: number, windowMs: number): number => {
  if (busyMs <= publicMs) return publicMs;
  const [doubledMs, lastMs] = [publicMs * 2 ** Math.ceil(Math.log2(busyMs / publicMs)), LAST_CLASS * windowMs];
  return busyMs <= lastMs ? Math.min(doubledMs, lastMs) : doubledMs;
};

/** An answer is late through its own `work`, or through other `load` on the machine. */
type OverrunCause = 'work' | 'load';
export type OnOverrun = (cause: OverrunCause) => void;

/** The process also compiles code, collects garbage and starts the next database. */
const CPU_ALLOWANCE_MS = 250;
const WATCH_MS = 100;

const overrunCause = (publicMs: number, busyMs: number, cpuMs: number): OverrunCause | undefined => {
  if (busyMs <= publicMs) return undefined;
  return cpuMs > publicMs + CPU_ALLOWANCE_MS ? 'work' : 'load';
};

export interface Hold extends Disposable {
  readonly publicMs: number;
  /** Call it when the work is done or stopped. Returns how long its answer must still wait. */
  readonly end: () => number;
}

/** Call it before any record is read. `onOverrun` is called once at most. */
export const beginHold = async (
  { execution, job, capacity }: Prepared<unknown>,
  machine: Machine,
  onOverrun?: OnOverrun,
): Promise<Hold> => {
  const { database, plan, files, timeoutMs } = execution;
  const sizes = paddedSizes(execution.sizes);
  const referenceMs = OPENING_MS + worstCaseMs(job, sizes, capacity) + (await readingTextsMs(execution, sizes.records));
  const slowness = await machine.slowness(database);
  const publicMs = slowness * referenceMs + moduleMs(plan, files);
  const began = machine.now();
  const cpuBegan = machine.cpuMs?.() ?? 0;
  let told: OverrunCause | undefined;
  const measure = () => {
    // A file's dictionary decides how many values are hashed. No condition of a plan does.
    const hashingMs = database.hashedValues && slowness * HASH_MS * paddedCount(database.hashedValues, HASH_STEP);
    const allowedMs = publicMs + hashingMs;
    const busyMs = machine.now() - began;
    const cpuMs = machine.cpuMs ? machine.cpuMs() - cpuBegan : busyMs;
    return { allowedMs, busyMs, cause: overrunCause(allowedMs, busyMs, cpuMs) };
  };
  const tell = (cause: OverrunCause | undefined): void => {
    if (cause && !told) onOverrun?.(cause);
    told ??= cause;
  };
  // A submitter who sees no answer after the padding can cancel, so the report can't wait.
  const watch = machine.cpuMs && setInterval(() => measure().cause === 'work' && tell('work'), WATCH_MS).unref();
  const end: Hold['end'] = () => {
    clearInterval(watch);
    const { allowedMs, busyMs, cause } = measure();
    tell(cause);
    return releaseMs(allowedMs, busyMs, timeoutMs) - busyMs;
  };
  return { publicMs, end, [Symbol.dispose]: () => clearInterval(watch) };
};

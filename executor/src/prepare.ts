/**
 * Checks and compiles a plan and allocates its memory, before any record is read. Each refusal here
 * follows from public facts, such as column types and sizes (B4).
 */
import {
  acceptsModel,
  featuresOf,
  isScoringModel,
  isTrainable,
  runsProgram,
  trainingOf,
  type Plan,
  type PlanCompute,
} from '@scs/protocol/plan';
import { PlanError } from '@scs/protocol/sql';
import { featureFault, planColumnsFault } from './column-checks.ts';
import { moduleFault } from './compute/module.ts';
import type { ExecutionContext, Job } from './execution-context.ts';
import { done, failed, type ExecutorOutcome } from './fault.ts';
import { batchBytes, type Memory } from './kernel/batch.ts';
import { openLinks } from './scan/links/files.ts';
import { addLookups } from './scan/links/lookups.ts';
import { returnMemory, takeMemory } from './run-memory.ts';
import { bytesOf, capacityOf, paddedSizes, type RunCapacity } from './scan/capacity.ts';
import { bufferSizesOf } from './scan/direct/direct-reader.ts';
import { canReadDirectly } from './scan/direct/sources.ts';
import { columnsOf, footersOf, sizesOf } from './scan/files.ts';
import { bufferBytes } from './scan/parquet/buffers.ts';
import { Run } from './scan/run.ts';
import { withoutPartialDigests } from './scan/stored-digests.ts';

/** The part of the context that the caller knows before the files are opened. */
export type Given = Omit<ExecutionContext, 'footers' | 'columns' | 'sizes'>;

/** Disposing of it gives its memory to the next run. */
export interface Prepared<Result> extends Disposable {
  readonly execution: ExecutionContext;
  readonly job: Job<Result>;
  readonly capacity: RunCapacity;
  readonly run: Run;
  /** Reads the records. Call it once. Throws if a file is unreadable. */
  readonly finish: () => Promise<ExecutorOutcome<Result>>;
}

const hasValidModel = (compute: PlanCompute, parameters: readonly number[] = []): boolean => {
  if (compute.program.kind === 'score') return isScoringModel(compute.program.model);
  const training = trainingOf(compute);
  return !training || acceptsModel(training, compute.round?.index ?? 0, parameters);
};

const programFault = (execution: ExecutionContext): ExecutorOutcome<never> | undefined => {
  if (!runsProgram(execution.plan)) return undefined;
  const { compute } = execution.plan;
  const training = trainingOf(compute);
  if (training && (!isTrainable(training) || compute.program.kind === 'module'))
    return failed('PlanUnfit', 'This kind of training is removed.');
  if (!hasValidModel(compute, execution.files.parameters))
    return failed('ModelUnfit', "The model's parameters are not valid for this plan.");
  if (compute.program.kind === 'module') return moduleFault(execution, compute, compute.program);
  return featuresOf(compute.program)
    .map((feature) => featureFault(feature, execution.columns))
    .find(Boolean);
};

/**
 * Returns the capacity of the run's batches, or undefined if none fits into the memory.
 *
 * Without a `recordCap`, all records could be one person's, and a Vault refuses the plan if those would not fit. But a
 * Vault may hold such a task from an earlier release, and a challenge must be able to review it. So for such a plan,
 * the room for one person is halved until it fits.
 */
const roomFor = (
  { program }: Job<unknown>,
  { plan, sizes, memoryBytes }: ExecutionContext,
): RunCapacity | undefined => {
  const padded = paddedSizes(sizes);
  if (plan.recordCap !== undefined) return capacityOf(program, padded, memoryBytes, plan.recordCap);
  for (let recordsPerPerson = padded.records; recordsPerPerson > 0; recordsPerPerson >>= 1) {
    const capacity = capacityOf(program, padded, memoryBytes, recordsPerPerson);
    if (capacity) return capacity;
  }
  return undefined;
};

/** With `hasLinkedFiles`, the job's program will get lookups, and can't serve a range without such files. */
type Compile<Result> = (plan: Plan, hasLinkedFiles: boolean) => Job<Result>;

const tryCompile = <Result>(compile: () => Job<Result>): ExecutorOutcome<Job<Result>> => {
  try {
    return done(compile());
  } catch (thrown) {
    if (thrown instanceof PlanError) return failed('PlanUnfit', `The plan is too large: ${thrown.message}.`);
    throw thrown;
  }
};

/** Takes the memory for a batch, and for the buffers of a run that reads its files directly. */
const allocateMemory = (
  { program }: Job<unknown>,
  execution: ExecutionContext,
  capacity: RunCapacity,
): Promise<Memory> => {
  const kernelBytes = batchBytes(program, capacity);
  // The buffers take the part of the pod's memory that DuckDB would.
  const readerBytes = capacity.isDirect ? bufferBytes(bufferSizesOf(program, execution)) : 0;
  const otherBytes = bytesOf(program, capacity) - kernelBytes;
  return takeMemory(kernelBytes + readerBytes, otherBytes);
};

/** Runs the job for every person, and returns its result. */
const readRecords = async <Result>(
  job: Job<Result>,
  execution: ExecutionContext,
  run: Run,
): Promise<ExecutorOutcome<Result>> => {
  const { afterPerson, result } = job.collect(run.batch.memory, execution);
  await run.forEachPerson(afterPerson, job.fuel ?? job.nsPerPerson);
  // `run.capped` counts the people who were skipped for having too many records.
  if (run.capped > 0 && execution.plan.recordCap === undefined)
    return failed('MemoryExceeded', "The slice's memory limit is too small for one person's records.");
  return done(result(run.capped));
};

/**
 * Checks and compiles the plan, allocates its memory, and opens the database if the run needs it.
 * Throws if a file is unreadable.
 */
export const prepare = async <Result>(
  given: Given,
  compile: Compile<Result>,
): Promise<ExecutorOutcome<Prepared<Result>>> => {
  const { database, plan, files } = given;
  // Read the columns' types.
  const footers = footersOf(files);
  const storedColumns = await columnsOf(database, files.snapshot, footers.segments[0]!);
  const links = await openLinks(given, storedColumns);
  const columns = withoutPartialDigests(links?.columns ?? storedColumns, footers);
  const eligibleColumns = await columnsOf(database, files.eligible, footers.eligible);
  // Both files must use the same type, because a conversion could merge two subjects.
  if (eligibleColumns.get('subject') !== columns.get('subject'))
    return failed('ColumnTypeUnfit', "The eligible subjects are not of the snapshot's type of subject.");
  const execution = { ...given, footers: { ...footers, linked: links?.footers }, columns, sizes: sizesOf(footers) };

  // Check the plan against the columns, and compile it.
  const fault = planColumnsFault(plan, columns) ?? programFault(execution);
  if (fault) return fault;
  const compiled = tryCompile(() => compile(plan, links !== undefined));
  if (!compiled.ok) return compiled;
  const job = compiled.value;
  if (links) addLookups(job.program, plan, links.sizes);

  // Size and allocate the memory.
  const room = roomFor(job, execution);
  if (!room)
    return failed(
      'PlanUnfit',
      "One person's rows might not fit into a slice's memory. Sort, join or read fewer columns in one Task.",
    );
  const capacity = { ...room, isDirect: canReadDirectly(job.program, execution) };
  const memory = await allocateMemory(job, execution, capacity);
  const run = await Run.prepare(execution, job.program, capacity, memory);
  const finish = (): Promise<ExecutorOutcome<Result>> => readRecords(job, execution, run);
  return done({ execution, job, capacity, run, finish, [Symbol.dispose]: () => returnMemory(memory) });
};

/** Runs a job without timing padding, so its duration reveals something about the records. */
export const runJob = async <Result>(given: Given, compile: Compile<Result>): Promise<ExecutorOutcome<Result>> => {
  const prepared = await prepare(given, compile);
  if (!prepared.ok) return prepared;
  using ready = prepared.value;
  return await ready.finish();
};

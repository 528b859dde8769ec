import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import type { Plan } from '@scs/protocol/plan';
import type { PlanInputs } from '../../execution-context.ts';
import { jobOf } from '../../jobs.ts';
import { StartedDatabase } from '../../locked-database.ts';
import { prepare } from '../../prepare.ts';
import { beginHold } from '../../release-time.ts';
import { runPlan } from '../../run-plan.ts';
import { bytesOf, SLICE_MEMORY_BYTES } from '../capacity.ts';
import { inputPaths } from '../files.ts';
import { joinedSegment, LINKED_PLANS, numberedRange } from '../../testing/linked-range.ts';
import { temporaryFolder, writeQuery } from '../../testing/parquet.ts';

const LIMITS = { memoryBytes: SLICE_MEMORY_BYTES, threads: 1, timeoutMs: 60_000 };
/** Some lines have no item, and some have a number outside the table. The items outnumber a batch's records. */
const RANGE = { records: 8000, items: 7000, item: 'if(i % 11 = 0, NULL, (hash(i) % 7200)::BIGINT - 100)', prefix: 0 };

const folders = new DisposableStack();
afterAll(() => folders.dispose());
const aFolder = (): string => folders.use(temporaryFolder()).path;
const numbered = await numberedRange(aFolder(), RANGE);
const ofOneItem = await numberedRange(aFolder(), { ...RANGE, item: '1' });
const joined = { snapshot: await joinedSegment(aFolder(), RANGE), eligible: numbered.eligible };
/** DuckDB reads a segment with this codec, and then its linked files too. */
const snappy = await writeQuery(
  join(aFolder(), 'lines'),
  `FROM read_parquet('${numbered.snapshot}')`,
  'FORMAT parquet',
);
const forDuckDb = { ...numbered, snapshot: snappy };
const database = folders.use(
  await (await StartedDatabase.start()).lock([numbered, ofOneItem, joined, forDuckDb].flatMap(inputPaths), LIMITS),
);

const ran = async (plan: Plan, files: PlanInputs, memoryBytes = SLICE_MEMORY_BYTES) => {
  const prepared = await prepare({ ...LIMITS, memoryBytes, database, plan: { ...plan, recordCap: 5 }, files }, jobOf);
  if (!prepared.ok) throw new Error(prepared.fault.code);
  using ready = prepared.value;
  using hold = await beginHold(ready, { now: () => 0, slowness: () => Promise.resolve(1) });
  const outcome = await ready.finish();
  const { capacity, job, run } = ready;
  const bytes = bytesOf(job.program, { ...capacity, isStreamed: true });
  return { outcome, work: { ms: hold.end(), steps: run.batch.steps, bytes, room: capacity.records } };
};

test.each(Object.entries(LINKED_PLANS))(
  'B4: %s has the sums of a join, and one cost for any links',
  async (_, plan) => {
    const { outcome, work } = await ran(plan, numbered);
    expect(outcome).toEqual((await ran(plan, joined)).outcome);
    expect(outcome).toEqual((await ran(plan, forDuckDb)).outcome);

    const inBatches = await ran(plan, numbered, work.bytes / 2);
    expect(inBatches.work.room).toBeLessThan(RANGE.records / 1.5);
    expect(inBatches.outcome).toEqual(outcome);

    const other = await ran(plan, ofOneItem);
    expect(other.outcome).not.toEqual(outcome);
    expect(other.work).toEqual(work);
  },
);

test.each([
  ['a match', false],
  ['a number', false],
  ['a listed text', false],
  ['a pattern', true],
] as const)('%s opens DuckDB only if it must', async (name, isOpened) => {
  using open = vi.spyOn(database, 'open');
  using stream = vi.spyOn(database, 'stream');
  await ran(LINKED_PLANS[name], numbered);
  expect([open, stream].map(({ mock }) => mock.calls.length > 0)).toEqual([isOpened, isOpened]);
});

test('A2: ranges that share a compiled plan share no sums', async () => {
  const plan = LINKED_PLANS['a number'];
  const pace = { machine: { now: () => 0, slowness: () => Promise.resolve(0.01) } };
  for (const files of [numbered, ofOneItem, joined, forDuckDb, numbered])
    expect(await runPlan(plan, files, LIMITS, undefined, undefined, pace)).toEqual((await ran(plan, files)).outcome);
});

test('a missing file is found before any record is read', async () => {
  await expect(ran(LINKED_PLANS['a number'], { ...numbered, linked: [] })).rejects.toThrow('ColumnMissing');
});

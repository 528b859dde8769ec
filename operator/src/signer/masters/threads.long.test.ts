/** The real reconciler, client and threads, with statements that never end. */
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import type { Task } from '@scs/protocol/resources';
import { ServedMasters, TERMS } from '../testing/served-masters.ts';
import { BINDING, POLICY, TestSigner } from '../testing/test-signer.ts';
import { Threads } from './threads.ts';

// Its start blocks this process, in which the fake server would then close idle connections.
await loadPostgres();

const PEOPLE = 'SELECT count(DISTINCT subject) AS n FROM retail.purchase';
const counting = (condition: string): string =>
  `WITH RECURSIVE c AS (${PEOPLE}), r(i) AS (SELECT n::numeric FROM c UNION ALL SELECT i + 1 FROM r ${condition}) SELECT max(i) FROM r`;
const ALWAYS_ENDLESS = counting('');
const ENDLESS_WITH_DATA = counting('WHERE i > 0');

/** Its steps are so slow that it stays within the memory limit. */
const ENDLESS_IN_TIME = counting('WHERE i > (SELECT -count(*) FROM generate_series(i, i + 1000))');
const TIMEOUT_MS = 600_000;

afterEach(() => void vi.unstubAllEnvs());

const setUp = async (patienceMs: number) => {
  const served = await ServedMasters.start();
  const signer = new TestSigner({ SCS_MAX_FEE_PER_DAY: '100' });
  signer.clock.stepCivil(served.nowMs - 60_000 - signer.clock.now());
  for (const kind of [POLICY, BINDING]) signer.install(kind);
  signer.clock.advance(60_000);
  let threads: Threads | undefined;
  onTestFinished(() => threads?.[Symbol.asyncDispose]());
  const restart = async (): Promise<void> => {
    await threads?.[Symbol.asyncDispose]();
    threads = new Threads(patienceMs);
    signer.restart();
    signer.context = { ...signer.context, masters: await served.connect({}, threads) };
  };
  await restart();
  const reaches = (name: string, shown: string): Promise<void> =>
    expect.poll(() => signer.after(0, name), { timeout: TIMEOUT_MS, interval: 200 }).toBe(shown);
  const sent = (): Task[] => served.objects.written<Task>('create');
  const payFor = async (name: string, sql: string): Promise<void> => {
    signer.apply({ ...TERMS, sql }, name);
    await reaches(name, 'Reconciling Submitted');
    const task = sent().at(-1)!;
    await served.complete({ name: task.metadata.name, unsent: JSON.stringify(task) });
  };
  return { served, signer, restart, reaches, sent, payFor };
};

test('a Task behind an endless one gets its answer, also after a restart', { timeout: TIMEOUT_MS }, async () => {
  vi.stubEnv('SCS_SQL_SECONDS', '3600');
  const { served, signer, restart, reaches, sent, payFor } = await setUp(1000);
  await payFor('endless', ENDLESS_IN_TIME);
  await payFor('second', PEOPLE);
  expect(await signer.after(0, 'endless')).toBe('Reconciling Computing');
  await payFor('first', PEOPLE);
  await reaches('first', 'Ready Answered');

  await restart();
  expect(await signer.after(0, 'endless')).toBe('Reconciling Computing');
  await reaches('second', 'Ready Answered');
  expect(await signer.after(0, 'endless')).toBe('Reconciling Computing');
  expect(sent()).toHaveLength(3);

  const record = (await signer.context.records.all()).find(({ name }) => name === 'second')!;
  const { answer } = await (await served.connect()).answer(record.steps[0]!);
  expect(signer.answer('second', 'result.json')).toBe(answer.files['result.json']);
});

test('a Task that exceeds a limit says so, and pays only if the data decides it', { timeout: TIMEOUT_MS }, async () => {
  vi.stubEnv('SCS_SQL_MIB', '1');
  const { signer, restart, reaches, sent, payFor } = await setUp(TIMEOUT_MS);
  signer.apply({ ...TERMS, sql: ALWAYS_ENDLESS }, 'always');
  await reaches('always', 'Stalled ComputeLimitExceeded');
  expect(sent()).toEqual([]);

  await payFor('endless', ENDLESS_WITH_DATA);
  await reaches('endless', 'Stalled ComputeLimitExceeded');
  expect(signer.task('endless')!.status!.message).toMatch(/limit of 1 MiB.*paid for and kept: kubectl symphony result/);
  await restart();
  expect(await signer.after(0, 'endless')).toBe('Stalled ComputeLimitExceeded');
  expect(sent()).toHaveLength(1);
});

/** The signer's loops, with its real informer and queue. */
import { setImmediate as turn } from 'node:timers/promises';
import { Registry } from 'prom-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ScsError } from '@scs/client/core';
import { DAY_MS } from '@scs/protocol/core';
import { RUN_OF_LABEL } from '@scs/protocol/resources';
import type { LivenessCheck, ReadinessCheck } from '../kube/health.ts';
import { runSigner } from './signer.ts';
import { aSignedTask, COMPLETED, RUNNING } from './testing/fake-masters.ts';
import { BINDING, SHORT, TestSigner } from './testing/test-signer.ts';

/** Nothing here waits for I/O, so one turn of the event loop finishes all work that is due. */
const start = async (signer: TestSigner) => {
  const checks: ReadinessCheck[] = [];
  const loops: LivenessCheck[] = [];
  const addingTo =
    <T>(list: T[]) =>
    (item: T) => {
      list.push(item);
      return () => undefined;
    };
  const registry = new Registry();
  const health = { registry, require: addingTo(checks), watchLoop: addingTo(loops) };
  const running = runSigner(signer.context, health, signer.shutdown.signal);
  const isReady = (): boolean => checks.every((check) => check.ready());
  const stop = (): Promise<void> => {
    signer.shutdown.abort();
    return running;
  };
  onTestFinished(stop);
  expect(isReady()).toBe(false);
  await turn();
  const pass = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      signer.clock.advance(1_000);
      await turn();
    }
  };
  return { isReady, pass, stop, checks, loops, registry };
};
const countOf = ({ requests }: TestSigner, name: string): number => requests.filter((one) => one === name).length;

test('it answers an applied Task, and sends no request once it has stopped', async () => {
  const signer = new TestSigner();
  const { pass, stop } = await start(signer);
  signer.apply();
  await turn();
  signer.masters.show(COMPLETED);
  await pass(1);
  expect([signer.shown(), signer.answer(), signer.masters.paid.size]).toEqual(['Ready Answered', 'completed', 1]);
  await stop();
  const event = { reason: 'Answered', reportingController: 'scp.symphony.foundation/signer' };
  expect(signer.cluster.all('Event').at(-1)).toMatchObject(event);
  expect(signer.logger.lines).toMatchObject([{ fields: { namespace: 'roastery' } }, { message: 'signed a Task' }]);
  signer.requests = [];
  await pass(10);
  expect(signer.requests).toEqual([]);
});

test("in the masters' own cluster, a run is hardly polled, and its result is delivered at once", async () => {
  const signer = new TestSigner();
  const { pass } = await start(signer);
  signer.apply();
  await turn();
  const { metadata, ...run } = aSignedTask(signer.masters.admitted[0]!.step.name);
  const labelled = { ...metadata, namespace: 'roastery', labels: { [RUN_OF_LABEL]: 'buyers' } };
  const spec = { ...run.spec, authorization: {} };
  const created = signer.cluster.put({ ...run, metadata: labelled, spec, status: RUNNING });
  await turn();

  let reads = 0;
  signer.masters.onRequest = () => reads++;
  await pass(20);
  expect(reads).toBeLessThan(10);

  signer.masters.show(COMPLETED);
  signer.cluster.put({ ...created, status: COMPLETED });
  await turn();
  expect(signer.shown()).toBe('Ready Answered');
});

test('Tasks that arrive together share the day', async () => {
  const signer = new TestSigner();
  await start(signer);
  const names = ['a', 'b', 'c', 'd'];
  for (const name of names) signer.apply({}, name);
  await turn();
  const isLimited = (name: string): boolean => signer.shown(name) === 'Reconciling DailyLimitReached';
  expect([names.filter(isLimited).length, signer.masters.signatures]).toEqual([2, 2]);
});

test('an answer is delivered while more Tasks wait to be signed than there are workers, and then each is signed', async () => {
  const signer = new TestSigner({ SCS_MAX_EPSILON_PER_DAY: undefined, SCS_MAX_FEE_PER_DAY: '9999' });
  const { pass } = await start(signer);
  const small = { privacy: { budget: '1%' } };
  signer.apply(small);
  await turn();

  const planned = Promise.withResolvers<void>();
  const sign = signer.masters.sign.bind(signer.masters);
  vi.spyOn(signer.masters, 'sign').mockImplementation((...asked) => planned.promise.then(() => sign(...asked)));
  for (let index = 0; index < 20; index++) signer.apply(small, `waiting-${index}`);
  await turn();
  signer.masters.show(COMPLETED);
  await pass(1);
  expect([signer.shown(), signer.masters.signatures]).toEqual(['Ready Answered', 1]);

  // Its turn must go on to the next.
  signer.deleteTask('waiting-5');
  await turn();
  planned.resolve();
  await turn();
  expect(signer.masters.signatures).toBe(20);
});

test('due schedules that cannot be quoted do not wake each other for ever', async () => {
  const signer = new TestSigner({ SCS_MAX_EPSILON_PER_DAY: undefined, SCS_MAX_FEE_PER_DAY: '9999' });
  const { pass } = await start(signer);
  const names = ['a', 'b', 'c'];
  for (const name of names) signer.apply({ ...SHORT, schedule: '@daily' }, name);
  await turn();
  signer.masters.show(COMPLETED);
  await pass(1);

  // Later quotes succeed, so that a loop would end.
  const quote = vi.spyOn(signer.masters, 'quote');
  for (let count = 0; count < 100; count++) quote.mockRejectedValueOnce(new ScsError('QuorumUnreachable', 'Too few.'));
  signer.clock.advance(DAY_MS);
  await turn();
  expect(names.map((name) => signer.shown(name))).toEqual(names.map(() => 'Stalled QuorumUnreachable'));
  expect(quote.mock.calls.length).toBeLessThan(20);
});

test('it leaves signed Tasks and other namespaces alone', async () => {
  const signer = new TestSigner();
  const signed = signer.apply({ authorization: { signature: 'ab' } });
  signer.cluster.put({ ...signed, metadata: { name: 'far', namespace: 'other' }, spec: {} });
  await start(signer);
  expect([signer.writes, signer.logger.lines.length]).toEqual([['create Secret'], 1]);
});

const terminate = (signer: TestSigner): void => {
  const task = signer.task()!;
  signer.cluster.put({ ...task, metadata: { ...task.metadata, deletionTimestamp: '2030-01-01T00:01:00Z' } });
};

test.each<[string, (signer: TestSigner) => unknown]>([
  ['is deleted', (signer) => signer.deleteTask()],
  ['waits for a finalizer', terminate],
  ['gives way to a signed one', (signer) => signer.apply({ authorization: { signature: 'ab' } })],
])('a Task that %s is cancelled, also if no signer ran then', async (_, remove) => {
  for (const isRunning of [true, false]) {
    const signer = new TestSigner();
    await signer.ask();
    signer.writes = [];
    if (!isRunning) remove(signer);
    const { pass } = await start(signer);
    if (isRunning) remove(signer);
    await pass(1);
    expect(signer.writes.filter((write) => write !== 'create Secret')).toEqual(['delete step', 'replace record']);
  }
});

test('old answers cost four requests a minute, and an edited or deleted one is back at once', async () => {
  const signer = new TestSigner();
  signer.masters.firstStatus = COMPLETED;
  for (const name of ['buyers', 'b', 'c']) await signer.ask({ maxFee: '1' }, name);
  signer.clock.advance(7_200_000);
  // A resync in the very second of a check would cost one more request, so its jitter is fixed.
  const jitter = vi.spyOn(Math, 'random').mockReturnValue(0.55);
  onTestFinished(() => jitter.mockRestore());
  const { pass } = await start(signer);
  signer.requests = [];
  // The informer delivers every Task again after about ten minutes.
  await pass(15 * 60);
  expect(countOf(signer, 'get answer')).toBe(60);
  signer.cluster.remove('Secret', 'buyers-result');
  await turn();
  expect(signer.answer()).toBe('completed');
  signer.cluster.put({ ...signer.secret()!, data: {} });
  await turn();
  expect(signer.answer()).toBe('completed');
  signer.deleteTask();
  await turn();
  expect(signer.answer()).toBeUndefined();
});

test('it is ready while its policy is in force, and probes and warns once for each change', async () => {
  const signer = new TestSigner();
  const { pass, isReady } = await start(signer);
  const after = async (seconds: number) => {
    await pass(seconds);
    const warnings = signer.logger.lines.filter(({ level }) => level === 'warn').length;
    return { isReady: isReady(), probes: countOf(signer, 'probe'), warnings };
  };
  expect(await after(10)).toEqual({ isReady: true, probes: 1, warnings: 0 });
  expect(countOf(signer, `get ${BINDING}`)).toBe(3);
  signer.cluster.remove(BINDING, 'only-users');
  expect(await after(10)).toEqual({ isReady: false, probes: 1, warnings: 1 });
  signer.install(BINDING);
  expect(await after(5)).toEqual({ isReady: false, probes: 1, warnings: 1 });
  expect(await after(1)).toEqual({ isReady: true, probes: 2, warnings: 1 });
  signer.install(BINDING);
  signer.failures.delete('probe');
  expect(await after(7)).toEqual({ isReady: false, probes: 4, warnings: 2 });
});

test('its probes and metrics name its loops', async () => {
  const signer = new TestSigner();
  signer.apply();
  const { checks, loops, registry } = await start(signer);
  expect([...checks, ...loops].map(({ name }) => name)).toEqual(['admission policy', 'queue', 'tasks']);
  for (const loop of loops) expect(loop.lastProgressAt()).toBe(signer.clock.now());
  for (const label of ['="signer"', '="Task"']) expect(await registry.metrics()).toContain(label);
});

test('its metrics say which report is stalled, and how late each is', async () => {
  const signer = new TestSigner({ SCS_MAX_FEE_PER_DAY: '999' });
  const schedule = '@daily';
  signer.masters.firstStatus = COMPLETED;
  await signer.ask({ ...SHORT, schedule }, 'hanging');
  signer.clock.advance(DAY_MS);
  await signer.ask({ ...SHORT, schedule }, 'punctual');
  signer.masters.firstStatus = RUNNING;
  await signer.reconcile('hanging');
  await signer.ask({ schedule: '61 * * * *' }, 'wrong');
  await signer.ask({}, 'single');
  signer.clock.advance(7_200_000);
  const { registry } = await start(signer);
  expect((await registry.metrics()).match(/^scs_signer_report.*/gm)).toEqual([
    'scs_signer_report_stalled{task="hanging"} 0',
    'scs_signer_report_stalled{task="punctual"} 0',
    'scs_signer_report_stalled{task="wrong"} 1',
    'scs_signer_report_late_seconds{task="hanging"} 7200',
    'scs_signer_report_late_seconds{task="punctual"} 0',
    'scs_signer_report_late_seconds{task="wrong"} 7200',
  ]);
});

test('its metrics say what each Task without a schedule waits for', async () => {
  const signer = new TestSigner({ SCS_MAX_FEE_PER_DAY: '999' });
  signer.masters.firstStatus = COMPLETED;
  await signer.ask(SHORT, 'answered');
  signer.masters.firstStatus = RUNNING;
  await signer.ask(SHORT, 'running');
  await signer.ask({ ...SHORT, maxFee: 'much' }, 'wrong');
  const { registry } = await start(signer);
  expect((await registry.metrics()).match(/^scs_signer_task.*/gm)).toEqual([
    'scs_signer_task_waiting{task="running",awaits="run"} 1',
    'scs_signer_task_waiting{task="wrong",awaits="person"} 1',
  ]);
});

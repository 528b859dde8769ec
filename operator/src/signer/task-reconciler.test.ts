/** One reconcile from each state of a question: its writes, and what the Task then shows. */
import { describe, expect, test } from 'vitest';
import { ScsError } from '@scs/client/core';
import { DAY_MS } from '@scs/protocol/core';
import type { TaskStatus } from '@scs/protocol/resources';
import { coverageFrom } from '@scs/protocol/task';
import { ApiError } from '../kube/errors.ts';
import { reconcileTask } from './task-reconciler.ts';
import { COMPLETED, PROVISIONAL, REJECTED, RUNNING } from './testing/fake-masters.ts';
import { BINDING, SUM, TestSigner } from './testing/test-signer.ts';

type Change = (signer: TestSigner) => unknown;

const AWAY = new ScsError('ClusterUnreachable', 'No answer.');
const FORBIDDEN = new ApiError('Forbidden', 403, 'no');
const INVALID = { ...PROVISIONAL, result: { ...PROVISIONAL.result!, invalid: true } };

const show =
  (status: TaskStatus | undefined): Change =>
  ({ masters }) =>
    masters.show(status);
const fail =
  (request: string, error: Error): Change =>
  ({ failures }) =>
    failures.set(request, error);
const reach =
  (status: TaskStatus, spec?: object): Change =>
  async (signer) => {
    signer.masters.firstStatus = status;
    await signer.ask(spec);
  };
const stopAt =
  (request: string): Change =>
  async (signer) => {
    signer.failures.set(request, AWAY);
    await signer.ask();
    signer.failures.delete(request);
  };

const STATES = {
  new: (signer) => signer.apply(),
  accepted: stopAt('sign step'),
  unsent: stopAt('send step'),
  preparing: reach(RUNNING, SUM),
  running: reach(RUNNING),
  provisional: reach(PROVISIONAL),
  final: reach(COMPLETED),
} satisfies Record<string, Change>;

const CHANGES = {
  result: show(PROVISIONAL),
  settlement: show(COMPLETED),
  rejection: show(REJECTED),
  timeout: show({ state: 'timed_out' }),
  'invalid result': show(INVALID),
  'no status': show(undefined),
  'lost step': ({ masters }) => masters.tasks.clear(),
  'masters away': fail('find step', AWAY),
  'bad plan': fail('sign step', new ScsError('SqlUnknownName', 'No such column.')),
  'bad proof': fail('answer step', new ScsError('ResultUnverified', 'It fails.')),
  'no record': fail('replace record', FORBIDDEN),
  'no Secret': fail('create answer', FORBIDDEN),
  'policy off': ({ failures }) => failures.delete('probe'),
  'new policy': (signer) => signer.install(BINDING),
  'new uid': (signer) => signer.apply(signer.task()!.spec),
  'new spec': (signer) => signer.apply({ usage: 'marketing' }),
  'lost answer': ({ cluster }) => cluster.remove('Secret', 'buyers-result'),
  'edited answer': (signer) => signer.cluster.put({ ...signer.secret()!, data: { 'result.csv': btoa('999999') } }),
  'foreign Secret': ({ cluster }) =>
    cluster.put({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'buyers-result', namespace: 'roastery' } }),
} satisfies Record<string, Change>;

type Case = [keyof typeof STATES, (keyof typeof CHANGES)[]];

const signerAt = async (...[state, changes]: Case): Promise<TestSigner> => {
  const signer = new TestSigner();
  await STATES[state](signer);
  for (const change of changes) CHANGES[change](signer);
  return signer;
};

const SAVE = 'replace record';
const PAY = [SAVE, 'send step', SAVE];
const WAITING = 'Reconciling Submitted';
const READY = 'Ready Answered';

test.each<[...Case, string, string[]]>([
  ['new', [], WAITING, ['create record', ...PAY]],
  ['new', ['policy off'], 'Stalled SignerPolicyMissing', []],
  ['new', ['new policy'], 'Stalled CreatorUnknown', []],
  ['new', ['foreign Secret'], 'Stalled SecretTaken', ['create record']],
  ['new', ['bad plan'], 'Stalled SqlUnknownName', ['create record']],
  ['accepted', ['new policy'], WAITING, PAY],
  ['accepted', ['policy off'], 'Stalled SignerPolicyMissing', []],
  ['accepted', ['no record'], 'Stalled Forbidden', []],
  ['accepted', ['new uid'], WAITING, [SAVE, ...PAY]],
  ['accepted', ['new uid', 'new policy'], 'Stalled CreatorUnknown', []],
  ['unsent', [], WAITING, ['send step', SAVE]],
  ['unsent', ['new uid', 'new policy'], 'Stalled CreatorUnknown', []],
  ['preparing', [], WAITING, []],
  ['preparing', ['result'], WAITING, PAY],
  ['preparing', ['result', 'policy off'], 'Stalled SignerPolicyMissing', []],
  ['preparing', ['result', 'new uid', 'new policy'], 'Stalled CreatorUnknown', []],
  ['preparing', ['invalid result'], 'Stalled Rejected', []],
  ['running', [], WAITING, []],
  ['running', ['no status'], WAITING, []],
  ['running', ['result'], READY, [SAVE, 'create answer']],
  ['running', ['result', 'bad proof'], 'Stalled ResultUnverified', []],
  ['running', ['result', 'no Secret'], 'Stalled Forbidden', [SAVE]],
  ['running', ['result', 'foreign Secret'], 'Stalled SecretTaken', []],
  ['running', ['rejection'], 'Stalled BudgetExhausted', []],
  ['running', ['timeout'], 'Stalled Rejected', []],
  ['running', ['invalid result'], 'Stalled Rejected', []],
  ['running', ['lost step'], 'Stalled SignedTaskGone', []],
  ['running', ['masters away'], 'Reconciling ClusterUnreachable', []],
  ['running', ['new uid', 'policy off'], WAITING, [SAVE]],
  ['running', ['new spec'], WAITING, ['delete step', SAVE, 'create record', ...PAY]],
  ['running', ['new spec', 'masters away'], 'Reconciling ClusterUnreachable', []],
  ['provisional', [], READY, []],
  ['provisional', ['no status'], READY, []],
  ['provisional', ['settlement'], READY, [SAVE, 'replace answer']],
  ['provisional', ['rejection'], 'Stalled BudgetExhausted', ['delete answer']],
  ['provisional', ['lost step'], READY, []],
  ['final', ['rejection'], READY, []],
  ['final', ['lost answer'], READY, ['create answer']],
  ['final', ['lost answer', 'lost step'], 'Stalled SignedTaskGone', []],
  ['final', ['new uid', 'new policy'], READY, [SAVE, 'replace answer']],
  ['final', ['new uid', 'lost step'], READY, [SAVE, 'replace answer']],
  ['final', ['new spec'], READY, ['delete answer', SAVE, 'create record', ...PAY, SAVE, 'create answer']],
  ['final', ['edited answer'], READY, ['replace answer']],
  ['provisional', ['edited answer'], READY, ['replace answer']],
])('a question that is %s, after %j, shows %s', async (state, changes, shown, writes) => {
  const signer = await signerAt(state, changes);
  await signer.reconcile();
  expect([signer.shown(), signer.writes.filter((write) => write !== 'status')]).toEqual([shown, writes]);
  expect(signer.answer() !== undefined).toBe(shown === READY);
  expect(signer.logger.lines.filter(({ level }) => level !== 'info')).toEqual([]);

  signer.restart();
  await signer.reconcile();
  expect(signer.writes).toEqual([]);
});

test.each<[...Case, string[]]>([
  ['new', [], []],
  ['accepted', [], [SAVE]],
  ['unsent', [], [SAVE]],
  ['running', [], ['delete step', SAVE]],
  ['running', ['no status'], [SAVE, 'delete step', SAVE]],
  ['running', ['rejection'], [SAVE]],
  ['running', ['lost step'], [SAVE]],
  ['provisional', [], ['delete answer', SAVE]],
  ['final', ['foreign Secret'], [SAVE]],
])('a Task that is deleted while %s, after %j, causes %j', async (state, changes, writes) => {
  const signer = await signerAt(state, changes);
  signer.deleteTask();
  expect([await signer.reconcile(), signer.writes]).toEqual([{}, writes]);
  await signer.reconcile();
  expect(signer.requests).toEqual([]);
});

test('a deleted Task loses its answer while the masters are away, and is tried again', async () => {
  const signer = await signerAt('provisional', ['masters away']);
  const { uid } = signer.secret()!.metadata;
  signer.deleteTask();
  await expect(signer.reconcile()).rejects.toBe(AWAY);
  expect([signer.writes, signer.cluster.writes.at(-1)?.options]).toEqual([['delete answer'], { uid }]);
});

test('a missing Task cancels nothing of another name or namespace', async () => {
  const signer = await signerAt('running', []);
  await signer.reconcile('other');
  const config = { ...signer.context.config, taskNamespace: 'other' };
  await reconcileTask({ ...signer.context, config }, 'buyers', undefined);
  expect(signer.writes).toEqual([]);
});

test.each<[...Case, string]>([
  ['provisional', ['masters away'], 'ClusterUnreachable'],
  ['provisional', ['settlement', 'bad proof'], 'ResultUnverified'],
])('a %s answer stays after %j, and the log says why', async (state, changes, code) => {
  const signer = await signerAt(state, changes);
  await signer.reconcile();
  expect([signer.shown(), signer.writes]).toEqual([READY, []]);
  expect(signer.logger.lines.at(-1)).toMatchObject({ level: 'warn', fields: { task: 'buyers', code } });
});

test.each<[Case[0], string[]]>([
  ['unsent', ['get answer', 'send step', SAVE, 'get answer', 'find step', 'status']],
  ['running', ['get answer', 'find step']],
  ['final', ['get answer']],
])('a question that is %s costs the requests %j', async (state, requests) => {
  const signer = await signerAt(state, []);
  await signer.reconcile();
  expect(signer.requests).toEqual(requests);
});

test.each<Case>([
  ['running', ['bad proof']],
  ['provisional', []],
])("a question that is %s, after %j, relays its step's state", async (state, changes) => {
  const signer = await signerAt(state, changes);
  signer.masters.show({ ...PROVISIONAL, state: 'challenged' });
  await signer.reconcile();
  expect(signer.task()?.status?.state).toBe('challenged');
});

test("an answer belongs to its Task, and keeps others' metadata when it becomes final", async () => {
  const signer = await signerAt('provisional', ['settlement', 'new uid']);
  const { metadata, ...secret } = signer.secret()!;
  const added = { labels: { ...metadata.labels, team: 'coffee' }, annotations: { reload: 'yes' } };
  signer.cluster.put({ ...secret, metadata: { ...metadata, ...added } });
  await signer.reconcile();
  const owner = { kind: 'Task', uid: signer.task()!.metadata.uid, blockOwnerDeletion: false };
  expect(signer.secret()?.metadata).toMatchObject({ ...added, ownerReferences: [owner] });
  expect(signer.answer()).toBe('completed');
});

test('a restored Task of two steps gets its paid answer without a policy', async () => {
  const signer = new TestSigner();
  await reach(COMPLETED, SUM)(signer);
  signer.failures.delete('probe');
  expect([await signer.ask(SUM), signer.masters.signatures]).toEqual([READY, 2]);
});

test.each([undefined, { reason: 'NoSigner' }])('a Task with the status %j is first marked as seen', async (status) => {
  const signer = new TestSigner();
  const task = { ...signer.apply(), ...(status && { status }) };
  expect(await reconcileTask(signer.context, 'buyers', task)).toEqual({});
  expect([signer.shown(), signer.requests]).toEqual(['Reconciling Planning', ['status']]);
});

test('events tell each new reason and the codes of warnings, and the log tells each signature', async () => {
  const signer = await signerAt('running', []);
  for (const status of [{ state: 'verifying' } as const, PROVISIONAL, REJECTED]) {
    signer.masters.show(status);
    await signer.reconcile();
  }
  signer.masters.warnings = ['a', 'b', 'a'].map((code) => ({ code, severity: 'warning', text: '412 buyers' }));
  signer.masters.show(PROVISIONAL);
  await signer.reconcile();
  expect(signer.events.map(({ type, reason }) => `${type} ${reason}`)).toEqual([
    'Normal Submitted',
    'Normal Answered',
    'Warning BudgetExhausted',
    'Warning AnswerHasWarnings',
    'Normal Answered',
  ]);
  for (const event of signer.events)
    expect(event).toMatchObject({ action: 'Ask', regarding: { metadata: { name: 'buyers' } } });
  expect(signer.events[3]?.note).toBe('a, b. Read signer.warnings in result.json of Secret buyers-result.');
  expect(signer.logger.lines).toMatchObject([
    { message: 'signed a Task', fields: { task: 'buyers', maxFee: '1', epsilon: '0.5' } },
  ]);
});

test.each([
  ['a transient error', new ApiError('Timeout', 504, 'late'), false],
  ['an error during a shutdown', FORBIDDEN, true],
])('%s goes to the queue, and not into the status', async (_, error, isStopping) => {
  const signer = await signerAt('final', []);
  signer.failures.set('get answer', error);
  if (isStopping) signer.shutdown.abort();
  await expect(signer.reconcile()).rejects.toBe(error);
  expect(signer.shown()).toBe(READY);
});

describe('Ready', () => {
  test.each([
    ['none of those days', true],
    ['days up to 2030-01-01', false],
  ])("names a window of %s outside the Vaults' period: %s", async (days, isNamed) => {
    const signer = new TestSigner();
    const text = `The Vaults say that they cover 2017-01-01 to 2029-12-31, and this reads ${days}.`;
    signer.masters.planWarnings = [{ code: 'outside-period', severity: 'warning', text }];
    await reach(COMPLETED)(signer);
    expect(signer.task()?.status?.message?.startsWith(text)).toBe(isNamed);
  });

  test('is false for a planted Secret, which the true answer replaces', async () => {
    const other = await signerAt('final', ['edited answer']);
    const signer = await signerAt('running', []);
    signer.cluster.put(other.secret()!);
    expect(await signer.after()).toBe(WAITING);
    signer.masters.show(COMPLETED);
    expect([await signer.after(), signer.answer()]).toEqual([READY, 'completed']);
  });

  test.each(['lost step', 'bad proof'] as const)('is false for an edited answer after: %s', async (change) => {
    const signer = await signerAt('final', ['edited answer', change]);
    expect(await signer.after()).toMatch(/^(Stalled|Reconciling) /);
  });

  test.each([FORBIDDEN, new ApiError('Timeout', 504, 'late')])(
    'is false if an overturned answer stays: %s',
    async (error) => {
      const signer = await signerAt('provisional', ['rejection']);
      signer.failures.set('delete answer', error);
      expect(await signer.after()).toContain(error.code);
      expect(signer.task()?.status?.message).toContain("Don't use Secret buyers-result");
      CHANGES['masters away'](signer);
      expect(await signer.after()).toBe('Reconciling ClusterUnreachable');
    },
  );

  test.each([
    [[], 'warning', 'Answered', /^The verified answer/],
    [[], 'critical', 'AnsweredWithWarnings', /^Critical warnings: not-converged\./],
    [['birch/shoppers'], 'critical', 'AnsweredInPart', /^Incomplete: 2 of 3 .* birch.shoppers .* not-converged/],
  ])('without %j, and with a %s note, has the reason %s', async (missing, severity, reason, message) => {
    const signer = await signerAt('running', ['settlement']);
    signer.masters.coverage = coverageFrom(
      2,
      missing.map((vault) => ({ vault, reason: 'NoAnswer' })),
    );
    signer.masters.warnings = [{ code: 'not-converged', severity, text: 'many buyers' }];
    await signer.reconcile();
    signer.restart();
    expect(await signer.after()).toBe(`Ready ${reason}`);
    expect(signer.task()?.status?.message).toMatch(message);
    expect(JSON.stringify(signer.task())).not.toContain('many buyers');
  });
});

describe('limits of 20 SYM for a Task and 25 for a day', () => {
  const LIMITED = 'Reconciling DailyLimitReached';

  test.each([
    ['20', '1', WAITING],
    ['0.12345678', '0.123456', WAITING],
    ['21', '1', 'Stalled SignerLimitExceeded'],
    ['1', '10', 'Stalled SignerLimitExceeded'],
    ['-1', '1', 'Stalled ManifestInvalid'],
    ['0.123456789', '1', 'Stalled ManifestInvalid'],
    ['1', '-1', 'Stalled ManifestInvalid'],
    ['1', '0.1234567', 'Stalled ManifestInvalid'],
  ])('a fee of %s at epsilon %s gives %s', async (maxFee, epsilon, shown) => {
    const signer = new TestSigner();
    expect(await signer.ask({ maxFee, privacy: { epsilon } })).toBe(shown);
    expect(signer.masters.signatures).toBe(shown === WAITING ? 1 : 0);
  });

  test('a question counts once, for a day from its last step, even if it is deleted', async () => {
    const signer = new TestSigner();
    await signer.ask({ ...SUM, maxFee: '20' });
    signer.clock.advance(3_600_000);
    signer.masters.show(COMPLETED);
    await signer.reconcile();
    expect(await signer.ask({ maxFee: '5' }, 'fits')).toBe(WAITING);
    signer.deleteTask();
    await signer.reconcile();
    signer.restart();
    signer.clock.advance(DAY_MS - 1);
    expect(await signer.ask({}, 'late')).toBe(LIMITED);
    signer.clock.advance(1);
    await signer.reconcile('late');
    expect([signer.shown('late'), signer.masters.paid.size]).toEqual([WAITING, 4]);
  });
});

describe('the next reconcile', () => {
  const HOUR = 3_600_000;

  test.each<[string, TaskStatus, number | undefined, number, number | undefined, boolean]>([
    ['a new, running Task', RUNNING, undefined, 0, 100, false],
    ['a Task from the future', RUNNING, undefined, -60_000, 100, false],
    ['a running Task, whose TTL has not begun', RUNNING, 0, 60_000, 700, false],
    ['an old, running Task', RUNNING, undefined, 2 * HOUR, 15_000, false],
    ['a provisional answer, whose TTL has not begun', PROVISIONAL, 0, 60_000, 8_000, false],
    ['an invalid result, whose Task has not ended', INVALID, 0, 60_000, 8_000, false],
    ['an answer just before its TTL', COMPLETED, 60, 59_999, 1, false],
    ['an answer of an hour', COMPLETED, undefined, HOUR, 300_000, false],
    ['an older answer', COMPLETED, undefined, HOUR + 1, undefined, true],
    ['an old rejection with a TTL', REJECTED, 3 * 3600, 2 * HOUR, HOUR, true],
    ['an old answer with a TTL of years', COMPLETED, 10 ** 8, 2 * HOUR, 2_147_483_647, true],
  ])('of %s', async (_, status, ttlSecondsAfterFinished, ageMs, requeueAfterMs, takesTurns) => {
    const signer = new TestSigner();
    await reach(status, { ttlSecondsAfterFinished })(signer);
    if (!takesTurns) signer.context.finished.add('buyers');
    signer.clock.stepCivil(ageMs);
    expect(await signer.reconcile()).toEqual({ requeueAfterMs });
    expect(signer.context.finished.has('buyers')).toBe(takesTurns);
  });

  test.each<[string, TaskStatus, Error | undefined, number]>([
    ['is left to the watch while it runs', RUNNING, undefined, 60_000],
    ['is left to the watches once it is answered', PROVISIONAL, undefined, 60_000],
    ['comes soon if its result is not delivered', PROVISIONAL, FORBIDDEN, 2_000],
  ])('of a watched run %s', async (_, status, refusal, requeueAfterMs) => {
    const signer = new TestSigner();
    signer.context = { ...signer.context, isWatched: () => true };
    if (refusal) signer.failures.set('create answer', refusal);
    await reach(status)(signer);
    expect(await signer.reconcile()).toEqual({ requeueAfterMs });
  });

  test.each([
    ['sign step', AWAY],
    ['create answer', FORBIDDEN],
  ])('comes after two seconds if "%s" fails, whatever the TTL', async (request, error) => {
    const signer = new TestSigner();
    signer.failures.set(request, error);
    await reach(COMPLETED, { ttlSecondsAfterFinished: 0 })(signer);
    expect(await signer.reconcile()).toEqual({ requeueAfterMs: 2_000 });
  });

  test.each([
    ['an answer', COMPLETED, false, ['delete step', 'delete step', 'delete Task']],
    ['an answer whose steps are gone', COMPLETED, true, ['delete Task']],
    ['a rejection', REJECTED, false, ['delete Task']],
  ])('deletes the Task at its TTL after %s', async (_, status, areGone, writes) => {
    const signer = new TestSigner();
    await signer.ask({}, 'other');
    await reach(status, { ...SUM, ttlSecondsAfterFinished: 60 })(signer);
    const { uid } = signer.task()!.metadata;
    if (areGone) signer.masters.tasks.clear();
    signer.clock.advance(60_000);
    expect([await signer.reconcile(), signer.writes]).toEqual([{}, writes]);
    expect(signer.cluster.writes.at(-1)?.options).toEqual({ uid });
  });

  test("leaves an earlier edit's step at its TTL, if that is not settled", async () => {
    const signer = new TestSigner();
    await reach(PROVISIONAL, { sql: 'SELECT 1' })(signer);
    const unsettled = [...signer.masters.tasks.keys()];
    signer.masters.firstStatus = COMPLETED;
    await signer.ask({ ttlSecondsAfterFinished: 60 });
    await signer.after(60_000);
    expect([signer.task(), [...signer.masters.tasks.keys()]]).toEqual([undefined, unsettled]);
  });
});

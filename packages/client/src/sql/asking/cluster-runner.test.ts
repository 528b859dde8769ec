/** Which earlier Tasks are reused, and when nothing is paid. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiException } from '@kubernetes/client-node';
import { afterAll, expect, test, vi } from 'vitest';
import { generateSealKey } from '@scs/proto';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { tablesOf, withSources } from '@scs/protocol/sql';
import { coverageFrom } from '@scs/protocol/task';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { planOf, scan, sqlCatalogue } from '@scs/protocol/testing/sql/sql.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { ScsError } from '../../errors.ts';
import { toCliError } from '../../kube-errors.ts';
import { MAX_TASKS, type KubeAccess } from '../../kube/client.ts';
import { submitterFolder } from '../../testing/settled-task.ts';
import { failureOf } from '../../testing/stubs.ts';
import { termsOf } from './budget-request.ts';
import { clusterRunner, OpenedResults } from './cluster-runner.ts';
import { waitForResult } from './waiting.ts';
import { quoteContextOf } from './quote-context.ts';
import type { ReleasedTask, TaskRequest } from './runner.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-runner-'));
afterAll(() => rmSync(folder, { recursive: true }));

const catalogue = sqlCatalogue();
const policy = aPolicy();
const plan = planOf([scan('spend')]);
const resolved = withSources(plan, tablesOf(catalogue)[0]!, () => '');
const SERVING = ['alder/shoppers', 'birch/shoppers', 'cedar/shoppers'];
const presentation = { statements: [], histogramLabels: [] };
const request: TaskRequest = { purpose: 'answer', text: 'SELECT 1', plan, presentation, planner: 7, epsilon: 100_000n };

const unexpected = () => Promise.reject(new Error('The runner has no use for this request.'));

/** A cluster with one answered Task, which has no ConfigMap. It creates no other. */
const aRunner = async (quorum?: number, current = catalogue, period?: { first: string; last: string }) => {
  const keys = join(mkdtempSync(join(folder, 'k')), 'keys');
  const { publicKey, privateKey } = await generateSealKey();
  await submitterFolder(keys, 'roastery', { publicKey, seed: privateKey });
  const result = { configMap: 'earlier-result', digest: '00'.repeat(32), provisional: false };
  const task: Task = {
    apiVersion: API_VERSION,
    kind: 'Task',
    metadata: { name: 'earlier', uid: 'earlier' },
    spec: aTask().sql(plan).usage('analytics').epsilon('0.1').minimum(1).with({ resultKey: publicKey }).spec(),
    status: { state: 'completed', result },
  };
  const kube: KubeAccess = {
    namespace: 'roastery',
    vaultSlots: async () =>
      SERVING.map((vault) => ({ vault, state: 'Serving', sizeBand: 1, classes: ['query'], period })),
    odometers: async () => [],
    tasks: async () => [task],
    task: async () => task,
    configMap: async () => undefined,
    createTask: () => Promise.reject(new ScsError('Forbidden', 'This would have paid.')),
    deleteTask: unexpected,
    secret: unexpected,
    settlement: unexpected,
    cancellation: unexpected,
    getFromPod: unexpected,
    events: unexpected,
  };
  const quoteContext = await quoteContextOf(tablesOf(catalogue)[0]!, policy, termsOf({ quorum }), kube);
  const opened = new OpenedResults();
  const { signal } = new AbortController();
  const onCreate = vi.fn<(request: TaskRequest) => void>();
  const connection = {
    kube,
    genesis: aGenesis(),
    catalogue: current,
    keys,
    opened,
    signal,
    onCreate,
    now: () => new Date(),
  };
  return {
    runner: clusterRunner(connection, quoteContext),
    task,
    opened,
    keys,
    kube,
    onCreate,
    connection,
    quoteContext,
  };
};

test.each([
  [SERVING, undefined, true],
  [SERVING, 2, true],
  [SERVING.slice(1), 2, true],
  [SERVING.slice(1), 1, true],
  [SERVING.slice(1), undefined, false],
  [SERVING.slice(2), 2, false],
  [[...SERVING.slice(1), 'departed/shoppers'], 2, false],
])('an answer of %j under a quorum of %s is reused: %s', async (vaults, quorum, isReused) => {
  const { runner, task, opened } = await aRunner(quorum);
  const release = { task: 'earlier', vaults: vaults.length, createdAt: new Date('2030-01-01') } as ReleasedTask;
  await opened.of(task, async () => ({ release, vaults, resolved }));
  const [stored] = await runner.stored();
  expect(await stored!.open()).toBe(isReused ? release : undefined);
});

test.each([
  ['t.spend', ['t.spend'], true],
  ['t.spend', ['t.other'], false],
  ['t.spend', [], false],
  ['t.spend', ['t.*'], true],
  ['t.*', [], true],
])(
  'S1: an answer without %s is reused, with a warning, while its Vault lacks %j: %s',
  async (then, unsupplied, isReused) => {
    const { connection, quoteContext, task, opened } = await aRunner();
    const coverage = coverageFrom(3, [], [{ vault: 'birch/shoppers', columns: [then] }]);
    const release = { task: 'earlier', createdAt: new Date('2030-01-01'), coverage } as ReleasedTask;
    await opened.of(task, async () => ({ release, vaults: SERVING, resolved }));
    const vaults = quoteContext.vaults.map((vault) => ({ ...vault, unsupplied }));
    const [stored] = await clusterRunner(connection, { ...quoteContext, vaults }).stored();
    const warned = {
      ...release,
      outdated: expect.objectContaining({ code: 'outdated-result', text: expect.stringContaining('--fresh') }),
    };
    expect(await stored!.open()).toEqual(isReused ? warned : undefined);
  },
);

const answeredAt = (imports: number | undefined): ReleasedTask => {
  const importCounts: ReleasedTask['importCounts'] = SERVING.map((vault) => ({ vault, imports }));
  return { task: 'earlier', createdAt: new Date('2030-01-01'), importCounts } as ReleasedTask;
};

const reopened = async ({ runner, task, opened }: Awaited<ReturnType<typeof aRunner>>) => {
  const release = answeredAt(undefined);
  await opened.of(task, async () => ({ release, vaults: SERVING, resolved }));
  return (await runner.stored())[0]!.open();
};

test.each([
  [4, 4, undefined, undefined],
  [4, 5, expect.stringMatching(/imported records since task\/earlier .*alder\/shoppers.*--fresh/), undefined],
  [undefined, 5, undefined, true],
  [undefined, undefined, undefined, true],
])(
  'an answer at the import count %s is reused at %s, and says what is known',
  async (then, imports, text, isUnknown) => {
    const { connection, quoteContext, task, opened } = await aRunner();
    await opened.of(task, async () => ({ release: answeredAt(then), vaults: SERVING, resolved }));
    const vaults = quoteContext.vaults.map((vault) => ({ ...vault, imports }));
    const [stored] = await clusterRunner(connection, { ...quoteContext, vaults }).stored();
    const release = await stored!.open();
    expect([release!.outdated?.text, release!.mayBeOutdated]).toEqual([text, isUnknown]);
  },
);

test.each([
  ['quantity', true],
  ['spend', false],
])('after the column %s has got another source, an answer about spend is reused: %s', async (column, isReused) => {
  const queryAttributes = catalogue.queryAttributes.map((one) =>
    one.name === column ? { ...one, derivation: { ...one.derivation, from: 'purchase.day' } } : one,
  );
  const domains = [...catalogue.domains, { name: 'bank.payment', overlapBound: 3, description: '' }];
  expect(queryAttributes).not.toEqual(catalogue.queryAttributes);
  const release = await reopened(await aRunner(undefined, { ...catalogue, domains, queryAttributes }));
  expect(release !== undefined).toBe(isReused);
});

test.each([
  ['2017-06-30', '2017-06-30', false],
  ['2017-06-30', '2017-07-31', true],
  [undefined, '2030-01-01', false],
  [undefined, '2030-01-02', true],
])('an answer of data until %s warns of data until %s: %s', async (then, now, warns) => {
  const first = '2017-01-01';
  const asking = await aRunner(undefined, catalogue, then ? { first, last: then } : undefined);
  const createTask = vi.spyOn(asking.kube, 'createTask');
  await expect(asking.runner.run(request)).rejects.toMatchObject({ code: 'Forbidden' });
  const later = await aRunner(undefined, catalogue, { first, last: now });
  Object.assign(later.task.metadata, { annotations: createTask.mock.calls[0]![0].metadata.annotations });
  const release = await reopened(later);
  expect(release!.outdated?.text).toEqual(warns ? expect.stringContaining(`alder/shoppers until ${now}`) : undefined);
});

test.each([
  ['sound', () => undefined, 'Forbidden'],
  ['missing', (file: string) => rmSync(file), 'KeyFolderKind'],
  ['cut short', (file: string) => writeFileSync(file, 'abcd'), 'KeyFileInvalid'],
  ['that of another folder', (file: string) => writeFileSync(file, 'ab'.repeat(32)), 'KeyFileInvalid'],
])('nothing is paid for a result that could not be opened: result.key is %s', async (_, damage, code) => {
  const { runner, keys } = await aRunner();
  damage(join(keys, 'result.key'));
  await expect(runner.run(request)).rejects.toMatchObject({ code });
});

test.each([
  [403, 0],
  [422, 0],
  [500, 1],
  [504, 1],
])('after HTTP %i to its creation, %i Task counts as paid', async (status, count) => {
  const { runner, kube, onCreate } = await aRunner();
  vi.spyOn(kube, 'createTask').mockRejectedValue(toCliError('the Task', new ApiException(status, '', '', {})));
  await expect(runner.run(request)).rejects.toThrow('The API server refused');
  expect(onCreate).toHaveBeenCalledTimes(count);
});

test('an answer is found behind more Tasks than a list shows', async () => {
  const { runner, kube, task } = await aRunner();
  const foreign = { ...task, spec: { ...task.spec, submitter: actorKey('alder').address } };
  const all = [...Array.from({ length: MAX_TASKS }, () => foreign), task];
  vi.spyOn(kube, 'tasks').mockImplementation(async (_, most = MAX_TASKS) => all.slice(0, most));
  expect(await runner.stored()).toHaveLength(1);
});

test('a result that the masters have yet to write again is not paid for again', async () => {
  const [stored] = await (await aRunner()).runner.stored();
  await expect(stored!.open()).rejects.toMatchObject({
    code: 'NoResult',
    message: expect.stringContaining('delete task/earlier'),
  });
});

test('the waiting says why the masters have not decided', async () => {
  const why = 'spec.sql needs version 4 of the protocol';
  const { kube, task } = await aRunner();
  const accepted = {
    type: 'Accepted',
    status: 'Unknown',
    reason: 'Waiting',
    message: why,
    lastTransitionTime: '',
  } as const;
  vi.spyOn(kube, 'task').mockResolvedValueOnce({ ...task, status: { conditions: [accepted] } });
  const said: unknown[] = [];
  const waiting = { kube, signal: new AbortController().signal, now: () => new Date(0) };
  await waitForResult({ ...task, status: {} }, { ...waiting, onProgress: (progress) => void said.push(progress) });
  const progress = { task: 'earlier', state: 'waiting for the masters', seconds: 0 };
  expect(said).toEqual([progress, { ...progress, why }]);
});

test('C5: a caller that does not wait for owners takes its Task back', async () => {
  const { connection, quoteContext, kube } = await aRunner();
  const vaults = [{ vault: 'alder/shoppers', state: 'asked' as const, reason: 'ApprovalPending', message: 'it waits' }];
  const deleteTask = vi.fn<KubeAccess['deleteTask']>();
  const creator: KubeAccess = {
    ...kube,
    createTask: async (task) => ({ ...task, status: { state: 'accepted', reason: 'WaitingForOwners', vaults } }),
    deleteTask,
  };
  const runner = clusterRunner({ ...connection, creator, waitForApproval: false }, quoteContext);
  await expect(runner.run(request)).rejects.toMatchObject({ code: 'ApprovalPending' });
  expect(deleteTask).toHaveBeenCalledOnce();
});

test('a Task that stays in one state is reported again each minute', async () => {
  const { kube, task } = await aRunner();
  const stuck: Task = { ...task, status: { state: 'resolving' } };
  let clockMs = 0;
  const poll = async (): Promise<Task> => {
    clockMs += 30_000;
    return clockMs < 150_000 ? stuck : task;
  };
  const said: number[] = [];
  await waitForResult(stuck, {
    kube: { ...kube, task: poll },
    signal: new AbortController().signal,
    now: () => new Date(clockMs),
    onProgress: ({ seconds }) => void said.push(seconds),
  });
  expect(said).toEqual([0, 60, 120]);
});

test.each<[object, object, number]>([
  [{}, {}, 1],
  [{ resultKey: 'ab' }, {}, 0],
  [{ usage: 'marketing' }, {}, 0],
  [{ coordination: { vaults: { largest: 2 } } }, {}, 0],
  [{ join: { vaults: [{ vault: 'a/a', domain: 'd' }] } }, {}, 0],
  [{ privacy: { epsilon: '1', minimumResultCardinality: 11 } }, {}, 0],
  [{ sqlPlan: undefined }, {}, 0],
  [{}, { suppression: { minimumResultCardinality: 5 } }, 0],
  [{}, { state: 'rejected' }, 0],
  [{}, { result: { invalid: true } }, 0],
])('a Task with %j and the status %j gives %i stored answers', async (spec, status, length) => {
  const { runner, task } = await aRunner();
  Object.assign(task.spec, spec);
  Object.assign(task.status!, status);
  expect((await runner.stored()).map(({ isRunning }) => isRunning)).toEqual(Array.from({ length }, () => false));
});

test.each([
  ['Interrupted', true],
  ['ClusterUnreachable', true],
  ['Forbidden', true],
  ['Refused', true],
  ['NotFound', false],
] as const)('a stored result that fails as %s stops the question: %s', async (code, stops) => {
  const { runner, kube } = await aRunner();
  vi.spyOn(kube, 'task').mockRejectedValue(new ScsError(code, 'No.'));
  expect(await failureOf((await runner.stored())[0]!.open)).toBe(stops ? `${code}: No.` : 'none');
});

test('the Tasks of a question share their letters, unless a step comes twice', async () => {
  const { runner, kube } = await aRunner(2);
  const createTask = vi.spyOn(kube, 'createTask');
  for (const purpose of ['subquery', 'bounds', 'bounds', 'answer'] as const)
    await failureOf(() => runner.run({ ...request, purpose }));
  expect(createTask.mock.calls.map(([{ metadata }]) => metadata.name).join(' ')).toMatch(
    /^sql-(\w{8})-first sql-\1-bounds sql-(?!\1)\w{8}-bounds sql-\1$/,
  );
  expect(createTask.mock.lastCall).toMatchObject([
    { spec: { privacy: { epsilon: '0.1', minimumResultCardinality: 10 }, coordination: { quorum: 2 } } },
    false,
  ]);
});

import { expect, test } from 'vitest';
import { API_VERSION, SUBMITTED_BY, type Task } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { forbidden } from '../testing/api-server.ts';
import { failureOf, stub } from '../testing/stubs.ts';
import { aCluster } from '../testing/surroundings.ts';
import { apiCaller, connect, taskName } from './client.ts';
import { withRetries } from './outage.ts';

const TASK: Task = {
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name: 'one', namespace: 'shop', uid: 'u' },
  spec: aTask().signed(aGenesis()).spec,
};
const TASKS = `/apis/${API_VERSION}/namespaces/shop/tasks`;
const ME = { body: { status: { userInfo: { username: 'ada' } } } };

test.each([
  [ME, true, { [SUBMITTED_BY]: 'ada' }, 'All'],
  [forbidden('no'), false, {}, undefined],
  [{ body: {} }, false, {}, undefined],
])(
  'a Task is created in its namespace, in the name of a known user (%#)',
  async (selfsubjectreviews, isDry, annotations, dryRun) => {
    const { settings, requests } = await aCluster({ selfsubjectreviews, tasks: { body: TASK } });
    expect(await connect(settings).createTask(TASK, isDry)).toEqual(TASK);
    expect(requests[1]).toEqual({
      line: `POST ${TASKS}`,
      query: { dryRun, fieldManager: 'kubectl-symphony', fieldValidation: 'Strict' },
      body: { ...TASK, metadata: { ...TASK.metadata, annotations } },
    });
  },
);

test.each([
  [[409], 'AlreadyExists'],
  [[500, 409], 'none'],
  [[500, 404], 'NotFound'],
])('a creation that is answered with %j has the failure %s', async (statuses, failure) => {
  const { settings } = await aCluster({
    selfsubjectreviews: ME,
    tasks: statuses.map((status) => ({ status, body: { message: 'no' } })),
    'shop/tasks/one': { body: TASK },
  });
  expect(await failureOf(() => connect(withRetries(settings)).createTask(TASK, false))).toContain(failure);
  expect(settings.said).toHaveLength(statuses.length - 1);
});

test('nothing is repeated before the first answer', async () => {
  const { settings } = await aCluster({ one: [{ status: 500, body: {} }, { body: TASK }] });
  await expect(connect(withRetries(settings)).task('one')).rejects.toMatchObject({ code: 'Refused' });
});

test('deleting and labelling hold only for the same uid', async () => {
  const { settings, requests } = await aCluster({});
  const kube = connect(settings);
  await kube.deleteTask(TASK);
  await kube.labelTask!(TASK, 'a/b', 'c');
  expect(requests.map(({ line, body }) => [line, body])).toEqual([
    [`DELETE ${TASKS}/one`, { preconditions: { uid: 'u' } }],
    [`PATCH ${TASKS}/one`, { metadata: { uid: 'u', labels: { 'a/b': 'c' } } }],
  ]);
});

test.each([
  [1, [undefined]],
  [3, [undefined, 'next']],
])('a list of at most %i Tasks reads the pages %j', async (most, pages) => {
  const { settings, requests } = await aCluster({
    tasks: [{ body: { items: [TASK, {}], metadata: { continue: 'next' } } }, { body: { items: [TASK] } }],
  });
  const selection = { labelSelector: 'a', resourceVersion: '0' } as const;
  expect(await connect(settings).tasks('shop', most, selection)).toEqual(pages.map(() => TASK));
  expect(requests.map(({ query }) => query)).toEqual(
    pages.map((page) => ({ limit: '500', ...(page ? { labelSelector: 'a', continue: page } : selection) })),
  );
});

test('other objects are read by their paths, and may be missing', async () => {
  const { settings } = await aCluster({
    'shop/secrets/a': { body: { data: { key: 'aGk=' } } },
    'shop/configmaps/a': { body: { data: { key: 'hi' } } },
    'shop/pods/a:80/proxy/metrics': { body: 'up' },
    'domains/a': { body: { status: { odometers: [] } } },
    'settlements/a': { body: {} },
  });
  const kube = connect(settings);
  const read = (name: string) =>
    Promise.all([
      kube.secret('shop', name),
      kube.configMap('shop', name),
      kube.getFromPod('shop', name, 80, 'metrics'),
      kube.odometers(name),
    ]);
  expect(await read('a')).toEqual([{ key: Buffer.from('hi') }, { key: Buffer.from('hi') }, 'up', []]);
  expect([...(await read('b')), await kube.settlement('b')]).toEqual(Array.from({ length: 5 }));
  await expect(kube.settlement('a')).rejects.toMatchObject({ code: 'SettlementMalformed' });
});

test.each([
  [['Accepted', 'Resolved', 'Cancelled'], 'Cancelled'],
  [['Accepted', 'Cancelled', 'Accepted'], undefined],
])('after the events %j, the cancellation is %s', async (reasons, found) => {
  const items = reasons.map((reason, i) => ({ reason, lastTimestamp: new Date(1000 * i) }));
  const { settings, requests } = await aCluster({ events: { body: { items } } });
  expect((await connect(settings).cancellation('one'))?.reason).toBe(found);
  expect(await connect(settings).events(TASK)).toHaveLength(3);
  expect(requests.map(({ query }) => query['fieldSelector'])).toEqual([
    'involvedObject.kind=Task,involvedObject.name=one',
    'involvedObject.uid=u',
  ]);
});

test.each([
  ['one', undefined, true],
  ['one', 'shop', false],
  ['closed', undefined, false],
])('the failure to read %s under -n %s advises another namespace: %s', async (name, namespace, advises) => {
  const { settings } = await aCluster({ closed: forbidden('no') }, { namespace });
  const failure = await failureOf(() => connect(settings).task(name));
  expect(failure).toContain(`task ${namespace ?? 'retail'}/${name}`);
  expect(failure.includes('-n NAMESPACE')).toBe(advises);
});

test.each([
  [new AbortController().signal, /^ClusterUnreachable.* 0.001 s/],
  [AbortSignal.abort(), /^Interrupted/],
])('a request without an answer ends (%#)', async (signal, failure) =>
  expect(
    await failureOf(() => apiCaller(signal, stub({ signIn: async () => {} }))('it', () => new Promise(() => {}), 1)),
  ).toMatch(failure),
);

test.each(['', 'task/', 'tasks/', 'task.scp.symphony.foundation/', 'tasks.scp.symphony.foundation/'])(
  'a name may follow %j',
  (prefix) => expect(['a', 'a-1.b'].map((name) => taskName(prefix + name))).toEqual(['a', 'a-1.b']),
);

test.each([undefined, 'task/', 'mytask/a', '-a', 'a-', 'A', 'a'.repeat(254)])(
  'a wrong name is refused (%#)',
  async (word) => expect(await failureOf(() => taskName(word))).toMatch(/^Usage/),
);

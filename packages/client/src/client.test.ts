/** The library and its session, in a group of three sites. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Task } from '@scs/protocol/resources';
import type { ConnectOptions } from './api/options.ts';
import { connect } from './client.ts';
import { recordedFile } from './testing/recorded.ts';
import { containing, stub } from './testing/stubs.ts';
import { aCluster } from './testing/surroundings.ts';

const COUNT = 'SELECT count(*) FROM study.patient';
const ROWS = 'SELECT subject, age, died FROM study.patient';
const FIT = { kind: 'logistic', label: 'died', budget: 20 } as const;
const ANSWERED_AT = '2030-01-01T00:00:00Z';
const SLOTS = ['a/a', 'b/b', 'c/c'].map((vault) => ({
  vault,
  state: 'Serving',
  sizeBand: 3,
  classes: ['query', 'train'],
}));

/** The API server refuses every new Task with this status. */
const connected = async (options: ConnectOptions = {}, { status = 403, places = SLOTS, release = 7 } = {}) => {
  const empty = { body: { items: [] } };
  const { kubeconfig, requests } = await aCluster({
    tasks: (method) => (method === 'POST' ? { status, body: {} } : empty),
    'study.patient': { body: { status: { places } } },
    '': empty,
  });
  const client = await connect({
    kubeconfig,
    genesis: recordedFile(release, 'genesis.bin'),
    keys: recordedFile(release, 'keys'),
    onWarning: () => undefined,
    ...options,
  });
  return { client, created: () => requests.filter(({ line }) => /^POST .*tasks$/.test(line)).map(({ body }) => body) };
};

test.each([
  { cap: { fee: 5 } },
  { cap: { fee: '-1' } },
  { cap: { fee: '0.123456789' } },
  { cap: { budget: -1 } },
  { caps: {} },
  { context: '' },
  { onWarning: 'log' },
])('connect refuses %j', async (options) => {
  await expect(connected(stub(options))).rejects.toMatchObject({ code: 'Usage' });
});

test('a question with a wrong option is refused', async () => {
  const { client } = await connected();
  const shares = ['0%', '100.1%', '5', ' 5%', '5%%', '5.%'].map((within) => ({ within }));
  for (const options of [...shares, { budget: 101 }, { budget: 1, epsilon: '1' }, { quorum: 1001 }, { bugdet: 1 }])
    await expect(client.explain(COUNT, stub(options))).rejects.toThrow('options are not valid');
  for (const options of [
    { within: 5 },
    { questions: 5 },
    { bounds: {} },
    { columns: [] },
    { method: 'weighted' },
    { epsilon: '1' },
  ])
    await expect(client.explainFit(ROWS, stub({ ...FIT, ...options }))).rejects.toThrow('options are not valid');
  await expect(client.explain(stub())).rejects.toThrow('as a text');
  await expect(client.explain('SELECT 1')).rejects.toMatchObject({ code: 'SqlUnknownName' });
});

test('tables, quotes and stored answers cost nothing', async () => {
  const { client, created } = await connected();
  expect((await client.tables()).find(({ name }) => name === 'study.patient')?.vaults).toMatchObject(
    SLOTS.map(({ vault }) => ({ vault })),
  );
  for (const within of ['100%', '12.25%'] as const)
    expect(await client.explain(COUNT, { within, quorum: 2, questions: 2, minimum: 500 })).toMatchObject({
      vaults: ['a/a', 'b/b', 'c/c'],
      quorum: 2,
    });
  const lookups = { ages: [{ years: 40 }] };
  expect(
    await client.explain(`${COUNT} WHERE age IN (SELECT years FROM ages)`, { lookups, epsilon: '0.1' }),
  ).toMatchObject({ tasks: [{ purpose: 'answer', epsilon: '0.1' }], warnings: [] });
  expect(await client.stored(COUNT)).toBeUndefined();
  expect([created(), client.spent]).toEqual([[], { fee: '0', budget: 0 }]);
});

describe.each(['ask', 'fit'] as const)('%s with a fifth of the budget', (method) => {
  test.each([
    ['CapReached', 19, {}, 0, 0],
    ['QuorumUnreachable', 21, { places: [] }, 0, 0],
    ['Forbidden', 21, {}, 1, 0],
    ['Refused', 21, { status: 500 }, 1, 20],
  ])('ends as %s under a cap of %i', async (code, budget, cluster, tasks, spent) => {
    const { client, created } = await connected({ cap: { budget, fee: '1.5' }, namespace: 'own' }, cluster);
    const asking =
      method === 'ask' ? client.ask(COUNT, { budget: 20, name: 'mine' }) : client.fit(ROWS, { ...FIT, name: 'mine' });
    await expect(asking).rejects.toMatchObject({ code });
    expect(created()).toMatchObject(
      Array.from({ length: tasks }, () => ({ metadata: { name: 'mine', namespace: 'own' } })),
    );
    expect(client.spent.budget).toBeCloseTo(spent, 1);
  });
});

test('a quote names the cap', async () => {
  const { client } = await connected({ cap: { budget: 19 } });
  expect((await client.explain(COUNT, { budget: 20 })).warnings).toEqual([containing('cap of 19%')]);
  expect((await client.explainFit(ROWS, FIT)).warnings).toContainEqual(containing('cap of 19%'));
});

test.each([
  ['fit-linear', 'holds a model'],
  ['search-keys', 'only the bounds or keys'],
])('%s is no table', async (name, why) => {
  const { client } = await connected({}, { release: 5 });
  await expect(client.open({ file: recordedFile(5, `${name}.saved`) })).rejects.toMatchObject({
    code: 'NoResult',
    message: containing(why),
  });
});

test.each([
  [4, 'query-shared-noise'],
  [4, 'sql-changed-catalogue'],
  [5, 'audience'],
])("release %i's %s opens and verifies", async (release, name) => {
  const { client } = await connected({}, { release });
  const saved = { file: recordedFile(release, `${name}.saved`) };
  const answer = await client.open(saved);
  expect(answer.rows).toBe(answer.statements[0]!.rows);
  expect([answer.csv(), answer.text()]).toEqual([containing('vaults_answered'), containing('\ntask/')]);
  expect(await client.verify(saved)).toMatchObject({ ok: true, pinned: true });
});

const objectsOf = (saved: string): Task[] =>
  (JSON.parse(readFileSync(recordedFile(4, saved), 'utf8')) as { items: Task[] }).items;

const clientWith = async (objects: readonly { metadata: { name: string } }[]) => {
  const { kubeconfig } = await aCluster(Object.fromEntries(objects.map((body) => [body.metadata.name, { body }])));
  return (await connected({ kubeconfig }, { release: 4 })).client;
};

test("an unsigned Task's name verifies the signed Task that answered it", async () => {
  const items = objectsOf('query-count.saved');
  const signer = { task: items.findLast(({ kind }) => kind === 'Task')!.metadata.name };
  const ready = { type: 'Ready', status: 'True', reason: 'Answered', message: '', lastTransitionTime: ANSWERED_AT };
  const unsigned = {
    metadata: { name: 'plain', namespace: 'retail' },
    spec: { sql: COUNT },
    status: { signer, conditions: [ready] },
  };
  const client = await clientWith([unsigned, ...items]);
  expect(await client.verify('plain')).toMatchObject({ ok: true, pinned: true });
});

test("a restored result verifies by its Task's name", async () => {
  const items = objectsOf('query-count.saved');
  const { name } = items.findLast(({ kind }) => kind === 'Task')!.metadata;
  const client = await clientWith(items.filter(({ kind }) => kind !== 'Task'));
  expect(await client.verify(name)).toMatchObject({ ok: true, pinned: true });
});

test("another group's result does not verify", async () => {
  const { client } = await connected();
  const { ok, checks } = await client.verify({ file: recordedFile(4, 'query-count.saved') });
  expect([ok, checks.at(-1)!.name, checks.at(-1)!.skipped]).toEqual([false, 'source', expect.any(String)]);
});

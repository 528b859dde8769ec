/** The tasks of a namespace: listed, watched, and what they lock. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { API_VERSION, type Task, type TaskSpec, type TaskState } from '@scs/protocol/resources';
import { aTrainTask } from '@scs/protocol/testing/rounds.ts';
import { planOf, scan } from '@scs/protocol/testing/sql/sql.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { lockedBy } from '@scs/client/tasks';
import { NOW, symphony, type RunOptions } from '../../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-status-'));
afterAll(() => rmSync(folder, { recursive: true }));

const task = (name: string, state: TaskState, minutes: number, spec: TaskSpec = aTask().asking().spec()): Task => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name, namespace: 'retail', uid: Buffer.from(name).toString('hex') },
  spec,
  status: {
    state,
    fee: state === 'completed' ? { maximum: '10', locked: '0', charged: '4' } : { maximum: '10', locked: '5.5' },
    history: [{ state, height: 1, time: new Date(NOW.getTime() - minutes * 60_000).toISOString() }],
  },
});
const tea = task('tea', 'dispatched', 200, aTrainTask().spec());
const round = (number: number, of = tea.metadata.uid!): TaskSpec => ({ ...tea.spec, round: { of, number } });
const items = [
  task('coffee', 'completed', 5),
  task('orphan', 'completed', 4000, round(1, 'ff')),
  task('tea-2', 'dispatched', 1, round(2)),
  task('tea-1', 'completed', 199, round(1)),
  tea,
];

/** The API server gives `answers` in turn. */
const status = async (answers: object[], args: readonly string[] = [], options: RunOptions = {}) => {
  await using server = await testApiServer(() => ({ body: answers.shift()! }));
  writeFileSync(join(folder, 'kubeconfig'), server.kubeconfig);
  return await symphony(['status', ...args, '--kubeconfig', join(folder, 'kubeconfig')], options);
};

test('rounds stand beneath their training', async () => {
  expect((await status([{ items }])).out.split('\n')).toEqual([
    'NAME      CLASS  STATE       SYM         AGE  NOTE',
    'orphan    train  completed   4           2d',
    'tea       train  dispatched  5.5 locked  3h   The masters have not decided on it yet.',
    '├─ tea-1  train  completed   4           3h',
    '└─ tea-2  train  dispatched  5.5 locked  60s  The masters have not decided on it yet.',
    'coffee    query  completed   4           5m',
  ]);
  expect(JSON.parse((await status([{ items }], ['-o', 'json'])).out)[1]).toMatchObject({
    task: 'retail/tea',
    rounds: [{ task: 'retail/tea-1' }, { task: 'retail/tea-2' }],
  });
});

test('an empty namespace says so', async () => {
  expect(await status([{ items: [] }])).toEqual({
    code: 0,
    out: '',
    err: expect.stringContaining('no signed tasks in namespace retail'),
  });
});

test('--watch prints only what changed', async () => {
  const stop = new AbortController();
  const lists = [
    { items: [tea, task('a', 'dispatched', 3), task('b', 'dispatched', 2)] },
    { items: [tea, task('a', 'completed', 3)] },
  ];
  const { out } = await status(lists, ['-w'], {
    signal: stop.signal,
    onOut: (line) => void (line.endsWith('deleted') && stop.abort()),
  });
  expect(out.split('\n').slice(4)).toEqual([expect.stringMatching(/^a +query +completed +4 /), 'b  deleted']);
});

test('--watch follows one task to its end', async () => {
  const { code, out } = await status([task('a', 'dispatched', 1), task('a', 'completed', 1)], ['task/a', '--watch']);
  expect([code, out]).toEqual([0, expect.stringMatching(/dispatched\ncharged 4 SYM of at most 10$/)]);
});

test("K2: what is locked is the sum over one submitter's tasks", () => {
  const foreign = task('x', 'dispatched', 1, { ...tea.spec, submitter: `0x${'1'.repeat(64)}` });
  expect(lockedBy([...items, foreign], tea.spec.submitter, 'retail')).toEqual({
    amount: '11',
    namespace: 'retail',
    tasks: 2,
  });
});

test('a task in SQL shows the plan that runs, and not the text beside it', async () => {
  const spec = aTask()
    .sql(planOf([scan('spend')]))
    .with({ sql: 'SELECT harmless' })
    .spec();
  const { out } = await status([task('probe', 'dispatched', 1, spec), { items: [] }], ['task/probe']);
  expect(out).toMatch(/^plan +report on retail\.purchase \(spend\), in one cell\n +#0 scan spend$/m);
  expect(out).not.toContain('harmless');
});

/** A question whose Task can't get its name must not pay for its bounds first. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/planner/postgres';
import { decodeGenesis } from '@scs/protocol/governance';
import { API_VERSION, type TaskStatus } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import { Session } from '../session.ts';
import { PlayedGroup } from '../testing/played-group.ts';
import { submitOnce } from './submit-once.ts';

// Loading takes seconds, which must not count against the first test's time limit.
await loadPostgres();

const SQL = 'SELECT count(*) FROM study.visit';
const NAME = 'taken';
const RUNNING: TaskStatus = { state: 'resolving' };
const FAILED_FOR_FREE: TaskStatus = { state: 'rejected', reason: 'BudgetExhausted' };

const groupWith = async (status: TaskStatus): Promise<PlayedGroup> => {
  const group = await PlayedGroup.start();
  const { address: submitter } = await readPublicFile(group.keys);
  const spec = aTask().with({ submitter }).spec();
  group.tasks.set(NAME, {
    apiVersion: API_VERSION,
    kind: 'Task',
    metadata: { name: NAME, namespace: 'n' },
    spec,
    status,
  });
  return group;
};

const ask = (group: PlayedGroup) => new Session(group.settings()).ask({ text: SQL, name: 'it' }, { name: NAME });

const submit = (group: PlayedGroup) => {
  const yaml = JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name: NAME }, spec: { sql: SQL } });
  const genesis = decodeGenesis(readFileSync(group.flags()['genesis']!));
  return submitOnce(group.settings(), { yaml, file: 'a.yaml', validSeconds: 60, missingBounds: 'find' }, genesis, {});
};

test.each([
  ['sql', 'running', ask, RUNNING],
  ['sql', 'failed', ask, FAILED_FOR_FREE],
  ['submit', 'running', submit, RUNNING],
])('%s pays nothing if a %s Task has the name', async (_, __, run, status) => {
  const group = await groupWith(status);
  const refusal = await run(group).catch((error: unknown) => error);
  expect(group.created.map(({ metadata }) => metadata.name)).toEqual([]);
  expect(refusal).toMatchObject({ code: 'AlreadyExists', message: expect.stringContaining('choose another name') });
});

test.each([
  ['sql', ask],
  ['submit', submit],
])('%s pays nothing if an unsigned Task has the name', async (_, run) => {
  const group = await groupWith({});
  Object.assign(group.tasks.get(NAME)!, { spec: { sql: SQL } });
  const refusal = await run(group).catch((error: unknown) => error);
  expect(group.created.map(({ metadata }) => metadata.name)).toEqual([]);
  expect(refusal).toMatchObject({ code: 'AlreadyExists', message: expect.stringContaining('choose another name') });
});

test('submit goes on if it may replace the Task', async () => {
  const group = await groupWith(FAILED_FOR_FREE);
  // The group has no recorded result for these bounds, so the submission ends there.
  await submit(group).catch(() => undefined);
  expect(group.created).toMatchObject([{ metadata: { name: expect.stringMatching(/^taken-.*-bounds$/) } }]);
});

/** B4: which task a failure is blamed on. */
import { expect, test } from 'vitest';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { aGroup, OURS } from '../testing/a-group.ts';
import { bought, DOMAIN, granted } from '../testing/a-store.ts';
import { aFilledStore } from '../testing/store-for-test.ts';
import { IncidentReports } from './incident-reports.ts';

/** Ann and bob each have a task at work in a pod. Task and pod have their submitter's name. */
const aVault = async () => {
  const { store } = await aFilledStore(['ann', 'bob'].map(bought), ['ann', 'bob'].map(granted), OURS);
  const { context, masters } = aGroup(store);
  const reports = new IncidentReports({ ...context, log });
  const begin = (task: string, pod: string) => reports.beginWork({ task, pod, lead: 'lead' });
  for (const task of ['ann', 'bob']) {
    await store.reserve({
      task,
      submitter: task,
      nonce: 'signed/2',
      domain: DOMAIN,
      usage: 'marketing',
      ask: 1n,
      limit: 9n,
    });
    begin(task, task);
  }
  return { reports, begin, world: masters.world, suspensions: store.suspensions };
};
type Vault = Awaited<ReturnType<typeof aVault>>;

test.each<[string, (vault: Vault) => void, string[]]>([
  ['one task has released', ({ reports }) => reports.endWork('ann'), ['bob']],
  ['one pod has taken another task', ({ begin }) => begin('unreserved', 'bob'), ['ann']],
  [
    'the pod that began longest ago has given way to 10,000 others',
    ({ begin }) => {
      begin('ann', 'ann');
      for (let pod = 1; pod < 10_000; pod++) begin('other', String(pod));
    },
    ['ann'],
  ],
  [
    'the volume was rolled back',
    ({ world }) => {
      world.state = world.state.put('journal', OURS, { sequence: 99n, head: 'ee'.repeat(32) });
    },
    [],
  ],
])('both pods crash after %s', async (_, happen, suspended) => {
  const vault = await aVault();
  happen(vault);
  for (const pod of ['ann', 'bob']) await vault.reports.take({ task: '', pod, lead: '', code: 'ExecutorFailed' });
  expect(vault.suspensions.waiting).toMatchObject(suspended.map((submitter) => ({ submitter, run: 'lead' })));
});

test('a report that names its task blames that one, and keeps no free text', async () => {
  const { reports, suspensions } = await aVault();
  await reports.take({ task: 'ann', pod: 'bob', lead: '', code: 'cem bought tea' });
  expect(suspensions.waiting).toMatchObject([{ task: 'ann', nonce: 'signed', run: 'unknown', code: 'Unexpected' }]);
});

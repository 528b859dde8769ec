/** She pays in 10 SYM on the first day of 1970. The second day has a fee of 3, and one of 2 for a cancelled Task. */
import { expect, test } from 'vitest';
import { anEscrowNode, CONTRACT, OWNER } from '@scs/client/testing/escrow-node.ts';
import { aCluster } from '@scs/client/testing/surroundings.ts';
import { parseSym } from '@scs/protocol/core';
import { API_VERSION } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { anInvocation } from '../../testing/an-invocation.ts';
import { aSettlement, listOf } from '../../testing/paid-objects.ts';
import { statement } from './statement.ts';

const SPEC = { ...aTask().spec(), submitter: OWNER };
const herTask = (name: string, status?: object) => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name, namespace: 'retail', uid: name },
  spec: SPEC,
  status,
});
const paidTask = (name: string, batch: number, charged: string, version: string) =>
  herTask(name, { fee: { maximum: '9', locked: '0', charged }, settlement: { batch, version } });

const run = async (options: Readonly<Record<string, string>>) => {
  const { url } = await anEscrowNode({
    23: ['deposit', parseSym('10')],
    24: ['fee', parseSym('3')],
    40: ['fee', parseSym('2')],
    50: ['fee', 0n],
  });
  const invocation = anInvocation(
    { 'chain-url': url, contract: CONTRACT, output: 'text', ...options },
    { positionals: [OWNER] },
  );
  await statement.run(invocation);
  return { entries: invocation.printed.filter((line) => line.startsWith('1970')), printed: invocation.printed };
};
const aNamespace = () =>
  aCluster({
    '/tasks': listOf(
      paidTask('buyers', 1, '3', '24'),
      paidTask('on-credit', 3, '1', '50'),
      paidTask('garbled', 9, '0', '1x1'),
      herTask('running', {}),
      herTask('new'),
    ),
    '/challenges': listOf(),
    '/events': listOf({ involvedObject: { uid: 'gone', name: 'spend' } }),
    'settlement-2': aSettlement({ tasks: ['gone'] }),
  });

test('the Tasks of a namespace name the charges, and show the batch that took nothing', async () => {
  const { kubeconfig } = await aNamespace();
  expect((await run({ kubeconfig })).entries).toEqual([
    '1970-01-01T23:00:00.000Z      -      10  deposit',
    '1970-01-02T00:00:00.000Z      1      -3  task/buyers',
    '1970-01-02T16:00:00.000Z      2      -2  cancelled task/spend',
    '1970-01-03T02:00:00.000Z      3      -1  task/on-credit',
    '1970-01-03T02:00:00.000Z      3       1  not charged',
  ]);
});

test('--chain-only asks no cluster, and --since begins at midnight in UTC', async () => {
  const { kubeconfig, requests } = await aNamespace();
  expect((await run({ kubeconfig, 'chain-only': '', since: '1970-01-02' })).entries).toEqual([
    '1970-01-02T00:00:00.000Z      1      -3  unnamed',
    '1970-01-02T16:00:00.000Z      2      -2  unnamed',
  ]);
  expect(requests).toEqual([]);
});

test('a day to come has only the balance', async () => {
  const { entries, printed } = await run({ since: '2030-01-31' });
  expect(entries).toEqual([]);
  expect(printed).toContain('closing at 1970-01-03T16:00:00.000Z  5');
  expect(printed.at(-1)).toContain('No cluster was asked.');
});

test('--since takes only a day', () =>
  expect(run({ since: 'May' })).rejects.toThrow('--since takes a day such as 2030-01-31, not May.'));

test('the help says what is listed, and how to narrow it', () => {
  expect(statement.help).toMatch(/account statement \[ADDRESS\] \[--since DAY\]\s+Lists the deposits, withdrawals/);
  expect(statement.help).toMatch(/--since DAY +from this day on, in UTC\n +--chain-only +ask the chain alone\n/);
});

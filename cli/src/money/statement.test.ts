import { expect, test } from 'vitest';
import type { Movement } from '@scs/client/cluster';
import { parseSym } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { statementLines } from './statement-view.ts';
import { statementOf } from './statement.ts';

const HER = '0xa';
const POINT = { version: 0n, seconds: 0n, balance: 0n, debt: 0n };

const aTask = (name: string, batch: number, charged: string, submitter = HER): Task =>
  ({ metadata: { name, uid: name }, spec: { submitter }, status: { fee: { charged }, settlement: { batch } } }) as Task;
const aBatch = (number: number, taken: string): Movement => ({
  ...POINT,
  kind: 'batch',
  hash: '0x1',
  balance: 0n - parseSym(taken),
  batch: { number: BigInt(number), taskCount: 1n },
});

/** Batch 1 has a cancelled Task, and one that the namespace does not show. Batch 9 is not settled. */
const statementWith = (movements: Movement[], tasks: Task[]) =>
  statementOf(
    {
      address: HER,
      history: { opening: POINT, closing: POINT, movements, isPruned: false, nextBatch: 9n },
      objects: { namespace: 'retail', tasks, challenges: [], cancelled: new Map([['uid', 'stopped']]) },
    },
    new Map([[1n, { tasks: ['uid', 'elsewhere'], bonds: [] }]]),
  );

test.each<[string, Movement[], Task[], string[]]>([
  [
    'is paid in installments',
    [aBatch(2, '1'), aBatch(3, '2'), aBatch(4, '3')],
    [aTask('a', 4, '5')],
    ['unnamed -1', 'fee -2', 'fee -3'],
  ],
  [
    'credits pay in part',
    [aBatch(2, '9'), aBatch(3, '3')],
    [aTask('a', 3, '5')],
    ['unnamed -9', 'fee -5', 'uncharged 2'],
  ],
  ['credits pay in full', [aBatch(2, '0'), aBatch(3, '0')], [aTask('a', 3, '5')], ['fee -5', 'uncharged 5']],
  ['another account pays', [aBatch(2, '5')], [aTask('a', 2, '5', '0xb')], ['unnamed -5']],
  ['a recovery settles again', [aBatch(2, '4'), aBatch(2, '5')], [aTask('a', 2, '5')], ['unnamed -4', 'fee -5']],
  ['may be of a cancelled Task, or of another', [aBatch(1, '4')], [], ['unnamed -4']],
])('the entries of a fee that %s', (_, movements, tasks, entries) => {
  expect(statementWith(movements, tasks).entries.map(({ kind, amount }) => `${kind} ${amount}`)).toEqual(entries);
});

test("a fee that was settled after the chain's reading is still to come", () => {
  const { entries, unsettled } = statementWith([], [aTask('late', 9, '5')]);
  expect([entries, unsettled]).toEqual([[], [{ object: 'task/late', amount: '5' }]]);
});

test('a change that no event explains stands out', () => {
  const lines = statementLines(statementWith([{ ...POINT, kind: 'unexplained', hash: '0x1', balance: 1n }], []));
  expect(lines.join('\n')).toMatch(/^UNEXPLAINED +0\.00000001\n.*\n\nThe node's events don't explain its balances/m);
});

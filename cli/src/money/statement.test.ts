/** docs/guides/money.md, "What the escrow paid for". The statement opens at second 60, and batch 9 is not settled. */
import { describe, expect, test } from 'vitest';
import type { Movement } from '@scs/client/cluster';
import { stub } from '@scs/client/testing/stubs.ts';
import { parseSym } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import type { BatchContents, NamespaceObjects } from './statement-sources.ts';
import { batchesToLookUp, statementOf, type StatementSources } from './statement.ts';

type Challenge = NamespaceObjects['challenges'][number];

const HER = '0xa';
const POINT = { version: 0n, seconds: 60n, balance: 0n, debt: 0n };
const MOVED = { ...POINT, seconds: 61n, hash: '0x1' };

const withStatus = (name: string, status: object | undefined, submitter = HER): Task =>
  stub({ metadata: { name, uid: name }, spec: { submitter }, status });
const aTask = (name: string, batch: number, charged: string, submitter = HER): Task =>
  withStatus(name, { fee: { charged }, settlement: { batch } }, submitter);
const aBatch = (number: number, taken: string, taskCount = 1n): Movement => ({
  ...MOVED,
  kind: 'batch',
  balance: 0n - parseSym(taken),
  batch: { number: BigInt(number), taskCount },
});
const aChallenge = (name: string, status: object, challenger = HER): Challenge =>
  stub({ metadata: { name }, spec: { challenger }, status });

const sourcesWith = (movements: Movement[], tasks: Task[], challenges: Challenge[] = []): StatementSources => ({
  address: HER,
  history: { opening: POINT, closing: POINT, movements, isPruned: false, nextBatch: 9n },
  objects: { namespace: 'retail', tasks, challenges, cancelled: new Map([['uid', 'stopped']]) },
});
const statementWith = (...given: Parameters<typeof sourcesWith>) => statementOf(sourcesWith(...given), new Map());

test('without a cluster, the entries and their totals lead from the opening to the close', () => {
  const movements: Movement[] = [
    { ...MOVED, kind: 'deposit', balance: parseSym('7'), debt: 0n - parseSym('3') },
    { ...aBatch(2, '7'), debt: parseSym('1') },
    { ...MOVED, kind: 'deposit', balance: parseSym('1.5'), debt: 0n - parseSym('1') },
  ];
  const opening = { ...POINT, debt: parseSym('3') };
  const closing = { ...POINT, seconds: 62n, balance: parseSym('1.5') };
  const history = { opening, closing, movements, isPruned: true, nextBatch: 9n };
  const contents = new Map([[2n, { tasks: ['uid'], bonds: [] }]]);
  const moved = { time: '1970-01-01T00:01:01.000Z', transaction: '0x1' };
  expect(statementOf({ address: HER, history, objects: undefined }, contents)).toStrictEqual({
    account: HER,
    isPruned: true,
    opening: { time: '1970-01-01T00:01:00.000Z', escrow: '0', debt: '3' },
    entries: [
      { ...moved, kind: 'deposit', amount: '10' },
      { ...moved, kind: 'unnamed', amount: '-8', batch: '2' },
      { ...moved, kind: 'deposit', amount: '2.5' },
    ],
    totals: { deposit: '12.5', unnamed: '-8' },
    closing: { time: '1970-01-01T00:01:02.000Z', escrow: '1.5', debt: '0' },
    unsettled: [],
    refunded: [],
  });
});

describe('fees', () => {
  const FIVE = aTask('a', 3, '5');

  test.each<[string, Movement[], Task[], string[]]>([
    ['is paid at once', [aBatch(2, '1'), aBatch(3, '5')], [FIVE], ['unnamed -1', 'fee -5']],
    [
      'is paid in installments',
      [aBatch(0, '1'), aBatch(1, '1'), aBatch(2, '1'), aBatch(3, '3')],
      [FIVE],
      ['unnamed -1', 'fee -1', 'fee -1', 'fee -3'],
    ],
    ['credits pay in part', [aBatch(2, '9'), aBatch(3, '3')], [FIVE], ['unnamed -9', 'fee -5', 'uncharged 2']],
    ['credits pay in full', [aBatch(2, '0'), aBatch(3, '0')], [FIVE], ['fee -5', 'uncharged 5']],
    [
      'lacks as much as a batch of several Tasks took before',
      [aBatch(2, '2', 2n), aBatch(3, '3')],
      [FIVE],
      ['unnamed -2', 'fee -5', 'uncharged 2'],
    ],
    [
      'lacks as much as another fee was',
      [aBatch(2, '2'), aBatch(3, '3')],
      [aTask('b', 2, '2'), FIVE],
      ['fee -2', 'fee -5', 'uncharged 2'],
    ],
    [
      "shares its batch with a stranger's, and so has no installments",
      [aBatch(2, '2'), aBatch(3, '3', 2n)],
      [FIVE],
      ['unnamed -2', 'fee -5', 'uncharged 2'],
    ],
    [
      'names the only place in a batch, as another fee does',
      [aBatch(3, '5')],
      [FIVE, aTask('b', 3, '1')],
      ['fee -5', 'fee -1', 'uncharged 1'],
    ],
    ['shares its batch with a deleted Task', [aBatch(3, '7', 2n)], [FIVE], ['fee -5', 'unnamed -2']],
    ['another account pays', [aBatch(2, '5')], [aTask('a', 2, '5', '0xb')], ['unnamed -5']],
    ['a recovery settles again', [aBatch(3, '4'), aBatch(3, '5')], [FIVE], ['unnamed -4', 'fee -5']],
    ['was paid before the opening', [aBatch(4, '1')], [FIVE], ['unnamed -1']],
    ['has no batch yet', [aBatch(1, '1')], [withStatus('a', {}), withStatus('b', undefined)], ['unnamed -1']],
    ['is not shown', [aBatch(3, '1')], [withStatus('a', { settlement: { batch: 3 } })], ['fee 0', 'unnamed -1']],
  ])('the entries of a fee that %s', (_, movements, tasks, entries) =>
    expect(statementWith(movements, tasks).entries.map(({ kind, amount }) => `${kind} ${amount}`)).toEqual(entries),
  );

  test.each([
    ['completed', '5', {}],
    ['completed', '8', { quoted: '8' }],
    ['rejected', '5', { reason: 'Why' }],
    ['timed_out', '8', { reason: 'Why', quoted: '8' }],
  ])('a %s Task that was quoted %s and paid 5 has the remarks %j', (state, quoted, remarks) => {
    const task = withStatus('a', { state, reason: 'Why', fee: { quoted, charged: '5' }, settlement: { batch: 3 } });
    const paid = { time: '1970-01-01T00:01:01.000Z', batch: '3', transaction: '0x1', amount: '-5' };
    expect(statementWith([aBatch(3, '5')], [task])).toMatchObject({ namespace: 'retail', totals: { fee: '-5' } });
    expect(statementWith([aBatch(3, '5')], [task]).entries).toEqual([
      { ...paid, kind: 'fee', objects: ['task/a'], ...remarks },
    ]);
  });
});

describe('charges that no Task explains', () => {
  test('only their batches are looked up', () => {
    const withdrawal: Movement = { ...MOVED, kind: 'withdrawal', balance: -1n };
    const batches = [aBatch(1, '1'), aBatch(3, '5'), aBatch(5, '4'), aBatch(7, '6'), aBatch(8, '0')];
    const tasks = [3, 5, 7].map((batch) => aTask(`of-${batch}`, batch, '5'));
    expect(batchesToLookUp(sourcesWith([withdrawal, ...batches], tasks))).toEqual([1n, 7n]);
  });

  const CHALLENGES = [
    aChallenge('lost', { bond: '4', bondState: 'forfeited', proof: { key: 'challenge/x' } }),
    aChallenge('of-another', { proof: { key: 'challenge/y' } }, '0xb'),
    aChallenge('later', { proof: { key: 'challenge/z' } }),
    aChallenge('new', {}),
  ];

  test.each<[Partial<BatchContents>, string, string[] | undefined]>([
    [{ tasks: ['uid'] }, 'cancelled', ['task/stopped']],
    [{ tasks: ['uid', 'shown'] }, 'cancelled', ['task/stopped']],
    [{ tasks: ['uid', 'elsewhere'] }, 'unnamed', ['task/stopped']],
    [{ tasks: ['elsewhere'] }, 'unnamed', undefined],
    [{ tasks: ['shown'] }, 'unnamed', undefined],
    [{ bonds: ['x', 'y'] }, 'bond', ['challenge/lost']],
  ])('a batch of %j is %s, with the names %j', (contents, kind, objects) => {
    const sources = sourcesWith([aBatch(1, '4')], [aTask('shown', 1, '2', '0xb')], CHALLENGES);
    const { entries, totals, unsettled } = statementOf(sources, new Map([[1n, { tasks: [], bonds: [], ...contents }]]));
    expect(entries.map((entry) => [entry.kind, entry.objects])).toEqual([[kind, objects]]);
    expect(totals).toEqual({ [kind]: '-4' });
    expect(unsettled).toEqual(kind === 'bond' ? [] : [{ object: 'challenge/lost', amount: '4' }]);
  });
});

test('running Tasks, and those of batches after the close, are still to pay', () => {
  const fee = { locked: '7', charged: '5' };
  const tasks = [
    withStatus('settled', { fee, settlement: { batch: 8 } }),
    withStatus('late', { fee, settlement: { batch: 9 } }),
    withStatus('running', { fee }),
    withStatus('of-another', { fee }, '0xb'),
    withStatus('free', { settlement: { batch: 9 } }),
    withStatus('new', undefined),
  ];
  expect(statementWith([], tasks)).toMatchObject({
    entries: [],
    unsettled: [
      { object: 'task/late', amount: '5' },
      { object: 'task/running', amount: '7' },
    ],
  });
});

test('her bonds are still to pay until they are returned or taken', () => {
  const own = ['locked', 'forfeited', 'returned', 'taken'].map((state) =>
    aChallenge(state, { bond: '2', bondState: state }),
  );
  const others = [aChallenge('a', { bond: '2', bondState: 'locked' }, '0xb'), aChallenge('b', { bondState: 'locked' })];
  expect(statementWith([aBatch(1, '1')], [], [...own, ...others]).unsettled).toEqual([
    { object: 'challenge/locked', amount: '2' },
    { object: 'challenge/forfeited', amount: '2' },
  ]);
});

const endingAt = (ms: number) => ({ history: [0, 1, ms].map((time) => ({ time: new Date(time).toISOString() })) });

test.each<[string, object, boolean]>([
  ['was overturned at the opening', {}, true],
  ['was overturned before it', endingAt(59_999), false],
  ['has no history', { history: undefined }, false],
  ['has an empty history', { history: [] }, false],
  ['has a valid result', { result: {} }, false],
  ['has no result', { result: undefined }, false],
  ['paid all the same', { fee: { quoted: '6', charged: '1' } }, false],
  ['has no fee', { fee: undefined }, false],
])('the refund of a Task that %s', (_, change, isRefunded) => {
  const status = { result: { invalid: true }, fee: { quoted: '6', charged: '0' }, ...endingAt(60_000), ...change };
  expect(statementWith([], [withStatus('a', status)]).refunded).toEqual(
    isRefunded ? [{ object: 'task/a', amount: '6' }] : [],
  );
});

/** K2, P4: readings of the chain at the edges of what is new, and of what is paid. */
import { expect, test } from 'vitest';
import { encodeBatch } from '../../economy/settlement-layout.ts';
import type { CommandOf } from '../../log/commands.ts';
import { draftOf } from '../../testing/draft.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { decideLeaf } from './chain-leaves.ts';
import { chainObserved } from './chain-observed.ts';

type Reading = Partial<CommandOf<'chain.observed'>>;
const world = World.ready();
const task = world.task(world.submit(aTask()));
const account = world.address('roastery');
const tasksRoot = 'ab'.repeat(32);
const escrow = { account, balance: 100n, withdrawing: 0n };
const bond = { role: 'master', holder: 'first', bonded: 0n } as const;
const landed = { 'node-rewards': 0n, dividends: 0n, slash: 0n, governance: 0n };
const economy = { minted: 0n, unpromised: 0n, bonds: [], landed };
const landing = (batch: bigint, version = 11n) => ({ batch, tasksRoot, transaction: `0x${tasksRoot}`, version });

/** Version 10 is read. Three batches wait, and the first takes 30 from the escrow. */
const aChain = () => {
  const { draft, ctx } = draftOf(world, { epoch: 4, chain: { ledgerVersion: 10n, time: 50, settled: 0n } });
  draft.put('escrow', account, { ...escrow, locked: 40n, ledgerVersion: 10n });
  draft.put('task', task.uid, { ...task, state: 'rejected', charge: 35n, creditUsed: 5n, locked: 35n });
  const batch = { epoch: 0n, tasksRoot, taskCount: 1n, debits: [], credits: [], dividends: 0n, treasury: 0n };
  for (const number of [1n, 2n, 3n]) {
    const tasks = number === 1n ? [task.uid] : [];
    draft.putRaw(`batch/${number}`, encodeBatch({ ...batch, number }));
    draft.put('settlement', String(number), { number, epoch: 0, tasks, state: 'candidate_ready' });
  }
  const read = (reading: Reading) =>
    chainObserved(
      draft,
      { type: 'chain.observed', ledgerVersion: 11n, time: 50, escrows: [], settled: [], ...reading },
      ctx,
    )?.code;
  return { draft, read };
};

test.each<[string, Reading, string | undefined]>([
  ['nothing new', { escrows: [escrow], economy: { ...economy, bonds: [bond] } }, 'AlreadyDecided'],
  ['a withdrawal', { escrows: [{ ...escrow, withdrawing: 1n }] }, undefined],
  ['one new balance of two', { escrows: [escrow, { ...escrow, account: world.address('alder') }] }, undefined],
  ['one new bond of two', { economy: { ...economy, bonds: [bond, { ...bond, holder: 'b', bonded: 1n }] } }, undefined],
  ['an unknown account', { escrows: [{ ...escrow, account: '0x1' }] }, 'ActorUnknown'],
])('a part of a reading with %s', (_, reading, code) => {
  expect(aChain().read({ ...reading, partial: true })).toBe(code);
});

test.each([
  [9n, 51, 'ReadingBehind'],
  [11n, 49, 'ReadingBehind'],
  [10n, 50, 'AlreadyDecided'],
  [10n, 51, undefined],
  [11n, 50, undefined],
])('a reading of version %i at %i has the fault %s', (ledgerVersion, time, code) => {
  expect(aChain().read({ ledgerVersion, time })).toBe(code);
});

test('the first reading may be of version 0', () => {
  const reading = { ledgerVersion: 0n, time: 0, escrows: [escrow], settled: [] };
  expect(new World().faultOf({ type: 'chain.observed', ...reading })).toBeUndefined();
});

test.each([
  { before: 100n, landedAt: 10n, after: 100n },
  { before: 100n, landedAt: 11n, after: 70n },
  { before: 29n, landedAt: 11n, after: 0n },
])('a balance of $before is $after once a batch has landed at version $landedAt', ({ before, landedAt, after }) => {
  const { draft, read } = aChain();
  draft.put('escrow', account, { ...draft.must('escrow', account), balance: before });
  expect(read({ settled: [landing(1n, landedAt)] })).toBeUndefined();
  expect(draft.get('escrow', account)).toMatchObject({ balance: after, locked: 5n });
  expect(draft.must('task', task.uid).transaction).toEqual({ hash: `0x${tasksRoot}`, version: landedAt });
});

test('batches land without a gap, and the next one is then on its way', () => {
  const { draft, read } = aChain();
  expect(read({ settled: [landing(1n), landing(3n)] })).toBe('BatchMismatch');
  expect(read({ settled: [landing(1n), landing(2n)] })).toBeUndefined();
  const states = ['1', '2', '3'].map((name) => draft.must('settlement', name).state);
  expect(states).toEqual(['finalized', 'finalized', 'finalizing']);
  read({ ledgerVersion: 12n });
  expect(draft.must('meta').chain).toEqual({ ledgerVersion: 12n, time: 50, settled: 2n });
});

test('no batch lands before it is decided', () => {
  expect(aChain().read({ settled: [1n, 2n, 3n, 4n].map((batch) => landing(batch)) })).toBe('BatchMismatch');
});

test('a part of a reading does not make the whole one newer', () => {
  const { draft, read } = aChain();
  expect(read({ time: 60, escrows: [{ ...escrow, balance: 7n }], partial: true })).toBeUndefined();
  expect(draft.must('meta').chain).toEqual({ ledgerVersion: 10n, time: 50, settled: 0n });
});

test('a batch that still collects tasks is not sent when the one before it lands', () => {
  const { draft, read } = aChain();
  draft.put('settlement', '2', { number: 2n, epoch: 0, tasks: [], state: 'collecting' });
  read({ settled: [landing(1n)] });
  expect(draft.must('settlement', '2').state).toBe('collecting');
});

test('other leaves queue in the same way', () => {
  const { draft, read } = aChain();
  const numbers = [1, 2, 3].map(() => decideLeaf(draft, 'governance', 0, () => Uint8Array.of(1)));
  read({ economy: { ...economy, landed: { ...landed, governance: 1n } } });
  const states = numbers.map((number) => draft.must('settlement', `governance-${number}`).state);
  expect(states).toEqual(['finalized', 'finalizing', 'candidate_ready']);
  expect(draft.must('settlement', 'governance-3')).toMatchObject({ leaf: 'governance', number: 3n, tasks: [] });
});

test.each([
  [0n, 0],
  [1n, 4],
])('K7: with %i more minted in epoch 4, the last minting was in epoch %i', (minted, mintedEpoch) => {
  const { draft, read } = aChain();
  read({ economy: { ...economy, minted } });
  expect(draft.get('economy')).toMatchObject({ minted, mintedEpoch });
});

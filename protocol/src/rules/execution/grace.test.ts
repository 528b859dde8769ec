import { expect, test } from 'vitest';
import { coverageOf } from '../../task/coverage.ts';
import { aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { anOffer, registerCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { priceOf } from '../admission/pricing.ts';
import { contributorsOf } from '../settlement/fee-split.ts';

const [alder, birch, slow] = vaultNames as [string, string, string];
/** Returns the seconds that pass until the task stops waiting for its Vaults. */
const waited = (world: World, uid: string): number => {
  const from = world.time;
  const { state } = world.task(uid);
  while (world.task(uid).state === state && !world.task(uid).survivors) world.advance(1000);
  return (world.time - from) / 1000;
};
const withGraceOf = (graceMs: number) =>
  aGenesis({ policy: { ...aPolicy(), windows: { ...aPolicy().windows, graceMs } } });

test.each([
  { when: 'the others were quick', seconds: 10 },
  { when: 'the others took 25 s', tookMs: 25_000, seconds: 25 },
  { when: 'the others took most of the window', tookMs: 150_000, seconds: 30 },
  { when: 'it is two size bands larger', sizeBand: 3, seconds: 40 },
  { when: 'it is smaller', sizeBand: 0, seconds: 10 },
  { when: 'the policy says so', genesis: withGraceOf(45_000), seconds: 45 },
  { when: 'the quorum needs it', quorum: 3, seconds: 180 },
])(
  'M4: a Vault that never releases costs $seconds s if $when',
  ({ genesis, sizeBand, quorum = 2, tookMs = 0, seconds }) => {
    const world = World.ready(genesis);
    if (sizeBand !== undefined) world.block(registerCommand(world, anOffer(slow, { sizeBand, revision: 1 })));
    const { uid } = world.runTo(world.submit(aTask().quorum(quorum).maxFee('50')), 'dispatched');
    world.ready(uid);
    world.advance(tookMs);
    world.release(uid, [alder, birch]);
    expect(waited(world, uid)).toBe(seconds);
  },
);

test('M4: the grace begins again with each enclave and each release', () => {
  const world = World.ready();
  const { uid } = world.runTo(world.submit(aTask().quorum(1)), 'dispatched');
  world.ready(uid, [alder, birch]);
  world.release(uid, [alder]);
  for (const step of [() => world.release(uid, [birch]), () => world.ready(uid), () => world.release(uid)]) {
    world.advance(9_000);
    step();
  }
  expect(world.task(uid).survivors).toEqual(vaultNames);
});

test.each([
  ['had an enclave', true],
  ['had none', false],
])('M4, B2: a late Vault that %s earns nothing, and spends its budget: %s', (_, hadEnclave) => {
  const world = World.ready();
  const { uid, plan, parts } = world.runTo(world.submit(aTask()), 'dispatched');
  world.ready(uid, hadEnclave ? [alder, birch, slow] : [alder, birch]);
  world.release(uid, [alder, birch]);
  waited(world, uid);
  const task = world.runTo(uid, 'completed');
  expect(coverageOf(task)?.missing).toEqual([{ vault: slow, reason: 'NoOutput' }]);
  expect(task.charge).toBe(priceOf(aPolicy(), parts.slice(0, 2), plan!));
  expect(contributorsOf(task, world.genesis).operators).toEqual([world.address('alder'), world.address('birch')]);
  expect(world.state.must('odometer', `${slow}/marketing/retail.purchase`)).toMatchObject({
    reserved: 0n,
    spent: hadEnclave ? plan!.microRho : 0n,
  });
});

test('M4: a Vault that never answers costs the first task its grace, and later tasks nothing', () => {
  const world = World.ready();
  const waits = [1, 2].map(() => {
    const uid = world.submit(aTask().epsilon('0.1'));
    const from = world.time;
    world.answer(uid, [alder, birch]);
    if (world.task(uid).state === 'resolving') waited(world, uid);
    expect(world.task(uid).parts.map(({ state }) => state)).toEqual(['reserved', 'reserved', 'absent']);
    return world.time - from;
  });
  expect(waits).toEqual([10_000, 0]);
});

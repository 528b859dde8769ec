import { expect, test } from 'vitest';
import { coverageOf, coverageWarning } from './coverage.ts';
import { explain } from '../core/rejection.ts';
import { vaultNames } from '../testing/genesis.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '../testing/rounds.ts';
import { anOffer, registerCommand } from '../testing/statements.ts';
import { aTask } from '../testing/task.ts';
import { World } from '../testing/world.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];
const offering = (changes: Parameters<typeof anOffer>[1], world = World.ready()): World => {
  world.block(registerCommand(world, anOffer(cedar, { revision: 5, ...changes })));
  return world;
};
const without = (reason: string) => ({ complete: false, answered: 2, total: 3, missing: [{ vault: cedar, reason }] });
const finished = (world: World, uid: string) => coverageOf(world.runTo(uid, 'awaiting_settlement'));

test('M4: a result of all Vaults has no warning', () => {
  const world = World.ready();
  const coverage = finished(world, world.submit(aTask()));
  expect(coverage).toEqual({ complete: true, answered: 3, total: 3, missing: [] });
  expect(coverageWarning(coverage)).toBeUndefined();
});

test.each<[string, Parameters<typeof anOffer>[1]]>([
  ['ActorNotPermitted', { actors: [] }],
  ['NotOffered', { domains: [{ name: 'retail.purchase', usages: ['analytics'], classes: ['query'] }] }],
  ['BudgetExhausted', { limits: [{ usage: 'marketing', microRho: 1n }] }],
])('M4: a Vault that was never asked is missing, too: %s', (reason, changes) => {
  const world = offering(changes);
  expect(finished(world, world.submit(aTask()))).toEqual(without(reason));
});

test.each<[string, (world: World, uid: string) => void]>([
  ['Refused', (world, uid) => world.refuse(uid, cedar)],
  ['NoAnswer', (world) => world.advance(world.genesis.policy.windows.answerMs + 1000)],
])('M4: a Vault that was asked: %s', (reason, fail) => {
  const world = World.ready();
  const uid = world.submit(aTask());
  world.answer(uid, [alder, birch]);
  fail(world, uid);
  const coverage = finished(world, uid);
  expect(coverage).toEqual(without(reason));
  expect(coverageWarning(coverage)).toMatch(/^Incomplete: 2 of 3 Vaults answered\. Missing: cedar\/shoppers \(/);
});

test('I2: a training keeps the Vault that its first round lost, and so do its later rounds', () => {
  const world = aWorldForTraining();
  const parent = world.submit(aTrainTask());
  const first = world.submit(roundCommand(world, parent));
  world.refuse(first, cedar);
  finished(world, first);
  expect(finished(world, world.submit(roundCommand(world, parent)))).toEqual(without('NotInTraining'));
  expect(coverageOf(world.task(parent))).toEqual(without('Refused'));
});

test('S2: the advice on two conditions of one source does not turn AND into OR', () => {
  const world = World.ready();
  const where = ['coffee', 'tea'].map((group) => ({ attribute: 'product_group', in: [group] }));
  const advice = explain(world.task(world.submit(aTask().asking({ where }))).rejection!);
  expect(advice).toMatch(/constrained twice.*means a OR b.*use class compute/);
  expect(advice).not.toContain('use one predicate');
});

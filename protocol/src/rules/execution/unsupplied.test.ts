/** S1: the masters certify which columns each Vault did not supply. */
import { expect, test } from 'vitest';
import { Command } from '../../log/commands.ts';
import { coverageOf, coverageWarning } from '../../task/coverage.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '../../testing/rounds.ts';
import { anOffer, answerCommand, registerCommand, signedAnswer } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';

const vault = 'birch/shoppers';
const columns = ['retail.purchase.größe'];
const lacking = (world: World, uid: string, unsupplied = columns): Command => {
  const { statement } = answerCommand(world, world.task(uid), vault, world.sequence(vault));
  const answer = { ...statement.answer, unsupplied };
  return signedAnswer(world, { ...statement, answer });
};

test('S1: a result of all Vaults is incomplete if one lacks a column', () => {
  const world = World.ready();
  const uid = world.submit(aTask());
  world.block(lacking(world, uid));
  const coverage = coverageOf(world.runTo(uid, 'completed'));
  expect(coverage).toEqual({ complete: false, answered: 3, total: 3, missing: [], unsupplied: [{ vault, columns }] });
  expect(coverageWarning(coverage)).toMatch(/^Incomplete: Some columns .* birch\/shoppers \(retail.purchase.größe\)/);
});

test('S1: a training keeps what any of its rounds lacked', () => {
  const world = aWorldForTraining();
  const uid = world.submit(aTrainTask());
  const first = world.submit(roundCommand(world, uid));
  world.block(lacking(world, first));
  world.runTo(first, 'awaiting_settlement');
  world.runTo(world.submit(roundCommand(world, uid)), 'awaiting_settlement');
  expect(coverageOf(world.task(uid))?.unsupplied).toEqual([{ vault, columns }]);
});

test('S1: an answer and an offer may name unsupplied columns', () => {
  const world = World.ready();
  const domains = anOffer(vault).domains.map((domain) => ({ ...domain, unsupplied: columns }));
  const offer = registerCommand(world, anOffer(vault, { domains, revision: 1 }));
  expect([world.faultOf(lacking(world, world.submit(aTask()))), world.faultOf(offer)]).toEqual([undefined, undefined]);
});

test.each([
  ['study.größe', true],
  ['study.*', true],
  ['\u001b[2J', false],
  ['all is well', false],
])('a Vault may name %j: %s', (name, isValid) => {
  const world = World.ready();
  expect(Command.safeParse(lacking(world, world.submit(aTask()), [name])).success).toBe(isValid);
});

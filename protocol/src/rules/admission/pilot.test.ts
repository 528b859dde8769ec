/** Honest masters in a pilot. test/privacy/pilot.test.ts has hostile ones. */
import { expect, test } from 'vitest';
import { Genesis } from '../../governance/genesis.ts';
import { challenge } from '../../testing/challenges.ts';
import { aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { aRegistration } from '../../testing/governance/joining.ts';
import { aPilot } from '../../testing/pilot.ts';
import { accept } from '../../testing/governance/proposals.ts';
import { anOffer, registerCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';

const { policy } = aPilot();

test.each<[string, Partial<Genesis>]>([
  ['kind simulated', { enclave: { kind: 'hardware', roots: [''] } }],
  ['needs privacy.yearlyLimit', { policy: aPolicy() }],
  ['privacy.demo', { policy: { ...policy, privacy: { ...policy.privacy, demo: true } } }],
  ['fees and stakes', { policy: { ...policy, fees: aPolicy().fees } }],
])("A4: an unfit pilot's genesis is refused: %s", (problem, changes) => {
  expect(Genesis.safeParse(aPilot()).error).toBeUndefined();
  expect(() => Genesis.parse(aPilot(changes))).toThrow(problem);
});

test.each(['0', '10'])('A4: a new submitter without a coin gets a result with maxFee %s, and no challenge', (fee) => {
  const world = new World(aPilot());
  world.block(aRegistration(world, 'analyst'));
  const actors = [world.address('analyst')];
  world.block(...vaultNames.map((vault) => registerCommand(world, anOffer(vault, { actors }))));
  world.observe();
  const uid = world.submit(aTask().by('analyst').epsilon('0.1').maxFee(fee));
  expect(world.runTo(uid, 'awaiting_settlement').readyAt).toBeDefined();
  const id = challenge(world, uid, {}, 'analyst');
  expect(world.state.must('challenge', id).history.at(-1)).toMatchObject({ reason: 'NotReplayable' });
  expect(world.runTo(uid, 'completed')).toMatchObject({ state: 'completed', charge: 0n, profile: 'pilot' });
});

test('X4: another group still rejects a maxFee of 0', () => {
  const world = World.ready(aGenesis({ policy }));
  expect(world.task(world.submit(aTask().maxFee('0'))).rejection?.code).toBe('SpecInvalid');
});

test.each([
  ['privacy.yearlyLimit.epsilon', '6'],
  ['privacy.vaultsPerPerson', '2'],
  ['privacy.colludingEnterprises', '1'],
  ['fees.query.base', '1'],
])('A4: a pilot votes for a lower limit, but not for %s = %s', (name, value) => {
  const world = World.ready(aPilot());
  expect(() => accept(world, { kind: 'policy', set: { [name]: value } })).toThrow("a pilot's");
  accept(world, { kind: 'policy', set: { 'privacy.yearlyLimit.epsilon': '4' } });
});

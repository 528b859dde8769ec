import { describe, expect, test } from 'vitest';
import type { Change } from '../../governance/proposal.ts';
import type { Command } from '../../log/commands.ts';
import { aGenesis, vaultNames } from '../../testing/genesis.ts';
import { aKeyChange, anAmendment, aRegistration } from '../../testing/governance/joining.ts';
import { accept, aProposal, aVote, enact } from '../../testing/governance/proposals.ts';
import { actorKey } from '../../testing/keys.ts';
import { aPolicyWith } from '../../testing/privacy/shared-noise.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '../../testing/rounds.ts';
import { anOffer, registerCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { nameIndex } from './joining.ts';

const refusal = (world: World, command: Command): string => {
  const applied = world.try(command);
  return applied.ok ? 'none' : applied.fault.message;
};
const problemOf = (world: World, change: Change): string => refusal(world, aVote(world, aProposal(change, 'x'), 0));
const rejectionOf = (world: World, task = aTask()) => world.task(world.submit(task)).rejection?.code;
const DISMISSAL: Change = { kind: 'dismiss', enterprise: actorKey('roastery').address };

const permit = (world: World, ...names: string[]): void => {
  const actors = names.map((name) => actorKey(name).address);
  world.block(...vaultNames.map((vault) => registerCommand(world, anOffer(vault, { revision: 1, actors }))));
};

describe.each<[string, (world: World) => Change]>([
  ['dismissed', () => DISMISSAL],
  ['replaced', (world) => aKeyChange(world, 'roastery', 'second')],
])('N4: a key that was %s', (how, change) => {
  test("starts no task, and can't bring itself back", () => {
    const world = World.ready();
    enact(world, change(world));
    expect(rejectionOf(world)).toBe('ActorNotActive');
    expect(refusal(world, aRegistration(world, 'roastery', { name: 'other' }))).toContain(`was ${how}`);
    expect(refusal(world, anAmendment(world, ['ann']))).toContain(`was ${how}`);
    expect(problemOf(world, DISMISSAL)).toContain(`was ${how}`);
    expect(refusal(world, aRegistration(world, 'finder', { name: 'roastery' }))).toContain('the name roastery belongs');
  });

  test('finishes its round, starts no other, and has its escrow unlocked', () => {
    const world = aWorldForTraining();
    const uid = world.submit(aTrainTask());
    const round = world.submit(roundCommand(world, uid));
    enact(world, change(world));
    world.runTo(round, 'completed');
    expect(world.task(world.submit(roundCommand(world, uid))).rejection?.code).toBe('ActorNotActive');
    expect(world.state.must('escrow', world.address('roastery')).locked).toBe(0n);
  });
});

describe("N4: a submitter's new key", () => {
  test('brings a dismissed submitter back, and asks only Vaults that have accepted it', () => {
    const world = World.ready();
    enact(world, DISMISSAL);
    enact(world, aKeyChange(world, 'roastery', 'second'));
    world.fund('second', '100');
    world.observe();
    expect(rejectionOf(world, aTask().by('second'))).toBe('KeyNotAccepted');
    permit(world, 'second');
    expect(world.runTo(world.submit(aTask().by('second')), 'completed').state).toBe('completed');
  });

  test('does not change the address that a name in a manifest means', () => {
    const world = World.ready();
    world.block(aRegistration(world, 'mill'));
    enact(world, aKeyChange(world, 'mill', 'second'));
    expect(world.state.get('index', nameIndex('mill'))).toEqual([actorKey('mill').address]);
  });

  test('B4: inherits the share that any earlier key has taken', () => {
    const limit = 3_000_000n;
    const subjectLimitMicroRho = { personal: limit, marketing: limit, analytics: limit, training: limit };
    const policy = aPolicyWith({ subjectLimitMicroRho, vaultsPerPerson: 3, actorShareBasisPoints: 5000 });
    const world = World.ready(aGenesis({ policy }));
    const wholeShare = (name: string) => aTask().by(name).epsilon('1').quorum(3);
    permit(world, 'roastery', 'third', 'stranger');
    world.runTo(world.submit(wholeShare('roastery')), 'completed');
    enact(world, aKeyChange(world, 'roastery', 'second'));
    enact(world, aKeyChange(world, 'second', 'third'));
    world.fund('third', '100');
    world.observe();
    expect(rejectionOf(world, wholeShare('third'))).toBe('BudgetExhausted');
    expect(rejectionOf(world, wholeShare('stranger'))).toBeUndefined();
  });

  test.each<[string, (world: World) => Change, string]>([
    ['for an enterprise', (w) => aKeyChange(w, 'alder', 'third'), 'is no submitter'],
    ['for nobody', (w) => aKeyChange(w, 'nobody', 'third'), 'is no submitter'],
    ['for a key that was replaced', (w) => aKeyChange(w, 'roastery', 'third'), 'was replaced by'],
    ['that was replaced itself', (w) => aKeyChange(w, 'second', 'roastery'), 'is registered already'],
    ["that is another actor's", (w) => aKeyChange(w, 'second', 'stranger'), 'is registered already'],
    ['that only the old key signed', (w) => aKeyChange(w, 'second', 'third', 'second'), 'not signed by the new key'],
    ['with other users', (w) => ({ ...aKeyChange(w, 'second', 'third'), kubernetesUsers: ['eve'] }), 'not signed'],
  ])('is refused: one %s', (_, change, expected) => {
    const world = World.ready();
    enact(world, aKeyChange(world, 'roastery', 'second'));
    expect(problemOf(world, change(world))).toContain(expected);
  });

  test('does not undo a dismissal of the same epoch', () => {
    const world = World.ready();
    accept(world, DISMISSAL);
    expect(problemOf(world, aKeyChange(world, 'roastery', 'second'))).toContain('decides the membership');
  });
});

import { describe, expect, test } from 'vitest';
import { attestationFault } from '../../attestation/verify-attestation.ts';
import type { SignedChips } from '../../governance/membership.ts';
import type { Command } from '../../log/commands.ts';
import { aGenesis, chipOf, enterprises } from '../../testing/genesis.ts';
import { aChipsChange, aDeparture, anAmendment, anApplication } from '../../testing/governance/joining.ts';
import { aProposal, aVote, closeEpoch, enact } from '../../testing/governance/proposals.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '../../testing/rounds.ts';
import { readyCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { identityOf } from '../execution/enclave-ready.ts';

const refusal = (world: World, command: Command): string => {
  const applied = world.try(command);
  return applied.ok ? 'none' : `${applied.fault.code}: ${applied.fault.message}`;
};
const admits = (world: World, user: string): boolean => !world.task(world.submit(aTask().presentedBy(user))).rejection;
const ROLE = 'arn:aws:sts::111122223333:assumed-role/analyst';
const OLD_CHIP = chipOf('old').chipId;

describe('N5: amended users', () => {
  test.each([
    ['ann', 'ann', true],
    ['ann', 'roastery', false],
    [`${ROLE}/*`, `${ROLE}/botocore-session-1800000000`, true],
    [`${ROLE}/*`, `${ROLE}s/ann`, false],
    [`${ROLE}/ann`, `${ROLE}/bob`, false],
    ['analyst:*', 'analyst:ann', true],
    ['*', 'ann', false],
  ])('the entry %s admits %s: %s', (entry, user, expected) => {
    const world = World.ready();
    world.block(anAmendment(world, [entry]));
    expect(admits(world, user)).toBe(expected);
  });

  test('a replayed amendment brings no user back', () => {
    const world = World.ready();
    const first = anAmendment(world, ['ann']);
    world.block(first);
    expect(refusal(world, first)).toContain('AlreadyDecided');
    world.block(anAmendment(world, [], { presenter: 'ann' }));
    expect(refusal(world, first)).toContain('statement 3 of this actor is next');
  });

  test.each<[string, (world: World) => Command, string]>([
    ['by another key', (w) => anAmendment(w, [], { actor: w.address('alder') }), 'SignatureInvalid'],
    ['for another group', () => anAmendment(new World(aGenesis({ name: 'other' })), []), 'SignatureInvalid'],
    ['of an unknown actor', (w) => anAmendment(w, [], {}, 'nobody'), 'ActorUnknown'],
    ['of an applicant', (w) => anAmendment(w, [], {}, 'dogwood'), 'is an applicant'],
    ['that has expired', (w) => anAmendment(w, [], { expiry: w.time }), 'within the next hour'],
    ['that lasts a day', (w) => anAmendment(w, [], { expiry: w.time + 86_400_000 }), 'within the next hour'],
  ])('an amendment %s is refused', (_, command, expected) => {
    const world = World.ready();
    world.block(anApplication(world, 'dogwood'));
    expect(refusal(world, command(world))).toContain(expected);
  });

  test.each([
    ['bob', 'was removed'],
    [`${ROLE}/any-session`, 'was removed'],
    [undefined, 'must name its presenter'],
    ['ann', 'none'],
    [`${ROLE}/cid`, 'none'],
    ['administrator', 'none'],
  ])('after removals, an amendment from %s gets: %s', (presenter, expected) => {
    const world = World.ready();
    world.block(anAmendment(world, ['ann', 'bob', `${ROLE}/*`]));
    world.block(anAmendment(world, ['ann'], { presenter: 'ann' }));
    world.block(anAmendment(world, ['ann', `${ROLE}/cid`], { presenter: 'ann' }));
    expect(refusal(world, anAmendment(world, ['bob'], presenter ? { presenter } : {}))).toContain(expected);
  });

  test("a removed user's training finishes its round, and starts no other", () => {
    const world = aWorldForTraining();
    const uid = world.submit(aTrainTask());
    const round = world.submit(roundCommand(world, uid));
    world.block(anAmendment(world, ['ann']));
    world.runTo(round, 'completed');
    expect(world.task(world.submit(roundCommand(world, uid))).rejection?.code).toBe('PresenterNotAllowed');
    expect(world.task(uid).state).toBe('rejected');
    expect(world.state.must('escrow', world.address('roastery')).locked).toBe(0n);
  });
});

describe('A2: amended chips', () => {
  /** Every founder has replaced the chip that the genesis names. */
  const moved = (): World => {
    const actors = aGenesis().actors.map((actor) =>
      actor.enterprise ? { ...actor, enterprise: { ...actor.enterprise, chips: [OLD_CHIP] } } : actor,
    );
    const world = World.ready(aGenesis({ actors }));
    for (const name of enterprises) enact(world, aChipsChange(world, name, [chipOf(name).chipId]));
    world.observe();
    return world;
  };

  test('a task runs on the new chips, and not on the old one', () => {
    const world = moved();
    const task = world.runTo(world.submit(aTask()), 'dispatched');
    expect(refusal(world, readyCommand(world, task, 'slice', 'alder/shoppers', 'old'))).toContain('not registered');
    expect(world.runTo(task.uid, 'completed').state).toBe('completed');
  });

  test("a verifier with only the genesis accepts a new chip on the enterprise's signature alone", () => {
    const world = moved();
    const { genesis, genesisDigest } = world;
    const task = world.runTo(world.submit(aTask()), 'dispatched');
    const ready = readyCommand(world, task, 'slice', 'alder/shoppers', 'alder');
    world.block(ready);
    expect(refusal(world, ready)).toContain('AlreadyDecided');
    const enclave = world.task(task.uid).parts[0]!.enclave!;
    const problem = (signedChips?: SignedChips) =>
      attestationFault(
        enclave.attestation!,
        identityOf({ ...enclave, signedChips }, genesisDigest),
        genesis,
        genesis.policy,
      )?.problem;
    expect(problem(enclave.signedChips)).toBeUndefined();
    expect(problem()).toContain('not registered');
    expect(problem(aChipsChange(world, 'alder', [chipOf('alder').chipId], 'birch').signedChips)).toContain(
      'did not sign',
    );
  });

  test('masters cannot vote for a forged list, or for an old one, even after a new application', () => {
    const world = World.ready();
    const forged = aChipsChange(world, 'alder', [OLD_CHIP], 'birch');
    expect(refusal(world, aVote(world, aProposal(forged), 0))).toContain('not signed by the key of alder');
    const change = aChipsChange(world, 'alder', [OLD_CHIP]);
    enact(world, change);
    expect(refusal(world, aVote(world, { ...aProposal(change), name: 'again' }, 0))).toContain('change 2 of the chips');
    world.block(aDeparture(world, 'alder'));
    closeEpoch(world);
    world.block(
      anApplication(world, 'alder', { ...world.state.must('actor', change.enterprise).enterprise, chips: [OLD_CHIP] }),
    );
    expect(world.state.must('actor', change.enterprise).signedChips).toEqual(change.signedChips);
  });
});

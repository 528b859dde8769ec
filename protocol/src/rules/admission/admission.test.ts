import { describe, expect, test } from 'vitest';
import { parseSym } from '../../core/amounts.ts';
import { explain } from '../../core/rejection.ts';
import { aGenesis, aPolicy } from '../../testing/genesis.ts';
import { actorKey } from '../../testing/keys.ts';
import { aTask, type AdmitCommand, type TaskBuilder } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import type { Actor, Genesis } from '../../governance/genesis.ts';
import { draftOf } from '../../testing/draft.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '../../testing/rounds.ts';
import { anAmendment } from '../../testing/governance/joining.ts';
import { SINGLE_TRY_PREFIX } from '../../task/authorization.ts';
import { admit } from './admission.ts';
import { specProblem } from './task-spec.ts';

const genesis = aGenesis();
const withActors = (change: (actor: Actor) => Actor): Genesis => aGenesis({ actors: genesis.actors.map(change) });
const suspended = withActors((a) => (a.name === 'stranger' ? { ...a, state: 'suspended' } : a));
const producer = withActors((a) => (a.name === 'stranger' ? { ...a, role: 'producer' } : a));

/** The task as it is after its admission. */
const admitted = (task: TaskBuilder | AdmitCommand, on = World.ready()) => {
  const command = 'signed' in task ? task.signed(on.genesis) : task;
  on.block(command);
  return on.task(command.uid);
};
const altered = (change: Partial<AdmitCommand['spec']>): AdmitCommand => {
  const command = aTask().signed(genesis);
  return { ...command, spec: { ...command.spec, ...change } };
};
const reused = (): World => {
  const world = World.ready();
  world.block(aTask().nonce('ab'.repeat(16)).signed(genesis));
  return world;
};
const poor = (): World => {
  const world = new World();
  world.fund('roastery', '15');
  world.observe();
  world.block(aTask().signed(genesis));
  return world;
};
const stale = (): World => {
  const world = World.ready();
  world.time += 300_001;
  return world;
};

describe('T6, N5, K2: each reason to refuse a task at admission', () => {
  test.each`
    code                      | task                                                           | on
    ${'ClassNotSupported'}    | ${aTask().with({ class: 'parse' })}                            | ${undefined}
    ${'SpecInvalid'}          | ${aTask().with({ query: undefined })}                          | ${undefined}
    ${'SpecInvalid'}          | ${aTask().asking({ where: [{ attribute: 'product_group' }] })} | ${undefined}
    ${'SpecInvalid'}          | ${aTask().epsilon('0')}                                        | ${undefined}
    ${'SpecInvalid'}          | ${aTask().epsilon('0.0000001')}                                | ${undefined}
    ${'SpecInvalid'}          | ${aTask().maxFee('0')}                                         | ${undefined}
    ${'SpecInvalid'}          | ${aTask().maxFee('999999999999')}                              | ${undefined}
    ${'SpecInvalid'}          | ${aTask().deadline(1801)}                                      | ${undefined}
    ${'SpecInvalid'}          | ${aTask().expiring('tomorrow')}                                | ${undefined}
    ${'SpecInvalid'}          | ${aTask().expiring('2026-02-01T00:00:00Z')}                    | ${undefined}
    ${'ActorUnknown'}         | ${aTask().by('nobody')}                                        | ${undefined}
    ${'RoleNotAllowed'}       | ${aTask().by('stranger')}                                      | ${World.ready(producer)}
    ${'ActorNotActive'}       | ${aTask().by('stranger')}                                      | ${World.ready(suspended)}
    ${'PresenterNotAllowed'}  | ${aTask().presentedBy('stranger')}                             | ${undefined}
    ${'PresenterNotAllowed'}  | ${aTask().presentedBy('')}                                     | ${undefined}
    ${'AuthorizationMissing'} | ${aTask().unsigned()}                                          | ${undefined}
    ${'SignatureInvalid'}     | ${altered({ maxFee: '11' })}                                   | ${undefined}
    ${'SignatureInvalid'}     | ${{ ...aTask().signed(genesis), name: 'another' }}             | ${undefined}
    ${'SignatureInvalid'}     | ${{ ...aTask().signed(genesis), namespace: 'another' }}        | ${undefined}
    ${'SignatureInvalid'}     | ${aTask().signed(aGenesis({ name: 'another group' }))}         | ${undefined}
    ${'AuthorizationExpired'} | ${aTask().expiring('2026-01-01T00:00:00Z')}                    | ${undefined}
    ${'NonceReused'}          | ${aTask().nonce('ab'.repeat(16))}                              | ${reused()}
    ${'EpsilonAboveMaximum'}  | ${aTask().epsilon('1.000001')}                                 | ${undefined}
    ${'EscrowReadingStale'}   | ${aTask()}                                                     | ${new World()}
    ${'EscrowReadingStale'}   | ${aTask()}                                                     | ${stale()}
    ${'EscrowInsufficient'}   | ${aTask()}                                                     | ${poor()}
  `('$code', ({ code, task, on }: { code: string; task: TaskBuilder | AdmitCommand; on: World | undefined }) => {
    const record = admitted(task, on);
    expect(record.rejection?.code).toBe(code);
    expect(record.history.map(({ state }) => state)).toEqual(['accepted', 'rejected']);
    expect(record.history.at(-1)!.reason).toBe(code);
    expect(record).toMatchObject({ state: 'rejected', locked: 0n, charge: 0n });
    expect(explain(record.rejection!)).toMatch(/\.$/);
  });

  test("N5: another actor's key does not sign for the submitter", () => {
    const forged = aTask().by('stranger').presentedBy('roastery').signed(genesis);
    const command = { ...forged, spec: { ...forged.spec, submitter: actorKey('roastery').address } };
    expect(admitted(command).rejection).toEqual({ code: 'SignatureInvalid', submitter: actorKey('roastery').address });
  });
});

describe('K2: locks', () => {
  test('an accepted task locks maxFee, and free escrow shrinks by it', () => {
    const world = World.ready();
    const record = admitted(aTask().maxFee('60'), world);
    expect(record).toMatchObject({ state: 'accepted', locked: parseSym('60') });
    expect(world.state.must('escrow', world.address('roastery')).locked).toBe(parseSym('60'));
    expect(admitted(aTask().maxFee('60'), world).rejection).toEqual({
      code: 'EscrowInsufficient',
      free: parseSym('40'),
      locked: parseSym('60'),
      needed: parseSym('60'),
    });
  });

  test('a requested withdrawal is not lockable', () => {
    const world = World.ready();
    const account = world.address('roastery');
    world.time += 1;
    world.block({
      type: 'chain.observed',
      ledgerVersion: 500n,
      time: world.time,
      escrows: [{ account, balance: parseSym('100'), withdrawing: parseSym('95') }],
      settled: [],
    });
    expect(admitted(aTask().maxFee('10'), world).rejection?.code).toBe('EscrowInsufficient');
    expect(admitted(aTask().maxFee('5'), world).state).toBe('accepted');
  });
});

describe('N5: nonces', () => {
  test('a nonce is remembered until it expires, then forgotten', () => {
    const world = World.ready();
    const command = aTask().expiring('2026-01-01T00:01:00.050Z').signed(genesis);
    const name = `${world.address('roastery')}/${command.spec.authorization!.nonce}`;
    world.block(command);
    expect(world.state.get('nonce', name)).toEqual({ expiry: world.time + 60_100 });
    world.advance(60_099);
    expect(world.state.get('nonce', name)).toBeDefined();
    world.advance(1);
    expect(world.state.get('nonce', name)).toBeUndefined();
  });
  test('a refused task does not use its nonce up', () => {
    const world = new World();
    const command = aTask().signed(genesis);
    expect(admitted(command, world).rejection?.code).toBe('EscrowReadingStale');
    world.fund('roastery', '100');
    world.observe();
    expect(admitted({ ...command, uid: 'abc' }, world).state).toBe('accepted');
  });
});

test('K2: a task needs a fee unless it is said to be free', () => {
  const { spec } = altered({ maxFee: '0' });
  expect(specProblem(spec, genesis.policy)).toMatch(/^maxFee must be above 0/);
  expect(specProblem(spec, genesis.policy, { isFree: true })).toBeUndefined();
});

test('a uid is decided once: again is AlreadyDecided, otherwise is Conflicts', () => {
  const world = World.ready();
  const command = aTask().signed(genesis);
  world.block(command);
  expect(world.faultOf(command)).toBe('AlreadyDecided');
  expect(world.faultOf({ ...command, name: 'other' })).toBe('Conflicts');
  expect(world.faultOf({ ...command, namespace: 'other' })).toBe('Conflicts');
  expect(world.faultOf({ ...command, spec: { ...command.spec, maxFee: '1' } })).toBe('Conflicts');
});

test('G1: a task keeps the policy and semantic version of its admission', () => {
  const world = World.ready(aGenesis({ policy: { ...aPolicy(), version: 7 } }));
  const { policyVersion, semanticVersion } = world.task(world.submit(aTask()));
  expect([policyVersion, semanticVersion]).toEqual([7, world.state.must('meta').semanticVersion]);
});

describe('at the limits', () => {
  const world = World.ready();
  const recordOf = (task: TaskBuilder | AdmitCommand, { draft, ctx } = draftOf(world)) => {
    admit(draft, 'signed' in task ? task.signed(genesis) : task, ctx);
    return draft.must('task', task.uid);
  };

  test.each<[string, TaskBuilder, string | undefined]>([
    ['a signature for 1 ms', aTask().expiring('2026-01-01T00:00:00.001Z'), undefined],
    ['a signature for 30 days', aTask().expiring('2026-01-31T00:00:00Z'), undefined],
    ['a signature for 30 days and 1 ms', aTask().expiring('2026-01-31T00:00:00.001Z'), 'SpecInvalid'],
    ['the least epsilon and fee', aTask().epsilon('0.000001').maxFee('0.00000001'), undefined],
    ['the most epsilon and time', aTask().epsilon('1').deadline(1800), undefined],
    ['a fee of 64 bits', aTask().maxFee('184467440737.09551615'), 'EscrowInsufficient'],
    ['a fee above 64 bits', aTask().maxFee('184467440737.09551616'), 'SpecInvalid'],
  ])('N5: a task with %s', (_, task, code) => expect(recordOf(task).rejection?.code).toBe(code));

  test("T6: a deadline that is too long is told the policy's, in seconds", () => {
    expect(explain(recordOf(aTask().deadline(1801)).rejection!)).toMatch(/policy's 1800\b/);
  });

  test.each([
    [300_000, undefined],
    [300_001, { code: 'EscrowReadingStale', ageMs: 300_001, limitMs: 300_000 }],
  ])('K2: a reading of the chain that is %i ms old', (ageMs, rejection) => {
    const chain = { ledgerVersion: 1n, time: world.time - ageMs, settled: 0n };
    expect(recordOf(aTask(), draftOf(world, { chain })).rejection).toEqual(rejection);
  });

  test('K2: a submitter without an escrow has nothing to lock', () => {
    const without = draftOf(world);
    without.draft.drop('escrow', world.address('roastery'));
    expect(recordOf(aTask(), without).rejection).toMatchObject({ code: 'EscrowInsufficient', free: 0n, locked: 0n });
  });

  test('N5: a valid signature counts only under the registered key', () => {
    const rekeyed = draftOf(world);
    const actor = world.state.must('actor', world.address('roastery'));
    rekeyed.draft.put('actor', actor.address, { ...actor, publicKey: actorKey('stranger').publicKey });
    expect(recordOf(aTask(), rekeyed).rejection?.code).toBe('SignatureInvalid');
  });

  test('N5: a user who matches a wildcard may present', () => {
    const listed = draftOf(world);
    const actor = world.state.must('actor', world.address('roastery'));
    listed.draft.put('actor', actor.address, { ...actor, kubernetesUsers: ['team:*'] });
    expect(recordOf(aTask().presentedBy('team:ann'), listed).rejection).toBeUndefined();
  });

  test('I1: a running round is not admitted again under another uid', () => {
    const training = aWorldForTraining();
    const round = roundCommand(training, training.submit(aTrainTask()));
    training.submit(round);
    expect(recordOf({ ...round, uid: 'ab' }, draftOf(training)).state).toBe('rejected');
  });

  test('I1: a round needs the user who presented its training to be listed still', () => {
    const training = aWorldForTraining();
    const round = roundCommand(training, training.submit(aTrainTask()));
    training.block(anAmendment(training, ['ann']));
    expect(admitted(round, training).rejection?.code).toBe('PresenterNotAllowed');
  });

  test('I1: the record of a Task without rounds names no presenter', () =>
    expect(admitted(aTask())).not.toHaveProperty('presenter'));

  test('I1: only the very next round runs on the signature of its training', () => {
    const training = aWorldForTraining();
    const round = roundCommand(training, training.submit(aTrainTask()));
    const changes = [{}, { name: 'other' }, { namespace: 'other' }, { spec: { ...round.spec, maxFee: '31' } }];
    const states = changes.map((change) => recordOf({ ...round, ...change }, draftOf(training)).state);
    expect(states).toEqual(['accepted', 'rejected', 'rejected', 'rejected']);
  });
});

test.each([
  [SINGLE_TRY_PREFIX, 'NonceReused'],
  ['', undefined],
])('N5: a nonce that begins with "%s", sent again after a deposit: %s', (prefix, code) => {
  const world = new World();
  const nonce = prefix.padEnd(32, 'a');
  world.observe();
  expect(admitted(aTask().nonce(nonce), world).rejection?.code).toBe('EscrowInsufficient');
  world.fund('roastery', '100');
  world.observe();
  expect(admitted(aTask().nonce(nonce), world).rejection?.code).toBe(code);
});

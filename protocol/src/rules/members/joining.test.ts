import { describe, expect, test } from 'vitest';
import { parseSym } from '../../core/amounts.ts';
import type { Command } from '../../log/commands.ts';
import { DEFAULT_ECONOMY } from '../../economy/parameters.ts';
import { challenge, replay } from '../../testing/challenges.ts';
import { aGenesis, aPolicy, chipOf, enterprises } from '../../testing/genesis.ts';
import { aDeparture, anAdmission, anApplication, aRegistration } from '../../testing/governance/joining.ts';
import { testKey } from '../../testing/keys.ts';
import { accept, aProposal, aVote, closeEpoch, enact } from '../../testing/governance/proposals.ts';
import { anOffer, appointCommand, readyCommand, registerCommand, removeCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { REGISTRATION_RATE } from './joining.ts';

const stateOf = (world: World, who: string) => world.state.must('actor', world.address(who)).state;
const refusal = (world: World, command: Command): string => {
  const applied = world.try(command);
  return applied.ok ? 'none' : `${applied.fault.code}: ${applied.fault.message}`;
};
const bond = (world: World, who: string, sym: string): void => {
  world.bond({ role: 'enterprise', holder: world.address(who), bonded: parseSym(sym) });
  world.observe();
};
const join = (world: World, who: string, application = anApplication(world, who)): string => {
  world.block(application);
  bond(world, who, '100');
  return enact(world, anAdmission(world, who));
};
const offer = (world: World, who: string, revision = 0) =>
  registerCommand(
    world,
    anOffer(`${who}/shoppers`, {
      revision,
      journal: { sequence: world.sequence(`${who}/shoppers`), head: '0'.repeat(64) },
    }),
  );
const asked = (world: World, uid: string) => world.task(uid).parts.map(({ vault }) => vault.split('/')[0]);
const policy = {
  ...aPolicy(),
  economy: { ...DEFAULT_ECONOMY, stakes: { master: 0n, enterprise: parseSym('100'), producer: 0n } },
};
const founded = (genesis = aGenesis({ policy })): World => {
  const world = World.ready(genesis);
  for (const name of enterprises) bond(world, name, '100');
  return world;
};
const FOUR = { kind: 'raiseBound', domain: 'retail.purchase', overlapBound: 4 } as const;

test('N3, N4: a group of masters alone takes members, and answers a question', () => {
  const world = new World(aGenesis({ actors: [], policy }));
  for (const name of ['alder', 'birch']) {
    join(world, name);
    world.block(offer(world, name));
  }
  world.block(aRegistration(world, 'roastery'));
  world.fund('roastery', '100');
  world.observe();
  expect(world.task(world.submit(aTask().presentedBy('stranger'))).rejection?.code).toBe('PresenterNotAllowed');
  expect(world.runTo(world.submit(aTask()), 'completed').state).toBe('completed');
});

describe('registering', () => {
  test.each<[string, (world: World) => Command, string]>([
    ['the signature of another group', () => aRegistration(new World(), 'new'), 'SignatureInvalid'],
    ['a number out of turn', (w) => aRegistration(w, 'new', { number: 2 }), 'statement 1 of this actor is next'],
    ["somebody's name", (w) => aRegistration(w, 'new', { name: 'alder' }), 'the name alder belongs to'],
    [
      'a key that is registered',
      (w) => aRegistration(w, 'roastery', { name: 'new' }),
      'registered as submitter roastery',
    ],
    ['a member that applies', (w) => anApplication(w, 'alder'), 'which is active'],
    ['an enterprise without terms', (w) => aRegistration(w, 'new', { role: 'enterprise' }), 'names a namespace'],
    [
      'an unknown affiliation',
      (w) => aRegistration(w, 'new', { affiliation: w.address('roastery') }),
      'no registered enterprise',
    ],
    ["a member's namespace", (w) => anApplication(w, 'new', { namespace: 'alder' }), 'belongs to enterprise alder'],
    ['a submitter that leaves', (w) => aDeparture(w, 'roastery'), 'ActorUnknown'],
  ])('N4: refuses %s', (_, command, sentence) => {
    const world = founded();
    expect(refusal(world, command(world))).toContain(sentence);
  });

  test('N4: has a rate for each role, of which a repeat takes nothing', () => {
    const world = founded();
    const { atOnce, everyMs } = REGISTRATION_RATE;
    const crowd = Array.from({ length: atOnce + 2 }, (_, i) =>
      aRegistration(world, `person-${i}`, { role: 'producer' }),
    );
    expect(world.propose(crowd[0]!, ...crowd)).toEqual([
      'AlreadyDecided',
      'TooManyRegistrations',
      'TooManyRegistrations',
    ]);
    expect(world.propose(aRegistration(world, 'cafe'), anApplication(world, 'dogwood'))).toEqual([]);
    world.advance(everyMs);
    expect(world.propose(...crowd.slice(atOnce))).toEqual(['TooManyRegistrations']);
  });
});

describe('an applicant', () => {
  test('N3: serves once it has staked, two masters said yes, and the epoch has ended', () => {
    const world = founded();
    const running = world.runTo(world.submit(aTask()), 'dispatched').uid;
    world.block(anApplication(world, 'dogwood'));
    bond(world, 'dogwood', '99');
    expect(refusal(world, aVote(world, aProposal(anAdmission(world, 'dogwood')), 0))).toContain(
      'has bonded 99 of 100 SYM',
    );
    bond(world, 'dogwood', '100');
    accept(world, anAdmission(world, 'dogwood'));
    expect(world.faultOf(offer(world, 'dogwood'))).toBe('EnterpriseNotActive');
    enact(world, { kind: 'catalogue', changes: [FOUR] });
    world.block(offer(world, 'dogwood'));
    expect(world.runTo(running, 'completed').survivors).toHaveLength(3);
    const after = world.runTo(world.submit(aTask().quorum(4)), 'completed');
    expect([after.state, after.aggregators]).toEqual(['completed', expect.arrayContaining([world.address('dogwood')])]);
  });

  test('N3: without a stake, the refusal names the command that adds one', () => {
    const world = founded(aGenesis({ policy }));
    world.block(anApplication(world, 'dogwood'));
    expect(refusal(world, aVote(world, aProposal(anAdmission(world, 'dogwood')), 0))).toMatch(
      /symphony account stake AMOUNT$/,
    );
  });

  test.each<[string, (world: World) => unknown, string]>([
    ['changes its terms', (w) => w.block(anApplication(w, 'dogwood', { namespace: 'other' })), 'has number 2, not 1'],
    ['takes its stake back', (w) => bond(w, 'dogwood', '0'), 'has bonded 0 of 100'],
    ['withdraws', (w) => w.block(aDeparture(w, 'dogwood')), 'only an applicant'],
  ])('G5: that %s after the vote stays out', (_, act, problem) => {
    const world = founded();
    world.block(anApplication(world, 'dogwood'));
    bond(world, 'dogwood', '100');
    const name = accept(world, anAdmission(world, 'dogwood'));
    act(world);
    closeEpoch(world);
    expect(world.state.must('proposal', name)).toMatchObject({
      state: 'refused',
      problem: expect.stringContaining(problem),
    });
    expect(stateOf(world, 'dogwood')).not.toBe('active');
  });

  test('N3: holds no namespace until it is voted in', () => {
    const world = World.ready();
    world.block(anApplication(world, 'squatter', { namespace: 'dogwood' }), anApplication(world, 'dogwood'));
    accept(world, anAdmission(world, 'dogwood'));
    expect(refusal(world, aVote(world, aProposal(anAdmission(world, 'squatter')), 0))).toContain(
      'belongs to enterprise dogwood',
    );
  });

  test('A2: runs enclaves on the chips that it named, and voters hear who else names them', () => {
    const world = founded();
    const chips = [chipOf('dogwood').chipId];
    join(world, 'dogwood', anApplication(world, 'dogwood', { chips }));
    const task = world.runTo(world.submit(aTask()), 'dispatched');
    const on = (chip: string) =>
      refusal(world, readyCommand(world, task, 'aggregator', world.address('dogwood'), chip));
    expect([on('dogwood'), on('alder')]).toEqual(['none', expect.stringContaining('not registered to the enterprise')]);
    const name = join(world, 'elm', anApplication(world, 'elm', { chips }));
    expect(world.state.must('proposal', name).difference).toContain(
      'it shares a chip or a cloud with dogwood (active)',
    );
  });

  test('B1: gets no budget that people have lost to others already', () => {
    const world = founded();
    for (let i = 0; i < 4; i++) world.runTo(world.submit(aTask()), 'completed');
    accept(world, { kind: 'catalogue', changes: [FOUR] });
    join(world, 'dogwood');
    expect(refusal(world, offer(world, 'dogwood'))).toContain('once budgets for marketing are replenished');
    enact(world, { kind: 'replenish', usage: 'marketing' });
    world.block(offer(world, 'dogwood'));
    expect(world.task(world.submit(aTask().quorum(4))).vaultPart).toBe(
      policy.privacy.subjectLimitMicroRho.marketing / 4n,
    );
  });
});

describe('an enterprise', () => {
  const left = (world: World, who: string): void => {
    world.block(aDeparture(world, who));
    closeEpoch(world);
  };
  const lie = (world: World, uid: string): void => {
    challenge(world, uid, { target: 'slice', vault: 'cedar/shoppers' });
    replay(world, uid, 'cedar/shoppers', 'ReplayDiffers');
  };

  test.each<[string, (world: World) => unknown]>([
    ['leaves', (w) => w.block(aDeparture(w, 'cedar'))],
    ['is dismissed', (w) => enact(w, { kind: 'dismiss', enterprise: w.address('cedar') })],
  ])('N3: that %s while its Vault runs a slice finishes it, and gets no other', (_, go) => {
    const world = founded();
    const { uid } = world.runTo(world.submit(aTask().quorum(3)), 'dispatched');
    go(world);
    const later = world.runTo(world.submit(aTask()), 'dispatched');
    expect(asked(world, later.uid)).toEqual(['alder', 'birch']);
    expect(later.aggregators).not.toContain(world.address('cedar'));
    world.runTo(uid, 'awaiting_settlement');
    closeEpoch(world);
    expect(stateOf(world, 'cedar')).toBe('leaving');
    expect(world.runTo(uid, 'completed').survivors).toContain('cedar/shoppers');
    closeEpoch(world);
    expect([stateOf(world, 'cedar'), world.faultOf(removeCommand(world, 'cedar/shoppers'))]).toEqual([
      'left',
      'AlreadyDecided',
    ]);
  });

  test('N3: that may only have to aggregate a task stays until that task has ended', () => {
    const world = founded();
    const task = world.runTo(world.submit(aTask().choosing('alder/shoppers, birch/shoppers')), 'dispatched');
    expect(task.aggregators).toContain(world.address('cedar'));
    left(world, 'cedar');
    expect(stateOf(world, 'cedar')).toBe('leaving');
    world.runTo(task.uid, 'completed');
    closeEpoch(world);
    expect(stateOf(world, 'cedar')).toBe('left');
  });

  test('N3: that walks away from its slice holds up no task beyond its deadline', () => {
    const world = founded();
    const { uid } = world.runTo(world.submit(aTask().quorum(3)), 'dispatched');
    world.block(aDeparture(world, 'cedar'));
    world.advance(policy.epoch.lengthMs);
    expect([world.task(uid).rejection?.code, stateOf(world, 'cedar')]).toEqual(['DeadlineExceeded', 'left']);
  });

  test('N3: that lets its stake fall serves nothing until it has paid', () => {
    const world = founded();
    bond(world, 'cedar', '99');
    expect(asked(world, world.submit(aTask()))).toEqual(['alder', 'birch']);
    bond(world, 'cedar', '100');
    expect(asked(world, world.submit(aTask()))).toEqual(enterprises);
  });

  test('N3: is sent away neither by its agent nor by an old statement', () => {
    const world = founded();
    const agent = testKey('agent');
    const departure = aDeparture(world, 'cedar');
    world.block(appointCommand(world, 'cedar', agent.publicKey, 1));
    expect(world.faultOf(aDeparture(world, 'cedar', agent.seed))).toBe('SignatureInvalid');
    left(world, 'cedar');
    join(world, 'cedar');
    expect(world.faultOf(departure)).toBe('Conflicts');
  });

  test('G3, B1: that comes back under another name finds its penalties, budgets and escrow', () => {
    const world = founded();
    const address = world.address('cedar');
    world.fund('cedar', '7');
    const { uid } = world.runTo(world.submit(aTask()), 'awaiting_settlement');
    world.block(aDeparture(world, 'cedar'));
    lie(world, uid);
    world.observe();
    closeEpoch(world);
    expect(refusal(world, anApplication(world, 'cedar', { namespace: 'fresh' }, 'fresh'))).toContain(
      'with the namespace (cedar)',
    );
    const name = join(world, 'cedar', anApplication(world, 'cedar', {}, 'fresh'));
    expect(world.state.must('proposal', name).difference.join('\n')).toMatch(
      /was called cedar\n.*penalties against it: 1/,
    );
    world.block(offer(world, 'cedar', 1));
    expect(world.state.must('odometer', 'cedar/shoppers/marketing/retail.purchase').spent).toBe(
      world.task(uid).plan!.microRho,
    );
    expect(world.state.must('escrow', address).balance).toBe(parseSym('7'));
    lie(world, world.runTo(world.submit(aTask()), 'awaiting_settlement').uid);
    left(world, 'cedar');
    expect(refusal(world, anApplication(world, 'cedar', {}, 'fresher'))).toContain('lost its membership for good');
    expect(world.state.must('vault', 'cedar/shoppers').removedAt).toBeDefined();
  });

  test('B1: that comes back with another key gets neither its namespace nor a fresh budget', () => {
    const world = founded();
    world.runTo(world.submit(aTask()), 'completed');
    left(world, 'cedar');
    expect(refusal(world, anApplication(world, 'fresh', { namespace: 'cedar' }))).toContain(
      'comes back with its own key alone',
    );
    join(world, 'fresh');
    expect(refusal(world, offer(world, 'fresh'))).toContain('once budgets for marketing are replenished');
  });
});

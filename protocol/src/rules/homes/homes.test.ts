import { describe, expect, test } from 'vitest';
import { NEWEST_PROTOCOL } from '../../core/protocol-version.ts';
import { signStatement } from '../../core/statements.ts';
import { Genesis } from '../../governance/genesis.ts';
import type { ChangeOf } from '../../governance/proposal.ts';
import type { Command, VaultOffer } from '../../log/commands.ts';
import { challengeCommand } from '../../testing/challenges.ts';
import { aGenesis, submitters, vaultNames } from '../../testing/genesis.ts';
import {
  admissionAt,
  anOpenWorld,
  objectUidFor,
  threeHomes,
  vouchedBy,
  withHomes,
} from '../../testing/governance/homes.ts';
import { anAmendment, anApplication, aRegistration } from '../../testing/governance/joining.ts';
import { accept, aProposal, aVote, closeEpoch, enact } from '../../testing/governance/proposals.ts';
import { masterKey } from '../../testing/keys.ts';
import { aChainlessGenesis } from '../../testing/pilot.ts';
import { aJoin } from '../../testing/joins.ts';
import { anOffer, appointCommand, registerCommand, removeCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { nextCommands } from '../apply.ts';
import { isForgettable } from '../retention/finished.ts';
import { retentionMs } from '../../governance/policy.ts';

const LIAR = 2;
/** The roastery is at home with master 0, and this submitter with the liar. */
const ACCOMPLICE = submitters[1];
const oneCluster = aGenesis({ protocolVersion: NEWEST_PROTOCOL });
const genesis = withHomes(oneCluster, { [ACCOMPLICE]: [LIAR] });

describe('N11: a lying home', () => {
  test('blocks no Task by a copy of its name, UID and nonce', () => {
    const world = anOpenWorld(genesis);
    const copy = world.submit(admissionAt(world, LIAR, aTask().named('same').by(ACCOMPLICE).epsilon('0.1')));
    const victim = world.submit(admissionAt(world, 0, aTask().named('same').epsilon('0.1')));
    world.block(vouchedBy(world, LIAR, { type: 'task.cancel', uid: copy }));
    expect(world.runTo(victim, 'completed')).toMatchObject({ state: 'completed', namespace: 'north' });
  });

  test('gets no command about another home decided', () => {
    const world = anOpenWorld(genesis);
    const uid = world.submit(admissionAt(world, 0, aTask()));
    world.runTo(uid, 'awaiting_settlement');
    const { voucher: _, ...admit } = admissionAt(world, 0, aTask());
    const commands: [Command, string][] = [
      [admit, 'NamespaceNotAtHome'],
      [{ type: 'task.cancel', uid }, 'NamespaceNotAtHome'],
      [challengeCommand(world, uid), 'NamespaceNotAtHome'],
      [anAmendment(world, ['thief'], { homes: [LIAR] }), 'HomeNotChosen'],
      [aRegistration(world, 'mill', { homes: [0] }), 'HomeNotChosen'],
    ];
    for (const [command, code] of commands) {
      expect(world.faultOf(command)).toBe('VoucherInvalid');
      expect(world.faultOf(vouchedBy(world, LIAR, command))).toBe(code);
      expect(world.faultOf(vouchedBy(world, 0, command))).toBeUndefined();
    }
  });

  test('admits no name or UID that agents could not use in their objects', () => {
    const world = anOpenWorld(genesis);
    expect(world.faultOf(admissionAt(world, LIAR, aTask(), '-'.repeat(36)))).toBe('VoucherInvalid');
    const byLength = [63, 64].map((length) =>
      world.faultOf(admissionAt(world, LIAR, aTask().named('n'.repeat(length)))),
    );
    expect(byLength).toEqual([undefined, 'VoucherInvalid']);
  });

  test("can't take another namespace's ID, alter a vouched command or keep it for later", () => {
    const world = anOpenWorld(genesis);
    const task = aTask();
    const honest = admissionAt(world, 0, task);
    const own = admissionAt(world, LIAR, aTask().by(ACCOMPLICE));
    for (const uid of [honest.uid, objectUidFor(task)])
      expect(world.faultOf(vouchedBy(world, LIAR, { ...own, uid }))).toBe('VoucherInvalid');
    expect(world.faultOf({ ...honest, user: 'nobody' })).toBe('VoucherInvalid');
    world.time += 61_000;
    expect(world.faultOf(honest)).toBe('VoucherInvalid');
    expect(world.faultOf({ ...honest, voucher: { ...honest.voucher!, expiry: world.time } })).toBe('VoucherInvalid');
  });
});

describe("N11: a submitter's homes", () => {
  const outcomes = (world: World): (string | undefined)[] =>
    [0, 1, 2].map((at) => world.task(world.submit(admissionAt(world, at, aTask().epsilon('0.05')))).rejection?.code);

  test('its key works in those that it chose, on one escrow', () => {
    const world = anOpenWorld(genesis);
    const locked = (): bigint => world.state.must('escrow', world.address('roastery')).locked;
    expect(outcomes(world)).toEqual([undefined, 'HomeNotChosen', 'HomeNotChosen']);
    const forOne = locked();
    world.block(vouchedBy(world, 0, anAmendment(world, ['roastery'], { homes: [0, 1] })));
    world.block(vouchedBy(world, 1, anAmendment(world, ['roastery', 'colleague'])));
    expect(outcomes(world)).toEqual([undefined, undefined, 'HomeNotChosen']);
    expect(locked()).toBe(3n * forOne);
  });

  const AT_FIRST = [undefined, 'HomeNotChosen', 'HomeNotChosen'];
  const MOVED = ['HomeNotChosen', undefined, 'HomeNotChosen'];
  const aMove = (world: World, homes = [1]): ChangeOf<'actorHomes'> => ({
    kind: 'actorHomes',
    actor: world.address('roastery'),
    homes,
  });

  test('G5: the second yes moves it away from its only one, and the epoch goes on', () => {
    const world = anOpenWorld(genesis);
    const { epoch } = world.state.must('meta');
    const proposal = aProposal(aMove(world), 'move');
    world.block(aVote(world, proposal, 1));
    expect(outcomes(world)).toEqual(AT_FIRST);
    world.block(aVote(world, proposal, 2));
    expect(outcomes(world)).toEqual(MOVED);
    world.followUp();
    expect(world.state.must('proposal', 'move')).toMatchObject({
      state: 'enacted',
      epoch,
      difference: [expect.stringMatching(/master 0 -> master 1$/)],
    });
    expect(world.state.must('meta').epoch).toBe(epoch);
  });

  test('G5: a move ends no running Task, and the new home admits neither it nor its nonce again', () => {
    const world = anOpenWorld(genesis);
    const task = aTask().named('running').epsilon('0.1');
    const uid = world.submit(admissionAt(world, 0, task));
    world.runTo(uid, 'dispatched');
    accept(world, aMove(world));
    const again = world.submit(admissionAt(world, 1, task));
    expect(world.task(again).rejection?.code).toBe('NonceReused');
    expect(world.runTo(uid, 'completed')).toMatchObject({ state: 'completed', namespace: 'north' });
  });

  test("G5: the epoch's end does not repeat a move, and so undoes no later amendment", () => {
    const world = anOpenWorld(genesis);
    accept(world, aMove(world, [2]));
    accept(world, aMove(world));
    world.block(vouchedBy(world, 1, anAmendment(world, ['roastery'], { homes: [0] })));
    closeEpoch(world);
    expect(outcomes(world)).toEqual(AT_FIRST);
  });

  test('G5: a move that also closes the epoch still closes it', () => {
    const world = anOpenWorld(genesis);
    const { epoch } = world.state.must('meta');
    accept(world, { ...aMove(world), closeEpoch: true });
    world.followUp();
    expect([world.state.must('meta').epoch, outcomes(world)]).toEqual([epoch + 1, MOVED]);
  });

  test("G5: a list of homes waits for the epoch's end, and so does a move that needs it", () => {
    const world = World.ready(oneCluster);
    const names = [accept(world, { kind: 'homes', homes: genesis.homes! }), accept(world, aMove(world))];
    const states = (): string[] => names.map((name) => world.state.must('proposal', name).state);
    expect([states(), world.state.get('homes')]).toEqual([['accepted', 'accepted'], undefined]);
    closeEpoch(world);
    expect(states()).toEqual(['enacted', 'enacted']);
  });
});

describe('N11: a group in one cluster', () => {
  test('gets homes by a vote, and its tasks keep their IDs', () => {
    const world = World.ready(oneCluster);
    const uid = world.submit(aTask().in('north'));
    const homes = [
      { masters: [0, 1], namespaces: ['north'] },
      { masters: [2], namespaces: [] },
    ];
    const name = enact(world, { kind: 'homes', homes });
    expect(world.state.must('proposal', name).difference).toEqual([
      'the cluster of masters 0 and 1 serves: north',
      'the cluster of master 2 serves no namespace',
      'an actor that has chosen no home has that of masters 0 and 1',
    ]);
    const cancellations = [0, 1, 2].map((by) => world.faultOf(vouchedBy(world, by, { type: 'task.cancel', uid })));
    expect(cancellations).toEqual([undefined, undefined, 'NamespaceNotAtHome']);
    expect(world.runTo(uid, 'completed').state).toBe('completed');
  });

  test('takes no voucher in place of its witnesses', () => {
    const world = World.ready(oneCluster);
    expect(world.faultOf(admissionAt(world, 0, aTask()))).toBe('VoucherInvalid');
    expect(world.faultOf(aRegistration(world, 'mill', { homes: [0] }))).toBe('RegistrationInvalid');
  });

  test('with no chain has no homes', () => {
    const group = aChainlessGenesis();
    const world = World.ready(group);
    expect(world.faultOf(aVote(world, aProposal({ kind: 'homes', homes: threeHomes }), 0))).toBe('ChangeInvalid');
    expect(Genesis.safeParse(withHomes(group)).success).toBe(false);
  });

  test.each([
    [threeHomes.slice(1), 'exactly one home'],
    [threeHomes.with(0, { masters: [0, 1], namespaces: [] }), 'exactly one home'],
    [threeHomes.with(0, { masters: [0], namespaces: ['west'] }), 'west is listed twice'],
  ])('refuses the homes %j', (homes, message) => {
    expect(() => Genesis.parse({ ...oneCluster, homes })).toThrow(message);
  });
});

describe('N12: a flood', () => {
  /** Decides commands until one is refused, and returns their number with that refusal. */
  const flood = (world: World, next: (count: number) => Command): [number, string | undefined] => {
    for (let count = 0; count < 300; count += 1) {
      const [code] = world.propose(vouchedBy(world, LIAR, next(count)));
      if (code) return [count, code];
    }
    return [Infinity, undefined];
  };

  test('of Tasks ends, leaves other homes alone, and a result gives its place back', () => {
    const world = anOpenWorld(genesis);
    const rejected = (): Command => admissionAt(world, LIAR, aTask());
    const paid = world.submit(admissionAt(world, LIAR, aTask().by(ACCOMPLICE)));
    expect(flood(world, rejected)).toEqual([255, 'HomeRateLimited']);
    expect(world.faultOf(admissionAt(world, 0, aTask()))).toBeUndefined();
    world.runTo(paid, 'verifying');
    expect(flood(world, rejected)).toEqual([1, 'HomeRateLimited']);
    world.time += 60_000;
    expect(flood(world, rejected)).toEqual([2, 'HomeRateLimited']);
  });

  test('of joins ends sooner, because a block resolves only one', () => {
    const world = anOpenWorld(genesis);
    expect(flood(world, () => admissionAt(world, LIAR, aJoin()))).toEqual([32, 'HomeRateLimited']);
  });

  test("of cancelled Tasks behind a join hides no other home's Task from the proposer", () => {
    const world = anOpenWorld(genesis);
    const join = admissionAt(world, LIAR, aJoin().by(ACCOMPLICE));
    const fillers = Array.from({ length: 200 }, () => admissionAt(world, LIAR, aTask().by(ACCOMPLICE))).flatMap(
      (admit): Command[] => [admit, vouchedBy(world, LIAR, { type: 'task.cancel', uid: admit.uid })],
    );
    const victim = admissionAt(world, 0, aTask());
    world.block(join, ...fillers, victim);
    expect(nextCommands(world.state, world.time, genesis)).toEqual(
      [join, victim].map(({ uid }) => ({ type: 'task.resolve', uid })),
    );
  });

  /** Such an offer takes 17 units. Each has new notes to its submitters. */
  const largeOffer = (world: World, changes: Partial<VaultOffer> = {}, vault = vaultNames[0]!): Command => {
    const revision = (world.state.get('vault', vault)?.revision ?? 0) + 1;
    const note = { actor: world.address('roastery'), sealed: String(revision).padEnd(8192, 'A') };
    const journal = { ...anOffer(vault).journal, sequence: BigInt(revision) };
    const rules = Array.from({ length: 32 }, () => note);
    return registerCommand(world, anOffer(vault, { revision, journal, rules, ...changes }));
  };

  test('of offers ends, and holds back no other enterprise, new agent or removal', () => {
    const world = anOpenWorld(genesis);
    expect(flood(world, (n) => largeOffer(world, { sizeBand: n % 2 }))).toEqual([60, 'HomeRateLimited']);
    expect(world.faultOf(largeOffer(world, {}, vaultNames[1]))).toBeUndefined();
    world.block(appointCommand(world, 'alder', masterKey(0).publicKey, 1), removeCommand(world, vaultNames[0]!));
    for (const vault of [vaultNames[0], 'alder/another'])
      expect(world.faultOf(largeOffer(world, {}, vault))).toBe('HomeRateLimited');
    world.time += 170_000;
    expect(flood(world, (n) => largeOffer(world, { sizeBand: n % 2 }))).toEqual([1, 'HomeRateLimited']);
  });

  test("of notes, which submitters' requests change, does not hold back the owner's edit", () => {
    const world = anOpenWorld(genesis);
    world.block(largeOffer(world));
    expect(flood(world, () => largeOffer(world))).toEqual([60, 'HomeRateLimited']);
    expect(world.faultOf(largeOffer(world, { actors: [] }))).toBeUndefined();
  });

  test("of an enterprise's appointments ends, and leaves other enterprises alone", () => {
    const world = anOpenWorld(genesis);
    const key = masterKey(LIAR).publicKey;
    expect(flood(world, (n) => appointCommand(world, 'alder', key, n + 1))).toEqual([60, 'HomeRateLimited']);
    expect(world.faultOf(appointCommand(world, 'birch', key, 1))).toBeUndefined();
  });

  test("of a made-up applicant's appointments never begins", () => {
    const world = anOpenWorld(genesis);
    const key = masterKey(LIAR).publicKey;
    const application = { ...anApplication(world, 'fake').statement, homes: [LIAR] };
    world.block(vouchedBy(world, LIAR, aRegistration(world, 'fake', application)));
    expect(flood(world, (n) => appointCommand(world, 'fake', key, n + 1))).toEqual([0, 'EnterpriseNotActive']);
    const member = genesis.actors.find(({ enterprise }) => enterprise)!;
    expect(world.faultOf(appointCommand(world, member.name, key, 1))).toBeUndefined();
  });

  test('leaves the state again, whatever expiry its Tasks claim', () => {
    const world = anOpenWorld(genesis);
    const uid = world.submit(admissionAt(world, LIAR, aTask().expiring('2999-01-01T00:00:00Z')));
    closeEpoch(world);
    world.time += retentionMs(genesis.policy);
    expect(isForgettable(`task/${uid}`, world)).toBe(true);
  });

  test('of statements ends, and leaves other homes alone', () => {
    const world = anOpenWorld(genesis);
    const unfinished = world.submit(admissionAt(world, LIAR, aTask().by(ACCOMPLICE)));
    const announcement = (count: number): Command => {
      const statement = { master: LIAR, newest: 100 + count, sequence: count + 1 };
      const signature = signStatement(masterKey(LIAR).seed, 'version.announce', world.genesisDigest, statement);
      return { type: 'version.announce', statement, signature };
    };
    expect(flood(world, (n) => aRegistration(world, `fake-${n}`, { homes: [LIAR] }))).toEqual([
      20,
      'TooManyRegistrations',
    ]);
    expect(flood(world, () => anAmendment(world, [ACCOMPLICE], {}, ACCOMPLICE))).toEqual([60, 'HomeRateLimited']);
    expect(flood(world, (n) => challengeCommand(world, unfinished, {}, `fake-${n % 20}`))).toEqual([
      60,
      'HomeRateLimited',
    ]);
    expect(flood(world, announcement)).toEqual([60, 'HomeRateLimited']);
    for (const command of [aRegistration(world, 'mill'), anAmendment(world, [])])
      expect(world.faultOf(vouchedBy(world, 0, command))).toBeUndefined();
  });
});

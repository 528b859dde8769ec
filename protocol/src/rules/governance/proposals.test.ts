import { describe, expect, test } from 'vitest';
import { decodeCommand, encodeCommand, type Command } from '../../log/commands.ts';
import { signStatement } from '../../core/statements.ts';
import type { Change, ChangeOf } from '../../governance/proposal.ts';
import { applySuccession } from '../../log/succession.ts';
import { aCatalogue, aGenesis, MEASUREMENT, vaultNames } from '../../testing/genesis.ts';
import { masterKey } from '../../testing/keys.ts';
import { accept, aProposal, aVote, closeEpoch, enact } from '../../testing/governance/proposals.ts';
import { certificateOf, replacementCommand, replacementLink } from '../../testing/governance/replacement.ts';
import { anOffer, registerCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { apply } from '../apply.ts';
import { policyInForce } from '../common/context.ts';
import { catalogueInForce } from './catalogue-versions.ts';
import { chainOf } from '../../governance/chain.ts';

const HOUR = 3_600_000;
const NEXT_IMAGE = 'ab'.repeat(48);
const setting = (set: NonNullable<ChangeOf<'policy'>['set']>): Change => ({ kind: 'policy', set });
const cheaper = aProposal(setting({ 'fees.query.base': '0.5' }), 'cheaper');
const aWorld = (protocolVersion = 11): World => World.ready(aGenesis({ protocolVersion }));
const refusal = (world: World, command: Command): string | undefined => {
  const applied = world.try(command);
  return applied.ok ? undefined : applied.fault.message;
};
const problem = (world: World, change: Change) => refusal(world, aVote(world, aProposal(change), 0));
const recordOf = (world: World, name = 'cheaper') => world.state.must('proposal', name);

describe('G5: votes', () => {
  test.each([
    ['+0', 'open', 'open'],
    ['+0 +2', 'accepted', 'enacted'],
    ['+0 -1 +2', 'accepted', 'enacted'],
    ['+0 -1 -2', 'rejected', 'rejected'],
    ['+0 +1 -0', 'open', 'open'],
    ['+0 +1 +2 -0', 'accepted', 'enacted'],
  ])('%s leave it %s, and %s after the boundary', (votes, before, after) => {
    const world = aWorld();
    for (const [sign, master] of votes.split(' '))
      world.block(decodeCommand(encodeCommand(aVote(world, cheaper, Number(master), sign === '+'))));
    world.advance(HOUR - 1);
    expect([recordOf(world).state, policyInForce(world).version]).toEqual([before, 1]);
    world.advance(1);
    expect([recordOf(world).state, policyInForce(world).version]).toEqual([after, after === 'enacted' ? 2 : 1]);
    expect(recordOf(world).difference).toEqual(['fees.query.base: 1 -> 0.5 SYM']);
  });

  test('a vote counts once, for its own text, in time, and does not undo a later no', () => {
    const world = aWorld();
    const yes = aVote(world, cheaper, 0);
    const late = aVote(world, cheaper, 1);
    const other = { ...cheaper, reason: 'Another.' };
    expect(refusal(world, { ...yes, statement: { ...yes.statement, proposal: other } })).toContain('did not sign');
    expect(refusal(world, aVote(world, cheaper, 7))).toContain("that key is no master's");
    world.block(yes);
    expect(world.faultOf(yes)).toBe('AlreadyDecided');
    expect(refusal(world, aVote(world, other, 1))).toContain('another proposal has had the name cheaper');
    world.block(aVote(world, cheaper, 0, false));
    expect(refusal(world, yes)).toContain('has voted no, and that stands');
    world.advance(HOUR + 1);
    expect(refusal(world, late)).toContain('expired');
    world.time += 14 * 24 * HOUR;
    world.followUp();
    expect(refusal(world, aVote(world, cheaper, 1))).toBe('proposal cheaper is lapsed');
  });

  test('a key that was voted out of its seat neither votes nor counts any more', () => {
    const world = aWorld();
    world.block(aVote(world, cheaper, 1));
    const { terms, signature } = replacementCommand(world.genesisDigest, { master: 1, key: 7 }).statement;
    enact(world, { kind: 'master', terms: { ...terms, generation: 1 }, signature });
    const signers = [0, 2].map((master) => [master, master] as const);
    const link = replacementLink(
      world.state,
      certificateOf(world.blocks.at(-1)!, world.genesisDigest, world.state, signers),
    );
    const ctx = {
      genesis: applySuccession(world.genesis, [link]),
      genesisDigest: world.genesisDigest,
      time: world.time,
      height: 99n,
    };
    expect(apply(world.state, aVote(world, cheaper, 1, false), ctx)).toMatchObject({
      fault: { message: 'that key of master 1 is retired; vote with the key that holds the seat now' },
    });
    const second = apply(world.state, aVote(world, cheaper, 0), ctx);
    expect(second.ok && second.state.must('proposal', 'cheaper')).toMatchObject({
      state: 'open',
      votes: [{ master: 0 }],
    });
  });

  test.each([
    [[0, 1], 'open'],
    [[0, 1, 2], 'enacted'],
  ])('accepted by %j, it is %s at the boundary if master 1 has another key by then', (voters, state) => {
    const world = aWorld();
    world.block(...voters.map((master) => aVote(world, cheaper, master)));
    expect(recordOf(world).state).toBe('accepted');
    const { genesis, genesisDigest, time } = world;
    const masters = genesis.masters.with(1, { ...genesis.masters[1]!, publicKey: masterKey(7).publicKey });
    const ctx = { genesis: { ...genesis, masters }, genesisDigest, time: time + HOUR, height: 99n };
    const closed = apply(world.state, { type: 'tick' }, ctx);
    expect(closed.ok && closed.state.must('proposal', 'cheaper').state).toBe(state);
  });

  test("one master's open proposals take no room from another's", () => {
    const world = aWorld();
    for (let i = 0; i < 32; i++) world.block(aVote(world, aProposal({ kind: 'closeEpoch' }, `p${i}`), 0));
    expect([0, 1].map((master) => world.faultOf(aVote(world, cheaper, master)))).toEqual(['Conflicts', undefined]);
  });
});

describe('G5: refusals', () => {
  const world = World.ready(aGenesis({ chain: { ...chainOf(aGenesis()), escrowDelaySeconds: 86_400n } }));
  test.each<[Change, string]>([
    [setting({ 'fees.query.bse': 1 }), 'there is no parameter fees.query.bse; the nearest is fees.query.base'],
    [setting({ version: 9 }), 'group policy --parameters lists them'],
    [setting({ 'windows.answer': 60 }), 'windows.answer is written as 300ms, 5s'],
    [setting({ 'windows.answer': '1s' }), 'windows.answer: must be at least 20 times the clock bound'],
    [setting({ 'windows.answer': '91d' }), 'windows.answer must be at most 90d'],
    [setting({ 'windows.answer': 'none' }), 'windows.answer needs a value'],
    [setting({ 'windows.clockBound': '1ms' }), "can't go below the 300ms of the genesis"],
    [setting({ 'windows.challenge': '80d' }), 'escrow delay of 1d'],
    [setting({ 'settlement.maxDelay': '1d' }), 'could empty its escrow before its batch'],
    [setting({ 'windows.execution': '8h' }), 'could empty its escrow during a review'],
    [setting({ 'windows.maxTask': '9s' }), 'the shortest deadline that a task can name'],
    [setting({ 'epoch.length': '1s' }), 'which makes 6s'],
    [setting({ 'settlement.maxEscrowAge': '1s' }), 'which makes 6s'],
    [setting({ 'fees.shares.treasury': 1 }), 'must sum to 10000'],
    [setting({ 'fees.query.base': 1 }), 'it changes nothing'],
    [setting({ 'fees.query.base': 9_000_000_000 }), 'SYM that exist'],
    [setting({ 'fees.query.perSizeBand': '1,2' }), 'so these stay: 4 prices'],
    [setting({ 'economy.dividends.subjectBits': '8' }), 'so these stay'],
    [setting({ 'economy.stakes.enterprise': 5 }), 'no enterprise that aggregates has bonded 5 SYM'],
    [setting({ 'economy.stakes.master': 5 }), 'no master has bonded 5 SYM'],
    [setting({ 'privacy.actorShareBasisPoints': 0 }), 'nobody could ask anything'],
    [setting({ 'privacy.leastMicroRhoPerTask': 2_000_000 }), 'nobody could ask anything'],
    [setting({ 'epoch.maxTasks': 5, 'privacy.replenishEpochs': 2 }), 'bring privacy budgets back early'],
    [{ kind: 'policy', retire: [MEASUREMENT] }, 'no enclave could run'],
    [{ kind: 'policy', retire: [NEXT_IMAGE] }, "can't be retired"],
    [{ kind: 'protocol', version: 12 }, 'has not announced version 12'],
    [
      { kind: 'catalogue', changes: [{ kind: 'approveCrossDomain', name: 'x', from: 'retail', why: 'w' }] },
      'no query attribute x',
    ],
  ])('%j', (change, sentence) => expect(problem(world, change)).toContain(sentence));

  test('the last enterprise that aggregates is not dismissed', () => {
    const own = aWorld();
    const dismiss = (name: string): Change => ({ kind: 'dismiss', enterprise: own.address(name) });
    enact(own, dismiss('alder'));
    accept(own, dismiss('birch'));
    expect(problem(own, dismiss('cedar'))).toContain('cedar is the last enterprise that aggregates');
  });

  test('what contradicts an accepted proposal waits for the next epoch', () => {
    const own = aWorld();
    const costlier = aProposal(setting({ 'fees.query.base': 2 }));
    own.block(aVote(own, costlier, 2));
    accept(own, cheaper.change, 'cheaper');
    expect(refusal(own, aVote(own, costlier, 0))).toContain(
      'proposal cheaper is accepted and decides fees.query.base already',
    );
    closeEpoch(own);
    own.block(aVote(own, costlier, 0));
    expect(recordOf(own, 'change')).toMatchObject({ state: 'accepted', difference: ['fees.query.base: 0.5 -> 2 SYM'] });
  });
});

describe('G5: one boundary', () => {
  const wider = setting({ 'windows.challenge': '1m' });
  const slower = setting({ 'windows.clockBound': '1s' });
  test('proposals apply in the order of their acceptance, and make one policy version', () => {
    const world = aWorld();
    world.block(aVote(world, cheaper, 0));
    expect(problem(world, slower)).toContain('20 times');
    accept(world, wider, 'wider');
    accept(world, slower, 'slower');
    world.block(aVote(world, cheaper, 1));
    closeEpoch(world);
    expect(world.state.must('policy', '2').proposals.map(({ name }) => name)).toEqual(['wider', 'slower', 'cheaper']);
    expect(policyInForce(world)).toMatchObject({ version: 2, windows: { challengeMs: 60_000, clockBoundMs: 1000 } });
  });
  test('one that has lost its ground is refused there, and leaves nothing behind', () => {
    const world = aWorld();
    const bond = (bonded: bigint): void => {
      world.bond({ role: 'master', holder: masterKey(0).publicKey, bonded });
      world.observe();
    };
    bond(100_000_000n);
    accept(world, setting({ 'economy.stakes.master': 1 }), 'stake');
    bond(0n);
    enact(world, { kind: 'replenish', usage: 'marketing' });
    expect(recordOf(world, 'stake')).toMatchObject({
      state: 'refused',
      problem: 'no master has bonded 1 SYM; let them bond it first',
    });
    expect([world.state.get('policy', '2'), world.state.must('replenishment', 'marketing').count]).toEqual([
      undefined,
      1,
    ]);
  });
  test('S3, S4: an attribute is promoted, and another derives across domains', () => {
    const world = aWorld();
    const { canonicalAttributes, queryAttributes, domains } = aCatalogue();
    const attribute = { ...canonicalAttributes[1]!, name: 'purchase.brand', state: 'proposed' } as const;
    const promotion: Change = { kind: 'catalogue', changes: [{ kind: 'promote', local: 'brand', attribute }] };
    expect(problem(world, promotion)).toContain('0 enterprises report brand');
    const localAttributes = [{ domain: attribute.domain, name: 'brand', type: 'string', coverage: 'most' } as const];
    world.block(...vaultNames.map((vault) => registerCommand(world, anOffer(vault, { revision: 1, localAttributes }))));
    accept(world, promotion);
    const crossing = enact(world, {
      kind: 'catalogue',
      changes: [
        { kind: 'addDomain', domain: { ...domains[2]!, name: 'retail.visit' } },
        {
          kind: 'addQuery',
          attribute: { ...queryAttributes[0]!, name: 'bought', domain: 'retail.visit', state: 'proposed' },
        },
        { kind: 'approveCrossDomain', name: 'bought', from: 'retail.purchase', why: 'visits' },
      ],
    });
    expect(recordOf(world, crossing).difference).toContain(
      'lets bought derive from the domain retail.purchase: visits',
    );
    expect(catalogueInForce(world.state).canonicalAttributes).toContainEqual(attribute);
    expect(world.state.must('attribute', 'bought').crossDomain?.approved).toBe(true);
  });
});

test('G2: epochs close by governance, by capacity and by time; a task too many rolls over', () => {
  const world = aWorld();
  enact(world, setting({ 'epoch.maxTasks': 2 }));
  const uids = [0, 1, 2].map(() => world.submit(aTask()));
  for (const state of ['dispatched', 'verifying'] as const) for (const uid of uids) world.runTo(uid, state);
  world.advance(HOUR);
  expect(uids.map((uid) => world.task(uid).verifiedEpoch)).toEqual([1, 1, 2]);
  const epochs = ['0', '1', '2'].map((number) => world.state.must('epoch', number));
  expect(
    epochs.map(({ closedBy, tasks, policyVersion, start, end }) => [closedBy, tasks, policyVersion, end! - start]),
  ).toEqual([
    ['governance', 0, 1, 0],
    ['capacity', 2, 2, 0],
    [undefined, 1, 2, HOUR],
  ]);
});

test.each([3, 10, 11])(
  'X4: under version %i, one proposal allows the next image and activates a version, or does neither',
  (present) => {
    const world = aWorld(present);
    const protocol = Math.max(present + 1, 11);
    const upgrade: Change = { kind: 'policy', allow: [{ measurement: NEXT_IMAGE }], protocol };
    for (const master of [0, 1, 2]) {
      expect(problem(world, upgrade)).toContain(`has not announced version ${protocol}`);
      const statement = { master, newest: protocol, sequence: 1 };
      const signature = signStatement(masterKey(master).seed, 'version.announce', world.genesisDigest, statement);
      world.block({ type: 'version.announce', statement, signature });
    }
    expect(problem(world, { ...upgrade, retire: [MEASUREMENT, NEXT_IMAGE] })).toContain("can't be retired");
    const running = world.submit(aTask().asking());
    accept(world, upgrade, 'upgrade');
    expect(recordOf(world, 'upgrade').difference.at(-1)).toBe(`protocol version: ${present} -> ${protocol}`);
    closeEpoch(world);
    expect([policyInForce(world).enclave.measurements, world.state.must('meta').protocolVersion]).toEqual([
      [MEASUREMENT, NEXT_IMAGE],
      protocol,
    ]);
    // This build has no rules beyond version 11.
    if (protocol === 11) expect(world.runTo(running, 'completed').state).toBe('completed');
  },
);

test('G6: votes and the boundary at which they act leave a running task as it is', () => {
  const world = aWorld();
  world.advance(HOUR - 1_000);
  world.observe();
  const running = world.runTo(world.submit(aTask()), 'dispatched');
  accept(world, setting({ 'fees.query.base': '0.5' }));
  world.advance(1_000);
  expect(policyInForce(world).version).toBe(2);
  expect(world.task(running.uid)).toEqual(running);
});

test('G5: one proposal changes the policy and closes the epoch', () => {
  const world = aWorld();
  const { epoch } = world.state.must('meta');
  accept(world, { kind: 'policy', allow: [{ measurement: NEXT_IMAGE }], closeEpoch: true });
  world.followUp();
  expect(world.state.must('meta').epoch).toBe(epoch + 1);
  expect(policyInForce(world).enclave.measurements).toContain(NEXT_IMAGE);
});

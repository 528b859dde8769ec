/** N11: the limits of a voucher, and the votes that move namespaces and actors. */
import { describe, expect, test } from 'vitest';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { NEWEST_PROTOCOL } from '../../core/protocol-version.ts';
import type { Homes } from '../../governance/homes.ts';
import type { ChangeOf } from '../../governance/proposal.ts';
import type { Command } from '../../log/commands.ts';
import type { State } from '../../log/state.ts';
import { challengeCommand } from '../../testing/challenges.ts';
import { aGenesis, submitters } from '../../testing/genesis.ts';
import { admissionAt, anOpenWorld, threeHomes, vouchedBy, withHomes } from '../../testing/governance/homes.ts';
import { anAmendment, aRegistration } from '../../testing/governance/joining.ts';
import { aProposal, aVote } from '../../testing/governance/proposals.ts';
import { masterKey } from '../../testing/keys.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { actorHomesKind, homesKind } from '../members/home-votes.ts';
import { voucherFault, withVoucher } from './vouchers.ts';

const oneCluster = aGenesis({ protocolVersion: NEWEST_PROTOCOL });
/** The roastery is at home with master 0, and this submitter with masters 1 and 2. */
const AWAY = submitters[1];
const world = anOpenWorld(withHomes(oneCluster, { [AWAY]: [1, 2] }));
const admission = admissionAt(world, 0, aTask());
const uid = world.submit(admission);
const { genesis, genesisDigest, time } = world;
const context = { genesis, genesisDigest, state: world.state, time, height: 1n };

const faultOf = (command: Command, state: State = world.state) => voucherFault(state, command, context);

describe('a voucher', () => {
  const cancel = { type: 'task.cancel', uid } as const;
  const own = { index: 0, seed: masterKey(0).seed, genesisDigest };

  test.each([
    ['expires now', own, 0, undefined],
    ['has just expired', own, -1, 'VoucherInvalid'],
    ["has another master's signature", { ...own, seed: masterKey(1).seed }, 0, 'VoucherInvalid'],
    ['is for another group', { ...own, genesisDigest: '00'.repeat(32) }, 0, 'VoucherInvalid'],
  ])('that %s', (_, by, ms, code) => expect(faultOf(withVoucher(cancel, by, time + ms))?.code).toBe(code));

  test('admits a spec of 512 KiB, and no longer one', () => {
    const padded = (bytes: number) => ({ ...admission.spec, submitter: 'x'.repeat(bytes) });
    const fitting = 500_000 + 524_288 - encodeCanonical(padded(500_000)).length;
    const codeWith = (bytes: number) => faultOf(vouchedBy(world, 0, { ...admission, spec: padded(bytes) }))?.code;
    expect([fitting, fitting + 1].map(codeWith)).toEqual([undefined, 'VoucherInvalid']);
  });

  test('admits a task from before the homes again, under its old ID', () => {
    const again = vouchedBy(world, 0, { ...admission, uid: 'old' });
    const states = [world.state, world.state.put('task', 'old', world.task(uid))];
    expect(states.map((state) => faultOf(again, state)?.code)).toEqual(['VoucherInvalid', undefined]);
  });

  test.each<[string, number, Command, RegExp]>([
    [
      'a challenger of another home',
      0,
      challengeCommand(world, uid, {}, AWAY),
      /^HomeNotChosen .* by a vote.* if the cluster of master 1 or 2 still works.* --add-home 0$/,
    ],
    ["the challenger's home alone", 1, challengeCommand(world, uid, {}, AWAY), /^NamespaceNotAtHome/],
    ['a registration without homes', 2, aRegistration(world, 'mill'), /^HomeNotChosen .* --home 2$/],
    ['an amendment that names this home', 0, anAmendment(world, [], { homes: [0] }, AWAY), /^HomeNotChosen/],
  ])('does not cover %s', (_, master, command, expected) => {
    const fault = faultOf(vouchedBy(world, master, command));
    expect(`${fault?.code} ${fault?.message}`).toMatch(expected);
  });

  test('leaves an unknown task or actor to the rule of its command', () => {
    const commands = [{ ...cancel, uid: 'unknown' }, anAmendment(world, [], {}, 'unknown')];
    expect(commands.map((command) => faultOf(vouchedBy(world, 2, command)))).toEqual([undefined, undefined]);
  });

  test('is refused in one cluster, as is an amendment that chooses homes', () => {
    const state = world.state.drop('homes', '');
    const commands = [
      vouchedBy(world, 0, cancel),
      anAmendment(world, [], { homes: [0] }),
      anAmendment(world, []),
      cancel,
    ];
    expect(commands.map((command) => faultOf(command, state)?.code)).toEqual([
      'VoucherInvalid',
      'RegistrationInvalid',
      undefined,
      undefined,
    ]);
  });
});

describe('a vote', () => {
  const differenceOf = (before: Homes, homes: Homes) =>
    homesKind.difference(world.state.put('homes', '', before), { kind: 'homes', homes }, context);
  const moving = (actor: string): ChangeOf<'actorHomes'> => ({
    kind: 'actorHomes',
    actor: world.address(actor),
    homes: [0],
  });

  test('shows the namespaces that lose their cluster', () => {
    const before = [
      { masters: [0, 1], namespaces: ['stays', 'shrinks', 'moves', 'ends'] },
      { masters: [2], namespaces: ['grows'] },
    ];
    const after = [
      { masters: [1, 2], namespaces: ['shrinks', 'grows'] },
      { masters: [0], namespaces: ['stays'] },
    ];
    expect(differenceOf(before, after)).toEqual([
      'the cluster of masters 1 and 2 serves: shrinks, grows',
      'the cluster of master 0 serves: stays',
      'no longer served: moves, ends',
      'an actor that has chosen no home has that of masters 1 and 2',
    ]);
    const moved = threeHomes.with(2, { masters: [2], namespaces: ['moves', 'grows'] });
    expect(differenceOf(before, moved)).toContain('moved to another cluster, which cancels their running Tasks: moves');
  });

  test('shows twelve namespaces on a line', () =>
    expect(differenceOf([], [{ masters: [0], namespaces: Array.from('abcdefghijklm') }]).slice(0, -1)).toEqual([
      'the cluster of master 0 serves: a, b, c, d, e, f, g, h, i, j, k, l',
      'the cluster of master 0 serves: m',
    ]));

  test("shows an actor's homes before and after", () =>
    expect(actorHomesKind.difference(world.state, moving(AWAY), context)).toEqual([
      `homes of ${AWAY} (${world.address(AWAY)}): masters 1 and 2 -> master 0`,
    ]));

  test('decides the homes of the group, or of one actor', () => {
    const changes = [moving(AWAY), moving('roastery')];
    expect([
      ...homesKind.about({ kind: 'homes', homes: threeHomes }),
      ...changes.flatMap((change) => actorHomesKind.about(change)),
    ]).toEqual(['the homes', ...changes.map(({ actor }) => `the homes of ${actor}`)]);
  });

  test('moves no unknown actor, and nobody in a group without homes', () => {
    const codeIn = (group: World, actor: string) => group.faultOf(aVote(group, aProposal(moving(actor)), 0));
    expect([codeIn(world, AWAY), codeIn(world, 'unknown'), codeIn(new World(oneCluster), AWAY)]).toEqual([
      undefined,
      'ChangeInvalid',
      'ChangeInvalid',
    ]);
  });
});

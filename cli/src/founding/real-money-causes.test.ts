/** G7: the words in which founders and depositors read why a group can't hold money. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { failureOf } from '@scs/client/testing/stubs.ts';
import { aFolder } from '@scs/client/testing/surroundings.ts';
import { economyOf } from '@scs/protocol/economy';
import type { Genesis, Policy } from '@scs/protocol/governance';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { depositProblems, holdsRealMoney, rehearsalLines, requireFitForMoney } from './real-money.ts';

const [MAINNET, TESTNET, LOCAL] = [1, 2, 4];
const TESTED = aGenesis();
const HOMES = [0, 1, 2].map((seat) => ({ masters: [seat], namespaces: [] }));

/** A Task is charged after at most 10 + 20 + 30 minutes, and a review of three times one minute. */
const aPolicyStaking = (enterprise: bigint, master: bigint): Policy => {
  const { windows, settlement } = aPolicy();
  const economy = economyOf(aPolicy());
  return {
    ...aPolicy(),
    windows: { ...windows, maxTaskMs: 600_000, challengeMs: 1_200_000, executionMs: 60_000 },
    settlement: { ...settlement, maxDelayMs: 1_800_000 },
    economy: { ...economy, stakes: { ...economy.stakes, enterprise, master } },
  };
};
const aGroup = (chainId: number, change: Partial<Genesis> = {}, escrowDelaySeconds = 3781n): Genesis => ({
  ...TESTED,
  homes: HOMES,
  enclave: { kind: 'hardware', roots: [] },
  policy: aPolicyStaking(1n, 1n),
  chain: { ...TESTED.chain!, chainId, escrowDelaySeconds },
  ...change,
});
const SHARED: Partial<Genesis> = { homes: [{ masters: [0, 1], namespaces: [] }, HOMES[2]!] };

const ONE_ADMINISTRATOR =
  'One administrator would hold two masters, and could take every deposit and stake. Give each master its own operator and home: docs/operate/seats.md.';
const SIMULATED =
  'Simulated enclaves let a member falsify the results that it is paid for. Use hardware: docs/operate/hardware.md.';
const noStake = (role: string): string =>
  `A proven lie would cost ${role}s no stake. Set policy.economy.stakes.${role}: docs/concepts/economics.md#choosing-the-stakes.`;

/** The verdicts of mainnet and of a rehearsal on the group, in that order. */
const verdictsOn = async (change: Partial<Genesis>, delay?: bigint, folders: string[] = []) => [
  await failureOf(() => requireFitForMoney(aGroup(MAINNET, change, delay), folders)),
  rehearsalLines(aGroup(TESTNET, change, delay), folders),
];
const refusing = (...causes: string[]) => {
  const list = causes.map((cause) => `  - ${cause}`).join('\n');
  return [
    `UnfitForMoney: This group can't hold real money, so it is not founded on mainnet:\n${list}\nTo rehearse it as it is, use the testnet.`,
    [`\nMainnet would refuse this group:\n${list}`],
  ];
};

test('a fit group hears nothing', async () => expect(await verdictsOn({})).toEqual(['none', []]));

test.each<[string, Partial<Genesis>, string[]]>([
  ['a shared home', SHARED, [ONE_ADMINISTRATOR]],
  ['simulated enclaves', { enclave: TESTED.enclave }, [SIMULATED]],
  ['no stake of masters', { policy: aPolicyStaking(1n, 0n) }, [noStake('master')]],
  ['no stakes', { policy: aPolicyStaking(0n, 0n) }, [noStake('enterprise'), noStake('master')]],
])('a group with %s', async (_, change, causes) => expect(await verdictsOn(change)).toEqual(refusing(...causes)));

test('a deposit must stay for longer than its last charge may take', async () =>
  expect(await verdictsOn({}, 3780n)).toEqual(
    refusing('A submitter could withdraw its deposit before it is charged. Set chain.escrowDelay above 63 minutes.'),
  ));

test.each([
  ['durable.key', 'recovery.key', "masters'"],
  ['recovery.key', 'durable.key', 'recovery'],
])('two of %s on one machine are too many, and one %s is not', async (twice, once, kind) => {
  const root = aFolder({ [`a/${twice}`]: '', [`b/${once}`]: '', [`c/${twice}`]: '' });
  const folders = ['a', 'b', 'c'].map((name) => join(root, name));
  expect(await verdictsOn({}, undefined, folders)).toEqual(
    refusing(
      `2 ${kind} keys are on this machine, in ${root}/a, ${root}/c. Two of them can take every deposit and stake. Have each made and kept by another party.`,
    ),
  );
});

test('only mainnet holds real money, and only the testnet rehearses it', async () => {
  const { chain: _, ...chainless } = aGroup(MAINNET, SHARED);
  const groups = [...[MAINNET, TESTNET, LOCAL].map((chainId) => aGroup(chainId, SHARED)), chainless];
  expect(groups.map(holdsRealMoney)).toEqual([true, false, false, false]);
  expect(groups.map((group) => rehearsalLines(group, []).length)).toEqual([0, 1, 0, 0]);
});

const OLD_KEYS =
  'One administrator founded the group, and its recovery keys have never changed. Give two of them to other parties: docs/operate/recover-full.md#changing-the-recovery-keys.';

test.each<[string, Partial<Genesis>, Partial<Parameters<typeof depositProblems>[1]>, string[]]>([
  ['was always fit', {}, {}, []],
  ['has lost its homes', {}, { homes: undefined }, [ONE_ADMINISTRATOR]],
  ['has moved its masters apart', SHARED, {}, [OLD_KEYS]],
  ['has also changed its recovery keys', SHARED, { rotations: 1 }, []],
  ['simulates enclaves', { enclave: TESTED.enclave }, {}, [`${SIMULATED} That needs a new group.`]],
  ['has voted a stake away', {}, { policy: aPolicyStaking(0n, 1n) }, [noStake('enterprise')]],
])('the causes against a deposit into a group that %s', (_, founded, since, causes) => {
  const today = { homes: HOMES, policy: aPolicyStaking(1n, 1n), rotations: 0, ...since };
  expect(depositProblems(aGroup(MAINNET, founded, 1n), today)).toEqual(causes);
});

/** G7: a group that release 10 founded on mainnet takes a deposit only once it can hold money. */
import { expect, test } from 'vitest';
import type { ScsError } from '@scs/client/core';
import { forbidden, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { failureOf } from '@scs/client/testing/stubs.ts';
import { aCluster } from '@scs/client/testing/surroundings.ts';
import { parseSym } from '@scs/protocol/core';
import { economyOf } from '@scs/protocol/economy';
import type { Genesis, Policy } from '@scs/protocol/governance';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { depositProblems } from '../founding/real-money.ts';
import { anInvocation } from '../testing/an-invocation.ts';
import { listOf } from '../testing/paid-objects.ts';
import { requireFitForDeposit } from './fit-group.ts';

const HOMES = [0, 1, 2].map((seat) => ({ masters: [seat], namespaces: [] }));
const staked = (amount: string): Policy => {
  const economy = economyOf(aPolicy());
  const stakes = { ...economy.stakes, enterprise: parseSym(amount), master: parseSym(amount) };
  return { ...aPolicy(), economy: { ...economy, stakes } };
};
const SIMULATED = aGenesis({ policy: staked('0') });
const on = (chainId: number, genesis: Genesis): Genesis => ({
  ...genesis,
  chain: { ...genesis.chain!, chainId, escrowDelaySeconds: 604_800n },
});
const HARDWARE = on(1, { ...SIMULATED, enclave: { kind: 'hardware', roots: [] } });

const refusalOf = (genesis: Genesis): Promise<string | undefined> =>
  requireFitForDeposit(anInvocation({ genesis: 'genesis.bin' }), genesis, {}).then(
    () => undefined,
    ({ code, message }: ScsError) => `${code}: ${message}`,
  );

test('mainnet names each cause, and a testnet takes the deposit', async () => {
  expect(await refusalOf(on(1, SIMULATED))).toMatch(
    /^UnfitForMoney[^]*two masters[^]*recovery keys[^]*Simulated[^]*no stake[^]*--kubeconfig[^]*Withdrawing/,
  );
  expect(await refusalOf(on(2, SIMULATED))).toBeUndefined();
  expect(await refusalOf({ ...HARDWARE, homes: HOMES, policy: staked('50') })).toBeUndefined();
});

test('each step of the advice ends one cause, and a vote can bring one back', () => {
  const founded = { policy: HARDWARE.policy, homes: undefined, rotations: 0 };
  const handedOver = { ...founded, homes: HOMES };
  const rotated = { ...handedOver, rotations: 1 };
  const fit = { ...rotated, policy: staked('50') };
  const counts = [founded, handedOver, rotated, fit].map((today) => depositProblems(HARDWARE, today).length);
  expect(counts).toEqual([4, 3, 2, 0]);
  const foundedFit = { ...HARDWARE, homes: HOMES, policy: staked('50') };
  expect(depositProblems(foundedFit, { ...handedOver, policy: staked('0') })).toHaveLength(2);
});

const FOUNDED_ALONE = { ...HARDWARE, policy: staked('50') };
const SHARED = `UnfitForMoney: This group can't hold real money, so nothing was deposited:
  - One administrator would hold two masters, and could take every deposit and stake. Give each master its own operator and home: docs/operate/seats.md.`;
const BY_GENESIS = "This goes by the genesis. If votes have changed it, name the masters' cluster with --kubeconfig.";
const ADVICE = "Tell the group's operators. Withdrawing always works.";

test.each<[string, FakeApiResponse, string[]]>([
  ['has moved its masters apart', listOf({ status: { homes: HOMES } }), ['none']],
  ['has no homes', listOf({ status: {} }), [SHARED, ADVICE]],
  ['is missing', listOf(), [SHARED, BY_GENESIS, ADVICE]],
  ['is hidden', forbidden('no'), [SHARED, BY_GENESIS, ADVICE]],
])('a deposit into a group that one operator founded, if the open epoch %s', async (_, epochs, lines) => {
  const { kubeconfig, requests } = await aCluster({ '/epochs': epochs });
  const deposit = () => requireFitForDeposit(anInvocation({ kubeconfig }), FOUNDED_ALONE, { rotations: 1 });
  expect(await failureOf(deposit)).toBe(lines.join('\n'));
  expect(requests[0]?.query).toEqual({ fieldSelector: 'status.state=Open' });
});

test('an interruption is no reason to go by the genesis', async () => {
  const { kubeconfig } = await aCluster({});
  const invocation = anInvocation({ kubeconfig }, { signal: AbortSignal.abort() });
  expect(await failureOf(() => requireFitForDeposit(invocation, FOUNDED_ALONE, {}))).toMatch(/^Interrupted/);
});

/**
 * `group publish` brings a new group's contracts onto its chain (rules G7, K7).
 *
 * The publisher is the Aptos account that owns the contracts, so `contract` is also its address.
 * Gas is paid in APT, whose base unit is the octa.
 */
import {
  contractGenesisOf,
  ContractsError,
  fundOnDevnet,
  initializeScs,
  publishCode,
  publishedModule,
  startOrder,
} from '@scs/contracts/initialize.ts';
import { PACKAGES, type PackageName } from '@scs/contracts/packages.ts';
import { chainOf, type Genesis } from '@scs/protocol/governance';
import { accountOf, Ledger, noChainError, requireSafeContracts, toChainError } from '@scs/client/cluster';
import { chainUrlOf, readSeed, relayedError, ScsError } from '@scs/client/core';
import { APT_PER_MASTER, APTOS, FUNDS_TO_PUBLISH, isOnDevnet, packageCode } from '../../founding/contracts.ts';
import { CHAIN_IDS } from '../../genesis/chain-ids.ts';
import { OPERATOR_OPTIONS, operatorsGroup } from '../../founding/group-folder.ts';
import { requireFitForMoney } from '../../founding/real-money.ts';
import { installedGenesis } from '../../joining/invitation.ts';
import { comparisonNow, keepComparison } from '../../money/code-comparison.ts';
import { requiredUrl } from '../../money/money.ts';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { forwardPort, kubectl } from '../../shell/programs.ts';

const OCTAS_PER_MASTER = APT_PER_MASTER * 100_000_000;

const openDevnet = async (invocation: Invocation, namespaceFlag: string) => {
  invocation.err('Waiting for the devnet to start ...');
  await kubectl(invocation, ['rollout', 'status', 'statefulset/scs-devnet', namespaceFlag, '--timeout=10m']);
  return forwardPort(invocation, ['service/scs-devnet', ':8080', namespaceFlag]);
};

const awaitMasters = async (invocation: Invocation, namespaceFlag: string, { homes }: Genesis): Promise<void> => {
  invocation.err('Waiting for the masters. If this takes minutes, kubectl symphony doctor says why ...');
  const masters = ['statefulset', '--selector=app.kubernetes.io/name=scs-master'];
  await kubectl(invocation, [
    'wait',
    ...masters,
    namespaceFlag,
    '--for=jsonpath={.status.readyReplicas}=1',
    '--timeout=10m',
  ]);
  // One master is ready as soon as it hears another, which does not show that the group decides.
  invocation.out(
    homes
      ? 'Each master in this cluster is ready. Check the other seats before you invite members: kubectl symphony doctor.'
      : 'The masters are ready. Invite the members next: kubectl symphony group invite NAME.',
  );
};

/**
 * Publishes the missing packages, initializes the contracts, and funds masters that have no gas.
 */
const publish = async (
  invocation: Invocation<'release'>,
  ledger: Ledger,
  seed: string,
  genesis: Genesis,
): Promise<void> => {
  const { aptos } = ledger;
  const publisher = accountOf(seed);
  const { contract } = chainOf(genesis);
  await ledger.check();
  await ledger.catchUp();
  const unpublished: PackageName[] = [];
  for (const { name, module } of PACKAGES)
    if (!(await publishedModule(aptos, contract, module))) unpublished.push(name);
  const isFounding = unpublished.includes('scs');
  if (isFounding) requireFitForMoney(genesis, []);
  const isDevnet = await isOnDevnet(ledger, genesis);
  if (isDevnet) await fundOnDevnet(aptos, genesis);
  const unfunded = [];
  for (const { rewardAddress } of genesis.masters)
    if ((await ledger.gasBalance(rewardAddress)) === 0n) unfunded.push(rewardAddress);
  // Build all packages first, so that a failing build shows before the user is asked for coins.
  const missing = [];
  for (const name of unpublished) missing.push({ name, code: await packageCode(invocation, name, genesis, isDevnet) });
  for (const { name, code } of missing) {
    if ((await ledger.gasBalance(contract)) <= unfunded.length * OCTAS_PER_MASTER)
      throw new ScsError(
        'GasInsufficient',
        `Send ${FUNDS_TO_PUBLISH} to the publisher, ${contract}, and run this again.`,
      );
    invocation.err(`Publishing the package ${name} ...`);
    await publishCode(aptos, publisher, code);
  }
  await initializeScs({ aptos, publisher, genesis: contractGenesisOf(genesis) });
  await startOrder(aptos, publisher, { contract, register: contract });
  await requireSafeContracts(ledger, genesis);
  // The publisher has just sent its own build, so it need not compare that before it pays in.
  if (isFounding && !isDevnet) await keepComparison(invocation, genesis, comparisonNow(invocation, []));
  for (const address of unfunded) {
    await ledger.call(seed, { address: '0x1', name: 'aptos_account::transfer', args: [address, OCTAS_PER_MASTER] });
    invocation.out(`A master's gas account, ${address}, has ${APT_PER_MASTER} APT.`);
  }
};

export const groupPublish = defineCommand({
  usage: 'kubectl symphony group publish',
  about: `Publishes the contracts, initialises them from the genesis, gives ${APT_PER_MASTER} APT to each master that has no gas, and waits until the
masters are ready. On testnet and mainnet it needs git, the Aptos CLI ${APTOS.cli}, and ${FUNDS_TO_PUBLISH} in the publisher's account.
A second run does only what is missing.`,
  options: {
    release: { value: 'FOLDER', default: '.', help: 'the release, with its kit unpacked (default: .)' },
    'chain-url': {
      value: 'URL',
      help: "use this node, ending in /v1, and no cluster (default: the group's first node, or its devnet)",
    },
    ...OPERATOR_OPTIONS,
  },
  run: async (invocation) => {
    const { folder, genesis } = await operatorsGroup(invocation);
    if (!genesis.chain) throw noChainError();
    const { contract, chainId } = genesis.chain;
    const keys = folder.at('keys', 'publisher');
    const seed = await readSeed(keys, 'account.key');
    if (accountOf(seed).accountAddress.toStringLong() !== contract)
      throw new ScsError(
        'WrongKey',
        `${keys} is not the key of ${contract}, which the genesis names. Put that key there.`,
      );
    const asksCluster = invocation.text('chain-url') === undefined;
    if (asksCluster) await installedGenesis(invocation, genesis);
    const namespaceFlag = `--namespace=${invocation.required('system-namespace')}`;
    const isInCluster = chainId === CHAIN_IDS.devnet && !chainUrlOf(invocation);
    using devnet = isInCluster ? await openDevnet(invocation, namespaceFlag) : undefined;
    const ledger = new Ledger(devnet ? `http://${devnet.address}/v1` : requiredUrl(invocation), genesis, invocation);
    await publish(invocation, ledger, seed, genesis).catch((cause: unknown) => {
      if (!(cause instanceof ContractsError)) throw toChainError('the contracts', cause, contract);
      throw relayedError(
        cause.fault.code,
        `${cause.message}. Go on with that genesis, or found a group in a new folder.`,
      );
    });
    invocation.out(`The contracts of ${genesis.name} are at ${contract}.`);
    if (asksCluster) await awaitMasters(invocation, namespaceFlag, genesis);
  },
});

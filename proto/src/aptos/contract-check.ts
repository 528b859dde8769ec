/**
 * The one check of published contracts (G7). The publisher chooses the code and every argument of
 * `genesis::initialize`, so the genesis digest on the chain proves nothing by itself.
 */
import { hash } from 'node:crypto';
import { AccountAddress, Serializer, U64 } from '@aptos-labs/ts-sdk';
import * as z from 'zod';
import { allocationsOf, chainOf, genesisDigest, type Genesis } from '@scs/protocol/governance';
import { committeeOf, genesisAt, recoveryKeysAfter } from '@scs/protocol/log';
import { contractFaults, type ContractFault, type ContractReport } from '../contract-report.ts';
import { buildDigest, KNOWN_BUILDS } from './contract-builds.ts';
import {
  ContractsMissing,
  Integer,
  readCommittee,
  readFirstMasters,
  readNode,
  readRecovery,
  readResource,
  type Committee,
  type ContractsAt,
} from './contract-state.ts';

export interface ContractsToCheck extends ContractsAt {
  readonly genesis: Genesis;
  /** The register's address. By default, a register is checked if it lies beside the contracts. */
  readonly register?: string;
}
type Passed = Partial<Record<ContractFault, boolean>>;

const IMMUTABLE = 2;
export const DEVNET_GIT_HASH = 'devnet-not-aptos';
/** Only the second edition has this module. */
const BACKING = 'backing';
const MODULES =
  'accountability committee dividends escrow genesis governance inflation merkle purse reader recovery rewards settlement staking sym treasury';

const Package = z.object({
  upgrade_policy: z.object({ policy: z.number() }),
  upgrade_number: Integer,
  modules: z.array(z.object({ name: z.string() }).transform(({ name }) => name)),
});
type Package = z.infer<typeof Package>;
const readPackages = async (at: ContractsAt): Promise<readonly Package[]> =>
  (await readResource(at, 'code::PackageRegistry', z.object({ packages: z.array(Package) }), '0x1')).packages;

const Module = z.object({ bytecode: z.string() });
const readModules = async (
  { aptos, contract }: ContractsAt,
  names: readonly string[],
): Promise<Map<string, string>> => {
  const read = async (name: string) =>
    [name, (await readNode(aptos, `accounts/${contract}/module/${name}`, Module)).bytecode] as const;
  return new Map(await Promise.all(names.map(read)));
};

/** An earlier version of a package could have kept a right to mint, or planted a balance. */
const wasAlwaysImmutable = ({ upgrade_policy, upgrade_number }: Package): boolean =>
  upgrade_policy.policy === IMMUTABLE && upgrade_number === 0n;

const isKnownBuild = async (
  at: ContractsToCheck,
  name: keyof typeof KNOWN_BUILDS,
  { modules }: Package,
): Promise<boolean> => {
  const { aptos, contract, register = contract } = at;
  const code = await readModules({ aptos, contract: name === 'order' ? register : contract }, modules);
  return KNOWN_BUILDS[name].includes(buildDigest([...code.values()], contract, register));
};

/** Returns each module's bytes in the package that has `module`, or undefined if none has it. */
export const readPackageCode = async (
  at: ContractsAt,
  module: string,
): Promise<ReadonlyMap<string, string> | undefined> => {
  const found = (await readPackages(at)).find(({ modules }) => modules.includes(module));
  return found && readModules(at, found.modules);
};

const hasSameHolders = async (at: ContractsAt, genesis: Genesis): Promise<boolean> => {
  const allocations = allocationsOf(genesis);
  const expected = new Serializer();
  expected.serializeVector(allocations.map(({ address }) => AccountAddress.from(address)));
  expected.serializeVector(allocations.map(({ amount }) => new U64(amount)));
  expected.serializeU64(chainOf(genesis).treasuryReserve);
  const { digest } = await readResource(at, 'genesis::Allocations', z.object({ digest: z.string() }));
  return digest === `0x${hash('sha3-256', expected.toUint8Array())}`;
};

/** Either the genesis file is old, or stolen keys have appointed these masters. */
const isLaterThanFile = ({ generation }: Committee, genesis: Genesis): boolean =>
  generation > committeeOf(genesis).generation;

const compareTerms = async (at: ContractsAt, genesis: Genesis, committee: Committee): Promise<Passed> => {
  const [recovery, escrows, stakes, schedule] = await Promise.all([
    readRecovery(at),
    readResource(at, 'escrow::Escrows', z.object({ delay_seconds: Integer, window_seconds: Integer })),
    readResource(at, 'staking::Stakes', z.object({ unbond_seconds: Integer })),
    readResource(at, 'inflation::Schedule', z.object({ genesis_supply: Integer })),
  ]);
  const { escrowDelaySeconds: delay, escrowWindowSeconds, treasuryReserve } = chainOf(genesis);
  const mastersIn = (generation: bigint): string => committeeOf(genesisAt(genesis, generation)).keys.join();
  return {
    genesis:
      committee.genesis === genesisDigest(genesis) && committee.simulated === (genesis.enclave.kind === 'simulated'),
    committee:
      (await readFirstMasters(at, committee)).join() === mastersIn(0n) &&
      (isLaterThanFile(committee, genesis) || committee.keys.join() === mastersIn(committee.generation)),
    recoveryKeys: recovery.keys.join() === recoveryKeysAfter(genesis, recovery.rotations).join(),
    delays:
      escrows.delay_seconds === delay &&
      escrows.window_seconds === escrowWindowSeconds &&
      stakes.unbond_seconds === 2n * delay &&
      recovery.delay_seconds === 3n * delay,
    supply:
      schedule.genesis_supply === allocationsOf(genesis).reduce((sum, { amount }) => sum + amount, treasuryReserve) &&
      (recovery.edition === 1 || (await hasSameHolders(at, genesis))),
  };
};

/** Throws ContractsMissing, ZodError or the SDK's errors if the check can't be made. */
export const checkPublishedContracts = async (at: ContractsToCheck): Promise<ContractReport> => {
  const { aptos, contract, genesis, register = contract } = at;
  const packages = await readPackages(at);
  const besideRegister = register === contract ? packages : await readPackages({ aptos, contract: register });
  const scs = packages.find(({ modules }) => modules.includes('committee'));
  const order = besideRegister.find(({ modules }) => modules.includes('order'));
  if (!scs || (!order && at.register)) throw new ContractsMissing('The contracts or their register are not published.');

  const node = await readNode(aptos, '', z.object({ git_hash: z.string().nullish() }));
  const isCodeCompared = node.git_hash === DEVNET_GIT_HASH;
  // Even without a build, no module may lie in another package, which could be upgradable.
  const code = isCodeCompared
    ? (await isKnownBuild(at, 'scs', scs)) && (!order || (await isKnownBuild(at, 'order', order)))
    : scs.modules
        .filter((name) => name !== BACKING)
        .toSorted()
        .join(' ') === MODULES;
  const committee = code && (await readCommittee(at));
  const passed: Passed = {
    upgrades: wasAlwaysImmutable(scs) && (!order || wasAlwaysImmutable(order)),
    code,
    ...(committee && (await compareTerms(at, genesis, committee))),
  };
  const faults = contractFaults.filter((fault) => passed[fault] === false);
  return {
    edition: scs.modules.includes(BACKING) ? 2 : 1,
    faults,
    isCodeCompared,
    ...(committee && isLaterThanFile(committee, genesis) && { uncheckedGeneration: committee.generation }),
  };
};

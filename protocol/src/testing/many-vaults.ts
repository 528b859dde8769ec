/** A group of many enterprises with a Vault each, and a task that asks them all. For tests. */
import { reportData, type Attestation, type EnclaveIdentity } from '../attestation/attestation.ts';
import type { Command, VaultOffer } from '../log/commands.ts';
import type { Genesis } from '../governance/genesis.ts';
import { aGenesis, MEASUREMENT } from './genesis.ts';
import { onHardware } from './enclaves/hardware.ts';
import { actorKey } from './keys.ts';
import { attestSnp, testChip } from './enclaves/snp-certificates.ts';
import { anOffer, answerCommand, registerCommand, releaseCommand, sliceReadyCommand } from './statements.ts';
import { aTask, type TaskBuilder } from './task.ts';
import { attestTdx, PPID, TDX_ROOT } from './enclaves/tdx.ts';
import { World } from './world.ts';

export const shopNames = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `shop-${String(i).padStart(4, '0')}`);

/** Lets each domain take this many Vaults. */
export const withPlaces = (genesis: Genesis, overlapBound: number): Genesis => ({
  ...genesis,
  catalogue: {
    ...genesis.catalogue,
    domains: genesis.catalogue.domains.map((domain) => ({ ...domain, overlapBound })),
  },
});
/** Adds enterprises like the first, and a place in each domain for each. */
export const withShops = (genesis: Genesis, count: number): Genesis => {
  const model = genesis.actors[0]!;
  const shops = shopNames(count).map((namespace) => {
    const { address, publicKey } = actorKey(namespace);
    return { ...model, address, publicKey, name: namespace, enterprise: { ...model.enterprise!, namespace } };
  });
  return { ...withPlaces(genesis, count), actors: [...genesis.actors, ...shops] };
};

type EnclaveKind = Attestation['kind'];
const onKind = (kind: Exclude<EnclaveKind, 'simulated'>) => {
  if (kind === 'tdx')
    return { genesis: onHardware([TDX_ROOT], [PPID]), attest: (of: EnclaveIdentity) => attestTdx(reportData(of)) };
  const chip = testChip('c1'.repeat(64), 1n);
  return {
    genesis: onHardware([chip.root], [chip.chipId]),
    attest: (of: EnclaveIdentity) => attestSnp(chip, of, MEASUREMENT),
  };
};

interface Options extends Partial<Pick<Genesis, 'protocolVersion'> & Pick<VaultOffer, 'domains'>> {
  /** Reports and quotes of hardware are real ones, under a root of the tests. */
  readonly kind?: EnclaveKind;
}
export const aWorldOfEnterprises = (
  count: number,
  { kind = 'simulated', domains, ...version }: Options = {},
): World => {
  const hardware = kind === 'simulated' ? undefined : onKind(kind);
  const { protocolVersion } = aGenesis(version);
  const world = new World(withShops({ ...(hardware?.genesis ?? aGenesis()), protocolVersion }, count));
  // ECDSA signs differently each time, and an enclave shows one report throughout.
  const made: Record<string, Attestation> = {};
  if (hardware)
    Object.assign(world, { attest: (of: EnclaveIdentity) => (made[reportData(of)] ??= hardware.attest(of)) });
  world.block(
    ...shopNames(count).map((shop) => registerCommand(world, anOffer(`${shop}/shoppers`, domains && { domains }))),
  );
  world.fund('roastery', '10000');
  world.observe();
  return world;
};

/** A task that a thousand Vaults have the budget for. */
export const aWideTask = (): TaskBuilder => aTask().asking().epsilon('0.02').maxFee('2000');

/** So many releases on TDX nearly fill a proposer's block. */
const COMMANDS_A_BLOCK = 150;
/** Decides one command for each Vault, in as few blocks as masters would. */
export const forEachVault = (world: World, vaults: readonly string[], commandOf: (vault: string) => Command): void => {
  for (let from = 0; from < vaults.length; from += COMMANDS_A_BLOCK)
    world.block(...vaults.slice(from, from + COMMANDS_A_BLOCK).map(commandOf));
  world.followUp();
};

/** All Vaults answer, attest and release. */
export const releaseAll = (world: World, uid: string): void => {
  const vaults = world.vaultsIn(uid, 'asked');
  forEachVault(world, vaults, (vault) => answerCommand(world, world.task(uid), vault, world.sequence(vault)));
  forEachVault(world, vaults, (vault) => sliceReadyCommand(world, world.task(uid), vault));
  forEachVault(world, vaults, (vault) => releaseCommand(world, world.task(uid), vault, world.sequence(vault)));
};

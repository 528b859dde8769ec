/** A group whose Vaults may share their noise (rule B9). For tests. */
import type { Genesis } from '../../governance/genesis.ts';
import type { Policy } from '../../governance/policy.ts';
import type { VaultOffer } from '../../log/commands.ts';
import { aCatalogueOfNumbers, aGenesis, aPolicy } from '../genesis.ts';
import { actorKey } from '../keys.ts';
import { anOffer, registerCommand } from '../statements.ts';
import { World } from '../world.ts';

export const aPolicyWith = (privacy: Partial<Policy['privacy']>): Policy => ({
  ...aPolicy(),
  privacy: { ...aPolicy().privacy, ...privacy },
});

/** The names of the Vaults of enterprises that have so many each, such as `shop-0/v1`. */
export const vaultsOfShops = (counts: readonly number[]): string[] =>
  counts.flatMap((count, shop) => Array.from({ length: count }, (_, i) => `shop-${shop}/v${i}`));

/**
 * Registers the Vaults, which allow shared noise unless `changed` says otherwise. The domain has a
 * thousand places, and `shop-0` may ask too.
 */
export const aWorldOfShops = (
  vaults: readonly string[],
  privacy: Partial<Policy['privacy']>,
  changed: (offer: VaultOffer) => VaultOffer = (offer) => offer,
  genesisChanges: (genesis: Genesis) => Partial<Genesis> = () => ({}),
): World => {
  const { actors } = aGenesis();
  const shops = [...new Set(vaults.map((vault) => vault.split('/')[0]!))].map((name) => {
    const { address, publicKey } = actorKey(name);
    const enterprise = { ...actors[0]!.enterprise!, namespace: name, contributesCompute: false };
    return { ...actors[0]!, address, publicKey, name, kubernetesUsers: [name], enterprise };
  });
  const catalogue = aCatalogueOfNumbers();
  const domains = catalogue.domains.map((domain) => ({ ...domain, overlapBound: 1000 }));
  const genesis = aGenesis({
    actors: [...actors, ...shops],
    catalogue: { ...catalogue, domains },
    policy: aPolicyWith(privacy),
  });
  const world = new World({ ...genesis, ...genesisChanges(genesis) });
  const askers = ['roastery', 'shop-0'];
  const offered: Partial<VaultOffer> = {
    domains: [{ name: 'retail.purchase', usages: ['marketing', 'training'], classes: ['query', 'compute', 'train'] }],
    actors: askers.map((name) => actorKey(name).address),
    sharedNoise: { minimumColluding: 0 },
  };
  world.block(...vaults.map((vault) => registerCommand(world, changed(anOffer(vault, offered)))));
  for (const name of askers) world.fund(name, '100000');
  world.observe();
  return world;
};

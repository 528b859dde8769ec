/** A group in which alder is a brand, and birch and cedar are retailers that match with it. */
import type { Genesis } from '../governance/genesis.ts';
import type { VaultOffer } from '../log/commands.ts';
import type { Matching } from '../resources/matching.ts';
import { aGenesis, enterprises, vaultNames } from './genesis.ts';
import { actorKey } from './keys.ts';
import { BRAND, EMAIL, joinCatalogue, overlapPlan } from './sql/sql-join.ts';
import { DOMAIN } from './sql/sql.ts';
import { anOffer, registerCommand } from './statements.ts';
import { aTask, type TaskBuilder } from './task.ts';
import { World } from './world.ts';

export const [ALDER, BIRCH, CEDAR] = vaultNames as readonly [string, string, string];
const domainOf = (vault: string): string => (vault === ALDER ? BRAND : DOMAIN);

export const matchingOf = (changes: Partial<Matching> = {}): Matching => ({
  identifiers: [EMAIL],
  partners: [...vaultNames],
  hosts: [...enterprises],
  ...changes,
});

/** Registers the Vault's next offer. */
export const offer = (world: World, vault: string, changes: Partial<VaultOffer> = { matching: matchingOf() }): void => {
  const next = anOffer(vault, {
    domains: [{ name: domainOf(vault), usages: ['marketing'], classes: ['query'] }],
    actors: ['roastery', 'alder'].map((name) => actorKey(name).address),
    revision: (world.state.get('vault', vault)?.revision ?? -1) + 1,
    journal: world.state.get('journal', vault) ?? anOffer(vault).journal,
    ...changes,
  });
  world.block(registerCommand(world, next));
};

export const joiningWorld = (changes: Partial<Genesis> = {}, vaults: readonly string[] = vaultNames): World => {
  const world = new World(aGenesis({ catalogue: joinCatalogue(), ...changes }));
  for (const vault of vaults) offer(world, vault);
  for (const actor of ['roastery', ...enterprises]) world.fund(actor, '100');
  world.observe();
  return world;
};

export const aJoin = (vaults: readonly string[] = vaultNames, plan = overlapPlan()): TaskBuilder =>
  aTask().join(
    plan,
    vaults.map((vault) => ({ vault, domain: domainOf(vault) })),
  );

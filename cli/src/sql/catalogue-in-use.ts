/**
 * The catalogue for commands that only read it. With a whole catalogue in --catalogue, they need no
 * genesis and no cluster.
 */
import type { Policy } from '@scs/protocol/governance';
import type { Table } from '@scs/protocol/sql';
import { askCluster, connect, findGenesis, isOffline, rulesInForce, type RulesInForce } from '@scs/client/cluster';
import { keysIfGiven } from '@scs/client/core';
import { domainObject, shownTable, withOwnColumns, type ShownTable } from '@scs/client/sql';
import { catalogueOption } from '../genesis/catalogue-file.ts';
import type { Invocation } from '../shell/command.ts';

interface CatalogueInUse extends Pick<RulesInForce, 'catalogue' | 'isCurrent' | 'hasCluster'> {
  /** It is absent where the catalogue came from a file. */
  readonly policy?: Policy;
}

/** Returns the catalogue of --catalogue, or else the rules in force. Throws ScsError. */
export const catalogueInUse = async (invocation: Invocation<'catalogue'>): Promise<CatalogueInUse> => {
  const inForce = async () =>
    rulesInForce(invocation, (await findGenesis(invocation, () => connect(invocation))).genesis);
  const catalogue = await catalogueOption(invocation, async () => (await inForce()).catalogue);
  return catalogue ? { catalogue, isCurrent: true } : inForce();
};

export const withVaults = async (invocation: Invocation, table: Table, inUse: CatalogueInUse): Promise<ShownTable> => {
  const asks = inUse.policy !== undefined && !isOffline(invocation);
  const places = asks ? await askCluster(invocation, inUse, (kube) => kube.vaultSlots(domainObject(table))) : undefined;
  const shown = shownTable(table, places, inUse);
  return withOwnColumns(shown, places, keysIfGiven(invocation), invocation.now(), inUse.policy);
};

/**
 * The catalogue for commands that only read it. With a whole catalogue in --catalogue, they need no
 * genesis and no cluster.
 */
import type { Policy } from '@scs/protocol/governance';
import type { Table } from '@scs/protocol/sql';
import { askCluster, connect, findGenesis, isOffline, rulesInForce, type RulesInForce } from '@scs/client/cluster';
import { keysIfGiven, ScsError } from '@scs/client/core';
import { domainObject, shownTable, withOwnColumns, type ShownTable } from '@scs/client/sql';
import { catalogueOption } from '../genesis/catalogue-file.ts';
import type { Invocation } from '../shell/command.ts';

interface CatalogueInUse extends Pick<RulesInForce, 'catalogue' | 'isCurrent' | 'hasCluster'> {
  /** It is absent where the catalogue came from a file. */
  readonly policy?: Policy;
}

/** Returns the rules in force in the user's group. Throws ScsError. */
export const rulesOfGroup = async (invocation: Invocation): Promise<RulesInForce> =>
  rulesInForce(invocation, (await findGenesis(invocation, () => connect(invocation))).genesis);

const adviseTableFile = (cause: unknown): never => {
  if (!(cause instanceof ScsError) || !['KubeconfigMissing', 'GenesisMissing'].includes(cause.code)) throw cause;
  throw cause.reword(`${cause.message} Without a group, give a table file with --catalogue FILE.`);
};

/** Returns the catalogue of --catalogue, or else the rules in force. Throws ScsError. */
export const catalogueInUse = async (invocation: Invocation<'catalogue'>): Promise<CatalogueInUse> => {
  const catalogue = await catalogueOption(invocation, async () => (await rulesOfGroup(invocation)).catalogue);
  return catalogue ? { catalogue, isCurrent: true } : rulesOfGroup(invocation).catch(adviseTableFile);
};

export const withVaults = async (invocation: Invocation, table: Table, inUse: CatalogueInUse): Promise<ShownTable> => {
  const asks = inUse.policy !== undefined && !isOffline(invocation);
  const places = asks ? await askCluster(invocation, inUse, (kube) => kube.vaultSlots(domainObject(table))) : undefined;
  const shown = shownTable(table, places, inUse);
  return withOwnColumns(shown, places, keysIfGiven(invocation), invocation.now(), inUse.policy);
};

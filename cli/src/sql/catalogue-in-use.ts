/**
 * The catalogue for commands that only read it. With a whole catalogue in --catalogue, they need no
 * genesis and no cluster.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Policy } from '@scs/protocol/governance';
import type { Table } from '@scs/protocol/sql';
import { connect, findGenesis, isOffline, rulesInForce, tryCluster } from '@scs/client/cluster';
import { domainObject, shownTable, type ShownTable } from '@scs/client/sql';
import { catalogueOption } from '../genesis/catalogue-file.ts';
import type { Invocation } from '../shell/command.ts';

/** The policy is absent where the catalogue came from a file. Throws ScsError. */
export const catalogueInUse = async (invocation: Invocation): Promise<{ catalogue: Catalogue; policy?: Policy }> => {
  const inForce = async () =>
    rulesInForce(invocation, (await findGenesis(invocation, () => connect(invocation))).genesis);
  const catalogue = await catalogueOption(invocation, async () => (await inForce()).catalogue);
  return catalogue ? { catalogue } : inForce();
};

export const withVaults = async (
  invocation: Invocation,
  table: Table,
  policy: Policy | undefined,
): Promise<ShownTable> => {
  const asks = policy !== undefined && !isOffline(invocation);
  return shownTable(
    table,
    asks ? await tryCluster(invocation, (kube) => kube.vaultSlots(domainObject(table))) : undefined,
    policy,
  );
};

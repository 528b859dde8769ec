/** `account` shows all SYM balances of one key or address (rules K2, K8). */
import { hasClusterOption, tryCluster } from '@scs/client/cluster';
import { UsageError } from '@scs/client/core';
import { lockedBy, lockedText, type LockedFees } from '@scs/client/tasks';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { accountLines, readAccount, type AccountOutput } from '../../money/account-view.ts';
import { MONEY_OPTIONS, openLedger, openMoney } from '../../money/money.ts';
import { printerOf } from '../../shell/output.ts';

const onChain = async (invocation: Invocation<'wallet-secret' | 'contract'>): Promise<AccountOutput> => {
  const [address] = invocation.positionals;
  if (address === undefined) {
    const { ledger, wallet } = await openMoney(invocation);
    return readAccount(ledger, wallet.address);
  }
  if (!/^0x[0-9a-f]{64}$/.test(address)) throw new UsageError(`${address} is not an address: 0x and 64 hex digits.`);
  return readAccount((await openLedger(invocation)).ledger, address);
};

export const account = defineCommand({
  usage: 'kubectl symphony account [ADDRESS]',
  about: `Without ADDRESS the wallet's own. Looking needs no secret key. The chain does not know what tasks have locked of the escrow:
that is added up from the tasks of one namespace, where -n, --context, --kubeconfig or $KUBECONFIG names a cluster.`,
  options: MONEY_OPTIONS,
  arguments: 1,
  run: async (invocation) => {
    const print = printerOf<AccountOutput & { locked: LockedFees | undefined }>(invocation, (output) =>
      accountLines(output, lockedText(output.locked)),
    );
    const balances = await onChain(invocation);
    const locked = hasClusterOption(invocation)
      ? await tryCluster(invocation, async (kube) =>
          lockedBy(await kube.tasks(kube.namespace), balances.account, kube.namespace),
        )
      : undefined;
    print({ ...balances, locked });
  },
});

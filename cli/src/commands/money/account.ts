/** `account` shows all SYM balances of one key or address (rules K2, K8). */
import { hasClusterOption, tryCluster } from '@scs/client/cluster';
import { lockedBy, lockedText, type LockedFees } from '@scs/client/tasks';
import { defineCommand } from '../../shell/command.ts';
import { accountLines, readAccount, type AccountOutput } from '../../money/account-view.ts';
import { MONEY_OPTIONS, openAccount } from '../../money/money.ts';
import { printerOf } from '../../shell/output.ts';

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
    const { ledger, address } = await openAccount(invocation);
    const balances = await readAccount(ledger, address);
    const locked = hasClusterOption(invocation)
      ? await tryCluster(invocation, async (kube) =>
          lockedBy(await kube.tasks(kube.namespace), balances.account, kube.namespace),
        )
      : undefined;
    print({ ...balances, locked });
  },
});

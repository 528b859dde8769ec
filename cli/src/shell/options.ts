/** Options that several commands share. */
import { UsageError } from '@scs/client/core';
import type { Invocation } from './command.ts';

export { keysIfGiven, keysOf } from '@scs/client/core';
export { formatOf } from './output-format.ts';

export const KUBE_HELP = `  -n, --namespace NS    namespace of the task (default: the context's)
  --context NAME        kubeconfig context
  --kubeconfig FILE     kubeconfig file`;
export const VAULT_HELP = KUBE_HELP.replace('the task', 'the Vault');

export const GENESIS_HELP = `  --genesis FILE        genesis file (or $SCS_GENESIS). Without it the cluster's ConfigMap scs-genesis is believed.
  --system-namespace NS namespace of the masters (default: scs)`;

/** Reads `--port`, where 0 stands for any free one. Throws UsageError. */
export const portOf = (invocation: Invocation): number => {
  const port = Number(invocation.text('port') ?? 0);
  if (port === 0 || (Number.isInteger(port) && port >= 1024 && port <= 65_535)) return port;
  throw new UsageError('--port takes 1024 to 65535.');
};

/** Options that several commands share. */
import { UsageError } from '@scs/client/core';
import type { Invocation, CommandOptions } from './command.ts';

export { keysIfGiven, keysOf } from '@scs/client/core';
export { formatOf } from './output-format.ts';

export const clusterOptions = { kubeconfig: { type: 'string' }, context: { type: 'string' } } as const;
/** Options of every command that talks to a cluster. */
export const kubeOptions = {
  ...clusterOptions,
  namespace: { type: 'string', short: 'n' },
} as const satisfies CommandOptions;
export const KUBE_HELP = `  -n, --namespace NS    namespace of the task (default: the context's)
  --context NAME        kubeconfig context
  --kubeconfig FILE     kubeconfig file`;

export const genesisOptions = {
  genesis: { type: 'string' },
  'system-namespace': { type: 'string', default: 'scs' },
} as const satisfies CommandOptions;
export const GENESIS_HELP = `  --genesis FILE        genesis file (or $SCS_GENESIS). Without it the cluster's ConfigMap scs-genesis is believed.
  --system-namespace NS namespace of the masters (default: scs)`;

export const keysOptions = { keys: { type: 'string' } } as const satisfies CommandOptions;

/** Reads `--port`, where 0 stands for any free one. Throws UsageError. */
export const portOf = (invocation: Invocation): number => {
  const port = Number(invocation.required('port'));
  if (port === 0 || (Number.isInteger(port) && port >= 1024 && port <= 65_535)) return port;
  throw new UsageError('--port takes 1024 to 65535.');
};

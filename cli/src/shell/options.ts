/** Options that several commands share. */
import { UsageError } from '@scs/client/core';
import type { Invocation, Options } from './command.ts';

export { keysIfGiven, keysOf } from '@scs/client/core';
export { formatOf } from './output-format.ts';

export const KUBE_OPTIONS = {
  namespace: { short: 'n', value: 'NS', help: "namespace of the task (default: the context's)" },
  context: { value: 'NAME', help: 'kubeconfig context' },
  kubeconfig: { value: 'FILE', help: 'kubeconfig file' },
} satisfies Options;
export const VAULT_OPTIONS = {
  ...KUBE_OPTIONS,
  namespace: { ...KUBE_OPTIONS.namespace, help: "namespace of the Vault (default: the context's)" },
} satisfies Options;

export const GENESIS_OPTIONS = {
  genesis: {
    value: 'FILE',
    help: 'genesis file (or $SCS_GENESIS; default: the ConfigMap scs-genesis, which you must trust)',
  },
  'system-namespace': { value: 'NS', default: 'scs', help: 'namespace of the masters (default: scs)' },
} satisfies Options;

/** Reads `--port`, where 0 stands for any free one. Throws UsageError. */
export const portOf = (invocation: Invocation<'port'>): number => {
  const port = Number(invocation.text('port') ?? 0);
  if (port === 0 || (Number.isInteger(port) && port >= 1024 && port <= 65_535)) return port;
  throw new UsageError('--port takes 1024 to 65535.');
};

/** `keygen secrets` prints a key folder as Secret manifests for kubectl apply. */
import { printYaml, UsageError } from '@scs/client/core';
import { defineCommand } from '../../shell/command.ts';
import { secretsOf } from '../../keys/secrets.ts';

export const keygenSecrets = defineCommand({
  usage: 'kubectl symphony keygen secrets FOLDER -n NAMESPACE | kubectl apply --server-side -f -',
  about: `FOLDER is a master's or an agent's.
The output holds private keys: pipe it, don't store it.
Without --server-side, kubectl would copy the keys into an annotation.`,
  options: {
    namespace: { short: 'n', value: 'NS', help: 'namespace of the Secrets' },
  },
  arguments: 1,
  run: async (invocation) => {
    const [folder] = invocation.positionals;
    if (!folder) throw new UsageError('Which folder? kubectl symphony keygen secrets FOLDER -n NAMESPACE.');
    const secrets = await secretsOf(folder, invocation.required('namespace'));
    for (const secret of secrets) invocation.out(`---\n${printYaml(secret)}`);
  },
});

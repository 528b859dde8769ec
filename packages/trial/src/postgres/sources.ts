/** Says what a Vault's owner must do beside copying the sources into the manifest. */
import type { PostgresSource } from '@scs/protocol/resources';
import { isLocalHost } from './address.ts';

export const sourceAdvice = ({ host, secret, sslMode }: PostgresSource): string[] => [
  "The Vault needs a role that only reads. Save its password in a file `password`, and run in the Vault's namespace:",
  `  kubectl create secret generic ${secret} --from-literal=username=ROLE --from-file=password${sslMode === 'verify-ca' ? ' --from-file=ca.crt' : ''}`,
  `  kubectl label secret ${secret} scp.symphony.foundation/source=true`,
  ...(sslMode === 'verify-full'
    ? ["If the server's certificate has a private authority, add --from-file=ca.crt."]
    : []),
  ...(sslMode === 'require'
    ? ["With sslMode: require, the Vault checks the server's certificate only if you add --from-file=ca.crt."]
    : []),
  ...(sslMode === 'disable' ? ['With sslMode: disable, the rows travel unencrypted.'] : []),
  ...(isLocalHost(host) ? [`Replace the host ${host} by one that the Vault's pod can reach.`] : []),
  'A Vault has only the settings above: no client certificate, revocation list, require_auth or limit on TLS versions.',
  'Without a schedule, the Vault reads a source only when it starts or the source changes.',
];

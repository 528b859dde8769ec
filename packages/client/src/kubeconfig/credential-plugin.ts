/**
 * Runs a kubeconfig's credential plugin as kubectl does (Kubernetes, "client-go credential
 * plugins"). The plugin shares the terminal, so that it can show a device code or ask a password.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { isatty } from 'node:tty';
import { parseJsonAs } from '@scs/protocol/core';
import * as z from 'zod';
import { ScsError } from '../errors.ts';
import { describeCause } from '../kube-errors.ts';
import type { ClusterEntry, UserEntry } from './kubeconfig-file.ts';

type Exec = NonNullable<UserEntry['exec']>;
const Credential = z
  .object({
    token: z.string(),
    clientCertificateData: z.string(),
    clientKeyData: z.string(),
    expirationTimestamp: z.string().nullable(),
  })
  .partial()
  .refine(({ token, clientCertificateData }) => token ?? clientCertificateData);
export type Credential = z.infer<typeof Credential>;

const clusterInfo = ({ extensions, 'certificate-authority': file, ...cluster }: ClusterEntry) => ({
  ...cluster,
  ...(file && { 'certificate-authority-data': readFileSync(file, 'base64') }),
  config: extensions.find(({ name }) => name === 'client.authentication.k8s.io/exec')?.extension,
});

const run = async (exec: Exec, cluster: ClusterEntry): Promise<Credential> => {
  const failure = (problem: string) =>
    new ScsError('CredentialPluginFailed', `The kubeconfig's credential plugin ${exec.command} ${problem}`);
  const interactive = exec.interactiveMode !== 'Never' && isatty(0);
  if (exec.interactiveMode === 'Always' && !interactive)
    throw failure('needs a terminal on standard input. Give files by their names, and not through a pipe.');
  const spec = { interactive, ...(exec.provideClusterInfo && { cluster: clusterInfo(cluster) }) };
  const child = spawn(exec.command, exec.args, {
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    env: {
      ...process.env,
      ...Object.fromEntries(exec.env.map(({ name, value = '' }) => [name, value])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ kind: 'ExecCredential', apiVersion: exec.apiVersion, spec }),
    },
  });
  // A command that ends without the cluster must not leave a prompt behind.
  const stop = (): void => void child.kill();
  process.once('exit', stop);
  const [output] = await Promise.all([text(child.stdout), once(child, 'close')])
    .catch((cause: unknown) => {
      throw failure(`can't be started: ${describeCause(cause)}. ${exec.installHint ?? 'Install it.'}`.trim());
    })
    .finally(() => process.off('exit', stop));
  if (child.exitCode !== 0)
    throw failure(`ended with ${child.signalCode ?? `exit code ${child.exitCode}`}. It says why on standard error.`);
  // The parser's message would quote the output, which may hold a token.
  const credential = parseJsonAs(z.object({ status: Credential }), output)?.status;
  if (!credential) throw failure('printed no ExecCredential with a token or a certificate.');
  return credential;
};

/** All clients of a process share this, so that a command asks the user once. */
const credentials = new Map<string, { readonly credential: Promise<Credential>; expiresAt: number }>();
const keyOf = (exec: Exec, cluster: ClusterEntry): string => JSON.stringify([exec, cluster]);

/**
 * Returns the cached credential. Runs the plugin if none is cached or it has expired. Throws
 * ScsError.
 */
export const credentialOf = (exec: Exec, cluster: ClusterEntry): Promise<Credential> => {
  const known = credentials.get(keyOf(exec, cluster));
  if (known && Date.now() < known.expiresAt) return known.credential;
  const entry = { credential: run(exec, cluster), expiresAt: Infinity };
  credentials.set(keyOf(exec, cluster), entry);
  entry.credential.then(
    ({ expirationTimestamp }) => (entry.expiresAt = expirationTimestamp ? Date.parse(expirationTimestamp) : Infinity),
    () => (entry.expiresAt = 0),
  );
  return entry.credential;
};

export const forgetCredential = (exec: Exec, cluster: ClusterEntry): void =>
  void credentials.delete(keyOf(exec, cluster));

/**
 * Runs the Vault's own command in its pod, through the kubectl that runs this plugin
 * (docs/design/clients.md, "Tools for owners and subjects").
 */
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { relayedError, ScsError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';
import { forwardedArguments, startProgram } from '../shell/programs.ts';
import { unknownUsageIn } from './legacy/unknown-usage.ts';

export interface VaultCall {
  readonly vault: string;
  readonly args: readonly string[];
  readonly input?: AsyncIterable<Uint8Array> | undefined;
  /** Consumes the Vault's output to its end. */
  readonly read: (output: Readable) => Promise<void>;
}

/** Captures the Vault's `Code: message`, which stands before kubectl's line on the exit code. */
const VAULT_ERROR = /^(?!Warning:)([A-Z]\w+): (.*?)\.?\ncommand terminated with exit code \d+$/ms;
/** These are the exit codes of SIGKILL and SIGTERM. */
const KILLED = /exit code (137|143)$/;

/**
 * Turns a failed exec into an error. kubectl's standard error has the Vault's `Code: message` if
 * the command ran, and otherwise kubectl's own error.
 */
export const failureOf = (vault: string, stderr: string): ScsError => {
  const [, code, message] = VAULT_ERROR.exec(stderr) ?? [];
  const unknownUsage = message && unknownUsageIn(message);
  if (unknownUsage)
    return new ScsError('VaultTooOld', `Vault ${vault} is older than this plugin: ${unknownUsage}. Upgrade its chart.`);
  if (code !== undefined) return relayedError(code, `Vault ${vault}: ${message}.`);
  if (KILLED.test(stderr.trim()))
    return new ScsError(
      'VaultStopped',
      `Vault ${vault} was stopped before the command was done; see kubectl describe pod vault-${vault}-0. Run the same command again; an import is stored whole or not at all, and never twice.`,
    );
  const lastLine = stderr.trim().split('\n').at(-1);
  if (stderr.includes('(NotFound)'))
    return new ScsError(
      'NotFound',
      `No Vault ${vault} runs in this namespace. kubectl get vaults -n NAMESPACE lists those that do.`,
    );
  if (/forbidden/i.test(stderr))
    return new ScsError(
      'Forbidden',
      `This needs the rights to get pods and to create pods/exec in the Vault's namespace. ${lastLine}`,
    );
  return new ScsError(
    'VaultUnreachable',
    `Vault ${vault} did not answer; see kubectl describe vault ${vault}. kubectl says: ${lastLine}`,
  );
};

const execArguments = (invocation: Invocation, { vault, args, input }: VaultCall): string[] => {
  const stdin = input ? ['--stdin'] : [];
  const cluster = forwardedArguments(invocation, ['kubeconfig', 'context', 'namespace']);
  const command = ['/usr/local/bin/node', '/app/main.mjs', ...args];
  return ['exec', ...stdin, ...cluster, `vault-${vault}-0`, '--container=vault', '--', ...command];
};

/** Throws ScsError, with the Vault's own code where the Vault refused. */
export const execInVault = async (invocation: Invocation, call: VaultCall): Promise<void> => {
  const { vault, input, read } = call;
  const child = startProgram(invocation, 'kubectl', execArguments(invocation, call));
  const ended = once(child, 'close').catch(() => {
    throw invocation.signal.aborted
      ? new ScsError('Interrupted', 'Interrupted. The Vault finishes what it has begun.')
      : new ScsError('KubectlMissing', 'This command runs kubectl, which is not on the PATH.');
  });
  // A Vault that rejects the input stops reading, and its error says more than the broken pipe.
  void pipeline(input ?? [], child.stdin).catch(() => undefined);
  // A connection that breaks ends the output in the middle of its JSON, and kubectl may know why.
  // So this error is returned, and thrown only if kubectl reports none.
  const reading = read(child.stdout).catch((error: unknown) => {
    if (!(error instanceof SyntaxError)) throw error;
    child.stdout.resume();
    return new ScsError('VaultUnreachable', `The answer of Vault ${vault} was cut short. Run the command again.`);
  });
  const [stderr, cutShortError] = await Promise.all([text(child.stderr), reading, ended]);
  if (child.exitCode !== 0) throw failureOf(vault, stderr);
  if (cutShortError) throw cutShortError;
};

/** Runs a command in the Vault, and returns its output. Throws ScsError. */
export const printedBy = async (invocation: Invocation, vault: string, args: readonly string[]): Promise<string> => {
  let printed = '';
  await execInVault(invocation, { vault, args, read: async (output) => void (printed = await text(output)) });
  return printed;
};

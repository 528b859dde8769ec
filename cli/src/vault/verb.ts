/**
 * Defines commands such as `vault backup`. Each runs a verb, which is a subcommand of the Vault's
 * own program, in the Vault's pod.
 */
import { createInterface } from 'node:readline';
import { UsageError } from '@scs/client/core';
import { withHelp, type CliCommand, type Invocation, type InvocationOf, type Options } from '../shell/command.ts';
import { VAULT_OPTIONS } from '../shell/options.ts';
import { execInVault, type VaultCall } from './exec.ts';
import { concatInputs, type VaultCommandInput } from './input.ts';

/** A Vault in which a verb can be run. */
export interface Reached {
  readonly name: string;
  /**
   * Runs the verb with the options given. Prints the Vault's lines as they come, unless `read`
   * takes them.
   */
  readonly call: (inputs?: readonly VaultCommandInput[], read?: VaultCall['read']) => Promise<void>;
  /** Runs the verb, and returns the Vault's lines. */
  readonly lines: () => Promise<readonly string[]>;
}
interface Verb<O> {
  readonly verb: string;
  /** The arguments after NAME, for each form of the command. */
  readonly usage?: readonly string[];
  readonly about: string;
  readonly options?: O;
  readonly run: (invocation: InvocationOf<NoInfer<O>>, vault: Reached) => Promise<void>;
}

/** Options that the plugin reads itself. The others go to the Vault as they are. */
const PLUGIN_OPTIONS = new Set(['file', 'mapping', 'subject', 'output', 'yes']);

export const vaultName = (word: string | undefined): string => {
  const name = word?.replace(/^vaults?\//, '');
  if (!name) throw new UsageError('Which Vault? Give its NAME, as kubectl get vaults -n NAMESPACE lists it.');
  if (!/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name))
    throw new UsageError(`${name} is not a Vault's name. Give NAME -n NAMESPACE.`);
  return name;
};

export const eachLine =
  (take: (line: string) => void): VaultCall['read'] =>
  async (input) => {
    for await (const line of createInterface({ input })) take(line);
  };

const reach = (invocation: Invocation, args: readonly string[]): Reached => {
  const name = vaultName(invocation.positionals[0]);
  const call: Reached['call'] = (inputs = [], read = eachLine(invocation.out)) =>
    execInVault(invocation, {
      vault: name,
      args: [...args, ...inputs.flatMap((part) => part.args)],
      input: inputs.length > 0 ? concatInputs(inputs) : undefined,
      read,
    });
  const lines: Reached['lines'] = async () => {
    const collected: string[] = [];
    const keep = eachLine((line) => collected.push(line));
    await call([], keep);
    return collected;
  };
  return { name, call, lines };
};

export const vaultCommand = <O extends Options = Record<never, never>>({
  verb,
  usage = [''],
  about,
  options,
  run,
}: Verb<O>): CliCommand => {
  const forwarded = Object.keys(options ?? {}).filter((name) => !PLUGIN_OPTIONS.has(name));
  return withHelp({
    usage: usage.map((form) => `kubectl symphony vault ${verb} NAME -n NAMESPACE ${form}`.trimEnd()).join('\n'),
    about,
    options: { ...options, ...VAULT_OPTIONS },
    arguments: 1,
    run: (invocation) => {
      const args = forwarded.flatMap((name) => {
        const value = invocation.text(name);
        if (value !== undefined) return `--${name}=${value}`;
        return invocation.flag(name) ? `--${name}` : [];
      });
      return run(invocation, reach(invocation, [verb, ...args]));
    },
  });
};

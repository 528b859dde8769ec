/**
 * `vault accept-key` lets a submitter's new key take the place of its old one (rule C5).
 *
 * Each key is a `Member` of its own. The `successor` of a replaced key is the next key's address.
 */
import * as z from 'zod';
import { GROUP, VaultSpec, VaultStatus, type KeyChange } from '@scs/protocol/resources';
import { ScsError } from '@scs/client/core';
import { formerAddressesOf, type Member } from '../../governance/members.ts';
import { missingKeyChanges, servedKeys } from '../../joining/new-key.ts';
import { defineCommand } from '../../shell/command.ts';
import { GENESIS_OPTIONS, VAULT_OPTIONS } from '../../shell/options.ts';
import { forwardedArguments, kubectl } from '../../shell/programs.ts';
import { membersBesideVault } from '../../vault/log/read-log.ts';
import { vaultName } from '../../vault/verb.ts';

const VaultObject = z.object({
  metadata: z.object({ resourceVersion: z.string() }),
  spec: VaultSpec.pick({ actors: true, rules: true, keyChanges: true }),
  status: VaultStatus.pick({ actors: true }).optional(),
});

type VaultObject = z.infer<typeof VaultObject>;

/** Returns the current key of each submitter who has changed its key. */
const membersWithNewKeys = (members: readonly Member[]): Member[] => {
  const successors = new Set(members.map(({ successor }) => successor));
  return members.filter(({ address, successor }) => successors.has(address) && !successor);
};

/** Whether the Vault lets this member ask, by its current key or an earlier one. */
const isServed = (vault: VaultObject, member: Member, members: readonly Member[]): boolean => {
  const served = servedKeys(vault).map(({ address }) => address);
  return [member.address, ...formerAddressesOf(member, members)].some((address) => served.includes(address));
};

const waitingKeyLines = (name: string, vault: VaultObject, members: readonly Member[]): string[] => {
  const waiting = membersWithNewKeys(members).filter(
    (one) => isServed(vault, one, members) && missingKeyChanges(vault, one, members).length > 0,
  );
  if (waiting.length === 0) return [`The masters' cluster shows no new key that waits for Vault ${name}.`];
  return waiting.map((one) => `${one.name} has a new key. Ask for its address, and run this with ${one.name}=ADDRESS.`);
};

/**
 * Finds a submitter by `name`, which may also be an earlier address. Throws ScsError unless its new
 * key has the address that the owner typed.
 */
const confirmedMember = (name: string, address: string | undefined, members: readonly Member[]): Member => {
  const member = membersWithNewKeys(members).find(
    (one) => one.name === name || formerAddressesOf(one, members).includes(name),
  );
  if (!member)
    throw new ScsError(
      'ActorUnknown',
      `The masters' cluster shows no new key of ${name}. The operator must admit it first.`,
    );
  if (member.address === address?.toLowerCase()) return member;
  const problem = address ? 'The masters show another address' : 'The address is missing';
  throw new ScsError(
    'WrongKey',
    `${problem}, so nothing was changed. Ask ${name} for its new address, and give ${name}=ADDRESS.`,
  );
};

const keyChangesYaml = (keyChanges: readonly KeyChange[]): string =>
  ['  keyChanges:', ...keyChanges.map(({ from, to }) => `    - from: "${from}"\n      to: "${to}"`)].join('\n');

export const vaultAcceptKey = defineCommand({
  usage: 'kubectl symphony vault accept-key NAME -n NAMESPACE [SUBMITTER=ADDRESS] [--print]',
  about: `The new key takes over the old one's permission, rule, quotas and approvals, and also its spent share, incidents and
suspension. Get the address from the analyst in person or by telephone. Without it, this lists whose new keys wait.`,
  options: {
    print: { help: 'only print spec.keyChanges for your manifest, and change nothing' },
    ...GENESIS_OPTIONS,
    ...VAULT_OPTIONS,
  },
  arguments: 2,
  run: async (invocation) => {
    const { out, positionals } = invocation;
    const onlyPrints = invocation.flag('print');
    // With --print, standard output carries only the YAML.
    const say = onlyPrints ? invocation.err : out;
    const name = vaultName(positionals[0]);
    const members = await membersBesideVault(invocation);
    const vaultArguments = [`vaults.${GROUP}`, name, ...forwardedArguments(invocation, ['namespace'])];
    const vault = VaultObject.parse(JSON.parse(await kubectl(invocation, ['get', ...vaultArguments, '--output=json'])));
    if (positionals[1] === undefined) {
      for (const line of waitingKeyLines(name, vault, members)) say(line);
      return;
    }

    const [submitter = '', address] = positionals[1].split('=');
    const member = confirmedMember(submitter, address, members);
    const added = missingKeyChanges(vault, member, members, submitter);
    if (added.length === 0 && !onlyPrints) return out(`Vault ${name} has accepted this key already.`);
    const keyChanges = [...(vault.spec.keyChanges ?? []), ...added];
    if (onlyPrints)
      say("This has accepted nothing. Put these lines into the spec of the Vault's manifest, and apply that.");
    else {
      const patch = JSON.stringify({ metadata: vault.metadata, spec: { keyChanges } });
      await kubectl(invocation, ['patch', ...vaultArguments, '--type=merge', `--patch=${patch}`]);
      out(
        `Vault ${name} restarts with the new key of ${member.name}. If you keep its manifest in a file, add this to spec:`,
      );
    }
    out(keyChangesYaml(keyChanges));
    if (!isServed(vault, member, members)) say(`To let ${member.name} ask, also list it in spec.actors or spec.rules.`);
  },
});

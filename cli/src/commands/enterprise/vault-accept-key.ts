/** `vault accept-key` lets a submitter's new key take the place of its old one (rule C5). */
import * as z from 'zod';
import { GROUP, VaultSpec, VaultStatus } from '@scs/protocol/resources';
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

/** Returns `member` if its new key has the address that the owner typed. Throws ScsError. */
const confirmedMember = (name: string, address: string | undefined, member: Member | undefined): Member => {
  if (!member)
    throw new ScsError(
      'ActorUnknown',
      `The masters' cluster shows no new key of ${name}. The operator must admit it first.`,
    );
  if (member.address === address?.toLowerCase()) return member;
  throw new ScsError(
    'WrongKey',
    `${address ? 'The masters show another address' : 'The address is missing'}, so nothing was changed. Ask ${name} for its new address, and give ${name}=ADDRESS.`,
  );
};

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
    const say = onlyPrints ? invocation.err : out;
    const name = vaultName(positionals[0]);
    const members = await membersBesideVault(invocation);
    const vaultArguments = [`vaults.${GROUP}`, name, ...forwardedArguments(invocation, ['namespace'])];
    const vault = VaultObject.parse(JSON.parse(await kubectl(invocation, ['get', ...vaultArguments, '--output=json'])));
    const served = servedKeys(vault).map(({ address }) => address);
    const successors = new Set(members.map(({ successor }) => successor));
    // The current key of each submitter who has changed its key.
    const renewed = members.filter(({ address, successor }) => successors.has(address) && !successor);
    const isServed = (member: Member): boolean =>
      [member.address, ...formerAddressesOf(member, members)].some((address) => served.includes(address));
    if (positionals[1] === undefined) {
      const waiting = renewed.filter((one) => isServed(one) && missingKeyChanges(vault, one, members).length > 0);
      for (const one of waiting)
        say(`${one.name} has a new key. Ask for its address, and run this with ${one.name}=ADDRESS.`);
      if (waiting.length === 0) say(`The masters' cluster shows no new key that waits for Vault ${name}.`);
      return;
    }
    const [given = '', address] = positionals[1].split('=');
    const namedMember = renewed.find((one) => one.name === given || formerAddressesOf(one, members).includes(given));
    const member = confirmedMember(given, address, namedMember);
    const added = missingKeyChanges(vault, member, members, given);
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
    out(['  keyChanges:', ...keyChanges.map(({ from, to }) => `    - from: "${from}"\n      to: "${to}"`)].join('\n'));
    if (!isServed(member)) say(`To let ${member.name} ask, also list it in spec.actors or spec.rules.`);
  },
});

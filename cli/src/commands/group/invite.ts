/**
 * `invite` writes a new member's invitation. The operator's next step is `admit` (rules N3, N4).
 */
import { existsSync } from 'node:fs';
import { DAY_MS } from '@scs/protocol/core';
import { Registration } from '@scs/protocol/governance';
import { decodeGenesisFile } from '@scs/protocol/log';
import { parseWithSchema, readSeed, ScsError, UsageError } from '@scs/client/core';
import { OPERATOR_OPTIONS, operatorsGroup, writePrivate, type GroupFolder } from '../../founding/group-folder.ts';
import { grantAccess, MEMBERS_NAMESPACE } from '../../joining/access.ts';
import { installedGenesis, Invitation, invitationDigest, invitationText } from '../../joining/invitation.ts';
import { actorCalled } from '../../joining/objects.ts';
import { namespaceReaders, ownNamespace } from '../../joining/task-namespaces.ts';
import { apiServerOf, homeOf, mastersOf, tryInvitation } from '../../joining/way-in.ts';
import { simulatedChip } from '../../keys/generate.ts';
import { defineCommand, type Invocation } from '../../shell/command.ts';

const daysOf = ({ required }: Invocation<'days'>): number | 'unlimited' => {
  const days = required('days');
  if (days === 'unlimited') return days;
  if (/^[1-9]\d{0,3}$/.test(days)) return Number(days);
  throw new UsageError('--days takes 1 to 9999, or unlimited.');
};

const namesOf = ({ positionals, text }: Invocation<'out'>): string[] => {
  const names = [...new Set(positionals)];
  if (names.length === 0 || names.some((name) => !Registration.shape.name.safeParse(name).success))
    throw new UsageError("Give the member's name: at most 63 lowercase letters, digits and dashes.");
  if (names.length > 1 && text('out') !== undefined)
    throw new UsageError('Each member needs its own file. Leave out --out, or invite one at a time.');
  if (names.length > 1 && text('namespace') !== undefined)
    throw new UsageError('Each member needs its own namespace. Leave out -n, or invite one at a time.');
  return names;
};

const namespaceOf = async (invocation: Invocation<never, 'submitter'>, name: string): Promise<string> => {
  const readers = await namespaceReaders(invocation);
  if (invocation.flag('submitter')) return ownNamespace(invocation, readers, name, invocation.text('namespace'));
  const namespace = invocation.text('namespace') ?? name;
  if ([...readers.keys(), invocation.required('system-namespace'), MEMBERS_NAMESPACE].includes(namespace))
    throw new UsageError(`The group itself uses namespace ${namespace}. Give the enterprise another by -n.`);
  return namespace;
};

/** Refuses a member's name, unless --renew replaces the access of that member in the same role. */
const checkNameIsFree = async (
  invocation: Invocation<never, 'renew'>,
  name: string,
  role: Invitation['role'],
): Promise<void> => {
  const nameHolder = (await actorCalled(invocation, name))?.spec;
  if (!nameHolder) return;
  if (invocation.flag('renew') && nameHolder.role === role) return;
  const flags = nameHolder.role === 'submitter' ? '--renew --submitter' : '--renew';
  throw new ScsError(
    'NameTaken',
    `The name ${name} belongs to ${nameHolder.role} ${nameHolder.address}. Choose another. To replace that member's access, give ${flags}.`,
  );
};

/** Says when the member's access ends, and warns if the cluster did not grant the wanted days. */
const reportAccessEnd = ({ out, err, now }: Invocation, accessEnds: string, days: number | 'unlimited'): void => {
  out(`Its access to this cluster ends at ${accessEnds}. To extend that, invite it with --renew.`);
  const grantedDays = Math.round((Date.parse(accessEnds) - now().getTime()) / DAY_MS);
  if (grantedDays !== days)
    err(`Warning: this cluster grants no token for ${days} days. Invite again with --days unlimited.`);
};

const newChip = async (folder: GroupFolder): Promise<string> => {
  const root = folder.at('keys', 'simulated-root');
  if (existsSync(root)) return simulatedChip(await readSeed(root, 'root.key'));
  throw new ScsError(
    'KeysMissing',
    `${root} is missing, which certifies an enterprise's simulated enclaves. Let the operator who has it invite enterprises.`,
  );
};

/** The part of an invitation that can be checked before any access is granted. */
const InvitationTerms = Invitation.omit({ token: true, expires: true });

export const invite = defineCommand({
  usage: 'kubectl symphony group invite NAME... [--submitter]',
  about: `Gives each new member an account in the masters' cluster, and writes its file for "join --invitation". The file is a secret,
and works until the member joins, for at most three days. Another invitation of that name ends it.`,
  options: {
    submitter: { help: 'the member asks questions (default: it is an enterprise, and keeps data)' },
    namespace: {
      short: 'n',
      value: 'NS',
      help: "the enterprise's namespace, or that of the submitter's Tasks (default: NAME, or a free one)",
    },
    days: {
      value: 'NUMBER',
      default: '365',
      help: "how long the member can reach the masters' cluster, or unlimited (default: 365)",
    },
    renew: { help: 'the member exists, and its access to the cluster is replaced: the old token ends at once' },
    server: {
      value: 'URL',
      help: 'where the member reaches the API server (default: under publicDomain, or where you do)',
    },
    'server-ca': {
      value: 'FILE',
      help: "the authority of that server's certificate (default: your kubeconfig's, or a public one)",
    },
    masters: {
      value: 'ADDRESSES',
      help: 'where an enterprise reaches the three masters (default: as their chart exposes them)',
    },
    'chain-url': { value: 'URL', help: 'a chain node for the member, which needs none in a pilot' },
    out: { value: 'FILE', help: 'where to write (default: NAME.invitation)' },
    ...OPERATOR_OPTIONS,
  },
  arguments: Infinity,
  run: async (invocation) => {
    const role = invocation.flag('submitter') ? 'submitter' : 'enterprise';
    const names = namesOf(invocation);
    const days = daysOf(invocation);
    const { folder, genesis } = await operatorsGroup(invocation);
    const genesisFile = await installedGenesis(invocation, genesis);
    const [masterFolder] = await folder.masterKeys(decodeGenesisFile(genesisFile));
    const masterSeed = await readSeed(masterFolder!, 'durable.key');
    for (const name of names) await checkNameIsFree(invocation, name, role);

    const chainUrl = invocation.text('chain-url');
    const needsChip = role === 'enterprise' && genesis.enclave.kind === 'simulated';
    const { cluster, isReached } = await apiServerOf(invocation);
    const home = await homeOf(invocation);
    for (const name of names) {
      const fields = {
        name,
        role,
        namespace: await namespaceOf(invocation, name),
        systemNamespace: invocation.required('system-namespace'),
        masters: role === 'enterprise' ? await mastersOf(invocation) : [],
        ...(home !== undefined && { home }),
        ...(chainUrl && { chainUrl }),
        cluster,
        ...(needsChip && { chip: await newChip(folder) }),
        genesis: Buffer.from(genesisFile).toString(),
      };
      const terms = parseWithSchema(InvitationTerms, fields, 'The invitation', 'InvitationInvalid');

      const access = await grantAccess(invocation, terms, days);
      const invitation = { ...terms, ...access };
      if (isReached) await tryInvitation(invocation, invitation);
      const file = invocation.text('out') ?? `${name}.invitation`;
      await writePrivate(file, invitationText(invitation, genesis, masterSeed));

      invocation.out(`${file} invites ${role} ${name} until ${access.expires}. Hand it over privately.
Tell ${name} this digest in another way: ${invitationDigest(decodeGenesisFile(genesisFile))}`);
      if (access.accessEnds !== undefined) reportAccessEnd(invocation, access.accessEnds, days);
    }
  },
});

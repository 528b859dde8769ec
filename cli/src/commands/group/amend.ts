/**
 * `amend` changes an actor's users and homes, and proposes to change its chips (rules N5, N11, A2).
 *
 * An actor is a member of the group. Its users may submit its Tasks, and its chips are the
 * processors on which its enclaves may run.
 */
import { cloudAsChip } from '@scs/protocol/attestation';
import { signStatement } from '@scs/protocol/core';
import { Amendment, ChipList, genesisDigest, isListedUser } from '@scs/protocol/governance';
import { decodeRecord, type Records } from '@scs/protocol/log';
import { checkCertified } from '@scs/client/cluster';
import { parseWithSchema, ScsError, UsageError } from '@scs/client/core';
import { ensureProposal } from '../../governance/objects.ts';
import { proposalLines } from '../../governance/view.ts';
import { currentUserName, declareRegistration, readActorStanding } from '../../joining/objects.ts';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { chipOf, CLUSTER_OPTIONS, masterNumberOf, signerOf, type Signer } from './joining.ts';

type Actor = Records['actor'];
const VALIDITY_MS = 30 * 60_000;

/**
 * Reads the signer's actor record, and checks that two masters have certified it. An amendment
 * signs the whole new list, so a single master must not be able to slip an entry into the old list.
 */
const certifiedActor = async (invocation: Invocation, { address, name, genesis }: Signer): Promise<Actor> => {
  const proof = (await readActorStanding(invocation, address))?.proof;
  if (proof?.key !== `actor/${address}`)
    throw new ScsError('ActorUnknown', `The masters show no actor with the key of ${name}. See kubectl get actors.`);
  await checkCertified(invocation, genesis, [proof], `actor ${name}`);
  return decodeRecord('actor', proof.value);
};

/**
 * Returns the edited list, or undefined if nothing changes. Throws for the removal of an entry that
 * is not listed, because a typing error must not look like a success.
 */
const edited = <T extends string | number>(listed: readonly T[], added: readonly T[], removed: readonly T[]) => {
  const unknown = removed.find((entry) => !listed.includes(entry));
  if (unknown !== undefined)
    throw new UsageError(`${unknown} is not listed, so nothing was changed. Listed: ${listed.join(', ') || 'none'}.`);
  if (removed.length === 0 && added.every((entry) => listed.includes(entry))) return undefined;
  return [...new Set([...listed, ...added])].filter((entry) => !removed.includes(entry));
};

/** Returns the actor's new homes, or undefined if they don't change. */
const editedHomes = async (
  invocation: Invocation<'add-home' | 'remove-home'>,
  actor: Actor,
): Promise<number[] | undefined> => {
  const added = invocation.texts('add-home').map(masterNumberOf);
  const removed = invocation.texts('remove-home').map(masterNumberOf);
  if (added.length + removed.length === 0) return undefined;
  const listed = actor.homes ?? (await readActorStanding(invocation, actor.address))?.homes;
  if (!listed) throw new UsageError('The masters of this group share one cluster, so there is no other home.');
  const homes = edited(listed, added, removed);
  if (homes?.length === 0) throw new UsageError('That is your last home. Name another with --add-home.');
  return homes;
};

const amendUsers = async (
  invocation: Invocation<'remove-user' | 'add-user'>,
  { seed, genesis }: Signer,
  actor: Actor,
  users: string[],
  homes: number[] | undefined,
) => {
  const stillAllowed = invocation.texts('remove-user').find((user) => isListedUser(users, user));
  if (stillAllowed) invocation.err(`Warning: an entry that ends in * still lets ${stillAllowed} submit.`);
  const statement = {
    actor: actor.address,
    number: (actor.signed?.number ?? 0) + 1,
    expiry: invocation.now().getTime() + VALIDITY_MS,
    kubernetesUsers: users,
    ...(homes && { homes }),
    // A removed user may have kept the key. After a removal, the masters therefore demand the name
    // of the user who sends the amendment.
    ...(actor.removedUsers && { presenter: await currentUserName(invocation) }),
  };
  const amend = parseWithSchema(Amendment, statement, 'the amendment', 'RegistrationInvalid');
  const signature = signStatement(seed, 'actor.amend', genesisDigest(genesis), amend);
  await declareRegistration(invocation, actor.address, { amend, signature });
  if (invocation.texts('add-user').length > 0)
    invocation.out("Ask the operator to give a new user the role scs-submitter, and a place in the chart's readers.");
  if (invocation.texts('remove-user').length > 0)
    invocation.out("Have the removed user's roles unbound too: with them and this key, it can still open results.");
};

const proposeChips = async (invocation: Invocation, { seed, genesis }: Signer, actor: Actor, chips: string[]) => {
  const number = (actor.signedChips?.number ?? 0) + 1;
  const list = parseWithSchema(ChipList, { number, chips }, 'the amendment', 'RegistrationInvalid');
  const signature = signStatement(seed, 'enterprise.chips', genesisDigest(genesis), list);
  const change = { kind: 'chips', enterprise: actor.address, signedChips: { ...list, signature } } as const;
  const name = `chips-${signature.slice(0, 8)}`;
  return ensureProposal(invocation, { name, reason: `${actor.name} changes its machines.`, change });
};

export const amend = defineCommand({
  usage: 'kubectl symphony group amend [--add-user NAME] [--remove-user NAME] [--add-chip ID] [--remove-chip ID]',
  about: `Users and homes change at once. Chips change at the end of the epoch in which two masters vote yes.
Each of these flags repeats. Without them, the command shows today's users, homes and chips.`,
  options: {
    keys: { value: 'FOLDER', help: 'key folder of a submitter or an enterprise (or $SCS_KEYS)' },
    'add-user': {
      value: 'NAME',
      help: 'a Kubernetes user who may present its Tasks. A name that ends in /* or :*\nmatches any ending, such as arn:aws:sts::ACCOUNT:assumed-role/ROLE/* on EKS',
    },
    'remove-user': { value: 'NAME', help: 'a user who may no longer present them' },
    'add-home': { value: 'N', help: 'in a group with homes: a master in whose cluster this key shall work too' },
    'remove-home': { value: 'N', help: 'a master in whose cluster it shall no longer work' },
    'add-chip': { value: 'ID', help: "a chip on which its enclaves run, in hex, or cloud:NAME for a provider's VLEK" },
    'remove-chip': { value: 'ID', help: 'a chip on which they no longer run' },
    ...CLUSTER_OPTIONS,
  },
  run: async (invocation) => {
    const chipsOf = (flag: 'add-chip' | 'remove-chip'): string[] =>
      invocation
        .texts(flag)
        .map((id) => (id.startsWith('cloud:') ? cloudAsChip(id.slice('cloud:'.length)) : chipOf(id)));
    const signer = await signerOf(invocation, 'submitter', 'enterprise');
    const actor = await certifiedActor(invocation, signer);
    const listedChips = actor.enterprise?.chips ?? [];
    const users = edited(actor.kubernetesUsers, invocation.texts('add-user'), invocation.texts('remove-user'));
    const chips = edited(listedChips, chipsOf('add-chip'), chipsOf('remove-chip'));
    if (chips && !actor.enterprise)
      throw new UsageError(`Only an enterprise has chips, and ${actor.name} is a submitter.`);
    const homes = await editedHomes(invocation, actor);
    if (users ?? homes) await amendUsers(invocation, signer, actor, users ?? actor.kubernetesUsers, homes);
    invocation.out(`Tasks of ${actor.name} may come from ${(users ?? actor.kubernetesUsers).join(', ') || 'nobody'}.`);
    const chosen = (await readActorStanding(invocation, actor.address))?.homes;
    if (chosen) invocation.out(`Its key works in the cluster of master ${chosen.join(' or ')}.`);
    if (chips) invocation.out(`\n${proposalLines(await proposeChips(invocation, signer, actor, chips)).join('\n')}`);
    else for (const chip of listedChips) invocation.out(`chip ${chip}`);
  },
});

/** `admit` and `dismiss` vote on a change of the members, with the keys at hand (rules N3, N4). */
import { addressOf } from '@scs/protocol/core';
import type { Proposal } from '@scs/protocol/governance';
import { ScsError, UsageError } from '@scs/client/core';
import { OPERATOR_OPTIONS } from '../../founding/group-folder.ts';
import { openProposal } from '../../governance/objects.ts';
import { endAccess } from '../../joining/access.ts';
import { acceptKeyCommand } from '../../joining/new-key.ts';
import { actorCalled, waitForActor, type Actor } from '../../joining/objects.ts';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { confirm, confirmLoss } from '../../shell/confirm.ts';
import { enactor, findPending, type PendingProposal } from './enact.ts';

type Application = PendingProposal & { readonly name: string; readonly address: string };

/**
 * Returns a submitter's application for a new key, or undefined if there is nothing to admit.
 * Anybody can propose a key for any submitter, so the operator must name the address.
 */
const keyApplication = async (
  invocation: Invocation,
  { spec, status }: Actor,
  address: string | undefined,
): Promise<Application | undefined> => {
  const name = spec.displayName;
  const pending = await findPending(
    invocation,
    (change) =>
      change.kind === 'submitterKey' &&
      change.submitter === spec.address &&
      (address === undefined || addressOf(change.publicKey) === address),
  );
  if (pending && address) return { ...pending, name, address };
  if (pending)
    invocation.err(
      `Warning: a new key of ${name} waits. To admit it, ask ${name} for its address, and give ${name}=ADDRESS.`,
    );
  if (status?.state === 'active' && (address ?? spec.address) === spec.address) return undefined;
  throw new ScsError(
    'ActorUnknown',
    `Nobody was admitted. ${name} must ask for a new key with --new-key of join or register, and tell you the address that this prints.`,
  );
};

/** Returns the pending application of `name`, or undefined if it is a member already. */
const applicationOf = async (
  invocation: Invocation,
  name: string,
  address: string | undefined,
): Promise<Application | undefined> => {
  const actor = await actorCalled(invocation, name);
  if (actor?.spec.role === 'submitter') return keyApplication(invocation, actor, address);
  if (actor && address !== undefined && address !== actor.spec.address)
    throw new ScsError(
      'NameTaken',
      `The name ${name} belongs to ${actor.spec.address}, so nobody was admitted. Check the address with your applicant. If it is another, invite the applicant under another name.`,
    );
  if (actor?.status?.state === 'active') return undefined;
  const pending = await findPending(
    invocation,
    (change) =>
      change.kind === 'admit' &&
      change.enterprise === actor?.spec.address &&
      // An actor numbers its signed statements, and the proposal must name the latest.
      change.application === actor.status?.statements,
  );
  if (!actor || !pending)
    throw new ScsError(
      'ActorUnknown',
      `${name} has no open application, so nobody was admitted. It must run kubectl symphony join first. If it applied in another operator's cluster, that operator votes first. If that cluster is lost, invite it here with --renew, and have it join again with the same folder.`,
    );
  return { ...pending, name, address: actor.spec.address };
};

/** An argument NAME or NAME=ADDRESS. */
interface Applicant {
  readonly name: string;
  readonly address: string | undefined;
}

const parseApplicant = (argument: string): Applicant => {
  const [name = '', address] = argument.split('=');
  return { name, address: address?.toLowerCase() };
};

/** Finds and shows the applications, and has the operator confirm addresses that were not given. */
const reviewApplications = async (invocation: Invocation, applicants: readonly Applicant[]): Promise<Application[]> => {
  const { out } = invocation;
  const found = await Promise.all(
    applicants.map(async ({ name, address }) => ({
      application: await applicationOf(invocation, name, address),
      isAddressGiven: address !== undefined,
    })),
  );
  // A name that was given twice is admitted once.
  const byName = new Map<string, Application>();
  for (const { application } of found) if (application) byName.set(application.name, application);

  for (const { difference } of byName.values()) out(difference.join('\n  '));
  if (found.some(({ application, isAddressGiven }) => application && !isAddressGiven))
    await confirm(invocation, 'Are these the addresses that the applicants told you?', 'Nobody was admitted.');
  return [...byName.values()];
};

/** Waits until each new key is active, and each replaced key names its successor. */
const waitUntilAdmitted = async (invocation: Invocation, applications: readonly Application[]): Promise<void> => {
  for (const { address } of applications)
    await waitForActor(invocation, address, 'close the epoch', ({ state }) => state === 'active');
  for (const { change } of applications.map(({ proposal }) => proposal))
    if (change.kind === 'submitterKey')
      await waitForActor(invocation, change.submitter, 'show the old key', ({ successor }) => successor !== undefined);
};

export const admit = defineCommand({
  usage: 'kubectl symphony group admit NAME[=ADDRESS]...',
  about: `Votes for these enterprises and for closing the epoch, so that they are members at once. Other accepted
proposals then apply too. If you have only one master's key, a second operator runs the command after you.

Any invited member can apply under a name that is still free. At a terminal, you confirm the addresses. A script must give them.
A submitter's new key is admitted only with its address.`,
  options: OPERATOR_OPTIONS,
  arguments: Infinity,
  run: async (invocation) => {
    const { out } = invocation;
    const applicants = invocation.positionals.map(parseApplicant);
    if (applicants.length === 0)
      throw new UsageError('Whom? Give the names; kubectl symphony group proposals lists who has applied.');
    const unnamed = applicants.find(({ address }) => address === undefined)?.name;
    if (unnamed !== undefined && !invocation.ask)
      throw new UsageError(
        `There is no terminal at which to compare the addresses. Ask ${unnamed} for its own, and give ${unnamed}=ADDRESS.`,
      );
    const enact = await enactor(invocation);
    const applications = await reviewApplications(invocation, applicants);
    const open = applications.filter(({ isOpen }) => isOpen).map(({ proposal }) => proposal);
    const command = `admit ${applications.map(({ name, address }) => `${name}=${address}`).join(' ')}`;
    if (applications.length > 0 && !(await enact(open, command))) return;
    await waitUntilAdmitted(invocation, applications);

    for (const name of new Set(applicants.map((applicant) => applicant.name))) out(`${name} is a member.`);
    for (const { name, proposal } of applications)
      if (proposal.change.kind === 'submitterKey')
        out(`Each owner gets the address from ${name}, and runs: ${acceptKeyCommand(name, 'ADDRESS')}`);
  },
});

/** Returns the proposal that still needs votes. An interrupted run may have left one. */
const openDismissal = async (invocation: Invocation, { spec }: Actor): Promise<Proposal[]> => {
  const pending = await findPending(
    invocation,
    (change) => change.kind === 'dismiss' && change.enterprise === spec.address,
  );
  if (pending) return pending.isOpen ? [pending.proposal] : [];
  const proposal: Proposal = {
    name: `dismiss-${invocation.now().getTime()}`,
    reason: `The operator dismisses ${spec.displayName}.`,
    change: { kind: 'dismiss', enterprise: spec.address },
  };
  await openProposal(invocation, proposal);
  return [proposal];
};

export const dismiss = defineCommand({
  usage: 'kubectl symphony group dismiss SUBMITTER [--yes]',
  about: `Deletes the account of its invitation, and votes for its dismissal and for closing the epoch. Other accepted proposals then
apply too. Its key never starts a Task again. If you have only one master's key, a second operator runs the command after you.
For an enterprise, use "group propose --dismiss".`,
  options: { yes: { help: 'do not ask' }, ...OPERATOR_OPTIONS },
  arguments: 1,
  run: async (invocation) => {
    const [name] = invocation.positionals;
    if (!name) throw new UsageError("Whom? Give the submitter's name; kubectl get actors lists them.");
    const enact = await enactor(invocation);
    const actor = await actorCalled(invocation, name);
    if (actor?.spec.role !== 'submitter')
      throw new ScsError(
        'ActorUnknown',
        `No submitter is called ${name}. For an enterprise, use group propose --dismiss ADDRESS.`,
      );
    const { address } = actor.spec;
    await confirmLoss(
      invocation,
      'A dismissed key never comes back',
      `Dismiss ${name} (${address})?`,
      'Nobody was dismissed.',
    );
    await endAccess(invocation, name);
    invocation.out(
      `No invitation's token of ${name} works any more in this cluster. Remove any roles that you bound for it yourself.`,
    );
    const hasLeft = actor.status?.state === 'left';
    if (!hasLeft && !(await enact(await openDismissal(invocation, actor), `dismiss ${name}`))) return;
    await waitForActor(invocation, address, 'close the epoch', ({ state }) => state === 'left');
    invocation.out(`${name} is dismissed. Tell the owners to block it too, which also stops its running Tasks.`);
  },
});

/** An actor amends its users and homes by its signature, and its chips by vote (rules N5, A2). */
import { verifyStatement } from '../../core/statements.ts';
import { areChipsSignedBy, isListedUser, type ChipsChange } from '../../governance/membership.ts';
import type { Records } from '../../log/state.ts';
import { fault, type Rule } from '../common/context.ts';
import type { ProposalKindRules } from '../governance/proposal-kind.ts';
import { endedKeyProblem, isEndedSubmitter, numberFault, sharedChipLines } from './joining.ts';

/** A refused Registration is tried again when a master restarts, so it must not stay valid. */
const MAX_VALIDITY_MS = 3_600_000;

const MAX_REMOVED_USERS = 64;

type Actor = Records['actor'];

/**
 * Refuses an amendment that a removed user presents, since that user may have kept the key. The API
 * server checks that `presenter` names the real user.
 */
const presenterProblem = (
  { name, kubernetesUsers, removedUsers }: Actor,
  presenter: string | undefined,
): string | undefined => {
  if (!removedUsers) return undefined;
  if (presenter === undefined)
    return `${name} has removed a user, so an amendment must name its presenter: upgrade the plugin`;
  return isListedUser(removedUsers, presenter) && !isListedUser(kubernetesUsers, presenter)
    ? `user ${presenter} was removed from ${name}, and may not amend it: ask another holder of the key`
    : undefined;
};

/** Adds the users that are not `kept` to the actor's list of removed users. */
const withRemovals = (actor: Actor, kept: readonly string[]): Actor => {
  const removed = [...(actor.removedUsers ?? []), ...actor.kubernetesUsers].filter((user) => !kept.includes(user));
  const { removedUsers: _, ...rest } = actor;
  return { ...rest, ...(removed.length > 0 && { removedUsers: removed.slice(-MAX_REMOVED_USERS) }) };
};

export const amendUsers: Rule<'actor.amend'> = (draft, { statement, signature }, ctx) => {
  const { number, expiry, kubernetesUsers, homes, presenter } = statement;
  const actor = draft.get('actor', statement.actor);
  if (!actor) return fault('ActorUnknown', `${statement.actor} is not registered`);
  if (!verifyStatement(actor.publicKey, 'actor.amend', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `this is not signed by the key of ${actor.name}, for this group`);
  const misnumbered = numberFault(actor, number, signature);
  if (misnumbered) return misnumbered;
  if (expiry <= ctx.time || expiry > ctx.time + MAX_VALIDITY_MS)
    return fault('RegistrationInvalid', 'an amendment must expire within the next hour: check your clock');
  // A vote names the application by its number, which an amendment would raise.
  if (actor.state === 'applied')
    return fault('RegistrationInvalid', `${actor.name} is an applicant: it changes its terms by joining again`);
  const problem = isEndedSubmitter(actor) ? endedKeyProblem(actor) : presenterProblem(actor, presenter);
  if (problem !== undefined) return fault('RegistrationInvalid', problem);
  // Only an actor of the genesis has signed nothing yet. Setting `signed` would turn its agreed
  // affiliation into a mere claim (`confirmedSideOf`), so a flag records where it came from.
  const keepsAffiliation = !actor.signed && actor.affiliation !== undefined;
  draft.put('actor', actor.address, {
    ...withRemovals(actor, kubernetesUsers),
    kubernetesUsers,
    ...(homes && { homes }),
    signed: { number, signature },
    ...(keepsAffiliation && { affiliatedInGenesis: true }),
  });
  return undefined;
};

/** The rules of the proposal that changes the chips on which an enterprise may run enclaves. */
export const chipsKind: ProposalKindRules<ChipsChange> = {
  about: ({ enterprise }) => [`the chips of ${enterprise}`],
  enact: (draft, { enterprise, signedChips }, ctx) => {
    const actor = draft.get('actor', enterprise);
    if (!actor?.enterprise || actor.state === 'applied') return `${enterprise} is no enterprise that was admitted`;
    if (!areChipsSignedBy(actor.publicKey, ctx.genesisDigest, signedChips))
      return `these chips are not signed by the key of ${actor.name}, for this group`;
    const { number, chips } = signedChips;
    const next = (actor.signedChips?.number ?? 0) + 1;
    if (number !== next) return `change ${next} of the chips of ${actor.name} is next, not ${number}`;
    draft.put('actor', enterprise, { ...actor, enterprise: { ...actor.enterprise, chips }, signedChips });
    return undefined;
  },
  difference: (state, { enterprise, signedChips: { chips } }, ctx) => {
    const actor = state.must('actor', enterprise);
    const before = actor.enterprise?.chips ?? [];
    const added = chips.filter((chip) => !before.includes(chip));
    const removed = before.filter((chip) => !chips.includes(chip));
    return [
      `chips of enterprise ${actor.name} (${enterprise}): ${added.length} added, ${removed.length} removed`,
      ...added.map((chip) => `it adds ${chip}`),
      ...sharedChipLines(state, actor, added, ctx),
    ];
  },
};

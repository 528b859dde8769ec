/**
 * Applies `enterprise.leave` and the vote that dismisses an enterprise (rules N3, G3, B1;
 * docs/design/governance.md, "Membership"). A `leaving` enterprise finishes its tasks and gets no new ones. It becomes
 * `left` at the end of the first epoch in which no task needs it. Its records and its Vaults' odometers are kept.
 */
import { verifyStatement } from '../../core/statements.ts';
import type { Dismissal } from '../../governance/membership.ts';
import type { Records, VaultRecord } from '../../log/state.ts';
import { isActiveEnterprise } from './active-enterprise.ts';
import { fault, policyInForce, type Rule, type RuleContext } from '../common/context.ts';
import { domainNames, offeringIndex } from '../common/domain-index.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { stopWaitingFor } from '../execution/interrupted-rounds.ts';
import { dueBefore } from '../common/due-index.ts';
import { AGGREGATORS } from '../common/members.ts';
import { addToIndex, numberFault } from './joining.ts';
import { isTerminal } from '../common/lifecycle.ts';
import { withdrawOffer } from './register-vault.ts';

/** The index of the enterprises whose departure has begun. */
const LEAVING = 'leaving';
const STATE_ON_DEPARTURE = { applied: 'left', active: 'leaving', suspended: 'suspended' } as const;

/**
 * Starts a departure, or returns why it can't. An applicant leaves at once. A suspended enterprise
 * stays suspended, but frees its slots.
 */
const beginToLeave = (draft: Draft, actor: Records['actor']): string | undefined => {
  if (actor.state === 'left') return `${actor.name} has left already`;
  if (actor.state === 'leaving') return `${actor.name} is leaving already`;
  const state = STATE_ON_DEPARTURE[actor.state];
  draft.put('actor', actor.address, { ...actor, state });
  if (state !== 'left') addToIndex(draft, LEAVING, actor.address);
  return undefined;
};

export const leave: Rule<'enterprise.leave'> = (draft, { statement, signature }, ctx) => {
  const { enterprise, number } = statement;
  const actor = draft.get('actor', enterprise);
  if (!actor?.enterprise) return fault('ActorUnknown', `${enterprise} is no registered enterprise`);
  if (!verifyStatement(actor.publicKey, 'enterprise.leave', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `this is not signed by the key of enterprise ${actor.name}`);
  const misnumbered = numberFault(actor, number, signature);
  if (misnumbered) return misnumbered;
  const problem = beginToLeave(draft, { ...actor, signed: { number, signature } });
  return problem === undefined ? undefined : fault('EnterpriseNotActive', problem);
};

/** Enacts a `dismiss` proposal, or returns the reason why it can't. */
export const dismissEnterprise = (draft: Draft, { enterprise }: Dismissal, ctx: RuleContext): string | undefined => {
  const actor = draft.get('actor', enterprise);
  if (!actor?.enterprise) return `${enterprise} is no enterprise: kubectl get actors lists them`;
  const aggregators = draft
    .must('index', AGGREGATORS)
    .filter((address) => isActiveEnterprise(draft, address, policyInForce(ctx)));
  return aggregators.length === 1 && aggregators[0] === enterprise
    ? `${actor.name} is the last enterprise that aggregates, so no task could run; admit another first`
    : beginToLeave(draft, actor);
};

const vaultsOf = (state: ReadableState, enterprise: string): readonly VaultRecord[] => {
  const names = new Set(domainNames(state).flatMap((domain) => state.get('index', offeringIndex(domain)) ?? []));
  return [...names].map((name) => state.must('vault', name)).filter((vault) => vault.enterprise === enterprise);
};

/** Describes a dismissal to the voters. */
export const dismissalLines = (state: ReadableState, { enterprise }: Dismissal, { genesis }: RuleContext): string[] => {
  const name = state.get('actor', enterprise)?.name ?? 'unknown';
  const stakeNote = genesis.chain ? '; it keeps its stake' : '';
  return [
    `enterprise ${name} (${enterprise}) finishes its tasks and leaves${stakeNote}`,
    ...vaultsOf(state, enterprise).map(({ vault }) => `no task asks Vault ${vault} any more`),
  ];
};

/**
 * Lists the actors in tasks that are running or can be challenged. All such tasks are in the due
 * index.
 */
const busyActors = (state: ReadableState): ReadonlySet<string> => {
  const busy = new Set<string>();
  for (const entry of dueBefore(state, Infinity)) {
    if (!entry.startsWith('task/')) continue;
    const task = state.get('task', entry.slice('task/'.length));
    if (!task || isTerminal(task.state)) continue;
    const isPastChallenges = task.readyAt !== undefined;
    const isHeldForOwners = task.hold?.hasWaited;
    if (isPastChallenges || isHeldForOwners) continue;
    busy.add(task.spec.submitter);
    for (const { enterprise } of task.parts) busy.add(enterprise);
    for (const aggregator of task.aggregators ?? []) busy.add(aggregator);
  }
  return busy;
};

const finishDeparture = (draft: Draft, address: string, ctx: RuleContext): void => {
  for (const { away: _, ...offer } of vaultsOf(draft, address)) {
    withdrawOffer(draft, offer);
    draft.put('vault', offer.vault, { ...offer, removedAt: ctx.height });
    stopWaitingFor(draft, offer.vault);
  }
  const actor = draft.must('actor', address);
  if (actor.state === 'leaving') draft.put('actor', address, { ...actor, state: 'left' });
};

/** At the end of an epoch, lets each leaving enterprise go that no task needs, with its Vaults. */
export const finishDepartures = (draft: Draft, ctx: RuleContext): void => {
  const leaving = draft.get('index', LEAVING) ?? [];
  if (leaving.length === 0) return;
  const needed = busyActors(draft);
  for (const address of leaving) if (!needed.has(address)) finishDeparture(draft, address, ctx);
  const staying = leaving.filter((one) => needed.has(one));
  draft.put('index', LEAVING, staying);
};

/**
 * The public odometer of a Vault, usage and domain (rules B1, B2, B4, C5). It is an upper bound, in
 * micro-rho, on the privacy loss of any subject there. Refusals and estimates read only the
 * odometer, never a subject's own ledger.
 *
 * A Vault may hold one person in several domains, and keeps one account per usage for that person.
 * The limit therefore applies to the sum of the Vault's odometers for a usage, and a task is
 * charged only to the odometer of its own domain.
 *
 * A task first reserves its cost, and later settles what it has spent. Each actor may take only a
 * share of the limit: `byActor` counts its use, and `reservedBy` the part that is only reserved.
 */
import { domainsRead, planOfVault, type Plan } from '../../plan/plan.ts';
import { overlapOf, usages, type Policy, type Usage } from '../../governance/policy.ts';
import { confirmedSideOf, sideOf } from '../../governance/side.ts';
import type { OwnCharge } from '../../log/commands.ts';
import type { OdometerRecord, VaultRecord } from '../../log/state.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import type { ResolvedTask } from '../../task/task-stages.ts';
import { domainNames } from '../common/domain-index.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { ownReplenishments, replenishEveryIn, replenishments } from './replenishment.ts';

export interface OdometerKey {
  readonly vault: string;
  readonly usage: Usage;
  readonly domain: string;
}
const nameOf = ({ vault, usage, domain }: OdometerKey): string => `${vault}/${usage}/${domain}`;
const EMPTY: OdometerRecord = { reserved: 0n, spent: 0n, byActor: {}, epoch: 0 };

/** The part of a policy that limits a subject's privacy loss. */
export type PrivacyLimits = { readonly privacy: Pick<Policy['privacy'], 'subjectLimitMicroRho' | 'vaultsPerPerson'> };
/** Returns the limit divided by the Vaults that may hold a person, rounded down (rules B1, B5). */
export const vaultLimit = (policy: PrivacyLimits, usage: Usage, overlapBound: number): bigint =>
  (policy.privacy.subjectLimitMicroRho[usage] ?? 0n) / BigInt(overlapOf(policy, overlapBound));

/**
 * Returns the most that a subject may spend on a usage in one Vault (rules B1, C5): `vaultLimit`,
 * or the Vault's own limit if that is lower. A usage that the policy does not name has no budget.
 */
export const subjectLimit = (policy: PrivacyLimits, usage: Usage, overlapBound: number, own?: bigint): bigint => {
  const share = vaultLimit(policy, usage, overlapBound);
  return own !== undefined && own < share ? own : share;
};

/** Rounds a manifest's limit down to whole micro-rho (rule B5). */
export const wholeMicroRho = (decimal: string): bigint => BigInt(decimal.split('.')[0]!);

export interface BudgetHeadroom {
  readonly limit: bigint;
  readonly left: bigint;
}

type OwnLimit = NonNullable<VaultRecord['limits']>[number];

/** Returns the stricter limit that the Vault's enterprise has set, if any (rule C5). */
const ownLimit = (state: ReadableState, { vault, usage }: OdometerKey): OwnLimit | undefined =>
  state.get('vault', vault)?.limits?.find((own) => own.usage === usage);

type ActorUse = Pick<OdometerRecord, 'byActor' | 'reservedBy'>;

/**
 * Returns the actors' use, brought up to date. A reservation outlives a replenishment, and so it
 * counts against the next share.
 */
const currentShares = ({ byActor, reservedBy }: OdometerRecord, isReplenished: boolean): ActorUse => {
  if (!reservedBy) return { byActor: {}, reservedBy: {} };
  return { byActor: isReplenished ? reservedBy : byActor, reservedBy };
};
const addForActor = (amounts: ActorUse['byActor'], actor: string, more: bigint): ActorUse['byActor'] => ({
  ...amounts,
  [actor]: (amounts[actor] ?? 0n) + more,
});

/**
 * Brings a stored odometer up to date. A replenishment resets the spent amount and the actors'
 * shares (rules B2, B4). The masters only count replenishments, and a Vault may follow every nth.
 * So the record notes the Vault's count at its last reset (`replenished`), and the masters' count
 * at its last spending (`spentIn`).
 */
const currentOdometer = (state: ReadableState, key: OdometerKey): OdometerRecord => {
  const record = state.get('odometer', nameOf(key)) ?? EMPTY;
  const mastersCount = replenishments(state, key.usage);
  const every = ownLimit(state, key)?.replenishEvery;
  const vaultCount = ownReplenishments(mastersCount, every);
  const appliedCount = record.replenished ?? 0;
  const { epoch } = state.must('meta');
  // The budget comes back if the Vault follows a replenishment that came after its last spending.
  // `appliedCount` can't tell that once `every` has changed: after eight replenishments, following
  // every second would wait for the eighteenth.
  const isReplenished =
    record.spentIn !== undefined
      ? vaultCount > ownReplenishments(record.spentIn, every)
      : vaultCount > appliedCount && record.spentIn !== mastersCount;
  const current: OdometerRecord = {
    reserved: record.reserved,
    spent: record.spent,
    ...currentShares(record, isReplenished),
    epoch,
  };
  if (isReplenished) return { ...current, spent: 0n, replenished: vaultCount };
  return {
    ...current,
    ...(appliedCount > 0 && { replenished: appliedCount }),
    ...(record.spentIn !== undefined && { spentIn: record.spentIn }),
  };
};

/**
 * Returns what a subject may have spent or reserved since the masters' last replenishment,
 * whichever replenishments the Vault follows (rule B1).
 */
export const lossSinceReplenishment = (state: ReadableState, key: OdometerKey): bigint => {
  if (!state.get('odometer', nameOf(key))) return 0n;
  const { reserved, spent, spentIn } = currentOdometer(state, key);
  const wasAllSpentBefore = spentIn !== undefined && spentIn < replenishments(state, key.usage);
  return wasAllSpentBefore ? reserved : reserved + spent;
};

export const sumOf = (amounts: readonly bigint[]): bigint => amounts.reduce((sum, amount) => sum + amount, 0n);

const sumByActor = (records: readonly OdometerRecord[]): OdometerRecord['byActor'] => {
  const sums: Record<string, bigint> = {};
  for (const { byActor } of records)
    for (const [actor, taken] of Object.entries(byActor)) sums[actor] = (sums[actor] ?? 0n) + taken;
  return sums;
};
type VaultUsage = Omit<OdometerKey, 'domain'>;

const storedKeys = (state: ReadableState, key: VaultUsage): OdometerKey[] =>
  domainNames(state)
    .map((domain) => ({ ...key, domain }))
    .filter((one) => state.get('odometer', nameOf(one)));

/** Whether the Vault has followed a replenishment since the masters' count was `seen`, or does so with its next task. */
const isReplenishedSince = (state: ReadableState, { vault, usage }: VaultUsage, seen: number): boolean => {
  const every = replenishEveryIn(state.get('vault', vault), usage);
  return ownReplenishments(replenishments(state, usage), every) > ownReplenishments(seen, every);
};

/** Returns the amounts that count against the Vault's limit and against each actor's share. */
const countedAmounts = (
  state: ReadableState,
  key: VaultUsage,
): Pick<OdometerRecord, 'reserved' | 'spent' | 'byActor'> => {
  const records = storedKeys(state, key).map((charged) => currentOdometer(state, charged));
  const uncounted = (state.get('vault', key.vault)?.uncounted ?? []).filter(
    ({ usage, seen }) => usage === key.usage && !isReplenishedSince(state, key, seen),
  );
  return {
    reserved: sumOf(records.map(({ reserved }) => reserved)),
    spent: sumOf([...records, ...uncounted].map(({ spent }) => spent)),
    byActor: sumByActor(records),
  };
};

/**
 * Stores a Vault's registration, so that its odometers show the budget that it has itself (rule C5). The two counts part
 * when `replenishEvery` changes, because the Vault follows a replenishment only with a task. They also part when the
 * Vault brings charges of which the masters know nothing. The Vault's word can only take budget away.
 */
export const registerWithCharges = (draft: Draft, record: VaultRecord, charges: readonly OwnCharge[]): void => {
  const { vault } = record;
  // A replenishment that was due under the old setting stays.
  for (const usage of usages)
    if (replenishEveryIn(draft.get('vault', vault), usage) !== replenishEveryIn(record, usage))
      for (const key of storedKeys(draft, { vault, usage }))
        draft.put('odometer', nameOf(key), currentOdometer(draft, key));
  draft.put('vault', vault, record);
  const uncounted = charges.flatMap(({ usage, spent, seen = replenishments(draft, usage) }) => {
    const rest = spent - countedAmounts(draft, { vault, usage }).spent;
    return rest > 0n && !isReplenishedSince(draft, { vault, usage }, seen) ? [{ usage, spent: rest, seen }] : [];
  });
  if (uncounted.length > 0) draft.put('vault', vault, { ...record, uncounted });
};

export interface OdometerView {
  readonly limit: bigint;
  readonly reserved: bigint;
  readonly spent: bigint;
  /** The micro-rho that each actor has taken of this budget. `share` is the most per actor. */
  readonly byActor: Readonly<Record<string, bigint>>;
  readonly share: bigint;
  /** The Vault follows every nth replenishment of the masters (rule C5). */
  readonly replenishEvery: number;
}
/** Returns the odometer for display. It reads only public state (rule B4). */
export const odometerOf = (
  state: ReadableState,
  key: OdometerKey,
  maxMicroRho: bigint,
  policy: Policy,
): OdometerView => {
  const { reserved, spent, byActor } = countedAmounts(state, key);
  const { microRho, replenishEvery = 1 } = ownLimit(state, key) ?? {};
  const limit = microRho !== undefined && microRho < maxMicroRho ? microRho : maxMicroRho;
  const share = (limit * BigInt(policy.privacy.actorShareBasisPoints)) / 10_000n;
  return { limit, reserved, spent, byActor, share, replenishEvery };
};

/**
 * Returns the micro-rho that counts against this actor's share. An enterprise and its submitters
 * form a side with one share, or several keys together could empty a Vault. If an actor's
 * affiliation is only its own claim, the side's use counts against that actor, but not the reverse.
 */
const takenBySide = (state: ReadableState, byActor: OdometerView['byActor'], actor: string): bigint => {
  const side = sideOf(actor, state.get('actor', actor));
  let takenByAll = 0n;
  for (const [other, taken] of Object.entries(byActor)) {
    const otherSide = confirmedSideOf(other, state.get('actor', other));
    if (otherSide.some((member) => side.includes(member))) takenByAll += taken;
  }
  return takenByAll;
};

/**
 * Returns the remaining budget of the odometer or of the actor's share, whichever is less (rule
 * B4).
 */
export const headroomFor = (
  state: ReadableState,
  key: OdometerKey,
  actor: string,
  maxMicroRho: bigint,
  policy: Policy,
): BudgetHeadroom => {
  const { limit, reserved, spent, byActor, share } = odometerOf(state, key, maxMicroRho, policy);
  const ofOdometer: BudgetHeadroom = { limit, left: limit - reserved - spent };
  const ofActor: BudgetHeadroom = { limit: share, left: share - takenBySide(state, byActor, actor) };
  return ofActor.left < ofOdometer.left ? ofActor : ofOdometer;
};

/** A task's use of a Vault. */
export interface OdometerUse {
  readonly vault: string;
  readonly plan: Plan;
  /**
   * A subject's limit in each Vault. Only its presence matters here: a task from before
   * protocol version 3 lacks it, and is charged in each domain that it reads (rule S4).
   */
  readonly vaultPart?: TaskRecord['vaultPart'];
}

/** The odometers that a task is charged to in one Vault. */
const chargedKeys = ({ vault, plan, vaultPart }: OdometerUse): readonly OdometerKey[] => {
  const domains = domainsRead(planOfVault(plan, vault));
  // The task's own domain comes first.
  const charged = vaultPart === undefined ? domains : domains.slice(0, 1);
  return charged.map((domain) => ({ vault, usage: plan.usage, domain }));
};

export const useOf = ({ plan, vaultPart }: Pick<ResolvedTask, 'plan' | 'vaultPart'>, vault: string): OdometerUse => ({
  vault,
  plan,
  ...(vaultPart !== undefined && { vaultPart }),
});

/** Returns the smallest remaining budget among the odometers that the task is charged to. */
export const minHeadroom = (
  state: ReadableState,
  use: OdometerUse,
  actor: string,
  limit: bigint,
  policy: Policy,
): BudgetHeadroom =>
  chargedKeys(use)
    .map((key) => headroomFor(state, key, actor, limit, policy))
    .reduce((least, next) => (next.left < least.left ? next : least));
export const reserveOdometers = (draft: Draft, use: OdometerUse, actor: string): void => {
  const { microRho } = use.plan;
  for (const key of chargedKeys(use)) {
    const record = currentOdometer(draft, key);
    draft.put('odometer', nameOf(key), {
      ...record,
      byActor: addForActor(record.byActor, actor, microRho),
      reservedBy: addForActor(record.reservedBy ?? {}, actor, microRho),
      reserved: record.reserved + microRho,
    });
  }
};

/** The end of a reservation. */
interface Settling {
  readonly actor: string;
  readonly reserved: bigint;
  readonly spent: bigint;
}

/** Replaces the reservation in the actor's use by the amount that was spent. */
const settledShares = (record: OdometerRecord, settling: Settling): ActorUse => {
  const { actor, reserved, spent } = settling;
  // A reservation from before protocol version 5 is not in `reservedBy`, so less may be held.
  const { [actor]: held = 0n, ...heldByOthers } = record.reservedBy ?? {};
  const released = held > reserved ? reserved : held;
  const stillHeld = held - released;
  return {
    byActor: addForActor(record.byActor, actor, spent - released),
    reservedBy: stillHeld > 0n ? { ...heldByOthers, [actor]: stillHeld } : heldByOthers,
  };
};

/** Commits `spent`, and returns the rest to the odometer and to the actor's share. */
export const settleOdometers = (draft: Draft, use: OdometerUse, settling: Settling): void => {
  for (const key of chargedKeys(use)) {
    const record = currentOdometer(draft, key);
    draft.put('odometer', nameOf(key), {
      ...record,
      ...settledShares(record, settling),
      reserved: record.reserved - settling.reserved,
      spent: record.spent + settling.spent,
      ...(settling.spent > 0n && { spentIn: replenishments(draft, key.usage) }),
    });
  }
};

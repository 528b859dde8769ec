/**
 * The slots of a domain (rule B1). The overlap bound says how many Vaults may hold one person, and each gets an equal
 * share of that person's limit. A Vault may join only if, for every usage, these amounts add up to at most the limit:
 *
 * - A serving or joining Vault counts with its share, or with what it has spent if that is more,
 *   which happens after the bound was raised.
 * - A removed Vault counts with what it has spent. Its slot becomes free at the next replenishment,
 *   or at once if it has spent nothing.
 *
 * With `vaultsPerPerson` in the policy, the bound only counts places, and no share depends on it.
 */
import type { Domain } from '../../catalogue/catalogue.ts';
import { usages, type Policy, type Usage } from '../../governance/policy.ts';
import { fault, type Fault } from '../common/context.ts';
import type { ReadableState } from '../common/draft.ts';
import { lossSinceReplenishment, vaultLimit } from './odometer.ts';
import { joinedIndex, offeringIndex } from '../common/domain-index.ts';

export interface DomainSlot {
  readonly vault: string;
  /** False for a removed Vault that still holds its slot because of what it has spent. */
  readonly serves: boolean;
  /**
   * The usages with spending since the last replenishment. A removed Vault's slot becomes free once
   * all of them are replenished.
   */
  readonly lostIn: readonly Usage[];
}

const usagesSpent = (state: ReadableState, vault: string, domain: string): readonly Usage[] =>
  usages.filter((usage) => lossSinceReplenishment(state, { vault, usage, domain }) > 0n);

type Holder = Pick<DomainSlot, 'vault' | 'serves'>;

/** Lists the Vaults that hold a slot, without reading the spending of those that serve. */
const holdersIn = (state: ReadableState, domain: string): readonly Holder[] => {
  const serving = new Set(state.get('index', offeringIndex(domain)));
  return (state.get('index', joinedIndex(domain)) ?? [])
    .map((vault) => ({ vault, serves: serving.has(vault) }))
    .filter(({ vault, serves }) => serves || usagesSpent(state, vault, domain).length > 0);
};

/** Lists the domain's occupied slots, sorted by Vault. */
export const slotsIn = (state: ReadableState, domain: string): readonly DomainSlot[] =>
  holdersIn(state, domain).map((holder) => ({ ...holder, lostIn: usagesSpent(state, holder.vault, domain) }));

/** If every slot is taken, lists the usages whose spending keeps a removed Vault in its slot. */
const usagesHoldingSlots = (state: ReadableState, domain: Domain, holders: readonly Holder[]): readonly Usage[] => {
  if (holders.length < domain.overlapBound) return [];
  const removed = holders.filter(({ serves }) => !serves);
  return usages.filter((usage) => removed.some(({ vault }) => usagesSpent(state, vault, domain.name).includes(usage)));
};

/** Lists the usages in which a person who is in all these Vaults could exceed their limit. */
const usagesOverLimit = (
  state: ReadableState,
  domain: Domain,
  holders: readonly Holder[],
  policy: Policy,
): readonly Usage[] =>
  usages.filter((usage) => {
    const share = vaultLimit(policy, usage, domain.overlapBound);
    let worstLoss = 0n;
    for (const { vault, serves } of holders) {
      const loss = lossSinceReplenishment(state, { vault, usage, domain: domain.name });
      worstLoss += serves && share > loss ? share : loss;
    }
    return worstLoss > (policy.privacy.subjectLimitMicroRho[usage] ?? 0n);
  });

/** Returns undefined if the Vault already serves the domain or may join it. */
export const slotFault = (state: ReadableState, vault: string, domain: Domain, policy: Policy): Fault | undefined => {
  const { name, overlapBound } = domain;
  const slots = holdersIn(state, name);
  if (slots.some((slot) => slot.vault === vault && slot.serves)) return undefined;
  const others = slots.filter((slot) => slot.vault !== vault);
  const serving = others.filter(({ serves }) => serves).length;
  if (serving >= overlapBound)
    return fault('DomainFull', `domain ${name} takes at most ${overlapBound} Vaults, and ${serving} serve it`);
  const toReplenish =
    policy.privacy.vaultsPerPerson === undefined
      ? usagesOverLimit(state, domain, [...others, { vault, serves: true }], policy)
      : usagesHoldingSlots(state, domain, others);
  if (toReplenish.length === 0) return undefined;
  return fault(
    'DomainFull',
    `domain ${name} has a place free once budgets for ${toReplenish.join(' and ')} are replenished; the agent tries again`,
  );
};

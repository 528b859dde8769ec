/**
 * A pilot is a group without enclaves or coins, in which each Vault protects its own records (rule
 * A4). `vault/src/permissions/pilot.ts` enforces that, and docs/concepts/pilot.md states the
 * promise.
 */
import { economyOf } from '../economy/parameters.ts';
import type { Policy } from './policy.ts';
import { ceilingProblem, lossUnder, yearlyMicroRho } from './yearly-limit.ts';

interface Profiled {
  readonly profile?: 'pilot' | undefined;
}

export const isPilot = ({ profile }: Profiled): boolean => profile === 'pilot';

export const PILOT_CAVEAT =
  "No enclave protects a pilot's results: any member or two masters could falsify one, and the aggregator's host or two masters could read it.";

/** Says who can read an analyst's answer. Only hardware enclaves keep it from the other parties. */
export const answerSecrecy = (genesis: Profiled & { readonly enclave: { readonly kind: string } }): string => {
  if (isPilot(genesis)) return PILOT_CAVEAT;
  return genesis.enclave.kind === 'simulated'
    ? "This group's enclaves are simulated, so the owners of their machines could read or falsify the answer."
    : "The answer is encrypted for you, and enclaves hide it from the aggregator's host.";
};

/** Whether any fee or stake is above 0. In a pilot none is, and commands then print no prices. */
export const needsCoins = (policy: Policy): boolean => {
  const { query, compute } = policy.fees;
  const amounts = [...Object.values(query).flat(), compute?.perUnit ?? 0n, ...Object.values(economyOf(policy).stakes)];
  return amounts.some((amount) => amount > 0n);
};

/** Says why a pilot that began with the policy `first` can't have `policy`. */
export const pilotPolicyProblem = (policy: Policy, first = policy): string | undefined => {
  const { yearlyLimit, vaultsPerPerson, demo, colludingEnterprises } = policy.privacy;
  if (!yearlyLimit || !vaultsPerPerson) return 'a pilot needs privacy.yearlyLimit and privacy.vaultsPerPerson';
  if (demo) return 'a pilot holds real people, so leave out privacy.demo';
  if (colludingEnterprises !== undefined)
    return "a pilot's Vaults share no noise, so leave out privacy.colludingEnterprises";
  if (needsCoins(policy)) return "a pilot's members have no coins, so all fees and stakes must be 0";
  const { privacy: limit } = first;
  const isLooser =
    yearlyLimit.epsilon > (limit.yearlyLimit?.epsilon ?? 0n) ||
    vaultsPerPerson < (limit.vaultsPerPerson ?? 0) ||
    policy.privacy.deltaExponent !== limit.deltaExponent;
  return isLooser
    ? "a pilot's Vaults keep the yearly limit of the genesis, so its epsilon can't rise, privacy.vaultsPerPerson can't fall, and delta stays"
    : ceilingProblem(policy);
};

/** Returns the promise of a pilot's genesis, and nothing for another group. */
export const pilotSentences = (genesis: Profiled & { readonly policy: Policy }): readonly string[] => {
  if (!isPilot(genesis)) return [];
  const { policy } = genesis;
  return [
    "This group is a pilot: records stay in their owner's cluster, and only totals with noise leave it.",
    `Whatever the masters vote, a person in up to ${policy.privacy.vaultsPerPerson} Vaults loses at most ${lossUnder(policy, yearlyMicroRho(policy))} in a calendar year.`,
    PILOT_CAVEAT,
  ];
};

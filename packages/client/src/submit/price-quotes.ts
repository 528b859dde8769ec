/** Prices a plan by the size bands of its Vaults, before it is known which ones will answer. */
import type { Genesis, Policy } from '@scs/protocol/governance';
import { domainsRead, type Plan } from '@scs/protocol/plan';
import type { TaskSpec } from '@scs/protocol/resources';
import { priceOf } from '@scs/protocol/rules';
import { mostVaults } from '../task/vault-availability.ts';

export interface PriceQuote {
  /** A description of the Vaults that the price assumes. */
  readonly over: string;
  /** The price in base units of SYM. */
  readonly amount: bigint;
}

const SMALLEST_BAND = 0;
const largestBand = ({ fees }: Policy): number => fees.query.perSizeBand.length - 1;

const mostVaultsAsked = ({ coordination }: TaskSpec, { catalogue }: Genesis, plan: Plan): number => {
  if (plan.kind === 'join') return plan.join.vaults.length;
  if (plan.vault !== undefined) return 1;
  const domains = catalogue.domains.filter(({ name }) => domainsRead(plan).includes(name));
  const largestOverlap = Math.max(...domains.map(({ overlapBound }) => overlapBound));
  return Math.max(coordination.quorum, mostVaults(coordination.vaults, largestOverlap));
};

/** Returns the size bands of the largest set of Vaults that could be asked. */
export const largestBands = (spec: TaskSpec, genesis: Genesis, plan: Plan): number[] =>
  Array.from({ length: mostVaultsAsked(spec, genesis, plan) }, () => largestBand(genesis.policy));

/** One quote if the Vaults are known, or else the cheapest and then the most expensive. */
export const quotesOf = (
  spec: TaskSpec,
  genesis: Genesis,
  plan: Plan,
  sizeBands: readonly number[] | undefined,
): PriceQuote[] => {
  const { policy } = genesis;
  const quote = (over: string, bands: readonly number[]): PriceQuote => {
    const vaults = bands.map((sizeBand) => ({ sizeBand }));
    return { over, amount: priceOf(policy, vaults, plan) };
  };
  if (sizeBands) return [quote(`${sizeBands.length} Vaults of size bands ${sizeBands.join(', ')}`, sizeBands)];
  if (plan.vault !== undefined) return [quote(`Vault ${plan.vault}, at the largest size band`, [largestBand(policy)])];

  const { quorum } = spec.coordination;
  const fewestVaults = quorum === 1 ? '1 Vault' : `${quorum} Vaults`;
  const bestCase = Array.from({ length: quorum }, () => SMALLEST_BAND);
  const worstCase = largestBands(spec, genesis, plan);
  return [
    quote(`${fewestVaults} of the smallest size band`, bestCase),
    quote(`${worstCase.length} Vaults of the largest size band`, worstCase),
  ];
};

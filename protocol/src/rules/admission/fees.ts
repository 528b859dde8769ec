/**
 * The components from which each task class builds its price (rule K1). Amounts are in base units
 * of SYM, rounded up. None depends on how many records were eligible, matched or left out.
 */
import type { Policy } from '../../governance/policy.ts';
import type { Plan, ProgramPlan } from '../../plan/plan.ts';
import { bandSubjects, fuelOf } from '../resolution/compute-load.ts';

export interface PricedVault {
  readonly sizeBand: number;
}
/** The fields that decide a price. A quote knows them before there is a plan. */
export type PricedPlan = Pick<Plan, 'epsilon' | 'priceFactor'> & Partial<Pick<ProgramPlan, 'compute'>>;
export interface Price {
  /** The part that is owed only if the task has a result. */
  readonly result: bigint;
  /** The part that pays for the Vaults' work and for the privacy spent. */
  readonly work: bigint;
}

const MICRO = 1_000_000n;
const FUEL_PER_UNIT = 1_000_000_000n;

export const ceilDiv = (a: bigint, b: bigint): bigint => (a + b - 1n) / b;
export const totalOf = ({ result, work }: Price): bigint => result + work;

/** Each Vault costs a fixed fee plus the fee of its public size band, times any price factor. */
export const vaultsPrice = (
  { fees }: Policy,
  vaults: readonly PricedVault[],
  { priceFactor = 1 }: PricedPlan,
): bigint =>
  BigInt(priceFactor) *
  vaults.reduce((sum, { sizeBand }) => {
    const band = fees.query.perSizeBand[sizeBand];
    if (band === undefined) throw new RangeError(`size band ${sizeBand} has no price`);
    return sum + fees.query.perVault + band;
  }, 0n);

/** `epsilon` is in millionths. */
export const epsilonPrice = ({ fees }: Policy, epsilon: bigint): bigint =>
  ceilDiv(fees.query.perEpsilon * epsilon, MICRO);

/** Charges the declared fuel for as many subjects as the size bands allow, never the fuel used. */
export const fuelPrice = (policy: Policy, vaults: readonly PricedVault[], { compute }: PricedPlan): bigint => {
  if (!compute) return 0n;
  const perUnit = policy.fees.compute?.perUnit ?? ceilDiv(policy.fees.query.perVault, 10n);
  const subjects = vaults.reduce((sum, { sizeBand }) => sum + bandSubjects(policy, sizeBand), 0);
  return ceilDiv(perUnit * BigInt(subjects) * BigInt(fuelOf(compute.program)), FUEL_PER_UNIT);
};

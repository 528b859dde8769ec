/**
 * The limits of fee and privacy budget. They count what the signer has authorized, because the
 * charge in a status is only one master's word.
 */
import { ScsError } from '@scs/client/core';
import { DAY_MS, formatEpsilon, formatSym, parseEpsilon, parseSym, rhoOfEpsilon } from '@scs/protocol/core';
import { rfc3339 } from '../kube/conditions.ts';
import { Delay, type Cost } from './applied-task.ts';

export type Limits = Readonly<Record<'feePerTask' | 'feePerDay' | 'epsilonPerTask' | 'epsilonPerDay', bigint>>;

export interface Spending extends Cost {
  readonly signedAtMs: number;
}

const fitsFee = (costs: readonly Cost[], limit: bigint): boolean =>
  costs.reduce((sum, { maxFee }) => sum + parseSym(maxFee), 0n) <= limit;

/** A Task costs epsilon^2 / 2 of rho, and rho adds up. */
const fitsEpsilon = (costs: readonly Cost[], limit: bigint): boolean =>
  costs.reduce((sum, { epsilon }) => sum + rhoOfEpsilon(parseEpsilon(epsilon)), 0n) <= rhoOfEpsilon(limit);

export const fitsWithin = (parts: readonly Cost[], whole: Cost): boolean =>
  fitsFee(parts, parseSym(whole.maxFee)) && fitsEpsilon(parts, parseEpsilon(whole.epsilon));

const FEE = { field: 'spec.maxFee', fits: fitsFee, format: (limit: bigint) => `${formatSym(limit)} SYM` };
const EPSILON = { field: 'spec.privacy.epsilon', fits: fitsEpsilon, format: formatEpsilon };
const PER_TASK = [
  { name: 'feePerTask', ...FEE },
  { name: 'epsilonPerTask', ...EPSILON },
] as const;
const PER_DAY = [
  { name: 'feePerDay', ...FEE },
  { name: 'epsilonPerDay', ...EPSILON },
] as const;

/** Says why a question may not be signed now. `others` are all other questions that were signed. */
export const limitRefusal = (
  cost: Cost,
  others: readonly Spending[],
  limits: Limits,
  nowMs: number,
): ScsError | undefined => {
  const exceeded = [...PER_TASK, ...PER_DAY].find(({ name, fits }) => !fits([cost], limits[name]));
  if (exceeded) {
    const { field, name, format } = exceeded;
    return new ScsError(
      'SignerLimitExceeded',
      `${field} is above the signer's limit of ${format(limits[name])}. Lower it, or raise limits.${name} in the signer's chart.`,
    );
  }
  const reachedWith = (counted: readonly Cost[]) =>
    PER_DAY.find(({ name, fits }) => !fits([cost, ...counted], limits[name]));
  const recent = others
    .filter(({ signedAtMs }) => signedAtMs > nowMs - DAY_MS)
    .toSorted((a, b) => a.signedAtMs - b.signedAtMs);
  const reached = reachedWith(recent);
  if (!reached) return undefined;
  const lastToExpire = recent.find((_, i) => !reachedWith(recent.slice(i + 1)))!;
  const { name, format } = reached;
  return new Delay(
    'DailyLimitReached',
    `With the Tasks of the last 24 hours, this one would exceed limits.${name} of the signer's chart, ${format(limits[name])}. It waits until ${rfc3339(lastToExpire.signedAtMs + DAY_MS)} at least, unless you raise that limit.`,
  );
};

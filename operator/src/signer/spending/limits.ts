/** Checks the limits of the signer's chart for one Task, and for a day. */
import { ScsError } from '@scs/client/core';
import {
  DAY_MS,
  formatEpsilon,
  formatSym,
  parseSym,
  rhoOfEpsilon,
  type MicroEpsilon,
  type Sym,
} from '@scs/protocol/core';
import { budgetName } from '@scs/protocol/governance';
import { rfc3339 } from '../../kube/conditions.ts';
import { Delay, type Cost, type WrittenCost } from '../applied-task.ts';
import type { Budget, Spending } from '../records.ts';
import { feeOf, isOfLastDay, microRhoAt, microRhoOf } from './ledger.ts';

export interface Limits {
  readonly feePerTask: Sym;
  readonly feePerDay: Sym;
  readonly epsilonPerTask: MicroEpsilon;
  /** Without it, a day ends at a quarter of the submitter's budget. */
  readonly epsilonPerDay: MicroEpsilon | undefined;
  readonly scheduledPercent: number;
}

export const shareText = (microRho: number, whole: number): string =>
  `${Number(((100 * microRho) / whole).toPrecision(3))}%`;

export const shareOfBudget = (microRho: number, { whole, name = budgetName() }: Budget): string =>
  `${shareText(microRho, whole)} of ${name}`;

/** Whether the steps stay within what their manifest states. Epsilons add in squares. */
export const fitsWithin = (parts: readonly Cost[], { maxFee, epsilon }: WrittenCost): boolean =>
  (maxFee === undefined || feeOf(parts) <= parseSym(maxFee)) &&
  (epsilon === undefined || parts.reduce((sum, part) => sum + microRhoAt(part.epsilon), 0) <= microRhoAt(epsilon));

/** A run that is about to be signed. */
export type Charge = Omit<Spending, 'signedAtMs'>;

/** One limit for a given run. */
interface LimitRule {
  readonly name: keyof Limits;
  readonly field: string;
  readonly limit: string;
  readonly asked: string;
  readonly fitsBeside: (others: readonly Spending[]) => boolean;
}

const feeRule = (name: keyof Limits, limit: Sym, run: Charge): LimitRule => ({
  name,
  field: 'spec.maxFee',
  limit: `${formatSym(limit)} SYM`,
  asked: `${run.maxFee} SYM`,
  fitsBeside: (others) => feeOf([run, ...others]) <= limit,
});

/** The policy's least charge can exceed what the epsilon costs. */
const countedMicroRho = ({ epsilon, microRho }: Charge): number => Math.max(microRho, microRhoAt(epsilon));

const epsilonRule = (name: keyof Limits, limit: MicroEpsilon, run: Charge): LimitRule => ({
  name,
  field: 'spec.privacy.epsilon',
  limit: formatEpsilon(limit),
  asked: run.epsilon,
  fitsBeside: (others) => [run, ...others].reduce((sum, one) => sum + countedMicroRho(one), 0) <= rhoOfEpsilon(limit),
});

/** `fits` must hold for an empty day. */
const waitingUntil = (recent: readonly Spending[], fits: LimitRule['fitsBeside']): string => {
  const oldestFirst = recent.toSorted((a, b) => a.signedAtMs - b.signedAtMs);
  const lastToExpire = oldestFirst.find((_, index) => fits(oldestFirst.slice(index + 1)));
  return `It waits until ${rfc3339(lastToExpire!.signedAtMs + DAY_MS)}`;
};

/** Says why a run may not be signed now. `others` are all other runs that were signed. */
export const limitRefusal = (
  run: Charge,
  others: readonly Spending[],
  { feePerTask, feePerDay, epsilonPerTask, epsilonPerDay }: Limits,
  nowMs: number,
): ScsError | undefined => {
  const perTask = [
    feeRule('feePerTask', feePerTask, run),
    epsilonRule('epsilonPerTask', epsilonPerTask, { ...run, microRho: 0 }),
  ];
  const perDay = [feeRule('feePerDay', feePerDay, run)];
  if (epsilonPerDay !== undefined) perDay.push(epsilonRule('epsilonPerDay', epsilonPerDay, run));
  const exceededAlone = [...perTask, ...perDay].find(({ fitsBeside }) => !fitsBeside([]));
  if (exceededAlone) {
    const { field, name, limit, asked } = exceededAlone;
    return new ScsError(
      'SignerLimitExceeded',
      `${field} comes to ${asked}, and the signer's limit is ${limit}. Ask for less, or raise limits.${name} in the signer's chart.`,
    );
  }
  const recent = others.filter((other) => isOfLastDay(other, nowMs));
  const exceeded = perDay.find(({ fitsBeside }) => !fitsBeside(recent));
  if (!exceeded) return undefined;
  const waiting = waitingUntil(recent, (rest) => perDay.every(({ fitsBeside }) => fitsBeside(rest)));
  return new Delay(
    'DailyLimitReached',
    `With the Tasks of the last 24 hours, this one would exceed limits.${exceeded.name} of the signer's chart, ${exceeded.limit}. ${waiting}, unless running Tasks need less or you raise that limit.`,
  );
};

/** The default for a day. The run that crosses the quarter passes, so a large one can run. */
export const quarterRefusal = (
  { budget }: Charge,
  others: readonly Spending[],
  { epsilonPerDay }: Limits,
  nowMs: number,
): ScsError | undefined => {
  if (epsilonPerDay !== undefined || !budget?.whole) return undefined;
  const { usage, whole } = budget;
  // A run whose budget is unknown counts for each usage.
  const recent = others.filter((other) => isOfLastDay(other, nowMs) && (other.budget?.usage ?? usage) === usage);
  const isBelowQuarter = (spendings: readonly Spending[]): boolean => 4 * microRhoOf(spendings) < whole;
  if (isBelowQuarter(recent)) return undefined;
  return new Delay(
    'DailyLimitReached',
    `The Tasks of the last 24 hours may take ${shareOfBudget(microRhoOf(recent), budget)} for ${usage}, and the signer stops at a quarter. ${waitingUntil(recent, isBelowQuarter)}, unless running Tasks need less or you set limits.epsilonPerDay in the signer's chart.`,
  );
};

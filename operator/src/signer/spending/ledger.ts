/**
 * Says what the signer has authorized. A run counts with its plan's charge at signing. The charge
 * in a status is not used, because a single master writes that and may lie.
 */
import {
  asRho,
  DAY_MS,
  epsilonFor,
  formatEpsilon,
  formatSym,
  parseEpsilon,
  parseSym,
  rhoOfEpsilon,
} from '@scs/protocol/core';
import { VALID_SECONDS, type Budget, type QuestionRecord, type Spending, type Step } from '../records.ts';

export const microRhoAt = (epsilon: string): number => Number(rhoOfEpsilon(parseEpsilon(epsilon)));
export const epsilonAt = (microRho: number): string => formatEpsilon(epsilonFor(asRho(microRho)));

export const microRhoOf = (charges: readonly Pick<Step, 'microRho'>[]): number =>
  charges.reduce((sum, { microRho }) => sum + microRho, 0);

export const feeOf = (costs: readonly Pick<Step, 'maxFee'>[]): bigint =>
  costs.reduce((sum, { maxFee }) => sum + parseSym(maxFee), 0n);

export const paidSteps = ({ steps }: QuestionRecord): Step[] => steps.filter(({ failure }) => !failure?.isFree);

/** The record as if its run had ended, so that no quote counts. */
const asEnded = (record: QuestionRecord): QuestionRecord => ({
  ...record,
  steps: paidSteps(record).map((step) => ({ ...step, quote: undefined })),
});

/** The present run. Until its last step is signed, it counts with its whole quote. */
export const spendingOfRun = ({ steps, maxFee, epsilon }: QuestionRecord): Spending | undefined => {
  const last = steps.at(-1);
  if (!last) return undefined;
  const { quote, budget, signedAtMs, isScheduled } = last;
  const microRho = Math.max(microRhoOf(steps), quote?.microRho ?? 0);
  const fee = quote && parseSym(quote.maxFee) > feeOf(steps) ? quote.maxFee : formatSym(feeOf(steps));
  return { maxFee: maxFee ?? fee, epsilon: epsilon ?? epsilonAt(microRho), microRho, signedAtMs, budget, isScheduled };
};

/** A run that fails for free every hour must not keep the day's limits from others. */
export const spendingsOf = (record: QuestionRecord): Spending[] => {
  const run = spendingOfRun(record.steps.at(-1)?.failure?.isFree ? asEnded(record) : record);
  return [...(record.ledger ?? []), ...(run ? [run] : [])];
};

export const isOfLastDay = ({ signedAtMs }: Pick<Spending, 'signedAtMs'>, nowMs: number): boolean =>
  signedAtMs > nowMs - DAY_MS;

const countsForSchedules = ({ isScheduled, budget }: Spending, nowMs: number): boolean =>
  isScheduled === true && budget !== undefined && budget.renewsAtMs > nowMs;

/** Adds the present run. Older entries are merged by their day of renewal, and end with it. */
export const ledgerAfter = (record: QuestionRecord, nowMs: number): Spending[] => {
  const all = spendingsOf(asEnded(record));
  const old = all.filter((spending) => !isOfLastDay(spending, nowMs) && countsForSchedules(spending, nowMs));
  const byRenewal = Map.groupBy(old, ({ budget }) => `${Math.ceil(budget!.renewsAtMs / DAY_MS)} ${budget!.name}`);
  const merged = Array.from(byRenewal.values(), (some) => ({ ...some.at(-1)!, microRho: microRhoOf(some) }));
  return [...merged, ...all.filter((spending) => isOfLastDay(spending, nowMs))];
};

/** The micro-rho that scheduled runs have taken since the renewal. A year's runs don't count against a quarter's budget. */
export const takenBySchedules = (records: readonly QuestionRecord[], { usage, name }: Budget, nowMs: number): number =>
  microRhoOf(
    records
      .flatMap(({ ledger = [], ...record }) => [...ledger, ...paidSteps(record)])
      .filter((spending) => countsForSchedules(spending, nowMs) && spending.budget!.usage === usage)
      .filter(({ budget }) => (budget!.name ?? name) === name),
  );

/** The masters may not yet show the charges of steps that are this young. */
const UNSHOWN_MS = 60_000;

/**
 * Each young step saw a budget, from which it and all that saw no more have taken since. An unsent step is young until
 * its signature expires. A deleted Task's would otherwise hide all later instalments.
 */
export const leftAfterUnshown = (
  { usage, left }: Budget,
  records: readonly QuestionRecord[],
  nowMs: number,
): number => {
  const young = records
    .flatMap(paidSteps)
    .filter(
      ({ signedAtMs, unsent }) =>
        Math.abs(nowMs - signedAtMs) < (unsent === undefined ? UNSHOWN_MS : VALID_SECONDS * 1000),
    )
    .filter(({ budget }) => budget?.usage === usage && budget.renewsAtMs > nowMs && budget.awaited === undefined);
  const bounds = young.map(
    ({ budget }) => budget!.left - microRhoOf(young.filter((other) => other.budget!.left <= budget!.left)),
  );
  return Math.max(0, Math.min(left, ...bounds));
};

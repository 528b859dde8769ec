/**
 * Lets a question spend what an error in percent takes, up to a limit (ADR 0097). Each aggregate is
 * priced alone, within its share of the limit.
 *
 *   storedForAim    finds the stored answers that are good enough
 *   aimingAt        decides what the first Task buys, from precedents and size bands
 *   aimedBudgets    prices the answer, from all that is known by then
 */
import { UsageError } from '../../errors.ts';
import { total } from '../answer/scaling/histogram.ts';
import { statementKey } from '../planner/assemble/assemble.ts';
import { isMeasured } from '../planner/assemble/sums-statements.ts';
import { isOfPlainSums, type PrivateAggregate, type Report } from '../planner/model.ts';
import {
  expectedCellSize,
  expectedErrors,
  leastError,
  storedErrors,
  visiblePart,
  worstError,
  type Knowledge,
} from './accuracy.ts';
import { leastRhoFor } from './bisect.ts';
import { BOUNDS_SHARE, evenBudget, leastPart, rhoOf, unitNoise, type AggregateBudget } from './budget.ts';
import { precedentsIn } from './precedents.ts';
import { storedAnswers, type ReleasedAnswer } from './reuse.ts';
import type { StoredTask } from './runner.ts';

export interface Aim {
  /** The half width of the intervals, as a share of a typical cell. */
  readonly error: number;
  /** Whether the user named it. A question that can't reach it is then refused. */
  readonly isRequired: boolean;
  /** Set with `--questions`. Each is a rho. */
  readonly ration?: { readonly questions: number; readonly evenShare: number; readonly cap: number } | undefined;
  /** The policy charges a Task at least this rho. */
  readonly leastCharge: number;
  readonly epochRho: number;
  /** The range that the Vaults' size bands allow, if they are known. */
  readonly people: { readonly fewest: number; readonly most: number } | undefined;
}

export interface Aiming extends Aim {
  /** The keys of the aggregates that aim at the error. The others take their limit. */
  readonly priced: ReadonlySet<string>;
  /** The keys of the sums that need no bound, and get a histogram only to learn their size. */
  readonly toSize: ReadonlySet<string>;
}

/** Under a ration, the aim may take this part of an even share. The rest is for dear questions. */
const SPARE = 1 / 3;
/** A question that needs more settles for this many times the aim. */
const STILL_USEFUL = 1.6;
/** With `--questions`, a question takes at most this many even shares. */
export const MOST_SHARES = 4;
/** By default, nobody pays again for less than halving the error. */
const WORTH_ASKING_AGAIN = 2;
const ROUNDING = 1.05;
/** Counting people first pays off where the bands promise the aim over this. */
const WORTH_SIZING = 20;
/** The noise of a histogram's bins should be below this share of its people. */
const HISTOGRAM_NOISE = 0.001;
/** An earlier histogram may have this many times the noise of the best that a limit buys. */
const STILL_CLEAR = 2.5;
/** The sampler needs a millionth of rho for each vector, and weights are rounded. */
const LEAST_PART = 1.5e-6;
const LEAST_HISTOGRAM = 12e-6;
/** Under a ration, a histogram without a precedent gets its part of this many even shares. */
const HISTOGRAM_SHARES = 1.6;

/**
 * An error of 5 % in each sum can ruin a variance or the difference of two measures. So only
 * counts, sums and means are priced, and by default only where no column combines several of them.
 */
export const pricedAmong = ({ statements }: Report, { isRequired }: Aim): Set<string> => {
  const judged = statements.flatMap(({ aggregates, columns }) =>
    aggregates.map(({ key, block }) => {
      const isCombined = columns.some(
        ({ direct, measures }) => !direct && measures.length > 1 && measures.some((one) => one.block === block),
      );
      const isPlain = block.measures.every(isOfPlainSums);
      return { key, isPriced: isPlain && block.measures.length > 0 && (isRequired || !isCombined) };
    }),
  );
  const others = new Set(judged.filter(({ isPriced }) => !isPriced).map(({ key }) => key));
  return new Set(judged.map(({ key }) => key).filter((key) => !others.has(key)));
};

/** Throws UsageError. */
export const checkAim = (aim: Aim, report: Report): void => {
  if (aim.isRequired && pricedAmong(report, aim).size === 0)
    throw new UsageError(
      'An accuracy in percent is that of counts, sums and means, with no other statistic beside them. Use --budget.',
    );
};

const olderThanAnswerTo = ({ key }: PrivateAggregate, tasks: readonly StoredTask[]): readonly StoredTask[] =>
  tasks.slice(tasks.findIndex(({ plan }) => plan.statements.some((one) => statementKey(plan, one) === key)) + 1);

/** `limits` are the budgets that the aggregates may take at most. */
export const storedForAim = async (
  aim: Aim,
  report: Report,
  tasks: readonly StoredTask[],
  limits: readonly AggregateBudget[],
  { known, setting }: Omit<Knowledge, 'precedents'>,
): Promise<Map<string, ReleasedAnswer>> => {
  const anyBudget = limits.map(({ aggregate }) => evenBudget(aggregate, 1e-12, known, setting));
  const newest = await storedAnswers(tasks, anyBudget, setting.draws);
  // The even share changes with every question, and must not make an answer cost again.
  if (aim.ration && !aim.isRequired) return newest;
  const priced = pricedAmong(report, aim);
  const unmet = limits.filter(({ aggregate }) => !aim.isRequired || !priced.has(aggregate.key));
  const found = await storedAnswers(tasks, unmet, setting.draws);
  const allowed = aim.error * (aim.isRequired ? ROUNDING : WORTH_ASKING_AGAIN);
  for (const { aggregate } of limits) {
    const answer = newest.get(aggregate.key);
    if (!answer) continue;
    const pricedBy = await precedentsIn(olderThanAnswerTo(aggregate, tasks), report, [aggregate]);
    const isEnough = priced.has(aggregate.key)
      ? worstError(aggregate, storedErrors(aggregate, answer, pricedBy))! <= allowed
      : aim.ration !== undefined;
    if (isEnough) found.set(aggregate.key, answer);
  }
  return found;
};

export const errorAt = (aggregate: PrivateAggregate, rho: number, knowledge: Knowledge): number | undefined =>
  worstError(aggregate, expectedErrors(aggregate, rho, knowledge));

/** The least rho for this error, and `most` if that does not reach it. */
export const rhoForError = (aggregate: PrivateAggregate, error: number, most: number, knowledge: Knowledge): number =>
  leastRhoFor((rho) => (errorAt(aggregate, rho, knowledge) ?? Infinity) <= error, most);

const leastRhoOf = (budget: AggregateBudget): number => (LEAST_PART * rhoOf([budget])) / leastPart(budget);

/** Undefined if the aggregate is not priced, or nothing is known of its size. */
const priceOf = (aim: Aiming, limit: AggregateBudget, knowledge: Knowledge): number | undefined => {
  const { aggregate } = limit;
  const most = rhoOf([limit]);
  if (!aim.priced.has(aggregate.key) || errorAt(aggregate, most, knowledge) === undefined) return undefined;
  const needed = rhoForError(aggregate, aim.error, most, knowledge);
  const spare = SPARE * evenShareOf(aim, most);
  if (aim.isRequired || !aim.ration || needed <= spare) return Math.max(needed, leastRhoOf(limit));
  return Math.max(spare, rhoForError(aggregate, STILL_USEFUL * aim.error, most, knowledge), leastRhoOf(limit));
};

/** The part of a limit that is an even share. Without `--questions` it is all. */
const evenShareOf = ({ ration }: Aim, limit: number): number =>
  ration ? limit * Math.min(1, ration.evenShare / ration.cap) : limit;

/** Budgets of these `rhos`, but together of at least `least`, and none above its limit. */
const budgetsOf = (
  limits: readonly AggregateBudget[],
  rhos: readonly number[],
  least: number,
  { known, setting }: Knowledge,
): AggregateBudget[] => {
  const factor = Math.max(1, least / total(rhos));
  return limits.map((limit, i) =>
    evenBudget(limit.aggregate, Math.min(rhoOf([limit]), factor * rhos[i]!), known, setting),
  );
};

/** Whether the limit would buy a far clearer histogram of this sum than its precedent has. */
export const isPrecedentBlurred = (limit: AggregateBudget, index: number, knowledge: Knowledge): boolean => {
  const { aggregate } = limit;
  const measured = aggregate.sums.filter((_, i) => isMeasured(aggregate, i));
  const best = unitNoise((BOUNDS_SHARE * rhoOf([limit])) / measured.length, knowledge.setting.draws);
  const { histogram } = knowledge.precedents.get(aggregate.sumKeys[index]!) ?? {};
  return histogram !== undefined && histogram.deviation > STILL_CLEAR * best * aggregate.sums[index]!.sensitivity + 1;
};

/** The sums of known bound whose size is worth a first Task. */
const sumsToSize = (aim: Aim, limit: AggregateBudget, knowledge: Knowledge): string[] => {
  const { aggregate, sums } = limit;
  const errorOfAll = leastError(aggregate, rhoOf([limit]), aim.people?.fewest ?? 0, knowledge.setting);
  const isWorthIt =
    aim.isRequired || sums.some(({ source }) => source === 'unknown') || errorOfAll < aim.error / WORTH_SIZING;
  const isUnsized = (index: number): boolean => {
    if (!isMeasured(aggregate, index) || sums[index]!.source === 'unknown') return false;
    const size = expectedCellSize(aggregate, index, knowledge);
    return size === undefined || (size === 0 && isPrecedentBlurred(limit, index, knowledge));
  };
  return isWorthIt ? aggregate.sumKeys.filter((_, index) => isUnsized(index)) : [];
};

/** The budget whose `BOUNDS_SHARE` shows the precedents' people clearly. */
const rhoForHistograms = ({ sumKeys }: PrivateAggregate, { precedents, setting }: Knowledge): number => {
  const histograms = sumKeys.flatMap((key) => precedents.get(key)?.histogram ?? []);
  const noises = histograms.map((histogram) => HISTOGRAM_NOISE * visiblePart(histogram).people);
  return total(noises.map((noise) => setting.draws / (2 * noise ** 2))) / BOUNDS_SHARE;
};

/**
 * `likely` has the budgets that the aggregates will probably take. A missing histogram gets
 * `BOUNDS_SHARE` of that.
 */
export const aimingAt = (
  aim: Aim,
  report: Report,
  limits: readonly AggregateBudget[],
  knowledge: Knowledge,
): { aiming: Aiming; likely: AggregateBudget[] } => {
  const priced = pricedAmong(report, aim);
  const toSize = limits.flatMap((limit) => (priced.has(limit.aggregate.key) ? sumsToSize(aim, limit, knowledge) : []));
  const aiming = { ...aim, priced, toSize: new Set(toSize) };
  const rhos = limits.map((limit) => {
    const most = rhoOf([limit]);
    const needsBounds = limit.sums.some(({ source }) => source === 'unknown');
    const price = priceOf(aiming, limit, knowledge);
    const guess = needsBounds ? HISTOGRAM_SHARES * evenShareOf(aim, most) : most / MOST_SHARES;
    const least = (limit.sums.length * LEAST_HISTOGRAM) / BOUNDS_SHARE;
    if (price === undefined) return Math.min(most, Math.max(guess, least));
    // A ration can't afford a clear histogram for a cheap answer.
    if (aim.ration && !aim.isRequired) return Math.min(most, Math.max(price, evenShareOf(aim, most), least));
    const rho = Math.max(price / (1 - BOUNDS_SHARE), rhoForHistograms(limit.aggregate, knowledge));
    return Math.min(most, Math.max(aim.isRequired ? rho : Math.min(rho, guess), least));
  });
  return { aiming, likely: budgetsOf(limits, rhos, aim.leastCharge / BOUNDS_SHARE, knowledge) };
};

/** `limits` are what the first Task has left. The least charge is paid anyway, so it is used. */
export const aimedBudgets = (
  aiming: Aiming,
  limits: readonly AggregateBudget[],
  knowledge: Knowledge,
): AggregateBudget[] => {
  const rhos = limits.map(
    (limit) => priceOf(aiming, limit, knowledge) ?? Math.max(evenShareOf(aiming, rhoOf([limit])), leastRhoOf(limit)),
  );
  return budgetsOf(limits, rhos, aiming.leastCharge, knowledge);
};

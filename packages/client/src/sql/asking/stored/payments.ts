/**
 * Finds what was already paid for an aggregate, on the data that the Vaults hold now. That counts toward the budget of
 * asking again (docs/design/intervals.md, "Asking again"). Budgets are in rho.
 */
import { isDeepStrictEqual } from 'node:util';
import { sumKey } from '@scs/planner';
import type { ReportPlan } from '@scs/protocol/sql';
import type { NormHistogram } from '@scs/statistics/answer';
import { total } from '@scs/statistics/numbers';
import type { AggregateBudget } from '../budget/split.ts';
import type { ReleasedTask, StoredTask, TaskRequest } from '../runner.ts';
import { isOfSameData, withItsEarlier } from './additions.ts';
import { openIfAtHand } from './earlier-results.ts';
import {
  aggregateKeys,
  answerIn,
  hasFittingBounds,
  histogramKeys,
  histogramsIn,
  rhoOfVectors,
  type Adding,
  type History,
  type ReleasedAnswer,
} from './reuse.ts';

/** A Task that found bounds. */
export interface PaidSearch {
  readonly release: ReleasedTask;
  /** Those of the aggregate's sums, by their keys. */
  readonly histograms: ReadonlyMap<string, NormHistogram>;
  readonly rho: number;
}

export interface Payment {
  /** The newest answer, which is not accurate enough. */
  readonly answer?: ReleasedAnswer | undefined;
  readonly search?: PaidSearch | undefined;
}

/** By the key of an aggregate. */
export type Payments = ReadonlyMap<string, Payment>;

type Opening = (task: StoredTask | undefined) => Promise<ReleasedTask | undefined>;

/** An answer under bounds that were given by hand is no payment toward one that finds them. */
const hasSameKindOfBounds = ({ planned, histograms }: ReleasedAnswer, limit: AggregateBudget): boolean =>
  hasFittingBounds(planned, limit) &&
  limit.sums.every(({ sum, source }, i) => sum.perRow ?? (source === 'unknown') === Boolean(histograms?.[i])) &&
  isDeepStrictEqual(
    planned.losses?.map(({ sum }) => sum) ?? [],
    limit.losses.map(({ sum }) => sum),
  );

const paidAnswer = async (tasks: readonly StoredTask[], limit: AggregateBudget, open: Opening) => {
  const { key } = limit.aggregate;
  const release = await open(tasks.find(({ plan }) => aggregateKeys(plan).includes(key)));
  const answer = release && answerIn(release, key);
  return answer && hasSameKindOfBounds(answer, limit) ? answer : undefined;
};

const rhoOfHistograms = (release: ReleasedTask, keys: readonly string[]): number => {
  const isWanted = histogramKeys(release.plan).map((key) => keys.includes(key));
  return total(rhoOfVectors(release, ({ kind }) => kind === 'lengths').filter((_, i) => isWanted[i]));
};

const answersAnyOf = (plan: ReportPlan, keys: readonly string[]): boolean =>
  plan.statements.some((one) => one.kind === 'sums' && one.sums.some(({ of }) => keys.includes(sumKey(plan, one, of))));

/** A search that has led to another statement's answer is that statement's payment. */
const paidSearch = async (
  tasks: readonly StoredTask[],
  keys: readonly string[],
  isAnswered: boolean,
  open: Opening,
) => {
  const at = tasks.findIndex(({ plan }) => histogramKeys(plan).some((key) => keys.includes(key)));
  if (at < 0 || (!isAnswered && tasks.slice(0, at).some(({ plan }) => answersAnyOf(plan, keys)))) return undefined;
  const release = await open(tasks[at]);
  if (!release) return undefined;
  const histograms = new Map([...histogramsIn(release)].filter(([key]) => keys.includes(key)));
  return { release, histograms, rho: total(withItsEarlier(release).map((one) => rhoOfHistograms(one, keys))) };
};

export const paymentsFor = async (
  { report, tasks }: History,
  limits: readonly AggregateBudget[],
  adding: Adding | undefined,
): Promise<Payments> => {
  const payments = new Map<string, Payment>();
  // A lookalike's model is read from a single Task.
  if (!adding || report.source.lookalike) return payments;
  const vaults = adding.vaults.filter(({ vault }) => report.only?.includes(vault) ?? true);
  const open: Opening = async (task) => {
    const release = task && (await openIfAtHand(task));
    return release && !release.outdated && isOfSameData(release, vaults) ? release : undefined;
  };
  // Aggregates that share a sum have paid for its histogram once.
  const counted = new Set<string>();
  for (const limit of limits) {
    const { key, sumKeys } = limit.aggregate;
    const answer = await paidAnswer(tasks, limit, open);
    const keys = sumKeys.filter((one) => !counted.has(one));
    const search = await paidSearch(tasks, keys, answer !== undefined, open);
    for (const one of keys) counted.add(one);
    if (answer ?? search) payments.set(key, { answer, search });
  }
  return payments;
};

/** The earlier results that a Task with this purpose adds to. */
export const releasesBefore = (purpose: TaskRequest['purpose'], payments: Payments): ReleasedTask[] => {
  const releases = payments.values().flatMap(({ answer, search }) => {
    const release = (purpose === 'bounds' ? search : answer)?.release;
    return release ? withItsEarlier(release) : [];
  });
  return [...new Map(releases.map((release) => [release.task, release])).values()];
};

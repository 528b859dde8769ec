/** The kinds of model, and the scores that they give subjects, using only integers (rule X3). */
import { logOdds } from './fixed-point.ts';
import { itemScoring } from './items.ts';
import { logistic } from './legacy/logistic.ts';
import { trees } from './legacy/trees.ts';
import type { FeatureRow, PlanModel } from './plan.ts';
import type { ScoringKind } from './segments.ts';
import type { Scratch } from '../person-guard.ts';

export const scoringKinds: Readonly<Record<PlanModel['kind'], ScoringKind>> = { items: itemScoring, logistic, trees };

/**
 * Returns a function that scores a subject in 4096ths. The score is the log-odds, or for kind
 * `items` the total weight of the subject's items. Higher means more likely.
 */
export const scorer = ({ kind, features, parameters }: PlanModel, scratch: Scratch): ((row: FeatureRow) => number) =>
  scoringKinds[kind].scorer(features, parameters, scratch);

export const isScoringModel = ({ kind, features, parameters }: PlanModel): boolean =>
  scoringKinds[kind].problem(features.length, parameters) === undefined;

/** Returns the score for a probability that is written as a decimal, such as "0.25". */
export const scoreOfProbability = (chance: string): number => {
  const millionths = Math.max(Number(chance.slice(2, 8).padEnd(6, '0')), 1);
  return logOdds(millionths, 1_000_000 - millionths);
};

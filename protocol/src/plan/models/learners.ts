/** The kinds of model, and the scores that they give subjects, using only integers (rule X3). */
import { logOdds } from './fixed-point.ts';
import { items } from './items.ts';
import type { Learner } from './learner.ts';
import { logistic } from './logistic.ts';
import type { FeatureRow, PlanModel } from './plan.ts';
import type { ModelSpec } from './spec.ts';
import { trees } from './trees.ts';
import type { Scratch } from '../person-guard.ts';

export const learners: Readonly<Record<ModelSpec['kind'], Learner>> = { logistic, items, trees };

/**
 * Returns a function that scores a subject in 4096ths. The score is the log-odds, or for kind
 * `items` the total weight of the subject's items. Higher means more likely.
 */
export const scorer = ({ kind, features, parameters }: PlanModel, scratch: Scratch): ((row: FeatureRow) => number) =>
  learners[kind].scorer(features, parameters, scratch);

export const isScoringModel = ({ kind, features, parameters }: PlanModel): boolean =>
  learners[kind].problem(features.length, parameters) === undefined;

/** Returns the score for a probability that is written as a decimal, such as "0.25". */
export const scoreOfProbability = (chance: string): number => {
  const millionths = Math.max(Number(chance.slice(2, 8).padEnd(6, '0')), 1);
  return logOdds(millionths, 1_000_000 - millionths);
};

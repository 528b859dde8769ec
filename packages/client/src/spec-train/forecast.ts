/**
 * Predicts a recommendation model's quality from public figures alone.
 */
import { formatEpsilon, noteOf, type Note } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { computeOf, trainingOf, type Plan } from '@scs/protocol/plan';
import { bandSubjects } from '@scs/protocol/rules';
import { subjectsNeededFor } from '../fit/forecast.ts';

export interface Forecast {
  /**
   * The number of consenting subjects, over all Vaults, at which the model comes close to one
   * without noise.
   */
  readonly subjectsNeeded: number;
  /** The largest number of subjects that the size bands allow. */
  readonly subjectsAtMost: number;
  readonly atBest: 'good' | 'weak' | 'noise';
}

/** Undefined for any other plan. */
export const forecastOf = (plan: Plan, policy: Policy, sizeBands: readonly number[]): Forecast | undefined => {
  const { epsilon } = plan;
  const training = trainingOf(computeOf(plan));
  if (training?.kind !== 'items') return undefined;
  const { kind, features } = training;
  const subjectsNeeded = subjectsNeededFor(kind, features.length, sizeBands.length, Number(epsilon) / 1e6);
  const subjectsAtMost = sizeBands.reduce((sum, band) => sum + bandSubjects(policy, band), 0);
  if (subjectsAtMost >= subjectsNeeded) return { subjectsNeeded, subjectsAtMost, atBest: 'good' };
  return { subjectsNeeded, subjectsAtMost, atBest: 10 * subjectsAtMost >= subjectsNeeded ? 'weak' : 'noise' };
};

const count = (n: number): string => n.toLocaleString('en-US');
/** `over` says which Vaults were assumed. */
export const forecastText = ({ subjectsNeeded, subjectsAtMost }: Forecast, over: string): string =>
  `close to that without noise if ${count(subjectsNeeded)} subjects take part; there are at most ${count(subjectsAtMost)} in ${over}`;

export const forecastWarnings = ({ atBest, subjectsNeeded, subjectsAtMost }: Forecast, microEpsilon: bigint): Note[] =>
  atBest === 'good'
    ? []
    : [
        noteOf(
          'too-few-people',
          `The model will be ${atBest === 'weak' ? 'weakened by' : 'mostly'} noise: at epsilon ${formatEpsilon(microEpsilon)} it needs about ${count(subjectsNeeded)} subjects, and the size bands allow ${count(subjectsAtMost)}. Raise epsilon, or use fewer features.`,
        ),
      ];

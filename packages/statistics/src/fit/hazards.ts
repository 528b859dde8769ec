/**
 * Compares the survival of groups by the log-rank test and by Cox's model. Both rest on each
 * group's observed minus expected events, whose noise follows from the delta method.
 *
 * A group's life table counts its events and its censored people at each time. `noise` is the
 * standard deviation of each count. The first group is the reference, so index i of a score or of
 * the ratios belongs to group i + 1.
 */
import {
  atRiskOf,
  eigenpairs,
  inner,
  quadraticForm,
  times,
  withEigenvalues,
  type LifeTable,
  type Symmetric,
  type Vector,
} from '@scs/protocol/plan';
import type { Estimate, FitStatistics } from '../estimates.ts';
import { around, chiSquareTail, mapped, sum } from './estimates.ts';
import { visibleTimes } from './kaplan-meier.ts';

/** Noise can take a count or an eigenvalue to zero or below. */
const LEAST_DIVISOR = 1e-9;

interface Comparison {
  /** For each group, the number of times at which it is compared. */
  readonly ends: readonly number[];
  /** The log of the hazard ratio of each group but the first. */
  readonly logRatios: Vector;
  /** In Cox's model, a person with an event is at risk for half of its step (Efron 1977). */
  readonly isCox: boolean;
}

/** Observed minus expected events of each group but the first, and their covariance in sampling. */
interface Score {
  readonly score: Vector;
  readonly covariance: Symmetric;
}

const scoreOf = (groups: readonly LifeTable[], { ends, logRatios, isCox }: Comparison): Score => {
  const atRisk = groups.map(atRiskOf);
  const score = logRatios.map(() => 0);
  const covariance = logRatios.map(() => [...score]);
  for (let time = 0; time < Math.max(...ends); time++) {
    const events = groups.map((group, g) => (time < ends[g]! ? group.events[time]! : 0));
    const exposures = events.map((count, g) => {
      if (time >= ends[g]!) return 0;
      const people = atRisk[g]![time]! - (isCox ? count / 2 : 0);
      const hazardRatio = Math.exp(logRatios[g - 1] ?? 0);
      return Math.max(people, LEAST_DIVISOR) * hazardRatio;
    });
    const observed = sum(events);
    const exposure = sum(exposures);
    const shares = exposures.slice(1).map((part) => part / exposure);
    // The events fall on the groups as a multinomial. The log-rank test draws without replacement.
    const ties = isCox ? 1 : (exposure - observed) / Math.max(exposure - 1, 1);
    for (const [i, share] of shares.entries()) {
      score[i]! += events[i + 1]! - observed * share;
      for (const [j, other] of shares.entries())
        covariance[i]![j]! += ties * observed * share * (Number(i === j) - other);
    }
  }
  return { score, covariance };
};

const FINITE_DIFFERENCE = 0.001;

/** One count of a life table, and by how much one more person in it moves the score. */
interface CellSlope {
  readonly count: number;
  readonly slope: Vector;
}

const slopesOf = (groups: readonly LifeTable[], comparison: Comparison): CellSlope[] => {
  const { score } = scoreOf(groups, comparison);
  const slopesIn = (group: LifeTable, g: number, kind: 'events' | 'censored'): CellSlope[] =>
    group[kind].map((count, time) => {
      const nudgedGroup = { ...group, [kind]: group[kind].with(time, count + FINITE_DIFFERENCE) };
      const nudgedScore = scoreOf(groups.with(g, nudgedGroup), comparison).score;
      return { count, slope: nudgedScore.map((value, i) => (value - score[i]!) / FINITE_DIFFERENCE) };
    });
  return groups.flatMap((group, g) => [...slopesIn(group, g, 'events'), ...slopesIn(group, g, 'censored')]);
};

const inverseOf = (matrix: Symmetric): Symmetric =>
  withEigenvalues(eigenpairs(matrix), (value) => 1 / Math.max(value, LEAST_DIVISOR));

/**
 * Counts the times, from the first, at which a group's people at risk stand out from the noise.
 * Only those are compared. Without noise, the count must still round to one person, hence 0.5.
 */
export const comparedTimes = (group: LifeTable, noise: number): number => visibleTimes(group, noise, 0.5);

const equalHazards = (groups: readonly LifeTable[], noise: number, isCox: boolean, end = Infinity): Comparison => ({
  ends: groups.map((group) => Math.min(end, comparedTimes(group, noise))),
  logRatios: groups.slice(1).map(() => 0),
  isCox,
});

export const logRankTest = (groups: readonly LifeTable[], noise: number): NonNullable<FitStatistics['logRank']> => {
  const comparison = equalHazards(groups, noise, false);
  const { score, covariance } = scoreOf(groups, comparison);
  const slopes = slopesOf(groups, comparison);
  const bySampling = withEigenvalues(eigenpairs(covariance), (value) => Math.max(value, 0));
  const byNoise = (i: number, j: number): number => noise ** 2 * sum(slopes.map(({ slope }) => slope[i]! * slope[j]!));
  const withNoise = bySampling.map((row, i) => row.map((value, j) => value + byNoise(i, j)));
  const chiSquare = quadraticForm(inverseOf(withNoise), score);
  return { chiSquare, degreesOfFreedom: score.length, p: chiSquareTail(chiSquare, score.length) };
};

const NEWTON_STEPS = 20;

/** Finds the log hazard ratios at which the score is zero, by Newton's method. */
const fitCox = (groups: readonly LifeTable[], noise: number, end: number): Comparison => {
  let comparison = equalHazards(groups, noise, true, end);
  for (let i = 0; i < NEWTON_STEPS; i++) {
    const { score, covariance } = scoreOf(groups, comparison);
    const step = times(inverseOf(covariance), score);
    // Shorten Newton's step so that no log ratio moves by more than 1.
    const longest = Math.max(1, ...step.map(Math.abs));
    comparison = { ...comparison, logRatios: comparison.logRatios.map((value, g) => value + step[g]! / longest) };
  }
  return comparison;
};

/** Returns the hazard of each later group over that of the first, in the first `end` times. */
export const hazardRatios = (groups: readonly LifeTable[], noise: number, end = Infinity): Estimate[] => {
  const comparison = fitCox(groups, noise, end);
  const slopes = slopesOf(groups, comparison);
  return inverseOf(scoreOf(groups, comparison).covariance).map((row, g) => {
    const squaredInfluences = slopes.map(({ slope }) => inner(row, slope) ** 2);
    const modelVariance = row[g]!;
    const robustVariance = sum(squaredInfluences.map((square, i) => square * slopes[i]!.count));
    const variance = Math.max(modelVariance, robustVariance) + noise ** 2 * sum(squaredInfluences);
    return mapped(around(comparison.logRatios[g]!, Math.sqrt(variance)), Math.exp);
  });
};

/**
 * Fits resampled people of one data set with noise, and compares each term with the plain fit of a
 * peer (statsmodels or lifelines).
 */
import { range } from '@scs/protocol/plan';
import type { Estimate } from '@scs/client';
import { termName } from '@scs/client/fit';
import { forecastOf } from '@scs/client/internal/fit/forecast.ts';
import { fitRows } from '@scs/statistics/internal/fit/testing/studies.ts';
import { seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import type { LoadedStudy } from './adjusted-study.ts';

/** Half of a year's privacy budget under the policy `study`. */
export const HALF_YEAR_RHO = 0.077;
/** The width of a 95 % confidence interval. */
const WIDTH_IN_STANDARD_ERRORS = 3.92;

type Fit = Awaited<ReturnType<typeof fitRows>>;
type Coefficient = Fit['coefficients'][number];

interface TermScore {
  readonly term: string;
  /** The median width of the intervals, over the width of the peer's. */
  readonly width: number;
  /** The share of the runs whose interval is bounded. */
  readonly bounded: number;
  /** The share of the runs whose interval holds the peer's value. */
  readonly coverage: number;
  /**
   * The share of the runs whose interval holds the median of the private estimates. A private fit
   * gives unusual people less weight, so that median can differ from the peer's value.
   */
  readonly weightedCoverage: number;
  /** The distance of that median from the peer's value, in the peer's standard errors. */
  readonly shift: number;
}

const median = (values: readonly number[]): number => Float64Array.from(values).toSorted()[values.length >> 1]!;
const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;
const widthOf = (estimate: Estimate | undefined): number => (estimate ? estimate.high - estimate.low : Infinity);

/** `estimates` has an item for each run. A missing or unbounded interval is a miss. */
const scoreTerm = (estimates: readonly (Coefficient | undefined)[], truth: Estimate, runs: number): TermScore => {
  const present = estimates.filter((estimate) => estimate !== undefined);
  const bounded = present.filter((estimate) => widthOf(estimate) < Infinity);
  const centre = median(bounded.map(({ value }) => value));
  const shareHolding = (value: number): number =>
    bounded.filter(({ low, high }) => low <= value && value <= high).length / runs;
  return {
    term: present[0]?.term ?? '',
    width: median(estimates.map(widthOf)) / widthOf(truth),
    bounded: bounded.length / runs,
    coverage: shareHolding(truth.value),
    weightedCoverage: shareHolding(centre),
    shift: (WIDTH_IN_STANDARD_ERRORS * (centre - truth.value)) / widthOf(truth),
  };
};

/** Fits bootstrap samples, and scores each term. */
export const resampledFits = async (
  { design, rows, plain }: LoadedStudy,
  runs: number,
): Promise<{ fits: Fit[]; terms: TermScore[] }> => {
  const uniform = seededUniform(1);
  const fits: Fit[] = [];
  for (const seed of range(runs)) {
    const sample = rows.map(() => rows[Math.floor(uniform() * rows.length)]!);
    fits.push(await fitRows(design, sample, HALF_YEAR_RHO, seed));
  }
  const terms = plain.map((truth, i) => {
    // Counting from the end skips any intercept.
    const estimates = fits.map(({ coefficients }) => coefficients.at(i - plain.length));
    return scoreTerm(estimates, truth, runs);
  });
  return { fits, terms };
};

/** Describes the data for a forecast: each listed value's share, each number's mean+-deviation. */
const expectationsOf = ({ design, rows, unexplained }: LoadedStudy): Record<string, string | number> => {
  const expected: Record<string, string | number> = {};
  for (const [i, { name, values, step }] of design.columns.entries()) {
    const cells = rows.map((row) => row[i]!);
    if (values) {
      for (const [index, value] of values.entries())
        expected[termName({ column: name, value })] = cells.filter((cell) => cell === index).length / cells.length;
    } else if (!step) {
      const centre = mean(cells);
      const deviation = Math.sqrt(mean(cells.map((cell) => (cell - centre) ** 2)));
      const isLabel = i === design.columns.length - 1;
      const spread = isLabel ? (unexplained ?? deviation) : deviation;
      expected[name] = `${centre}+-${spread}`;
    }
  }
  return expected;
};

/**
 * Forecasts the width of the exposure's interval from the true shares and deviations, and divides
 * it by the peer's width. The exposure is the first feature, whose effect the study is about.
 */
export const forecastWidth = async (study: LoadedStudy): Promise<number> => {
  const noise = { vaults: 3, microRho: BigInt(Math.round(1e6 * HALF_YEAR_RHO)), threshold: 60 };
  const { forecasts } = await forecastOf(study.design, noise, [study.rows.length], expectationsOf(study));
  const exposure = forecasts[0]!.intervals[0]!;
  return (2 * exposure.halfWidth) / widthOf(study.plain[0]);
};

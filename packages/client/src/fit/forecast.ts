/**
 * Foretells the width of a fit's intervals from public figures. It runs the real rounds over a few
 * made-up rows, each of which stands for many people.
 */
import type { Message } from '@scs/protocol/core';
import { noiseDraws, shapeOf, stepsOf } from '@scs/protocol/plan';
import type { Estimate } from '@scs/statistics/estimates';
import {
  fitInProcess,
  totalsOfRows,
  withoutNoise,
  type FitNoise,
  type RoundTotals,
  type FitNumbers,
} from '@scs/statistics/fit';
import type { FitDesign } from '@scs/planner/formats';
import type { FitExplanation } from '../api/explanation.ts';
import type { Expectations } from '../expected-figures.ts';
import { assumptionsOf } from './expectations.ts';
import { madeUpPeople, type Stratum } from './made-up-people.ts';

export type FitForecast = Pick<FitExplanation, 'peopleNeeded' | 'forecasts'> & { readonly assumes: Message };
type ForecastIntervals = FitForecast['forecasts'][number]['intervals'];

const halfWidth = (estimate: Estimate | undefined): number =>
  estimate ? (estimate.high - estimate.low) / 2 : Infinity;

const halfWidthsOf = ({ columns, training }: FitDesign, { coefficients, curves }: FitNumbers): Map<string, number> => {
  const hasIntercept = training.kind !== 'cox';
  const slopes = hasIntercept ? coefficients.slice(1) : coefficients;
  const widths = new Map(slopes.map((slope) => [slope.term, halfWidth(slope)]));
  const [first, second] = curves;
  if (first) widths.set('survival half-way', halfWidth(first.points[Math.ceil(stepsOf(columns[0]!) / 2)]));
  if (second) widths.set('hazard ratio', halfWidth(second.hazardRatio));
  return widths;
};

/** The subjects that a model needs, for a dozen features in three Vaults. */
const SUBJECTS_AT_EPSILON_1 = { items: 1000, predictor: 400 } as const;

/**
 * Returns the number of people at which noise hardly weakens a model that only predicts. This rule
 * of thumb scales the figures above from 12 features, 3 Vaults and an epsilon of 1.
 */
export const subjectsNeededFor = (
  kind: keyof typeof SUBJECTS_AT_EPSILON_1,
  features: number,
  vaults: number,
  epsilon: number,
): number => {
  const dozens = Math.max(features, 6) / 12;
  const atEpsilon1 = SUBJECTS_AT_EPSILON_1[kind] * Math.sqrt(dozens) * Math.sqrt(vaults / 3);
  return Math.ceil(Number((atEpsilon1 / epsilon).toPrecision(2)));
};

/**
 * The size of the reference simulation, which is large enough to make every fit precise. Widths for
 * other sizes are scaled from it.
 */
const MANY_PEOPLE = 10_000_000;
/** People are enough if noise at most doubles the width of each interval. */
const MAX_WIDENING = 2;
/** However small the noise is, a fit needs this multiple of the suppression threshold in people. */
const MIN_THRESHOLDS = 10;
/**
 * The simulation understates the noise variance of a weighted fit, in which unusual people count
 * less, by about this factor. Real rounds also choose their basis and steps from noised sums.
 */
const UNDERSTATED_NOISE = 2;

const addVectors = (a: readonly bigint[], b: readonly bigint[]): bigint[] => a.map((value, i) => value + b[i]!);

/**
 * Fits the made-up rows as if they were so many people, and returns each estimate's half width. A
 * stratum is a set of rows that together stand for a share of the people.
 */
const simulateWidths = async (
  design: FitDesign,
  strata: readonly Stratum[],
  noise: FitNoise,
  people: number,
): Promise<Map<string, number>> => {
  const roundTotals: RoundTotals = (round, parameters) => {
    const byStratum = strata.map(({ share, rows }) => {
      const peoplePerRow = (share * people) / rows.length;
      return totalsOfRows(design.training, rows, peoplePerRow)(round, parameters);
    });
    return byStratum.reduce(addVectors);
  };
  return halfWidthsOf(design, await fitInProcess(design, noise, roundTotals));
};

interface Simulation {
  readonly design: FitDesign;
  readonly strata: readonly Stratum[];
  readonly noise: FitNoise;
  /** The half widths for `MANY_PEOPLE` without noise. They shrink with the root of the people. */
  readonly noiselessWidths: ReadonlyMap<string, number>;
}

const intervalsFor = async (simulation: Simulation, people: number): Promise<ForecastIntervals> => {
  const { design, strata, noise, noiselessWidths } = simulation;
  const noisedWidths = await simulateWidths(design, strata, noise, people);
  const noiseFactor = design.training.weighted ? UNDERSTATED_NOISE : 1;
  return [...noiselessWidths].map(([name, widthForMany]) => {
    const samplingWidth = widthForMany * Math.sqrt(MANY_PEOPLE / people);
    const noisedWidth = noisedWidths.get(name) ?? Infinity;
    const noiseVariance = noisedWidth < Infinity ? Math.max(noisedWidth ** 2 - samplingWidth ** 2, 0) : 0;
    const missedVariance = (noiseFactor - 1) * noiseVariance;
    return { of: name, halfWidth: Math.sqrt(noisedWidth ** 2 + missedVariance), withoutNoise: samplingWidth };
  });
};

/** The largest factor by which noise widens an interval. */
const wideningFor = async (simulation: Simulation, people: number): Promise<number> => {
  const intervals = await intervalsFor(simulation, people);
  const bounded = intervals.filter((interval) => interval.withoutNoise < Infinity);
  return Math.max(1, ...bounded.map((interval) => interval.halfWidth / interval.withoutNoise));
};

/** Bisects on a logarithmic scale, from a billion people down, to within about 20 %. */
const enoughPeopleBySearch = async (simulation: Simulation): Promise<number> => {
  let enough = 100 * MANY_PEOPLE;
  for (let factor = Math.sqrt(MANY_PEOPLE); factor > 1.1; factor = Math.sqrt(factor))
    if ((await wideningFor(simulation, enough / factor)) <= MAX_WIDENING) enough /= factor;
  return enough;
};

/** The variance of noise over that of sampling is widening^2 - 1, and it falls as 1 / people. */
const enoughPeopleByFormula = async (simulation: Simulation): Promise<number> => {
  const widening = await wideningFor(simulation, MANY_PEOPLE);
  return (MANY_PEOPLE * (widening ** 2 - 1)) / (MAX_WIDENING ** 2 - 1);
};

const peopleNeededIn = async (simulation: Simulation): Promise<number> => {
  const { training } = simulation.design;
  // A regression widens its bounds as the number of people grows, so the formula does not hold.
  const enough = training.weighted ? await enoughPeopleBySearch(simulation) : await enoughPeopleByFormula(simulation);
  return Number(Math.max(enough, MIN_THRESHOLDS * simulation.noise.threshold).toPrecision(2));
};

const forecastOfPredictions = ({ training }: FitDesign, noise: FitNoise): FitForecast => {
  // This solves rho = epsilon^2 / 2, where rho is given in millionths.
  const epsilon = Math.sqrt(Number(noise.microRho) / 500_000);
  const { classes, scores } = shapeOf(training);
  const epsilonOfScore = epsilon / Math.sqrt(scores);
  return {
    peopleNeeded: subjectsNeededFor('predictor', training.features.length, noiseDraws(noise), epsilonOfScore),
    forecasts: [],
    assumes: classes > 0 ? 'no class is rare' : 'the label has no long tail',
  };
};

/**
 * Forecasts the intervals, and the people needed. `sizes` are the numbers of people to foretell the
 * intervals for.
 */
export const forecastOf = async (
  design: FitDesign,
  noise: FitNoise,
  sizes: readonly number[],
  expected: Expectations = {},
): Promise<FitForecast> => {
  if (design.training.kind === 'predictor') return forecastOfPredictions(design, noise);
  const strata = madeUpPeople(design, expected);
  const noiselessWidths = await simulateWidths(design, strata, withoutNoise(noise), MANY_PEOPLE);
  const simulation: Simulation = { design, strata, noise, noiselessWidths };
  const peopleNeeded = await peopleNeededIn(simulation);
  const forecasts = await Promise.all(
    sizes.map(async (people) => ({ people, intervals: await intervalsFor(simulation, people) })),
  );
  return { peopleNeeded, forecasts, assumes: assumptionsOf(design, expected) };
};

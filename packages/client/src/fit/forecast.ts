/**
 * Foretells the width of a fit's intervals from public figures. It runs the real rounds over a few
 * made-up rows, each of which stands for many people.
 */
import { noiseDraws, stepsOf } from '@scs/protocol/plan';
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
import { assumptionsOf, madeUpPeople, type Expectations } from './expectations.ts';

export type FitForecast = Pick<FitExplanation, 'peopleNeeded' | 'forecasts' | 'assumes'>;

const halfWidth = (estimate: Estimate | undefined): number =>
  estimate ? (estimate.high - estimate.low) / 2 : Infinity;

const halfWidthsOf = ({ columns, training }: FitDesign, { coefficients, curves }: FitNumbers): Map<string, number> => {
  const widths = new Map(coefficients.slice(training.kind === 'cox' ? 0 : 1).map((one) => [one.term, halfWidth(one)]));
  const [first, second] = curves;
  if (first) widths.set('survival half-way', halfWidth(first.points[Math.ceil(stepsOf(columns[0]!) / 2)]));
  if (second) widths.set('hazard ratio', halfWidth(second.hazardRatio));
  return widths;
};

/** Subjects times epsilon, for a dozen features in three Vaults. */
const NEEDED = { logistic: 1000, items: 1000, trees: 2000 } as const;

/** A rule of thumb: with so many people, noise hardly weakens a model that only predicts. */
export const subjectsNeededFor = (
  kind: keyof typeof NEEDED,
  features: number,
  vaults: number,
  epsilon: number,
): number => {
  const dozens = Math.max(features, 6) / 12;
  const product = NEEDED[kind] * (kind === 'items' ? Math.sqrt(dozens) : dozens) * Math.sqrt(vaults / 3);
  return Math.ceil(Number((product / epsilon).toPrecision(2)));
};

/** So many people make every fit precise, and its intervals then shrink by simple laws. */
const MANY = 10_000_000;

/**
 * Finds by bisection, to within about 20 %, the people with whom noise doubles a width. Where
 * bounds widen as the people allow, no law says when noise doubles a width.
 */
const searchedPeople = async (widening: (people: number) => Promise<number>): Promise<number> => {
  let enough = 100 * MANY;
  for (let factor = Math.sqrt(MANY); factor > 1.1; factor = Math.sqrt(factor))
    if ((await widening(enough / factor)) <= 2) enough /= factor;
  return enough;
};

/** Real rounds find their basis and steps under noise, which about doubles its variance. */
const UNDERSTATED_NOISE = 2;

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
  const { training } = design;
  if (training.kind === 'trees') {
    // This solves rho = epsilon^2 / 2, where rho is given in millionths.
    const epsilon = Math.sqrt(Number(noise.microRho) / 500_000);
    const peopleNeeded = subjectsNeededFor('trees', training.features.length, noiseDraws(noise), epsilon);
    return { peopleNeeded, forecasts: [], assumes: 'at least a tenth of the labels is true' };
  }
  const strata = madeUpPeople(design, expected);
  const totalsFor =
    (people: number): RoundTotals =>
    (round, parameters) =>
      strata
        .map(({ share, rows }) => totalsOfRows(training, rows, (share * people) / rows.length)(round, parameters))
        .reduce((totals, ofStratum) => totals.map((total, i) => total + ofStratum[i]!));
  const widthsFor = async (people: number, under: FitNoise) =>
    halfWidthsOf(design, await fitInProcess(design, under, totalsFor(people)));
  const noiselessWidths = [...(await widthsFor(MANY, withoutNoise(noise)))];
  const understated = training.weighted ? UNDERSTATED_NOISE : 1;
  const intervalsFor = async (people: number) => {
    const noised = await widthsFor(people, noise);
    return noiselessWidths.map(([of, width]) => {
      const samplingWidth = width * Math.sqrt(MANY / people);
      const noisedWidth = noised.get(of) ?? Infinity;
      const noiseVariance = noisedWidth < Infinity ? Math.max(noisedWidth ** 2 - samplingWidth ** 2, 0) : 0;
      return {
        of,
        halfWidth: Math.sqrt(noisedWidth ** 2 + (understated - 1) * noiseVariance),
        withoutNoise: samplingWidth,
      };
    });
  };
  const widening = async (people: number): Promise<number> =>
    Math.max(
      1,
      ...(await intervalsFor(people))
        .filter((one) => one.withoutNoise < Infinity)
        .map((one) => one.halfWidth / one.withoutNoise),
    );
  // The noise's part of the variance falls with the number of people. It is to be three quarters.
  const enough =
    training.weighted || training.kind === 'cox'
      ? await searchedPeople(widening)
      : (MANY * ((await widening(MANY)) ** 2 - 1)) / 3;
  const peopleNeeded = Number(Math.max(enough, 10 * noise.threshold).toPrecision(2));
  const forecasts = await Promise.all(sizes.map(async (people) => ({ people, intervals: await intervalsFor(people) })));
  return { peopleNeeded, forecasts, assumes: assumptionsOf(design, expected) };
};

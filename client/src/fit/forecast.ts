/**
 * Foretells the width of a fit's intervals from public figures. It runs the real rounds over a few
 * made-up rows, each of which stands for many people.
 */
import { noiseDraws, range, RANGE_PARTS, STEP_PARTS, stepsOf, type FitColumn } from '@scs/protocol/plan';
import type { Estimate, FitExplanation, FitStatistics } from '../api.ts';
import { evenNormals, shuffled, SIMULATIONS } from '../sql/answer/gaussian.ts';
import { fitInProcess, totalsOfRows, withoutNoise, type FitDesign, type FitNoise } from './rounds.ts';

export type FitForecast = Pick<FitExplanation, 'peopleNeeded' | 'forecasts' | 'assumes'>;

const FEATURES =
  "features are unrelated, a number's deviation is a sixth of its range, and listed values are equally common. Skewed columns need far more people";
const ASSUMES: Readonly<Record<string, string>> = {
  ols: FEATURES,
  logit: `a fifth of the labels is true, ${FEATURES}`,
  cox: `a fifth of the people has the event, ${FEATURES}`,
  survival: 'groups are of equal size, half of each has the event, and the other half is followed to the end',
};

const featureRows = (columns: readonly FitColumn[]): number[][] => {
  const parts = columns.map(({ values }, seed) =>
    values
      ? shuffled(range(SIMULATIONS), seed).map((draw) =>
          values.slice(1).map((_, i) => Number(draw % values.length === i)),
        )
      : evenNormals(seed).map((draw) => [Math.round(RANGE_PARTS * (0.5 + draw / 6))]),
  );
  return range(SIMULATIONS).map((row) => parts.flatMap((part) => part[row]!));
};

const madeUpRows = ({ columns, training }: FitDesign): number[][] => {
  if (training.kind === 'ols') return featureRows(columns).map((row) => [...row, 1]);
  if (training.kind === 'logit')
    return featureRows(columns.slice(0, -1)).flatMap((row) => [1, 0, 0, 0, 0].map((label) => [...row, label, 1]));
  const steps = stepsOf(columns.find(({ step }) => step)!);
  if (training.kind === 'cox')
    return featureRows(columns.slice(0, -2)).flatMap((row, i) =>
      [1, 0, 0, 0, 0].map((event) => [...row, 1 + (event ? 1 + (i % steps) : steps) * STEP_PARTS, event, 1]),
    );
  const groups = columns.length > 2 ? columns[1]!.values!.map((_, i) => [i]) : [[]];
  return groups.flatMap((group) =>
    range(steps).flatMap((step) => [
      [1 + (step + 1) * STEP_PARTS, ...group, 1, 1],
      [1 + steps * STEP_PARTS, ...group, 0, 1],
    ]),
  );
};

const halfWidth = (estimate: Estimate | undefined): number =>
  estimate ? (estimate.high - estimate.low) / 2 : Infinity;

const halfWidthsOf = (
  { columns, training }: FitDesign,
  { coefficients, curves }: FitStatistics,
): Map<string, number> => {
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

/** A Cox model widens its bound as the people allow, so no law says where noise doubles a width. */
const searchedPeople = async (widening: (people: number) => Promise<number>): Promise<number> => {
  let enough = 100 * MANY;
  for (let factor = Math.sqrt(MANY); factor > 1.1; factor = Math.sqrt(factor))
    if ((await widening(enough / factor)) <= 2) enough /= factor;
  return enough;
};

/** `sizes` are the numbers of people to foretell the intervals for. */
export const forecastOf = async (
  design: FitDesign,
  noise: FitNoise,
  sizes: readonly number[],
): Promise<FitForecast> => {
  const { training } = design;
  const assumes = ASSUMES[training.kind];
  if (assumes === undefined) {
    const epsilon = Math.sqrt(Number(noise.microRho) / 500_000);
    const peopleNeeded = subjectsNeededFor('trees', training.features.length, noiseDraws(noise), epsilon);
    return { peopleNeeded, forecasts: [], assumes: 'at least a tenth of the labels is true' };
  }
  const rows = madeUpRows(design);
  const widthsFor = async (people: number, under: FitNoise) =>
    halfWidthsOf(design, await fitInProcess(design, under, totalsOfRows(training, rows, people / rows.length)));
  const plain = [...(await widthsFor(MANY, withoutNoise(noise)))];
  const intervalsFor = async (people: number) => {
    const noised = await widthsFor(people, noise);
    return plain.map(([of, width]) => ({
      of,
      halfWidth: noised.get(of) ?? Infinity,
      withoutNoise: width * Math.sqrt(MANY / people),
    }));
  };
  const widening = async (people: number): Promise<number> =>
    Math.max(...(await intervalsFor(people)).map((one) => one.halfWidth / one.withoutNoise));
  // The noise's part of the variance falls with the number of people. It is to be three quarters.
  const enough =
    training.kind === 'cox' ? await searchedPeople(widening) : (MANY * ((await widening(MANY)) ** 2 - 1)) / 3;
  const peopleNeeded = Number(Math.max(enough, 10 * noise.threshold).toPrecision(2));
  const forecasts = await Promise.all(sizes.map(async (people) => ({ people, intervals: await intervalsFor(people) })));
  return { peopleNeeded, forecasts, assumes };
};

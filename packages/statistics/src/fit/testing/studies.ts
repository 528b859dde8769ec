/** Fits to plain rows without an executor, and made-up patients whose true model is known. */
import { RANGE_PARTS, roundOf, roundRho, STEP_PARTS, type FitColumn, type FitSpec } from '@scs/protocol/plan';
import { fitTraining } from '@scs/protocol/rules';
import { trainOn } from '@scs/protocol/testing/training.ts';
import { withNewestMethod } from '@scs/planner/internal/fit/method.ts';
import type { FitDesign } from '@scs/planner/internal/formats/fit-design.ts';
import { seededNormal, seededUniform } from '../../numbers/gaussian.ts';
import { fitInProcess, statisticsUnder, totalsOfRows, withoutNoise } from '../rounds.ts';
import type { ModelStatistics } from '../statistics.ts';

/** A number, or the index of a listed value, for each column. NaN stands for NULL. */
export type PlainRow = readonly number[];

export const numeric = (name: string, low: number, high: number): FitColumn => ({
  name,
  low: `${low}`,
  high: `${high}`,
});
export const listed = (name: string, values = ['false', 'true']): FitColumn => ({ name, values });
export const duration = (high: number, step: number): FitColumn => ({
  ...numeric('days', 0, high),
  step: `${step}`,
  whole: true,
});

/** The method is the newest, unless `options` have that field. */
export const designWith = (options: FitSpec, ...columns: FitColumn[]): FitDesign => {
  const outcome = options.kind === 'survival' || options.kind === 'cox' ? { time: 't', event: 'e' } : { label: 'y' };
  const fit = 'method' in options ? options : withNewestMethod(options);
  const training = fitTraining({ ...outcome, ...fit, columns });
  if (!training.ok) throw new Error(JSON.stringify(training.rejection));
  return { columns, training: training.value };
};

export const designOf = (kind: FitSpec['kind'], ...columns: FitColumn[]): FitDesign => designWith({ kind }, ...columns);

export const encoderOf = ({ columns, training }: FitDesign): ((row: PlainRow) => Int32Array) => {
  const encoders = columns.flatMap(({ values, low, high, step, whole }, i): ((row: PlainRow) => number)[] => {
    if (training.kind === 'predictor') return [(row) => 1 + (row[i]! - Number(low ?? 0)) / Number(step ?? 1)];
    if (step) return [(row) => Math.max(0, 1 + Math.ceil((row[i]! * STEP_PARTS) / Number(step)))];
    if (training.kind === 'survival' || whole) return [(row) => row[i]!];
    if (values) return values.slice(1).map((_, place) => (row) => Number(row[i] === place + 1));
    const least = Number(low);
    const factor = RANGE_PARTS / (Number(high) - least);
    return [(row) => Math.round((row[i]! - least) * factor)];
  });
  encoders.push((row) => Number(!row.includes(Number.NaN)));
  return (row) => new Int32Array(encoders.map((encode) => encode(row)));
};

/** A resample holds the same row many times, and its vector is computed once. */
const totalsOf = (design: FitDesign, rows: readonly PlainRow[]): ReturnType<typeof totalsOfRows> => {
  const counts = new Map<PlainRow, number>();
  for (const row of rows) counts.set(row, (counts.get(row) ?? 0) + 1);
  const groups = [...Map.groupBy(counts.keys(), (row) => counts.get(row))].map(([count, own]) =>
    totalsOfRows(design.training, own.map(encoderOf(design)), count),
  );
  return (round, parameters) =>
    groups
      .map((totals) => totals(round, parameters))
      .reduce(
        (all, own) => all.map((total, i) => total + own[i]!),
        totalsOfRows(design.training, [])(round, parameters),
      );
};

const VAULTS = 3;

/** `rho` is the cost in each of three Vaults. Without it, there is no noise. */
export const fitRows = (
  design: FitDesign,
  rows: readonly PlainRow[],
  rho?: number,
  seed = 0,
): Promise<ModelStatistics> => {
  const { training } = design;
  const exact = totalsOf(design, rows);
  const noise = { vaults: VAULTS, microRho: BigInt(Math.round(1e6 * (rho ?? 1))), threshold: 60 };
  if (rho === undefined) return fitInProcess(design, withoutNoise(noise), exact);
  const normal = seededNormal(-1 - seed);
  return fitInProcess(design, noise, (round, parameters) => {
    const microRho = Number(roundRho(training, round, noise.microRho));
    const deviation = roundOf(training, round).bound * Math.sqrt((VAULTS * 500_000) / microRho);
    return exact(round, parameters).map((sum) => sum + BigInt(Math.round(deviation * normal())));
  });
};

/** The statistics of a saved fit of a removed kind, without noise. */
export const savedFitOf = (design: FitDesign, rows: readonly PlainRow[]): ModelStatistics => {
  const noise = withoutNoise({ vaults: 1, microRho: 1n, threshold: 60 });
  return statisticsUnder(design, noise, trainOn(design.training, [rows.map(encoderOf(design))]));
};

export interface Study {
  readonly design: FitDesign;
  readonly sample: (people: number, seed: number) => PlainRow[];
}

const within = (low: number, high: number, value: number): number => Math.min(high, Math.max(low, value));
const FEATURES = [numeric('age', 18, 100), listed('sex', ['F', 'M']), numeric('creatinine', 0.4, 2.5)];

const regressionStudy = (
  design: FitDesign,
  truth: readonly [number, ...number[]],
  labelOf: (score: number, uniform: number, normal: number) => number,
): Study & { readonly truth: readonly number[] } => ({
  design,
  truth,
  sample: (people, seed) => {
    const uniform = seededUniform(2 * seed);
    const normal = seededNormal(2 * seed + 1);
    return Array.from({ length: people }, () => {
      const age = within(18, 100, Math.round(58 + 15 * normal()));
      const sex = Number(uniform() < 0.48);
      const row = [age, sex, within(0.4, 2.5, Math.exp(0.004 * (age - 60) + 0.2 * sex + 0.27 * normal() - 0.1))];
      const score = row.reduce((sum, value, i) => sum + value * truth[i + 1]!, truth[0]);
      return [...row, labelOf(score, uniform(), normal())];
    });
  },
});

export const bloodPressure = regressionStudy(
  designOf('linear', ...FEATURES, numeric('pressure', 70, 200)),
  [100, 0.5, 4, 6],
  (score, _, normal) => within(70, 200, score + 15 * normal),
);

export const mortality = regressionStudy(
  designOf('logistic', ...FEATURES, listed('died')),
  [-6, 0.06, 0.35, 0.7],
  (score, uniform) => Number(uniform < 1 / (1 + Math.exp(-score))),
);

/** The daily hazards of women and men. */
export const HAZARDS = [0.0006, 0.0009] as const;

export const followUp: Study = {
  design: designOf('survival', duration(2000, 50), listed('sex', ['F', 'M']), listed('died')),
  sample: (people, seed) => {
    const uniform = seededUniform(seed);
    return Array.from({ length: people }, () => {
      const sex = uniform() < 0.5 ? 1 : 0;
      const death = Math.ceil(-Math.log(uniform()) / HAZARDS[sex]);
      const lastContact = Math.min(2000, Math.ceil(-Math.log(uniform()) / 0.0003));
      return [Math.min(death, lastContact), sex, Number(death <= lastContact)];
    });
  },
};

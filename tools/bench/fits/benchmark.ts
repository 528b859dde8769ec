/** The coverage and the width of the intervals of fits, beside statsmodels and lifelines. */
import { range, stepsOf } from '@scs/protocol/plan';
import type { Estimate } from '@scs/client';
import type { FitNumbers } from '@scs/client/fit';
import { fitRows } from '@scs/statistics/internal/fit/testing/studies.ts';
import { seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { step } from '../../scripts/host/progress.ts';
import { RHOS } from '../budgets.ts';
import type { BenchReport } from '../report.ts';
import { peerFits, PEERS, type PeerFit } from './peers.ts';
import { populations, type Population } from './populations.ts';

const [RHO] = RHOS.fits;

/** Curves are compared at each fifth of their length. */
const timesOf = ({ design }: Population): number[] => {
  const [time] = design.columns;
  if (!time?.step) return [];
  return [1, 2, 3, 4].map((fifths) => Math.round((stepsOf(time) * fifths) / 5) * Number(time.step));
};

/** A number that a fit lacks is undefined. */
type Estimates = readonly (Estimate | undefined)[];

/** A fit's estimates, under the peers' names and in their order. */
const numbersOf = ({ coefficients, curves }: FitNumbers, times: readonly number[]): Record<string, Estimates> => ({
  coefficients,
  curves: curves.flatMap(({ points }) => times.map((time) => points.find((point) => point.time === time))),
  medians: curves.map(({ median }) => median),
  'hazard ratio': [curves[1]?.hazardRatio],
});

const widthOf = (estimate: Estimate | undefined): number => (estimate ? estimate.high - estimate.low : Infinity);
const median = (values: readonly number[]): number => Float64Array.from(values).toSorted()[values.length >> 1]!;
/** Rounds down to a tenth of a percent. */
const percent = (part: number, whole: number): string =>
  whole === 0 ? '' : `${(Math.floor((1000 * part) / whole) / 10).toFixed(1)} %`;
const ratioText = (ratio: number): string => (ratio < Infinity ? ratio.toFixed(2) : 'unbounded');

const ratioRangeText = (ratios: readonly number[]): string => {
  const least = ratioText(Math.min(...ratios));
  const greatest = ratioText(Math.max(...ratios));
  return least === greatest ? least : `${least} to ${greatest}`;
};

const namedNumbers = ({ numbers }: PeerFit): [name: string, truths: Estimate[]][] =>
  Object.entries(numbers).filter(([, truths]) => truths.length > 0);

/** Fits `runs` samples of so many people, which are drawn with replacement. */
const fitSamples = async ({ design, rows }: Population, people: number, runs: number): Promise<FitNumbers[]> => {
  const fitted: FitNumbers[] = [];
  const uniform = seededUniform(people);
  for (const seed of range(runs)) {
    const sample = range(people).map(() => rows[Math.floor(uniform() * rows.length)]!);
    fitted.push(await fitRows(design, sample, RHO, seed));
  }
  return fitted;
};

/** Counts the bounded intervals of all runs, and those among them that hold their truth. */
const countIntervals = (
  estimatesByRun: readonly Estimates[],
  truths: readonly Estimate[],
): { bounded: number; holding: number } => {
  let bounded = 0;
  let holding = 0;
  for (const estimates of estimatesByRun)
    for (const [i, { value }] of truths.entries()) {
      const estimate = estimates[i];
      if (estimate && widthOf(estimate) < Infinity) {
        bounded++;
        if (estimate.low <= value && value <= estimate.high) holding++;
      }
    }
  return { bounded, holding };
};

const sampledRows = async (
  population: Population,
  peer: PeerFit,
  people: number,
  runs: number,
): Promise<string[][]> => {
  const fitted = await fitSamples(population, people, runs);
  // The peer fits the whole population. On a sample, its intervals would be so many times as wide.
  const widening = Math.sqrt(population.rows.length / people);
  return namedNumbers(peer).map(([name, truths]) => {
    const estimatesByRun = fitted.map((fit) => numbersOf(fit, timesOf(population))[name]!);
    const { bounded, holding } = countIntervals(estimatesByRun, truths);
    const widthRatios = truths.map((truth, i) => {
      const ourWidth = median(estimatesByRun.map((estimates) => widthOf(estimates[i])));
      return ourWidth / (widthOf(truth) * widening);
    });
    return [
      `${population.name}: ${name}`,
      people.toLocaleString('en-US'),
      percent(fitted.filter(({ trusted }) => trusted).length, fitted.length),
      percent(bounded, runs * truths.length),
      percent(holding, bounded),
      ratioRangeText(widthRatios),
    ];
  });
};

/** Compares our fit of the whole population, without noise, with the peer's. */
const agreementRows = async (population: Population, peer: PeerFit): Promise<string[][]> => {
  const ours = await fitRows(population.design, population.rows);
  const numbers = numbersOf(ours, timesOf(population));
  const row = (name: string, ratios: readonly number[]): string[] => {
    const largestDifference = Math.max(...ratios.map((ratio) => Math.abs(ratio - 1)));
    return [`${population.name}: ${name}`, `${(100 * largestDifference).toPrecision(2)} %`];
  };
  const rows = namedNumbers(peer).map(([name, truths]) => {
    const ratios = truths.map(({ value }, i) => numbers[name]![i]!.value / value);
    return row(name, ratios);
  });
  if (peer.logRank) rows.push(row('log-rank statistic', [ours.logRank!.chiSquare / peer.logRank]));
  return rows;
};

interface Size {
  readonly runs: number;
  /** The sizes of the samples. */
  readonly people: readonly number[];
  /** The size of each generated population. */
  readonly generated: number;
}

export const fits = async ({ runs, people: sizes, generated }: Size): Promise<BenchReport> => {
  const allPopulations = await populations(generated);
  const peers = await step('statsmodels and lifelines fit the populations', () =>
    peerFits(allPopulations.map((one) => ({ kind: one.design.training.kind, rows: one.rows, times: timesOf(one) }))),
  );
  const slowRuns = Math.max(1, Math.floor(runs / 4));
  const sampled: string[][] = [];
  const agreement: string[][] = [];
  for (const [i, population] of allPopulations.entries()) {
    agreement.push(...(await agreementRows(population, peers[i]!)));
    for (const people of sizes) {
      const isSlow = people > 10_000 && population.design.training.kind !== 'survival';
      const measure = (): Promise<string[][]> => sampledRows(population, peers[i]!, people, isSlow ? slowRuns : runs);
      sampled.push(...(await step(`${population.name}, ${people} people`, measure)));
    }
  }
  return {
    name: 'fits',
    work: [
      `Each row draws ${runs} samples with replacement from a population, or ${slowRuns} for a regression of 50,000 people. The real rounds fit each sample at rho ${RHO} in each of three Vaults, with normal noise of the samplers' variance. The truth is the fit of ${PEERS.join(' and ')} to the whole population.`,
      "Coverage counts only the intervals that are bounded. A width is the median over the samples, over the peer's without noise at that size, and the table has the least and the greatest of a row's numbers. statsmodels uses robust standard errors (HC0).",
      'flchain is from Dispenzieri and others 2012. Its regressions explain kappa and death by age, sex and creatinine, with creatinine cut at 2.2 and kappa at 4.5. With outliers, the ranges reach to 11 and 21.',
    ],
    tables: [
      { head: ['fit', 'people', 'trusted', 'bounded', 'coverage', "width over the peer's"], rows: sampled },
      { head: ['without noise', 'largest difference from the peer'], rows: agreement },
    ],
  };
};

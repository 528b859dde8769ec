/** The coverage and the width of the intervals of fits, beside statsmodels and lifelines. */
import { range, stepsOf } from '@scs/protocol/plan';
import type { Estimate } from '@scs/client';
import type { FitNumbers } from '@scs/client/fit';
import { fitRows } from '@scs/statistics/internal/fit/testing/studies.ts';
import { seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { step } from '../../scripts/host/progress.ts';
import type { BenchReport } from '../report.ts';
import { peerFits, PEERS, type PeerFit } from './peers.ts';
import { populations, type Population } from './populations.ts';

const RHO = 0.1;

/** Curves are compared at each fifth of their length. */
const timesOf = ({
  design: {
    columns: [time],
  },
}: Population): number[] =>
  time?.step ? [1, 2, 3, 4].map((fifths) => Math.round((stepsOf(time) * fifths) / 5) * Number(time.step)) : [];

/** A fit's estimates, under the peers' names and in their order. */
const numbersOf = (
  { coefficients, curves }: FitNumbers,
  times: readonly number[],
): Record<string, readonly (Estimate | undefined)[]> => ({
  coefficients,
  curves: curves.flatMap(({ points }) => times.map((time) => points.find((point) => point.time === time))),
  medians: curves.map(({ median }) => median),
  'hazard ratio': [curves[1]?.hazardRatio],
});

const widthOf = (estimate: Estimate | undefined): number => (estimate ? estimate.high - estimate.low : Infinity);
const median = (values: readonly number[]): number => Float64Array.from(values).toSorted()[values.length >> 1]!;
const percent = (held: readonly boolean[]): string =>
  held.length === 0 ? '' : `${(Math.floor((1000 * held.filter(Boolean).length) / held.length) / 10).toFixed(1)} %`;
const ratioText = (ratio: number): string => (ratio < Infinity ? ratio.toFixed(2) : 'unbounded');
const namedNumbers = ({ numbers }: PeerFit) => Object.entries(numbers).filter(([, truths]) => truths.length > 0);

const sampledRows = async (
  population: Population,
  peer: PeerFit,
  people: number,
  runs: number,
): Promise<string[][]> => {
  const { name, design, rows } = population;
  const fits: FitNumbers[] = [];
  const uniform = seededUniform(people);
  for (const seed of range(runs))
    fits.push(
      await fitRows(
        design,
        range(people).map(() => rows[Math.floor(uniform() * rows.length)]!),
        RHO,
        seed,
      ),
    );
  return namedNumbers(peer).map(([what, truths]) => {
    const estimatesByRun = fits.map((fit) => numbersOf(fit, timesOf(population))[what]!);
    const held = estimatesByRun.flatMap((numbers) =>
      truths.flatMap(({ value }, i) =>
        widthOf(numbers[i]) < Infinity ? [numbers[i]!.low <= value && value <= numbers[i]!.high] : [],
      ),
    );
    const ratios = truths.map(
      (truth, i) =>
        median(estimatesByRun.map((numbers) => widthOf(numbers[i]))) /
        (widthOf(truth) * Math.sqrt(rows.length / people)),
    );
    return [
      `${name}: ${what}`,
      people.toLocaleString('en-US'),
      percent(fits.map(({ trusted }) => trusted)),
      percent(range(runs * truths.length).map((i) => i < held.length)),
      percent(held),
      [...new Set([Math.min(...ratios), Math.max(...ratios)].map(ratioText))].join(' to '),
    ];
  });
};

const agreementRows = async (population: Population, peer: PeerFit): Promise<string[][]> => {
  const ours = await fitRows(population.design, population.rows);
  const numbers = numbersOf(ours, timesOf(population));
  const row = (what: string, ratios: readonly number[]): string[] => [
    `${population.name}: ${what}`,
    `${(100 * Math.max(...ratios.map((ratio) => Math.abs(ratio - 1)))).toPrecision(2)} %`,
  ];
  return [
    ...namedNumbers(peer).map(([what, truths]) =>
      row(
        what,
        truths.map(({ value }, i) => numbers[what]![i]!.value / value),
      ),
    ),
    ...(peer.logRank ? [row('log-rank statistic', [ours.logRank!.chiSquare / peer.logRank])] : []),
  ];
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
  const sampled: string[][] = [];
  const agreement: string[][] = [];
  for (const [i, population] of allPopulations.entries()) {
    agreement.push(...(await agreementRows(population, peers[i]!)));
    for (const people of sizes) {
      const isSlow = people > 10_000 && population.design.training.kind !== 'survival';
      const measure = () => sampledRows(population, peers[i]!, people, isSlow ? runs / 4 : runs);
      sampled.push(...(await step(`${population.name}, ${people} people`, measure)));
    }
  }
  return {
    name: 'fits',
    work: [
      `Each row draws ${runs} samples with replacement from a population, or ${runs / 4} for a regression of 50,000 people. The real rounds fit each sample at rho ${RHO} in each of three Vaults, with normal noise of the samplers' variance. The truth is the fit of ${PEERS.join(' and ')} to the whole population.`,
      "Coverage counts only the intervals that are bounded. A width is the median over the samples, over the peer's without noise at that size, and the table has the least and the greatest of a row's numbers. statsmodels uses robust standard errors (HC0).",
      'flchain is from Dispenzieri and others 2012. Its regressions explain kappa and death by age, sex and creatinine, with creatinine cut at 2.2 and kappa at 4.5. With outliers, the ranges reach to 11 and 21.',
    ],
    tables: [
      { head: ['fit', 'people', 'trusted', 'bounded', 'coverage', "width over the peer's"], rows: sampled },
      { head: ['without noise', 'largest difference from the peer'], rows: agreement },
    ],
  };
};

/**
 * Scores the rule that marks a noised number as "may be biased". The confidence interval of an
 * unmarked number should hold the truth, and a number with little bias should stay unmarked.
 */
import { total } from '@scs/statistics/numbers';
import { median } from '../figures.ts';
import type { BenchTable } from '../report.ts';

/**
 * A scenario is a generated data set with one question. Its group says how difficult it is:
 * - tame: the data are well behaved;
 * - hard: the data invite a bias, for example by their skew;
 * - hidden: the bias comes from too few people to stand out from the noise.
 */
export type Group = 'tame' | 'hard' | 'hidden';

/** A number under one draw of noise. A withheld number counts as marked, and its value is NaN. */
export interface Drawn {
  readonly value: number;
  readonly low: number;
  readonly high: number;
  readonly isMarked: boolean;
}

export interface MeasuredNumber {
  readonly truth: number;
  readonly draws: readonly Drawn[];
  /**
   * The widths that the intervals have without the marking rule, and without the privacy budget
   * that the rule spends. Only tame scenarios are compared with them.
   */
  readonly plainWidths?: readonly number[];
}

export interface Measured {
  readonly kind: string;
  readonly group: Group;
  readonly numbers: readonly MeasuredNumber[];
}

/** Generates the scenario of `seed`, and answers its question `draws` times with new noise. */
export type Family = (seed: number, draws: number) => Promise<Measured>;

const mean = (numbers: readonly number[]): number => total(numbers) / numbers.length;
const percent = (share: number): string => (Number.isNaN(share) ? '' : `${(100 * share).toFixed(1)} %`);
const numbersOf = (scenarios: readonly Measured[]) => scenarios.flatMap(({ numbers }) => numbers);

const coverage = (numbers: readonly MeasuredNumber[], among: 'marked' | 'unmarked'): number =>
  mean(
    numbers.flatMap(({ truth, draws }) =>
      draws
        .filter(({ isMarked }) => isMarked === (among === 'marked'))
        .map(({ low, high }) => Number(low <= truth && truth <= high)),
    ),
  );

const markedShare = (numbers: readonly MeasuredNumber[]): number =>
  mean(numbers.flatMap(({ draws }) => draws.map(({ isMarked }) => Number(isMarked))));

/** Whether the mean error over the draws is below half their standard deviation. */
const hasSmallBias = ({ truth, draws }: MeasuredNumber): boolean => {
  const values = draws.map(({ value }) => value).filter(Number.isFinite);
  const centre = mean(values);
  const variance = total(values.map((value) => (value - centre) ** 2)) / (values.length - 1);
  return Math.abs(centre - truth) < Math.sqrt(variance) / 2;
};

/** The geometric mean, over the numbers, of the growth of each one's median width. */
const widthGrowth = (numbers: readonly MeasuredNumber[]): number => {
  const logRatios = numbers.map(({ draws, plainWidths = [] }) =>
    draws.length > 0 && plainWidths.length > 0
      ? Math.log(median(draws.map(({ low, high }) => high - low)) / median(plainWidths))
      : NaN,
  );
  return Math.exp(mean(logRatios.filter(Number.isFinite))) - 1;
};

const rowOf = (name: string, scenarios: readonly Measured[]): string[] => {
  const numbers = numbersOf(scenarios);
  const shares = [
    coverage(numbers, 'unmarked'),
    markedShare(numbers),
    coverage(numbers, 'marked'),
    markedShare(numbers.filter(hasSmallBias)),
    scenarios.every(({ group }) => group === 'tame') ? widthGrowth(numbers) : NaN,
  ];
  return [name, String(scenarios.length), ...shares.map(percent)];
};

/** Hidden scenarios count only in their own row. */
export const scoreTable = (title: string, scenarios: readonly Measured[]): BenchTable => {
  const { tame = [], hard = [], hidden = [] } = Object.groupBy(scenarios, ({ group }) => group);
  const visible = [...tame, ...hard];
  return {
    head: [
      title,
      'scenarios',
      'unmarked that hold',
      'marked',
      'marked that hold',
      'marked at a small bias',
      'wider by',
    ],
    rows: [
      rowOf('all but the hidden', visible),
      rowOf('all tame', tame),
      ...Array.from(
        Map.groupBy(visible, ({ kind }) => kind),
        ([kind, ofKind]) => rowOf(kind, ofKind),
      ),
      rowOf('hidden', hidden),
    ],
  };
};

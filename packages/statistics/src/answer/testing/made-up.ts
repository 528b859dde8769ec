/** Builds the estimator's inputs by hand, so that a test needs neither a planner nor a Task. */
import { HEAVIEST, heldAtMost } from '@scs/protocol/catalogue';
import type { Contribution, Estimate } from '@scs/protocol/sql';
import { SIMULATIONS } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import type { NormHistogram } from '../clipping/histogram.ts';
import type { Loss } from '../clipping/loss.ts';
import { noisedSum } from '../clipping/restored-sum.ts';
import type { DerivableAnswer } from '../estimate/roll-up.ts';
import type { NoisedValue } from '../estimate/statistics.ts';
import { plusOrMinus } from '../intervals/possible.ts';
import type { PrintableAggregate, PrintableMeasure, PrintableSum, Statistic } from '../printable.ts';
import type { Bias, EstimatedAggregate, EstimatedSum } from '../sums.ts';

export const noised = (values: Estimate['values'], deviation = 0): Estimate => ({ values, deviation });

export const aMeasure = (
  kind: Statistic['kind'] | Statistic,
  sums: readonly number[],
  more: Partial<PrintableMeasure> = {},
): PrintableMeasure => ({
  statistic: typeof kind === 'string' ? ({ kind } as Statistic) : kind,
  sums,
  type: 'numeric',
  whole: false,
  ...more,
});

export const aSum = (fn: Contribution['fn'], more: Partial<PrintableSum> = {}): PrintableSum => ({
  label: fn,
  of: { fn } as Contribution,
  scale: fn === 'sum' ? 'decimal' : 'count',
  maxNorm: fn === 'people' ? 1 : Infinity,
  sensitivity: 1,
  ...more,
});

export const anAggregate = (
  sums: readonly PrintableSum[],
  measures: readonly PrintableMeasure[] = [],
  more: Partial<PrintableAggregate> = {},
): PrintableAggregate => ({
  block: { keyCount: more.keys?.length ?? 0, measures },
  keys: [],
  dimensions: [],
  sums,
  factors: [],
  isJoined: false,
  ...more,
});

export const aDimension = (...cells: string[]) =>
  ({
    cells,
    key: { op: 'column', name: cells.join('') },
    value: { op: 'column', name: cells.join('') },
  }) as unknown as PrintableAggregate['dimensions'][number];

export const anAnswer = (sums: readonly Estimate[], more: Partial<DerivableAnswer> = {}): DerivableAnswer => ({
  sums,
  scaledDown: undefined,
  ...more,
});

export const aRelease = (threshold: number) => ({ task: 'answer', threshold, plan: { statements: [] } });

/** One loss for each simulation. `lostAt` takes a rank from 1 to 199. */
export const someLosses = (kept: number, lostAt: (rank: number) => number, more: Partial<Loss> = {}): Loss[] =>
  Array.from({ length: SIMULATIONS }, (_, i) => ({
    people: 10,
    lost: lostAt(i + 1),
    kept,
    squares: 0,
    hasOutliers: false,
    ...more,
  }));

export const anEstimatedSum = (released: Estimate, more: Partial<EstimatedSum> = {}): EstimatedSum => ({
  ...noisedSum(released, 1),
  noised: released,
  ...more,
});

/** Nothing is added back. `changes` has further facts about the sums, by their indices. */
export const asEstimated = (
  aggregate: PrintableAggregate,
  answer: DerivableAnswer,
  changes: Readonly<Record<number, Partial<EstimatedSum>>> = {},
): EstimatedAggregate => ({
  aggregate,
  answer,
  hiddenPeople: 0,
  sums: answer.sums.map((released, i) =>
    anEstimatedSum(released, {
      plain: { sum: aggregate.sums[i]!, released, bound: answer.bounds?.[i] ?? Infinity },
      ...changes[i],
    }),
  ),
});

/** Its draws lie evenly over its interval, in rising order. */
export const aValue = (value: number, halfWidth = 0, more: Partial<NoisedValue> = {}): NoisedValue => ({
  value,
  interval: () => plusOrMinus(value, halfWidth),
  draws: () => Array.from({ length: SIMULATIONS }, (_, run) => value + (halfWidth * (run - 99)) / 96),
  ...more,
});

export const aBias = (likely: number, most = likely, openSides: readonly number[] = []): Bias => ({
  likely,
  most,
  openSides,
});

/** It has the people of some bins by their indices. Bin i ends at 2^(i / 2). */
export const aHistogram = (people: Readonly<Record<number, number>>, deviation: number): NormHistogram => ({
  edges: Array.from({ length: 40 }, (_, bin) => 2 ** (bin / 2)),
  values: Array.from({ length: 41 }, (_, bin) => people[bin] ?? 0),
  deviation,
});

/** The lowest `heaviest` that is true of these norms. */
export const lowestHeaviest = (norms: readonly number[]): number => {
  const falling = norms.toSorted((a, b) => b - a);
  const { share, people } = HEAVIEST.smallestGroup;
  const amount = total(norms);
  let held = 0;
  const needed = falling.map((norm, i) => {
    held += norm;
    return i + 1 < Math.max(people, share * norms.length) ? 0 : held / amount / heldAtMost(1, i + 1, norms.length);
  });
  return Math.ceil(Math.max(...needed));
};

export const meanOf = (numbers: readonly number[]): number => total(numbers) / numbers.length;
export const deviationOf = (numbers: readonly number[]): number =>
  Math.sqrt(meanOf(numbers.map((number) => number ** 2)) - meanOf(numbers) ** 2);

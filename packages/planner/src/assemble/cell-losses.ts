/** Says for which sums a Task may release what clipping took from each cell. */
import { binCount, cellCount, MAX_WEIGHT } from '@scs/protocol/sql';
import type { DraftStatement } from './assemble.ts';
import { hasKnownBound } from './sums-statements.ts';
import { isOfPlainSums, type PrivateAggregate, type PrivateSum } from '../model.ts';

/** Losses can double an output. A report up to this size stays far below a Task's limits. */
const FEW_NUMBERS = 2000;

export const hasFewNumbers = (aggregates: readonly PrivateAggregate[]): boolean =>
  aggregates
    .flatMap(({ dimensions, sums }) => sums.map(({ of }) => cellCount({ dimensions: [...dimensions] }) * binCount(of)))
    .reduce((sum, size) => sum + size, 0) <= FEW_NUMBERS;

/** A sample's squares lose the same people as its values. */
const mayBeClipped = (sum: PrivateSum): boolean =>
  !sum.isCentred && sum.squaresOf === undefined && (sum.perRow !== undefined || !hasKnownBound(sum));

/** The indices of the sums behind counts, sums and means that a bound may clip. */
export const measurableSums = ({ block, sums }: PrivateAggregate): number[] => {
  // Where each person is in one cell, a cell's mean tells as much for free.
  if (sums[0]!.maxNorm <= 1) return [];
  const judged = block.measures.filter((one) => isOfPlainSums(one) || one.statistic.kind === 'sampleMean');
  return [...sums.entries()]
    .filter(([index, sum]) => judged.some((one) => one.sums.includes(index)) && mayBeClipped(sum))
    .map(([index]) => index);
};

/** Sums that share a factor lose the same people, so the last stands for all. */
export const lastOfEachFactor = ({ factors }: PrivateAggregate, indices: readonly number[]): number[] =>
  Array.from(Map.groupBy(indices, (index) => factors[index] ?? `alone ${index}`).values(), (alike) => alike.at(-1)!);

export const withLossesOf = (draft: DraftStatement, indices: readonly number[]): DraftStatement => {
  if (indices.length === 0 || draft.statement.kind !== 'sums') return draft;
  const losses = indices.map((sum) => ({ sum, weight: MAX_WEIGHT }));
  return { ...draft, statement: { ...draft.statement, losses } };
};

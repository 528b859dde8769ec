/** From the slices' noised outputs to the result (rules S5, S8, B7, M2): sums number by number, cells below the minimum suppressed. Pure. */
import { outputParts, quantileOfHistogram, vectorOf, type OutputPart, type Plan, type SliceOutput, type TaskResult } from '@scs/protocol';

/**
 * The noisy sum is what is tested, so that suppression says no more than the sum would (S5). A subject may be counted by up to
 * `overlapBound` Vaults, so the threshold is that many times the minimum (B1).
 */
export const isSuppressed = (noisyCount: bigint, { minimumResultCardinality, overlapBound }: Plan): boolean =>
  noisyCount < BigInt(minimumResultCardinality) * BigInt(overlapBound);

/** Adds outputs that came without masks. */
export const summed = (outputs: readonly SliceOutput[]): readonly bigint[] =>
  outputs.map(({ cells }) => cells).reduce((sums, cells) => sums.map((sum, i) => sum + cells[i]!));

/** What a measure says of a cell: the sum as it is (of a mean, too: whoever reads it divides), or the value of the grid. */
const valueOf = (sums: readonly bigint[], cell: number, { measure, offset, width }: OutputPart): bigint => {
  const numbers = sums.slice(offset + cell * width, offset + (cell + 1) * width);
  return measure?.kind === 'quantile' ? BigInt(measure.grid[quantileOfRank(numbers, measure.rank)]!) : numbers[0]!;
};
const quantileOfRank = (bins: readonly bigint[], { numerator, denominator }: { numerator: number; denominator: number }): number =>
  quantileOfHistogram(bins, { numerator: BigInt(numerator), denominator: BigInt(denominator) });

export const combine = (envelope: string, plan: Plan, sums: readonly bigint[], vaults: number): TaskResult => {
  const measures = outputParts(plan).filter(({ measure }) => measure);
  const vector = vectorOf(plan);
  const shown = (label: string, cell: number, count: bigint): TaskResult['cells'][number] =>
    measures.length === 0 ? { label, count } : { label, count, values: measures.map((part) => valueOf(sums, cell, part)) };
  return {
    envelope,
    cells: plan.group.cells.map(({ label }, cell) => (isSuppressed(sums[cell]!, plan) ? { label } : shown(label, cell, sums[cell]!))),
    vaults,
    epsilon: plan.epsilon,
    cellsPerSubject: plan.cellsPerSubject,
    ...(vector && { vector: isSuppressed(sums[0]!, plan) ? vector : { ...vector, values: sums.slice(1) } }),
    ...(plan.measures && { measures: plan.measures }),
  };
};

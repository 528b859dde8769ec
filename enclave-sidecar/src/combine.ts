/**
 * Builds the result from the slices' noised outputs (rules S5, S8, B7, M2). Outputs are added
 * element by element, and cells below the minimum are suppressed. All functions are pure.
 */
import {
  hasThreshold,
  outputParts,
  reportLayoutOf,
  vectorOf,
  type OutputPart,
  type Plan,
  type PlanVector,
} from '@scs/protocol/plan';
import { quantileOfHistogram } from '@scs/protocol/privacy';
import { suppressCells } from '@scs/protocol/sql';
import type { SliceOutput, TaskResult } from '@scs/protocol/task';

/**
 * Suppression tests the noisy sum, so it reveals no more than that sum would (S5). Up to
 * `overlapBound` Vaults may count the same subject, so the minimum is multiplied by it (B1).
 */
export const minShownCount = ({ minimumResultCardinality, overlapBound }: Plan): bigint =>
  BigInt(minimumResultCardinality) * BigInt(overlapBound);
export const isSuppressed = (noisyCount: bigint, plan: Plan): boolean => noisyCount < minShownCount(plan);

/** Adds lists of one length, element by element. There must be at least one. */
export const addNumbers = (lists: readonly (readonly bigint[])[]): readonly bigint[] =>
  lists.reduce((sums, numbers) => sums.map((sum, i) => sum + numbers[i]!));

/** Adds outputs that came without masks. */
export const sumOutputs = (outputs: readonly SliceOutput[]): readonly bigint[] =>
  addNumbers(outputs.map(({ cells }) => cells));

/**
 * Returns a measure's value in a cell: a grid value for a quantile, otherwise the sum. For a mean,
 * the reader divides that sum by the count.
 */
const valueOf = (sums: readonly bigint[], cell: number, { measure, offset, width }: OutputPart): bigint => {
  const numbers = sums.slice(offset + cell * width, offset + (cell + 1) * width);
  if (measure?.kind !== 'quantile') return numbers[0]!;
  const rank = { numerator: BigInt(measure.rank.numerator), denominator: BigInt(measure.rank.denominator) };
  return BigInt(measure.grid[quantileOfHistogram(numbers, rank)]!);
};

/**
 * Returns the vector with null for each suppressed element. An element of a vector may come from
 * very few subjects. It is shown only if reaching it takes at least the minimum number of subjects,
 * each contributing the maximum (S5, ADR 0058).
 */
const suppressVector = (plan: Plan, vector: PlanVector, sums: readonly bigint[]): NonNullable<TaskResult['vector']> => {
  const { program, round } = plan.compute!;
  // The sums of a round are steps of a model over all its subjects, and `verify` needs every one.
  if (round) return { ...vector, values: [...sums] };
  const values = sums.map((sum, i) => {
    const feature = program.kind === 'features' ? program.features[i] : undefined;
    // A feature without a condition describes all who take part, whose count has been tested.
    if (feature?.where.length === 0 && feature.kind !== 'column') return sum;
    const maxContribution = Math.min(vector.bound, program.kind === 'rule' ? 1 : (feature?.most ?? Infinity));
    const magnitude = program.kind === 'module' && sum < 0n ? -sum : sum;
    return isSuppressed(magnitude / BigInt(maxContribution), plan) ? null : sum;
  });
  return values.every((value) => value === null) ? vector : { ...vector, values };
};

/** Builds the result from `sums`, the added outputs of `vaults` Vaults. */
export const combine = (envelope: string, plan: Plan, sums: readonly bigint[], vaults: number): TaskResult => {
  const terms = { vaults, epsilon: plan.epsilon, cellsPerSubject: plan.cellsPerSubject };
  const report = reportLayoutOf(plan);
  if (report) {
    const numbers = suppressCells(report, sums, minShownCount(plan));
    return { envelope, cells: plan.group.cells.map(({ label }) => ({ label })), ...terms, numbers };
  }
  const measures = outputParts(plan).filter(({ measure }) => measure);
  const vector = vectorOf(plan);
  const visibleCell = (label: string, cell: number, count: bigint): TaskResult['cells'][number] =>
    measures.length === 0
      ? { label, count }
      : { label, count, values: measures.map((part) => valueOf(sums, cell, part)) };
  return {
    envelope,
    cells: plan.group.cells.map(({ label }, cell) =>
      isSuppressed(sums[cell]!, plan) ? { label } : visibleCell(label, cell, sums[cell]!),
    ),
    ...terms,
    ...(vector && { vector: isSuppressed(sums[0]!, plan) ? vector : suppressVector(plan, vector, sums.slice(1)) }),
    ...(hasThreshold(plan) && { threshold: true }),
    ...(plan.measures && { measures: plan.measures }),
  };
};

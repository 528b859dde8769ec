/**
 * Builds a task's result from the noised outputs of its slices, one from each Vault (rules S5, S8,
 * B7, M2). The outputs are added element by element. A cell (one group of the answer) is suppressed
 * if it has too few subjects. All functions are pure.
 */
import {
  cellLabels,
  cellsPerSubjectOf,
  computeOf,
  hasThreshold,
  isReport,
  minShownCount,
  outputParts,
  shownReportNumbers,
  vectorOf,
  type NoiseShares,
  type OutputPart,
  type Plan,
  type PlanVector,
} from '@scs/protocol/plan';
import { quantileOfHistogram } from '@scs/protocol/privacy';
import type { SliceOutput, TaskResult } from '@scs/protocol/task';

/** Suppression tests the noisy sum, so it reveals no more than that sum would (S5). */
export const isSuppressed = (noisyCount: bigint, plan: Plan): boolean => noisyCount < minShownCount(plan);

/** Adds lists of one length, element by element. There must be at least one. */
export const addNumbers = (lists: readonly (readonly bigint[])[]): readonly bigint[] =>
  lists.reduce((sums, numbers) => sums.map((sum, i) => sum + numbers[i]!));

/** Adds outputs that came without masks. */
export const sumOutputs = (outputs: readonly SliceOutput[]): readonly bigint[] =>
  addNumbers(outputs.map(({ cells }) => cells));

/**
 * Returns a measure's value in a cell. The measure has `width` sums for each cell, from `offset`
 * on. For a quantile they are a histogram, which selects a value of the measure's grid. Any other
 * measure gives its sum, which the reader of a mean divides by the count.
 */
const measureValue = (sums: readonly bigint[], cell: number, { measure, offset, width }: OutputPart): bigint => {
  const numbers = sums.slice(offset + cell * width, offset + (cell + 1) * width);
  if (measure?.kind !== 'quantile') return numbers[0]!;
  const rank = { numerator: BigInt(measure.rank.numerator), denominator: BigInt(measure.rank.denominator) };
  return BigInt(measure.grid[quantileOfHistogram(numbers, rank)]!);
};

/**
 * An element of a vector may come from very few subjects. It is shown only if reaching its sum takes at least the
 * minimum number of subjects, each contributing the maximum (S5; docs/design/models.md, "Selecting the top scores").
 */
const isElementSuppressed = (plan: Plan, vector: PlanVector, index: number, sum: bigint): boolean => {
  const { program } = computeOf(plan)!;
  const feature = program.kind === 'features' ? program.features[index] : undefined;
  // A feature without a condition covers all participants, and the caller has tested their count.
  if (feature?.where.length === 0 && feature.kind !== 'column') return false;
  // One subject adds at most 1 under a rule, and at most `most` to a feature.
  const maxOfProgram = program.kind === 'rule' ? 1 : (feature?.most ?? Infinity);
  const maxContribution = Math.min(vector.bound, maxOfProgram);
  const magnitude = program.kind === 'module' && sum < 0n ? -sum : sum;
  return isSuppressed(magnitude / BigInt(maxContribution), plan);
};

/**
 * Returns the vector with null for each suppressed element, or without values if all are
 * suppressed. `sums` has the count of subjects, and then the elements.
 */
const suppressVector = (plan: Plan, vector: PlanVector, sums: readonly bigint[]): NonNullable<TaskResult['vector']> => {
  if (isSuppressed(sums[0]!, plan)) return vector;
  const elements = sums.slice(1);
  // A round of training sums over all its subjects, and the command `verify` needs every element.
  if (computeOf(plan)!.round) return { ...vector, values: elements };
  const values = elements.map((sum, index) => (isElementSuppressed(plan, vector, index, sum) ? null : sum));
  return values.every((value) => value === null) ? vector : { ...vector, values };
};

/** Returns each cell's count and measures. A suppressed cell has only its label. */
const resultCells = (plan: Plan, sums: readonly bigint[]): TaskResult['cells'] => {
  const measures = outputParts(plan).filter(({ measure }) => measure);
  return cellLabels(plan).map((label, cell): TaskResult['cells'][number] => {
    const count = sums[cell]!;
    if (isSuppressed(count, plan)) return { label };
    if (measures.length === 0) return { label, count };
    return { label, count, values: measures.map((part) => measureValue(sums, cell, part)) };
  });
};

/** Builds the result from `sums`, the added outputs of `vaults` Vaults, which may have shared their noise. */
export const combine = (
  envelope: string,
  plan: Plan,
  sums: readonly bigint[],
  vaults: number,
  noiseShares?: NoiseShares,
): TaskResult => {
  const terms = {
    vaults,
    epsilon: plan.epsilon,
    cellsPerSubject: cellsPerSubjectOf(plan),
    ...(noiseShares && { noiseShares }),
  };
  if (isReport(plan)) {
    const numbers = shownReportNumbers(plan, sums, terms);
    return { envelope, cells: cellLabels(plan).map((label) => ({ label })), ...terms, numbers };
  }
  const vector = vectorOf(plan);
  return {
    envelope,
    cells: resultCells(plan, sums),
    ...terms,
    ...(vector && { vector: suppressVector(plan, vector, sums) }),
    ...(hasThreshold(plan) && { threshold: true }),
    ...(plan.kind === 'query' && plan.measures && { measures: plan.measures }),
  };
};

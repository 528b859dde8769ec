/**
 * The layout of a slice's output (rules S8, M1). The counts of all cells come first, in the plan's
 * order, then each measure's numbers, cell by cell. The layout is public, because it follows from
 * the plan alone. Outputs of several Vaults are added element by element.
 *
 * A slice is one Vault's part of a task, and a cell is one group of the answer. The summed vector
 * of a compute task comes last. A SQL report has a layout of its own (sql/layout.ts).
 */
import { MAX_SQL_OUTPUT_VALUES, outputVectors } from '../sql/layout.ts';
import type { NoisedPlan } from '../sql/mechanism.ts';
import type { PlanVector } from './compute-plan.ts';
import { computeOf, measuresOf, reportOf, type Plan, type PlanMeasure } from './plan.ts';

/**
 * The most numbers in one output: those of the largest SQL report, and one count of the people
 * above `Plan.recordCap`. The pairs of 100 items in a round of training fit, too.
 */
export const MAX_OUTPUT_VALUES = MAX_SQL_OUTPUT_VALUES + 1;

/** Returns the plan's report with all that decides the layout and the noise of its output. */
export const reportLayoutOf = (plan: Plan): NoisedPlan | undefined => {
  const report = reportOf(plan);
  return report && { ...report, recordCap: plan.recordCap };
};

export const vectorOf = (plan: Plan): PlanVector | undefined => {
  const output = computeOf(plan)?.output;
  return output?.kind === 'vector' ? output : undefined;
};

/** The labels of a result's cells. Only a query divides its people into several. */
export const cellLabels = (plan: Plan): readonly string[] =>
  plan.kind === 'query' ? plan.group.cells.map(({ label }) => label) : ['all'];

/** The number of these cells that a subject may enter (S8). */
export const cellsPerSubjectOf = (plan: Plan): number => (plan.kind === 'query' ? plan.cellsPerSubject : 1);

export interface OutputPart {
  /** The part with the counts has neither a measure nor a vector. */
  readonly measure?: PlanMeasure;
  readonly vector?: PlanVector;
  readonly offset: number;
  /** The numbers per cell: the bins of a quantile's histogram, otherwise one. */
  readonly width: number;
  readonly length: number;
}

const widthOf = (measure: PlanMeasure): number => (measure.kind === 'quantile' ? measure.grid.length : 1);

/** Returns the parts in output order, counts first. A round of training has only its vector. */
export const outputParts = (plan: Plan): readonly OutputPart[] => {
  const report = reportLayoutOf(plan);
  if (report) return outputVectors(report).map(({ offset, size }) => ({ offset, width: 1, length: size }));
  const vector = vectorOf(plan);
  const sums = vector && { vector, width: vector.length, length: vector.length };
  if (sums && computeOf(plan)?.round) return [{ ...sums, offset: 0 }];
  const cells = cellLabels(plan).length;
  let offset = cells;
  const parts: OutputPart[] = [{ offset: 0, width: 1, length: cells }];
  for (const measure of measuresOf(plan) ?? []) {
    const width = widthOf(measure);
    parts.push({ measure, offset, width, length: cells * width });
    offset += cells * width;
  }
  return sums ? [...parts, { ...sums, offset }] : parts;
};

export const outputLength = (plan: Plan): number => outputParts(plan).reduce((sum, { length }) => sum + length, 0);

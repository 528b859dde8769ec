/** Releases 7 and 8 wrote other SQL for two kinds of step. A stored run is found by that text, and read by its analysis. */
import type { PlannedRows } from '@scs/planner';
import { planBaseline } from '../../cohort/baseline.ts';
import { planComparisonWithoutLeftOut } from '../../cohort/comparison.ts';
import type { StepSpec } from '../schema.ts';

/** Undefined if the step's SQL has never changed. Throws ScsError. */
export const earlierAnalysisOf = (spec: StepSpec, rows: PlannedRows) => {
  if (spec.kind === 'baseline' || spec.kind === 'sites')
    return { kind: spec.kind, analysis: planBaseline(spec, rows, false) };
  if (spec.kind === 'comparison') return { kind: spec.kind, analysis: planComparisonWithoutLeftOut(spec, rows) };
  return undefined;
};

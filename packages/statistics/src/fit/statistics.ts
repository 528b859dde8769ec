/** Turns the last round of a fit into its numbers, and says whether they can be trusted. */
import { advisingNote, MORE_BUDGET, noteOf, type Note } from '@scs/protocol/core';
import { onlyPredicts, type ModelQuality, type ModelState } from '@scs/protocol/plan';
import type { FittedModel } from '@scs/planner/formats';
import type { Coefficient } from '../estimates.ts';
import { coxFindings } from './legacy/cox.ts';
import { regressionFindings } from './legacy/regression.ts';
import { treeFindings } from './legacy/trees.ts';
import { weightedFindings } from './weighted/findings.ts';
import { around, mapped } from './estimates.ts';
import type { FitFindings, FitNumbers, FitOutcome } from './findings.ts';
import { predictorFindings } from './predictor/findings.ts';
import { survivalFindings } from './survival.ts';

export interface ModelStatistics extends FitNumbers, Pick<FitFindings, 'problems' | 'cautions' | 'hiddenByNoise'> {
  readonly model?: FittedModel;
}

const findingsOf = (outcome: FitOutcome): FitFindings => {
  if (outcome.training.weighted) return weightedFindings(outcome);
  if (outcome.training.kind === 'predictor') return predictorFindings(outcome);
  if (outcome.training.kind === 'survival') return survivalFindings(outcome);
  if (outcome.training.kind === 'cox') return coxFindings(outcome);
  return outcome.training.kind === 'trees' ? treeFindings(outcome) : regressionFindings(outcome);
};

/** In thousandths. A training reports `LabelLeaks` from the same AUC on. */
const LEAKING_AUC = 980;

const constantLabelNote = (name: string): Note =>
  advisingNote(
    'constant-label',
    {
      fault: `${name} has one value, or noise alone explains its rarer one.`,
      remedies: 'Change the label, or raise the budget.',
      remedy: MORE_BUDGET,
    },
    { columns: [name] },
  );

const unfinishedNote = ({ training, state }: FitOutcome): Note => {
  const opening = training.weighted ? 'The fit ended' : 'This is the model';
  return noteOf(
    'fit-unfinished',
    `${opening} after round ${state.rounds} of ${training.rounds}. kubectl symphony status of the fit's Task says why it went no further.`,
  );
};

const leakedLabelNote = (name: string): Note =>
  noteOf('label-leaked', `Some feature all but equals ${name}. Remove what is not known before it is.`, {
    columns: [name],
  });

/** The problems that the rounds show, beside those of a card. The last column is the label. */
const roundProblems = (outcome: FitOutcome): Note[] => {
  const { columns, training, state } = outcome;
  const label = columns.at(-1)!.name;
  if (state.stop === 'labels') return [constantLabelNote(label)];
  if (state.rounds < training.rounds && !state.stop) return [unfinishedNote(outcome)];
  if (onlyPredicts(training.kind)) return [];
  const { value: auc = 0, noise = 0 } = state.quality ?? {};
  const leastAuc = auc - 2 * noise;
  return leastAuc >= LEAKING_AUC ? [leakedLabelNote(label)] : [];
};

/**
 * The AUC is computed from counts in ten bands of scores. They hide the order within each band,
 * which lowers the AUC by up to about this much.
 */
const BANDS_LOSS = 0.02;

/** Turns an AUC in thousandths into a share. Its interval covers the noise and the bands. */
export const aucOf = ({ value, noise }: Pick<ModelQuality, 'value' | 'noise'>) => {
  const estimate = around(value / 1000, noise / 1000);
  const shares = mapped({ ...estimate, high: estimate.high + BANDS_LOSS }, (auc) => Math.min(Math.max(auc, 0), 1));
  // Despite its name, `noiseOnly` marks a number that may be biased.
  return { ...shares, noiseOnly: true as const };
};

const withPValueIfBounded = (term: Coefficient): Coefficient =>
  Number.isFinite(term.low) || Number.isFinite(term.high) ? term : { ...term, p: NaN };

const NOTHING = { people: null, incomplete: null, coefficients: [], curves: [] };

/**
 * Computes a fit's statistics. `state` is undefined if the aggregator suppressed it. Never throws.
 */
export const statisticsOf = (given: Omit<FitOutcome, 'state'>, state: ModelState | undefined): ModelStatistics => {
  if (!state) {
    const problem = noteOf(
      'fit-suppressed',
      `The noised count of people ${given.training.kind === 'predictor' ? 'with a label' : 'without a NULL'} is below ${given.threshold}. Widen the statement, or raise the budget.`,
    );
    return { ...NOTHING, trusted: false, problems: [problem] };
  }
  const outcome = { ...given, state };
  const findings = findingsOf(outcome);
  const problems = [...roundProblems(outcome), ...findings.problems];
  return {
    ...NOTHING,
    ...findings,
    coefficients: (findings.coefficients ?? []).map(withPValueIfBounded),
    ...(state.quality && { auc: aucOf(state.quality) }),
    trusted: problems.length === 0,
    problems,
  };
};

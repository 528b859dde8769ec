/** The tables that span all steps: main estimates, repeated rehearsals, and the budget. */
import type { Repeats, StudyResult } from '@scs/client/study';
import { LIST, NOISE_AND_SAMPLING, numberText } from './cells.ts';
import { rhoText } from './methods.ts';
import { inSubgroup, type ReportedStep, type Row, type Table } from './section.ts';

const rowOf = (label: string, ...texts: readonly string[]): Row => ({ label, cells: texts.map((text) => ({ text })) });

const headingOf = ({ step, outcome, adjustedFor = [], warnings }: ReportedStep): Row => {
  const isUntrusted = step.kind === 'fit' && !step.answer.statistics.trusted;
  const caveat = isUntrusted ? ' (do not trust: see the warnings)' : ' (see the warnings)';
  const adjustment = adjustedFor.length > 0 ? `, adjusted for ${LIST.format(adjustedFor)}` : '';
  return rowOf(inSubgroup(`${step.title}: ${outcome}${adjustment}`, step) + (warnings.length > 0 ? caveat : ''));
};

/** A rehearsal exists to show these before the budget is spent. */
export const changedConclusions = ({ findings }: ReportedStep): string[] =>
  findings.flatMap(({ label, cells }) =>
    cells
      .filter(({ hasCrossed }) => hasCrossed)
      .map(
        ({ text, truth }) =>
          `The conclusion changed for “${label}”: p is ${text}, but ${truth} without noise. A rehearsal with --runs counts how often a main effect's conclusion changes.`,
      ),
  );

export const findingsTable = (steps: readonly ReportedStep[]): Table => ({
  caption: 'Main estimates',
  headings: ['Analysis', 'Estimate (95 % CI)', 'p'],
  rows: steps
    .filter(({ findings }) => findings.length > 0)
    .flatMap((one) => [headingOf(one), ...one.findings.map((row) => ({ ...row, isIndented: true }))]),
  notes: [
    NOISE_AND_SAMPLING,
    'A regression is shown by its first variable.',
    'Nothing is adjusted for multiple comparisons.',
  ],
});

export const repeatsTable = ({ runs, effects, allKept }: Repeats): Table => ({
  caption: `Conclusions in ${runs} rehearsals`,
  headings: ['Effect', 'Without noise', 'Runs that agree'],
  rows: [
    ...effects.map(({ step, of, conclusion, kept }) => rowOf(`${step}: ${of}`, conclusion, String(kept))),
    rowOf('All together', '', String(allKept)),
  ],
  notes: ['All runs have the same people, and new noise. The other tables show one run.'],
});

export const budgetTable = ({ steps, spent }: StudyResult): Table => {
  const spending = (label: string, rho: number, tasks: readonly string[]): Row =>
    rowOf(label, numberText(rho && (spent.percent * rho) / spent.rho, 1), rhoText(rho), tasks.join(', '));
  const unused = spent.runs.filter(({ outcome }) => outcome !== 'used');
  return {
    caption: 'Privacy budget by step',
    headings: ['Step', 'Budget, %', 'ρ at each site', ...(spent.runs.length > 0 ? ['Task'] : [])],
    rows: [
      ...steps.map((step) => spending(inSubgroup(step.title, step), step.spent.rho, step.tasks)),
      ...unused.map(({ step, outcome, rho, task }) => spending(`A ${outcome} run of ${step}`, rho, [task])),
      spending('Total', spent.rho, []),
    ],
    notes: ["Percentages are of the submitter's budget. The total counts each Task once, and gives ε."],
  };
};

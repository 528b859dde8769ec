/** The tables that span all steps: repeated rehearsals and the budget. */
import type { Repeats, StudyResult } from '@scs/client/study';
import { numberText } from './cells.ts';
import { rhoText } from './methods.ts';
import type { Row, Table } from './section.ts';

const rowOf = (label: string, ...texts: readonly string[]): Row => ({ label, cells: texts.map((text) => ({ text })) });

export const repeatsTable = ({ runs, effects, allKept }: Repeats): Table => ({
  caption: `Conclusions in ${runs} rehearsals`,
  headings: ['Effect', 'Without noise', 'Runs that agree', 'Runs that failed'],
  rows: [
    ...effects.map(({ step, of, conclusion, kept, failed }) =>
      rowOf(`${step}: ${of}`, conclusion, String(kept), String(failed)),
    ),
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
      ...steps.map((step) => spending(step.title, step.spent.rho, step.tasks)),
      ...unused.map(({ step, outcome, rho, task }) => spending(`A ${outcome} run of ${step}`, rho, [task])),
      spending('Total', spent.rho, []),
    ],
    notes: ["Percentages are of the submitter's budget. The total counts each Task once, and gives ε."],
  };
};

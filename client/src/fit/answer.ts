/** A fit with all that its reader needs: warnings, notes, and the Task behind it. */
import type { FitSpec } from '@scs/protocol/plan';
import type { PlainFit } from '../api.ts';
import { answerOf } from '../sql/output/json.ts';
import type { PrintableAnswer } from '../sql/output/printable-answer.ts';
import { formatRoughly } from '../sql/output/values.ts';
import type { ModelStatistics } from './statistics/statistics.ts';

export interface FitAnswer extends Pick<PrintableAnswer, 'warnings' | 'tasks' | 'trial'>, Pick<PlainFit, 'runs'> {
  readonly sql: string;
  readonly fit: FitSpec;
  readonly statistics: ModelStatistics;
  readonly withoutNoise?: ModelStatistics;
  readonly notes: readonly string[];
}

export const notesOn = (
  { kind, columns = [] }: FitSpec,
  { coefficients, curves, auc, trusted }: ModelStatistics,
): string[] => {
  const references = columns
    .slice(0, -1)
    .flatMap(({ name, values: [first] = [] }) =>
      first === undefined || first === 'false' ? [] : `${name} = ${first}`,
    );
  const ranges = columns.flatMap(({ name, low, high, step }) =>
    high === undefined || step ? [] : `${name} from ${formatRoughly(Number(low))} to ${formatRoughly(Number(high))}`,
  );
  const notes = [
    [
      !trusted && coefficients.length > 0 && ranges.length > 0,
      `The noise grows with the ranges: ${ranges.join(', ')}.`,
    ],
    [coefficients.length > 0, 'Standard errors, p-values and intervals hold both sampling and noise.'],
    [
      kind === 'cox',
      'Each hazard ratio is adjusted for the other features. If it changes with time or along a feature, early times and usual values count more than in a plain Cox model.',
    ],
    [coefficients.length > 0 && references.length > 0, `Listed values are compared with ${references.join(', ')}.`],
    [
      curves.length > 0,
      'Curves, medians, ratios and the test hold both sampling and noise. A band holds at each time by itself.',
    ],
    [curves.length > 0, `The curves have steps of ${columns[0]?.step}, and end where too few people are at risk.`],
    [curves.length > 1, 'A hazard ratio leaves out the times after the one that it names, when too few are at risk.'],
    [auc !== undefined, 'The AUC is measured on the people to whom the model was fitted.'],
    [true, `The intervals of counts${auc ? ' and of the AUC' : ''} cover noise alone.`],
  ] as const;
  return notes.flatMap(([applies, note]) => (applies ? note : []));
};

export const fitWarnings = ({ warnings, statistics: { problems } }: FitAnswer): string[] => [
  ...warnings,
  ...problems.map((problem, i) => (i === 0 ? `Do not trust this fit. ${problem}` : problem)),
];

/** In JSON, an infinite number is null. */
export const plainFit = (answer: FitAnswer, now: Date): PlainFit => {
  const { sql, statistics, withoutNoise, runs, notes } = answer;
  const { kind, label, time, event, by } = answer.fit;
  return {
    warnings: fitWarnings(answer),
    kind,
    label,
    time,
    event,
    by,
    sql,
    ...statistics,
    notes,
    tasks: answerOf({ ...answer, tables: [] }, now).tasks,
    ...(withoutNoise && { withoutNoise }),
    ...(runs && { runs }),
  };
};

/** A fit with all that its reader needs: warnings, notes, and the Task behind it. */
import { noteOf, prefixedNote, textsOf, type Note } from '@scs/protocol/core';
import type { FitColumn, FitSpec } from '@scs/protocol/plan';
import type { Estimate, FitStatistics, Weighting } from '@scs/statistics/estimates';
import { formatRoughly } from '@scs/statistics/numbers';
import type { FitNumbers, ModelStatistics } from '@scs/statistics/fit';
import type { PlainFit } from '../api/fit.ts';
import { answerOf, plainNote } from '../sql/output/json.ts';
import type { PrintableAnswer } from '../sql/output/printable-answer.ts';
import { briefNotes } from '../sql/output/brief-notes.ts';
import { taskNotes } from '../sql/output/notes.ts';
import { notesIn, type Tool } from '../sql/output/tools.ts';

export interface FitAnswer
  extends
    Pick<PrintableAnswer, 'warnings' | 'tasks' | 'trial' | 'fileNotes' | 'tool'>,
    Pick<PlainFit, 'runs' | 'heldOut'> {
  readonly sql: string;
  readonly fit: FitSpec;
  readonly statistics: ModelStatistics;
  readonly withoutNoise?: ModelStatistics;
  readonly notes: readonly Note[];
}

/** Writes "12.3 % (11.0 to 13.5)", with the interval rounded outward. */
const percentText = ({ value, low, high }: Estimate): string =>
  `${(100 * value).toFixed(1)} % (${Math.floor(1000 * low) / 10} to ${Math.ceil(1000 * high) / 10})`;

const weightingNotes = (
  { kind, label, time }: FitSpec,
  { removed, skewed, residuals, longestExposure }: Weighting,
): Note[] => {
  const notes = [
    noteOf(
      'people-weighted',
      `People with unusual features count less, which removed ${percentText(removed)} of all weight. Where the model is wrong, that moves a coefficient from the plain fit's.`,
    ),
  ];
  if (skewed.length > 0) {
    const text = `Intervals reach further towards zero for ${skewed.join(', ')}, as far values often flatten a plain slope.`;
    notes.push(noteOf('intervals-widened', text, { terms: skewed }));
  }
  if (residuals) {
    const fromWhere =
      kind === 'poisson' ? 'above a usual prediction, and more above a high one' : 'from its prediction';
    const text = `${label} counts as at most ${formatRoughly(residuals.limit)} ${fromWhere}. That clipped ${percentText(residuals.clipped)} of the people. Coefficients describe the clipped label, and intervals reach further out where one side was clipped more.`;
    notes.push(noteOf('residuals-clipped', text, { columns: label ? [label] : [] }));
  }
  if (longestExposure) {
    const text = `${time} counts as at most ${formatRoughly(longestExposure)}, and the events of a longer one in proportion.`;
    notes.push(noteOf('exposure-clipped', text, { columns: time ? [time] : [] }));
  }
  return notes;
};

/** Names the reference value of each listed feature but a boolean, as in "ward = lung". */
const referenceTexts = (columns: readonly FitColumn[]): string[] => {
  const withoutLabel = columns.slice(0, -1);
  return withoutLabel.flatMap(({ name, values }) => {
    const reference = values?.[0];
    return reference === undefined || reference === 'false' ? [] : [`${name} = ${reference}`];
  });
};

/** Names the range of each number but a survival time, as in "age from 18 to 99". */
const rangeTexts = (columns: readonly FitColumn[]): string[] =>
  columns
    .filter(({ high, step }) => high !== undefined && !step)
    .map(({ name, low, high }) => `${name} from ${formatRoughly(Number(low))} to ${formatRoughly(Number(high))}`);

const curveNotes = (curveCount: number, columns: readonly FitColumn[]): Note[] => {
  const notes = [
    noteOf(
      'interval-meaning',
      'Curves, medians, ratios and the test hold both sampling and noise. A band holds at each time by itself.',
    ),
    noteOf('curve-steps', `The curves have steps of ${columns[0]?.step}, and end where too few people are at risk.`),
  ];
  if (curveCount > 1) {
    const text = 'A hazard ratio leaves out the times after the one that it names, when too few are at risk.';
    notes.push(noteOf('hazard-ratio-meaning', text));
  }
  return notes;
};

const COX_MEANING =
  'Each hazard ratio is adjusted for the other features. If it changes with time or along a feature, early times and usual values count more than in a plain Cox model.';
const QUALITY_MEANING =
  'The quality is an estimate for new people like these. Its interval holds both sampling and noise.';
const INTERACTION_MEANING = "A term that interacts has its own row's effect where the other is 0, or at its reference.";

/** The notes that say how to read a fit's numbers, in the order in which they are printed. */
export const notesOn = (
  fit: FitSpec,
  { coefficients, curves, auc, card, trusted, weighting }: ModelStatistics,
): Note[] => {
  const { kind, columns = [] } = fit;
  const hasCoefficients = coefficients.length > 0;
  const references = referenceTexts(columns);
  const ranges = rangeTexts(columns);
  const notes: Note[] = [];
  if (hasCoefficients) {
    if (!trusted && !weighting && ranges.length > 0)
      notes.push(noteOf('wide-ranges', `The noise grows with the ranges: ${ranges.join(', ')}.`));
    notes.push(noteOf('interval-meaning', 'Standard errors, p-values and intervals hold both sampling and noise.'));
  }
  if (kind === 'cox') notes.push(noteOf('hazard-ratio-meaning', COX_MEANING));
  if (hasCoefficients && references.length > 0)
    notes.push(noteOf('reference-values', `Listed values are compared with ${references.join(', ')}.`));
  if (curves.length > 0) notes.push(...curveNotes(curves.length, columns));
  if (hasCoefficients && columns.some(({ interacts }) => interacts))
    notes.push(noteOf('interaction-meaning', INTERACTION_MEANING));
  if (card) notes.push(noteOf('interval-meaning', QUALITY_MEANING));
  else if (auc !== undefined)
    notes.push(noteOf('auc-in-sample', 'The AUC is measured on the people to whom the model was fitted.'));
  notes.push(
    noteOf('interval-meaning', `The intervals of counts${auc && !card ? ' and of the AUC' : ''} cover noise alone.`),
  );
  if (weighting) notes.push(...weightingNotes(fit, weighting));
  return notes;
};

export const fitWarnings = ({ warnings, statistics: { problems, cautions = [] } }: FitAnswer): Note[] => [
  ...warnings,
  ...problems.map((problem, i) => (i === 0 ? prefixedNote('Do not trust this fit. ', problem) : problem)),
  ...cautions,
];

const statisticsIn = (tool: Tool, statistics: ModelStatistics): ModelStatistics => ({
  ...statistics,
  problems: notesIn(tool, statistics.problems),
  ...(statistics.cautions && { cautions: notesIn(tool, statistics.cautions) }),
});

export const fitIn = (tool: Tool, answer: FitAnswer): FitAnswer => ({
  ...answer,
  tool,
  warnings: notesIn(tool, answer.warnings),
  notes: notesIn(tool, answer.notes),
  statistics: statisticsIn(tool, answer.statistics),
  ...(answer.withoutNoise && { withoutNoise: statisticsIn(tool, answer.withoutNoise) }),
});

export const allNotesOfFit = (answer: FitAnswer, now: Date): Note[] =>
  [
    ...(answer.fileNotes ?? []),
    ...fitWarnings(answer),
    ...answer.notes,
    ...taskNotes({ ...answer, tables: [] }, now),
  ].map(plainNote);

/** As `fitWarnings`, with problems and cautions in short words. The verdict stays in front. */
export const briefFitWarnings = (answer: FitAnswer, tool?: Tool): Note[] => {
  const { statistics } = answer;
  const problems = briefNotes(statistics.problems, { tool });
  const cautions = briefNotes(statistics.cautions ?? [], { tool });
  return fitWarnings({ ...answer, statistics: { ...statistics, problems, cautions } });
};

const plainStatistics = (given: ModelStatistics): FitStatistics => {
  const { hiddenByNoise: _, ...statistics } = given;
  const { problems, cautions } = statistics;
  const numbers: FitNumbers = statistics;
  return { ...numbers, problems: textsOf(problems), ...(cautions && { cautions: textsOf(cautions) }) };
};

/** In JSON, an infinite number is null. */
export const plainFit = (answer: FitAnswer, now: Date): PlainFit => {
  const { sql, statistics, withoutNoise, runs, notes } = answer;
  const { kind, label, time, event, by, formula } = answer.fit;
  return {
    warnings: textsOf(fitWarnings(answer)),
    kind,
    label,
    time,
    event,
    by,
    ...(formula !== undefined && { formula }),
    sql,
    ...plainStatistics(statistics),
    notes: textsOf(notes),
    tasks: answerOf({ ...answer, tables: [] }, now).tasks,
    ...(withoutNoise && { withoutNoise: plainStatistics(withoutNoise) }),
    ...(answer.heldOut && { heldOut: answer.heldOut }),
    ...(runs && { runs }),
  };
};

/** Withdraws the trust in a fit if there are problems beside those of its own numbers. */
export const withProblems = (statistics: ModelStatistics, problems: readonly Note[]): ModelStatistics =>
  problems.length > 0 ? { ...statistics, trusted: false, problems: [...problems, ...statistics.problems] } : statistics;

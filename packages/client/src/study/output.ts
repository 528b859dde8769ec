/** Prints a finished study, as text or as JSON. */
import { distinctNotes, textsOf, type Note } from '@scs/protocol/core';
import { budgetName } from '@scs/protocol/governance';
import { lossText } from '@scs/protocol/privacy';
import type { Estimate } from '@scs/statistics/cohort';
import { formatNumber } from '@scs/statistics/numbers';
import type { Expectations } from '../cohort/expected.ts';
import { cohortText } from '../cohort/text.ts';
import { briefFitWarnings, fitWarnings, plainFit } from '../fit/answer.ts';
import { fitLines } from '../fit/output/text.ts';
import { inOneLine } from '../one-line.ts';
import { briefNotes } from '../sql/output/brief-notes.ts';
import { answerOf, plainNote } from '../sql/output/json.ts';
import { answerLines, tableLines, type TextStyle } from '../sql/output/text.ts';
import { percentText } from './file.ts';
import type { Flow, Repeats, StepResult, StudyResult } from './result.ts';

type PrintedStudy = Pick<StudyResult, 'title' | 'warnings' | 'steps' | 'rehearsal' | 'spent' | 'budgetPeriod'>;

const IN_STUDY = { tool: 'study' } as const;

const countsOf = ({ assessed, stages, included }: Flow): (Estimate | null)[] => [
  assessed,
  ...stages.map(({ excluded }) => excluded),
  included,
];

const flowLines = (flow: Flow, truth: Flow | undefined): string[] => {
  const valuesOf = (heading: string, of: Flow) => ({
    cells: [heading, ...countsOf(of).map((count) => (count ? formatNumber(count.value) : 'too few'))],
    alignRight: true,
  });
  return tableLines([
    { cells: ['', 'assessed', ...flow.stages.map(({ label }) => `  not met: ${inOneLine(label)}`), 'included'] },
    valuesOf('people', flow),
    {
      cells: [
        '95 %',
        ...countsOf(flow).map((one) => (one ? `${formatNumber(one.low)} to ${formatNumber(one.high)}` : '')),
      ],
    },
    ...(truth ? [valuesOf('truth', truth)] : []),
  ]);
};

/** A step's warnings, each with one remedy. A fit's verdict stays in front of its problems. */
export const briefWarningsOf = (step: StepResult): Note[] => {
  if (step.kind !== 'fit') return briefNotes(step.warnings, IN_STUDY);
  const ofModel = { ...step.answer, warnings: [] };
  const warnings = briefNotes(distinctNotes(step.warnings, fitWarnings(ofModel)), IN_STUDY);
  return briefFitWarnings({ ...ofModel, warnings }, 'study');
};

const shownTexts = (notes: readonly Note[], { isBrief }: TextStyle): string[] =>
  textsOf(isBrief ? briefNotes(notes, IN_STUDY) : notes);

const answerText = (step: StepResult, now: Date, style: TextStyle): string => {
  if (step.kind === 'sql') return answerLines({ ...step.answer, tasks: [] }, now, style).join('\n');
  if (step.kind === 'fit') {
    const further = distinctNotes(step.warnings, fitWarnings(step.answer));
    return [...shownTexts(further, style), ...fitLines(step.answer, now, style)].join('\n');
  }
  const lines = step.kind === 'flow' ? flowLines(step.answer, step.truth) : cohortText(step.answer, step.truth);
  return [...shownTexts(step.warnings, style), ...lines].join('\n');
};

const stepText = (step: StepResult, now: Date, style: TextStyle): string => {
  const { title, name, where, spent } = step;
  const heading = `## ${title} (${name}, ${percentText(spent.percent)})`;
  const subgroup = where === undefined ? [] : [`Only people with ${where}.`];
  return [...[heading, ...subgroup].map(inOneLine), answerText(step, now, style)].join('\n');
};

const repeatsText = ({ runs, effects, allKept }: Repeats): string =>
  [
    `## Conclusions in ${runs} rehearsals`,
    ...tableLines([
      { cells: ['step', ...effects.map(({ step }) => step), 'all together'] },
      { cells: ['effect', ...effects.map(({ of }) => of), ''] },
      { cells: ['without noise', ...effects.map(({ conclusion }) => conclusion), ''] },
      { cells: ['the same in', ...effects.map(({ kept }) => String(kept)), String(allKept)], alignRight: true },
      { cells: ['failed', ...effects.map(({ failed }) => String(failed)), ''], alignRight: true },
    ]),
  ].join('\n');

const yamlKey = (name: string): string => (/^\w+$/.test(name) ? name : JSON.stringify(name));

const expectText = (expected: Expectations): string =>
  [
    '## To spend the budget where it is needed',
    'Add these figures under cohort. They come from your files, and the owners and the report will show them.',
    '  expect:',
    ...Object.entries(expected).map(([name, figure]) => `    ${inOneLine(yamlKey(name))}: ${figure}`),
  ].join('\n');

const spentText = ({ rehearsal, budgetPeriod, spent: { percent, privacyLoss, runs } }: PrintedStudy): string => {
  const unused = runs
    .filter(({ outcome }) => outcome !== 'used')
    .map(({ task, outcome }) => `task/${task} (${outcome})`);
  const opening = rehearsal ? 'Real use would take' : 'The study has spent';
  const included = unused.length > 0 ? ` That includes ${unused.join(', ')}.` : '';
  return `${opening} ${percentText(percent)} of ${budgetName(budgetPeriod)}: at most ${lossText(privacyLoss)} for a person.${included}`;
};

export const studyText = (result: PrintedStudy, now: Date, { isBrief = false } = {}): string => {
  const style = { ...IN_STUDY, isBrief };
  const { title, warnings, steps, rehearsal } = result;
  return [
    [`# ${inOneLine(title)}`, ...shownTexts(warnings, style)].join('\n'),
    ...steps.map((step) => stepText(step, now, style)),
    ...(rehearsal?.repeats ? [repeatsText(rehearsal.repeats)] : []),
    ...(rehearsal?.expect ? [expectText(rehearsal.expect)] : []),
    `${spentText(result)}${isBrief ? ' See --notes.' : ''}`,
  ].join('\n\n');
};

const withTexts = (part: { readonly warnings: readonly Note[] }): object => ({
  ...part,
  warnings: textsOf(part.warnings),
});

const plainStep = (step: StepResult, now: Date): object => {
  const plain = withTexts(step);
  if (step.kind === 'sql') return { ...plain, answer: { trial: step.answer.trial, ...answerOf(step.answer, now) } };
  if (step.kind === 'fit') return { ...plain, answer: { trial: step.answer.trial, ...plainFit(step.answer, now) } };
  return { ...plain, answer: withTexts(step.answer), truth: step.truth && withTexts(step.truth) };
};

const notesOfAnswer = (step: StepResult): readonly Note[] => {
  if (step.kind === 'sql') return step.answer.tables.flatMap(({ notes }) => notes);
  return step.kind === 'fit' ? step.answer.notes : [];
};

const allNotesOfStudy = ({ warnings, steps }: StudyResult): object[] => [
  ...warnings.map(plainNote),
  ...steps.flatMap((step) =>
    distinctNotes([...step.warnings, ...notesOfAnswer(step)]).map((note) => ({ ...plainNote(note), step: step.name })),
  ),
];

/** The open end of an interval is null. */
export const studyJson = (result: StudyResult, now: Date): string => {
  const { warnings, rehearsal, name, title, purpose, file, vaults, spent, steps } = result;
  const plain = { warnings: textsOf(warnings), rehearsal, name, title, purpose, digest: file.digest, vaults, spent };
  const allNotes = allNotesOfStudy(result);
  return JSON.stringify({ ...plain, steps: steps.map((step) => plainStep(step, now)), allNotes }, null, 2);
};

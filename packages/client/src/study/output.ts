/** Prints a finished study, as text or as JSON. */
import { distinctNotes, textsOf, type Note } from '@scs/protocol/core';
import { lossText } from '@scs/protocol/privacy';
import type { Estimate } from '@scs/statistics/cohort';
import { formatNumber } from '@scs/statistics/numbers';
import type { Expectations } from '../cohort/expected.ts';
import { cohortText } from '../cohort/text.ts';
import { fitWarnings, plainFit } from '../fit/answer.ts';
import { fitLines } from '../fit/output/text.ts';
import { inOneLine } from '../permissions/own-rules.ts';
import { answerOf } from '../sql/output/json.ts';
import { answerLines, tableLines } from '../sql/output/text.ts';
import { percentText } from './file.ts';
import type { Flow, Repeats, StepResult, StudyResult } from './result.ts';

type PrintedStudy = Pick<StudyResult, 'title' | 'warnings' | 'steps' | 'rehearsal' | 'spent'>;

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

const answerText = (step: StepResult, now: Date): string => {
  const warnings = textsOf(step.warnings);
  if (step.kind === 'sql') return answerLines({ ...step.answer, tasks: [] }, now).join('\n');
  if (step.kind === 'fit') {
    // The study's own last line says what all steps cost.
    const further = distinctNotes(step.warnings, fitWarnings(step.answer));
    return [...textsOf(further), ...fitLines(step.answer, now, { showsCost: false })].join('\n');
  }
  if (step.kind === 'flow') return [...warnings, ...flowLines(step.answer, step.truth)].join('\n');
  return [...warnings, ...cohortText(step.answer, step.truth)].join('\n');
};

const stepText = (step: StepResult, now: Date): string => {
  const { title, name, where, spent } = step;
  const heading = `## ${title} (${name}, ${percentText(spent.percent)})`;
  const subgroup = where === undefined ? [] : [`Only people with ${where}.`];
  return [...[heading, ...subgroup].map(inOneLine), answerText(step, now)].join('\n');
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

const spentText = ({ rehearsal, spent: { percent, privacyLoss, runs } }: PrintedStudy): string => {
  const unused = runs
    .filter(({ outcome }) => outcome !== 'used')
    .map(({ task, outcome }) => `task/${task} (${outcome})`);
  const opening = rehearsal ? 'A group would take' : 'The study has spent';
  const included = unused.length > 0 ? ` That includes ${unused.join(', ')}.` : '';
  return `${opening} ${percentText(percent)} of your budget: at most ${lossText(privacyLoss)} for a person.${included}`;
};

export const studyText = (result: PrintedStudy, now: Date): string => {
  const { title, warnings, steps, rehearsal } = result;
  return [
    [`# ${inOneLine(title)}`, ...textsOf(warnings)].join('\n'),
    ...steps.map((step) => stepText(step, now)),
    ...(rehearsal?.repeats ? [repeatsText(rehearsal.repeats)] : []),
    ...(rehearsal?.expect ? [expectText(rehearsal.expect)] : []),
    spentText(result),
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

/** The open end of an interval is null. */
export const studyJson = (result: StudyResult, now: Date): string => {
  const { warnings, rehearsal, name, title, purpose, file, vaults, spent, steps } = result;
  const plain = { warnings: textsOf(warnings), rehearsal, name, title, purpose, digest: file.digest, vaults, spent };
  return JSON.stringify({ ...plain, steps: steps.map((step) => plainStep(step, now)) }, null, 2);
};

/** Prints a finished study, as text or as JSON. */
import { textsOf, type Note } from '@scs/protocol/core';
import { lossText } from '@scs/protocol/privacy';
import type { Estimate } from '@scs/statistics/cohort';
import { formatNumber } from '@scs/statistics/numbers';
import { cohortText } from '../cohort/text.ts';
import { plainFit } from '../fit/answer.ts';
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

/** The study's own last line says what all steps cost. */
const withoutCost = <Answer extends { readonly trial?: unknown }>({ trial: _trial, ...answer }: Answer) => ({
  ...answer,
  tasks: [],
});

const answerText = (step: StepResult, now: Date): string => {
  const warnings = textsOf(step.warnings);
  if (step.kind === 'sql') return answerLines({ ...step.answer, tasks: [] }, now).join('\n');
  if (step.kind === 'fit') return fitLines(withoutCost(step.answer), now).join('\n');
  if (step.kind === 'flow') return [...warnings, ...flowLines(step.answer, step.truth)].join('\n');
  return [...warnings, ...cohortText(step.answer, step.truth)].join('\n');
};

const stepText = (step: StepResult, now: Date): string => {
  const { title, name, where, spent } = step;
  const subgroup = where === undefined ? '' : `, where ${where}`;
  return `${inOneLine(`## ${title}${subgroup} (${name}, ${percentText(spent.percent)})`)}\n${answerText(step, now)}`;
};

const repeatsText = ({ runs, effects, allKept }: Repeats): string =>
  [
    `## Conclusions in ${runs} rehearsals`,
    ...tableLines([
      { cells: ['step', ...effects.map(({ step }) => step), 'all together'] },
      { cells: ['effect', ...effects.map(({ of }) => of), ''] },
      { cells: ['without noise', ...effects.map(({ conclusion }) => conclusion), ''] },
      { cells: ['the same in', ...effects.map(({ kept }) => String(kept)), String(allKept)], alignRight: true },
    ]),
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

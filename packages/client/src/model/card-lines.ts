/** Formats a model card for the terminal. */
import { coverageWarning } from '@scs/protocol/task';
import { recommendationCount } from '@scs/protocol/plan';
import { lossText, personLossText } from '@scs/protocol/privacy';
import { alignColumns } from '@scs/runtime';
import { estimateTexts } from '../fit/output/figures.ts';
import type { ModelCard } from './card.ts';

export const KIND_NAMES = {
  ols: 'linear regression',
  logit: 'logistic regression',
  survival: 'survival curves',
  poisson: 'Poisson regression',
  cox: 'proportional hazards',
  logistic: 'logistic regression',
  items: 'item-to-item recommendation',
  trees: 'gradient-boosted trees',
} as const;

type Rows = readonly (readonly string[])[];
const signed = (value: number): string => `${value < 0 ? '' : '+'}${value.toFixed(2)}`;

const qualityRows = ({ quality, features }: ModelCard): Rows => {
  if (!quality) return [['quality', 'not measured: the last of several rounds does that']];
  const { interval, value, noise, baseline, afterRound } = quality;
  const auc = interval && estimateTexts(interval);
  const text = auc
    ? `AUC ${auc.value} (95 % interval of the noise: ${auc.interval}); guessing`
    : `recall at ${recommendationCount(features.length)} ${value.toFixed(3)}, with noise of +-${(1.96 * noise).toFixed(3)} in 95 of 100 cases; popularity`;
  return [
    ['quality', `${text} gives ${baseline}`],
    ['', `of the model after round ${afterRound}, on the subjects that trained it`],
  ];
};

export const factRows = (card: ModelCard): Rows => {
  const { subjects, privacy, rounds } = card;
  const early = rounds.done < rounds.planned && rounds.stoppedBy !== undefined;
  return [
    ['model', `${KIND_NAMES[card.model.kind]}, from task ${card.task}`],
    ['data', `${card.domains.join(', ')}, for ${card.usage}`],
    ['subjects', `about ${subjects.all}${subjects.yes === undefined ? '' : `, ${subjects.yes} with the label yes`}`],
    ['privacy', `a loss of ${personLossText(privacy.loss, privacy.loss.vaults)}`],
    ['', `${lossText({ epsilon: privacy.epsilonAtDelta, delta: privacy.delta })} in each Vault`],
    ['rounds', `${rounds.done} of ${rounds.planned}${early ? `, stopped by the rule ${rounds.stoppedBy}` : ''}`],
    ...qualityRows(card),
    ...card.warnings.map(({ code, message }) => ['warning', `${message} (${code})`]),
  ];
};

export const modelRows = ({ model, features }: ModelCard): Rows => {
  const rowPerFeature = (textAt: (i: number) => string) => features.map(({ name }, i) => [name, textAt(i)]);
  if (model.kind === 'logistic')
    return [
      ['feature', 'log-odds from 0 to its bound'],
      ...rowPerFeature((i) => signed(model.weights[i]!)),
      ['(intercept)', signed(model.intercept)],
    ];
  if (model.kind === 'trees') {
    const splits = model.trees.flatMap((tree) => tree.splits);
    return [
      ['feature', `splits in ${model.trees.length} trees`],
      ...rowPerFeature((i) => `${splits.filter(({ feature }) => feature === i).length}`),
    ];
  }
  const strongest = (from: number): string[] =>
    features
      .map(({ name }, to) => ({ name, weight: model.towards[to]![from]! }))
      .filter(({ weight }) => weight > 0)
      .toSorted((a, b) => b.weight - a.weight)
      .map(({ name, weight }) => `${name} ${signed(weight)}`);
  return [['item', 'speaks most for'], ...rowPerFeature((i) => strongest(i).slice(0, 3).join(', ') || 'nothing')];
};

export const reachRows = ({ quality }: ModelCard): Rows =>
  quality?.reach
    ? [
        ['chance at least', 'subjects', 'with the label yes'],
        ...quality.reach.map(({ chance, subjects, yes }) => [chance, subjects, yes].map(String)),
      ]
    : [];

const short = (digest: string | undefined): string => digest?.slice(0, 12) ?? 'none yet';
const proofRows = ({ proof }: ModelCard): Rows => [
  ['round', 'Vaults', 'envelope', 'result', 'transaction'],
  ...proof.map(({ task, vaults, envelope, sealedResult, transaction }) => [
    task,
    `${vaults.length}`,
    ...[envelope, sealedResult, transaction].map(short),
  ]),
];

export const cardLines = (card: ModelCard): string[] => [
  ...[coverageWarning(card.coverage) ?? []].flat(),
  ...[factRows, modelRows, reachRows, proofRows]
    .map((rowsOf) => alignColumns(rowsOf(card)))
    .flatMap((lines) => (lines.length > 0 ? [...lines, ''] : [])),
  `All counts are noisy. kubectl symphony verify task/${card.task} checks the proof.`,
];

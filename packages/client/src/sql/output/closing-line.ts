/** The line on cost and clipping that ends a brief answer. */
import { formatSym, parseSym, textsOf, type Note, type NoteCode } from '@scs/protocol/core';
import { total } from '@scs/statistics/numbers';
import { briefNotes } from './brief-notes.ts';
import { percentRange } from './clipping-notes.ts';
import { deedText, taskNote, taskNotes, trialCostText } from './notes.ts';
import type { PrintableAnswer, PrintableTable, PrintableTask } from './printable-answer.ts';
import type { Tool } from './tools.ts';

const MAX_NAMED_COLUMNS = 2;
const ABOUT_OUTLIERS = new Set<NoteCode>(['hidden-outliers', 'bound-far-below-limit']);

interface Clipping {
  /** The columns that have a contribution bound. */
  readonly columns: readonly string[];
  readonly addedBack: readonly { readonly share: number }[];
  readonly notes: readonly Note[];
}

/** One sentence, or none if nobody can be clipped. */
export const clippingSentences = ({ columns, addedBack, notes }: Clipping): string[] => {
  const doubt = notes.some(({ code }) => ABOUT_OUTLIERS.has(code)) ? ', may miss outliers' : '';
  if (addedBack.length > 0) return [`Clipping: ${percentRange(addedBack)} % added back${doubt}.`];
  if (doubt !== '') return ['Clipping may leave out outliers.'];
  const names = [...new Set(columns)];
  if (names.length === 0) return [];
  return [`Clipping applies to ${names.length > MAX_NAMED_COLUMNS ? `${columns.length} columns` : names.join(', ')}.`];
};

export const clippingIn = (tables: readonly PrintableTable[]): string[] =>
  clippingSentences({
    columns: tables.flatMap(({ result }) => result.columns.flatMap(({ name, bounds }) => (bounds?.length ? name : []))),
    addedBack: tables.flatMap(({ result }) => result.scaling?.addedBack ?? []),
    notes: tables.flatMap(({ notes }) => notes),
  });

export const clippingOfFit = (notes: readonly Note[]): string[] => {
  const clipped = notes.filter(({ code }) => code === 'residuals-clipped' || code === 'exposure-clipped');
  return [
    ...clippingSentences({ columns: clipped.flatMap(({ about }) => about.columns ?? []), addedBack: [], notes }),
    ...(notes.some(({ code }) => code === 'people-weighted') ? ['Unusual people count less.'] : []),
  ];
};

/**
 * Says what the Tasks cost. Prices are added up, but privacy losses are listed one by one, because
 * each has its own delta.
 */
const paidSentences = (paid: readonly PrintableTask[]): string[] => {
  const main = paid.findLast(({ purpose }) => purpose === 'answer') ?? paid.at(-1);
  if (!main) return [];
  const prices = paid.flatMap(({ price }) => (price === undefined ? [] : [parseSym(price)]));
  const sites = [...new Set(paid.flatMap(({ site }) => site ?? []))];
  const lossesIn = (vault: string | undefined): string[] =>
    paid.flatMap(({ privacyLoss, site }) => (site === undefined || site === vault ? (privacyLoss?.epsilon ?? []) : []));
  const [losses = []] = [undefined, ...sites]
    .map(lossesIn)
    .toSorted((a, b) => total(b.map(Number)) - total(a.map(Number)));
  const isBySite = sites.length > 1;
  const inAll = prices.length > 1 ? ' in all' : '';
  const costs = [
    ...(prices.length > 0 ? [`${formatSym(prices.reduce((sum, price) => sum + price, 0n))} SYM${inAll}`] : []),
    ...(losses.length > 0 ? [`epsilon ${losses.join(' + ')}${isBySite ? ' at most in each' : ''}`] : []),
  ];
  return [
    `${[isBySite ? `${paid.length} Tasks asked ${sites.length} Vaults one by one` : deedText(main), ...costs].join(', ')}.`,
  ];
};

const costSentences = ({ trial, tasks, tables }: PrintableAnswer, now: Date): string[] => {
  if (trial) return [...(trial.dummyData ? [] : ['Trial, not private.']), `${trialCostText(trial)}.`];
  const addedTo = tasks.flatMap(({ addsTo = [] }) => addsTo);
  const stored = tasks.filter((task) => task.stored && task.purpose === 'answer' && !addedTo.includes(task.task));
  const combined = tables.flatMap(({ notes }) => notes).filter(({ code }) => code === 'answers-combined');
  return [
    ...paidSentences(tasks.filter((task) => !task.stored)),
    ...stored.map((task) => taskNote(task, now).text),
    ...new Set(textsOf(combined)),
  ];
};

/** The warnings about the group, if any, and then the line itself. */
export const closingLines = (
  answer: PrintableAnswer,
  clipping: readonly string[],
  now: Date,
  tool?: Tool,
): string[] => {
  // A study's last line has the cost of all its steps.
  if (tool === 'study') return clipping.length > 0 ? [clipping.join(' ')] : [];
  const notes = taskNotes(answer, now);
  const provisional = notes.some(({ code }) => code === 'provisional-result') ? ['Provisional.'] : [];
  const unknown = notes.some(({ code }) => code === 'imports-unknown') ? ['Later imports are unknown.'] : [];
  return [
    ...textsOf(briefNotes(notes)),
    [...costSentences(answer, now), ...unknown, ...provisional, ...clipping, 'See --notes.'].join(' '),
  ];
};

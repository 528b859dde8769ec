/**
 * Decides which notes a reader sees by default, and in which words. A code without a rule shows in
 * its own words, unless its severity is `info`. So a new warning is never lost.
 */
import {
  distinctNotes,
  MORE_BUDGET,
  moreBudget,
  reworded,
  wordingOf,
  type Advice,
  type Message,
  type Note,
  type NoteCode,
} from '@scs/protocol/core';
import { OTHER_KEY } from '@scs/planner/formats';
import type { StatementResult } from '@scs/statistics/answer';
import { suppressedCells } from './notes.ts';
import type { PrintableTable } from './printable-answer.ts';
import { messageIn, type Tool } from './tools.ts';

interface Subject {
  /** The note's terms or columns, as a list. Empty if it names none. */
  readonly names: string;
  readonly result: StatementResult | undefined;
}

interface Rule {
  /** Whether the note is shown, whatever its severity. */
  readonly shows?: boolean;
  /** The note is left out if a note with one of these codes is present, which says more. */
  readonly unless?: readonly NoteCode[];
  /** Gives the brief wording if the note has no advice itself. With neither, its text is shown. */
  readonly advice?: (subject: Subject) => Partial<Advice> | undefined;
}

const SHOWN: Rule = { shows: true };
const HIDDEN: Rule = { shows: false };
const saying = (fault: string, remedy: Message): Rule => ({ advice: () => ({ fault, remedy }) });
const naming = (fault: (names: string) => string, remedy: Message): Rule => ({
  advice: ({ names }) => (names === '' ? undefined : { fault: fault(names), remedy }),
});
/** Rewords only the notes that name no column. The code's other notes have a different cause. */
const unlessNamed = (fault: string, remedy: Message): Rule => ({
  advice: ({ names }) => (names === '' ? { fault, remedy } : undefined),
});

const COARSER = 'Group more coarsely.';
const LOOSER = 'Loosen the conditions.';
const NAME_VALUE = 'To see one, name it with WHERE ... IN (...).';
const NARROWER = 'Narrow its limits in the cohort.';

const suppressionAdvice = ({ names, result }: Subject): Partial<Advice> | undefined => {
  if (!result) return undefined;
  const why = result.hasFaintCells ? 'too small for the noise' : 'too few people';
  const totals = names === '' ? '' : ' Totals and ranks omit them.';
  const fault = `${suppressedCells(result)}: ${why}.${totals}`;
  if (result.cells === 1) return { fault, remedy: LOOSER };
  // Coarser groups have their cell for NULL too.
  return result.suppressed.every((keys) => keys.includes(null)) ? { fault } : { fault, remedy: COARSER };
};

const withheldAdvice = ({ names, result }: Subject): Partial<Advice> | undefined => {
  if (names === '') return undefined;
  const subject = names.includes(', ') ? `each of ${names}` : names;
  const cause = result ? `${suppressedCells(result)}, so ${subject} is withheld where it needs one.` : undefined;
  const hasNoGroups = result?.suppressed.every((keys) => keys.length === 0);
  return {
    fault: cause ?? `${names} is withheld, because it needs suppressed cells.`,
    remedy: hasNoGroups ? LOOSER : 'Leave such cells out with WHERE, or group more coarsely.',
  };
};

const RULES: Partial<Record<NoteCode, Rule>> = {
  // The line on loading, or the line on clipping and cost, says these.
  'people-guessed': HIDDEN,
  'local-trial': HIDDEN,
  'hidden-outliers': HIDDEN,
  'bound-far-below-limit': HIDDEN,

  // A trial's answer follows for free, and warns if these matter to it.
  'noise-expected': HIDDEN,
  'suppression-expected': HIDDEN,
  'beyond-max-rows': HIDDEN,
  'no-range': HIDDEN,
  // It concerns a later group, and changes no number.
  'assumed-without-people': HIDDEN,

  // Without these, a table would be misread.
  'column-absent': SHOWN,
  'copy-left-out': SHOWN,
  'interaction-meaning': SHOWN,
  'measure-meaning': SHOWN,
  'preliminary-task': SHOWN,
  'reference-values': SHOWN,
  'reserved-word': SHOWN,

  'all-suppressed': saying('All is suppressed: too few people are in each cell.', 'Ask about larger groups.'),
  'bound-guessed': naming((sums) => `${sums} may be far too low, because its bound is a guess.`, MORE_BUDGET),
  'ends-pooled': unlessNamed(
    'A private search chose the groups. A running total starts with all rows before them.',
    'To choose yourself, use WHERE.',
  ),
  'cells-searched': unlessNamed(
    'A private search chose the groups. Other rows are left out, also of totals.',
    'To choose yourself, use WHERE.',
  ),
  'cells-suppressed': { unless: ['all-suppressed'], advice: suppressionAdvice },
  'clipping-uneven': naming(
    (columns) => `May be biased: ${columns}, in groups of large contributors.`,
    'Ask for a marked group alone, with WHERE.',
  ),
  'column-withheld': { advice: withheldAdvice },
  'common-values-only': saying(`Rare values count as ${OTHER_KEY}.`, NAME_VALUE),
  'distinct-lower-limit': {
    advice: () => ({ fault: 'A distinct count is a lower limit: it misses the values that few people have.' }),
  },
  'keys-searched': saying(`Values that the private search missed count as ${OTHER_KEY}.`, NAME_VALUE),
  'more-budget': {
    shows: true,
    unless: ['target-missed'],
    advice: () => ({ remedy: moreBudget('50%') }),
  },
  'no-keys-found': saying(`No value was common enough to be found, so all count as ${OTHER_KEY}.`, NAME_VALUE),
  'no-test-of-association': saying(
    'These intervals leave out sampling, so they are no test of an association.',
    'A linear fit gives one.',
  ),
  'rival-suppressed': {
    unless: ['top-list-uncertain'],
    ...saying('Some ranks are unknown, because a suppressed cell may come first.', COARSER),
  },

  'constant-label': naming(
    (label) => `${label} varies too little for the noise, or follows from the features.`,
    'Check how it is computed.',
  ),
  'effect-hidden': naming(
    (terms) => `Noise or other features hide the effect of ${terms}.`,
    'Remove a rare or redundant feature.',
  ),
  'fit-suppressed': unlessNamed('Too few people have a value in every column.', LOOSER),
  'long-tailed-label': { unless: ['term-biased'] },
  'many-residuals-clipped': naming((label) => `Many residuals of ${label} were clipped.`, 'Fit its logarithm.'),
  'no-clear-difference': naming(
    (label) => `Noise and chance may explain how the people with ${label} differ.`,
    'Select other features.',
  ),
  'not-converged': saying(
    'The coefficients still moved in the last round.',
    'Remove a feature that gives the label away.',
  ),
  'skewed-feature': naming(
    (terms) => `Far values of ${terms} count less, so slopes can differ from a plain fit's.`,
    'Use bands, with CASE.',
  ),
  'term-without-interval': naming(
    (terms) => `There is no interval for ${terms}, and the model may not adjust for it.`,
    'Merge it with another, with CASE.',
  ),

  'noisy-deviation': naming((name) => `The standard deviation of ${name} is mostly noise.`, NARROWER),
  'rough-median': naming((name) => `Most values of ${name} lie in one bin, so its quartiles are rough.`, NARROWER),
};

interface Reading {
  readonly tool?: Tool | undefined;
  /** The answer to the SQL statement that the notes are about, if there is one. */
  readonly result?: StatementResult | undefined;
}

/** The fault and its one remedy. */
export const briefText = (note: Note, { tool = 'command', result }: Reading = {}): string => {
  const names = (note.about.terms ?? note.about.columns ?? []).join(', ');
  const advice = note.advice ?? RULES[note.code]?.advice?.({ names, result });
  if (!advice) return messageIn(tool, wordingOf(note));
  const { fault, remedy } = advice;
  return [fault, remedy && messageIn(tool, remedy)].filter(Boolean).join(' ');
};

export const briefNotes = (notes: readonly Note[], reading: Reading = {}): Note[] => {
  const codes = new Set(notes.map(({ code }) => code));
  const shown = notes.filter((note) => {
    const { shows = note.severity !== 'info', unless = [] } = RULES[note.code] ?? {};
    return shows && !unless.some((code) => codes.has(code));
  });
  return distinctNotes(shown.map((note) => reworded(note, briefText(note, reading))));
};

export const briefNotesOf = ({ notes, sql, result }: PrintableTable, tool?: Tool): Note[] =>
  briefNotes(notes, { tool, result: sql === '' ? undefined : result });

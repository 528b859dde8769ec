/**
 * Decides which notes a reader sees by default, and in which words. A code without a rule shows in
 * its own words, unless its severity is `info`. So a new warning is never lost.
 */
import { distinctNotes, type Note, type NoteCode } from '@scs/protocol/core';
import { OTHER_KEY } from '@scs/planner/formats';
import type { StatementResult } from '@scs/statistics/answer';
import { suppressedCells } from './notes.ts';
import type { PrintableTable } from './printable-answer.ts';

interface Subject {
  /** The note's terms or columns, as a list. Empty if it names none. */
  readonly names: string;
  readonly result: StatementResult | undefined;
}

interface Rule {
  /** Overrides the severity. */
  readonly shows?: boolean;
  /** It is left out beside any of these, which say more. */
  readonly unless?: readonly NoteCode[];
  /** The fault and one remedy. Where a function gives undefined, the note keeps its own words. */
  readonly words?: string | ((subject: Subject) => string | undefined);
}

const SHOWN: Rule = { shows: true };
const HIDDEN: Rule = { shows: false };
const naming = (sentence: (names: string) => string): Rule => ({
  words: ({ names }) => (names === '' ? undefined : sentence(names)),
});

const suppressedWords = ({ names, result }: Subject): string | undefined => {
  if (!result || result.cells === 1) return undefined;
  const why = result.hasFaintCells ? 'too small for the noise' : 'too few people';
  const totals = names === '' ? '' : ' Totals and ranks omit them.';
  return `${suppressedCells(result)}: ${why}.${totals} Group more coarsely.`;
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

  'bound-guessed': naming((sums) => `${sums} may be far too low, because its bound is a guess. Ask with more budget.`),
  'cells-searched': {
    // With a column, the note is about the names of keys, and has another remedy.
    words: ({ names }) =>
      names === ''
        ? 'A private search chose the groups. Other rows are left out, also of totals. To choose yourself, use WHERE.'
        : undefined,
  },
  'cells-suppressed': { unless: ['all-suppressed'], words: suppressedWords },
  'all-suppressed': { words: 'All is suppressed: too few people are in each cell. Ask about larger groups.' },
  'clipping-uneven': naming(
    (columns) =>
      `May be biased: ${columns}, in groups of large contributors. Ask for a marked group alone, with WHERE.`,
  ),
  'common-values-only': { words: `Rare values count as ${OTHER_KEY}. To see one, name it with WHERE ... IN (...).` },
  'distinct-lower-limit': { words: 'A distinct count is a lower limit: it misses the values that few people have.' },
  'keys-searched': {
    words: `Values that the private search missed count as ${OTHER_KEY}. To see one, name it with WHERE ... IN (...).`,
  },
  'more-budget': { shows: true, unless: ['target-missed'], words: 'For less noise, try --budget 50%.' },
  'no-keys-found': {
    words: `No value was common enough to be found, so all count as ${OTHER_KEY}. Name some with WHERE ... IN (...).`,
  },
  'no-test-of-association': {
    words: 'These intervals leave out sampling, so they are no test of an association. A linear fit gives one.',
  },

  'effect-hidden': naming(
    (terms) => `Noise or other features hide the effect of ${terms}. Remove a rare or redundant feature.`,
  ),
  'long-tailed-label': { unless: ['term-biased'] },
  'skewed-feature': naming(
    (terms) => `Far values of ${terms} count less, so slopes can differ from a plain fit's. Use bands, with CASE.`,
  ),
};

/** `result` is the answer to the SQL statement that the notes are about, if there is one. */
export const briefNotes = (notes: readonly Note[], result?: StatementResult): Note[] => {
  const codes = new Set(notes.map(({ code }) => code));
  const brief = notes.flatMap((note) => {
    const { shows = note.severity !== 'info', unless = [], words } = RULES[note.code] ?? {};
    if (!shows || unless.some((code) => codes.has(code))) return [];
    const names = (note.about.terms ?? note.about.columns ?? []).join(', ');
    const text = typeof words === 'function' ? words({ names, result }) : words;
    return [{ ...note, text: text ?? note.text }];
  });
  return distinctNotes(brief);
};

export const briefNotesOf = ({ notes, sql, result }: PrintableTable): Note[] =>
  briefNotes(notes, sql === '' ? undefined : result);

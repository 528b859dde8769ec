/**
 * Fits advice to the tool that shows it. Messages name settings by the flags of `sql` and `fit`.
 * The other tools have their own names for some of these settings, and lack the rest.
 */
import type { Advice, Note } from '@scs/protocol/core';

/** `command` stands for any command that asks a question, such as `sql`, `try` or `fit`. */
export type Tool = 'command' | 'result' | 'study' | 'console';

interface Vocabulary {
  /** The tool's name for a flag. */
  readonly names: Readonly<Record<string, string>>;
  /** The same where a number follows the flag. */
  readonly beforeNumber?: Readonly<Record<string, string>>;
  readonly lacks: readonly string[];
  readonly moreBudget: (share: string | undefined) => string;
}

const STUDY_FIELDS = ['until', 'rounds', 'risks', 'expect', 'formula', 'vaults', 'usage', 'by', 'time'];

const VOCABULARIES: Readonly<Record<Tool, Vocabulary>> = {
  command: {
    names: {},
    lacks: [],
    moreBudget: (share) => (share ? `For less noise, try --budget ${share}.` : 'Give a larger --budget.'),
  },
  // `result` only opens a result, so each remedy needs another command that runs a new Task.
  result: {
    names: { fresh: 'sql --fresh', usage: 'sql --usage', budget: 'sql --budget', until: 'fit --until' },
    lacks: [],
    moreBudget: () => 'Ask again with a larger budget.',
  },
  study: {
    names: { ...Object.fromEntries(STUDY_FIELDS.map((name) => [name, `the field ${name}`])), budget: 'budget' },
    beforeNumber: { budget: 'the field budget' },
    lacks: ['bound', 'clip', 'fresh', 'quorum'],
    moreBudget: () => 'Give this step a larger budget.',
  },
  console: {
    names: {
      budget: 'budget',
      within: '"Accuracy"',
      questions: '"Questions to come"',
      vaults: '"Vaults"',
      quorum: '"Fewest Vaults"',
      by: '"A curve for each"',
      until: '"Until"',
      usage: '"Purpose"',
      fresh: '"Ask again"',
    },
    beforeNumber: { budget: 'a budget of', within: 'an accuracy of' },
    lacks: ['bound', 'clip', 'formula', 'rounds'],
    moreBudget: (share) => (share ? `For less noise, try a budget of ${share}.` : 'Give a larger budget.'),
  },
};

/** The library's messages write `option until` for `--until`. */
const FLAG = /(?:--|\boption )([a-z][a-z-]*)(?=( \d)?)/g;
const SENTENCE_END = /(?<=\.) /;

/** Renames the flags, and drops each sentence after the first that needs one which `tool` lacks. */
export const messageIn = (tool: Tool, message: string): string => {
  const { names, beforeNumber = {}, lacks } = VOCABULARIES[tool];
  const canBeFollowed = (sentence: string): boolean =>
    sentence.matchAll(FLAG).every(([, flag]) => !lacks.includes(flag!));
  const renamed = (written: string, flag: string, number: string | undefined): string => {
    const known = number === undefined ? names : { ...names, ...beforeNumber };
    return Object.hasOwn(known, flag) ? known[flag]! : written;
  };
  const sentences = message.split(SENTENCE_END).filter((sentence, i) => i === 0 || canBeFollowed(sentence));
  return sentences.join(' ').replaceAll(FLAG, renamed);
};

export const noteInStudy = (note: Note): Note => ({ ...note, text: note.inStudy ?? messageIn('study', note.text) });

export const remedyIn = (tool: Tool, remedy: Advice['remedy']): string => {
  const { moreBudget } = VOCABULARIES[tool];
  if (typeof remedy === 'string') return messageIn(tool, remedy);
  if (remedy.setting === 'budget') return moreBudget(remedy.share);
  // Under less noise, the search chooses a higher bound by itself.
  return tool === 'command' ? `To clip less, give ${remedy.flags}.` : moreBudget(undefined);
};

/**
 * Notes on an import. Each has a `text` for the Vault's owner, and a `logged` form without counts,
 * because more people can read a Vault's log.
 */
import { noteOf, type Note, type NoteCode } from '@scs/protocol/core';
import { sentence, type Sentence, type SentencePart } from './progress.ts';

export interface ImportNote extends Note, Sentence {
  /** The names of a workbook's sheets, with commas between them. */
  readonly sheets?: string;
}
/**
 * Returns a template tag that builds a note. The logged form leaves out each interpolated number:
 * `${3} rows are rounded` is logged as "rows are rounded". `column` is the heading in the file.
 */
export const importNote =
  (code: NoteCode, { column, ...more }: { readonly column?: string; readonly sheets?: string } = {}) =>
  (words: TemplateStringsArray, ...parts: readonly SentencePart[]): ImportNote => {
    const { text, logged } = sentence(words, ...parts);
    return { ...noteOf(code, text, column === undefined ? {} : { columns: [column] }), logged, ...more };
  };

/** These notes point to a setting of the mapping. */
export const ADVISE_MAPPING: ReadonlySet<NoteCode> = new Set([
  'sheets-unread',
  'rows-filtered',
  'cells-missing',
  'cells-doubtful',
  'placeholder-days',
  'in-utc',
  'own-offset',
  'own-clock',
  'several-currencies',
  'deletions-unmapped',
  'change-log',
  'rows-copied',
  'old-versions',
  'durations-as-text',
  'key-shared',
  'key-moved',
  'person-key-partial',
  'person-placeholder',
  'text-cut',
  'records-repeated',
  'two-readings',
  'missing-codes',
  'rare-codes',
  'date-order',
  'heavy-person',
  'may-be-dates',
  'column-not-in-file',
  'values-differ',
  'stray-cells',
  'read-as-codes',
  'keys-repaired',
  'low-match-rate',
  'table-without-columns',
]);

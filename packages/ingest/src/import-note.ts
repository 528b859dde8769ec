/** A note on an import is a value. Code goes by its `code`, and only people read its text. */
import { sentence, type Sentence, type SentencePart } from './progress.ts';

/**
 * A notice says how the file was read. After a warning, answers may not be what the owner means.
 */
const SEVERITIES = {
  headerBelowTop: 'notice',
  headerRowsSkipped: 'notice',
  rowNames: 'notice',
  trailingDelimiter: 'notice',
  checksumsUnchecked: 'notice',
  bytesAsHex: 'notice',
  columnsUnread: 'notice',
  columnAbsent: 'notice',
  copyLeftOut: 'notice',
  noRows: 'notice',
  rowsFiltered: 'notice',
  respelled: 'notice',
  marked: 'notice',
  rounded: 'notice',
  inUtc: 'notice',
  ownOffset: 'notice',
  ownClock: 'notice',
  periodsReplaced: 'notice',
  otherRecordsStay: 'notice',
  knownKeysChanged: 'notice',
  rowsUndecided: 'notice',
  otherCaseRevoked: 'notice',
  revocationsCarried: 'notice',
  groundRecorded: 'notice',
  grantsWithheld: 'notice',
  sheetsUnread: 'warning',
  mergedCells: 'warning',
  doubtful: 'warning',
  floated: 'warning',
  placeholder: 'warning',
  unidentified: 'warning',
  severalCurrencies: 'warning',
  otherHashRules: 'warning',
  computedUnread: 'warning',
  notComputed: 'warning',
  deletionsUnmapped: 'warning',
  changeLog: 'warning',
  keyShared: 'warning',
  keyMoved: 'warning',
  deletesNothing: 'warning',
  recordsRepeated: 'warning',
  severalRows: 'warning',
  beyondMaxRows: 'warning',
  linkUnmatched: 'warning',
  rowsWithoutPerson: 'warning',
  impossiblePhone: 'warning',
  behindCursor: 'warning',
  rowSecurity: 'warning',
  consentNotBegun: 'warning',
  consentEndsLater: 'warning',
  revocationsUnmapped: 'warning',
  revocationsOverruled: 'warning',
  revocationsRepeated: 'warning',
  revocationsOfStrangers: 'warning',
  subjectsWithoutRecords: 'warning',
  similarNames: 'warning',
  onlyRevocationsStored: 'warning',
} as const;
export type ImportNoteCode = keyof typeof SEVERITIES;

export interface ImportNote extends Sentence {
  readonly code: ImportNoteCode;
  readonly severity: (typeof SEVERITIES)[ImportNoteCode];
  /** The heading in the file. */
  readonly column?: string;
  /** The names of a workbook's sheets, with commas between them. */
  readonly sheets?: string;
}
/** Returns a template tag like `sentence`. */
export const importNote =
  (code: ImportNoteCode, about: Pick<ImportNote, 'column' | 'sheets'> = {}) =>
  (words: TemplateStringsArray, ...parts: readonly SentencePart[]): ImportNote => ({
    code,
    severity: SEVERITIES[code],
    ...about,
    ...sentence(words, ...parts),
  });

export const noteTexts = (notes: readonly ImportNote[]): string[] => notes.map(({ text }) => text);
export const distinctNotes = (notes: readonly ImportNote[]): ImportNote[] => [
  ...new Map(notes.map((note) => [note.text, note])).values(),
];

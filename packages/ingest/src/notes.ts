/** The notes of imports and checks. None of them quotes a value from the file. */
import { distinctNotes, type NoteCode } from '@scs/protocol/core';
import { formatColumnNames, INSTANT_TYPE, typeFor, type FileColumn, type ImportField } from './fields.ts';
import { toYamlFlow } from './guess/settings.ts';
import { otherRulesNote } from './identifiers.ts';
import { importNote, type ImportNote } from './import-note.ts';
import type { RowFault } from './import-error.ts';

export const CELL_NOTES = {
  respelled: 'lost spaces or ="" around the value, or changed their Unicode form',
  marked: 'mark a missing value (mapping.missing)',
  doubtful: 'have NA, None or the like, which is stored as text; if it means "missing", list it in mapping.missing',
  floated: 'end in .0, and so differ from the same number without it; export the column as text',
  placeholder:
    'have a day such as 1900-01-01, 1970-01-01 or 9999-12-31, which is stored; if it means "none", list it in mapping.missing',
  inUtc: 'are instants in UTC, and have their day there; for the local day, set mapping.timeZone',
  ownOffset: 'have an offset other than UTC, and keep their day as written; mapping.timeZone does not move them',
  ownClock:
    'have an offset or a zone, and keep their time as written; mapping.timeZone moves those with an offset to one clock',
  rounded: 'are rounded',
  unidentified: 'have a placeholder, or a garbled or impossible value, and are stored without this identifier',
} as const;
export type CellNote = keyof typeof CELL_NOTES;
const CELL_NOTE_CODES: Readonly<Record<CellNote, NoteCode>> = {
  respelled: 'cells-respelled',
  marked: 'cells-missing',
  doubtful: 'cells-doubtful',
  floated: 'ids-as-floats',
  placeholder: 'placeholder-days',
  inUtc: 'in-utc',
  ownOffset: 'own-offset',
  ownClock: 'own-clock',
  rounded: 'cells-rounded',
  unidentified: 'identifiers-unusable',
};
export const cellNote = (field: ImportField, note: CellNote, rows: bigint | number): ImportNote => {
  const { from: column, kind, doubtful } = field;
  if (note !== 'doubtful' || kind !== 'name')
    return importNote(CELL_NOTE_CODES[note], { column })`column ${column}: ${rows} rows ${CELL_NOTES[note]}`;
  const totals = importNote('totals-row', { column });
  return totals`column ${column}: ${rows} rows look like a row of totals, and count as a person's; to leave them out, give the mapping where: ${toYamlFlow([{ column, isNot: doubtful }])}`;
};

/** A column has amounts with currency signs, or only the names of currencies. */
const SEVERAL_CURRENCIES = {
  signs:
    "has several currencies, whose amounts are stored as if they were one; convert them first, or keep one by the attribute's currency and unmatched: skip",
  names:
    'names several currencies, whose amounts are stored as if they were one; convert them first, or keep one by mapping.where',
};
export const currenciesNote = (column: string, how: 'signs' | 'names'): ImportNote =>
  importNote('several-currencies', { column })`column ${column} ${SEVERAL_CURRENCIES[how]}`;

/** Warns of an unmapped column of deletions. It continues the sentence "column x ...". */
export const deletionNote = (column: string): string =>
  `seems to mark deleted rows, which count like all others; name it in mapping.deleted, or leave them out by the mapping where: ${toYamlFlow([{ column, is: ['', 'false', 'f', 'no', 'n', '0'] }])}`;
/** Writes a percentage, rounded down so that only a complete match is shown as 100%. */
export const matchRateText = (matched: number, rows: number): string => `${Math.floor((1000 * matched) / rows) / 10}%`;
export const filteredNote = (rows: bigint | number): ImportNote =>
  importNote('rows-filtered')`${rows} rows are left out by mapping.where`;

/** Warns of instants that are read in UTC, because the field has no time zone. */
const utcNote = (field: ImportField, column: FileColumn): ImportNote | undefined => {
  if (field.timeZone !== undefined || typeFor(field, column) !== INSTANT_TYPE) return undefined;
  const note = importNote('in-utc', { column: column.name });
  if (field.kind === 'date') return note`column ${column.name}: its timestamps (INT96) ${CELL_NOTES.inUtc}`;
  if (field.kind === 'timestamp')
    return note`column ${column.name} has instants, which are stored in UTC; for local times, set mapping.timeZone`;
  return undefined;
};

/** Returns the notes on how the columns are read. `matched` has each field's column, if any. */
export const columnNotes = (
  fields: readonly ImportField[],
  matched: readonly (FileColumn | undefined)[],
): readonly ImportNote[] => {
  const readingNotes = fields.flatMap((field, i) => {
    const column = matched[i];
    if (!column) return [];
    return utcNote(field, column) ?? column.note ?? [];
  });
  const hashingNotes = fields.flatMap(({ identifier, ...field }) => {
    if (!identifier) return [];
    return otherRulesNote(field.from, { ...field, identifier }) ?? [];
  });
  return [...distinctNotes(readingNotes), ...hashingNotes];
};

/** Returns the fields of the table's present columns for which the file has none. */
export const absentFields = <F extends ImportField>(fields: readonly F[], matched: readonly unknown[]): F[] =>
  fields.filter(({ optional, of }, i) => optional === 'unmapped' && !of?.isDropped && matched[i] === undefined);

/**
 * Notes the attributes for which the file has no column. A Vault that takes part in no join needs
 * no identifier, so the lack of one is not noted.
 */
export const absentNotes = (fields: readonly ImportField[], matched: readonly unknown[]): readonly ImportNote[] => {
  const absent = absentFields(fields, matched)
    .filter(({ identifier }) => !identifier)
    .map(({ from }) => from);
  if (absent.length === 0) return [];
  const names = formatColumnNames(absent);
  return [importNote('column-absent')`the file has no column for ${names}: missing in all its records`];
};

export const secondRowFault = (subject: string, row: bigint | number): RowFault => ({
  column: subject,
  row: Number(row),
  problem:
    'an earlier row has this subject, and the table has one row for each; keep one of them, or give the table rows: many',
});
export const sharedKeyFault = (key: string, row: bigint | number): RowFault => ({
  column: key,
  row: Number(row),
  problem:
    'an earlier row of the subject has this key and other values, as the lines of a receipt do; name what tells them apart in mapping.keyWith, or replace the key by cumulative: true',
});

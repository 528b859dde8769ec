/**
 * Sums up the files that a trial has read, and selects the notes that concern a statement.
 *
 * A trial answers SQL from local files. A note is a remark on how they were read, such as a guess.
 * Its `about.columns` names the columns that it concerns.
 */
import { mention, msg, noteOf, type Note, type NoteCode } from '@scs/protocol/core';
import { formatNumber, messageIn, type Tool } from '@scs/client/sql';
import { withSharedName, type FileRecords } from '@scs/trial';

/** Notes with these codes say which rows or people count, so they concern every statement. */
const ABOUT_ROWS = new Set<NoteCode>(['other-people', 'rows-left-out', 'heavy-person', 'computed-unread']);

/**
 * Keeps only letters and digits, in lower case. A heading and its name in SQL differ in case,
 * spaces and punctuation.
 */
const folded = (text: string): string => text.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '');

/** A star, as in SELECT * or t.*, may ask any column. */
const SELECTS_STAR = /(select|[.,])\s*\*/i;

/** Returns the columns of the notes that the statement mentions, or that name the person. */
const askedColumns = ({ notes, files }: FileRecords, statement: string): ReadonlySet<string> => {
  const personColumns = files.map(({ subject }) => subject);
  const searchedText = folded([statement, ...personColumns].join());
  const isMentioned = (name: string): boolean => searchedText.includes(folded(name));
  // A note may list both a column's heading and its name in SQL. If one of its names is mentioned,
  // all of them count as asked.
  const spellings = notes.map(({ about }) => about.columns ?? []);
  return new Set(spellings.filter((names) => names.some(isMentioned)).flat());
};

/** Leaves out the notes on columns that the statement does not ask. */
export const notesFor = (records: FileRecords, statement: string | undefined): readonly Note[] => {
  const { notes } = records;
  if (statement === undefined || SELECTS_STAR.test(statement)) return notes;
  const asked = askedColumns(records, statement);
  return notes.filter(
    ({ code, about: { columns } }) => !columns || ABOUT_ROWS.has(code) || columns.some((name) => asked.has(name)),
  );
};

const rowCountText = (files: FileRecords['files']): string => {
  const count = files.reduce((sum, { rows }) => sum + rows, 0);
  return `${formatNumber(count)} ${count === 1 ? 'row' : 'rows'}`;
};

/** For example "people by customer_id: 800 in north/main, 650 in south/main". */
const peopleText = (records: FileRecords, isGuess: boolean, tool: Tool = 'command'): string => {
  const personColumns = [...new Set(records.files.flatMap(({ subject }) => subject ?? []))];
  const caveat = isGuess ? messageIn(tool, msg` (a guess; see ${mention('subject')})`) : '';
  const counts = records.vaults().map(({ vault, people }) => `${formatNumber(people)} in ${vault}`);
  return `people by ${personColumns.join(' and ')}${caveat}: ${counts.join(', ')}`;
};

/** Says in one line what was read. Without a statement, it also names the tables to ask. */
export const briefSummary = (records: FileRecords, hasStatement: boolean): string => {
  const { files, notes } = records;
  const { renamed } = withSharedName(records);
  const tables = [...new Set(files.map(({ table }) => renamed(table)))];
  const inTables = hasStatement ? '' : ` in ${tables.join(', ')}`;
  const isGuess = notes.some(({ code }) => code === 'person-guessed' || code === 'people-guessed');
  return `Read ${rowCountText(files)}${inTables}, and ${peopleText(records, isGuess)}.`;
};

const detailSentences = ({ rates, unneeded, documents }: FileRecords): string[] => {
  const sentences: string[] = [];
  if (rates.length > 0) sentences.push(`Match rates: ${rates.join(', ')}.`);
  if (unneeded.length > 0) sentences.push(`Not needed: ${unneeded.join(', ')}.`);
  if (documents.length > 0) sentences.push(`Not data: ${documents.join(', ')}.`);
  return sentences;
};

/** Says what was read for each table, and which files were left out. */
export const summaryNote = (records: FileRecords, hasStatement: boolean, tool?: Tool): Note => {
  const filesByTable = Map.groupBy(records.files, ({ table }) => table);
  const details = detailSentences(records);
  // A statement may call the only table by any name.
  const omitsTableName = hasStatement && filesByTable.size === 1 && details.length === 0;
  const sizes = [...filesByTable].map(([table, files]) =>
    omitsTableName ? rowCountText(files) : `${rowCountText(files)} in table ${table}`,
  );
  const isGuess = records.notes.some(({ code }) => code === 'person-guessed');
  const overview = `Read ${sizes.join(', ')}, and ${peopleText(records, isGuess, tool)}.`;
  return noteOf(isGuess ? 'person-guessed' : 'files-read', [overview, ...details].join(' '));
};

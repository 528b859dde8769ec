/** Opens the records that the options of `try` name, and says what was read. */
import { noteOf, type Note, type NoteCode } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { readText, ScsError, UsageError } from '@scs/client/core';
import { briefNotes, formatNumber } from '@scs/client/sql';
import { withTableFile } from '@scs/client/tables';
import { dummyRecords, fileRecords, optimiseKernelsEagerly, type FileRecords, type TrialRecords } from '@scs/trial';
import { mappingsOption } from '../import/mapping.ts';
import { mappingAdvice } from '../import/mapping-advice.ts';
import type { Invocation } from '../shell/command.ts';
import type { TrialHooks } from './hooks.ts';

interface OpenRecords {
  readonly records: TrialRecords;
  /** Set if the tables are a group's. */
  readonly policy?: Policy | undefined;
}

const NO_GROUP =
  "Give your files with --data, or --catalogue FILE for dummy data. No group's tables were found either:";

const describedTables = async ({ text }: Invocation<'catalogue' | 'identifier'>) => {
  const file = text('catalogue');
  if (file === undefined) return undefined;
  if (text('identifier') !== undefined)
    throw new UsageError(
      'With --catalogue, the file names the identifier, as in email: { identifier: email }. Leave out --identifier.',
    );
  return withTableFile(await readText(file, 'a table file'), file, 'CatalogueInvalid');
};

const groupRules = async (invocation: Invocation<'catalogue'>) => {
  const { catalogueInUse } = await import('../sql/catalogue-in-use.ts');
  return catalogueInUse(invocation).catch((cause: unknown) => {
    throw cause instanceof ScsError ? new ScsError(cause.code, `${NO_GROUP} ${cause.message}`) : cause;
  });
};

const PROGRESS_MS = 15_000;
/** Such a note on a column says which rows or people count, so it concerns every statement. */
const ABOUT_ROWS = new Set<NoteCode>([
  'other-people',
  'deletions-unmapped',
  'change-log',
  'rows-left-out',
  'person-placeholder',
  'person-key-partial',
  'computed-unread',
]);

/**
 * Keeps only letters and digits, in lower case. A heading and its name in SQL differ in case,
 * spaces and punctuation.
 */
const folded = (text: string): string => text.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '');

/** Leaves out the notes on columns that the statement does not ask. */
const notesFor = ({ notes, files }: FileRecords, statement: string | undefined): readonly Note[] => {
  // A star, as in SELECT * or t.*, may ask any column.
  if (statement === undefined || /(select|[.,])\s*\*/i.test(statement)) return notes;
  const foldedStatement = folded([statement, ...files.map(({ subject }) => subject)].join());
  // A note that has both a heading and its name in SQL makes each stand for the other.
  const spellings = notes.map(({ about }) => about.columns ?? []);
  const asked = new Set(
    spellings.filter((names) => names.some((name) => foldedStatement.includes(folded(name)))).flat(),
  );
  return notes.filter(
    ({ code, about: { columns } }) => !columns || ABOUT_ROWS.has(code) || columns.some((name) => asked.has(name)),
  );
};

const peopleText = (records: FileRecords, isGuess: boolean): string => {
  const subjects = [...new Set(records.files.flatMap(({ subject }) => subject ?? []))].join(' and ');
  const vaults = records.vaults().map(({ vault, people }) => `${formatNumber(people)} in ${vault}`);
  return `people by ${subjects}${isGuess ? ' (a guess; see --subject)' : ''}: ${vaults.join(', ')}`;
};

/** Says in one line what was read. Without a statement, it also names the tables to ask. */
const briefReadLine = (records: FileRecords, hasStatement: boolean): string => {
  const { files, notes } = records;
  const rowCount = files.reduce((sum, { rows }) => sum + rows, 0);
  const tables = hasStatement ? '' : ` in ${[...new Set(files.map(({ table }) => table))].join(', ')}`;
  const isGuess = notes.some(({ code }) => code === 'person-guessed' || code === 'people-guessed');
  return `Read ${formatNumber(rowCount)} ${rowCount === 1 ? 'row' : 'rows'}${tables}, and ${peopleText(records, isGuess)}.`;
};

const readNote = (records: FileRecords, hasStatement: boolean): Note => {
  const { files, notes } = records;
  const tables = Map.groupBy(files, ({ table }) => table);
  const otherFiles = Object.entries({
    'Match rates': records.rates,
    'Not needed': records.unneeded,
    'Not data': records.documents,
  }).flatMap(([what, names]) => (names.length > 0 ? ` ${what}: ${names.join(', ')}.` : []));
  // Name the tables, unless there is just one: a statement may call that by any name.
  const sizes = [...tables].map(([table, tableFiles]) => {
    const rowCount = tableFiles.reduce((sum, { rows }) => sum + rows, 0);
    return `${formatNumber(rowCount)} ${rowCount === 1 ? 'row' : 'rows'}${hasStatement && tables.size === 1 && otherFiles.length === 0 ? '' : ` in table ${table}`}`;
  });
  const isGuess = notes.some(({ code }) => code === 'person-guessed');
  const text = `Read ${sizes.join(', ')}, and ${peopleText(records, isGuess)}.${otherFiles.join('')}`;
  return noteOf(isGuess ? 'person-guessed' : 'files-read', text);
};

/** Opens the files of `--data`. The caller closes the records. Throws ScsError. */
export const openFiles = async (
  invocation: Invocation<'subject' | 'identifier' | 'data' | 'catalogue' | 'encoding' | 'sheet' | 'mapping'>,
  statement: string | undefined,
  { progress, onNotes, mappings, isBrief, open = fileRecords }: TrialHooks,
): Promise<FileRecords> => {
  const { text, texts, err, signal } = invocation;
  const catalogue = await describedTables(invocation);
  const reading = {
    subject: text('subject'),
    identifier: text('identifier'),
    mappings: await mappingsOption(invocation, mappings),
  };
  using _progress = setInterval(() => progress?.('Still reading the files.'), PROGRESS_MS);
  optimiseKernelsEagerly();
  const records = await open({ ...reading, data: texts('data'), catalogue, statement, signal });
  const notes = notesFor(records, statement).filter(({ code }) => code !== 'person-guessed');
  const summary = readNote(records, statement !== undefined);
  onNotes?.([summary, ...notes]);
  err(isBrief ? briefReadLine(records, statement !== undefined) : summary.text);
  const printedNotes = isBrief ? briefNotes(notes) : notes;
  for (const line of [...printedNotes.map((note) => `Note: ${note.text}`), ...mappingAdvice(printedNotes)]) err(line);
  return records;
};

/**
 * Opens the files of `--data`, or makes up dummy data. The caller closes the records. Throws
 * ScsError.
 */
export const openRecords = async (
  invocation: Invocation<'data' | 'subject' | 'identifier' | 'catalogue' | 'encoding' | 'sheet' | 'mapping'>,
  statement: string | undefined,
  hooks: TrialHooks,
): Promise<OpenRecords> => {
  const { text, texts, now, signal } = invocation;
  if (texts('data').length > 0) return { records: await openFiles(invocation, statement, hooks) };
  const catalogue = await describedTables(invocation);
  const fileOption = (['subject', 'identifier', 'encoding', 'sheet', 'mapping'] as const).find(text);
  if (fileOption) throw new UsageError(`--${fileOption} is about files. Give them with --data.`);
  const rules = catalogue ? { catalogue, policy: undefined } : await groupRules(invocation);
  return { records: dummyRecords(rules.catalogue, now, signal), policy: rules.policy };
};

/** Opens the records that the options of `try` name, and says what was read. */
import type { Policy } from '@scs/protocol/governance';
import { readText, ScsError, UsageError } from '@scs/client/core';
import { formatNumber } from '@scs/client/sql';
import { withTableFile } from '@scs/client/tables';
import { dummyRecords, fileRecords, type FileRecords, type TrialRecords } from '@scs/trial';
import { mappingAdvice, mappingsOption } from '../import/mapping.ts';
import type { Invocation } from '../shell/command.ts';

interface OpenRecords {
  readonly records: TrialRecords;
  /** Set if the tables are a group's. */
  readonly policy?: Policy | undefined;
}

const NO_GROUP = "Give your files with --data, or --table FILE for dummy data. No group's tables were found either:";

const describedTables = async ({ text }: Invocation) => {
  const file = text('table');
  if (file === undefined) return undefined;
  if (text('identifier') !== undefined)
    throw new UsageError(
      'With --table, the file names the identifier, as in email: { identifier: email }. Leave out --identifier.',
    );
  return withTableFile(await readText(file, 'a table file'), file, 'CatalogueInvalid');
};

const groupRules = async (invocation: Invocation) => {
  const { catalogueInUse } = await import('../sql/catalogue-in-use.ts');
  return catalogueInUse(invocation).catch((cause: unknown) => {
    throw cause instanceof ScsError ? new ScsError(cause.code, `${NO_GROUP} ${cause.message}`) : cause;
  });
};

const counted = (count: number, one: string, many = `${one}s`): string =>
  `${formatNumber(count)} ${count === 1 ? one : many}`;

const PROGRESS_MS = 15_000;
const MANY_NOTES = 8;
/** Such a note on a column says which rows or people count, so it concerns every statement. */
const ABOUT_ROWS = /--subject|delet|: left out/;

/** In a database, the notes on columns that are not asked would hide the others. */
const notesFor = ({ notes, files }: FileRecords, statement: string | undefined): readonly string[] => {
  if (statement === undefined || notes.length <= MANY_NOTES || new Set(files.map(({ table }) => table)).size === 1)
    return notes;
  const named = [statement, ...files.map(({ subject }) => subject)].join(' ').toLowerCase();
  const shown = notes.filter(
    (note) => ABOUT_ROWS.test(note) || named.includes(/(?:^|: )column (\w+)/.exec(note.toLowerCase())?.[1] ?? ''),
  );
  const hidden = notes.length - shown.length;
  return hidden > 1 ? [...shown, `${hidden} notes on other columns show if you give no statement.`] : notes;
};

const fileLines = (records: FileRecords, notes: readonly string[]): string[] => [
  ...records.vaults().map(({ vault, people }) => {
    const files = records.files.filter((file) => file.vault === vault);
    const subjects = [...new Set(files.flatMap(({ subject }) => subject ?? []))].join(' and ');
    const tables = files.map(({ table, rows }) => `${counted(rows, 'row')} in table ${table}`).join(', ');
    return `Vault ${vault}: ${counted(people, 'person', 'people')} by ${subjects}, ${tables}.`;
  }),
  ...notes.map((note) => `Note: ${note}`),
  ...mappingAdvice(notes),
];

/** Opens the files of `--data`. The caller closes the records. Throws ScsError. */
export const openFiles = async (invocation: Invocation, statement: string | undefined): Promise<FileRecords> => {
  const { text, texts, err, signal } = invocation;
  const catalogue = await describedTables(invocation);
  const reading = {
    subject: text('subject'),
    identifier: text('identifier'),
    mappings: await mappingsOption(invocation),
  };
  // Python would show these lines as warnings, after the wait.
  using _progress = invocation.frames ? undefined : setInterval(() => err('Still reading the files.'), PROGRESS_MS);
  const records = await fileRecords({ ...reading, data: texts('data'), catalogue, statement, signal });
  for (const line of fileLines(records, notesFor(records, statement))) err(line);
  return records;
};

/** Without files, it makes up dummy data. The caller closes the records. Throws ScsError. */
export const openRecords = async (invocation: Invocation, statement: string | undefined): Promise<OpenRecords> => {
  const { text, texts, now, signal } = invocation;
  if (texts('data').length > 0) return { records: await openFiles(invocation, statement) };
  const catalogue = await describedTables(invocation);
  const ofFiles = ['subject', 'identifier', 'encoding', 'sheet', 'mapping'].find(
    (name) => text(name) ?? texts(name)[0],
  );
  if (ofFiles) throw new UsageError(`--${ofFiles} is about files. Give them with --data.`);
  const rules = catalogue ? { catalogue, policy: undefined } : await groupRules(invocation);
  return { records: dummyRecords(rules.catalogue, now, signal), policy: rules.policy };
};

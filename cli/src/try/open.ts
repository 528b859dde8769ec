/** Opens the records that the options of `try` name, and says what was read. */
import type { Policy } from '@scs/protocol/governance';
import { readText, ScsError, UsageError } from '@scs/client/core';
import { textWithScores, type SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { briefNotes, notesIn } from '@scs/client/sql';
import { withTableFile } from '@scs/client/tables';
import { dummyRecords, fileRecords, optimiseKernelsEagerly, type FileRecords, type TrialRecords } from '@scs/trial';
import { mappingsOption } from '../import/mapping.ts';
import { mappingAdvice } from '../import/mapping-advice.ts';
import type { Invocation } from '../shell/command.ts';
import { briefSummary, notesFor, summaryNote } from './file-notes.ts';
import type { TrialHooks } from './hooks.ts';

interface OpenRecords {
  readonly records: TrialRecords;
  /** Set if the tables are a group's. */
  readonly policy?: Policy | undefined;
}

const NO_GROUP =
  "Give your files with --data, or --catalogue FILE for dummy data. No group's tables were found either:";

/** Reads the tables that `--catalogue` describes, if it is given. */
const describedTables = async ({ text }: Invocation<'catalogue' | 'identifier'>) => {
  const file = text('catalogue');
  if (file === undefined) return undefined;
  if (text('identifier') !== undefined)
    throw new UsageError(
      'With --catalogue, the file names the identifier, as in email: { identifier: email }. Leave out --identifier.',
    );
  return withTableFile(await readText(file, 'a table file'), file, 'CatalogueInvalid');
};

/** Returns the catalogue and the policy of the user's group. */
const groupRules = async (invocation: Invocation) => {
  const { rulesOfGroup } = await import('../sql/catalogue-in-use.ts');
  return rulesOfGroup(invocation).catch((cause: unknown) => {
    throw cause instanceof ScsError ? new ScsError(cause.code, `${NO_GROUP} ${cause.message}`) : cause;
  });
};

const PROGRESS_MS = 15_000;

/** Prints what was read and the notes on the files, and hands both to `onNotes`. */
const reportFiles = (
  { err }: Invocation,
  records: FileRecords,
  statement: string | undefined,
  { onNotes, isBrief, tool = 'command' }: TrialHooks,
): void => {
  const hasStatement = statement !== undefined;
  // The summary itself says if the person's column is a guess.
  const notes = notesIn(tool, notesFor(records, statement)).filter(({ code }) => code !== 'person-guessed');
  const summary = summaryNote(records, hasStatement, tool);
  onNotes?.([summary, ...notes]);
  err(isBrief ? briefSummary(records, hasStatement) : summary.text);
  const printedNotes = isBrief ? briefNotes(notes) : notes;
  for (const note of printedNotes) err(`Note: ${note.text}`);
  for (const advice of mappingAdvice(printedNotes, tool)) err(advice);
};

/** The text that decides which columns are read. It also names those of its models. */
export const textToLoadFor = async (source: SqlSource): Promise<string> =>
  source.models?.size ? textWithScores(source, await loadPostgres()) : source.text;

/** Opens the files of `--data`. The caller closes the records. Throws ScsError. */
export const openFiles = async (
  invocation: Invocation<'subject' | 'identifier' | 'data' | 'catalogue' | 'encoding' | 'sheet' | 'mapping'>,
  statement: string | undefined,
  hooks: TrialHooks,
): Promise<FileRecords> => {
  const { text, texts, signal } = invocation;
  const { progress, mappings, open = fileRecords } = hooks;
  const catalogue = await describedTables(invocation);
  const reading = {
    subject: text('subject'),
    identifier: text('identifier'),
    mappings: await mappingsOption(invocation, mappings),
  };
  using _progress = setInterval(() => progress?.('Still reading the files.'), PROGRESS_MS);
  optimiseKernelsEagerly();
  const records = await open({ ...reading, data: texts('data'), catalogue, statement, signal });
  reportFiles(invocation, records, statement, hooks);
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

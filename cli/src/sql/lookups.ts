/** The submitter's files that are written into a statement: `--lookup` and `--model`. */
import { UsageError } from '@scs/client/core';
import { lookupOfTexts, type LookupRows, type SqlSource } from '@scs/client/planner';
import { MAX_LIST_LENGTH } from '@scs/protocol/sql';
import { readFittedModel } from '@scs/client/tasks';
import type { Invocation, Options } from '../shell/command.ts';

export const LOOKUP_OPTION = {
  lookup: {
    value: 'NAME=FILE',
    help: 'a CSV file of yours as the table NAME, such as a code list; repeatable. Its rows are signed with the text',
  },
} satisfies Options;

export const MODEL_OPTION = {
  model: {
    value: 'NAME=FILE',
    help: 'a fitted model as the function score(NAME); repeatable. Its formula is signed with the text',
  },
} satisfies Options;

/** A lookup is read as an import reads a CSV file. */
const readLookup = async (name: string, path: string): Promise<LookupRows> => {
  const { csvLayout, csvRows, ImportError } = await import('@scs/ingest');
  try {
    const layout = await csvLayout(path, []);
    const rows: (readonly string[])[] = [];
    for await (const batch of csvRows(path, layout)) {
      for (const { cells } of batch) rows.push(cells);
      if (rows.length > MAX_LIST_LENGTH) break;
    }
    return lookupOfTexts(name, layout.names, rows);
  } catch (error) {
    const isOfFile = error instanceof ImportError || (error instanceof Error && 'syscall' in error);
    throw isOfFile ? new UsageError(`--lookup ${name}=${path}: ${error.message}.`) : error;
  }
};

type RepeatedOption<Name extends string> = Pick<Invocation<Name>, 'texts'>;

/** Reads the file of each NAME=FILE value of `option`, and returns the contents by name. */
const namedFiles = async <Name extends string, T>(
  { texts }: RepeatedOption<NoInfer<Name>>,
  option: Name,
  example: string,
  read: (name: string, path: string) => Promise<T>,
): Promise<ReadonlyMap<string, T>> => {
  const files = new Map<string, T>();
  for (const text of texts(option)) {
    const [, name, path] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
    if (name === undefined || path === undefined) throw new UsageError(`--${option} takes a name and ${example}.`);
    if (files.has(name)) throw new UsageError(`--${option} gives ${name} twice. Rename one.`);
    files.set(name, await read(name, path));
  }
  return files;
};

/** Throws UsageError. */
export const lookupsOption = (invocation: RepeatedOption<'lookup'>): Promise<ReadonlyMap<string, LookupRows>> =>
  namedFiles(invocation, 'lookup', 'a CSV file, such as codes=codes.csv', readLookup);

/** Throws ScsError. */
export const modelsOption = (invocation: RepeatedOption<'model'>): Promise<SqlSource['models']> =>
  namedFiles(invocation, 'model', "a model's file, such as churn=model.json", async (_, path) => readFittedModel(path));

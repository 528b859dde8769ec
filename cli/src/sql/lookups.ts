/** `--lookup NAME=FILE`: the submitter's CSV files, read as an import reads them. */
import { UsageError } from '@scs/client/core';
import { lookupOfTexts, type LookupRows } from '@scs/client/planner';
import { MAX_LIST_LENGTH } from '@scs/protocol/sql';
import type { Invocation } from '../shell/command.ts';

export const LOOKUP_HELP =
  '  --lookup NAME=FILE    a CSV file of yours as the table NAME, such as a code list; repeatable. Its rows are signed with the text';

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

/** Throws UsageError. */
export const lookupsOption = async ({ texts }: Pick<Invocation, 'texts'>): Promise<ReadonlyMap<string, LookupRows>> => {
  const lookups = new Map<string, LookupRows>();
  for (const text of texts('lookup')) {
    const [, name, path] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
    if (name === undefined || path === undefined)
      throw new UsageError('--lookup takes a name and a CSV file, such as codes=codes.csv.');
    if (lookups.has(name)) throw new UsageError(`--lookup gives ${name} twice. Rename one.`);
    lookups.set(name, await readLookup(name, path));
  }
  return lookups;
};

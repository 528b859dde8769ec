/** Runs `table check` on the tables of a database. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { textsOf } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import { formatColumnNames, mergedSettings, wholeKeyColumn } from '@scs/ingest';
import { checkRecordFile, type LocalCheck, type LocalFile } from './check.ts';
import { personKeysIn } from '../files/person-keys.ts';
import { inFile, Scratch } from '../files/scratch.ts';
import { unreadNotes, withNotes } from '../files/sites.ts';
import { openDatabase } from '../postgres/database.ts';
import { sourceAdvice } from '../postgres/sources.ts';

const PROGRESS_MS = 10_000;

const isNamed = (domain: string, table: string): boolean =>
  [domain.split('.').at(-1), domain.replaceAll('.', '_')].includes(table);

/**
 * `file.path` is the database's URL. A source's `query` takes the place of a table. Throws ScsError
 * with the first refusal, after all tables are checked.
 */
export const checkDatabase = async (
  file: LocalFile,
  catalogue: Catalogue,
  checks: readonly LocalCheck[],
  query?: string,
): Promise<void> => {
  const { say, progress, signal } = file;
  using scratch = await Scratch.open(signal);
  const isWanted = (name: string): boolean => checks.some(({ domain }) => isNamed(domain, name));
  using site = await openDatabase(scratch, file.path, { isWanted });
  const { tables, unread, owner } = site;
  using _ = setInterval(() => progress(`Still reading ${owner}.`), PROGRESS_MS);
  // A single check needs no matching name if it has a query, or if there is only one table.
  const takesAny = checks.length === 1 && (query !== undefined || (tables.length === 1 && unread.length === 0));
  const pairs = checks.flatMap((check) => {
    const table = tables.find(({ name }) => isNamed(check.domain, name)) ?? (takesAny ? tables[0] : undefined);
    return table ? { check, table } : [];
  });
  const missing = checks.filter((check) => !pairs.some((pair) => pair.check === check)).map(({ domain }) => domain);
  const missingMessage = `The database has no table for ${formatColumnNames(missing)}. It has ${formatColumnNames(tables.map(({ name }) => name))}. To check one of another name, add ?tables=NAME to the URL, and give --table.`;
  if (!pairs[0]) throw withNotes(new ScsError('TableUnclear', missingMessage), unreadNotes(unread));

  const refusals: ScsError[] = [];
  for (const { check, table } of pairs) {
    const name = query === undefined ? table.path : `the query of ${check.domain}`;
    const { copy, source } = table.database;
    say(`Checking ${name}.`);
    const { path, settings } = await copy(query).catch(inFile(name));
    const postgres = { ...source, query: query ?? source.query };
    const isProposed = !check.mapping && query === undefined;
    const keys = isProposed ? personKeysIn(tables, check.preset?.subject).filter((key) => key.table === table) : [];
    const declared = { ...(!check.mapping && settings), ...(keys[0] && { computed: keys.map(wholeKeyColumn) }) };
    const preset = mergedSettings(declared, check.preset ?? {});
    await checkRecordFile({ ...file, path, name }, catalogue, { ...check, preset, postgres }).catch(
      (cause: unknown) => {
        if (!(cause instanceof ScsError)) throw cause;
        refusals.push(cause);
      },
    );
    say('');
  }
  for (const note of [...textsOf(unreadNotes(unread)), ...(missing.length > 0 ? [missingMessage] : [])])
    say(`Note: ${note}`);
  if (checks.some(({ mapping }) => !mapping))
    for (const line of sourceAdvice(pairs[0].table.database.source)) say(line);
  if (refusals[0]) throw new ScsError(refusals[0].code, refusals.map(({ message }) => message).join('\n'));
};

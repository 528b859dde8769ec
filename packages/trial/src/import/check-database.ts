/** Runs `table check` on the tables of a database. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { textsOf } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import { formatColumnNames, mergedSettings, wholeKeyColumn, type MappingPreset } from '@scs/ingest';
import { checkRecordFile, type LocalCheck, type LocalFile } from './check.ts';
import { personKeysIn } from '../files/person-keys.ts';
import { inFile, Scratch } from '../files/scratch.ts';
import { unreadNotes, withNotes } from '../files/sites.ts';
import { openDatabase, type OpenDatabase } from '../postgres/database.ts';
import { sourceAdvice } from '../postgres/sources.ts';

const PROGRESS_MS = 10_000;

/** A check with the database's table on which it runs. */
interface TableCheck {
  readonly check: LocalCheck;
  readonly table: OpenDatabase['tables'][number];
}

/** The catalogue's table shop.orders may be `orders` or `shop_orders` in the database. */
const isNamed = (domain: string, table: string): boolean =>
  [domain.split('.').at(-1), domain.replaceAll('.', '_')].includes(table);

/** Finds the table of each check, and leaves out the checks that have none. */
const matchTables = (
  { tables, unread }: OpenDatabase,
  checks: readonly LocalCheck[],
  query: string | undefined,
): TableCheck[] => {
  // A single check needs no matching name if it has a query, or if there is only one table.
  const hasOneTable = tables.length === 1 && unread.length === 0;
  const takesAny = checks.length === 1 && (query !== undefined || hasOneTable);
  const fallback = takesAny ? tables[0] : undefined;
  return checks.flatMap((check) => {
    const table = tables.find(({ name }) => isNamed(check.domain, name)) ?? fallback;
    return table ? { check, table } : [];
  });
};

const missingTablesText = ({ tables }: OpenDatabase, unmatched: readonly LocalCheck[]): string => {
  const missing = formatColumnNames(unmatched.map(({ domain }) => domain));
  const present = formatColumnNames(tables.map(({ name }) => name));
  return `The database has no table for ${missing}. It has ${present}. To check one of another name, add ?tables=NAME to the URL, and give --table.`;
};

/** The settings that follow from the database's types and keys. A given mapping gets none. */
const declaredSettings = (
  { tables }: OpenDatabase,
  { check, table }: TableCheck,
  copySettings: MappingPreset,
  query: string | undefined,
): MappingPreset => {
  if (check.mapping) return {};
  if (query !== undefined) return copySettings;
  const keys = personKeysIn(tables, check.preset?.subject).filter((key) => key.table === table);
  return keys.length > 0 ? { ...copySettings, computed: keys.map(wholeKeyColumn) } : copySettings;
};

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
  using _ = setInterval(() => progress(`Still reading ${site.owner}.`), PROGRESS_MS);

  const matches = matchTables(site, checks, query);
  const unmatched = checks.filter((check) => !matches.some((match) => match.check === check));
  const [firstMatch] = matches;
  if (!firstMatch)
    throw withNotes(new ScsError('TableUnclear', missingTablesText(site, unmatched)), unreadNotes(site.unread));

  const refusals: ScsError[] = [];
  for (const match of matches) {
    const { check, table } = match;
    const name = query === undefined ? table.path : `the query of ${check.domain}`;
    const { copy, source } = table.database;
    say(`Checking ${name}.`);
    const { path, settings } = await copy(query).catch(inFile(name));
    const postgres = { ...source, query: query ?? source.query };
    const preset = mergedSettings(declaredSettings(site, match, settings, query), check.preset ?? {});
    try {
      await checkRecordFile({ ...file, path, name }, catalogue, { ...check, preset, postgres });
    } catch (cause) {
      if (!(cause instanceof ScsError)) throw cause;
      refusals.push(cause);
    }
    say('');
  }

  for (const note of textsOf(unreadNotes(site.unread))) say(`Note: ${note}`);
  if (unmatched.length > 0) say(`Note: ${missingTablesText(site, unmatched)}`);
  if (checks.some(({ mapping }) => !mapping))
    for (const line of sourceAdvice(firstMatch.table.database.source)) say(line);
  if (refusals[0]) throw new ScsError(refusals[0].code, refusals.map(({ message }) => message).join('\n'));
};

/** Names what a question did not reach: the sites that lack a table, and what was not loaded. */
import { joinMessages, noteOf, type Note } from '@scs/protocol/core';
import { matchingVaults } from '@scs/protocol/resources';
import type { Table } from '@scs/protocol/sql';
import { ScsError } from '@scs/client/errors';
import type { QuoteContext } from '@scs/client/sql';
import type { TrialRecords, TrialVault } from './records.ts';
import { namesakeOf, SHARED_NAME } from './table-names.ts';

/** The names of these tables, and of those that their linked columns read. */
const neededTables = (tables: readonly Table[]): Set<string> => {
  const linked = tables.flatMap(({ columns }) => columns).flatMap(({ reads = [] }) => reads);
  return new Set([...tables.map(({ name }) => name), ...linked.map(({ table }) => table)]);
};

/**
 * Files of one shape become one table, which answers to any name. One file's name would then promise less than the
 * answer has, unless all the files have that name.
 */
export const fileNameForSeveral = (
  { isInferred, sites: given }: TrialRecords,
  vaults: readonly TrialVault[],
  tables: readonly Table[],
  { vaults: asked }: QuoteContext,
): ScsError | undefined => {
  for (const { name } of tables) {
    const sites = vaults
      .filter(({ vault, tables: own }) => own.includes(name) && asked.some((one) => one.vault === vault))
      .map(({ vault }) => vault);
    const namesake = namesakeOf(name, sites);
    if (!isInferred || namesake === undefined || sites.every((vault) => given?.get(vault)?.includes(name))) continue;
    return new ScsError(
      'TableUnclear',
      `${name} is the name of one file, but its table has the rows of ${sites.join(', ')}. For that file alone, write FROM ${name}(vaults => '${namesake}'). For all of them, write FROM ${SHARED_NAME}. GROUP BY vault gives a row for each.`,
    );
  }
  return undefined;
};

/**
 * Warns of each Vault that was not asked because it lacks a table. `vaults` has the loaded tables,
 * by the names that the statement gives them.
 */
export const unaskedWarnings = (
  { sites = new Map() }: TrialRecords,
  vaults: readonly TrialVault[],
  tables: readonly Table[],
  { vaults: asked, terms }: QuoteContext,
): Note[] => {
  const needed = neededTables(tables);
  // A join needs only one side of each Vault, and its quote names those that it leaves out.
  const leastLacking = terms.joined ? needed.size : 1;
  const all = Array.from(sites, ([vault, own]: [string, readonly string[]]) => ({ vault, own }));
  return matchingVaults(terms.vaults, all).flatMap(({ vault, own }) => {
    if (asked.some((one) => one.vault === vault)) return [];
    const loaded = new Set(vaults.find((one) => one.vault === vault)?.tables);
    const lacking = [...needed.difference(loaded)];
    if (lacking.length < leastLacking) return [];
    return noteOf(
      'vaults-not-asked',
      `${vault} was not asked, because it has no table ${lacking.join(' or ')}. Its tables are ${own.join(', ')}.`,
      { sites: [vault] },
    );
  });
};

/** Keeps a quote from naming the sites that `unaskedWarnings` names, with their tables. */
export const withoutUnasked = (context: QuoteContext): QuoteContext => {
  const { availability, terms, vaults, quorum } = context;
  if (!availability || terms.joined || vaults.length < quorum) return context;
  return { ...context, availability: { ...availability, unable: [] } };
};

/** Runs `plan`. If that is refused, adds what the files have under names that the catalogue lacks. */
export const withUnknownNames = <T>(
  { beyondCatalogue = [], otherHeadings }: TrialRecords,
  statement: string,
  plan: () => T,
): T => {
  try {
    return plan();
  } catch (cause) {
    if (!(cause instanceof ScsError)) throw cause;
    const unloaded = cause.code === 'SqlUnknownName' ? beyondCatalogue : [];
    const advice = [...unloaded, ...(otherHeadings?.(statement) ?? [])];
    if (advice.length > 0) cause.reword(joinMessages([cause.wording, ...advice], '\n'));
    throw cause;
  }
};

/** Narrows a database to the tables and links that a statement uses. */
import type { DataFile } from '../import/layout.ts';
import type { Mentions } from '../names/mentions.ts';
import type { Scratch } from '../files/scratch.ts';
import { VAULT } from './candidates.ts';
import { PERSON, type FoundLink, type FoundTable } from './schema.ts';

/** Returns the names of the tables to load, and removes the links that lead elsewhere. */
export const narrowTo = (
  mentions: Mentions,
  given: ReadonlyMap<string, readonly DataFile[]>,
  linked: readonly FoundTable[],
): ReadonlySet<string> => {
  const all = [...given.keys()];
  if (!mentions.isSelective || !linked.some(({ name, owned }) => owned && mentions.names(name))) return new Set(all);
  const asked = new Set(all.filter((name) => mentions.names(name) || given.get(name)?.some(({ isOnly }) => isOnly)));
  // Two tables may be joined by the key of a third, which the statement does not name.
  const isUsed = ({ columns, target }: FoundLink): boolean =>
    mentions.needsAllColumns() || mentions.names(target.name) || columns.every(({ name }) => mentions.names(name));
  for (const name of asked) {
    const table = linked.find((one) => one.name === name);
    if (!table) continue;
    table.links = table.links.filter((link) => link === table.owner || isUsed(link));
    for (const { target } of table.links) asked.add(target.name);
  }
  return asked;
};

/** The people of each Vault, also those of tables that are not loaded. */
export const peopleIn = async ({ sql }: Scratch, tables: readonly FoundTable[]): Promise<Map<string, number>> => {
  const people = tables.flatMap(({ subject, owned }) => (subject ? `SELECT ${VAULT}, ${PERSON} FROM ${owned}` : []));
  if (people.length === 0) return new Map();
  const rows = await sql.rows(
    `SELECT ${VAULT} AS vault, count(DISTINCT ${PERSON}) AS people FROM (${people.join(' UNION ALL ')}) GROUP BY 1`,
  );
  return new Map(rows.map((row) => [String(row['vault']), Number(row['people'])]));
};

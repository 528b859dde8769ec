/** Names the Vaults that hold a report's database, but none of its tables. No Task reaches them. */
import { connectedTables, type Catalogue } from '@scs/protocol/catalogue';
import { matchingVaults } from '@scs/protocol/resources';
import type { Table } from '@scs/protocol/sql';
import { ignoring } from '../../errors.ts';
import { domainObject, type PublishedOffers, type QuoteContext } from './quote-context.ts';

/**
 * The most related tables whose Vaults are looked up. Each costs a request. Nearly every site has
 * the table of people, which comes first.
 */
const MAX_NEIGHBOURS = 3;

export const withAbsentSites = async (
  context: QuoteContext,
  tables: readonly Table[],
  { domains }: Catalogue,
  kube: PublishedOffers | undefined,
): Promise<QuoteContext> => {
  const { availability, terms } = context;
  if (!kube || !availability || terms.joined || terms.vaults?.largest !== undefined) return context;
  const isOwn = (name: string): boolean => tables.some((table) => table.name === name);
  const together = connectedTables({ domains }).find((names) => names.some(isOwn)) ?? [];
  const neighbours = domains
    .filter(({ name }) => together.includes(name) && !isOwn(name) && !domains.some(({ parent }) => parent === name))
    .toSorted((a, b) => Number(b.rows === 'one-per-subject') - Number(a.rows === 'one-per-subject'))
    .slice(0, MAX_NEIGHBOURS);
  const slotsOf = async (table: Pick<Table, 'name'>) =>
    (await kube.vaultSlots(domainObject(table)).catch(ignoring('NotFound'))) ?? [];
  const slots = (await Promise.all(neighbours.map(slotsOf))).flat();
  const serving = matchingVaults(terms.vaults, slots).filter(({ sizeBand }) => sizeBand !== undefined);
  const known = new Set([...availability.able, ...availability.unable].map(({ vault }) => vault));
  const absent = [...new Set(serving.map(({ vault }) => vault)).difference(known)];
  return absent.length > 0 ? { ...context, absent } : context;
};

/** Finds the attributes that a domain has: its own, and those that it inherits (rule S4). */
import { isServed, lineageOf, type CanonicalAttribute, type Catalogue, type QueryAttribute } from './catalogue.ts';

/** The attribute belongs to these domains, and to all below them. */
export const homesOf = ({ domain, tables }: Pick<CanonicalAttribute, 'domain' | 'tables'>): readonly string[] =>
  tables ?? [domain];

/** Whether some table has the attributes of both domains. */
export const shareRecords = (catalogue: Pick<Catalogue, 'domains'>, a: string, b: string): boolean =>
  lineageOf(catalogue, a).includes(b) || lineageOf(catalogue, b).includes(a);

/**
 * The query attribute that a task of the domain means by this name. If the domain has none, it is
 * another domain's, which the caller refuses by name.
 */
export const queryAttributeOf = (catalogue: Catalogue, domain: string, name: string): QueryAttribute | undefined => {
  const lineage = lineageOf(catalogue, domain);
  const named = catalogue.queryAttributes.filter((attribute) => attribute.name === name);
  const own = lineage.flatMap((home) => named.filter((attribute) => attribute.domain === home));
  return own.find(isServed) ?? own[0] ?? named.find(({ qualified }) => !qualified);
};

/**
 * The columns of a domain's records, sorted by name: each canonical attribute that the domain has
 * ever had in force. So a later catalogue never has fewer.
 */
export const recordAttributesOf = (catalogue: Catalogue, domain: string): readonly CanonicalAttribute[] => {
  const lineage = lineageOf(catalogue, domain);
  return catalogue.canonicalAttributes
    .filter(({ state }) => state !== 'proposed' && state !== 'registered')
    .filter((a) => [...homesOf(a), ...(a.formerTables ?? [])].some((home) => lineage.includes(home)))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
};

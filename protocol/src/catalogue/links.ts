/** The keys of tables and the links between them (rule S4; docs/design/imports.md, "Linked tables"). */
import { isServed, lineageOf, type Catalogue, type Domain, type Link, type QueryAttribute } from './catalogue.ts';
import { queryAttributeOf } from './lookup.ts';

/** The name of the person's column in keys and links, whatever the table calls it. */
export const SUBJECT = 'subject';

export const isWithoutPeople = (domain: Pick<Domain, 'rows'> | undefined): boolean => domain?.rows === 'without-people';
export const ownerLinkOf = ({ links }: Pick<Domain, 'links'>): Link | undefined => links?.find(({ owner }) => owner);
export const namesItsPerson = (domain: Domain): boolean => !isWithoutPeople(domain) && !ownerLinkOf(domain);
export const domainNamed = ({ domains }: Pick<Catalogue, 'domains'>, table: string): Domain | undefined =>
  domains.find(({ name }) => name === table);

/** The table's primary key. With one row per subject, it defaults to the person's column. */
export const keyOf = (domain: Domain | undefined): readonly string[] =>
  domain?.key ?? (domain?.rows === 'one-per-subject' ? [SUBJECT] : []);

/** Finds the table's own or inherited column of this name, if new tasks may use it. */
export const servedColumn = (catalogue: Catalogue, table: string, name: string): QueryAttribute | undefined => {
  const column = queryAttributeOf(catalogue, table, name);
  return column && isServed(column) && lineageOf(catalogue, table).includes(column.domain) ? column : undefined;
};

/**
 * Lists the table and those through which it finds its person, such as items and then orders. The
 * loop also visits the tables that it adds, and the Set stops it at a cycle.
 */
export const ownerChainOf = (catalogue: Pick<Catalogue, 'domains'>, first: Domain): readonly Domain[] => {
  const chain = new Set([first]);
  for (const domain of chain) {
    const parent = domainNamed(catalogue, ownerLinkOf(domain)?.table ?? '');
    if (parent) chain.add(parent);
  }
  return [...chain];
};

/** Columns, with the fields in which a Vault stores them. */
export interface StoredColumns {
  readonly columns: readonly string[];
  readonly fields: readonly string[];
}
export interface StoredLink extends StoredColumns {
  readonly table: string;
  /** The fields of that table's key. */
  readonly key: readonly string[];
  readonly maxMatches?: number;
}
export interface StoredTable {
  readonly name: string;
  readonly key: StoredColumns | undefined;
  /** The link through which a row finds its person. */
  readonly owner: StoredLink | undefined;
  /** Its other links. */
  readonly links: readonly StoredLink[];
  readonly withoutPeople: boolean;
}

export const storedFields = (catalogue: Catalogue, table: string, columns: readonly string[]): readonly string[] =>
  columns.map((name) => servedColumn(catalogue, table, name)?.derivation.from ?? name);

/**
 * Describes each table's key and links by their stored fields. Each table comes after the one
 * through which it finds its person.
 */
export const storedTables = (catalogue: Catalogue): readonly StoredTable[] =>
  catalogue.domains
    .toSorted((a, b) => ownerChainOf(catalogue, a).length - ownerChainOf(catalogue, b).length)
    .map((domain) => {
      const { name, key, links = [] } = domain;
      const stored = (columns: readonly string[]) => ({ columns, fields: storedFields(catalogue, name, columns) });
      const storedLink = ({ columns, table, maxMatches }: Link): StoredLink => ({
        ...stored(columns),
        table,
        ...(maxMatches && { maxMatches }),
        key: storedFields(catalogue, table, keyOf(domainNamed(catalogue, table))),
      });
      const owner = ownerLinkOf(domain);
      return {
        name,
        key: key && stored(key),
        owner: owner && storedLink(owner),
        links: links.filter((link) => link !== owner).map(storedLink),
        withoutPeople: isWithoutPeople(domain),
      };
    });

/** Governance approves which tables a task may read together, in a Vault or a join (rule S4). */
import { lineageOf, type Catalogue } from './catalogue.ts';
import { unapprovedJoin } from './identifiers.ts';
import { domainNamed, isWithoutPeople } from './links.ts';

type Domains = Pick<Catalogue, 'domains'>;

/**
 * The sets of tables that `joins` or links connect, directly or through others. Each is sorted. A
 * family stands for the tables below it. A link to a table without people connects nothing.
 */
export const connectedTables = (catalogue: Domains): readonly (readonly string[])[] => {
  const lineages = catalogue.domains.map(({ name }) => ({ name, lineage: lineageOf(catalogue, name) }));
  let sets: (readonly string[])[] = [];
  for (const { name, joins = [], links = [] } of catalogue.domains) {
    const linked = links.map(({ table }) => table).filter((table) => !isWithoutPeople(domainNamed(catalogue, table)));
    if (joins.length + linked.length === 0) continue;
    const listed = new Set([name, ...joins, ...linked]);
    const tables = new Set(
      lineages.filter(({ lineage }) => lineage.some((one) => listed.has(one))).map((one) => one.name),
    );
    // Merge these tables with every earlier set that shares one of them.
    const { met = [], apart = [] } = Object.groupBy(sets, (set) =>
      set.some((one) => tables.has(one)) ? 'met' : 'apart',
    );
    sets = [...apart, [...new Set([...tables, ...met.flat()])].toSorted()];
  }
  return sets;
};

/** Returns the first two of the tables that don't go together. */
export const unapprovedTables = (
  catalogue: Domains,
  tables: readonly string[],
): readonly [string, string] | undefined => {
  const [first, ...others] = [...new Set(tables)].toSorted();
  if (first === undefined || others.length === 0) return undefined;
  const together = connectedTables(catalogue).find((set) => set.includes(first));
  const apart = others.find((other) => !together?.includes(other));
  return apart === undefined ? undefined : [first, apart];
};

/**
 * Returns the first two tables of different sides that must not meet. `sides` lists the tables of
 * each, its domain first. The identifier must be approved for the domains. A further table may
 * lack the identifier, so an approval of two tables to go together serves for it too.
 */
export const unapprovedSides = (
  catalogue: Catalogue,
  identifier: string,
  sides: readonly (readonly string[])[],
): readonly [string, string] | undefined => {
  const domains = sides.flatMap((tables) => tables.slice(0, 1));
  const pairs = sides.flatMap((tables, i) => {
    const later = sides.slice(i + 1).flat();
    return tables.flatMap((table) => later.map((other) => [table, other] as const));
  });
  return (
    unapprovedJoin(catalogue, identifier, domains) ??
    pairs.find((pair) => unapprovedJoin(catalogue, identifier, pair) && unapprovedTables(catalogue, pair))
  );
};

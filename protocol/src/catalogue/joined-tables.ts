/** Governance approves which tables a task may read together, in a Vault or a join (rule S4). */
import { lineageOf, type Catalogue } from './catalogue.ts';
import { unapprovedJoin } from './identifiers.ts';
import { domainNamed, isWithoutPeople } from './links.ts';

type Domains = Pick<Catalogue, 'domains'>;

type TableSet = readonly string[];

/** Adds `tables` to the disjoint `sets`, merged with every set that shares one of them. */
const mergeIntoSets = (sets: readonly TableSet[], tables: ReadonlySet<string>): TableSet[] => {
  const overlaps = (set: TableSet): boolean => set.some((table) => tables.has(table));
  const untouched = sets.filter((set) => !overlaps(set));
  const merged = new Set([...tables, ...sets.filter(overlaps).flat()]);
  return [...untouched, [...merged].toSorted()];
};

/**
 * The sets of tables that `joins` or links connect, directly or through others. Each is sorted. A
 * family, such as `study`, stands for the tables below it, such as `study.patient`. A link to a
 * table without people connects nothing.
 */
export const connectedTables = (catalogue: Domains): readonly TableSet[] => {
  const lineages = catalogue.domains.map(({ name }) => ({ name, lineage: lineageOf(catalogue, name) }));
  let sets: TableSet[] = [];
  for (const { name, joins = [], links = [] } of catalogue.domains) {
    const linked = links.map(({ table }) => table).filter((table) => !isWithoutPeople(domainNamed(catalogue, table)));
    if (joins.length + linked.length === 0) continue;
    const listed = new Set([name, ...joins, ...linked]);
    const listedOrBelow = lineages.filter(({ lineage }) => lineage.some((ancestor) => listed.has(ancestor)));
    sets = mergeIntoSets(sets, new Set(listedOrBelow.map((table) => table.name)));
  }
  return sets;
};

/** Returns the first two of the tables that are not connected. */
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
 * Checks a join across Vaults, and returns the first two tables that it must not combine. `sides`
 * lists the tables that each side reads, its domain first.
 *
 * - The identifier must be approved for each pair of domains.
 * - A further table may lack the identifier. So for any other pair of tables from different sides,
 *   it is also enough that the two are connected.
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

/** Governance approves which tables of one Vault a task may read together (rule S4). */
import { lineageOf, type Catalogue } from './catalogue.ts';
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

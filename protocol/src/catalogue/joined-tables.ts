/** Governance approves which tables of one Vault a task may read together (rule S4). */
import { lineageOf, type Catalogue } from './catalogue.ts';

type Domains = Pick<Catalogue, 'domains'>;

/** A table and all that its `joins` lists go together. A family stands for the tables below it. */
export const goTogether = (catalogue: Domains, first: string, second: string): boolean => {
  const lineages = [first, second].map((table) => lineageOf(catalogue, table));
  return catalogue.domains.some(
    ({ name, joins }) =>
      joins !== undefined && lineages.every((lineage) => [name, ...joins].some((listed) => lineage.includes(listed))),
  );
};

/** Returns the first two of the tables that don't go together. */
export const unapprovedTables = (
  catalogue: Domains,
  tables: readonly string[],
): readonly [string, string] | undefined => {
  const distinct = [...new Set(tables)].toSorted();
  return distinct
    .flatMap((first, i) => distinct.slice(i + 1).map((second) => [first, second] as const))
    .find(([first, second]) => !goTogether(catalogue, first, second));
};

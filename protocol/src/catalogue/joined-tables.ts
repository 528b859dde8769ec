/** Governance approves which tables of one Vault a task may read together (rule S4). */
import { lineageOf, type Catalogue } from './catalogue.ts';

type Domains = Pick<Catalogue, 'domains'>;

/** An approval by or of a family covers the tables below it. */
const names = (catalogue: Domains, table: string, other: string): boolean => {
  const above = lineageOf(catalogue, table);
  const aboveOther = lineageOf(catalogue, other);
  return catalogue.domains.some(
    ({ name, joins = [] }) => above.includes(name) && joins.some((joined) => aboveOther.includes(joined)),
  );
};

/** Returns the first two of the tables of which neither names the other in its `joins`. */
export const unapprovedTables = (
  catalogue: Domains,
  tables: readonly string[],
): readonly [string, string] | undefined => {
  const distinct = [...new Set(tables)].toSorted();
  return distinct
    .flatMap((first, i) => distinct.slice(i + 1).map((second) => [first, second] as const))
    .find(([first, second]) => !names(catalogue, first, second) && !names(catalogue, second, first));
};

/** The approvals that a join across Vaults needs if its sides have several tables (rule S4). */
import type { Catalogue } from './catalogue.ts';
import { unapprovedJoin } from './identifiers.ts';
import { unapprovedTables } from './joined-tables.ts';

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

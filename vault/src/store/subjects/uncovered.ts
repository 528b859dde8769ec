/**
 * A Task reads all records of a person, so a legal basis counts her only if one covers each of her
 * sources (rule C4). The table `covered` has the people of each source that states a basis, or once did.
 * Where a source lacks a usage that another grants, it has that source's other people too, under `LISTED`.
 * So the end of a basis takes effect by itself, without a pass over the records.
 */
import { quoteLiteral } from '@scs/protocol/core';

/** Goes before a source's key. No basis has such a key, so these rows let nobody count. */
export const LISTED = '? ';

/** Selects (source, usage): the keys among `sources` that lack a basis for a usage for which one is stated. */
export const lackingSql = (sources: string): string =>
  `(SELECT s.source, u.usage FROM ${sources} s CROSS JOIN (SELECT DISTINCT usage FROM bases) u
     ANTI JOIN bases b ON b.usage = u.usage AND b.source = ltrim(s.source, ${quoteLiteral(LISTED)}))`;

/** Selects (id, usage): the people with records that no basis covers. `which` is a condition on `id`. */
export const uncoveredSql = (which: string): string =>
  `(SELECT id, usage FROM (FROM covered WHERE ${which})
     JOIN ${lackingSql(`(SELECT DISTINCT source FROM covered WHERE ${which})`)} USING (source))`;

/** Bounds a block's sums by the row limits of its tables. */
import type { PrivateSum } from '../model.ts';
import type { PersonRelation } from '../algebra/relation.ts';
import { relationsIn } from '../algebra/tables-read.ts';
import { largestNorm } from '../algebra/row-limits.ts';

/** Gives `declared` to the sums that the row limits bound more tightly than the statement does. */
export const withDeclaredLimits = (sums: readonly PrivateSum[], relation: PersonRelation): readonly PrivateSum[] => {
  const scans = relationsIn([relation]).filter(({ operator }) => operator.op === 'scan');
  const rows = Math.max(0, ...scans.map(({ maxRows = 0 }) => maxRows));
  if (rows === 0) return sums;
  const uses = scans.flatMap(({ use }) => use ?? []);
  // Only a table with the identifier can say that no two subjects share one.
  const telling = uses.every((use) => use.lacksIdentifier) ? uses : uses.filter((use) => !use.lacksIdentifier);
  const sharing = telling.some((use) => !use.isUnshared) && { mayBeShared: true as const };
  return sums.map((sum) => {
    const norm = largestNorm(sum.of, relation);
    const isTighter = norm > 0 && norm < sum.maxNorm && !sum.isCentred;
    return isTighter ? { ...sum, declared: { norm, rows, tables: scans.length, ...sharing } } : sum;
  });
};

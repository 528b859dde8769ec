/** Proposes a table's `maxRows`. It becomes public, so it is round and follows no single person. */
import { MAX_ROW_LIMIT } from '@scs/protocol/catalogue';

const STEPS = [2, 3, 4, 5, 6, 8, 10, 15];

const roundLimit = (rows: number): number => STEPS.find((step) => step >= rows) ?? 10 * roundLimit(rows / 10);

/** `rowCounts` are those of the heaviest people, in falling order. Undefined for too few people. */
export const proposedRowLimit = (rowCounts: readonly number[], minimumPeople: number): number | undefined => {
  const supported = rowCounts[minimumPeople - 1];
  return supported && Math.min(MAX_ROW_LIMIT, roundLimit(supported));
};

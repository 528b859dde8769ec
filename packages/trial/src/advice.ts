/** The notes that only a trial adds to an answer. */
import { mention, msg, noteOf, type Note } from '@scs/protocol/core';
import { isMarked, type StatementResult } from '@scs/client/sql';

const ALL_SUPPRESSED = noteOf(
  'all-suppressed',
  'Too few people are in each cell. Ask for coarser cells, loosen the conditions, or give files with more people.',
);
const MORE_BUDGET = noteOf(
  'more-budget',
  msg`Noise hides some of these numbers, or makes them NULL. A trial spends nothing, so try ${mention('budget', '50%')}, which has less than half the noise.`,
);

const isDrowned = ({ columns, rows }: StatementResult): boolean =>
  rows.some((row) => row.some((value, i) => isMarked(value) || (value.text === null && columns[i]?.noised)));

export const adviceOn = (result: StatementResult, mayAdviseBudget: boolean): Note[] => {
  if (result.cells > 0 && result.suppressed.length === result.cells) return [ALL_SUPPRESSED];
  return mayAdviseBudget && isDrowned(result) ? [MORE_BUDGET] : [];
};

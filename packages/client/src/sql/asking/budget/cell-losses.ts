/** Decides for which sums a question buys the noised loss of each cell. */
import { binCount } from '@scs/protocol/sql';
import { distinctAggregates, isOfPlainSums, type PrivateAggregate, type Report } from '@scs/planner';
import { total } from '@scs/statistics/numbers';
import { cellsIn, type Setting, type SumBudget } from '../bounds/sum-bound.ts';

/** Losses can double an output. A report up to this size stays far below a Task's limit. */
const MOST_NUMBERS = 2000;

/** The planner has checked the report's size without losses, so a large report buys none. */
export const settingForSize = ({ statements }: Report, setting: Setting): Setting => {
  const sizes = distinctAggregates(statements).flatMap((one) => one.sums.map(({ of }) => cellsIn(one) * binCount(of)));
  return total(sizes) > MOST_NUMBERS ? { ...setting, hasCellLosses: false } : setting;
};

/**
 * Returns the indices of the sums whose loss is bought. Sums that share a factor lose the same
 * people, so the last stands for all.
 */
export const sumsWithLosses = (
  aggregate: PrivateAggregate,
  sums: readonly Pick<SumBudget, 'source' | 'sum'>[],
  { hasCellLosses, needsApproval }: Setting,
): number[] => {
  const { block, factors, isJoined } = aggregate;
  // Where each person is in one cell, a cell's mean tells as much for free.
  const isInOneCell = aggregate.sums[0]!.maxNorm <= 1;
  if (!hasCellLosses || needsApproval || isJoined || isInOneCell) return [];
  const read = new Set(block.measures.filter(isOfPlainSums).flatMap((measure) => measure.sums));
  const searched = [...sums.keys()].filter((index) => {
    // The budget decides whether a sum follows its rows' bound, and must not change this choice.
    const { source, sum } = sums[sums[index]!.sum.perRow?.count ?? index]!;
    return read.has(index) && !sum.isCentred && (source === 'found' || source === 'unknown');
  });
  const groups = Map.groupBy(searched, (index) => factors[index] ?? `alone ${index}`);
  return Array.from(groups.values(), (members) => members.at(-1)!);
};

/** Decides for which sums a question buys the noised loss of each cell. */
import {
  distinctAggregates,
  hasFewNumbers,
  isOfPlainSums,
  lastOfEachFactor,
  measurableSums,
  type PrivateAggregate,
  type Report,
} from '@scs/planner';
import type { Setting, SumBudget } from '../bounds/sum-bound.ts';

/** Leaves the losses out where the report has no room for them, or an owner has not approved them. */
export const settingForLosses = ({ measuresLosses, join, statements }: Report, setting: Setting): Setting => {
  const { hasCellLosses = false, needsApproval, approvesLosses = false } = setting;
  if (measuresLosses) return { ...setting, hasCellLosses: hasCellLosses && (!needsApproval || approvesLosses) };
  // A plan without room for all losses still has room for these.
  const isPlain = !needsApproval && !join && hasFewNumbers(distinctAggregates(statements));
  return { ...setting, hasCellLosses: hasCellLosses && isPlain, measuresNoSamples: true };
};

/** Returns the indices of the sums whose loss is bought. */
export const sumsWithLosses = (
  aggregate: PrivateAggregate,
  sums: readonly Pick<SumBudget, 'source' | 'sum'>[],
  { hasCellLosses, measuresNoSamples }: Setting,
): number[] => {
  if (!hasCellLosses) return [];
  const plain = new Set(aggregate.block.measures.filter(isOfPlainSums).flatMap((measure) => measure.sums));
  const searched = measurableSums(aggregate).filter((index) => {
    // The budget decides whether a sum follows its rows' bound, and must not change this choice.
    const { source } = sums[sums[index]!.sum.perRow?.count ?? index]!;
    return (plain.has(index) || !measuresNoSamples) && (source === 'found' || source === 'unknown');
  });
  return lastOfEachFactor(aggregate, searched);
};

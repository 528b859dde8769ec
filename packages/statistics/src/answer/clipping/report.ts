/** Sums up what clipping did to a statement, as far as that matters to its reader. */
import type { Estimate } from '@scs/protocol/sql';
import { NOTABLE, ROW_LIMIT } from '../../tuning.ts';
import { Z95 } from '../../numbers/gaussian.ts';
import type { PrintableSum } from '../printable.ts';
import { total } from '../../numbers/total.ts';
import { cancellation, estimateFraction, lostShares, quantilesOf } from './restored-sum.ts';
import type { Loss } from './loss.ts';
import type { Population } from './tail.ts';
import type { EstimatedAggregate, NoEstimate } from '../sums.ts';

export interface AddedBack {
  /** The sum's label, such as "sum(spend)". */
  readonly sum: string;
  /** The part of the shown sum that is an estimate, from 0 to 1. */
  readonly share: number;
  /** About how many people were clipped. */
  readonly people: number;
}

/** Sums are named by their labels. */
export interface ClippingReport {
  readonly addedBack: readonly AddedBack[];
  /** Sums with both signs. Their loss is not added back, and widens both sides of the interval. */
  readonly withBothSigns: readonly string[];
  /** Sums of which unseen outliers may hold so much that the interval is wider for it. */
  readonly withOutliers: readonly string[];
  /** Why some sums have no estimate. */
  readonly withoutEstimate: readonly NoEstimate[];
  /** Whether so many people may have lost events in a join that no interval can be trusted. */
  readonly isClipped: boolean;
}

/** Whether a noised count of people refutes a declaration by which there are none. */
export const isClearCount = ({ values, deviation }: Estimate): boolean => values[0]! > ROW_LIMIT.exceeded * deviation;

/** Whether a join's limit on events may have cut a notable number of people. */
export const isClipped = ({ aggregate, answer: { clipped, sums } }: EstimatedAggregate): boolean => {
  if (!clipped) return false;
  const counted = clipped.values[0]!;
  if (aggregate.clipped?.effect === 'none') return isClearCount(clipped);
  const margin = Z95 * clipped.deviation;
  return counted > margin || counted + margin > NOTABLE.clipped * total(sums[0]!.values.map(Number));
};

/** Whether possible outliers notably raise the upper end of the loss. */
export const mayHideOutliers = (sum: PrintableSum, losses: readonly Loss[], population?: Population): boolean => {
  const shareAt = lostShares(losses);
  const share = shareAt(estimateFraction(losses));
  if (sum.scale === 'square') return !sum.perRow && shareAt(0.975) - share > NOTABLE.outliers;
  const ofSmooth = Math.max(share, ...losses.map(({ lost, kept, hasOutliers }) => (hasOutliers ? 0 : lost / kept)));
  return Boolean(population?.withMinority.length) && shareAt(0.975) - ofSmooth > NOTABLE.minority;
};

export const clippingReport = (estimated: readonly EstimatedAggregate[]): ClippingReport => {
  // With ROLLUP a sum is in several aggregates. The first has the finest cells, and speaks for all.
  const allSums = estimated
    .filter(({ answer }) => answer.sums[0]!.values.some((people) => people !== null))
    // Losses are those of the released table, of which a derived answer may show a small part.
    .flatMap(({ sums }) => sums.map((sum) => ({ ...sum, ...sum.plain!.sum, released: sum.plain!.released })))
    .filter(({ squaresOf }) => squaresOf === undefined);
  const firstOfEachLabel = <Item extends { readonly label: string }>(items: readonly Item[]): Item[] =>
    items.filter((item, i) => items.findIndex(({ label }) => label === item.label) === i);
  const restored = allSums.flatMap(({ label, of, released, losses, mayHideOutliers: hasOutliers }) => {
    if (!losses || of.fn === 'histogram') return [];
    const shareAt = lostShares(losses);
    const share = shareAt(estimateFraction(losses));
    const people = quantilesOf(losses, (loss) => loss.people)(estimateFraction(losses));
    return [{ label, hasOutliers, share, shareAt, people, cancelled: cancellation(released, losses) }];
  });
  const notable = restored.filter(({ share, shareAt }) => share >= NOTABLE.share && shareAt(0.1) >= NOTABLE.share / 2);
  const labelsOf = (sums: readonly { readonly label: string }[]): string[] =>
    firstOfEachLabel(sums).map(({ label }) => label);
  return {
    addedBack: firstOfEachLabel(notable.filter(({ cancelled }) => cancelled < 0.5)).map(
      ({ label, share, people, cancelled }) => {
        const added = (1 - cancelled) * share;
        return { sum: label, share: added / (1 + added), people };
      },
    ),
    withBothSigns: labelsOf(notable.filter(({ cancelled }) => cancelled >= 0.5)),
    withOutliers: labelsOf(restored.filter(({ hasOutliers }) => hasOutliers)),
    withoutEstimate: [...new Set(allSums.flatMap(({ noEstimate }) => noEstimate ?? []))],
    isClipped: estimated.some(isClipped),
  };
};

/** Sums up what clipping did to a statement, as far as that matters to its reader. */
import type { Estimate } from '@scs/protocol/sql';
import { NOTABLE } from '../../tuning.ts';
import { Z95 } from '../gaussian.ts';
import type { PrintableAggregate } from '../../presentation/printable.ts';
import { total } from './histogram.ts';
import { cancellation, estimateFraction, lostShares, quantilesOf } from './restored-sum.ts';
import type { AggregateAnswer, EstimatedSum, NoEstimate } from '../sums.ts';

export interface EstimatedAggregate {
  readonly aggregate: PrintableAggregate;
  readonly answer: AggregateAnswer;
  readonly sums: readonly EstimatedSum[];
  /** The most people that its suppressed cells are likely to hold, on average. */
  readonly hiddenPeople: number;
}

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

export const isClipped = ({ clipped, sums }: AggregateAnswer): boolean => {
  if (!clipped) return false;
  const counted = clipped.values[0]!;
  const margin = Z95 * clipped.deviation;
  return counted > margin || counted + margin > NOTABLE.clipped * totalOf(sums[0]!);
};

const totalOf = ({ values }: Estimate): number => total(values.map((value) => value ?? 0));

export const clippingReport = (estimated: readonly EstimatedAggregate[]): ClippingReport => {
  // With ROLLUP a sum is in several aggregates. The first has the finest cells, and speaks for all.
  const all = estimated
    .filter(({ answer }) => answer.sums[0]!.values.some((people) => people !== null))
    // Losses are those of the released table, of which a derived answer may show a small part.
    .flatMap(({ aggregate, answer, sums }) =>
      sums.map((sum, i) => ({
        ...(sum.plain?.sum ?? aggregate.sums[i]!),
        ...sum,
        released: sum.plain?.released ?? answer.sums[i]!,
      })),
    )
    .filter(({ squaresOf }) => squaresOf === undefined);
  const once = <Item extends { readonly label: string }>(items: readonly Item[]): Item[] =>
    items.filter((item, i) => items.findIndex(({ label }) => label === item.label) === i);
  const restored = all.flatMap(({ label, scale, perRow, of, released, losses, mayHideMinority, hasFarMinority }) => {
    if (!losses || of.fn === 'histogram') return [];
    const shareAt = quantilesOf(lostShares(losses));
    const share = shareAt(estimateFraction(losses));
    const people = quantilesOf(losses.map((loss) => loss.people))(estimateFraction(losses));
    const cancelled = cancellation(released, losses);
    const ofSmooth = Math.max(share, ...lostShares(losses.filter((loss) => !loss.hasOutliers)));
    const hasOutliers =
      scale === 'square'
        ? !perRow && shareAt(0.975) - share > NOTABLE.outliers
        : mayHideMinority && shareAt(0.975) - ofSmooth > NOTABLE.minority;
    return [{ label, hasOutliers: hasFarMinority ?? hasOutliers, share, shareAt, people, cancelled }];
  });
  const notable = restored.filter(({ share, shareAt }) => share >= NOTABLE.share && shareAt(0.1) >= NOTABLE.share / 2);
  const labelsOf = (sums: readonly { readonly label: string }[]): string[] => once(sums).map(({ label }) => label);
  return {
    addedBack: once(notable.filter(({ cancelled }) => cancelled < 0.5)).map(({ label, share, people, cancelled }) => {
      const added = (1 - cancelled) * share;
      return { sum: label, share: added / (1 + added), people };
    }),
    withBothSigns: labelsOf(notable.filter(({ cancelled }) => cancelled >= 0.5)),
    withOutliers: labelsOf(restored.filter(({ hasOutliers }) => hasOutliers)),
    withoutEstimate: [...new Set(all.flatMap(({ noEstimate }) => noEstimate ?? []))],
    isClipped: estimated.some(({ answer }) => isClipped(answer)),
  };
};

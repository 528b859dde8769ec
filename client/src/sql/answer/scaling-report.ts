/** Sums up what scaling and clipping did to a statement, as far as that matters to its reader. */
import type { Estimate } from '@scs/protocol/sql';
import { Z95 } from './gaussian.ts';
import type { PrintableAggregate } from './printable.ts';
import { total } from './scaling/histogram.ts';
import { cancellation, estimateFraction, lostShares, quantilesOf } from './scaling/true-sum.ts';
import type { AggregateAnswer, EstimatedSum, NoEstimate } from './true-sums.ts';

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
  /** About how many people were scaled down. */
  readonly people: number;
}

/** Sums are named by their labels. */
export interface ScalingReport {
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

/** A loss is worth a note if it is likely to be at least this share, and surely half of that. */
const NOTABLE_SHARE = 0.01;
/** Outliers are worth a note if they may add this share to a sum of squares. */
const NOTABLE_OUTLIERS = 0.5;
/** In other sums, outliers are worth a note if they may add this share beyond any smooth tail. */
const NOTABLE_MINORITY = 0.02;
/** Clipping matters if it clearly happened, or may have happened to this share of the people. */
const NOTABLE_CLIPPED = 0.05;

export const isClipped = ({ clipped, sums }: AggregateAnswer): boolean => {
  if (!clipped) return false;
  const counted = clipped.values[0]!;
  const margin = Z95 * clipped.deviation;
  return counted > margin || counted + margin > NOTABLE_CLIPPED * totalOf(sums[0]!);
};

const totalOf = ({ values }: Estimate): number => total(values.map((value) => value ?? 0));

export const scalingReport = (estimated: readonly EstimatedAggregate[]): ScalingReport => {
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
        ? !perRow && shareAt(0.975) - share > NOTABLE_OUTLIERS
        : mayHideMinority && shareAt(0.975) - ofSmooth > NOTABLE_MINORITY;
    return [{ label, hasOutliers: hasFarMinority ?? hasOutliers, share, shareAt, people, cancelled }];
  });
  const notable = restored.filter(({ share, shareAt }) => share >= NOTABLE_SHARE && shareAt(0.1) >= NOTABLE_SHARE / 2);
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

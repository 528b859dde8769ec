/**
 * Sums up what clipping did to a statement, as far as that matters to its reader. Clipping limits
 * each person's contribution to a sum. A sum's `losses` are simulated values of the part that this
 * removed. Their quantile `estimateFraction`, about the median, is added back to the answer.
 */
import type { Estimate } from '@scs/protocol/sql';
import { writtenLabel } from '@scs/planner/formats';
import { NOTABLE, ROW_LIMIT } from '../../tuning.ts';
import { Z95 } from '../../numbers/gaussian.ts';
import type { PrintableAggregate, PrintableSum } from '../printable.ts';
import { total } from '../../numbers/total.ts';
import { cancellation, estimateFraction, lostShares, quantilesOf } from './restored-sum.ts';
import type { Loss } from './loss.ts';
import type { Population } from './tail.ts';
import type { EstimatedAggregate, EstimatedSum, NoEstimate } from '../sums.ts';

export interface AddedBack {
  /** The sum's label, such as "sum(spend)". */
  readonly sum: string;
  /** Set if the user wrote it otherwise. */
  readonly written?: string;
  /** The part of the shown sum that is an estimate, from 0 to 1. */
  readonly share: number;
  /** About how many people were clipped. */
  readonly people: number;
  /** Set if the interval reaches as far as the table's `heaviest` or a limit lets hidden people go. */
  readonly allowsForHeaviest?: true;
}

/** Sums are named as the user wrote them. */
export interface ClippingReport {
  readonly addedBack: readonly AddedBack[];
  /** Sums with both signs. Their loss is not added back, and widens both sides of the interval. */
  readonly withBothSigns: readonly string[];
  /** Sums of which unseen outliers may hold so much that the interval is wider for it. */
  readonly withOutliers: readonly string[];
  /** Set to the sums whose intervals assume how heavy their hidden people are, if there are any. */
  readonly unchecked?: readonly string[];
  /** Why some sums have no estimate. */
  readonly withoutEstimate: readonly NoEstimate[];
  /** Whether so many people may have lost events in a join that no interval can be trusted. */
  readonly isClipped: boolean;
}

/** Whether a noised count of people is so far above zero that it refutes a declared limit. */
export const isClearCount = ({ values, deviation }: Estimate): boolean => values[0]! > ROW_LIMIT.exceeded * deviation;

/**
 * How many usual people a person whom a join cuts may stand for. One with 60 orders takes far more from a count of
 * orders than their share of the people, but no more from a count of people.
 */
const weightOfCutPerson = ({ block, sums, clipped }: PrintableAggregate): number => {
  const addsEvents = block.measures.some((one) =>
    one.sums.some((index) => sums[index]!.of.fn !== 'people' && sums[index]!.maxNorm === Infinity),
  );
  const beyond = (clipped?.partials ?? []).map(({ limit, most = limit }) => (most - limit) / NOTABLE.eventsOfPerson);
  return addsEvents ? Math.max(1, ...beyond) : 1;
};

/** Whether a join's limit on events may have cut a notable number of people. */
export const isClipped = ({ aggregate, answer: { clipped, sums } }: EstimatedAggregate): boolean => {
  if (!clipped) return false;
  const counted = clipped.values[0]!;
  // With the effect `none`, the join cuts only people who exceed their table's declared row limit.
  if (aggregate.clipped?.effect === 'none') return isClearCount(clipped);
  const margin = Z95 * clipped.deviation;
  const tolerated = (NOTABLE.clipped * total(sums[0]!.values.map(Number))) / weightOfCutPerson(aggregate);
  return counted > margin || counted + margin > tolerated;
};

/** The quantiles of the loss that count as surely lost, and as lost at most. */
const LOSS_QUANTILES = { sure: 0.1, most: 0.975 };
/** From this cancellation on, a sum counts as having both signs. */
const BOTH_SIGNS = 0.5;

/** Whether possible outliers notably raise the upper end of the loss. */
export const mayHideOutliers = (sum: PrintableSum, losses: readonly Loss[], population?: Population): boolean => {
  const shareAt = lostShares(losses);
  const share = shareAt(estimateFraction(losses));
  const mostShare = shareAt(LOSS_QUANTILES.most);
  if (sum.scale === 'square') return !sum.perRow && mostShare - share > NOTABLE.outliers;
  const smoothShares = losses.map(({ lost, kept, hasOutliers }) => (hasOutliers ? 0 : lost / kept));
  const mayHideMinority = Boolean(population?.withMinority.length);
  return mayHideMinority && mostShare - Math.max(share, ...smoothShares) > NOTABLE.minority;
};

/** The likely loss of one sum. */
interface LossSummary {
  readonly label: string;
  readonly written: string;
  /** The loss over the amount that was kept. */
  readonly share: number;
  readonly people: number;
  /** From 0 to 1, how far positive and negative amounts cancel each other. */
  readonly cancelled: number;
  readonly isNotable: boolean;
  readonly hasOutliers: boolean;
  readonly allowance: EstimatedSum['allowance'];
}

interface WrittenSum {
  readonly estimated: EstimatedSum;
  readonly written: string;
}

const writtenSums = ({ aggregate, sums }: EstimatedAggregate): WrittenSum[] =>
  sums.map((estimated, i) => ({
    estimated,
    written: writtenLabel(estimated.plain!.sum.label, aggregate.block.measures, i),
  }));

/** Undefined if the sum has no estimated loss, or is a histogram, to which none is added back. */
const lossSummary = ({ estimated, written }: WrittenSum): LossSummary | undefined => {
  const { losses } = estimated;
  // Losses are those of the released table, of which a derived answer may show a small part.
  const { sum, released } = estimated.plain!;
  if (!losses || sum.of.fn === 'histogram') return undefined;
  const shareAt = lostShares(losses);
  const share = shareAt(estimateFraction(losses));
  return {
    label: sum.label,
    written,
    share,
    people: quantilesOf(losses, (loss) => loss.people)(estimateFraction(losses)),
    cancelled: cancellation(released, losses),
    isNotable: share >= NOTABLE.share && shareAt(LOSS_QUANTILES.sure) >= NOTABLE.share / 2,
    hasOutliers: estimated.mayHideOutliers === true,
    allowance: estimated.allowance,
  };
};

const addedBackOf = ({ label, written, share, people, cancelled, allowance }: LossSummary): AddedBack => {
  const added = (1 - cancelled) * share;
  return {
    sum: label,
    ...(written !== label && { written }),
    share: added / (1 + added),
    people,
    ...(allowance === 'checked' && { allowsForHeaviest: true }),
  };
};

/** With ROLLUP a sum is in several aggregates. The first is the finest, and speaks for all. */
const firstOfEachLabel = (summaries: readonly LossSummary[]): LossSummary[] =>
  summaries.filter((one, i) => summaries.findIndex(({ label }) => label === one.label) === i);

const labelsOf = (summaries: readonly LossSummary[]): string[] =>
  firstOfEachLabel(summaries).map(({ written }) => written);

const hasShownCell = ({ answer }: EstimatedAggregate): boolean =>
  answer.sums[0]!.values.some((people) => people !== null);

export const clippingReport = (estimated: readonly EstimatedAggregate[]): ClippingReport => {
  const allSums = estimated
    .filter(hasShownCell)
    .flatMap(writtenSums)
    .filter((one) => one.estimated.plain!.sum.squaresOf === undefined);
  const summaries = allSums.flatMap((sum) => lossSummary(sum) ?? []);
  const notable = summaries.filter(({ isNotable }) => isNotable);
  const unchecked = labelsOf(summaries.filter(({ allowance }) => allowance === 'unchecked'));
  return {
    addedBack: firstOfEachLabel(notable.filter(({ cancelled }) => cancelled < BOTH_SIGNS)).map(addedBackOf),
    withBothSigns: labelsOf(notable.filter(({ cancelled }) => cancelled >= BOTH_SIGNS)),
    withOutliers: labelsOf(summaries.filter(({ hasOutliers }) => hasOutliers)),
    ...(unchecked.length > 0 && { unchecked }),
    withoutEstimate: [...new Set(allSums.flatMap((one) => one.estimated.noEstimate ?? []))],
    isClipped: estimated.some(isClipped),
  };
};

/**
 * Noise can hide a small minority that holds most of a sum, and no smooth tail leads to it. So an
 * interval reaches as far as the heaviest minority that the noised counts do not rule out.
 */
import { FAR_MINORITY, RANGE_CHOICE } from '../../tuning.ts';
import { evenNormals, Z95 } from '../gaussian.ts';
import type { EstimatedAggregate } from '../clipping/report.ts';
import { total } from '../clipping/histogram.ts';
import { populationOf } from '../clipping/tail.ts';
import { lostShares, quantilesOf } from '../clipping/restored-sum.ts';
import type { EstimatedSum } from '../sums.ts';
import { widened } from './possible.ts';

/** The minority's norm, and what it would have lost as a share of what all others add. */
const hiddenMinority = ({ aggregate, answer, sums }: EstimatedAggregate, index: number) => {
  const { sum, bound } = sums[index]!.plain ?? { sum: aggregate.sums[index]!, bound: answer.bounds![index]! };
  const histogram = answer.histograms?.[index];
  if (!histogram || sum.scale === 'square' || sum.of.fn === 'people' || sum.of.fn === 'histogram') return undefined;
  const { smooth, last } = populationOf(histogram, sum);
  const people = quantilesOf(smooth.map(({ counts }) => total(counts)))(0.5);
  const mean = quantilesOf(smooth.map(({ amount }) => amount))(0.5) / people;
  const minority = FAR_MINORITY.share * people;
  const { scaledDown } = answer;
  if (scaledDown && scaledDown.values[0]! + Z95 * scaledDown.deviation < minority) return undefined;
  const { values, edges, deviation } = histogram;
  // A minority with many rows is allowed for only below a bin's noise, or most counts would be
  // wide.
  const ofOneRow = sum.scale === 'count' ? 1 : (sum.rowLimit ?? Infinity);
  const reach = Math.min(FAR_MINORITY.timesMean * mean, minority < deviation ? Infinity : ofOneRow);
  const deviations = sums[index]!.plain ? RANGE_CHOICE.minorityDeviations : FAR_MINORITY.deviations;
  const margin = deviations * deviation * Math.sqrt(FAR_MINORITY.bins);
  const edge = edges.findLast(
    (_, bin) =>
      bin > last &&
      edges[bin - 1]! < reach &&
      total(values.slice(bin - 1, bin - 1 + FAR_MINORITY.bins).map(Number)) + margin > minority,
  );
  const norm = Math.min(edge ?? 0, reach);
  return { norm, share: (FAR_MINORITY.share * (norm - bound)) / mean };
};

export const withFarMinority = (estimated: EstimatedAggregate, index: number): EstimatedSum => {
  const sum = estimated.sums[index]!;
  const ofValues = sum.plain?.sum.squaresOf ?? index;
  const { losses, plain } = estimated.sums[ofValues]!;
  const { norm = 0, share = 0 } = (losses && hiddenMinority(estimated, ofValues)) ?? {};
  if (!losses || !(share > quantilesOf(lostShares(losses))(0.975))) return sum;
  const lost = (cell: number): number => {
    const amount = share * (plain?.released.values[cell] ?? sum.value(cell));
    // Clipping x to b takes (x - b)(x + b - 2c) from its square around c.
    return ofValues === index
      ? amount
      : Math.abs(amount) * (norm + plain!.bound - Math.abs(sum.range!.low + sum.range!.high));
  };
  // More rows of a person also add to the sums that share their factor, so ratios stay as they are.
  const { sums, factors } = estimated.aggregate;
  const isDivisor = sums[index]!.scale === 'count' && factors[index] !== undefined;
  const isInDraw = evenNormals(ofValues).map((z) => z > FAR_MINORITY.drawsAbove && !isDivisor);
  return {
    ...sum,
    hasFarMinority: true,
    interval: (cell) => widened(sum.interval(cell), [lost(cell)]),
    draws: (cell) => sum.draws(cell).map((draw, run) => draw + (isInDraw[run] ? lost(cell) : 0)),
  };
};

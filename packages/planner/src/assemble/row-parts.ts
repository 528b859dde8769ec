/**
 * Centres a join's means over several rows of a person. The sum of the values is a part of the count of their rows
 * (formats/centred-parts.ts): for a pulse of 30 to 200, the joiner subtracts 115 for each row.
 */
import { centredPart, partIn } from '../formats/centred-parts.ts';
import type { PrivateAggregate, PrivateSum } from '../model.ts';

/** Whether the sum at `index` has `centring` by a count of rows. Only such parts are clipped with their whole. */
export const isRowPart = ({ sums, factors }: Pick<PrivateAggregate, 'sums' | 'factors'>, index: number): boolean =>
  sums[index]!.centring !== undefined && factors[index] !== undefined;

const asRowPart = ({ sums, factors, block }: PrivateAggregate, index: number): PrivateSum => {
  const sum = sums[index]!;
  const { perRow, rowMiddle: middle } = sum;
  if (!perRow || middle === undefined) return sum;
  const centring = { whole: perRow.count, middle };
  const isClippedWithRows = factors[index] !== undefined && factors[index] === factors[perRow.count];
  // A variance would need its squares around the same middle.
  const isLinear = block.measures.every(
    (one) => !one.sums.includes(index) || one.statistic.kind === 'mean' || one.statistic.kind === 'sum',
  );
  // A reader takes the first of two equal counts for the whole.
  const isReadable = partIn(centredPart(sum.of, centring, sums), sums)?.whole === perRow.count;
  return isClippedWithRows && isLinear && isReadable ? { ...sum, centring } : sum;
};

export const withRowParts = (aggregate: PrivateAggregate): PrivateAggregate =>
  aggregate.isJoined ? { ...aggregate, sums: aggregate.sums.map((_, i) => asRowPart(aggregate, i)) } : aggregate;

/** The aggregate as it runs under an approval, which allows a sum's bound only at the end of its rows' range. */
export const withoutRowParts = (aggregate: PrivateAggregate): PrivateAggregate => ({
  ...aggregate,
  sums: aggregate.sums.map((sum, i) => (isRowPart(aggregate, i) ? { ...sum, centring: undefined } : sum)),
});

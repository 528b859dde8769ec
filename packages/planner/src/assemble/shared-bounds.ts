/**
 * Lets counts of a join share one bound if a person adds to one of them at most, as with FILTER (WHERE tier = 'gold') and
 * FILTER (WHERE tier = 'basic'). Each then has the noise of a single count with all their budget.
 */
import { cellCount, type Expression } from '@scs/protocol/sql';
import { assuming, type Facts } from '../algebra/facts.ts';
import { indicatorOf } from '../algebra/indicator.ts';
import { pointsOf } from '../algebra/value-set.ts';
import type { PrivateAggregate } from '../model.ts';
import { isMeasured } from './sums-statements.ts';

/** Whether the two conditions together leave some expression no value, not even NULL. */
const areExclusive = (a: Expression, b: Expression, facts: Facts): boolean =>
  assuming(assuming(facts, a), b)
    .values()
    .some((set) => !set.nullable && pointsOf(set, 1)?.length === 0);

/** Marks the sums. Their parts must be marked already, since a part or a whole shares no bound. */
export const withSharedBounds = (aggregate: PrivateAggregate): PrivateAggregate => {
  const { sums, unsplit, dimensions } = aggregate;
  if (!unsplit) return aggregate;
  const { facts } = unsplit.relation;
  const wholes = new Set(sums.map(({ centring, limitedBy }) => centring?.whole ?? limitedBy));
  const groups: { index: number; condition: Expression }[][] = [];
  for (const [index, { maxNorm, centring, isCentred }] of sums.entries()) {
    if (maxNorm !== 1 || centring || isCentred || wholes.has(index) || !isMeasured(aggregate, index)) continue;
    const { condition } = indicatorOf(unsplit.sums[index]!.of, facts) ?? {};
    if (!condition) continue;
    const group = groups.find((members) => members.every((other) => areExclusive(condition, other.condition, facts)));
    if (group) group.push({ index, condition });
    else groups.push([{ index, condition }]);
  }
  // A count of one cell has half the variance of a vector, so two of them gain nothing.
  const fewest = cellCount({ dimensions: [...dimensions] }) > 1 ? 2 : 3;
  const sharing = groups.filter(({ length }) => length >= fewest);
  const marked = sums.map((sum, i) => {
    const sharedBound = sharing.findIndex((members) => members.some(({ index }) => index === i));
    return sharedBound < 0 ? sum : { ...sum, sharedBound };
  });
  return { ...aggregate, sums: marked };
};

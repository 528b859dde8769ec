/** Chooses the indicators that a plan centres as parts of a whole (formats/centred-parts.ts). */
import type { Expression } from '@scs/protocol/sql';
import { assuming, isAlwaysTrue, valuesOf, type Facts } from '../algebra/facts.ts';
import { conjunctsOf } from '../algebra/product.ts';
import { isPerPerson, type PersonRelation } from '../algebra/relation.ts';
import { and, isNotNull, keyOf, TRUE } from '../algebra/value.ts';
import { asUnique } from '../algebra/window.ts';
import type { Measure, OutputColumn, PlannedStatement, PrivateAggregate, PrivateSum } from '../model.ts';
import { withRowParts } from './row-parts.ts';
import { withSharedBounds } from './shared-bounds.ts';
import { isMeasured, sizedAs } from './sums-statements.ts';
import { indicatorOf, type Indicator } from '../algebra/indicator.ts';

/** The index of the sum that counts all of a cell's people. */
const EVERYBODY = 0;
/**
 * Each part holds half of its whole's noise. So a total of n parts has the variance (n + n²) / 4,
 * in place of n. In a ratio, some of the shared noise cancels.
 */
const MAX_PARTS = { inTotal: 3, inRatios: 4 };

interface IndicatorSum extends Indicator {
  readonly index: number;
}

/** Whether the whole surely counts each person of the part. */
const contains = (whole: IndicatorSum, part: IndicatorSum, aggregate: PrivateAggregate, facts: Facts): boolean => {
  const { of } = (aggregate.unsplit ?? aggregate).sums[part.index]!;
  const known = and(part.condition, of.fn === 'sum' ? isNotNull(of.value) : TRUE);
  const keys = new Set(conjunctsOf(known).map(keyOf));
  const ofPart = assuming(facts, known);
  const follows = (one: Expression): boolean => {
    const tested = one.op === 'not' && one.args[0]?.op === 'isNull' ? one.args[0].args[0] : undefined;
    return keys.has(keyOf(one)) || (tested ? !valuesOf(tested, ofPart).nullable : isAlwaysTrue(one, ofPart));
  };
  return whole.amount === 1 && conjunctsOf(whole.condition).every(follows);
};

/** Whether the measure is the sum at `index`, or that sum over a count. */
const isLinearIn = ({ sums }: Measure, index: number): boolean => sums.length <= 2 && sums.at(-1) === index;

/** For each part, the index of its whole. No whole is a part itself. */
const wholesOf = (
  aggregate: PrivateAggregate,
  indicators: readonly IndicatorSum[],
  facts: Facts,
): Map<number, number> => {
  const { measures, related } = aggregate.block;
  const readersOf = (index: number): Measure[] => measures.filter(({ sums }) => sums.includes(index));
  const shown = indicators.filter(({ index }) => isMeasured(aggregate, index) && !aggregate.sums[index]!.isCentred);
  const isInside = (part: IndicatorSum, whole: IndicatorSum): boolean =>
    contains(whole, part, aggregate, facts) && (whole.index < part.index || !contains(part, whole, aggregate, facts));
  const outermost = shown.filter((one) => !shown.some((other) => isInside(one, other)));
  const parts = shown.filter(
    ({ index }) => index !== EVERYBODY && readersOf(index).every((one) => isLinearIn(one, index)),
  );

  const wholes = new Map<number, number>();
  for (const part of parts) {
    const countOfMean = readersOf(part.index).find(({ sums }) => sums.length === 2)?.sums[0];
    const whole = countOfMean ?? outermost.find((one) => isInside(part, one))?.index;
    if (whole !== undefined) wholes.set(part.index, whole);
  }
  for (const whole of new Set(wholes.values())) wholes.delete(whole);

  // In yes / (yes + no), neither contains the other. Both are then parts of everybody.
  const taken = new Set([...wholes].flat());
  for (const ratio of related) {
    const loose = parts.filter(({ index }) => ratio.includes(index) && !taken.has(index));
    if (loose.length > 1) for (const { index } of loose) wholes.set(index, EVERYBODY);
  }
  return wholes;
};

/** The parts that one column combines with too many others of the same whole. */
const crowdedParts = (
  { block }: PrivateAggregate,
  wholes: ReadonlyMap<number, number>,
  columns: readonly OutputColumn[],
): number[] => {
  const divided = block.related.filter(({ length }) => length > 1).flat();
  const mostOf = (parts: readonly number[]): number =>
    parts.every((index) => divided.includes(index)) ? MAX_PARTS.inRatios : MAX_PARTS.inTotal;
  return columns.flatMap(({ direct, measures }) => {
    const read = direct ? [] : measures.flatMap((one) => (one.block === block ? one.measure.sums : []));
    const parts = [...wholes.keys()].filter((index) => read.includes(index));
    const byWhole = Map.groupBy(parts, (index) => wholes.get(index));
    return [...byWhole.values()].filter((alike) => alike.length > mostOf(alike)).flat();
  });
};

const sumsWithParts = (aggregate: PrivateAggregate, columns: readonly OutputColumn[]): readonly PrivateSum[] => {
  const { sums, factors, isJoined, unsplit } = aggregate;
  const relation = unsplit?.relation ?? (aggregate.relation as PersonRelation);
  if (isJoined ? !unsplit : !isPerPerson(asUnique(relation))) return sums;
  const indicators = (unsplit ?? aggregate).sums.flatMap((sum, index) => {
    const indicator = indicatorOf(sizedAs(sum).of, relation.facts);
    return indicator && factors[index] === undefined ? { ...indicator, index } : [];
  });
  const wholes = wholesOf(aggregate, indicators, relation.facts);
  for (const index of crowdedParts(aggregate, wholes, columns)) wholes.delete(index);
  return sums.map((sum, index) => {
    const amount = indicators.find((one) => one.index === index)?.amount;
    const whole = wholes.get(index);
    if (amount === undefined || (whole === undefined && !sum.hasWideRange)) return sum;
    // A bound below the amount would clip everybody who adds anything, so none is sought.
    const bounded = { ...sum, hasWideRange: false };
    return whole === undefined ? bounded : { ...bounded, centring: { whole, middle: amount / 2 } };
  });
};

/** Marks the statement's parts and shared bounds. Its hashes stay, so stored answers serve it, centred or not. */
export const withCentredIndicators = (statement: PlannedStatement): PlannedStatement => ({
  ...statement,
  aggregates: statement.aggregates.map((one) =>
    withSharedBounds(withRowParts({ ...one, sums: sumsWithParts(one, statement.columns) })),
  ),
});

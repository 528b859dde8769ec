/**
 * Turns a report's groupings into the `sums` statements of a plan. Each sum has a contribution
 * bound (`length`), to which a person's values are clipped, and a share of the budget (`weight`).
 */
import type { Sum, Table } from '@scs/protocol/sql';
import {
  assemble,
  isOverJoin,
  statementKey,
  sumKey,
  type DraftStatement,
  type JoinedDomains,
  type Over,
} from './assemble.ts';
import type {
  Block,
  Grouping,
  PlannedStatement,
  PreliminaryQuestion,
  PrivateAggregate,
  PrivateSum,
  Report,
} from '../model.ts';
import { hasPeriods } from '../formats/periods.ts';
import { withOrigin } from '../algebra/value.ts';
import { centredPart } from '../formats/centred-parts.ts';

/** If no person can add more than this, searching for a smaller bound costs more than it saves. */
const MAX_KNOWN_BOUND = 1.5;

export const hasKnownBound = ({ maxNorm, isCentred = false }: PrivateSum): boolean =>
  isCentred || maxNorm <= MAX_KNOWN_BOUND;

/** The sum whose histogram shows this sum's size. For the centred sum(x - 50), it is sum(x). */
export const sizedAs = (sum: PrivateSum): NonNullable<PrivateSum['uncentred']> => sum.uncentred ?? sum;

/**
 * Finds the sums that clipping must scale by one factor, by merging the `related` sets that
 * overlap. Returns the id of each sum's group, or undefined if it is alone. A sum with a known
 * bound is never scaled, and so joins no group.
 */
const sharedFactors = ({ sums }: Grouping, { related }: Block): (number | undefined)[] => {
  let groups = sums.map((_, index) => index);
  for (const members of related) {
    const merged = members.filter((index) => !hasKnownBound(sums[index]!)).map((index) => groups[index]!);
    groups = groups.map((group) => (merged.includes(group) ? Math.min(...merged) : group));
  }
  return groups.map((group) => (groups.indexOf(group) === groups.lastIndexOf(group) ? undefined : group));
};

/**
 * Builds a grouping's statement. The defaults are placeholders, which suffice for hashing it. The
 * last three parameters give budget to measurements beside the sums:
 * - `scaledDown`: how many people were clipped in these sums;
 * - `clippedWeight`: how many people exceed a join's limit on rows;
 * - `losses`: how much clipping took from each cell of a sum.
 */
export const sumsStatement = (
  { relation, dimensions, sums, location, factors, clipped }: Grouping & Pick<PrivateAggregate, 'factors'>,
  parameters: readonly Pick<Sum, 'length' | 'weight'>[] = sums.map(() => ({ length: '1', weight: 1 })),
  scaledDown: readonly { sums: number[]; weight: number }[] = [{ sums: [0], weight: 1 }],
  clippedWeight = 1,
  losses: readonly { sum: number; weight: number }[] = [],
): DraftStatement => {
  const planned = sums.map(({ of, limitedBy, sharedBound }, i) => ({
    of,
    ...parameters[i]!,
    ...(factors[i] !== undefined && { sharedFactor: factors[i] }),
    ...(limitedBy !== undefined && { limitedBy }),
    ...(sharedBound !== undefined && { sharedBound }),
  }));
  return {
    relation,
    clipped: clipped && { relation: clipped.relation, weight: clippedWeight },
    statement: withOrigin(
      {
        kind: 'sums',
        dimensions: [...dimensions],
        sums: planned,
        scaledDown: [...scaledDown],
        ...(losses.length > 0 && { losses: [...losses] }),
      },
      location,
    ),
  };
};

/** The aggregate with its parts as a plan adds them up. */
export const withCentredParts = (aggregate: PrivateAggregate): PrivateAggregate => {
  const { sums, isJoined } = aggregate;
  const centred = sums.map((sum) => {
    const { of, centring } = sum;
    if (!centring) return sum;
    return { ...sum, of: centredPart(of, centring, sums), ...(isJoined && { limitedBy: centring.whole }) };
  });
  return { ...aggregate, sums: centred };
};

/** Maps the first table of each side of a join to that side's other tables. */
export const furtherOf = (sides: readonly (readonly [Table, ...Table[]])[]): NonNullable<JoinedDomains['further']> =>
  new Map(sides.map(([first, ...others]) => [first.name, others.map(({ name }) => name)]));

/** The tables of a report, or the identifier and the sides of its join. */
export const overOf = ({ tables, join }: Pick<Report, 'tables' | 'join'>): Over => {
  if (!join) return tables.map(({ name }) => name);
  const further = furtherOf(join.sides.map((side) => [side.table, ...side.further]));
  return { identifier: join.identifier.column, domains: [...further.keys()], further };
};

export const aggregateOf = (over: Over, block: Block, grouping: Grouping): PrivateAggregate => {
  const factors = sharedFactors(grouping, block);
  const plan = assemble(over, [sumsStatement({ ...grouping, factors })]);
  const statement = plan.statements[0]!;
  return {
    ...grouping,
    ...(hasPeriods(grouping) && { sums: grouping.sums.map((sum) => ({ ...sum, isOverPeriods: true })) }),
    block,
    isJoined: isOverJoin(over),
    factors,
    key: statementKey(plan, statement),
    sumKeys: grouping.sums.map((sum) => sumKey(plan, statement, sizedAs(sum).of)),
  };
};

export const aggregatesOf = (over: Over, block: Block): PrivateAggregate[] =>
  block.groupings.map((grouping) => aggregateOf(over, block, grouping));

/** Rebuilds a statement's aggregates for the tables, or the join's sides, of the whole report. */
export const withAggregatesOver = (over: Over, statement: PlannedStatement): PlannedStatement => ({
  ...statement,
  aggregates: statement.blocks.flatMap((block) => aggregatesOf(over, block)),
  ...(statement.preliminary && { preliminary: statement.preliminary.map((one) => questionOver(over, one)) }),
});

export const questionOver = (over: Over, question: PreliminaryQuestion): PreliminaryQuestion => ({
  ...question,
  statement: withAggregatesOver(over, question.statement),
});

/**
 * Merges aggregates that ask the same question. It prefers one that shows sum 0, the count of
 * people. A sum's range counts as wide, and so gets a search for a smaller bound, only if all
 * agree.
 */
const servingAll = (equal: readonly PrivateAggregate[]): PrivateAggregate => {
  const chosen = equal.find((aggregate) => isMeasured(aggregate, 0)) ?? equal[0]!;
  if (equal.length === 1) return chosen;
  const sums = chosen.sums.map((sum, i) => ({ ...sum, hasWideRange: equal.every((one) => one.sums[i]!.hasWideRange) }));
  return { ...chosen, sums };
};

/** Each different aggregate once, in the order of the text. */
export const distinctAggregates = (
  statements: readonly { readonly aggregates: readonly PrivateAggregate[] }[],
): PrivateAggregate[] => {
  const all = statements.flatMap(({ aggregates }) => aggregates);
  return Array.from(Map.groupBy(all, ({ key }) => key).values(), servingAll);
};

/** Whether the statement shows the sum. The count of people may be there for suppression alone. */
export const isMeasured = ({ block }: PrivateAggregate, index: number): boolean =>
  block.measures.some(({ sums }) => sums.includes(index));

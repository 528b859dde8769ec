/**
 * Combines the two stored descriptions of a SQL statement into the form from which it is printed.
 * The plan says which sums the Vaults compute. The presentation says how those sums become columns.
 * Its indices become references here, and the cells' keys come from the plan. All printing starts
 * from here, so it never depends on the planner.
 *
 * A block is a SELECT that aggregates across people, and an aggregate is one of its grouping sets.
 * A measure is an aggregate function, such as avg(spend), which is computed from noised sums.
 */
import type { Note } from '@scs/protocol/core';
import type { Contribution, Dimension, SumsStatement } from '@scs/protocol/sql';
import { ScsError } from '@scs/planner/errors';
import {
  dimensionsAt,
  isBySite,
  siteOf,
  storedNote,
  uncentredPart,
  withoutWeights,
  type PresentedMeasure,
  type PresentedStatement,
  type PresentedSum,
  type Statistic,
  type WithLimit,
} from '@scs/planner/formats';
import type { NormHistogram } from './clipping/histogram.ts';
import { limitUnder, roomForSharing, withLimit, type JoinSize } from './row-limit.ts';

export type { Statistic };
export type PrintableMeasure = PresentedMeasure;
export type PrintableBlock = PresentedStatement['blocks'][number];
type PresentedAggregate = PresentedStatement['aggregates'][number];
type PresentedColumn = PresentedStatement['columns'][number];

export interface PrintableSum extends Omit<PresentedSum, 'isGuessed'>, WithLimit {
  readonly of: Contribution;
  readonly isGuessed?: boolean;
}

export interface PrintableAggregate extends Omit<PresentedAggregate, 'block' | 'sums'> {
  readonly block: PrintableBlock;
  readonly dimensions: readonly Dimension[];
  /** The first counts people, for suppression. */
  readonly sums: readonly PrintableSum[];
  /** For each sum, its `sharedFactor` in the plan. Sums with equal numbers are clipped alike. */
  readonly factors: readonly (number | undefined)[];
  readonly isJoined: boolean;
}

export interface PrintableColumn extends Omit<PresentedColumn, 'measures' | 'key'> {
  readonly measures: readonly { readonly block: PrintableBlock; readonly measure: PrintableMeasure }[];
  readonly key?: { readonly block: PrintableBlock; readonly index: number } | undefined;
}

export interface PrintableStatement extends Omit<PresentedStatement, 'title' | 'aggregates' | 'columns' | 'notes'> {
  readonly notes: readonly Note[];
  readonly title: string | undefined;
  readonly aggregates: readonly PrintableAggregate[];
  readonly columns: readonly PrintableColumn[];
}

/** The statement of a plan that feeds an aggregate. */
export interface AggregateSource {
  readonly planned: SumsStatement;
  readonly joinSize?: JoinSize | undefined;
  readonly histograms?: readonly (NormHistogram | null)[] | undefined;
  readonly isJoined: boolean;
  /** The Task's choice of Vaults, which is one name for GROUP BY vault. */
  readonly site?: string | undefined;
}

/** The function's name in SQL, if its interval holds the error of sampling. */
export const sampleFunction = (statistic: Statistic): string | undefined => {
  if (statistic.kind === 'sampleMean') return 'sample_avg';
  return statistic.kind === 'quantile' && statistic.sample ? 'sample_median' : undefined;
};

const misfit = (): ScsError =>
  new ScsError('PresentationInvalid', "The Task's presentation does not fit its plan. Ask its SQL again.");

/** Throws ScsError if the index leads nowhere. */
export const itemAt = <Item>(items: readonly (Item | undefined)[], index: number): Item => {
  const item = items[index];
  if (item === undefined) throw misfit();
  return item;
};

type Cuts = NonNullable<PresentedAggregate['clipped']>;

/** If a side has several Vaults, another one's older event can take the place of a lost one. */
const withEffectIn = (cuts: Cuts, join: JoinSize | undefined): Cuts => {
  if (cuts.effect !== 'fewerPicks') return cuts;
  return { ...cuts, effect: join && join.vaults === join.sides ? 'fewerRows' : undefined };
};

const printableAggregate = (
  aggregate: PresentedAggregate,
  block: PrintableBlock,
  { planned, isJoined, joinSize, histograms, site }: AggregateSource,
): PrintableAggregate => {
  const { keys, sums, dependencies = [] } = aggregate;
  const fits =
    keys.length === planned.dimensions.length &&
    keys.every((key) => key < block.keyCount) &&
    dependencies.every(({ from, to }) => Math.max(to, ...from) < keys.length) &&
    sums.length === planned.sums.length &&
    sums.every(({ perRow }) => !perRow || perRow.count < sums.length) &&
    block.measures.every((measure) => measure.sums.length > 0 && measure.sums.every((index) => index < sums.length)) &&
    (aggregate.clipped === undefined) === (planned.clipped === undefined);
  if (!fits) throw misfit();
  return {
    ...aggregate,
    ...(aggregate.clipped && { clipped: withEffectIn(aggregate.clipped, joinSize) }),
    block,
    dimensions: site === undefined ? planned.dimensions : dimensionsAt(planned.dimensions, site),
    sums: sums.map((sum, i) => ({
      ...sum,
      limit: limitUnder(withLimit(sum, joinSize), histograms?.[i]) * roomForSharing(sum),
      of: withoutWeights(uncentredPart(itemAt(planned.sums, i).of, planned.sums), planned.dimensions).of,
    })),
    factors: planned.sums.map(({ sharedFactor }) => sharedFactor),
    isJoined,
  };
};

/** `sources` has one item for each aggregate. Throws ScsError if they don't fit the statement. */
export const printableStatement = (
  statement: PresentedStatement,
  sources: readonly AggregateSource[],
): PrintableStatement => {
  const { title, blocks, aggregates, columns } = statement;
  if (sources.length !== aggregates.length) throw misfit();
  return {
    ...statement,
    title,
    notes: (statement.notes ?? []).map(storedNote),
    aggregates: aggregates.map((one, i) => printableAggregate(one, itemAt(blocks, one.block), itemAt(sources, i))),
    columns: columns.map((column) => ({
      ...column,
      measures: column.measures.map((reference) => {
        const block = itemAt(blocks, reference.block);
        return { block, measure: itemAt(block.measures, reference.measure) };
      }),
      key: column.key && { block: itemAt(blocks, column.key.block), index: column.key.index },
    })),
  };
};

/** Whether all cells have the same keys. GROUP BY vault repeats its one aggregate for each Vault. */
export const hasOneGrouping = ({ aggregates }: Pick<PrintableStatement, 'aggregates'>): boolean =>
  aggregates.length === 1 ||
  (aggregates.length > 1 && aggregates.every(isBySite) && new Set(aggregates.map(siteOf)).size === aggregates.length);

/**
 * Finds the lifts of a statement. A lift is a number that rises with one `sample_avg` and falls with another, such as
 * test.bought - holdout.bought. SQL has many ways to write one, so this runs the statement's post-processing over
 * made-up cells, and raises each mean in turn.
 */
import type { PlannedStatement, PrivateAggregate } from '@scs/planner';
import type { PresentedMeasure } from '@scs/planner/formats';
import type { Postgres, Row } from '@scs/planner/postgres';
import { isAdditive, madeUpRows } from '@scs/statistics/answer';
import { cellsIn } from '../bounds/sum-bound.ts';

/** One mean in one cell. */
export interface Arm {
  readonly aggregate: PrivateAggregate;
  readonly measure: PresentedMeasure;
  readonly cell: number;
}

export interface Comparison {
  readonly treated: Arm;
  readonly holdout: Arm;
}

export interface Lift {
  readonly column: string;
  /** One for each row. Rows may share their holdout. */
  readonly comparisons: readonly Comparison[];
}

/** Each mean takes one query, and a quote must stay quick. */
const MAX_ARMS = 128;
/** So many people pass any HAVING on their number. */
const MANY = 1e6;
const USUAL_WIDTH = 400;

const isSampleMean = ({ statistic }: PresentedMeasure): boolean => statistic.kind === 'sampleMean';

const armsOf = ({ aggregates }: PlannedStatement): Arm[] =>
  aggregates.flatMap((aggregate) =>
    aggregate.block.measures
      .filter(isSampleMean)
      .flatMap((measure) => Array.from({ length: cellsIn(aggregate) }, (_, cell) => ({ aggregate, measure, cell }))),
  );

/** The step is large, so that no rounding in the statement hides it. */
const madeUpValue = (measure: PresentedMeasure, isRaised: boolean): number => {
  if (isAdditive(measure)) return MANY;
  const { low, high } = measure.possible ?? { low: 0, high: Infinity };
  const [start, width] = Number.isFinite(high - low) ? [low, high - low] : [0, USUAL_WIDTH];
  return start + width * (isRaised ? 0.5 : 0.25);
};

const rowsWith = (statement: PlannedStatement, raised: Arm | undefined, postgres: Postgres): Map<string, Row> =>
  madeUpRows(
    statement,
    (aggregate, cell, measure) =>
      madeUpValue(measure, raised?.aggregate === aggregate && raised.cell === cell && raised.measure === measure),
    postgres,
  );

/** Two means of the same people, such as before and after, have no holdout. */
const areSamePeople = (a: Arm, b: Arm): boolean =>
  a.aggregate === b.aggregate && a.cell === b.cell && a.measure.sums[0] === b.measure.sums[0];

export const mayHaveLift = ({ columns }: PlannedStatement): boolean =>
  columns.some(({ direct, measures }) => !direct && measures.some(({ measure }) => isSampleMean(measure)));

/** Throws ScsError if the statement exceeds the limits of computing. */
export const liftsIn = (statement: PlannedStatement, postgres: Postgres): Lift[] => {
  const arms = armsOf(statement);
  if (arms.length > MAX_ARMS) return [];
  const usual = rowsWith(statement, undefined, postgres);
  const raised = arms.map((arm) => rowsWith(statement, arm, postgres));
  const comparisonAt = (row: string, column: number): Comparison[] => {
    const numberIn = (rows: ReadonlyMap<string, Row>): number => Number(rows.get(row)?.[column] ?? Number.NaN);
    const [treated, ...moreTreated] = arms.filter((_, i) => numberIn(raised[i]!) > numberIn(usual));
    const [holdout, ...moreHeldOut] = arms.filter((_, i) => numberIn(raised[i]!) < numberIn(usual));
    const isPair = treated && holdout && moreTreated.length + moreHeldOut.length === 0;
    return isPair && !areSamePeople(treated, holdout) ? [{ treated, holdout }] : [];
  };
  return statement.columns
    .map(({ name }, column) => ({
      column: name,
      comparisons: [...usual.keys()].flatMap((row) => comparisonAt(row, column)),
    }))
    .filter(({ comparisons }) => comparisons.length > 0);
};

/**
 * Writes the aggregates whose bounds are known beforehand, and reads their noised sums. Noise grows
 * with the bound, so values are centred: an age from 0 to 100 is summed as age - 50, whose bound
 * (`reach`) is 50. Its square runs from 0 to 2,500, and is centred at 1,250 (`middleOfSquares`).
 */
import { noteOf, quoteIdentifier, type Note } from '@scs/protocol/core';
import { isShownBySum, levelsOf, releasedSum, withoutFaintCells } from '@scs/statistics/answer';
import { centringOf } from '@scs/planner/formats';
import { decimalText, minusText, type RowColumn } from '@scs/planner';
import type { CohortGroup, ReleasedSum } from '@scs/statistics/cohort';
import type { AnsweredStatement } from '../sql/asking/stored/reuse.ts';
import { clippingNote } from '../sql/output/notes.ts';

export interface Summand extends RowColumn {
  /** Set if the column's values are to be moved into the range of `values`. */
  readonly isWinsorised?: boolean;
  /** Set if no WHERE removes its NULLs. The planner would then warn of a boolean's cast. */
  readonly keepsNulls?: boolean;
}

/** Writes a value's distance from the middle of its range, which needs half of the noise. */
const centredSql = ({ name, type, values, isWinsorised, keepsNulls }: Summand): string => {
  const column = quoteIdentifier(name);
  const indicator = keepsNulls ? `CASE WHEN ${column} THEN 1 ELSE 0 END` : `${column}::int`;
  const value = type === 'boolean' ? indicator : column;
  const limited = `least(greatest(${value}, ${decimalText(values.low)}), ${decimalText(values.high)})`;
  return minusText(isWinsorised ? limited : value, centringOf(values).middle);
};

/** `least` cuts nothing here. It states the bound, which an earlier Task would otherwise seek. */
const boundedSum = (value: string, bound: number): string => `sum(least(${value}, ${decimalText(bound)}))`;

export const centredSumSql = (column: Summand): string =>
  boundedSum(centredSql(column), centringOf(column.values).reach);

export const squaresSql = (column: Summand): string => {
  const { middleOfSquares } = centringOf(column.values);
  const size = `abs(${centredSql(column)})`;
  return boundedSum(minusText(`${size} * ${size}`, middleOfSquares), middleOfSquares);
};

export const productsSql = (a: Summand, b: Summand): string =>
  boundedSum(`(${centredSql(a)}) * (${centredSql(b)})`, centringOf(a.values).reach * centringOf(b.values).reach);

/** The sum of the values themselves, from the people and the sum of `centredSumSql`. */
export const uncentredSum = ({ values }: RowColumn, people: number, centredSum: number): number =>
  centredSum + centringOf(values).middle * people;

/** The sum of squared distances from the mean. Noise can make it negative. */
export const sumOfSquaredDeviations = (
  { values }: RowColumn,
  people: number,
  centredSum: number,
  squares: number,
): number => squares + centringOf(values).middleOfSquares * people - centredSum ** 2 / people;

/** Finds a group among the cells of a statement. Without GROUP BY, there is one cell. */
const locateCell = ({ statement }: AnsweredStatement, value: string | null): { cell: number; cellCount: number } => {
  const dimension = statement.aggregates[0]!.dimensions[0];
  if (!dimension) return { cell: 0, cellCount: 1 };
  const keys = dimension.cells.map((key) => (key === null ? null : String(key)));
  return { cell: keys.indexOf(value), cellCount: keys.length };
};

/** The people and the aggregates of a statement of `groupedSql`. Null for a suppressed group. */
export const sumsIn = (answered: AnsweredStatement, group: { readonly value: string | null }): ReleasedSum[] | null => {
  const answer = answered.answers[0]!;
  // A cell in which no sum stands out from the noise is faint, and counts as suppressed.
  const { sums } = withoutFaintCells(answer, levelsOf(answer));
  const { cell, cellCount } = locateCell(answered, group.value);
  const people = sums[0]!.values[cell];
  // A study's figures divide by the group's size, so a clear sum alone does not show a group.
  if (!people || isShownBySum(answer, cell)) return null;
  const measures = answered.statement.columns.flatMap((column) => column.measures);
  return measures.map(({ measure }) => {
    const { statistic, divisor = 1 } = measure;
    const { values, deviation } = releasedSum(answer, measure.sums[0]!);
    // The values run cell by cell. A histogram has one for each bin of a cell.
    const numbersPerCell = values.length / cellCount;
    const numbers = values
      .slice(cell * numbersPerCell, (cell + 1) * numbersPerCell)
      .map((value) => ({ value: value! / divisor, deviation: deviation / divisor }));
    return { numbers, edges: statistic.kind === 'quantile' ? statistic.edges : [] };
  });
};

/** Warns once of clipping, and of each suppressed group. */
export const groupWarnings = (statements: readonly AnsweredStatement[], groups: readonly CohortGroup[]): Note[] => [
  ...statements.flatMap(clippingNote).slice(0, 1),
  ...groups
    .filter(({ people }) => !people)
    .map(({ label }) =>
      noteOf(
        'group-suppressed',
        `The group "${label}" is suppressed, because too few of its people stand out from the noise.`,
      ),
    ),
];

/** Writes the aggregates whose bounds are known beforehand, and reads their noised sums. */
import { noteOf, quoteIdentifier, type Note } from '@scs/protocol/core';
import { levelsOf, withoutFaintCells } from '@scs/statistics/answer';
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

/** The people and the aggregates of a statement of `groupedSql`. Null for a suppressed group. */
export const sumsIn = (
  { statement, answers }: AnsweredStatement,
  group: { readonly value: string | null },
): ReleasedSum[] | null => {
  const { sums } = withoutFaintCells(answers[0]!, levelsOf(answers[0]!));
  const cells = statement.aggregates[0]!.dimensions[0]?.cells.map((key) => (key === null ? null : String(key))) ?? [
    group.value,
  ];
  const cell = cells.indexOf(group.value);
  if (!sums[0]!.values[cell]) return null;
  return statement.columns
    .flatMap(({ measures }) => measures)
    .map(({ measure: { statistic, sums: indices, divisor = 1 } }) => {
      const { values, deviation } = sums[indices[0]!]!;
      const numbersPerCell = values.length / cells.length;
      const numbers = values
        .slice(cell * numbersPerCell, (cell + 1) * numbersPerCell)
        .map((value) => ({ value: value! / divisor, deviation: deviation / divisor }));
      return { numbers, edges: statistic.kind === 'quantile' ? statistic.edges : [] };
    });
};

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

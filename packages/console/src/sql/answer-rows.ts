/**
 * Turns a statement's result into the page's rows. A cell is one combination of the GROUP BY keys.
 * A cell with too few people is suppressed, and the page shows it as a row with only its keys.
 */
import type { Constant } from '@scs/protocol/sql';
import {
  figuresOf,
  isMarked,
  mayBeBiased,
  plainText,
  typeName,
  type PrintableTable,
  type ResultColumn,
  type ResultValue,
  type ShownRow,
} from '@scs/client/sql';
import type { AnswerRow, AnswerValue } from '../api-sql.ts';
import { TOTAL } from '../titles.ts';

const finiteOrNull = (number: number): number | null => (Number.isFinite(number) ? number : null);

const answerValueOf = (column: ResultColumn, value: ResultValue): AnswerValue => {
  const { text, interval } = value;
  if (text === null) return value.isTotal ? TOTAL : null;
  if (interval) {
    const { low, high, ...figures } = figuresOf(text, interval);
    return {
      ...figures,
      low: finiteOrNull(low),
      high: finiteOrNull(high),
      mostlyNoise: isMarked(value),
      ...(value.isFaint && { faint: true }),
      noiseOnly: mayBeBiased(column, value),
      ...(value.trial && { truth: value.trial.truth }),
    };
  }
  const type = typeName(column);
  if (type === 'number') return Number(text);
  if (type === 'boolean') return text.startsWith('t');
  return plainText(column, text);
};

const resultValueOf = (key: Constant = null): ResultValue => ({ text: key === null ? null : String(key) });

const suppressedRow = (columns: readonly ResultColumn[], keys: readonly Constant[]): ShownRow => ({
  values: columns.map((column) => resultValueOf(column.key === undefined ? null : keys[column.key])),
  suppressed: true,
});

/** A column that shows a GROUP BY key. */
interface KeyColumn {
  readonly index: number;
  readonly column: ResultColumn;
  /** The position of each value among all values of the key. */
  readonly ranks: ReadonlyMap<AnswerValue, number>;
}

/** Undefined unless the result has a column for every key. */
const keyColumnsOf = (
  groupBy: NonNullable<PrintableTable['groupBy']>,
  columns: readonly ResultColumn[],
): KeyColumn[] | undefined => {
  const isShown = (key: number): boolean => columns.some((column) => column.key === key);
  if (!groupBy.every(({ key }) => isShown(key))) return undefined;
  return groupBy.map(({ key, values }) => {
    const index = columns.findIndex((column) => column.key === key);
    const column = columns[index]!;
    const ranks = new Map(values.map((value, rank) => [answerValueOf(column, resultValueOf(value)), rank]));
    return { index, column, ranks };
  });
};

/** Numbers the cells so that the last key changes fastest. An unknown key gives NaN. */
const cellNumberOf = ({ values }: ShownRow, keyColumns: readonly KeyColumn[]): number => {
  let cell = 0;
  for (const { index, column, ranks } of keyColumns)
    cell = cell * ranks.size + (ranks.get(answerValueOf(column, values[index]!)) ?? NaN);
  return cell;
};

/**
 * Returns the rows of the page's table and of its CSV. A row is added for each suppressed cell if
 * the result has one row for every other cell and shows all keys. The added rows go to their places
 * if the result is in the order of the cells, and otherwise to the end.
 */
export const listedRows = ({ groupBy, result }: PrintableTable): ShownRow[] => {
  const { columns, rows, suppressed, cells } = result;
  const resultRows = rows.map((values) => ({ values, suppressed: false }));
  if (cells === 1 && suppressed.length === 1) return resultRows.map((row) => ({ ...row, suppressed: true }));
  if (!groupBy || rows.length + suppressed.length !== cells) return resultRows;
  const keyColumns = keyColumnsOf(groupBy, columns);
  if (!keyColumns) return resultRows;

  const allRows = [...resultRows, ...suppressed.map((keys) => suppressedRow(columns, keys))];
  const byCell = (a: ShownRow, b: ShownRow): number => cellNumberOf(a, keyColumns) - cellNumberOf(b, keyColumns);
  const isInCellOrder = resultRows.every((row, i) => i === 0 || byCell(resultRows[i - 1]!, row) < 0);
  return isInCellOrder ? allRows.toSorted(byCell) : allRows;
};

export const answerRowsOf = (table: PrintableTable): AnswerRow[] =>
  listedRows(table).map(({ values, suppressed }) => ({
    values: values.map((value, i) => answerValueOf(table.result.columns[i]!, value)),
    ...(suppressed && { suppressed }),
  }));

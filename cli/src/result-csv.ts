/** A result as CSV (RFC 4180): one row for each number, with the ends of its 95 % interval. Pure. */
import type { Catalogue, TaskResult } from '@scs/protocol';
import { countHalfWidth, measureName, measureWords, shownValue } from './result-measures.ts';
import { vectorHalfWidth } from './result-vector.ts';

type Figure = string | bigint | undefined;

/** Labels come from other people, and a spreadsheet runs a text that begins like a formula. */
const textField = (text: string): string => {
  const inert = /^[=+\-@\t\r]/.test(text) ? `'${text}` : text;
  return /[",\r\n]/.test(inert) ? `"${inert.replaceAll('"', '""')}"` : inert;
};
const row = (cell: string, measure: string, unit: string, [value, low, high]: readonly Figure[]): string =>
  [...[cell, measure, unit].map(textField), value, low, high, value === undefined].join(',');
const atLeastZero = (value: bigint): bigint => (value < 0n ? 0n : value);

const cellRows = (result: TaskResult, catalogue: Catalogue | undefined): string[] => {
  const width = BigInt(countHalfWidth(result));
  return result.cells.flatMap((cell) => {
    const { label, count } = cell;
    return [
      row(label, 'count', 'subjects', count === undefined ? [] : [count, atLeastZero(count - width), atLeastZero(count + width)]),
      ...(result.measures ?? []).map((measure, place) => {
        const shown = count === undefined ? undefined : shownValue(result, cell, place);
        const figures = shown ? [shown.value, shown.from, shown.to ?? shown.below] : [];
        return row(label, measureName(measure), measureWords(measure, catalogue)?.unit ?? '', figures);
      }),
    ];
  });
};

const vectorRows = ({ vector, vaults }: TaskResult): string[] => {
  if (!vector?.values) return [];
  const width = BigInt(vectorHalfWidth(vector, vaults));
  return vector.values.map((sum, i) => row(vector.names?.[i] ?? String(i), 'sum', '', [sum, sum - width, sum + width]));
};

export const resultCsv = (result: TaskResult, catalogue?: Catalogue): string =>
  ['cell,measure,unit,value,low,high,suppressed', ...cellRows(result, catalogue), ...vectorRows(result)].join('\n');

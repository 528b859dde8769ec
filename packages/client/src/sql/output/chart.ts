/** Draws a series in the terminal. Suppressed cells are gaps. */
import { isNumberColumn } from '@scs/statistics/answer';
import { formatRoughly } from '@scs/statistics/numbers';
import type { PrintableTable } from './printable-answer.ts';
import { plainText, seriesColumn } from './values.ts';

const EIGHTHS = ' ▁▂▃▄▅▆▇█';
const HEIGHT = 6;
const WIDTH = 72;
const MIN_PERIODS = 3;
const MAX_PERIODS = 120;
const MAX_LINES = 16;

type Series = readonly (number | undefined)[];

/** A value that is shown always has some ink, so that it differs from a gap. */
const bars = (series: Series, [low, high]: readonly [number, number], height: number, width: number): string[] =>
  Array.from({ length: height }, (_, line) =>
    series
      .map((value) => {
        const eighths =
          value === undefined ? 0 : Math.max(1, Math.round(((value - low) / (high - low || 1)) * height * 8));
        const glyph = EIGHTHS[Math.max(0, Math.min(8, eighths - (height - 1 - line) * 8))]!;
        return width > 2 ? `${glyph.repeat(width - 1)} ` : glyph.repeat(width);
      })
      .join(''),
  );

/**
 * The first noised column over time: as bars, or as one line for each group. Empty if the result is
 * no series. `trimsEnds` leaves out the periods before its first row and after its last.
 */
export const chartLines = (table: PrintableTable, { trimsEnds = false } = {}): string[] => {
  const { groupBy = [], result } = table;
  const { columns, rows } = result;
  const day = seriesColumn(table);
  const measure = columns.findIndex((column) => column.noised && isNumberColumn(column));
  if (day === undefined || measure < 0) return [];
  const days = groupBy.find(({ key }) => key === columns[day]!.key)?.values ?? [];
  const all = days.filter((cell) => cell !== null).map(String);
  const shownDays = new Set(rows.map((row) => row[day]!.text?.slice(0, 10)));
  const isShown = (period: string): boolean => shownDays.has(period);
  const periods = trimsEnds ? all.slice(all.findIndex(isShown), all.findLastIndex(isShown) + 1) : all;
  const groups = Map.groupBy(rows, (row) =>
    columns
      .flatMap((column, i) =>
        column.key === undefined || i === day ? [] : [row[i]!.text === null ? 'NULL' : plainText(column, row[i]!.text)],
      )
      .join(' '),
  );
  if (
    rows.length < MIN_PERIODS ||
    periods.length < MIN_PERIODS ||
    periods.length > MAX_PERIODS ||
    groups.size > MAX_LINES
  )
    return [];
  const lines = [...groups].map(([name, members]) => {
    const byDay = new Map(members.map((row) => [row[day]!.text?.slice(0, 10), row[measure]!.text]));
    return { name, series: periods.map((period) => (byDay.get(period) ? Number(byDay.get(period)) : undefined)) };
  });
  const values = lines.flatMap(({ series }) => series.filter((value) => value !== undefined));
  const range = [Math.min(0, ...values), Math.max(0, ...values)] as const;
  const width = Math.max(1, Math.min(6, Math.floor(WIDTH / periods.length)));
  const [bottom, top] = range.map(formatRoughly);
  const isSingle = groupBy.length === 1;
  const drawn = isSingle
    ? bars(lines[0]!.series, range, HEIGHT, width).map(
        (line, i) => [i === 0 ? top! : i === HEIGHT - 1 ? bottom! : '', line] as const,
      )
    : lines.map(({ name, series }) => [name, bars(series, range, 1, width)[0]!] as const);
  const margin = Math.max(...drawn.map(([label]) => label.length));
  const first = periods[0]!;
  const last = periods.at(-1)!;
  return [
    `${columns[measure]!.name} by ${columns[day]!.name}${isSingle ? '' : `, each line from ${bottom} to ${top}`}`,
    ...drawn.map(([label, line]) => `${label.padStart(margin)} │${line}`.trimEnd()),
    `${' '.repeat(margin + 2)}${first} ${last.padStart(periods.length * width - first.length - 1)}`,
  ];
};

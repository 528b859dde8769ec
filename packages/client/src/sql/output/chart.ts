/** Draws a series in the terminal. Suppressed cells are gaps. */
import { isNumberColumn, type ResultColumn, type ResultValue } from '@scs/statistics/answer';
import { formatRoughly, type Interval } from '@scs/statistics/numbers';
import { escapeControls } from '@scs/runtime/escapes';
import type { PrintableTable } from './printable-answer.ts';
import { plainText, seriesColumn } from './values.ts';

const EIGHTHS = ' ▁▂▃▄▅▆▇█';
const HEIGHT = 6;
const WIDTH = 72;
const MIN_PERIODS = 3;
const MAX_PERIODS = 120;
const MAX_GROUPS = 16;
const MAX_BAR_WIDTH = 6;
const AXIS = ' │';

type Row = readonly ResultValue[];

interface Series {
  readonly name: string;
  /** One for each period. Undefined is a gap. */
  readonly values: readonly (number | undefined)[];
}

/** The values at the bottom and at the top of a bar, and the characters that a period takes. */
interface Scale extends Interval {
  readonly barWidth: number;
}

interface LabelledLine {
  readonly label: string;
  readonly bars: string;
}

/** A value that is shown always has some ink, so that it differs from a gap. */
const heightInEighths = (value: number | undefined, { low, high }: Scale, lines: number): number => {
  if (value === undefined) return 0;
  const share = (value - low) / (high - low || 1);
  return Math.max(1, Math.round(share * lines * 8));
};

/** One line of one bar. A bar that is wide enough leaves a space before the next. */
const barSegment = (eighths: number, width: number): string => {
  const glyph = EIGHTHS[Math.max(0, Math.min(8, eighths))]!;
  return width > 2 ? `${glyph.repeat(width - 1)} ` : glyph.repeat(width);
};

/** Returns the top line first. */
const drawBars = ({ values }: Series, scale: Scale, lines: number): string[] => {
  const heights = values.map((value) => heightInEighths(value, scale, lines));
  return Array.from({ length: lines }, (_, line) => {
    const eighthsBelow = (lines - 1 - line) * 8;
    return heights.map((height) => barSegment(height - eighthsBelow, scale.barWidth)).join('');
  });
};

const tallBars = (series: Series, scale: Scale): LabelledLine[] =>
  drawBars(series, scale, HEIGHT).map((bars, line) => {
    if (line === 0) return { label: formatRoughly(scale.high), bars };
    if (line === HEIGHT - 1) return { label: formatRoughly(scale.low), bars };
    return { label: '', bars };
  });

/** Puts the labels to the left of the bars, and the first and the last period below them. */
const withAxes = (lines: readonly LabelledLine[], periods: readonly string[], { barWidth }: Scale): string[] => {
  const margin = Math.max(...lines.map(({ label }) => label.length));
  const first = periods[0]!;
  const last = periods.at(-1)!.padStart(periods.length * barWidth - first.length - 1);
  return [
    ...lines.map(({ label, bars }) => `${label.padStart(margin)}${AXIS}${bars}`.trimEnd()),
    `${' '.repeat(margin + AXIS.length)}${first} ${last}`,
  ];
};

const scaleOf = (allSeries: readonly Series[], periods: number): Scale => {
  const values = allSeries.flatMap((series) => series.values.filter((value) => value !== undefined));
  const barWidth = Math.max(1, Math.min(MAX_BAR_WIDTH, Math.floor(WIDTH / periods)));
  return { low: Math.min(0, ...values), high: Math.max(0, ...values), barWidth };
};

const dayOf = (row: Row, dayColumn: number): string | undefined => row[dayColumn]!.text?.slice(0, 'YYYY-MM-DD'.length);

const periodsOf = ({ groupBy = [], result }: PrintableTable, dayColumn: number, trimsEnds: boolean): string[] => {
  const cells = groupBy.find(({ key }) => key === result.columns[dayColumn]!.key)?.values ?? [];
  const periods = cells.filter((cell) => cell !== null).map(String);
  if (!trimsEnds) return periods;
  const shownDays = new Set(result.rows.map((row) => dayOf(row, dayColumn)));
  const isShown = (period: string): boolean => shownDays.has(period);
  return periods.slice(periods.findIndex(isShown), periods.findLastIndex(isShown) + 1);
};

/** The row's keys other than its day. */
const groupName = (row: Row, columns: readonly ResultColumn[], dayColumn: number): string => {
  const keys = columns.flatMap((column, i) => {
    if (column.key === undefined || i === dayColumn) return [];
    const { text } = row[i]!;
    return [text === null ? 'NULL' : plainText(column, text)];
  });
  return escapeControls(keys.join(' '));
};

/**
 * The first noised column over time: as bars, or as one line for each group. Empty if the result is
 * no series. `trimsEnds` leaves out the periods before its first row and after its last.
 */
export const chartLines = (table: PrintableTable, { trimsEnds = false } = {}): string[] => {
  const { columns, rows } = table.result;
  const dayColumn = seriesColumn(table);
  const valueColumn = columns.findIndex((column) => column.noised && isNumberColumn(column));
  if (dayColumn === undefined || valueColumn < 0) return [];
  const periods = periodsOf(table, dayColumn, trimsEnds);
  const groups = Map.groupBy(rows, (row) => groupName(row, columns, dayColumn));
  if (rows.length < MIN_PERIODS || periods.length < MIN_PERIODS) return [];
  if (periods.length > MAX_PERIODS || groups.size > MAX_GROUPS) return [];

  const allSeries = [...groups].map(([name, members]): Series => {
    // A bar can't carry a mark, so a faint number leaves a gap.
    const clear = members.filter((row) => !row[valueColumn]!.isFaint);
    const textByDay = new Map(clear.map((row) => [dayOf(row, dayColumn), row[valueColumn]!.text]));
    const texts = periods.map((period) => textByDay.get(period));
    return { name, values: texts.map((text) => (text ? Number(text) : undefined)) };
  });
  const scale = scaleOf(allSeries, periods.length);
  const title = escapeControls(`${columns[valueColumn]!.name} by ${columns[dayColumn]!.name}`);
  if (table.groupBy?.length === 1) return [title, ...withAxes(tallBars(allSeries[0]!, scale), periods, scale)];

  const sparklines = allSeries.map((series) => ({ label: series.name, bars: drawBars(series, scale, 1)[0]! }));
  return [
    `${title}, each line from ${formatRoughly(scale.low)} to ${formatRoughly(scale.high)}`,
    ...withAxes(sparklines, periods, scale),
  ];
};

/** The colours, legends, axes and whiskers that the charts share. */
import * as Plot from '@observablehq/plot';
import { extentOf, type Figure, type Point } from './figure.ts';
import { headingOf, shortText } from './values.ts';

/** These colours stand out on both light and dark backgrounds. */
export const COLOURS = ['#857cf0', '#e8913a', '#2fb39a', '#e2638f', '#4c9fe6', '#a3a32e'] as const;
const LETTER_PX = 7.5;
/** A capital is wider than another letter by this share. */
const CAPITAL_EXTRA = 0.16;

const textWidth = (text: string): number => {
  const capitals = text.match(/[A-Z]/g)?.length ?? 0;
  return LETTER_PX * (text.length + CAPITAL_EXTRA * capitals);
};
/** Estimates the widest text, since a chart is laid out before it is in the document. */
export const widthOf = (texts: readonly string[]): number => Math.max(0, ...texts.map(textWidth));
/** Shortens a label with an ellipsis to fit `px` pixels. */
export const cut = (label: string, px: number): string => {
  const width = textWidth(label);
  const fittingLetters = Math.floor((label.length * px) / width);
  return width > px ? `${label.slice(0, fittingLetters - 1)}…` : label;
};
export const colourOf =
  ({ group }: Figure) =>
  (point: Point): string =>
    COLOURS[group?.labels.indexOf(point.group) ?? 0]!;
/** Whether the point's confidence interval has an open end. */
export const isOpen = ({ number }: Point): boolean => number?.low === null || number?.high === null;
export const opacityOf = ({ number }: Point): number => (number?.mostlyNoise ? 0.3 : 1);

interface Swatch {
  readonly label: string;
  readonly fill: string;
  readonly fillOpacity?: number;
  /** Makes the swatch a line with this pattern. */
  readonly dashes?: string;
}
const LINE: Plot.SymbolImplementation = {
  draw: (pen: Record<'moveTo' | 'lineTo', (x: number, y: number) => void>) => {
    pen.moveTo(-10, 0);
    pen.lineTo(7, 0);
  },
};

const LEGEND_ROW_PX = 20;
const SWATCH_PX = 20;
const SWATCH_AND_GAP_PX = 32;

/** The position is in pixels from the legend's top left corner. */
type PlacedSwatch = Swatch & { readonly left: number; readonly top: number };

/** Sets swatches side by side from `startPx` on, and begins a new row when one is full. */
const placeSwatches = (swatches: readonly Swatch[], startPx: number, width: number): PlacedSwatch[] => {
  const placed: PlacedSwatch[] = [];
  let rowEnd = startPx;
  let top = 0;
  for (const swatch of swatches) {
    const label = cut(swatch.label, width - 40);
    const labelPx = textWidth(label);
    if (rowEnd + labelPx + SWATCH_PX > width) {
      rowEnd = 0;
      top += LEGEND_ROW_PX;
    }
    rowEnd += labelPx + SWATCH_AND_GAP_PX;
    placed.push({ ...swatch, label, left: rowEnd - labelPx - SWATCH_AND_GAP_PX, top });
  }
  return placed;
};

const symbolOf = ({ dashes, ...paint }: Omit<Swatch, 'label'>): Plot.DotOptions =>
  dashes
    ? { symbol: LINE, stroke: paint.fill, strokeWidth: 2.5, strokeDasharray: dashes }
    : { ...paint, symbol: 'square', r: 6 };

interface Legend {
  readonly height: number;
  readonly marks: Plot.Markish[];
}

/**
 * Draws a title and swatches in wrapping rows, and returns the marks and their height. Plot's own
 * legend needs inline styles, which the page's policy forbids and a PNG would lack.
 */
export const legend = (title: string, swatches: readonly Swatch[], width: number, marginLeft: number): Legend => {
  const placed = placeSwatches(swatches, textWidth(title) + 24, width);
  const lastRowTop = placed.at(-1)?.top ?? 0;
  const height = lastRowTop + 34;
  // The legend lies in the margins, and Plot measures from the frame inside them.
  const at = (left: number, top: number): { frameAnchor: 'top-left'; dx: number; dy: number } => ({
    frameAnchor: 'top-left',
    dx: left - marginLeft,
    dy: top + 10 - height,
  });
  const textMark = (text: string, left: number, top: number, fontWeight = 400): Plot.Text =>
    Plot.text([text], { ...at(left, top), lineAnchor: 'middle', fontWeight });
  const marks = placed.flatMap(({ label, left, top, ...look }) => [
    Plot.dot([0], { ...at(left + 6, top), ...symbolOf(look) }),
    textMark(label, left + 17, top),
  ]);
  return { height, marks: [textMark(cut(title, width), 0, 0, 600), ...marks] };
};
export const groupLegend = (figure: Figure, width: number, marginLeft: number): Legend =>
  legend(
    headingOf(figure.measure),
    (figure.group?.labels ?? []).map((label, i) => ({ label, fill: COLOURS[i]! })),
    width,
    marginLeft,
  );

const tipOf = ({ key, group, text, interval }: Point): string => {
  const heading = [key, group].filter(Boolean).join(', ');
  const intervalLine = interval ? `95 %: ${interval}` : '';
  return [heading, text, intervalLine].filter(Boolean).join('\n');
};
export const TIP = { title: tipOf, fill: 'var(--card)', stroke: 'var(--edge)', fontSize: 13, lineHeight: 1.3 };

export const valueAxis = ({ points, measure }: Figure, ticks: number) =>
  ({
    domain: extentOf(points),
    grid: true,
    label: null,
    tickSize: 0,
    ticks: points.some(({ number }) => number) ? ticks : [],
    tickFormat: (value: number) => shortText(value, measure, Math.max(...extentOf(points).map(Math.abs))),
  }) satisfies Plot.ScaleOptions;

/** Draws the confidence intervals. An open end runs to the edge of the chart, as a dashed line. */
export const whiskers = (
  figure: Figure,
  points: readonly Point[],
  along: 'x' | 'y',
  place: (point: Point) => unknown,
): Plot.Markish[] => {
  const [least, most] = extentOf(figure.points);
  const low = ({ number }: Point): number => number!.low ?? least;
  const high = ({ number }: Point): number => number!.high ?? most;
  const lines = (data: Point[], style: Plot.MarkOptions & Plot.MarkerOptions): Plot.Markish =>
    along === 'x'
      ? Plot.ruleY(data, { y: place, x1: low, x2: high, strokeWidth: 1.5, ...style })
      : Plot.ruleX(data, { x: place, y1: low, y2: high, strokeWidth: 1.5, ...style });
  const withInterval = points.filter(({ number }) => number?.low !== undefined);
  const closed = withInterval.filter((point) => !isOpen(point));
  const open = withInterval.filter(isOpen);
  return [lines(closed, { marker: 'tick' }), lines(open, { strokeDasharray: '3 3', strokeOpacity: 0.6 })];
};

const MAX_LABEL_PX = 130;
/** The room that a slanted label takes along the axis. */
const SLANTED_LABEL_PX = 14;

/**
 * Returns an axis of labels, and the margin that it needs. Labels that would touch are thinned out
 * if they have an order, and slanted otherwise.
 */
export const bandAxis = ({ labels, scale, column }: Figure['key'], px: number) => {
  const pxPerLabel = px / labels.length;
  const short = (label: string): string => cut(label, MAX_LABEL_PX);
  const longest = widthOf(labels.map(short)) + 8;
  const isSlanted = longest > pxPerLabel && scale !== 'time' && scale !== 'number';
  const stride = Math.ceil((isSlanted ? SLANTED_LABEL_PX : longest) / pxPerLabel);
  const options = {
    type: 'band',
    domain: labels,
    ticks: labels.filter((_, i) => i % stride === 0),
    tickFormat: short,
    tickRotate: isSlanted ? -45 : 0,
    tickSize: stride > 1 ? 4 : 0,
    label: headingOf(column),
    labelAnchor: 'center',
  } satisfies Plot.ScaleOptions & { tickRotate: number };
  // A label at 45 degrees takes about 0.72 of its length in height.
  return { options, margin: isSlanted ? 0.72 * longest + 36 : 46 };
};

/** The colours, legends, axes and whiskers that the charts share. */
import * as Plot from '@observablehq/plot';
import { extentOf, type Figure, type Point } from './figure.ts';
import { headingOf, shortText } from './values.ts';

/** These colours stand out on both light and dark backgrounds. */
export const COLOURS = ['#857cf0', '#e8913a', '#2fb39a', '#e2638f', '#4c9fe6', '#a3a32e'] as const;
const LETTER_PX = 7.5;

/** Estimates the widest text, since a chart is laid out before it is in the document. */
export const widthOf = (texts: readonly string[]): number =>
  Math.max(0, ...texts.map((text) => LETTER_PX * (text.length + 0.16 * (text.match(/[A-Z]/g)?.length ?? 0))));
/** Shortens a label with an ellipsis to fit `px` pixels. */
export const cut = (label: string, px: number): string => {
  const width = widthOf([label]);
  return width > px ? `${label.slice(0, Math.floor((label.length * px) / width) - 1)}…` : label;
};
export const colourOf =
  ({ group }: Figure) =>
  (point: Point): string =>
    COLOURS[group?.labels.indexOf(point.group) ?? 0]!;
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
/**
 * Draws a title and swatches in wrapping rows, and returns the marks and their height. Plot's own
 * legend needs inline styles, which the page's policy forbids and a PNG would lack.
 */
export const legend = (title: string, swatches: readonly Swatch[], width: number, marginLeft: number) => {
  let x = widthOf([title]) + 24;
  let y = 0;
  const placed = swatches.map((swatch) => {
    const label = cut(swatch.label, width - 40);
    if (x + widthOf([label]) + 20 > width) [x, y] = [0, y + 20];
    x += widthOf([label]) + 32;
    return { ...swatch, label, x: x - widthOf([label]) - 32, y };
  });
  const height = y + 34;
  const at = (left: number, top: number) =>
    ({ frameAnchor: 'top-left', dx: left - marginLeft, dy: top + 10 - height }) as const;
  const textMark = (text: string, left: number, top: number, fontWeight = 400) =>
    Plot.text([text], { ...at(left, top), lineAnchor: 'middle', fontWeight });
  const marks = placed.flatMap(({ label, x: left, y: top, dashes, ...paint }) => [
    dashes
      ? Plot.dot([0], {
          ...at(left + 6, top),
          symbol: LINE,
          stroke: paint.fill,
          strokeWidth: 2.5,
          strokeDasharray: dashes,
        })
      : Plot.dot([0], { ...at(left + 6, top), ...paint, symbol: 'square', r: 6 }),
    textMark(label, left + 17, top),
  ]);
  return { height, marks: [textMark(cut(title, width), 0, 0, 600), ...marks] };
};
export const groupLegend = (figure: Figure, width: number, marginLeft: number) =>
  legend(
    headingOf(figure.measure),
    (figure.group?.labels ?? []).map((label, i) => ({ label, fill: COLOURS[i]! })),
    width,
    marginLeft,
  );

const tipOf = (point: Point): string =>
  [[point.key, point.group].filter(Boolean).join(', '), point.text, point.interval && `95 %: ${point.interval}`]
    .filter(Boolean)
    .join('\n');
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
) => {
  const [least, most] = extentOf(figure.points);
  const [rule, across] = along === 'x' ? ([Plot.ruleY, 'y'] as const) : ([Plot.ruleX, 'x'] as const);
  const ends = {
    [across]: place,
    [`${along}1`]: ({ number }: Point) => number!.low ?? least,
    [`${along}2`]: ({ number }: Point) => number!.high ?? most,
    strokeWidth: 1.5,
  };
  const spanned = points.filter(({ number }) => number?.low !== undefined);
  return [
    rule(
      spanned.filter((point) => !isOpen(point)),
      { ...ends, marker: 'tick' },
    ),
    rule(spanned.filter(isOpen), { ...ends, strokeDasharray: '3 3', strokeOpacity: 0.6 }),
  ];
};

/**
 * Returns an axis of labels, and the margin that it needs. Labels that would touch are thinned out
 * if they have an order, and slanted otherwise.
 */
export const bandAxis = ({ labels, scale, column }: Figure['key'], px: number) => {
  const pxPerLabel = px / labels.length;
  const short = (label: string): string => cut(label, 130);
  const longest = widthOf(labels.map(short)) + 8;
  const isSlanted = longest > pxPerLabel && scale !== 'time' && scale !== 'number';
  const stride = Math.ceil((isSlanted ? 14 : longest) / pxPerLabel);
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

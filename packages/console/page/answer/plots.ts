/**
 * The four kinds of chart, as options for Observable Plot. Each works out its margins and axes, and
 * then lists its marks from back to front. All lengths are in pixels. A `Point` is one row of the
 * table. Its `key` is its label along the axis, such as a month, and its `group` is its series,
 * such as a region. A row of too few people is `suppressed` and has no number.
 */
import * as Plot from '@observablehq/plot';
import { drawnValue, runsOf, type ChartKind, type Figure, type Point } from './figure.ts';
import {
  bandAxis,
  colourOf,
  COLOURS,
  cut,
  groupLegend,
  isOpen,
  legend,
  opacityOf,
  TIP,
  valueAxis,
  whiskers,
  widthOf,
} from './plot-parts.ts';
import { headingOf, shortText } from './values.ts';

/** A line with at most this many keys gets a dot at each. */
const MAX_DOTS = 60;
/** With more keys than this, bars and the rows of a heat map get thinner. */
const MAX_ROOMY_KEYS = 12;
const VALUE_AXIS_PX = 56;
const BAR_GAP_PX = 2;
const CROSS_PX = 10;

const tipValue = (point: Point): number => drawnValue(point) ?? 0;

/** Whether the text of each point has room in a column of this width. */
const textsFit = (points: readonly Point[], columnPx: number): boolean =>
  widthOf(points.map(({ text }) => text)) + 6 < columnPx;

/** Bars lie flat. Each key has a band, with one bar for each group. */
interface BarLayout {
  readonly barPx: number;
  readonly keyPx: number;
  readonly middleOfKey: (label: string) => number;
  readonly middleOfBar: (point: Point) => number;
}

const barLayout = ({ key, group }: Figure): BarLayout => {
  const groups = group?.labels ?? [''];
  const barPx = groups.length > 1 || key.labels.length > MAX_ROOMY_KEYS ? 18 : 28;
  const keyPx = groups.length * (barPx + BAR_GAP_PX) + barPx / 2;
  const middleOfKey = (label: string): number => (key.labels.indexOf(label) + 0.5) * keyPx;
  const middleOfBar = (point: Point): number => {
    const barsFromMiddle = groups.indexOf(point.group) - (groups.length - 1) / 2;
    return middleOfKey(point.key) + barsFromMiddle * (barPx + BAR_GAP_PX);
  };
  return { barPx, keyPx, middleOfKey, middleOfBar };
};

const bars = (figure: Figure, width: number): Plot.PlotOptions => {
  const { points, key } = figure;
  const { barPx, keyPx, middleOfKey, middleOfBar: y } = barLayout(figure);
  const labelOf = (label: string): string => cut(label, width / 3);
  const withNumbers = points.filter(({ number }) => number);
  const marginLeft = widthOf(key.labels.map(labelOf)) + 16;
  const marginRight = widthOf(withNumbers.map(({ text }) => text)) + 24;
  const header = groupLegend(figure, width, marginLeft);
  return {
    height: header.height + key.labels.length * keyPx + 26,
    marginTop: header.height,
    marginBottom: 26,
    marginLeft,
    marginRight,
    x: valueAxis(figure, Math.max(2, (width - marginLeft - marginRight) / 110)),
    y: { domain: [key.labels.length * keyPx, 0], axis: null },
    marks: [
      header.marks,
      Plot.rect(withNumbers, {
        x1: 0,
        x2: drawnValue,
        y1: (point: Point) => y(point) - barPx / 2,
        y2: (point: Point) => y(point) + barPx / 2,
        fill: colourOf(figure),
        fillOpacity: opacityOf,
        r: 3,
      }),
      Plot.ruleX([0], { strokeOpacity: 0.3 }),
      whiskers(figure, withNumbers, 'x', y),
      Plot.text(key.labels, { y: middleOfKey, text: labelOf, frameAnchor: 'left', textAnchor: 'end', dx: -8 }),
      Plot.text(withNumbers, { y, text: 'text', frameAnchor: 'right', dx: marginRight - 2, fontWeight: 600 }),
      Plot.text(
        points.filter(({ number }) => !number),
        { y, text: 'text', frameAnchor: 'left', dx: 8, fillOpacity: 0.65 },
      ),
      Plot.tip(points, Plot.pointerY({ ...TIP, x: tipValue, y })),
    ],
  };
};

const binLabel = ({ number, suppressed, text }: Point, valuesFit: boolean): string => {
  if (suppressed) return '×';
  if (valuesFit && number) return text;
  return number?.mostlyNoise ? '*' : '';
};

const histogram = (figure: Figure, width: number): Plot.PlotOptions => {
  const { points } = figure;
  const marginRight = 8;
  const axisPx = width - (VALUE_AXIS_PX + marginRight);
  const header = groupLegend(figure, width, VALUE_AXIS_PX);
  const axis = bandAxis(figure.key, axisPx);
  const x = ({ key }: Point): string => key;
  const withNumbers = points.filter(({ number }) => number);
  const valuesFit = textsFit(withNumbers, axisPx / points.length);
  return {
    height: header.height + 260 + axis.margin,
    marginTop: header.height,
    marginBottom: axis.margin,
    marginLeft: VALUE_AXIS_PX,
    marginRight,
    x: { ...axis.options, padding: 0.04 },
    y: { ...valueAxis(figure, 5), insetTop: 16 },
    marks: [
      header.marks,
      Plot.barY(points, { x, y1: 0, y2: drawnValue, fill: colourOf(figure), fillOpacity: opacityOf, ry2: 3 }),
      Plot.ruleY([0], { strokeOpacity: 0.3 }),
      whiskers(figure, points, 'y', x),
      Plot.text(points, {
        x,
        y: ({ number }: Point) => number?.high ?? drawnValue({ number }) ?? 0,
        text: (point: Point) => binLabel(point, valuesFit),
        dy: -11,
        fontWeight: 600,
      }),
      Plot.tip(points, Plot.pointerX({ ...TIP, x, y: tipValue })),
    ],
  };
};

/**
 * Returns a point's position on an axis of numbers or of time. `figureOf` drops the points without
 * a position from a line chart.
 */
const placeOf = ({ place }: Point): number => place!;

interface PlaceRange {
  readonly first: number;
  readonly last: number;
}
const placeRange = (points: readonly Point[]): PlaceRange => {
  const places = points.map(placeOf);
  return { first: places.reduce((a, b) => (b < a ? b : a)), last: places.reduce((a, b) => (b > a ? b : a)) };
};

const placeAxis = (
  { labels, scale, column }: Figure['key'],
  { first, last }: PlaceRange,
  width: number,
): Plot.ScaleOptions => {
  const axis = { domain: [first, last], inset: 8, ticks: Math.min(labels.length - 1, width / 80) };
  if (scale === 'time') return { ...axis, type: 'utc', label: null };
  const labelled: Plot.ScaleOptions = { ...axis, label: headingOf(column), labelAnchor: 'center', labelArrow: 'none' };
  if (scale !== 'number') return labelled;
  const tickFormat = (value: number): string =>
    column.currency === undefined ? String(value) : shortText(value, column);
  return { ...labelled, tickFormat };
};

/**
 * Returns the suppressed points that are marked with a cross. There may be thousands, so each group
 * keeps one point per `CROSS_PX` of the width.
 */
const crossedPoints = (points: readonly Point[], { first, last }: PlaceRange, width: number): Point[] => {
  const bySlot = new Map<string, Point>();
  for (const point of points.filter(({ suppressed }) => suppressed)) {
    const shareOfAxis = (placeOf(point) - first) / (last - first);
    const slot = Math.round(shareOfAxis * (width / CROSS_PX));
    bySlot.set(`${slot} ${point.group}`, point);
  }
  return [...bySlot.values()];
};

/** Draws each unbroken run as a line in its band, and a lone point as a dot on its interval. */
const runMarks = (figure: Figure, width: number): Plot.Markish[] => {
  const { points, key } = figure;
  const colour = colourOf(figure);
  const runs = runsOf(points);
  const isSparse = key.labels.length <= MAX_DOTS;
  // Plot connects the points that have the same `z`.
  const connected = runs.filter(({ length }) => length > 1).flatMap((run, z) => run.map((point) => ({ ...point, z })));
  const isolated = runs.filter(({ length }) => length === 1).flat();
  const dots = isSparse ? points.filter(({ number }) => number) : [...isolated, ...points.filter(isOpen)];
  const interval = { x: placeOf, y1: ({ number }: Point) => number!.low, y2: ({ number }: Point) => number!.high };
  const edges = isSparse ? {} : { shapeRendering: 'crispEdges' };
  return [
    Plot.areaY(connected, { ...interval, z: 'z', fill: colour, fillOpacity: 0.22, ...edges }),
    Plot.line(connected, {
      x: placeOf,
      y: drawnValue,
      z: 'z',
      stroke: colour,
      strokeWidth: isSparse ? 2 : 1,
      strokeLinejoin: 'bevel',
      ...edges,
    }),
    Plot.ruleX(isolated, {
      ...interval,
      stroke: colour,
      strokeOpacity: 0.22,
      strokeWidth: Math.max(2, Math.min(8, width / key.labels.length / 2)),
    }),
    whiskers(figure, points.filter(isOpen), 'y', placeOf),
    Plot.dot(dots, {
      x: placeOf,
      y: drawnValue,
      r: key.labels.length > 20 ? 2 : 3,
      stroke: colour,
      fill: (point: Point) => (point.number?.mostlyNoise ? 'var(--card, white)' : colour(point)),
    }),
  ];
};

const line = (figure: Figure, width: number): Plot.PlotOptions => {
  const { points, key } = figure;
  const header = groupLegend(figure, width, VALUE_AXIS_PX);
  const range = placeRange(points);
  const crosses = crossedPoints(points, range, width);
  const pointer = figure.group ? Plot.pointer : Plot.pointerX;
  return {
    height: header.height + 320,
    marginTop: header.height,
    marginBottom: key.scale === 'time' ? 40 : 46,
    marginLeft: VALUE_AXIS_PX,
    marginRight: 20,
    x: placeAxis(key, range, width),
    // The crosses have a strip of their own, because on the axis they would read as zeros.
    y: { ...valueAxis(figure, 5), insetBottom: crosses.length > 0 ? 24 : 0 },
    marks: [
      header.marks,
      Plot.ruleY([0], { strokeOpacity: 0.3 }),
      ...runMarks(figure, width),
      Plot.dot(crosses, {
        x: placeOf,
        frameAnchor: 'bottom',
        dy: -9,
        strokeOpacity: 0.6,
        symbol: 'times',
        r: 4,
        stroke: figure.group ? colourOf(figure) : 'currentColor',
      }),
      Plot.tip(points, pointer({ ...TIP, x: placeOf, y: tipValue })),
    ],
  };
};

const isClear = ({ number }: Point): boolean => number !== undefined && !number.mostlyNoise;

const MIN_CELL_OPACITY = 0.08;
const CELL_OPACITY_RANGE = 0.82;

/** A cell's colour shows the sign of its value, and its opacity shows the size. */
interface HeatScale {
  readonly paint: (value: number) => { readonly fill: string; readonly fillOpacity: number };
  /** Four evenly spaced values for the legend, or none if no cell has a clear number. */
  readonly steps: readonly number[];
}

const heatScale = (points: readonly Point[]): HeatScale => {
  const values = points.filter(isClear).map((point) => drawnValue(point)!);
  const least = Math.min(0, ...values);
  const most = Math.max(0, ...values);
  const largestSize = Math.max(most, -least) || 1;
  const stepAt = (thirds: number): number => Number((least + ((most - least) * thirds) / 3).toPrecision(2));
  return {
    paint: (value) => ({
      fill: COLOURS[value < 0 ? 1 : 0],
      fillOpacity: MIN_CELL_OPACITY + (CELL_OPACITY_RANGE * Math.abs(value)) / largestSize,
    }),
    steps: values.length === 0 ? [] : [0, 1, 2, 3].map(stepAt),
  };
};

const cellLabel = ({ number, suppressed, text }: Point, valuesFit: boolean): string => {
  if (suppressed) return '×';
  if (number?.mostlyNoise) return '*';
  return valuesFit ? text : '';
};

const heatMap = (figure: Figure, width: number): Plot.PlotOptions => {
  const { points, measure } = figure;
  // Time runs across. Otherwise the longer dimension runs down, where labels have room.
  const at: Record<'x' | 'y', 'key' | 'group'> =
    figure.key.scale === 'time' ? { x: 'key', y: 'group' } : { x: 'group', y: 'key' };
  const columns = figure[at.x]!;
  const rows = figure[at.y]!;
  const rowPx = rows.labels.length > MAX_ROOMY_KEYS ? 22 : 34;
  const { paint, steps } = heatScale(points);
  const labelOf = (label: string): string => cut(label, width / 3);
  const marginLeft = widthOf(rows.labels.map(labelOf)) + 36;
  const swatches = steps.map((step) => ({ label: shortText(step, measure), ...paint(step) }));
  const header = legend(headingOf(measure), swatches, width, marginLeft);
  const axis = bandAxis(columns, width - marginLeft);
  const valuesFit = textsFit(points.filter(isClear), (width - marginLeft) / columns.labels.length);
  return {
    height: header.height + rows.labels.length * rowPx + axis.margin,
    marginTop: header.height,
    marginBottom: axis.margin,
    marginLeft,
    marginRight: 4,
    x: { ...axis.options, padding: 0.04 },
    y: {
      type: 'band',
      domain: rows.labels,
      padding: 0.08,
      tickSize: 0,
      tickFormat: labelOf,
      label: headingOf(rows.column),
    },
    marks: [
      header.marks,
      Plot.cell(
        points.filter((point) => !isClear(point)),
        { ...at, stroke: 'currentColor', strokeOpacity: 0.12, inset: 0.5, r: 3 },
      ),
      Plot.cell(points.filter(isClear), {
        ...at,
        fill: (point: Point) => paint(drawnValue(point)!).fill,
        fillOpacity: (point: Point) => paint(drawnValue(point)!).fillOpacity,
        r: 3,
      }),
      Plot.text(points, {
        ...at,
        text: (point: Point) => cellLabel(point, valuesFit),
        fillOpacity: (point: Point) => (isClear(point) ? 1 : 0.6),
      }),
      Plot.tip(points, Plot.pointer({ ...TIP, ...at })),
    ],
  };
};

export const PLOTS: Readonly<Record<ChartKind, (figure: Figure, width: number) => Plot.PlotOptions>> = {
  Bars: bars,
  Histogram: histogram,
  Line: line,
  'Heat map': heatMap,
};

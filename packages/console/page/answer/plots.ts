/** The four kinds of chart, as options for Observable Plot. */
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
const tipValue = (point: Point): number => drawnValue(point) ?? 0;

const bars = (figure: Figure, width: number): Plot.PlotOptions => {
  const { points, key, group } = figure;
  const groups = group?.labels ?? [''];
  const barPx = groups.length > 1 || key.labels.length > 12 ? 18 : 28;
  const keyPx = groups.length * (barPx + 2) + barPx / 2;
  const middle = (label: string): number => (key.labels.indexOf(label) + 0.5) * keyPx;
  const y = (point: Point): number =>
    middle(point.key) + (groups.indexOf(point.group) - (groups.length - 1) / 2) * (barPx + 2);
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
      Plot.text(key.labels, { y: middle, text: labelOf, frameAnchor: 'left', textAnchor: 'end', dx: -8 }),
      Plot.text(withNumbers, { y, text: 'text', frameAnchor: 'right', dx: marginRight - 2, fontWeight: 600 }),
      Plot.text(
        points.filter(({ number }) => !number),
        { y, text: 'text', frameAnchor: 'left', dx: 8, fillOpacity: 0.65 },
      ),
      Plot.tip(points, Plot.pointerY({ ...TIP, x: tipValue, y })),
    ],
  };
};

const histogram = (figure: Figure, width: number): Plot.PlotOptions => {
  const { points } = figure;
  const header = groupLegend(figure, width, 56);
  const axis = bandAxis(figure.key, width - 64);
  const x = ({ key }: Point): string => key;
  const valuesFit = widthOf(points.map(({ number, text }) => (number ? text : ''))) + 6 < (width - 64) / points.length;
  const label = ({ number, suppressed, text }: Point): string =>
    suppressed ? '×' : valuesFit && number ? text : number?.mostlyNoise ? '*' : '';
  return {
    height: header.height + 260 + axis.margin,
    marginTop: header.height,
    marginBottom: axis.margin,
    marginLeft: 56,
    marginRight: 8,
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
        text: label,
        dy: -11,
        fontWeight: 600,
      }),
      Plot.tip(points, Plot.pointerX({ ...TIP, x, y: tipValue })),
    ],
  };
};

const line = (figure: Figure, width: number): Plot.PlotOptions => {
  const { points, key } = figure;
  const header = groupLegend(figure, width, 56);
  const colour = colourOf(figure);
  const runs = runsOf(points);
  const x = ({ place }: Point): number => place!;
  const isSparse = key.labels.length <= MAX_DOTS;
  const connected = runs.filter(({ length }) => length > 1).flatMap((run, z) => run.map((point) => ({ ...point, z })));
  const isolated = runs.filter(({ length }) => length === 1).flat();
  const dots = isSparse ? points.filter(({ number }) => number) : [...isolated, ...points.filter(isOpen)];
  const first = points.reduce((a, b) => (x(b) < x(a) ? b : a));
  const last = points.reduce((a, b) => (x(b) > x(a) ? b : a));
  // Thousands of suppressed cells need only as many crosses as have room.
  const slot = (point: Point): number => Math.round(((x(point) - x(first)) / (x(last) - x(first))) * (width / 10));
  const crosses = new Map(
    points.filter(({ suppressed }) => suppressed).map((point) => [`${slot(point)} ${point.group}`, point]),
  );
  const interval = { x, y1: ({ number }: Point) => number!.low, y2: ({ number }: Point) => number!.high };
  const edges = isSparse ? {} : { shapeRendering: 'crispEdges' };
  return {
    height: header.height + 320,
    marginTop: header.height,
    marginBottom: key.scale === 'time' ? 40 : 46,
    marginLeft: 56,
    marginRight: 20,
    x: {
      domain: [x(first), x(last)],
      inset: 8,
      ticks: Math.min(key.labels.length - 1, width / 80),
      ...(key.scale === 'time'
        ? { type: 'utc', label: null }
        : { label: headingOf(key.column), labelAnchor: 'center', labelArrow: 'none' }),
      ...(key.scale === 'number' && {
        tickFormat: (value: number) =>
          key.column.currency === undefined ? String(value) : shortText(value, key.column),
      }),
    },
    // The crosses have a strip of their own, because on the axis they would read as zeros.
    y: { ...valueAxis(figure, 5), insetBottom: crosses.size > 0 ? 24 : 0 },
    marks: [
      header.marks,
      Plot.ruleY([0], { strokeOpacity: 0.3 }),
      Plot.areaY(connected, { ...interval, z: 'z', fill: colour, fillOpacity: 0.22, ...edges }),
      Plot.line(connected, {
        x,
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
      whiskers(figure, points.filter(isOpen), 'y', x),
      Plot.dot(dots, {
        x,
        y: drawnValue,
        r: key.labels.length > 20 ? 2 : 3,
        stroke: colour,
        fill: (point: Point) => (point.number?.mostlyNoise ? 'var(--card, white)' : colour(point)),
      }),
      Plot.dot([...crosses.values()], {
        x,
        frameAnchor: 'bottom',
        dy: -9,
        strokeOpacity: 0.6,
        symbol: 'times',
        r: 4,
        stroke: figure.group ? colour : 'currentColor',
      }),
      Plot.tip(points, (figure.group ? Plot.pointer : Plot.pointerX)({ ...TIP, x, y: tipValue })),
    ],
  };
};

const heatMap = (figure: Figure, width: number): Plot.PlotOptions => {
  const { points, measure } = figure;
  // Time runs across. Otherwise the longer dimension runs down, where labels have room.
  const [across, down] = figure.key.scale === 'time' ? (['key', 'group'] as const) : (['group', 'key'] as const);
  const columns = figure[across]!;
  const rows = figure[down]!;
  const isClear = ({ number }: Point): boolean => number !== undefined && !number.mostlyNoise;
  const values = points.filter(isClear).map((point) => drawnValue(point)!);
  const least = Math.min(0, ...values);
  const most = Math.max(0, ...values);
  const paint = (value: number) => ({
    fill: COLOURS[value < 0 ? 1 : 0],
    fillOpacity: 0.08 + (0.82 * Math.abs(value)) / (Math.max(most, -least) || 1),
  });
  const steps =
    values.length === 0 ? [] : [0, 1, 2, 3].map((i) => Number((least + ((most - least) * i) / 3).toPrecision(2)));
  const labelOf = (label: string): string => cut(label, width / 3);
  const marginLeft = widthOf(rows.labels.map(labelOf)) + 36;
  const swatches = steps.map((step) => ({ label: shortText(step, measure), ...paint(step) }));
  const header = legend(headingOf(measure), swatches, width, marginLeft);
  const axis = bandAxis(columns, width - marginLeft);
  const valuesFit =
    widthOf(points.filter(isClear).map(({ text }) => text)) + 6 < (width - marginLeft) / columns.labels.length;
  const label = (point: Point): string =>
    point.suppressed ? '×' : point.number?.mostlyNoise ? '*' : valuesFit ? point.text : '';
  const at = { x: across, y: down };
  return {
    height: header.height + rows.labels.length * (rows.labels.length > 12 ? 22 : 34) + axis.margin,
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
      Plot.text(points, { ...at, text: label, fillOpacity: (point: Point) => (isClear(point) ? 1 : 0.6) }),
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

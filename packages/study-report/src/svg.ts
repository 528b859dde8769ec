/** Draws the console's figures without a browser, and frames a figure as a file. */
import { hash } from 'node:crypto';
import { plot, type PlotOptions } from '@observablehq/plot';
import { parseHTML } from 'linkedom';
import { plotOptions, widthOf, type Drawing } from '@scs/console/figures';
import { markup, printable, type Content, type Markup } from './markup.ts';
import { INK, SANS, WARNING_INK } from './style.ts';

export const WIDTH = 720;
/** The width of the page's text on a phone. */
export const NARROW_WIDTH = 340;
export const LINE_PX = 18;
const PADDING = 20;

export interface Svg {
  readonly height: number;
  /** Its texts are centred, unless they say otherwise. */
  readonly content: Content;
  /** The same figure for a phone, where this one would be cut off or too small to read. */
  readonly narrow?: Svg;
}

/**
 * Renames the markers by a hash of the figure. Plot numbers its markers across all figures, but one
 * study must always give the same bytes.
 */
const withStableIds = (source: string): string => {
  const markerInTag = /plot-marker-\d+(?=[^<>]*>)/g;
  const ids = [...new Set(source.match(markerInTag))];
  const figure = hash('sha256', source.replaceAll(markerInTag, '')).slice(0, 8);
  return source.replaceAll(markerInTag, (id) => `marker-${figure}-${ids.indexOf(id)}`);
};

export const plotted = (options: PlotOptions): Svg => {
  const chart = plot({ ...options, document: parseHTML('<html></html>').document });
  for (const part of chart.querySelectorAll('style, [aria-label=tip]')) part.remove();
  for (const part of chart.querySelectorAll('[aria-label]')) part.removeAttribute('aria-label');
  const source = printable(withStableIds(chart.innerHTML));
  return { height: Number(chart.getAttribute('height')), content: { source } };
};

export const inBothWidths = (draw: (width: number) => Svg): Svg => ({ ...draw(WIDTH), narrow: draw(NARROW_WIDTH) });

export const drawn = (drawing: Drawing): Svg => inBothWidths((width) => plotted(plotOptions(drawing, width)));

/**
 * Breaks a text into lines of about `px`, at spaces where possible. SVG wraps no text by itself.
 */
export const wrapped = (text: string, px: number): string[] => {
  const letters = Math.floor((px * text.length) / widthOf([text])) || 1;
  const wholeWords = String.raw`\S.{0,${letters - 1}}(?=\s|$)`;
  const partOfLongWord = String.raw`\S{1,${letters}}`;
  return text.match(new RegExp(`${wholeWords}|${partOfLongWord}`, 'gu')) ?? [];
};

export interface TextLine {
  readonly text: string;
  readonly isBold?: boolean;
  readonly ink?: string;
}

export const textLines = (lines: readonly TextLine[], x: number, top: number): Markup[] =>
  lines.map(
    ({ text, isBold, ink = INK }, i) =>
      markup`<text x="${x}" y="${top + LINE_PX * i + 13}" fill="${ink}" font-weight="${isBold ? 600 : 400}">${text}</text>`,
  );

export const svgElement = ({ height, content }: Svg, label: string, width = WIDTH): Markup =>
  markup`<svg xmlns="http://www.w3.org/2000/svg" role="img" aria-label="${label}" width="${width}" height="${height}"
viewBox="0 0 ${width} ${height}" color="${INK}" fill="currentColor" font-family="${SANS}" font-size="13"
text-anchor="middle">${content}</svg>`;

/** The style sheet shows one of the two widths. */
export const pictureElement = (svg: Svg, label: string): Markup =>
  markup`<div class="picture">${svgElement(svg, label)}${svg.narrow && svgElement(svg.narrow, label, NARROW_WIDTH)}</div>`;

interface Frame {
  readonly title: string;
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
}

/** A file travels alone, so it shows its own title, warnings and notes. */
export const svgFile = (svg: Svg, { title, warnings, notes }: Frame): string => {
  const above = [
    ...wrapped(title, WIDTH).map((text) => ({ text, isBold: true })),
    ...wrapped(warnings.join(' '), WIDTH).map((text) => ({ text, ink: WARNING_INK })),
  ];
  // The notes have a smaller font, so a line holds more of them.
  const below = wrapped(notes.join(' '), 1.2 * WIDTH).map((text) => ({ text }));
  const top = PADDING + LINE_PX * above.length + 10;
  const bottom = top + svg.height + 10;
  const content = markup`<rect width="100%" height="100%" fill="white"/>
<g text-anchor="start">${textLines(above, PADDING, PADDING)}</g>
<g transform="translate(${PADDING},${top})">${svg.content}</g>
<g text-anchor="start" font-size="11.5">${textLines(below, PADDING, bottom)}</g>`;
  const height = bottom + LINE_PX * below.length + PADDING;
  return `${svgElement({ height, content }, title, WIDTH + 2 * PADDING).source}\n`;
};

/** An answer for the terminal. */
import { textsOf, type NoteCode } from '@scs/protocol/core';
import { alignColumns } from '@scs/runtime';
import type { TrialFacts } from '@scs/statistics/estimates';
import { isNumberColumn, showsClipped, type ResultColumn, type ResultValue } from '@scs/statistics/answer';
import { formatNumber, formatRoughly, roundDown } from '@scs/statistics/numbers';
import { escapeControls } from '@scs/runtime/escapes';
import { boundLines, CLIPPED_COLUMN, withLeadingClipped, type ShownColumn } from './bounds.ts';
import { briefNotes, briefNotesOf } from './brief-notes.ts';
import { chartLines } from './chart.ts';
import { clippingIn, closingLines } from './closing-line.ts';
import { taskNotes } from './notes.ts';
import type { PrintableAnswer, PrintableTable, PrintableTrial } from './printable-answer.ts';
import type { Tool } from './tools.ts';
import {
  clippedFigures,
  figuresOf,
  isMarked,
  mayBeBiased,
  plainText,
  shownRows,
  withFoldedEnds,
  type Figures,
  type ShownRow,
} from './values.ts';

export interface TextStyle {
  /** Shows only the warnings that could change a decision, and one closing line. */
  readonly isBrief?: boolean | undefined;
  /** The tool in which their remedies must work. */
  readonly tool?: Tool | undefined;
}

export interface TextColumn {
  readonly cells: readonly string[];
  readonly alignRight?: boolean;
}

/** The first cell of each column is its heading. */
export const tableLines = (columns: readonly TextColumn[]): string[] => {
  const rows = (columns[0]?.cells ?? []).map((_, row) => columns.map(({ cells }) => cells[row]!));
  const alignsRight = columns.map(({ alignRight = false }) => alignRight);
  return alignColumns(rows, alignsRight);
};

/** Rounding may make an interval's sides differ by one last digit, and floats by a little more. */
const SYMMETRY_TOLERANCE = 1.001;

const intervalText = ({ value, low, high, decimals }: Figures): string => {
  const shown = (number: number): string => formatNumber(number, decimals);
  if (!Number.isFinite(low)) return Number.isFinite(high) ? `at most ${shown(high)}` : 'unbounded';
  if (!Number.isFinite(high)) return `at least ${shown(low)}`;
  const isSymmetric = Math.abs(high - value - (value - low)) <= SYMMETRY_TOLERANCE * 10 ** -decimals;
  return isSymmetric ? `±${shown(Math.max(high - value, value - low))}` : `${shown(low)} to ${shown(high)}`;
};

const markOf = (value: ResultValue): string => {
  if (value.isFaint) return ', faint';
  return isMarked(value) ? ' *' : '';
};

const markedInterval = (column: ResultColumn, value: ResultValue): string => {
  const { text, interval } = value;
  if (text === null || !interval) return '';
  // An interval is wider on the side of a possible bias. `unbiased` holds if there is no bias.
  const otherwise = interval.unbiased ? ` (else ${intervalText(figuresOf(text, interval.unbiased))})` : '';
  const bias = mayBeBiased(column, value) ? `, may be biased${otherwise}` : '';
  return `${intervalText(figuresOf(text, interval))}${bias}${markOf(value)}`;
};

const valueText = (column: ResultColumn, { text, interval, isWithheld }: ResultValue): string => {
  if (isWithheld) return 'withheld';
  if (text === null) return 'NULL';
  if (!interval) return plainText(column, text);
  const { value, decimals } = figuresOf(text, interval);
  return formatNumber(value, decimals);
};

/** A plain engine's floats leave such a remainder where the truth is zero. */
const FLOAT_ERROR = 1e-12;

/** The truth has the digits of the noised number, unless it lies below the last of them. */
const truthText = (truth: number, decimals: number): string => {
  if (Math.abs(truth) < FLOAT_ERROR) return formatNumber(0, decimals);
  return Math.abs(truth) < 10 ** -decimals ? formatRoughly(truth) : formatNumber(truth, decimals);
};

/** The coverage is rounded down. */
const trialColumns = (values: readonly ResultValue[], { runs }: PrintableTrial): TextColumn[] => {
  const column = (heading: string, cell: (facts: TrialFacts, decimals: number) => string): TextColumn => ({
    cells: [
      heading,
      ...values.map(({ text, interval, trial }) =>
        text !== null && interval && trial ? cell(trial, figuresOf(text, interval).decimals) : '',
      ),
    ],
    alignRight: true,
  });
  const truths = column('truth', ({ truth }, decimals) => (truth === null ? 'none' : truthText(truth, decimals)));
  if (runs === undefined) return [truths];
  return [
    truths,
    column('typical error', ({ typicalError }) => (typicalError === undefined ? '' : formatRoughly(typicalError))),
    column('coverage', ({ coverage }) => (coverage === undefined ? '' : `${roundDown(100 * coverage)} %`)),
    column('typical width', ({ typicalWidth }) => (typicalWidth === undefined ? '' : formatRoughly(typicalWidth))),
  ];
};

const cellText = (column: ResultColumn, value: ResultValue, isRowSuppressed: boolean): string => {
  const isMissing = isRowSuppressed && column.key === undefined && value.text === null;
  if (!isMissing) return valueText(column, value);
  return column.noised ? 'suppressed' : '';
};

/** One column of the result. A noised number also gets its interval, and a trial's truth. */
const textColumns = (
  column: ShownColumn,
  index: number,
  rows: readonly ShownRow[],
  trial: PrintableTrial | undefined,
): TextColumn[] => {
  const { name, unit, noised, isClipped } = column;
  const heading = unit === undefined || unit === name || isClipped ? name : `${name} (${unit})`;
  const texts = rows.map((row) => cellText(column, row.values[index]!, row.suppressed));
  const main = { cells: [heading, ...texts], alignRight: isNumberColumn(column) };
  if (!noised || !isNumberColumn(column)) return [main];
  const values = rows.map((row) => row.values[index]!);
  const intervals = values.map((value) => markedInterval(column, value));
  const compared = trial && !isClipped ? trialColumns(values, trial) : [];
  return [main, { cells: ['95 %', ...intervals] }, ...compared];
};

const clippedColumns = (index: number, rows: readonly ShownRow[]): TextColumn[] => {
  const figures = rows.map(({ values }) => clippedFigures(values[index]!));
  return [
    {
      cells: ['clipped', ...figures.map((one) => (one ? formatNumber(one.value, one.decimals) : ''))],
      alignRight: true,
    },
    { cells: ['95 %', ...figures.map((one) => (one ? intervalText(one) : ''))] },
  ];
};

const MAX_HEADING = 100;
/** The rows of a lookup would fill the heading, and be the same for each statement. */
const LONG_VALUES_LIST = /\(VALUES .{40,}\)(?=,?\n)/g;

export const headingOf = ({ title, text }: { readonly title: string | undefined; readonly text: string }): string => {
  const line = title ?? text.replaceAll(LONG_VALUES_LIST, '(VALUES ...)').replaceAll(/\s+/g, ' ');
  if (line.length <= MAX_HEADING) return `-- ${line}`;
  return `-- ${line.slice(0, MAX_HEADING - '...'.length)}...`;
};

/**
 * These notes are repeated under each table that they concern, because nothing else shows that the
 * table lacks rows or has wrong ones.
 */
const ABOUT_ROWS = new Set<NoteCode>([
  'cells-suppressed',
  'faint-cells',
  'column-withheld',
  'rival-suppressed',
  'top-list-uncertain',
  'filter-uncertain',
  'keys-searched',
  'cells-searched',
  'ends-pooled',
]);

const MOSTLY_NOISE = "* Mostly noise: the interval can't tell this number from zero.";

const bulleted = (text: string): string => `- ${text}`;

/** Names the noised columns that are no numbers. A brief answer skips those that a note names. */
const withoutIntervalLines = ({ notes, result }: PrintableTable, isBrief: boolean): string[] => {
  const warnings = isBrief ? notes.filter(({ code }) => code === 'noised-text') : [];
  const warnedOf = warnings.flatMap(({ about }) => about.columns ?? []);
  const names = result.columns
    .filter((column) => column.noised && !isNumberColumn(column) && !warnedOf.includes(column.name))
    .map(({ name }) => name);
  if (names.length === 0) return [];
  return [bulleted(`These columns follow from noised numbers and have no interval: ${names.join(', ')}.`)];
};

/** The parts of a printed table that its footnotes must explain. */
interface Legend {
  readonly hasMarks: boolean;
  readonly hasClippedColumn: boolean;
}

const footnoteLines = (
  table: PrintableTable,
  { hasMarks, hasClippedColumn }: Legend,
  earlierFootnotes: ReadonlySet<string>,
  { isBrief = false, tool }: TextStyle,
): string[] => {
  const isNew = (line: string): boolean => !earlierFootnotes.has(line);
  const notes = isBrief ? briefNotesOf(table, tool) : table.notes;
  // In a brief answer, the remedy for the marks stands on their line.
  const remedies = isBrief && hasMarks ? notes.filter(({ code }) => code === 'more-budget') : [];
  const markLines = hasMarks ? [[MOSTLY_NOISE, ...textsOf(remedies)].join(' ')] : [];
  const otherNotes = notes
    .filter((note) => !remedies.includes(note))
    .filter(({ code, text }) => ABOUT_ROWS.has(code) || isNew(bulleted(text)));
  const boundTexts = isBrief ? [] : boundLines(table.result);
  if (hasClippedColumn) boundTexts.push(CLIPPED_COLUMN);
  return [
    ...markLines.filter(isNew),
    ...withoutIntervalLines(table, isBrief).filter(isNew),
    ...textsOf(otherNotes).map(bulleted),
    ...boundTexts.map(bulleted).filter(isNew),
  ];
};

/** A table, its chart and its footnotes. Adds to `earlierFootnotes`, which are not repeated. */
const statementLines = (
  table: PrintableTable,
  trial: PrintableTrial | undefined,
  earlierFootnotes: Set<string>,
  style: TextStyle,
): string[] => {
  const { isBrief = false } = style;
  const shown = { ...table, result: withLeadingClipped(table.result) };
  const rows = isBrief ? withFoldedEnds(shown) : shownRows(shown);
  const columns: TextColumn[] = [];
  let hasClippedColumn = false;
  for (const [index, column] of shown.result.columns.entries()) {
    columns.push(...textColumns(column, index, rows, trial));
    if (!showsClipped(shown.result, index)) continue;
    columns.push(...clippedColumns(index, rows));
    hasClippedColumn = true;
  }
  const lines = tableLines(columns);
  if (rows.length === 0) lines.push('(no rows)');

  const chart = chartLines(shown, { trimsEnds: isBrief });
  if (chart.length > 0) lines.push('', ...chart);

  const hasMarks = rows.some(({ values }) => values.some((value) => isMarked(value) && !value.isFaint));
  const footnotes = footnoteLines(table, { hasMarks, hasClippedColumn }, earlierFootnotes, style);
  for (const footnote of footnotes) earlierFootnotes.add(footnote);
  if (footnotes.length > 0) lines.push('', ...footnotes.map(escapeControls));
  return lines;
};

export const answerLines = (answer: PrintableAnswer, now: Date, style: TextStyle = {}): string[] => {
  const { isBrief, tool } = style;
  const { warnings, tables } = answer;
  const earlierFootnotes = new Set<string>();
  const sections = [
    textsOf(isBrief ? briefNotes(warnings, { tool }) : warnings),
    ...tables.map((table) => [
      ...(tables.length > 1 ? [headingOf({ title: table.title, text: table.sql })] : []),
      ...statementLines(table, answer.trial, earlierFootnotes, style),
    ]),
    isBrief ? closingLines(answer, clippingIn(tables), now, tool) : textsOf(taskNotes(answer, now)),
  ];
  return sections.filter((lines) => lines.length > 0).flatMap((lines, i) => (i === 0 ? lines : ['', ...lines]));
};

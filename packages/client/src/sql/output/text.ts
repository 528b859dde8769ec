/** An answer for the terminal. */
import { textsOf, type NoteCode } from '@scs/protocol/core';
import { alignColumns } from '@scs/runtime';
import type { TrialFacts } from '@scs/statistics/estimates';
import { isNumberColumn, type ResultColumn, type ResultValue } from '@scs/statistics/answer';
import { formatNumber, formatRoughly, roundDown } from '@scs/statistics/numbers';
import { boundLines, CLIPPED_COLUMN, showsClipped } from './bounds.ts';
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

const intervalText = ({ value, low, high, decimals }: Figures): string => {
  const shown = (number: number): string => formatNumber(number, decimals);
  if (!Number.isFinite(low)) return Number.isFinite(high) ? `at most ${shown(high)}` : 'unbounded';
  if (!Number.isFinite(high)) return `at least ${shown(low)}`;
  const isSymmetric = Math.abs(high - value - (value - low)) <= 1.001 * 10 ** -decimals;
  return isSymmetric ? `±${shown(Math.max(high - value, value - low))}` : `${shown(low)} to ${shown(high)}`;
};

const markedInterval = (column: ResultColumn, value: ResultValue): string => {
  const { text, interval } = value;
  if (text === null || !interval) return '';
  const otherwise = interval.unbiased ? ` (else ${intervalText(figuresOf(text, interval.unbiased))})` : '';
  const bias = mayBeBiased(column, value) ? `, may be biased${otherwise}` : '';
  return `${intervalText(figuresOf(text, interval))}${bias}${isMarked(value) ? ' *' : ''}`;
};

const valueText = (column: ResultColumn, { text, interval, isWithheld }: ResultValue): string => {
  if (isWithheld) return 'withheld';
  if (text === null || !interval) return text === null ? 'NULL' : plainText(column, text);
  const { value, decimals } = figuresOf(text, interval);
  return formatNumber(value, decimals);
};

/** The truth has the digits of the noised number, and the coverage is rounded down. */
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
  const truths = column('truth', ({ truth }, decimals) => (truth === null ? 'none' : formatNumber(truth, decimals)));
  if (runs === undefined) return [truths];
  return [
    truths,
    column('typical error', ({ typicalError }) => (typicalError === undefined ? '' : formatRoughly(typicalError))),
    column('coverage', ({ coverage }) => (coverage === undefined ? '' : `${roundDown(100 * coverage)} %`)),
    column('typical width', ({ typicalWidth }) => (typicalWidth === undefined ? '' : formatRoughly(typicalWidth))),
  ];
};

const textColumns = (
  column: ResultColumn,
  index: number,
  rows: readonly ShownRow[],
  trial: PrintableTrial | undefined,
): TextColumn[] => {
  const { name, unit, noised, key } = column;
  const values = rows.map(({ values: { [index]: value }, suppressed }) =>
    suppressed && key === undefined && value!.text === null ? (noised ? 'suppressed' : '') : valueText(column, value!),
  );
  const main = {
    cells: [unit === undefined || unit === name ? name : `${name} (${unit})`, ...values],
    alignRight: isNumberColumn(column),
  };
  if (!noised || !isNumberColumn(column)) return [main];
  const own = rows.map((row) => row.values[index]!);
  const intervals = own.map((value) => markedInterval(column, value));
  const compared = trial ? trialColumns(own, trial) : [];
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

export const headingOf = ({ title, text }: { readonly title: string | undefined; readonly text: string }): string => {
  // The rows of a lookup would fill the heading, and be the same for each statement.
  const line = title ?? text.replaceAll(/\(VALUES .{40,}\)(?=,?\n)/g, '(VALUES ...)').replaceAll(/\s+/g, ' ');
  return `-- ${line.length > 100 ? `${line.slice(0, 97)}...` : line}`;
};

/** Nothing in a table shows that it lacks rows or has wrong ones, so each table says that. */
const ABOUT_ROWS = new Set<NoteCode>([
  'cells-suppressed',
  'column-withheld',
  'rival-suppressed',
  'top-list-uncertain',
  'keys-searched',
  'cells-searched',
]);

const MOSTLY_NOISE = "* Mostly noise: the interval can't tell this number from zero.";

const bulleted = (text: string): string => `- ${text}`;

/** `said` holds the notes of the earlier tables, which a report does not repeat. */
const linesOf = (
  table: PrintableTable,
  trial: PrintableTrial | undefined,
  said: Set<string>,
  { isBrief = false, tool }: TextStyle,
): string[] => {
  const { columns } = table.result;
  const rows = isBrief ? withFoldedEnds(table) : shownRows(table);
  const chart = chartLines(table, { trimsEnds: isBrief });
  const hasMarks = rows.some(({ values }) => values.some(isMarked));
  const warnedOf = isBrief
    ? table.notes.flatMap(({ code, about }) => (code === 'noised-text' ? about.columns : []))
    : [];
  const unbounded = columns
    .filter((column) => column.noised && !isNumberColumn(column) && !warnedOf.includes(column.name))
    .map(({ name }) => name);
  const withClipped = columns.map((_, i) => showsClipped(table.result, i));
  const isNew = (line: string): boolean => !said.has(line);
  const shown = isBrief ? briefNotesOf(table, tool) : table.notes;
  // In a brief answer, the remedy for the marks stands on their line.
  const remedies = isBrief && hasMarks ? shown.filter(({ code }) => code === 'more-budget') : [];
  const before = [
    ...(hasMarks ? [[MOSTLY_NOISE, ...textsOf(remedies)].join(' ')] : []),
    ...(unbounded.length > 0
      ? [`- These columns follow from noised numbers and have no interval: ${unbounded.join(', ')}.`]
      : []),
  ];
  const own = shown
    .filter((note) => !remedies.includes(note))
    .filter(({ code, text }) => ABOUT_ROWS.has(code) || isNew(bulleted(text)));
  const bounds = isBrief ? [] : boundLines(table.result);
  const after = [...bounds, ...(withClipped.includes(true) ? [CLIPPED_COLUMN] : [])].map(bulleted);
  const notes = [...before.filter(isNew), ...textsOf(own).map(bulleted), ...after.filter(isNew)];
  for (const note of notes) said.add(note);
  return [
    ...tableLines(
      columns.flatMap((column, i) => [
        ...textColumns(column, i, rows, trial),
        ...(withClipped[i] ? clippedColumns(i, rows) : []),
      ]),
    ),
    ...(rows.length === 0 ? ['(no rows)'] : []),
    ...(chart.length > 0 ? ['', ...chart] : []),
    ...(notes.length > 0 ? ['', ...notes] : []),
  ];
};

export const answerLines = (answer: PrintableAnswer, now: Date, style: TextStyle = {}): string[] => {
  const { isBrief, tool } = style;
  const { warnings, tables } = answer;
  const said = new Set<string>();
  const sections = [
    textsOf(isBrief ? briefNotes(warnings, { tool }) : warnings),
    ...tables.map((table) => [
      ...(tables.length > 1 ? [headingOf({ title: table.title, text: table.sql })] : []),
      ...linesOf(table, answer.trial, said, style),
    ]),
    isBrief ? closingLines(answer, clippingIn(tables), now, tool) : textsOf(taskNotes(answer, now)),
  ];
  return sections.filter((lines) => lines.length > 0).flatMap((lines, i) => (i === 0 ? lines : ['', ...lines]));
};

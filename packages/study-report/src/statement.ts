/** The answer to SQL, with the table and the charts that the console shows. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { textsOf } from '@scs/protocol/core';
import { answerCsv, unsampledNote, type PrintableAnswer } from '@scs/client/sql';
import {
  figureOf,
  kindsOf,
  NOISE_NOTE,
  headingOf,
  isNoised,
  keyWriter,
  numberWriter,
  answerView,
  titleOfColumns,
} from '@scs/console/figures';
import type { AnswerRow, AnswerTable } from '@scs/console/api';
import { TOO_FEW } from './cells.ts';
import type { Cell, Picture, Section, Table } from './section.ts';
import { drawn } from './svg.ts';

const MAX_ROWS = 200;
const METHOD =
  'Statistics in SQL were computed from noised sums, and the notes below each table say what its intervals cover.';

const cellWriter = (table: AnswerTable, index: number): ((row: AnswerRow) => Cell) => {
  const write = numberWriter(table, index);
  const writeKey = keyWriter(table, index);
  return ({ values, suppressed }) => {
    const value = values[index] ?? null;
    if (!isNoised(value)) return suppressed && table.columns[index]!.noised ? TOO_FEW : { text: writeKey(value) };
    return {
      text: `${write.value(value)} (${write.interval(value)})${value.mostlyNoise ? ' *' : ''}`,
      truth: 'truth' in value ? write.truth(value) : undefined,
    };
  };
};

/** `general` has the notes that apply to all tables of the answer. */
const tableNotes = (table: AnswerTable, general: readonly string[]): string[] => {
  const { rows } = table;
  const notes: string[] = [];
  if (rows.length > MAX_ROWS)
    notes.push(`These are the first ${MAX_ROWS} of ${rows.length} rows. The CSV file has all.`);
  notes.push('Brackets hold 95 % confidence intervals.', ...general);
  const hasAsterisk = rows.some(({ values }) => values.some((value) => isNoised(value) && value.mostlyNoise));
  if (hasAsterisk) notes.push(NOISE_NOTE);
  return [...notes, ...table.notes];
};

/** A first column without noise labels the rows. Otherwise they are numbered. */
const tableOf = (table: AnswerTable, general: readonly string[]): Table => {
  const { columns, rows } = table;
  const writers = columns.map((_, i) => cellWriter(table, i));
  const hasKey = columns[0]?.noised === false;
  const headings = columns.map(headingOf);
  return {
    caption: titleOfColumns(columns),
    headings: hasKey ? headings : ['Row', ...headings],
    rows: rows.slice(0, MAX_ROWS).map((row, i) => {
      const cells = writers.map((write) => write(row));
      return hasKey ? { label: cells[0]!.text, cells: cells.slice(1) } : { label: String(i + 1), cells };
    }),
    notes: tableNotes(table, general),
  };
};

const chartsOf = (table: AnswerTable, general: readonly string[]): Picture[] =>
  table.columns.flatMap((column, i) => {
    const [kind] = kindsOf(table, i);
    if (!kind) return [];
    const figure = figureOf(table, i, kind);
    const caption = titleOfColumns(table.columns.filter((one) => one === column || !one.noised));
    return [{ caption, svg: drawn(figure), notes: [...figure.notes, ...general, ...table.notes] }];
  });

export const statementSection = (answer: PrintableAnswer, catalogue: Catalogue, now: Date): Section => {
  const general = textsOf(unsampledNote(answer));
  const { tables } = answerView(answer, catalogue, now, 'study');
  return {
    exhibits: tables.flatMap((table) => [...chartsOf(table, general), tableOf(table, general)]),
    methods: [METHOD],
    csv: answerCsv(answer),
  };
};

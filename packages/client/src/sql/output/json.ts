/** An answer as plain objects. In JSON, the open end of an interval is null. */
import { formatEpsilon, textsOf, type Note } from '@scs/protocol/core';
import type { ResultColumn, ResultValue } from '@scs/statistics/answer';
import type { AnsweringTask, CodedNote, PlainAnswer, Row, Statement } from '../../api/answer.ts';
import { boundPhrase } from './bounds.ts';
import { ageSeconds, taskNotes } from './notes.ts';
import type { PrintableAnswer, PrintableTable, PrintableTask } from './printable-answer.ts';
import { clippedFigures, distinctNames, figuresOf, isMarked, mayBeBiased, plainText, typeName } from './values.ts';

const rawOf = ({ raw, interval }: ResultValue) => (raw === undefined ? {} : { raw: figuresOf(raw, interval!).value });

const valueJson = (column: ResultColumn, shown: ResultValue, hidesNoise: boolean): Row[string] => {
  // JSON writes NaN as null.
  const unlessNoise = (number: number, of: ResultValue): number => (hidesNoise && isMarked(of) ? NaN : number);
  const { text, interval } = shown;
  if (text === null) return null;
  if (interval) {
    const { value, low, high } = figuresOf(text, interval);
    const unbiased = interval.unbiased && figuresOf(text, interval.unbiased);
    const clipped = clippedFigures(shown);
    return {
      value: unlessNoise(value, shown),
      low,
      high,
      ...rawOf(shown),
      ...(isMarked(shown) && { mostlyNoise: true }),
      ...(shown.isFaint && { faint: true }),
      ...(mayBeBiased(column, shown) && { noiseOnly: true }),
      ...(unbiased && { unbiased: { low: unbiased.low, high: unbiased.high } }),
      ...(clipped && {
        clipped: {
          value: unlessNoise(clipped.value, shown.clipped!),
          low: clipped.low,
          high: clipped.high,
          ...rawOf(shown.clipped!),
        },
      }),
      ...shown.trial,
    };
  }
  const type = typeName(column);
  return type === 'number' ? Number(text) : type === 'boolean' ? text === 't' : plainText(column, text);
};

const statementJson = (table: PrintableTable, hidesNoise: boolean): Statement => {
  const { title, sql, result, bounds, tasks, notes, intervalsCover = 'noise' } = table;
  const { columns, rows, cells, suppressed, scaledDown, clipped } = result;
  const names = distinctNames(columns);
  return {
    title,
    sql,
    columns: columns.map((column, i) => ({
      name: names[i]!,
      type: typeName(column),
      unit: column.unit,
      noised: column.noised,
      ...(column.bounds && { bound: boundPhrase(column) }),
    })),
    rows: rows.map((row) =>
      Object.fromEntries(row.map((value, i) => [names[i]!, valueJson(columns[i]!, value, hidesNoise)])),
    ),
    intervalsCover,
    cells,
    suppressed,
    scaledDown: scaledDown ? { value: scaledDown.value, ...scaledDown.interval } : null,
    ...(clipped && { clipped: { value: clipped.value, ...clipped.interval } }),
    ...(result.ranking?.uncertainRows && { uncertainRows: result.ranking.uncertainRows }),
    addedBack: (result.scaling?.addedBack ?? []).map(({ sum, share, people }) => ({
      sum,
      share: Number(share.toFixed(3)),
      people: Math.round(people),
    })),
    bounds,
    tasks: tasks.map(({ task }) => task),
    notes: textsOf(notes),
  };
};

const taskJson = (printable: PrintableTask, now: Date): AnsweringTask => {
  const { task, purpose, stored, epsilon, vaults, chosen, join, capped, coverage, privacyLoss, price } = printable;
  return {
    name: task,
    purpose,
    stored,
    ageSeconds: ageSeconds(printable, now),
    epsilon: formatEpsilon(epsilon),
    vaults,
    chosen,
    ...(join?.vaults && { join: { identifier: join.identifier, vaults: join.vaults } }),
    ...(capped && { capped: { value: capped.value, ...capped.interval } }),
    coverage,
    privacyLoss,
    price,
    provisional: printable.provisional ?? false,
    ...(printable.profile && { profile: printable.profile }),
  };
};

export const answerOf = ({ warnings, tables, tasks, hidesNoise = false }: PrintableAnswer, now: Date): PlainAnswer => ({
  warnings: textsOf(warnings),
  statements: tables.map((table) => statementJson(table, hidesNoise)),
  tasks: tasks.map((task) => taskJson(task, now)),
});

/** The fields of a note that JSON has. */
export const plainNote = ({ code, severity, about, text }: Note): Note => ({ code, severity, about, text });

export const allNotesOf = (answer: PrintableAnswer, now: Date): CodedNote[] => [
  ...[...(answer.fileNotes ?? []), ...answer.warnings].map(plainNote),
  ...answer.tables.flatMap(({ notes }, statement) => notes.map((note) => ({ ...plainNote(note), statement }))),
  ...taskNotes(answer, now),
];

export const answerJson = (answer: PrintableAnswer, now: Date): object => {
  const { files, trial, hidesNoise } = answer;
  const fields = files ? (JSON.parse(files.json(hidesNoise)) as object) : { trial, ...answerOf(answer, now) };
  return { ...fields, allNotes: allNotesOf(answer, now) };
};

/** Prints an answer with the truth beside each number, and cents as dollars. */
import type { CodedNote } from '@scs/client/internal/api/answer.ts';
import { briefNotes } from '@scs/client/internal/sql/output/brief-notes.ts';
import { clippingSentences } from '@scs/client/internal/sql/output/closing-line.ts';
import { tableLines, type TextColumn } from '@scs/client/internal/sql/output/text.ts';
import { figuresOf } from '@scs/client/internal/sql/output/values.ts';
import { textsOf, type Note } from '@scs/protocol/core';
import { formatNumber } from '@scs/statistics/internal/numbers/number-text.ts';
import { cellName, type ComparedNumber, type SqlAnswer } from './truth.ts';

type Statement = SqlAnswer & { readonly addedBack: readonly { readonly share: number }[] };
/** The parts of `kubectl symphony sql -o json` that the demo shows. */
export interface PrintedAnswer {
  readonly warnings: readonly string[];
  readonly statements: readonly Statement[];
  readonly allNotes: readonly (Note & CodedNote)[];
}

const holdsTruth = ({ low, high, truth = 0 }: ComparedNumber): boolean =>
  (low ?? -Infinity) <= truth && truth <= (high ?? Infinity);

/** The table's four cells for one noised number. */
interface NumberCells {
  readonly value: string;
  readonly interval: string;
  readonly truth: string;
  /** This marks a confidence interval that misses the truth. */
  readonly miss: string;
}
const SUPPRESSED: NumberCells = { value: 'suppressed', interval: '', truth: '', miss: '' };
const CENTS_PER_DOLLAR = 100;

const formatDollars = (dollars: number, showsCents: boolean): string => {
  const sign = dollars < 0 ? '-' : '';
  return `${sign}$${formatNumber(Math.abs(dollars), showsCents ? 2 : 0)}`;
};

const numberCells = (number: ComparedNumber, isMoney: boolean): NumberCells => {
  const scale = isMoney ? CENTS_PER_DOLLAR : 1;
  const { value, low, high, decimals } = figuresOf(String(number.value / scale), {
    low: (number.low ?? -Infinity) / scale,
    high: (number.high ?? Infinity) / scale,
  });
  const format = (figure: number | undefined): string => {
    if (figure === undefined || !Number.isFinite(figure)) return 'none';
    return isMoney ? formatDollars(figure, decimals > 0) : formatNumber(figure, decimals);
  };
  const caveat = `${number.noiseOnly ? ' unless biased' : ''}${number.faint ? ', faint' : ''}`;
  return {
    value: format(value),
    interval: `${format(low)} to ${format(high)}${caveat}`,
    truth: format(number.truth === undefined ? undefined : number.truth / scale),
    miss: holdsTruth(number) ? '' : 'missed',
  };
};

type Column = Statement['columns'][number];

/** A key, such as the month, is exact and takes one column of the table. */
const keyColumn = ({ name }: Column, rows: Statement['rows']): TextColumn => {
  const keys = rows.map((row) => cellName([row[name]]));
  return { cells: [name, ...keys] };
};

/** A noised number takes four columns. A row's name is made of its keys. */
const noisedColumns = (
  { name, unit }: Column,
  rowNames: readonly string[],
  numbers: readonly ComparedNumber[],
): TextColumn[] => {
  const isMoney = unit === 'cents';
  const rows = rowNames.map((rowName) => {
    const number = numbers.find((candidate) => candidate.cell === rowName && candidate.column === name);
    return number ? numberCells(number, isMoney) : SUPPRESSED;
  });
  const columnOf = (field: keyof NumberCells, heading: string): TextColumn => ({
    cells: [heading, ...rows.map((row) => row[field])],
    alignRight: true,
  });
  return [
    columnOf('value', isMoney ? name.replace('cents', 'dollars') : name),
    columnOf('interval', '95 % interval'),
    columnOf('truth', 'truth'),
    columnOf('miss', ''),
  ];
};

const textColumnsOf = ({ columns, rows }: Statement, numbers: readonly ComparedNumber[]): TextColumn[] => {
  const keys = columns.filter(({ noised }) => !noised);
  const rowNames = rows.map((row) => cellName(keys.map(({ name }) => row[name])));
  return columns.flatMap((column) =>
    column.noised ? noisedColumns(column, rowNames, numbers) : [keyColumn(column, rows)],
  );
};

const HIGH_UPPER_ENDS =
  "The upper ends are so high because this run's noise could hide a few households that add far more than the rest.";

/** Without its reason, an interval that reaches to many times its estimate looks like a bug. */
const upperEndSentences = (notes: readonly Note[], numbers: readonly ComparedNumber[]): string[] => {
  const mayHideOutliers = notes.some(({ code }) => code === 'hidden-outliers');
  const farReaching = numbers.filter(({ value, high }) => high !== null && high > 2 * value);
  return mayHideOutliers && farReaching.length > numbers.length / 2 ? [HIGH_UPPER_ENDS] : [];
};

const tableOf = (statement: Statement, notes: readonly Note[], numbers: readonly ComparedNumber[]): string => {
  const { title, columns, addedBack } = statement;
  const lines = tableLines(textColumnsOf(statement, numbers));
  const bounded = columns.filter(({ bound }) => bound).map(({ name }) => name);
  const footnotes = [
    ...textsOf(briefNotes(notes)),
    ...clippingSentences({ columns: bounded, addedBack, notes }),
    ...upperEndSentences(notes, numbers),
  ];
  return [`-- ${title}`, ...lines, ...footnotes.map((note) => `- ${note}`)].join('\n');
};

const CLIPPING =
  'Clipping caps what one household adds, so less noise hides it. "Added back" estimates what was cut off.';

const summaryOf = (statements: readonly Statement[], numbers: readonly ComparedNumber[]): string => {
  const hits = numbers.filter(holdsTruth).length;
  const coverage = `${hits} of ${numbers.length} confidence intervals hold the truth. About one in twenty should miss it.`;
  const isClipped = statements.some(({ addedBack }) => addedBack.length > 0);
  return isClipped ? `${coverage}\n${CLIPPING}` : coverage;
};

/** `compared` has the numbers of each statement. */
export const answerText = (answer: PrintedAnswer, compared: readonly (readonly ComparedNumber[])[]): string => {
  const summary = summaryOf(answer.statements, compared.flat());
  const tables = answer.statements.map((statement, index) => {
    const notes = answer.allNotes.filter((note) => note.statement === index);
    return tableOf(statement, notes, compared[index]!);
  });
  return [...answer.warnings, ...tables, summary].join('\n\n');
};

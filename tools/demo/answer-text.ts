/** Prints an answer with the truth beside each number, and cents as dollars. */
import type { AnsweringTask, CodedNote } from '@scs/client/internal/api/answer.ts';
import { briefNotes } from '@scs/client/internal/sql/output/brief-notes.ts';
import { clippingSentences } from '@scs/client/internal/sql/output/closing-line.ts';
import { tableLines, type TextColumn } from '@scs/client/internal/sql/output/text.ts';
import { figuresOf } from '@scs/client/internal/sql/output/values.ts';
import { textsOf, type Note } from '@scs/protocol/core';
import { formatNumber } from '@scs/statistics/internal/numbers/number-text.ts';
import { cellName, type ComparedNumber, type SqlAnswer } from './truth.ts';

type Statement = SqlAnswer & { readonly addedBack: readonly { readonly share: number }[] };
type Task = Pick<AnsweringTask, 'name' | 'purpose' | 'vaults' | 'price' | 'privacyLoss' | 'provisional'>;
/** The parts of `kubectl symphony sql -o json` that the demo shows. */
export interface PrintedAnswer {
  readonly warnings: readonly string[];
  readonly statements: readonly Statement[];
  readonly tasks: readonly Task[];
  readonly allNotes: readonly (Note & CodedNote)[];
}

const holdsTruth = ({ low, high, truth = 0 }: ComparedNumber): boolean =>
  (low ?? -Infinity) <= truth && truth <= (high ?? Infinity);

/** Returns the texts of the answer, its interval, the truth, and the mark of a miss. */
const numberTexts = (number: ComparedNumber, isMoney: boolean): readonly string[] => {
  const scale = isMoney ? 100 : 1;
  const { value, low, high, decimals } = figuresOf(String(number.value / scale), {
    low: (number.low ?? -Infinity) / scale,
    high: (number.high ?? Infinity) / scale,
  });
  const format = (figure: number | undefined): string => {
    if (figure === undefined || !Number.isFinite(figure)) return 'none';
    if (!isMoney) return formatNumber(figure, decimals);
    return `${figure < 0 ? '-' : ''}$${formatNumber(Math.abs(figure), decimals > 0 ? 2 : 0)}`;
  };
  return [
    format(value),
    `${format(low)} to ${format(high)}${number.noiseOnly ? ' unless biased' : ''}`,
    format(number.truth === undefined ? undefined : number.truth / scale),
    holdsTruth(number) ? '' : 'missed',
  ];
};

/** A key takes one column of the table, and a noised number takes four. */
const textColumnsOf = ({ columns, rows }: Statement, numbers: readonly ComparedNumber[]): TextColumn[] => {
  const keys = columns.filter(({ noised }) => !noised);
  const rowNames = rows.map((row) => cellName(keys.map(({ name }) => row[name])));
  return columns.flatMap(({ name, noised, unit }): TextColumn[] => {
    if (!noised) return [{ cells: [name, ...rows.map((row) => cellName([row[name]]))] }];
    const isMoney = unit === 'cents';
    const headings = [isMoney ? name.replace('cents', 'dollars') : name, '95 % interval', 'truth', ''];
    const textsByRow = rowNames.map((rowName) => {
      const number = numbers.find(({ cell, column }) => cell === rowName && column === name);
      return number ? numberTexts(number, isMoney) : ['suppressed'];
    });
    return headings.map((heading, i) => ({
      cells: [heading, ...textsByRow.map((texts) => texts[i] ?? '')],
      alignRight: true,
    }));
  });
};

const tableOf = (statement: Statement, notes: readonly Note[], numbers: readonly ComparedNumber[]): string => {
  const { title, columns, addedBack } = statement;
  const lines = tableLines(textColumnsOf(statement, numbers));
  const bounded = columns.flatMap(({ name, bound }) => (bound ? name : []));
  const footnotes = [...textsOf(briefNotes(notes)), ...clippingSentences({ columns: bounded, addedBack, notes })];
  return [`-- ${title}`, ...lines, ...footnotes.map((note) => `- ${note}`)].join('\n');
};

const PURPOSES = {
  keys: 'Finding the keys',
  bounds: 'Finding the bounds',
  subquery: 'A subquery',
  answer: 'The answer',
} as const;

const costOf = ({ name, purpose, vaults, price, privacyLoss }: Task): string =>
  `${PURPOSES[purpose]} cost ${price} SYM, and at most epsilon ${privacyLoss?.epsilon} for a person in all ${vaults} Vaults (task/${name}).`;

/** `compared` has the numbers of each statement. */
export const answerText = (answer: PrintedAnswer, compared: readonly (readonly ComparedNumber[])[]): string => {
  const allNumbers = compared.flat();
  const summary = [
    `${allNumbers.filter(holdsTruth).length} of ${allNumbers.length} confidence intervals hold the truth. In the long run, 95 of 100 should.`,
    ...answer.tasks.map(costOf),
    ...(answer.tasks.some(({ provisional }) => provisional) ? ['The answer can still be challenged.'] : []),
  ];
  const notesOn = (index: number) => answer.allNotes.filter(({ statement }) => statement === index);
  const tables = answer.statements.map((statement, i) => tableOf(statement, notesOn(i), compared[i]!));
  return [...answer.warnings, ...tables, summary.join('\n')].join('\n\n');
};

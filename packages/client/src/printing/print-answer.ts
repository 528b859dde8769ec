/** Prints an answer in the format that `-o` names. */
import { answerCsv, csvTables } from '../sql/output/csv.ts';
import { answerJson } from '../sql/output/json.ts';
import { answerLines } from '../sql/output/text.ts';
import { taskNotes } from '../sql/output/notes.ts';
import type { PrintableAnswer } from '../sql/output/printable-answer.ts';
import { printJson, type Printer } from './printer.ts';
import { answerIn } from '../sql/output/tools.ts';

export const FORMATS = ['text', 'csv', 'json'] as const;

export const printAnswer = (printer: Printer, format: (typeof FORMATS)[number], given: PrintableAnswer): void => {
  const { out, err, now, onNotes, onTables, isBrief, tool, notesFor } = printer;
  const answer = notesFor ? answerIn(notesFor, given) : given;
  const notes = [...answer.warnings, ...answer.tables.flatMap((table) => table.notes), ...taskNotes(answer, now())];
  onNotes?.(notes);
  if (format === 'json') return printJson(printer, answerJson(answer, now()));
  if (format === 'text') return out(answerLines(answer, now(), { isBrief, tool }).join('\n'));
  // A sentence above the header would break the programs that read CSV.
  for (const { text } of notes) err(text);
  onTables?.(csvTables(answer));
  out(answerCsv(answer));
};

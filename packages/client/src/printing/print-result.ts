/** Writes the answer of any kind of Task in one format. */
import type { Note } from '@scs/protocol/core';
import { isPilot } from '@scs/protocol/governance';
import { UsageError } from '../errors.ts';
import { OF_PILOT, PROVISIONAL } from '../result/notes.ts';
import type { TaskProof } from '../result/proof.ts';
import { tryDecodeTaskRecord } from '../verify/task-record.ts';
import { FORMATS, printAnswer } from './print-answer.ts';
import { printFindings } from './print-findings.ts';
import { printFit, type FitFormat } from './print-fit.ts';
import { hasNoModel, showModel, type ScoringOptions } from './print-model.ts';
import type { Printer } from './printer.ts';
import { readResult, type ReadingOptions, type TaskAnswer } from './read-result.ts';

interface PrintingOptions extends ScoringOptions {
  readonly format: FitFormat;
}
export type ResultOptions = PrintingOptions & ReadingOptions;

export interface ResultFile {
  /** Text has no final newline. */
  readonly content: Buffer;
  /** All warnings and notes, whether or not the content has them. Texts may quote the answer. */
  readonly notes: readonly Note[];
  /** The CSV of each statement. Models and other formats have none. */
  readonly tables?: readonly string[] | undefined;
  /** The value whose text `content` is, in the format JSON. */
  readonly json?: object | undefined;
}

const tableFormat = (given: FitFormat, task?: TaskProof['task']): (typeof FORMATS)[number] => {
  const format = FORMATS.find((name) => name === given);
  if (format) return format;
  if (task && (task.spec.sql === undefined || task.spec.class !== 'query')) throw hasNoModel(task);
  throw new UsageError('The answer to SQL is a table. Use -o text, csv or json.');
};

const printTraining = (
  printer: Printer,
  { proof, result, notes = [] }: Extract<TaskAnswer, { kind: 'training' }>,
  options: PrintingOptions,
): void => {
  const { format } = options;
  if (format === 'csv') throw new UsageError('A model is no table. Use -o text, json, model or onnx.');
  for (const { text } of notes) printer.err(text);
  const record = tryDecodeTaskRecord(proof.bundle.task);
  if (record && isPilot(record)) {
    showModel(printer, format, proof, result, options, [...notes, OF_PILOT]);
    return printer.err(OF_PILOT.text);
  }
  const isProvisional = proof.task.status?.result?.provisional;
  showModel(printer, format, proof, result, options, isProvisional ? [...notes, PROVISIONAL] : notes);
  if (isProvisional && format === 'text') printer.out(PROVISIONAL.text);
};

const printTaskAnswer = (printer: Printer, answer: TaskAnswer, options: PrintingOptions): void => {
  const { format } = options;
  switch (answer.kind) {
    case 'table':
      return printAnswer(printer, tableFormat(format, answer.proof.task), answer.answer);
    case 'fit':
      return printFit(printer, format, answer.fit);
    case 'training':
      return printTraining(printer, answer, options);
    case 'findings':
      return printFindings(printer, tableFormat(format), answer);
  }
};

/** Throws ScsError, and UsageError if such a result lacks the format. */
export const printResult = async (printer: Printer, proof: TaskProof, options: ResultOptions): Promise<void> =>
  printTaskAnswer(printer, await readResult(proof, options), options);

/** Returns what `printResult` prints, and throws as it does. */
export const resultFileOf = (
  answer: TaskAnswer,
  options: PrintingOptions & Pick<Printer, 'notesFor'>,
  now: Date,
): ResultFile => {
  const parts: Uint8Array[] = [];
  const notes: Note[] = [];
  let tables: ResultFile['tables'];
  let json: ResultFile['json'];
  const printer: Printer = {
    out: (line) => parts.push(Buffer.from(parts.length > 0 ? `\n${line}` : line)),
    outBytes: (bytes) => parts.push(bytes),
    err: () => undefined,
    onNotes: (some) => notes.push(...some),
    onTables: (all) => (tables = all),
    onJson: (value) => (json = value),
    notesFor: options.notesFor,
    now: () => now,
  };
  printTaskAnswer(printer, answer, options);
  return { content: Buffer.concat(parts), notes, tables, json };
};

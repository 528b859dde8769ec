/**
 * Opens the result of any kind of Task, and writes it in one format. It does not verify the proof.
 */
import { semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import type { Note } from '@scs/protocol/core';
import { isPilot, type Genesis } from '@scs/protocol/governance';
import { UsageError } from '../errors.ts';
import { openJudged } from '../sql/wrong-answers.ts';
import { findCatalogueOf } from '../verify/bundle.ts';
import { tryDecodeTaskRecord } from '../verify/task-record.ts';
import type { TaskProof } from '../result/proof.ts';
import { fitOfProof } from '../fit/task-fit.ts';
import { queryAnswer } from '../spec-query/answer.ts';
import { OF_PILOT, PROVISIONAL } from '../result/notes.ts';
import { releaseOf } from '../sql/asking/cluster-runner.ts';
import { answerOfParts, type AnswerParts } from '../sql/parts-answer.ts';
import { printFit, type FitFormat } from './print-fit.ts';
import { showModel, type ScoringOptions } from './print-model.ts';
import { printAnswer } from './print-answer.ts';
import { printSqlResult } from './print-sql-result.ts';
import type { Printer } from './printer.ts';

export interface ResultOptions extends ScoringOptions {
  readonly format: FitFormat;
  /** The submitter's key folder. */
  readonly keys: string;
  /** Set if the Task is one of several that hold the answer. */
  readonly parts?: AnswerParts | undefined;
  /** It is called only if the genesis' catalogue is needed. */
  readonly findGenesis: () => Promise<Genesis | undefined>;
}

export interface ResultFile {
  /** Text has no final newline. */
  readonly content: Buffer;
  /** All warnings and notes, whether or not the content has them. Texts may quote the answer. */
  readonly notes: readonly Note[];
  /** The CSV of each statement. Models and other formats have none. */
  readonly tables?: readonly string[] | undefined;
}

/** A result carries its catalogue, unless it is the one in the genesis. */
const catalogueFor = async ({ bundle }: TaskProof, { findGenesis }: ResultOptions): Promise<Catalogue | undefined> => {
  if (bundle.catalogue && semanticVersion(bundle.catalogue) === tryDecodeTaskRecord(bundle.task)?.semanticVersion)
    return bundle.catalogue;
  return (await findGenesis())?.catalogue;
};

/** Throws ScsError, and UsageError if such a result lacks the format. */
export const printResult = async (printer: Printer, proof: TaskProof, options: ResultOptions): Promise<void> => {
  const { format, keys } = options;
  if (options.parts && format !== 'model' && format !== 'onnx')
    return printAnswer(printer, format, await answerOfParts(options.parts, keys, options.findGenesis));
  const record = tryDecodeTaskRecord(proof.bundle.task);
  const { task } = proof;
  const openedProof = await openJudged(proof, keys, () => findCatalogueOf(proof.bundle, options.findGenesis));
  const opened = openedProof.result;
  if (task.spec.fit) return printFit(printer, format, fitOfProof(proof, openedProof));
  if (task.spec.sql !== undefined && task.spec.class === 'query') {
    const release = releaseOf(task, openedProof);
    return printSqlResult(printer, format, proof, release, keys, () => catalogueFor(proof, options));
  }
  if (!task.spec.train && format !== 'model' && format !== 'onnx') {
    const catalogue = opened.measures && (await catalogueFor(proof, options));
    return printAnswer(printer, format, queryAnswer(task, record, opened, catalogue, openedProof.faultNotes));
  }
  if (format === 'csv') throw new UsageError('A model is no table. Use -o text, json, model or onnx.');
  if (record && isPilot(record)) {
    showModel(printer, format, proof, opened, options, [OF_PILOT]);
    return printer.err(OF_PILOT.text);
  }
  const isProvisional = task.status?.result?.provisional;
  showModel(printer, format, proof, opened, options, isProvisional ? [PROVISIONAL] : []);
  if (isProvisional && format === 'text') printer.out(PROVISIONAL.text);
};

/** Returns what `printResult` prints, and throws as it does. */
export const resultFileOf = async (
  proof: TaskProof,
  options: ResultOptions & Pick<Printer, 'notesFor'>,
  now: Date,
): Promise<ResultFile> => {
  const parts: Uint8Array[] = [];
  const notes: Note[] = [];
  let tables: ResultFile['tables'];
  const printer: Printer = {
    out: (line) => parts.push(Buffer.from(parts.length > 0 ? `\n${line}` : line)),
    outBytes: (bytes) => parts.push(bytes),
    err: () => undefined,
    onNotes: (some) => notes.push(...some),
    onTables: (all) => (tables = all),
    notesFor: options.notesFor,
    now: () => now,
  };
  await printResult(printer, proof, options);
  return { content: Buffer.concat(parts), notes, tables };
};

/** The work whose length a Task's SQL decides. Arguments and results can pass between threads. */
import { ignoring } from '@scs/client/core';
import { loadPostgres } from '@scs/client/postgres';
import { readResult, resultFileOf, type ReadingOptions } from '@scs/client/results';
import { statementResult, type DerivableAnswer, type PrintableStatement } from '@scs/client/sql';
import { dryRun } from '@scs/client/submit';
import type { TaskProof } from '@scs/client/tasks';
import type { Genesis } from '@scs/protocol/governance';

interface Printing extends Pick<ReadingOptions, 'parts' | 'addsTo' | 'keys'> {
  readonly proof: TaskProof;
  readonly genesis: Genesis;
  readonly askedAt: Date;
}

const print = async ({ proof, parts, addsTo, keys, genesis, askedAt }: Printing) => {
  const read = await readResult(proof, { parts, addsTo, keys, findGenesis: () => Promise.resolve(genesis) });
  // A program reads the Secret, and would take noise for a fact.
  const answer = read.kind === 'table' ? { ...read, answer: { ...read.answer, hidesNoise: true } } : read;
  const fileIn = async (format: 'json' | 'csv') => resultFileOf(answer, { format, notesFor: 'signer' }, askedAt);
  const { json, notes } = await fileIn('json');
  // Some models cannot be printed as a table. They throw a `Usage` error, and get no CSV file.
  const csv = await fileIn('csv').catch(ignoring('Usage'));
  return { json, notes, csv: csv?.content.toString(), tables: csv?.tables };
};

const postProcess = async (input: { statement: PrintableStatement; answers: readonly DerivableAnswer[] }) =>
  statementResult(input.statement, input.answers, await loadPostgres());

/** Each throws ScsError. */
export const computations = { dryRun, postProcess, print };
export type Computations = typeof computations;

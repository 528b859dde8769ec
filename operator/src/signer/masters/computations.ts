/** The work whose length a Task's SQL decides. Arguments and results can pass between threads. */
import { ignoring } from '@scs/client/core';
import { loadPostgres } from '@scs/client/postgres';
import { resultFileOf } from '@scs/client/results';
import { statementResult, type DerivableAnswer, type PrintableStatement } from '@scs/client/sql';
import { dryRun } from '@scs/client/submit';
import type { TaskProof } from '@scs/client/tasks';
import type { Genesis } from '@scs/protocol/governance';

interface Printing extends Pick<Parameters<typeof resultFileOf>[1], 'parts' | 'keys'> {
  readonly proof: TaskProof;
  readonly genesis: Genesis;
  readonly askedAt: Date;
}

const print = async ({ proof, parts, keys, genesis, askedAt }: Printing) => {
  const options = { parts, keys, findGenesis: () => Promise.resolve(genesis), notesFor: 'signer' as const };
  const json = await resultFileOf(proof, { ...options, format: 'json' }, askedAt);
  // Some models cannot be printed as a table. They throw a `Usage` error, and get no CSV file.
  const csv = await resultFileOf(proof, { ...options, format: 'csv' }, askedAt).catch(ignoring('Usage'));
  return { json: json.content.toString(), notes: json.notes, csv: csv?.content.toString(), tables: csv?.tables };
};

const postProcess = async (input: { statement: PrintableStatement; answers: readonly DerivableAnswer[] }) =>
  statementResult(input.statement, input.answers, await loadPostgres());

/** Each throws ScsError. */
export const computations = { dryRun, postProcess, print };
export type Computations = typeof computations;

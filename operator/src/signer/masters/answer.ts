/** Turns a verified result into the files of the Secret NAME-result. */
import { keysOf, ScsError } from '@scs/client/core';
import { exceedsLimit } from '@scs/client/postgres';
import type { TaskProof } from '@scs/client/tasks';
import { noteOf, type Note, type NoteCode } from '@scs/protocol/core';
import { errorCode } from '@scs/runtime';
import type { EventOccurrence } from '../../kube/events.ts';
import { rfc3339 } from '../../kube/conditions.ts';
import { identityOf } from '../../kube/kinds.ts';
import { Delay, type AppliedTask } from '../applied-task.ts';
import { answerName } from '../secret.ts';
import { computations } from './computations.ts';
import { commandFor, type GroupClient } from './group.ts';
import type { Step, Warning } from '../records.ts';

/** Kubernetes' limit for the values of one Secret together. */
const MAX_SECRET_BYTES = 1024 * 1024;

/** These forecasts are outdated once there is a result, which says itself what it lacks. */
const SETTLED_BY_RESULT: ReadonlySet<string> = new Set<NoteCode>([
  'approval-lacking',
  'bound-guessed',
  'budget-pace',
  'columns-unsupplied',
  'noise-expected',
  'rejection-expected',
  'rule-refuses',
  'suppression-expected',
  'too-few-people',
  'vaults-away',
  'vaults-lacking',
]);

export interface Answer {
  readonly files: Readonly<Record<string, string>>;
  readonly warnings: readonly Warning[];
}

export const warningsAmong = (notes: readonly Note[]): Warning[] =>
  notes.filter(({ severity }) => severity !== 'info').map(({ code, severity, text }) => ({ code, severity, text }));

/**
 * Builds an event with only the warnings' codes. Their text may quote the answer, and more people
 * can read events.
 */
export const warningsEvent = (task: AppliedTask, { warnings }: Answer): EventOccurrence => {
  const codes = new Set(warnings.map(({ code }) => code));
  return {
    regarding: identityOf(task),
    type: 'Warning',
    reason: 'AnswerHasWarnings',
    action: 'Ask',
    note: `${[...codes].join(', ')}. Read signer.warnings in result.json of Secret ${answerName(task.metadata.name)}.`,
  };
};

const fitsSecret = (files: Answer['files']): boolean =>
  Object.values(files).reduce((sum, text) => sum + Buffer.byteLength(text), 0) <= MAX_SECRET_BYTES;

const TABLES_OMITTED = noteOf(
  'tables-omitted',
  'The Secret has no room for a CSV file of each statement. Read result.csv, or ask each statement in its own Task.',
);

const printAnswer = async (
  { settings, genesis, threads }: GroupClient,
  step: Step,
  proofs: readonly TaskProof[],
): Promise<Answer> => {
  const proof = proofs.at(-1)!;
  const parts = step.parts && { proofs, coverage: step.parts };
  const addsTo = step.addsTo && proofs.slice(0, -1);
  // The files state their Tasks' age. With the present time, each reading would change the Secret.
  const input = { proof, parts, addsTo, keys: keysOf(settings), genesis, askedAt: new Date(step.signedAtMs) };
  const isReport = proof.task.spec.sql !== undefined && proof.task.spec.class === 'query';
  const printing = threads && isReport ? threads.run(step.signature, 'print', input) : computations.print(input);
  const { json, notes: resultNotes, csv, tables: csvTables } = await printing;
  const resultWarnings = warningsAmong(resultNotes);
  const planWarnings = step.warnings.filter(
    ({ code, text }) => !SETTLED_BY_RESULT.has(code) && !resultWarnings.some((one) => one.text.includes(text)),
  );
  const withTables = (tables: readonly string[], notes: readonly Note[]): Answer => {
    const warnings = [...planWarnings, ...resultWarnings, ...warningsAmong(notes)];
    const signer = { task: step.name, askedAt: rfc3339(step.signedAtMs), warnings };
    const files = {
      'result.json': `${JSON.stringify({ ...json, signer }, null, 2)}\n`,
      ...(csv !== undefined && { 'result.csv': `${csv}\n` }),
      ...Object.fromEntries(tables.map((table, index) => [`result-${index + 1}.csv`, `${table}\n`])),
    };
    return { warnings, files };
  };
  const whole = withTables(csv === undefined ? [] : (csvTables ?? [csv]), []);
  return fitsSecret(whole.files) ? whole : withTables([], [TABLES_OMITTED]);
};

/** Prints the verified results of a step and its parts as files that fit into a Secret. Throws ScsError. */
export const answerOf = async (group: GroupClient, step: Step, ...proofs: readonly TaskProof[]): Promise<Answer> => {
  const command = commandFor(group, 'result', step);
  const answer = await printAnswer(group, step, proofs).catch((error: unknown) => {
    if (error instanceof Delay) throw error;
    if (exceedsLimit(error))
      throw new ScsError(
        error.code,
        `${error.message} The result is paid for and kept: ${command} --keys FOLDER. kubectl symphony sql answers a corrected statement over the same aggregates for free.`,
      );
    // The error's own message may quote the answer, and more people can read a status.
    throw new ScsError(
      'AnswerUnprintable',
      `The result is verified, but gives no answer (${errorCode(error)}). To see why: ${command} --keys FOLDER`,
    );
  });
  checkSize(answer, command);
  return answer;
};

/** Throws ScsError. */
export const checkSize = ({ files }: Pick<Answer, 'files'>, command: string): void => {
  if (fitsSecret(files)) return;
  const format = 'result.csv' in files ? 'csv' : 'json';
  throw new ScsError(
    'AnswerTooLarge',
    `The answer is verified, but a Secret holds only 1 MiB. Get it from the masters' cluster, at no further cost: ${command} --keys FOLDER -o ${format}`,
  );
};

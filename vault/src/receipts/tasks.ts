/**
 * Submits parse tasks to the masters' log (rules T1, K1, K4). The
 * certified record holds the last batch's verdicts, and the next batch is built only after they are
 * stored. A crash or a lost reply therefore neither loses a task nor counts one twice.
 */
import { signStatement } from '@scs/protocol/core';
import { decodeRecord, MAX_COMMAND_BYTES } from '@scs/protocol/log';
import {
  ParseEvidence,
  ReaderEnclave,
  tasksOfBatch,
  type ParseBatchLimits,
  type ParseRecord,
  type ReaderTasks,
} from '@scs/protocol/task';
import { hasVerdicts, takeVerdicts } from '../store/receipts/verdicts.ts';
import { type Sql } from '../store/database/database.ts';
import type { StatementSender } from '../masters/statements.ts';
import type { VerifiedParse } from './reader-queue.ts';

export const DAY_MS = 86_400_000;
interface Origin {
  readonly subject: bigint;
  /** The ID of the task's document, or null if none was stored. */
  readonly id: bigint | null;
  readonly time: number;
  readonly byPerson: boolean;
}

/** A task that could earn a reward waits a day for somebody to claim it. */
export const saveParseTask = (
  sql: Sql,
  { bare, claimed, enclave }: VerifiedParse,
  { subject, id, time, byPerson }: Origin,
): Promise<void> => {
  const due = claimed && id !== null ? time + DAY_MS : 0;
  const evidence = [enclave, bare, claimed].map((part) => (part ? JSON.stringify(part) : null));
  // The columns from `account` on are filled later.
  const undecided = Array<null>(9).fill(null);
  return sql.append('parse_tasks', [
    [bare.task, subject, id, BigInt(time), byPerson, BigInt(due), ...evidence, ...undecided],
  ]);
};

/** Stores the verdicts of the last decided batch. Throws MastersUnavailable and StoreError. */
export const saveVerdicts = async ({ store, masters }: StatementSender): Promise<ParseRecord | undefined> => {
  const leaf = await masters.getLeaf(`parse/${store.vault}`, { timeoutMs: 10_000 });
  if (!leaf) return undefined;
  const record = decodeRecord('parse', leaf.value);
  const entry = { epoch: record.epoch, height: record.height, verdicts: [...record.last] };
  if (await store.database.readOne((sql) => hasVerdicts(sql, entry))) return record;
  await store.write('verdicts', (sql) => takeVerdicts(sql, entry));
  return record;
};

/**
 * Selects the oldest tasks that were due at a time. A task has `bare` evidence, and also `claimed`
 * evidence if it can earn a reward. The latter is sent once an account claims it.
 */
const dueTasksSql = ({ tasks, readers }: ParseBatchLimits): string =>
  `WITH ready AS (FROM parse_tasks WHERE verdict IS NULL AND greatest(due, time) <= $dueAt::BIGINT)
     SELECT enclave, if(account IS NULL, bare, coalesce(claimed, bare)) AS evidence,
         (SELECT count(*) FROM ready) AS waiting
       FROM ready WHERE enclave IN (SELECT enclave FROM ready GROUP BY 1 ORDER BY min(time) LIMIT ${readers})
       ORDER BY time LIMIT ${tasks}`;

/** Leaves room for a command's other fields, and for the punctuation between its parts. */
const MAX_EVIDENCE_BYTES = MAX_COMMAND_BYTES - 16 * 1024;

/** Groups as many rows as one command can carry. A key is the stored text of an enclave. */
const byReader = (rows: readonly Readonly<Record<string, unknown>>[]): Map<string, ReaderTasks> => {
  const readers = new Map<string, ReaderTasks>();
  let bytes = 0;
  for (const row of rows) {
    const enclave = String(row['enclave']);
    const evidence = String(row['evidence']);
    bytes += evidence.length + (readers.has(enclave) ? 0 : enclave.length);
    if (bytes > MAX_EVIDENCE_BYTES) break;
    const reader = readers.get(enclave) ?? { enclave: ReaderEnclave.parse(JSON.parse(enclave)), tasks: [] };
    reader.tasks.push(ParseEvidence.parse(JSON.parse(evidence)));
    readers.set(enclave, reader);
  }
  return readers;
};

/** `left` counts the due tasks that did not fit. `code` is the masters' reason to refuse. */
type BatchOutcome = { readonly ok: true; readonly left: number } | { readonly ok: false; readonly code: string };

/** Sends one batch of the tasks that were due at a time. Returns undefined if there are none. */
export const sendBatch = async (
  sender: StatementSender,
  number: number,
  limits: ParseBatchLimits,
  dueAt: number,
): Promise<BatchOutcome | undefined> => {
  const { store, masters, genesisDigest } = sender;
  const rows = await store.database.read((sql) => sql.rows(dueTasksSql(limits), { dueAt }));
  const [first, ...otherReaders] = byReader(rows).values();
  if (!first) return undefined;

  const statement = { vault: store.vault, number, ...first, ...(otherReaders.length > 0 && { otherReaders }) };
  const signature = signStatement(store.keys.signSeed, 'parse.batch', genesisDigest, statement);
  const reply = await masters.submit({ type: 'parse.batch', statement, signature });
  if (reply.ok) return { ok: true, left: Number(rows[0]!['waiting']) - tasksOfBatch(statement).length };
  if (reply.code !== 'AttestationInvalid') return reply;
  // A later policy has withdrawn an enclave. Its tasks must not block the others.
  if (otherReaders.length > 0) return sendBatch(sender, number, { ...limits, readers: 1 }, dueAt);
  const enclave = String(rows[0]!['enclave']);
  await store.database.write((sql) =>
    sql.run("UPDATE parse_tasks SET verdict = 'Rejected', enclave = NULL WHERE enclave = $enclave", { enclave }),
  );
  return reply;
};

/**
 * Submits parse tasks to the masters' log (rules T1, K1, K4). The
 * certified record holds the last batch's verdicts, and the next batch is built only after they are
 * stored. A crash or a lost reply therefore neither loses a task nor counts one twice.
 */
import { signStatement } from '@scs/protocol/core';
import { decodeRecord } from '@scs/protocol/log';
import { MAX_PARSE_BATCH_TASKS, ParseEvidence, ReaderEnclave, type ParseRecord } from '@scs/protocol/task';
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
  // The columns account, verdict, epoch, height, score, earned and over_limit are filled later.
  const undecided = [null, null, null, null, null, null, null];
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
 * Selects the oldest due task, and the next ones of its enclave. A task has `bare` evidence, and
 * also `claimed` evidence if it can earn a reward. The latter is sent once an account claims it.
 */
const dueTasksSql = (limit: number): string =>
  `WITH ready AS (FROM parse_tasks WHERE verdict IS NULL AND due <= $now::BIGINT)
       SELECT enclave, if(account IS NULL, bare, coalesce(claimed, bare)) AS evidence FROM ready
         WHERE enclave = (SELECT arg_min(enclave, time) FROM ready) ORDER BY time LIMIT ${limit}`;

/**
 * Sends up to `room` due tasks, all from one enclave. Returns `Sent`, `Idle` or the masters'
 * rejection code.
 */
export const sendBatch = async (
  { store, masters, genesisDigest }: StatementSender,
  number: number,
  room: number,
  now: number,
): Promise<string> => {
  const limit = Math.max(0, Math.min(room, MAX_PARSE_BATCH_TASKS));
  const rows = await store.database.read((sql) => sql.rows(dueTasksSql(limit), { now }));
  if (!rows[0]) return 'Idle';

  const enclave = String(rows[0]['enclave']);
  const tasks = rows.map(({ evidence }) => ParseEvidence.parse(JSON.parse(String(evidence))));
  const statement = { vault: store.vault, number, enclave: ReaderEnclave.parse(JSON.parse(enclave)), tasks };
  const signature = signStatement(store.keys.signSeed, 'parse.batch', genesisDigest, statement);
  const reply = await masters.submit({ type: 'parse.batch', statement, signature });
  if (reply.ok) return 'Sent';
  // A later policy has withdrawn that enclave. Its tasks must not block the others.
  if (reply.code === 'AttestationInvalid')
    await store.database.write((sql) =>
      sql.run("UPDATE parse_tasks SET verdict = 'Rejected', enclave = NULL WHERE enclave = $enclave", { enclave }),
    );
  return reply.code;
};

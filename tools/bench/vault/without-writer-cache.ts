/**
 * Measures the statements that each reservation of privacy budget would need if the Vault's writer kept nothing in
 * memory (docs/design/storage.md, "One file and one writer"). Each figure is labelled with the file that avoids its
 * cost.
 */
import { accessRow } from '@scs/vault/internal/store/subjects/access-log.ts';
import { entryAfter } from '@scs/vault/internal/journal/chain.ts';
import { journalRow } from '@scs/vault/internal/store/journaling/table.ts';
import { AppendBuffer } from '@scs/vault/internal/store/database/append-buffer.ts';
import { addStep } from '@scs/vault/internal/store/budget/cohorts.ts';
import { quotaUseRow } from '@scs/vault/internal/store/budget/quota-uses.ts';
import { reservationOfTask, reservationRow } from '@scs/vault/internal/store/budget/reservations.ts';
import type { Sql } from '@scs/ingest/staging';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { bestOf } from './measure.ts';

type Reservation = Parameters<typeof reservationRow>[0];
type JournalEntry = ReturnType<typeof entryAfter>;

const ENDED_RESERVATIONS = 100_000;
/** No reservation has this task or nonce, though it looks like their MD5 digests. */
const UNUSED_ID = '8'.repeat(32);

const findSubjectsWithBudget = (sql: Sql, { usage }: Reservation): Promise<unknown> =>
  sql.numbers('SELECT id::UINTEGER FROM ledger WHERE usage = $usage AND reserved + spent < 1000000', { usage });

/** Writes the rows of a copy of `original` for another task, and flushes them at once. */
const appendReservation = (sql: Sql, original: Reservation, task: string, entry: JournalEntry): Promise<unknown> => {
  const { id, submitter, usage, domain } = original;
  const copy = { ...original, task, time: 0 };
  const buffer = new AppendBuffer(sql);
  buffer.add('reservations', reservationRow(copy));
  buffer.add('quota_uses', quotaUseRow(copy));
  buffer.add('access', accessRow({ time: 0, what: 'reserved', task, by: submitter }));
  buffer.add('journal', journalRow(entry, 'reserve'));
  addStep(buffer, { cohort: id, step: id, usage, domain });
  return buffer.flush();
};

/** Fills the table with ended copies of the reservation of `task`. */
const insertEndedReservations = (sql: Sql, task: string): Promise<unknown> =>
  sql.run(
    `INSERT INTO reservations SELECT r.* REPLACE (md5(i::VARCHAR) AS task, md5(i::VARCHAR) AS nonce, true AS ended)
         FROM reservations r, range(${ENDED_RESERVATIONS}) t(i) WHERE r.task = $task`,
    { task },
  );

const lookForDuplicates = async (sql: Sql, { submitter }: Reservation): Promise<void> => {
  await reservationOfTask(sql, UNUSED_ID);
  await sql.rows('SELECT 1 FROM reservations WHERE submitter = $submitter AND nonce = $nonce', {
    submitter,
    nonce: UNUSED_ID,
  });
};

/**
 * Returns each statement's lowest CPU time, in milliseconds. The store must hold a reservation for
 * `task`. It is filled with made-up rows, and is of no use afterwards.
 */
export const withoutWriterCache = async (
  store: VaultStore,
  task: string,
  runs: number,
): Promise<Readonly<Record<string, number>>> => {
  const reservation = (await store.reservation(task))!;
  const entry = entryAfter(await store.journal(), 'reserve', { task });
  const measureMs = (work: (sql: Sql) => Promise<unknown>): Promise<number> =>
    store.database.write(async (sql) => (await bestOf(runs, () => work(sql))).processorMs);

  await store.cleanUp();
  const budgetMs = await measureMs((sql) => findSubjectsWithBudget(sql, reservation));

  let appended = 0;
  const appendMs = await measureMs((sql) => appendReservation(sql, reservation, `appended ${appended++}`, entry));

  await store.database.write((sql) => insertEndedReservations(sql, task));
  const duplicatesMs = await measureMs((sql) => lookForDuplicates(sql, reservation));

  const endedCount = ENDED_RESERVATIONS.toLocaleString('en-US');
  return {
    'writer-cache.ts: ask the ledger which of 100 subjects have budget': budgetMs,
    [`bloom-filter.ts: look for task and nonce among ${endedCount} that have ended`]: duplicatesMs,
    'append-buffer.ts: append its rows to five tables alone': appendMs,
  };
};

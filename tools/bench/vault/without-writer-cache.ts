/**
 * The statements that each reservation would need if the Vault's writer kept nothing in memory (ADR
 * 0006).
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

const ENDED = 100_000;

/**
 * Milliseconds of CPU time for each statement, at best. `task` is reserved in the store,
 * which is of no use afterwards.
 */
export const withoutWriterCache = async (
  store: VaultStore,
  task: string,
  runs: number,
): Promise<Readonly<Record<string, number>>> => {
  const reservation = (await store.reservation(task))!;
  const { id, submitter, usage, domain } = reservation;
  const entry = entryAfter(await store.journal(), 'reserve', { task });
  const ms = (work: (sql: Sql) => Promise<unknown>): Promise<number> =>
    store.database.write(async (sql) => (await bestOf(runs, () => work(sql))).processorMs);

  await store.cleanUp();
  const budget = await ms((sql) =>
    sql.numbers('SELECT id::UINTEGER FROM ledger WHERE usage = $usage AND reserved + spent < 1000000', { usage }),
  );
  let appended = 0;
  const rows = await ms((sql) => {
    const next = { ...reservation, task: `appended ${appended++}`, time: 0 };
    const out = new AppendBuffer(sql);
    out.add('reservations', reservationRow(next));
    out.add('quota_uses', quotaUseRow(next));
    out.add('access', accessRow({ time: 0, what: 'reserved', task: next.task, by: submitter }));
    out.add('journal', journalRow(entry, 'reserve'));
    addStep(out, { cohort: id, step: id, usage, domain });
    return out.flush();
  });
  await store.database.write((sql) =>
    sql.run(
      `INSERT INTO reservations SELECT r.* REPLACE (md5(i::VARCHAR) AS task, md5(i::VARCHAR) AS nonce, true AS ended)
         FROM reservations r, range(${ENDED}) t(i) WHERE r.task = $task`,
      { task },
    ),
  );
  const nonce = '8'.repeat(32);
  const past = await ms(async (sql) => {
    await reservationOfTask(sql, nonce);
    await sql.rows('SELECT 1 FROM reservations WHERE submitter = $submitter AND nonce = $nonce', { submitter, nonce });
  });
  return {
    'writer-cache.ts: ask the ledger which of 100 subjects have budget': budget,
    [`bloom-filter.ts: look for task and nonce among ${ENDED.toLocaleString('en-US')} that have ended`]: past,
    'outbox.ts: append its rows to five tables alone': rows,
  };
};

/**
 * A producer's dividends follow from how many of its subjects a task charged (K6). This number must
 * not depend on whether another producer knows one of them too.
 */
import { quoteLiteral } from '@scs/protocol/core';
import { importRecords } from '@scs/vault/internal/import/import.ts';
import { allContributions } from '@scs/vault/testing/contributions.ts';
import { saveTaskShare } from '@scs/vault/internal/store/dividends/tables.ts';
import { type Database } from '@scs/vault/internal/store/database/database.ts';
import { recordsTable } from '@scs/vault/internal/store/database/schema.ts';
import { aFolder, DOMAIN, openStore, parquetOf } from '@scs/vault/testing/a-store.ts';
import { ANN } from '@scs/executor/testing/people.ts';

const [OTHER, OWN] = ['11', '22'].map((digits) => `0x${digits.repeat(32)}`) as [string, string];
type Counted = (database: Database) => Promise<readonly { readonly account: string; readonly charged: bigint }[]>;

/** A faulty count, in which each person counts for only one producer. */
export const countedOnce: Counted = async (database) => {
  const rows = await database.read((sql) =>
    sql.rows(
      `SELECT p.address AS account, count(*)::BIGINT AS charged
       FROM (SELECT s.id, min(r.producer) AS producer FROM reservations t JOIN reservation_subjects s ON s.reservation = t.id
               JOIN ${recordsTable(DOMAIN)} r ON r.subject = s.id GROUP BY s.id) c
       JOIN producers p ON p.id = c.producer GROUP BY p.address`,
    ),
  );
  return rows.map((row) => ({ account: String(row['account']), charged: row['charged'] as bigint }));
};

/**
 * Returns the count of a producer that imported records of Ann. If `known`, another one did so
 * first.
 */
export const countedOf = async (known: boolean, counted: Counted = allContributions): Promise<bigint> => {
  await using cleanup = new AsyncDisposableStack();
  const { folder, remove } = await aFolder();
  cleanup.defer(remove);
  const store = await openStore(folder);
  cleanup.defer(() => store.close());
  for (const producer of known ? [OTHER, OWN] : [OWN]) {
    const record = `SELECT '${ANN}' AS subject, DATE '2017-03-01' AS "purchase.day", 'COFFEE' AS "purchase.commodity",
      '19-24' AS "household.age", ${quoteLiteral(producer)} AS producer`;
    await importRecords(store, DOMAIN, { path: await parquetOf(store, record), format: 'parquet' }, () => undefined);
  }
  await store.consent({ subject: ANN, usage: 'marketing', state: 'granted', time: Date.now() });
  await store.reserve({
    task: 't1',
    submitter: 'x',
    nonce: 't1',
    domain: DOMAIN,
    usage: 'marketing',
    ask: 10n,
    limit: 100n,
  });
  await store.commit('t1', 10n, 1n);
  await store.database.write((sql) => saveTaskShare(sql, { task: 't1', epoch: 0, share: 1n }));
  const charged = await counted(store.database);
  return charged.find(({ account }) => account === OWN)?.charged ?? 0n;
};

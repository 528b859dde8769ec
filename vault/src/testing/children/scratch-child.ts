/**
 * For tests: a Vault whose scratch, a file system of its own, is too small for its records. Prints
 * how many ranges and records its snapshot has.
 */
import { importConsents, importRecords } from '../../import/import.ts';
import { aFolder, DOMAIN, openStore, parquetOf, PRODUCER } from '../a-store.ts';

const { folder, remove } = await aFolder();
const store = await openStore(folder, { scratch: process.argv[2]! });
const load = async (select: string) =>
  ({ path: await parquetOf(store, `${select} FROM range(50000) t(i)`), format: 'parquet' }) as const;
const records = await load(
  `SELECT 's' || i AS subject, DATE '2017-03-01' AS "purchase.day", sha256('c' || i) AS "purchase.commodity", 'x' AS "household.age", '${PRODUCER}' AS producer`,
);
const consents = await load(
  `SELECT 's' || i AS subject, 'marketing' AS usage, 'granted' AS state, TIMESTAMPTZ '2024-01-01T00:00:00Z' AS time`,
);
await importRecords(store, DOMAIN, records, () => undefined);
await importConsents(store, consents, Date.now(), () => undefined);
await store.reserve({
  task: 't',
  submitter: 'x',
  nonce: 't',
  domain: DOMAIN,
  usage: 'marketing',
  ask: 10n,
  limit: 100n,
});
const { ranges } = await store.snapshot((await store.reservation('t'))!.snapshot);
console.log(
  JSON.stringify({ ranges: ranges.length, rows: ranges.reduce((sum, { segments }) => sum + segments[0]!.rows, 0) }),
);
await store.close();
await remove();

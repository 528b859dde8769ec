/**
 * Measures a night's delivery into a large Vault and into an empty one, in its own process.
 * `node night.ts <records> <rows>` prints JSON.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Mapping } from '@scs/protocol/resources';
import { importRecords } from '@scs/vault/internal/import/import.ts';
import { keyHashSql, shortHashSql } from '@scs/vault/internal/store/imports/record-keys.ts';
import { insertRecords } from '@scs/vault/internal/store/records.ts';
import { nameCodeSql } from '@scs/vault/internal/store/subjects/spellings.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { openStore, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { BareDuckDb, DOMAIN, MEMORY_MIB } from './data.ts';
import { bestOf, type Timing } from './measure.ts';

export interface NightTiming {
  readonly what: string;
  readonly large: Timing;
  readonly empty: Timing;
}
const [records = 0, rows = 0] = process.argv.slice(2).map(Number);
const PEOPLE = records / 10;
/** Only a sale whose number is a multiple of this is ever corrected. */
const CORRECTABLE = 97;
const RUNS = 2;
const folder = await mkdtemp(join(tmpdir(), 'scs-night-bench-'));
const writer = await BareDuckDb.open(':memory:', 2);

const ATTRIBUTES = `DATE '2020-01-01' + (i // ${rows})::INTEGER AS "purchase.day", 'item ' || hash(i + 1) % 300 AS "purchase.commodity",
  (20 + hash(i) % ${PEOPLE} % 50)::VARCHAR AS "household.age"`;
/** Sale `i` has the receipt `i`, a night has `rows` sales, and one in 20 is a new customer's. */
const salesSql = (sales: string): string =>
  `SELECT 'customer' || if(i >= ${records} AND i % 20 = 0, i, hash(i) % ${PEOPLE} * 7919 % ${PEOPLE}) || '@example.org' AS subject,
     'R-' || i AS receipt, ${ATTRIBUTES} FROM ${sales} t(i)`;
const fileOf = async (select: string) => {
  const path = join(folder, 'delivery.parquet');
  await writer.run(`COPY (${select}) TO '${path}' (FORMAT parquet)`);
  return { path, format: 'parquet' } as const;
};
let nextSale = 0;
let stores = 0;
const nextSales = (count: number): string => salesSql(`range(${nextSale}, ${(nextSale += count)})`);
const open = (): Promise<VaultStore> =>
  openStore(join(folder, `vault-${++stores}`), {
    importFolder: folder,
    subjects: { kind: 'email' },
    threads: 2,
    memoryLimitBytes: MEMORY_MIB * 1024 ** 2,
  });
const load = (store: VaultStore, file: Awaited<ReturnType<typeof fileOf>>, more: Partial<Mapping>) =>
  importRecords(store, DOMAIN, file, () => undefined, { mapping: Mapping.parse({ producer: PRODUCER, ...more }) });

const CORRECTING = { key: 'receipt', changed: 'replace' } as const;
/** Adds a row for each hundred, which corrects one of the last `among` sales. */
const withCorrections = (among: number): string => {
  const corrected = `(SELECT DISTINCT (${nextSale} - 1 - (hash(n + ${nextSale}) % ${among})::BIGINT) // ${CORRECTABLE} * ${CORRECTABLE} FROM range(${rows / 100}) r(n))`;
  return `SELECT * REPLACE ('corrected at ${nextSale}' AS "purchase.commodity") FROM (${salesSql(corrected)}) UNION ALL ${nextSales(rows)}`;
};
const NIGHTS: readonly (readonly [what: string, mapping: Partial<Mapping>, select: () => string])[] = [
  ['with keys', { key: 'receipt' }, () => nextSales(rows)],
  ['with keys, 1 % correct the last week', CORRECTING, () => withCorrections(Math.min(7 * rows, records))],
  ['with keys, 1 % correct any earlier day', CORRECTING, () => withCorrections(records)],
  ['replaces its day', { key: 'receipt', replaces: { period: 'day' } }, () => nextSales(rows)],
  ['without keys', {}, () => nextSales(rows)],
];

/**
 * Writes the earlier nights as their imports would have. Keyed hashes take most of an import's
 * time, so only the sales that may be corrected get true ones.
 */
const fill = async (store: VaultStore): Promise<void> => {
  const values = { domain: DOMAIN, subjectKey: store.keys.subjectKey };
  await store.write('import records', (sql) =>
    sql.run(`INSERT INTO accounts SELECT i + 1, md5(i::VARCHAR) || md5('-' || i) FROM range(${PEOPLE}) t(i);
      INSERT INTO subjects SELECT 1 + i, 'customer' || (i * 7919 % ${PEOPLE}) || '@example.org' AS name, ${nameCodeSql('name')} FROM range(${PEOPLE}) t(i);
      INSERT INTO producers VALUES (1, '${PRODUCER}')`),
  );
  const columns = [
    'subject',
    'producer',
    '"import/id"',
    '"import/key"',
    '"import/range"',
    '"purchase.day"',
    '"purchase.commodity"',
    '"household.age"',
  ];
  const key = `if(i % ${CORRECTABLE} = 0, ${shortHashSql(keyHashSql("'R-' || i"))}, hash(-i))`;
  while (nextSale < records)
    await store.write('import records', async (sql) => {
      for (let night = 0; night < 30 && nextSale < records; night++) {
        const select = `SELECT 1 + hash(i) % ${PEOPLE}, 1, 0, ${key}, i >> 12, ${ATTRIBUTES} FROM range(${nextSale}, ${(nextSale += rows)}) t(i)`;
        await insertRecords(sql, DOMAIN, columns, select, values);
      }
      process.stderr.write(`${nextSale.toLocaleString('en-US')} records are in the Vault\n`);
    });
};

const measure = async (large: VaultStore): Promise<readonly NightTiming[]> => {
  await fill(large);
  await large.erase('customer1@example.org');
  const timings: NightTiming[] = [];
  for (const [what, mapping, select] of NIGHTS) {
    let file = await fileOf('SELECT 1');
    const deliver = async (): Promise<void> => {
      const { replaced } = await load(large, file, mapping);
      if (mapping === CORRECTING && replaced === 0n) throw new Error('the corrections found no record');
    };
    const inLarge = await bestOf(RUNS, deliver, async () => (file = await fileOf(select())));
    let empty: VaultStore | undefined;
    const inEmpty = await bestOf(
      RUNS,
      () => load(empty!, file, mapping),
      async () => (await empty?.close(), (empty = await open())),
    );
    await empty!.close();
    timings.push({ what, large: inLarge, empty: inEmpty });
  }
  return timings;
};
const store = await open();
try {
  console.log(JSON.stringify(await measure(store)));
} finally {
  await store.close();
  writer.close();
  await rm(folder, { recursive: true, force: true });
}

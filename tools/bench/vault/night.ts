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
/** A prime stride scatters the customers' names over the accounts. */
const NAME_STRIDE = 7919;
const NIGHTS_PER_WRITE = 30;
const RUNS = 2;
const folder = await mkdtemp(join(tmpdir(), 'scs-night-bench-'));
const writer = await BareDuckDb.open(':memory:', 2);

const ATTRIBUTES = `DATE '2020-01-01' + (i // ${rows})::INTEGER AS "purchase.day", 'item ' || hash(i + 1) % 300 AS "purchase.commodity",
  (20 + hash(i) % ${PEOPLE} % 50)::VARCHAR AS "household.age"`;
/**
 * Selects a delivery's rows. `sales` is the SQL of a table of sale numbers `i`. A night has `rows`
 * sales. After the first `records` sales, which fill the Vault, one in 20 is a new customer's.
 */
const salesSql = (sales: string): string =>
  `SELECT 'customer' || if(i >= ${records} AND i % 20 = 0, i, hash(i) % ${PEOPLE} * ${NAME_STRIDE} % ${PEOPLE}) || '@example.org' AS subject,
     'R-' || i AS receipt, ${ATTRIBUTES} FROM ${sales} t(i)`;

/** Each night's delivery overwrites this file. */
const DELIVERY = { path: join(folder, 'delivery.parquet'), format: 'parquet' } as const;
const writeDelivery = (select: string): Promise<void> =>
  writer.run(`COPY (${select}) TO '${DELIVERY.path}' (FORMAT parquet)`);
const importDelivery = (store: VaultStore, mapping: Partial<Mapping>): ReturnType<typeof importRecords> =>
  importRecords(store, DOMAIN, DELIVERY, () => undefined, {
    mapping: Mapping.parse({ producer: PRODUCER, ...mapping }),
  });

let nextSale = 0;
/** Takes the numbers of the next night's sales, and returns them as a range in SQL. */
const takeNight = (): string => {
  const first = nextSale;
  nextSale += rows;
  return `range(${first}, ${nextSale})`;
};
const newSales = (): string => salesSql(takeNight());

let stores = 0;
const openNewStore = (): Promise<VaultStore> => {
  stores++;
  return openStore(join(folder, `vault-${stores}`), {
    importFolder: folder,
    subjects: { kind: 'email' },
    threads: 2,
    memoryLimitBytes: MEMORY_MIB * 1024 ** 2,
  });
};

const CORRECTING = { key: 'receipt', changed: 'replace' } as const;
/**
 * Selects a new night's sales, and up to 1 % more rows that correct earlier sales. Each correction
 * picks one of the last `among` sales, rounded down to a multiple of `CORRECTABLE`.
 */
const withCorrections = (among: number): string => {
  const earlierSale = `(${nextSale} - 1 - (hash(n + ${nextSale}) % ${among})::BIGINT)`;
  const correctedSales = `(SELECT DISTINCT ${earlierSale} // ${CORRECTABLE} * ${CORRECTABLE} FROM range(${rows / 100}) r(n))`;
  const corrections = `SELECT * REPLACE ('corrected at ${nextSale}' AS "purchase.commodity") FROM (${salesSql(correctedSales)})`;
  return `${corrections} UNION ALL ${newSales()}`;
};

interface Night {
  readonly what: string;
  readonly mapping: Partial<Mapping>;
  /** Returns the query of another delivery each time. */
  readonly select: () => string;
}

const NIGHTS: readonly Night[] = [
  { what: 'with keys', mapping: { key: 'receipt' }, select: newSales },
  {
    what: 'with keys, 1 % correct the last week',
    mapping: CORRECTING,
    select: () => withCorrections(Math.min(7 * rows, records)),
  },
  { what: 'with keys, 1 % correct any earlier day', mapping: CORRECTING, select: () => withCorrections(records) },
  { what: 'replaces its day', mapping: { key: 'receipt', replaces: { period: 'day' } }, select: newSales },
  { what: 'without keys', mapping: {}, select: newSales },
];

/**
 * Writes the earlier nights as their imports would have. Keyed hashes take most of an import's
 * time, so only the sales that may be corrected get true ones.
 */
const fill = async (store: VaultStore): Promise<void> => {
  const values = { domain: DOMAIN, subjectKey: store.keys.subjectKey };
  await store.write('import records', (sql) =>
    sql.run(`INSERT INTO accounts SELECT i + 1, md5(i::VARCHAR) || md5('-' || i) FROM range(${PEOPLE}) t(i);
      INSERT INTO subjects SELECT 1 + i, name, ${nameCodeSql('name')} FROM (
        SELECT i, 'customer' || (i * ${NAME_STRIDE} % ${PEOPLE}) || '@example.org' AS name FROM range(${PEOPLE}) t(i));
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
  // An import coarsens the digits of a key in the same way (`keyRangeSql`).
  const keyRange = 'i >> 12';
  const isFull = (): boolean => nextSale >= records;
  while (!isFull())
    await store.write('import records', async (sql) => {
      for (let night = 0; night < NIGHTS_PER_WRITE && !isFull(); night++) {
        const select = `SELECT 1 + hash(i) % ${PEOPLE}, 1, 0, ${key}, ${keyRange}, ${ATTRIBUTES} FROM ${takeNight()} t(i)`;
        await insertRecords(sql, DOMAIN, columns, select, values);
      }
      process.stderr.write(`${nextSale.toLocaleString('en-US')} records are in the Vault\n`);
    });
};

/** Each run imports a new delivery. */
const timeInLargeVault = (large: VaultStore, { mapping, select }: Night): Promise<Timing> => {
  const deliver = async (): Promise<void> => {
    const { replaced } = await importDelivery(large, mapping);
    if (mapping === CORRECTING && replaced === 0n) throw new Error('the corrections found no record');
  };
  return bestOf(RUNS, deliver, () => writeDelivery(select()));
};

/** Each run imports the latest delivery into a new Vault. */
const timeInEmptyVault = async ({ mapping }: Night): Promise<Timing> => {
  let empty: VaultStore | undefined;
  const replaceVault = async (): Promise<void> => {
    await empty?.close();
    empty = await openNewStore();
  };
  const timing = await bestOf(RUNS, () => importDelivery(empty!, mapping), replaceVault);
  await empty!.close();
  return timing;
};

const measure = async (large: VaultStore): Promise<readonly NightTiming[]> => {
  await fill(large);
  await large.erase('customer1@example.org');
  const timings: NightTiming[] = [];
  for (const night of NIGHTS) {
    await writeDelivery('SELECT 1');
    timings.push({
      what: night.what,
      large: await timeInLargeVault(large, night),
      empty: await timeInEmptyVault(night),
    });
  }
  return timings;
};

const store = await openNewStore();
try {
  console.log(JSON.stringify(await measure(store)));
} finally {
  await store.close();
  writer.close();
  await rm(folder, { recursive: true, force: true });
}

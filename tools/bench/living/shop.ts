/**
 * A real Vault's store with a journal's copy, filled by imports of made-up purchases. A file has
 * ten records for each of its households, so the Vault's size changes only the number of files.
 */
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { aCatalogue } from '@scs/protocol/testing/genesis.ts';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { OURS } from '@scs/vault/testing/a-group.ts';
import { copiedIn, DOMAIN, openStore, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { BareDuckDb, MEMORY_MIB } from '../vault/data.ts';
import { measureTiming, NOTHING, plus, type Timing } from '../vault/measure.ts';

export const THREADS = 2;
const MAX_RECORDS_PER_FILE = 10_000_000;
export const RECORDS_PER_HOUSEHOLD = 10;
/** Beyond this, further files bring more records of the same households. */
const MAX_HOUSEHOLDS = 10_000_000;

const COMMODITIES = ['COFFEE', 'TEAS', 'MILK', 'BREAD', 'SOAP', 'FRUIT', 'EGGS', 'RICE', 'CHEESE', 'JUICE'];
const AGES = ['19-24', '25-34', '35-44', '45-54', '55-64', '65+'];
const pick = (values: readonly string[], by: string): string =>
  `(['${values.join("', '")}'])[1 + (${by} % ${values.length})::INTEGER]`;
/** The attributes of record `i` of `household`, in the order of `COLUMNS`. */
export const ATTRIBUTES = [
  `DATE '2017-07-01' + (hash(i) % 270)::INTEGER`,
  pick(COMMODITIES, 'hash(i, 1)'),
  pick(AGES, 'household'),
];
export const COLUMNS = ['"purchase.day"', '"purchase.commodity"', '"household.age"'];

export const bytesBelow = async (folder: string): Promise<number> => {
  let bytes = 0;
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true }))
    if (entry.isFile()) bytes += (await stat(join(entry.parentPath, entry.name))).size;
  return bytes;
};

export class Shop {
  readonly store: VaultStore;
  readonly folder: string;
  households = 0;
  #records = 0;
  #revoked = 0;
  readonly #generator: BareDuckDb;
  private constructor(store: VaultStore, folder: string, generator: BareDuckDb) {
    this.store = store;
    this.folder = folder;
    this.#generator = generator;
  }

  /** `now` is the Vault's clock. */
  static async open(folder: string, now: () => number): Promise<Shop> {
    const limits = { threads: THREADS, memoryLimitBytes: MEMORY_MIB * 1024 ** 2 };
    const store = await openStore(folder, {
      vault: OURS,
      catalogue: aCatalogue(),
      now,
      ...limits,
      ...copiedIn(folder, OURS),
    });
    return new Shop(store, folder, await BareDuckDb.open(':memory:', THREADS));
  }
  async close(): Promise<void> {
    this.#generator.close();
    await this.store.close();
  }

  /** Imports files until the Vault has so many records. Returns the time of the imports alone. */
  async fill(records: number): Promise<{ readonly ofRecords: Timing; readonly ofConsents: Timing }> {
    let ofRecords = NOTHING;
    let ofConsents = NOTHING;
    while (this.#records < records) {
      const count = Math.min(MAX_RECORDS_PER_FILE, records - this.#records);
      const first = (this.#records / RECORDS_PER_HOUSEHOLD) % MAX_HOUSEHOLDS;
      const households = count / RECORDS_PER_HOUSEHOLD;
      ofRecords = plus(ofRecords, await this.#importRecords(count, `${first} + i * 7919 % ${households}`));
      if (this.households < MAX_HOUSEHOLDS) {
        ofConsents = plus(ofConsents, await this.grant('marketing', first, households));
        this.households += households;
      }
      process.stderr.write(`${this.#records} records imported\n`);
    }
    return { ofRecords, ofConsents };
  }
  /** Imports purchases of households all over the Vault. */
  async sell(records: number): Promise<void> {
    await this.#importRecords(records, `hash(i, 2) % ${this.households}`);
  }
  /** Imports purchases of households that the Vault does not know. */
  async sellToNewcomers(records: number): Promise<void> {
    await this.#importRecords(records, `${MAX_HOUSEHOLDS + this.#records} + i % ${records / RECORDS_PER_HOUSEHOLD}`);
  }
  grant(usage: string, first: number, households: number): Promise<Timing> {
    return this.#withFile(
      `SELECT 'household-' || i AS subject, '${usage}' AS usage, 'granted' AS state, TIMESTAMPTZ '2024-01-01 00:00:00Z' AS time
         FROM range(${first}, ${first + households}) t(i)`,
      (file) => importConsents(this.store, file, Date.now(), () => undefined),
    );
  }
  /** Returns another household each time. The prime stride scatters them over the Vault. */
  nextHousehold(): string {
    return `household-${(++this.#revoked * 7919) % this.households}`;
  }
  revoke(): Promise<void> {
    return this.store.consent({
      subject: this.nextHousehold(),
      usage: 'marketing',
      state: 'revoked',
      time: Date.now(),
    });
  }

  /** Imports `count` new records. `household` is the SQL for the household of record `i`. */
  #importRecords(count: number, household: string): Promise<Timing> {
    const first = this.#records;
    this.#records += count;
    return this.#withFile(
      `SELECT 'household-' || household AS subject, ${ATTRIBUTES.map((value, i) => `${value} AS ${COLUMNS[i]}`).join(', ')}, '${PRODUCER}' AS producer
         FROM (SELECT i, ${household} AS household FROM range(${first}, ${first + count}) t(i))`,
      (file) => importRecords(this.store, DOMAIN, file, () => undefined),
    );
  }
  async #withFile(
    select: string,
    load: (file: { path: string; format: 'parquet' }) => Promise<unknown>,
  ): Promise<Timing> {
    const path = join(this.store.folders.incoming, 'delivery.parquet');
    await this.#generator.run(`COPY (${select}) TO '${path}' (FORMAT parquet)`);
    const timing = await measureTiming(() => load({ path, format: 'parquet' }));
    await rm(path);
    return timing;
  }
}

/**
 * Seeded purchases with NULLs, refunds, a leap day and the edges of ISO years, in the compiler and
 * in PostgreSQL.
 */
import { zstdDecompressSync } from 'node:zlib';
import { PGlite } from '@electric-sql/pglite';
import type { Catalogue } from '@scs/protocol/catalogue';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { aPolicy, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { LocalGroup, type LocalVault } from '@scs/trial';
import { LISTS } from '@scs/planner/internal/testing/catalogue.ts';
import { snapshotOfRows, type TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { postgresFile } from '../../packages/planner/postgres-files.ts';

export interface Random {
  /** A whole number from `low` to `high`. */
  readonly int: (low: number, high: number) => number;
  readonly pick: <T>(items: readonly T[]) => T;
  readonly chance: (probability: number) => boolean;
}

export const seededRandom = (seed: number): Random => {
  let state = seed;
  const next = (): number => {
    state = (state + 0x6d2b79f5) | 0;
    const a = Math.imul(state ^ (state >>> 15), state | 1);
    const b = a ^ (a + Math.imul(a ^ (a >>> 7), a | 61));
    return ((b ^ (b >>> 14)) >>> 0) / 2 ** 32;
  };
  const int = (low: number, high: number): number => low + Math.floor(next() * (high - low + 1));
  return { int, pick: (items) => items[int(0, items.length - 1)]!, chance: (probability) => next() < probability };
};

export type Purchase = Readonly<Record<string, string | number | null>>;

const EDGE_DAYS = [
  '2015-12-31',
  '2016-01-03',
  '2016-01-04',
  '2016-02-29',
  '2017-01-01',
  '2017-01-02',
  '2017-07-01',
  '2017-12-31',
  '2018-01-01',
];

export const somePurchases = (people: number, seed = 1): Purchase[] => {
  const { int, pick, chance } = seededRandom(seed);
  const maybe = <T>(value: T): T | null => (chance(0.06) ? null : value);
  return Array.from({ length: people }, (_, person) => {
    const [age_band, income_band, household_size] = [LISTS.age_band, LISTS.income_band, LISTS.household_size].map(
      (list) => pick([...list, 'unknown']),
    );
    return Array.from({ length: int(1, pick([2, 5, 12])) }, (_unused, visit) => {
      const day = maybe(
        chance(0.15)
          ? pick(EDGE_DAYS)
          : formatDay(parseDay(pick(['2016-01-01', '2017-01-01', '2017-01-01']))! + int(0, 364)),
      );
      return Array.from({ length: int(1, 4) }, () => ({
        subject: `person-${person}`,
        purchase_day: day,
        basket: `${person}-${visit}`,
        department: maybe(pick(LISTS.department)),
        category: maybe(pick(LISTS.category)),
        brand: maybe(pick(LISTS.brand)),
        age_band: age_band!,
        income_band: income_band!,
        household_size: household_size!,
        quantity: maybe(int(0, 5)),
        spend: maybe(chance(0.08) ? -int(1, 500) : int(0, pick([200, 900, 3000]))),
      }));
    }).flat();
  }).flat();
};

export const snapshotOf = (catalogue: Catalogue, purchases: readonly Purchase[]): Promise<TestSnapshot> =>
  snapshotOfRows(
    catalogue,
    purchases.map((row) =>
      Object.fromEntries(
        Object.entries(row).map(([name, value]) => [name === 'subject' ? name : `raw.${name}`, value]),
      ),
    ),
  );

/**
 * Three Vaults of the catalogue's first table add their noise, and one has all records. A cell
 * needs three times `minimum`.
 */
export const groupOf = (
  catalogue: Catalogue,
  snapshot: NonNullable<LocalVault['snapshot']>,
  minimum = 10,
): LocalGroup =>
  new LocalGroup({
    catalogue,
    policy: { ...aPolicy(), privacy: { ...aPolicy().privacy, minimumResultCardinality: minimum } },
    vaults: vaultNames.map((vault, i) => ({
      vault,
      domain: catalogue.queryAttributes[0]!.domain,
      ...(i === 0 && { snapshot }),
    })),
  });

export interface Reference extends AsyncDisposable {
  readonly rows: (sql: string) => Promise<{ names: string[]; types: number[]; rows: (string | null)[][] }>;
}

/**
 * A PostgreSQL of its own that holds the rows, so that the post-processing can't read them by
 * mistake.
 */
export const referenceWith = async (fill: (database: PGlite) => Promise<unknown>): Promise<Reference> => {
  const database = await PGlite.create({
    loadDataDir: new Blob([zstdDecompressSync(await postgresFile('dataFolder'))]),
  });
  await database.exec("SET timezone = 'UTC'");
  await fill(database);
  const parsers = Object.fromEntries(
    [16, 20, 21, 23, 700, 701, 1082, 1114, 1184, 1700].map((oid) => [oid, (text: string) => text]),
  );
  return {
    rows: async (sql) => {
      const { fields, rows } = await database.query<(string | null)[]>(sql, [], { rowMode: 'array', parsers });
      return { names: fields.map(({ name }) => name), types: fields.map(({ dataTypeID }) => dataTypeID), rows };
    },
    [Symbol.asyncDispose]: () => database.close(),
  };
};

export const referenceOf = (purchases: readonly Purchase[]): Promise<Reference> =>
  referenceWith(async (database) => {
    const lists = Object.keys(LISTS).map((name) => `${name} text`);
    await database.exec(`CREATE SCHEMA retail; SET search_path = retail;
    CREATE TABLE retail.purchase (subject text, purchase_day date, basket text, ${lists.join(', ')}, quantity bigint, spend bigint)`);
    await database.query('INSERT INTO purchase SELECT * FROM json_populate_recordset(NULL::purchase, $1)', [purchases]);
    await database.exec('CREATE INDEX ON purchase (subject); ANALYZE purchase');
  });

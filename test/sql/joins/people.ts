/**
 * Seeded people in a brand's Vault and two retailers', and their pooled rows in DuckDB. Some share
 * an address within a Vault, and some have none.
 */
import { DuckDBInstance } from '@duckdb/node-api';
import type { Catalogue } from '@scs/protocol/catalogue';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { ARMS, BRAND, CAMPAIGNS, joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { LocalGroup, type LocalVault } from '@scs/trial';
import { seededRandom } from '../purchases.ts';

export const MEMBERS = [
  { vault: 'alder/main', domain: DOMAIN },
  { vault: 'birch/main', domain: DOMAIN },
  { vault: 'club/main', domain: BRAND },
];
/** No address has more rows than this in one Vault. */
export const MOST_ROWS = 6;

type Row = Readonly<Record<string, string | number | null>>;
const AGES = { '19-24': 'young', '65+': 'old', '45-54': 'unknown' };

export const someRows = (people: number, seed = 1): Row[] => {
  const { int, pick, chance } = seededRandom(seed);
  const maybe = <T>(value: T): T | null => (chance(0.08) ? null : value);
  const day = (): string | null => maybe(formatDay(parseDay('2017-02-13')! + int(0, 40)));
  return Array.from({ length: people }, (_, person) =>
    MEMBERS.filter(() => chance(0.65)).flatMap(({ vault, domain }) =>
      Array.from({ length: chance(0.15) ? 2 : 1 }, (_unused, twin) => {
        const subject = `${vault} ${person} ${twin}`;
        const who = { vault, subject, email: maybe(`p${person}@example.org`) };
        const age = pick(Object.keys(AGES));
        const arm = pick(ARMS);
        return Array.from({ length: int(1, MOST_ROWS / 2) }, (): Row => {
          if (domain === BRAND)
            return { ...who, campaign: maybe(pick(CAMPAIGNS)), arm: maybe(arm), contact_day: day() };
          const bought = {
            category: maybe(pick(['COFFEE', 'TEA', 'BEER'])),
            spend: maybe(int(-9, 90)),
            quantity: maybe(int(0, 3)),
          };
          return { ...who, ...bought, age, day: day(), basket: `${subject} ${int(0, 1)}` };
        });
      }).flat(),
    ),
  ).flat();
};

const CANONICAL: Readonly<Record<string, string>> = {
  email: 'person.email',
  campaign: 'contact.campaign',
  arm: 'contact.arm',
  contact_day: 'contact.day',
  category: 'purchase.commodity',
  spend: 'purchase.cents',
  quantity: 'purchase.items',
  age: 'purchase.age',
  day: 'purchase.day',
  basket: 'purchase.basket',
};

export const vaultsOf = async (ending: AsyncDisposableStack, rows: readonly Row[]): Promise<LocalVault[]> => {
  const vaults: LocalVault[] = [];
  for (const member of MEMBERS) {
    const records = rows
      .filter(({ vault }) => vault === member.vault)
      .map((row) => Object.fromEntries(Object.entries(row).map(([name, value]) => [CANONICAL[name] ?? name, value])));
    vaults.push({ ...member, snapshot: ending.use(await snapshotOfRows(joinCatalogue(), records)) });
  }
  return vaults;
};

/** A cell needs ten people. */
export const groupOf = (catalogue: Catalogue, vaults: readonly LocalVault[]): LocalGroup =>
  new LocalGroup({
    catalogue,
    vaults,
    policy: { ...aPolicy(), privacy: { ...aPolicy().privacy, vaultsPerPerson: 1 } },
  });

const TABLES = {
  [DOMAIN]: { day: 'DATE', category: 'TEXT', age: 'TEXT', spend: 'BIGINT', quantity: 'BIGINT', basket: 'TEXT' },
  [BRAND]: { campaign: 'TEXT', arm: 'TEXT', contact_day: 'DATE' },
};

/**
 * DuckDB knows no choice of Vaults or events, and no sample. Two subjects who share an address are
 * ordered apart, and a statement marks the place where that matters.
 */
const plainSql = (sql: string): string =>
  sql
    .replaceAll('sample_avg', 'avg')
    .replaceAll('/* subject */', ', subject')
    .replaceAll(/\(events => \d+\)/g, '')
    .replaceAll(
      /([\w.]+)\(vaults => '([^']*)'\)/g,
      (_, table: string, names: string) => `(FROM ${table} WHERE contains('${names}', vault))`,
    );

/** Gives the rows of a statement over all rows that have an address. */
export const pooled = async (ending: AsyncDisposableStack, rows: readonly Row[]) => {
  const instance = ending.adopt(await DuckDBInstance.create(':memory:', { threads: '1' }), (one) => one.closeSync());
  const connection = ending.adopt(await instance.connect(), (one) => one.closeSync());
  for (const [domain, own] of Object.entries(TABLES)) {
    const columns = Object.entries({ email: 'TEXT', vault: 'TEXT', subject: 'TEXT', ...own });
    const literal = (value: Row[string] = null): string =>
      value === null ? 'NULL' : `'${Reflect.get(AGES, value) ?? value}'`;
    const values = rows
      .filter(({ vault, email }) => email && MEMBERS.some((one) => one.vault === vault && one.domain === domain))
      .map((row) => `(${columns.map(([name]) => literal(row[name])).join()})`);
    await connection.run(`CREATE SCHEMA ${domain.split('.')[0]};
      CREATE TABLE ${domain} (${columns.map((column) => column.join(' ')).join()});
      INSERT INTO ${domain} VALUES ${values.join()}`);
  }
  await connection.run(`SET search_path = 'retail,brand'; SET integer_division = true;
    SET disabled_optimizers = 'common_subplan'; SET default_null_order = 'nulls_last_on_asc_first_on_desc'`);
  return async (sql: string) => (await connection.runAndReadAll(plainSql(sql))).getRowsJson();
};

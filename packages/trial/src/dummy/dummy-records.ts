/** Vaults of made-up people for a catalogue's tables. Each report gets rows that suit it. */
import { writeFile } from 'node:fs/promises';
import type { Catalogue } from '@scs/protocol/catalogue';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { VaultChoice } from '@scs/protocol/resources';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { todayOf, type Report } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { sqlType } from '@scs/ingest/staging';
import { Scratch } from '../files/scratch.ts';
import { planSnapshots } from '../links/snapshots.ts';
import type { StoredTable, TrialRecords, TrialSnapshot, TrialVault } from '../records.ts';
import { wishesFor } from './conditions.ts';
import { dummyTables, PEOPLE, type RowsByPerson } from './tables.ts';

/**
 * The distance between two Vaults' first people. It is below PEOPLE, so that joins find matches.
 */
const OFFSET = 2000;

/** The Vaults have the names and the labels that the statement asks for. */
const vaultsOf = (tables: readonly Table[], choice: VaultChoice | undefined, names: readonly string[]): TrialVault[] =>
  (choice?.names ?? names).map((vault) => ({
    vault,
    tables: tables.map(({ name }) => name),
    people: PEOPLE,
    labels: choice?.labels,
  }));

/**
 * A side that chooses no Vaults by name takes those that the statement names elsewhere, and then
 * made-up ones. The last side takes all names that are left.
 */
const vaultsOfJoin = ({ sides, namedVaults }: NonNullable<Report['join']>, shared: readonly Table[]): TrialVault[] => {
  const chosen = new Set(sides.flatMap((side) => side.vaults?.names ?? []));
  const unusedNames = namedVaults.filter((name) => !chosen.has(name));
  const leastPerSide = sides.length === 1 ? 2 : 1;
  const vaults: TrialVault[] = [];
  let madeUp = 0;
  for (const [side, { table, further, vaults: choice }] of sides.entries()) {
    let names: string[] = [];
    if (!choice?.names) {
      const isLast = side === sides.length - 1;
      names = unusedNames.splice(0, isLast ? unusedNames.length : leastPerSide);
      while (names.length < leastPerSide) {
        madeUp++;
        names.push(`dummy-${madeUp}/main`);
      }
    }
    vaults.push(...vaultsOf([table, ...further, ...shared], choice, names));
  }
  return vaults;
};

/** Makes up the Vaults that a report asks. Each also has the `shared` tables, without people. */
const vaultsFor = ({ join, tables, vaults }: Report, shared: readonly Table[]): TrialVault[] =>
  join ? vaultsOfJoin(join, shared) : vaultsOf([...tables, ...shared], vaults, ['dummy-1/main', 'dummy-2/main']);

const csvCell = (text: string | null | undefined): string =>
  typeof text === 'string' ? `"${text.replaceAll('"', '""')}"` : '';

const withoutPeopleIn = (catalogue: Catalogue): Table[] => tablesOf(catalogue).filter((table) => table.withoutPeople);

/** One line for each row, with the person and then the attributes. */
const csvLines = (table: Table, attributes: Catalogue['canonicalAttributes'], people: RowsByPerson): string[] =>
  [...people].flatMap(([person, rows]) =>
    rows.map((row) => {
      // An attribute of another table, such as a household's, is the same in all of its rows.
      const cells = attributes.map(({ name, domain }) => csvCell((domain === table.name ? row : rows[0]!).get(name)));
      return [person, ...cells].join(',');
    }),
  );

/** Writes the rows as a Vault would store them, and returns the Parquet file's path. */
const writeTable = async (
  scratch: Scratch,
  catalogue: Catalogue,
  table: Table,
  people: RowsByPerson,
): Promise<string> => {
  const read = new Set(table.columns.map(({ attribute }) => attribute.derivation.from));
  const attributes = catalogue.canonicalAttributes.filter(({ name }) => read.has(name));
  const lines = csvLines(table, attributes, people);
  const csv = scratch.newPath('csv');
  const parquet = scratch.newPath('parquet');
  await writeFile(csv, lines.join('\n'));
  const types = attributes.map((attribute) => `, ${quoteLiteral(attribute.name)}: '${sqlType(attribute)}'`);
  const identifiers = (table.identifiers ?? []).map(
    ({ column }) => `, md5(subject::VARCHAR)::UUID AS ${quoteIdentifier(column)}`,
  );
  await scratch.sql.run(
    `COPY (SELECT * ${identifiers.join('')} FROM read_csv(${quoteLiteral(csv)}, header = false, auto_detect = false,
       quote = '"', escape = '"', allow_quoted_nulls = false, columns = {subject: 'BIGINT' ${types.join('')}}))
     TO ${quoteLiteral(parquet)} (FORMAT parquet)`,
  );
  return parquet;
};

/** `signal` makes the work that is under way fail. */
export const dummyRecords = (catalogue: Catalogue, now = () => new Date(), signal?: AbortSignal): TrialRecords => ({
  catalogue,
  isDummy: true,
  unnamed: [],
  vaults: (report) => (report ? vaultsFor(report, withoutPeopleIn(catalogue)) : []),
  async withSnapshots(report, use) {
    using closing = new DisposableStack();
    const scratch = closing.use(await Scratch.open(signal));
    const postgres = await loadPostgres();
    const today = report.today ?? todayOf(undefined, now());
    const shared = withoutPeopleIn(catalogue);
    // The report's own tables have linked columns too, which no Vault stores.
    const read = tablesOf(catalogue).filter(({ name }) => report.tables.some((table) => table.name === name));
    const tables = [...read, ...shared].map((table) => ({
      table,
      wishes: wishesFor(table, report.source.text, today, postgres),
    }));
    const snapshots = new Map<string, TrialSnapshot>();
    const stored: StoredTable[] = [];
    for (const [i, { vault, labels, tables: tableNames }] of vaultsFor(report, shared).entries()) {
      const files: Record<string, string> = {};
      const offered = tables.filter(({ table }) => tableNames.includes(table.name));
      for (const [table, people] of dummyTables(offered, i * OFFSET))
        files[table.name] = await writeTable(scratch, catalogue, table, people);
      stored.push(...Object.entries(files).map(([table, path]) => ({ vault, labels, table, path })));
      snapshots.set(vault, planSnapshots(scratch, catalogue, files, closing));
    }
    return await use(snapshots, stored);
  },
  [Symbol.dispose]: () => undefined,
});

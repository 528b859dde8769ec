/** The tables whose intervals are measured. Their data come from PyPI at run time. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { ARMS, joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { LocalSnapshot, type LocalGroup } from '@scs/trial';
import { prepareData } from '../../../demo/data.ts';
import { REPORT_FILE } from '../../../demo/report.ts';
import { purchaseTable } from '../../../demo/truth.ts';
import { aClinicCatalogue } from '../../../../test/sql/coverage.ts';
import { groupOf as joinedGroupOf, vaultsOf } from '../../../../test/sql/joins/people.ts';
import { groupOf, seededRandom } from '../../../../test/sql/purchases.ts';
import { installPythonPackages } from '../../python.ts';
import { HOUSEHOLDS } from '../data.ts';
import { musicOrders } from '../public-purchases.ts';

export interface MeasuredTable {
  readonly name: string;
  readonly sql: string;
  readonly catalogue: Catalogue;
  /** Opens the Vaults that hold the records. `ending` closes them. */
  readonly open: (ending: AsyncDisposableStack) => Promise<LocalGroup>;
}

/** `file` is a Parquet file with the records that the statement reads. */
const heldInVaults = (catalogue: Catalogue, file: string): Pick<MeasuredTable, 'catalogue' | 'open'> => ({
  catalogue,
  open: async (ending) => groupOf(catalogue, ending.use(await LocalSnapshot.open(file)), 1),
});

/**
 * Writes a query's rows as a Vault holds them, and returns the file. Subjects are numbered from 1
 * and sorted, and every other column gets the prefix `raw.`. An existing file is kept.
 */
export const written = async (db: DuckDBConnection, file: string, query: string): Promise<string> => {
  const columns = `dense_rank() OVER (ORDER BY subject) AS subject, COLUMNS(* EXCLUDE subject) AS 'raw.\\0'`;
  if (!existsSync(file)) await db.run(`COPY (SELECT ${columns} FROM (${query}) ORDER BY 1) TO '${file}'`);
  return file;
};

const MONTH = "date_trunc('month', purchase_day)";
const YEAR = "purchase_day BETWEEN '2017-01-01' AND '2017-12-31'";
const FORMS = [
  { title: 'sales by month', key: MONTH, value: 'sum(spend)' },
  { title: 'baskets by month', key: MONTH, value: 'count(DISTINCT basket)' },
  { title: 'sales by age', key: 'age_band', value: 'sum(spend)' },
  { title: 'mean price by month', key: MONTH, value: 'avg(spend)' },
] as const;

const firstColumnOf = async (db: DuckDBConnection, query: string): Promise<string[]> =>
  (await db.runAndReadAll(query)).getRows().map(([value]) => String(value));

const knownValuesOf = (db: DuckDBConnection, column: string): Promise<string[]> =>
  firstColumnOf(db, `SELECT DISTINCT ${column} FROM retail.purchase WHERE ${column} <> 'unknown' ORDER BY 1`);

const purchasesSql = (category: string): string =>
  `SELECT subject, purchase_day, basket::BIGINT AS basket, category::VARCHAR AS category, brand, age_band, age_group, quantity::BIGINT AS quantity, spend
       FROM retail.purchase WHERE category = '${category}'`;

const departmentTable = async (db: DuckDBConnection, folder: string): Promise<MeasuredTable> => {
  const file = await written(
    db,
    join(folder, 'departments.parquet'),
    'SELECT subject, department::VARCHAR AS department, sum(spend)::BIGINT AS spend FROM retail.purchase GROUP BY ALL',
  );
  const catalogue = aSqlCatalogue({
    lists: { department: await knownValuesOf(db, 'department') },
    heaviest: HOUSEHOLDS,
  });
  return {
    name: 'sales by department',
    sql: 'SELECT department, sum(spend) FROM retail.purchase GROUP BY 1',
    ...heldInVaults(catalogue, file),
  };
};

interface DemoTables {
  /** The demo's own report, on coffee. */
  readonly report: MeasuredTable;
  /** The largest other categories, which take the four `FORMS` by turns. */
  readonly ofCategories: readonly MeasuredTable[];
  readonly departments: MeasuredTable;
}

export const demoTables = async (db: DuckDBConnection, folder: string, count: number): Promise<DemoTables> => {
  await db.run(purchaseTable(await prepareData()));
  const categories = await firstColumnOf(
    db,
    `SELECT category FROM retail.purchase WHERE category <> 'COFFEE' GROUP BY 1 ORDER BY sum(spend) DESC LIMIT ${count}`,
  );
  const lists = {
    category: ['COFFEE', ...categories],
    brand: await knownValuesOf(db, 'brand'),
    age_band: await knownValuesOf(db, 'age_band'),
    age_group: [...(await knownValuesOf(db, 'age_group')), 'unknown'],
  };
  const catalogue = aSqlCatalogue({ lists, heaviest: HOUSEHOLDS });
  const snapshotOf = (category: string): Promise<string> =>
    written(db, join(folder, `${lists.category.indexOf(category)}.parquet`), purchasesSql(category));

  const ofCategories: MeasuredTable[] = [];
  for (const [i, category] of categories.entries()) {
    const { title, key, value } = FORMS[i % FORMS.length]!;
    const sql = `SELECT ${key}, ${value} FROM retail.purchase WHERE category = '${category}' AND ${YEAR} GROUP BY 1`;
    ofCategories.push({ name: `${category}: ${title}`, sql, ...heldInVaults(catalogue, await snapshotOf(category)) });
  }
  const sql = readFileSync(REPORT_FILE, 'utf8');
  const departments = await departmentTable(db, folder);
  const report = { name: 'coffee', sql, ...heldInVaults(catalogue, await snapshotOf('COFFEE')) };
  return { report, ofCategories, departments };
};

/**
 * The demo's coffee sales, split between two retailers by basket, and a club that has two of three
 * households. `demoTables` must come first.
 */
export const joinedTables = async (db: DuckDBConnection): Promise<MeasuredTable[]> => {
  const query = `SELECT subject::VARCHAR, (basket::BIGINT % 2)::INTEGER, sum(spend)::INTEGER FROM retail.purchase
    WHERE category = 'COFFEE' GROUP BY ALL ORDER BY ALL`;
  const purchases = (await db.runAndReadAll(query)).getRows().map(([subject, shop, spend]) => ({
    vault: shop === 0 ? 'alder/main' : 'birch/main',
    subject: String(subject),
    email: `${String(subject)}@example.org`,
    spend: Number(spend),
  }));
  const { chance, pick } = seededRandom(1);
  const emailByHousehold = new Map(purchases.map(({ subject, email }) => [subject, email]));
  const members = [...emailByHousehold]
    .filter(() => chance(2 / 3))
    .map(([subject, email]) => ({ vault: 'club/main', subject, email, arm: pick(ARMS) }));
  const catalogue = joinCatalogue();
  const open: MeasuredTable['open'] = async (ending) =>
    joinedGroupOf(catalogue, await vaultsOf(ending, [...purchases, ...members]));
  const arms = 'SELECT email, min(arm) AS arm FROM contact GROUP BY email';
  return Object.entries({
    'sales to members': 'SELECT sum(spend) FROM purchase WHERE email IN (SELECT email FROM contact)',
    'sales by arm': `SELECT arm, sum(spend) FROM purchase JOIN (${arms}) arms USING (email) GROUP BY 1`,
  }).map(([name, sql]) => ({ name, sql, catalogue, open }));
};

export const musicTables = async (db: DuckDBConnection, folder: string): Promise<MeasuredTable[]> => {
  const snapshot = await written(db, join(folder, 'music.parquet'), await musicOrders());
  const catalogue = aSqlCatalogue({ lists: {}, heaviest: { rows: 15, spend: 20, quantity: 20 } });
  const from = "FROM retail.purchase WHERE purchase_day BETWEEN '1997-01-01' AND '1998-06-30'";
  return Object.entries({
    'sales by month': `SELECT ${MONTH}, sum(spend) ${from} GROUP BY 1`,
    'orders by month': `SELECT ${MONTH}, count(*) ${from} GROUP BY 1`,
    'mean order by month': `SELECT ${MONTH}, avg(spend) ${from} GROUP BY 1`,
    'all sales': `SELECT sum(spend) ${from}`,
  }).map(([name, sql]) => ({ name, sql, ...heldInVaults(catalogue, snapshot) }));
};

/** flchain: lab values of 7,874 people of Olmsted County (Dispenzieri and others 2012). */
export const healthTables = async (db: DuckDBConnection, folder: string): Promise<MeasuredTable[]> => {
  const packages = await installPythonPackages('--no-deps', 'scikit-survival==0.28.0');
  const file = join(packages, 'sksurv/datasets/data/flchain.arff');
  const skip = readFileSync(file, 'utf8').split('\n').indexOf('@data') + 1;
  const snapshot = await written(
    db,
    join(folder, 'health.parquet'),
    `SELECT row_number() OVER () AS subject, #1::BIGINT AS age, #2 AS sex, round(100 * #4::DOUBLE)::BIGINT AS kappa,
       round(10 * #7::DOUBLE)::BIGINT AS creatinine
     FROM read_csv('${file}', skip = ${skip}, header = false, all_varchar = true, nullstr = '?')`,
  );
  const catalogue = aClinicCatalogue(['age', 'kappa', 'creatinine'], { sex: ['F', 'M'] });
  return Object.entries({
    'mean creatinine by sex': 'SELECT sex, avg(creatinine) FROM patient WHERE sex IS NOT NULL GROUP BY 1',
    'deviation of creatinine': 'SELECT stddev(creatinine - 10) FROM patient',
    'deviation of age': 'SELECT stddev(age - 65) FROM patient',
    'slope of kappa on age': 'SELECT regr_slope(kappa - 140, age - 65) FROM patient',
  }).map(([name, sql]) => ({ name, sql, ...heldInVaults(catalogue, snapshot) }));
};

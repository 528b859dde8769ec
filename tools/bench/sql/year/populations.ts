/** The people of whom a year's questions are asked. Each population has about 100,000 of them. */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { roundHeaviest, weighedIn, weightsIn } from '@scs/ingest/staging';
import { LocalSnapshot, productionPolicy, type LocalGroup } from '@scs/trial';
import { groupOf } from '../../../../test/sql/purchases.ts';
import { multiplied } from '../../../../test/sql/spending.ts';
import { flights, groceries, ratings } from '../public-purchases.ts';
import type { Batch, Year } from './workload.ts';

export interface Population {
  readonly name: string;
  /** Gives the SQL of the real people's rows. */
  readonly rows: () => Promise<string>;
  /** So many people with records of their own come from each real one, and each counts `copies` times. */
  readonly variants?: number;
  readonly copies: number;
  /** SQL for the factor on the spending of the person `subject`, `variant`. */
  readonly factor?: string;
}

export const POPULATIONS: readonly Population[] = [
  { name: 'households', rows: groceries, copies: 40 },
  {
    name: 'households with a long tail',
    rows: groceries,
    variants: 4,
    copies: 10,
    // A Pareto distribution of index 2.
    factor: '((hash(subject, variant) % 1000003 + 0.5) / 1000003) ** -0.5',
  },
  { name: 'planes', rows: flights, copies: 25 },
  // Tune nothing on this one. It shows what the defaults do on data that they have never met.
  { name: 'viewers of films, held out', rows: ratings, copies: 150 },
];

/** The SQL of the population's records that meet a condition. */
const recordsSql = ({ variants = 1, factor = '1' }: Population, where: string): string =>
  `SELECT dense_rank() OVER (ORDER BY subject, variant) AS subject,
      COLUMNS(* EXCLUDE (subject, variant, spend)) AS 'raw.\\0', (spend * ${factor})::BIGINT AS "raw.spend"
    FROM purchase, range(${variants}) variants(variant) WHERE ${where}`;

/** Declares the `heaviest` that `table new` would measure in the whole year's records. */
export const withHeaviest = async (year: Year, population: Population): Promise<Year> => {
  const { db, catalogue } = year;
  const sql = { rows: async (text: string) => (await db.runAndReadAll(text)).getRowObjects() };
  const weights = await weightsIn(sql, `(${recordsSql(population, 'true')})`, weighedIn(catalogue, 'retail.purchase'));
  const declaring = <Item>(item: Item): Item => {
    const weight = weights.find(({ of }) => of === item);
    return weight ? { ...item, heaviest: roundHeaviest(weight.percent) } : item;
  };
  const domains = catalogue.domains.map(declaring);
  return { ...year, catalogue: { ...catalogue, domains, queryAttributes: catalogue.queryAttributes.map(declaring) } };
};

/** Opens three Vaults that hold only the batch's records. `ending` closes them. */
export const vaultsFor = async (
  { db, catalogue }: Year,
  population: Population,
  { where }: Batch,
  ending: AsyncDisposableStack,
): Promise<LocalGroup> => {
  const file = join(ending.use(await mkdtempDisposable(join(tmpdir(), 'scs-year-'))).path, 'records.parquet');
  await db.run(`COPY (${recordsSql(population, where)} ORDER BY 1) TO '${file}'`);
  const snapshot = ending.use(await LocalSnapshot.open(file));
  return groupOf(
    catalogue,
    multiplied(snapshot, population.copies),
    productionPolicy().privacy.minimumResultCardinality,
  );
};

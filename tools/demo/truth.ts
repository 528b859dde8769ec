/**
 * The exact answers to SQL, which no party of the protocol sees. DuckDB runs the same statements on
 * the raw files, for the households that consented.
 */
import { enterprises, withDuckDb, type DemoData } from './data.ts';

export interface NoisedNumber {
  readonly value: number;
  /** An open end of the 95 % interval is null. */
  readonly low: number | null;
  readonly high: number | null;
  /** Present if the number may be biased. */
  readonly noiseOnly?: true;
  /** Present if its group may be empty. */
  readonly faint?: true;
  readonly unbiased?: { readonly low: number | null; readonly high: number | null };
}
/** A statement's answer, as `-o json` prints it. */
export interface SqlAnswer {
  readonly title?: string;
  readonly sql: string;
  readonly columns: readonly {
    readonly name: string;
    readonly noised: boolean;
    readonly unit?: string;
    readonly bound?: string;
  }[];
  readonly rows: readonly Readonly<Record<string, NoisedNumber | string | boolean | null>>[];
  readonly suppressed: readonly unknown[];
}
export interface ComparedNumber extends NoisedNumber {
  /** The row's exact columns, such as a month or an age group. */
  readonly cell: string;
  readonly column: string;
  /** This is undefined where noise lifted an empty cell into view. */
  readonly truth: number | undefined;
}

/** Builds a subquery of the subjects whose latest decision on `usage` is a grant. */
export const consentingSql = (files: readonly string[], usage: string): string => {
  const decisions = files.map((file) => `FROM '${file}'`).join(' UNION ALL ');
  return `(SELECT subject FROM (${decisions})
    WHERE usage = '${usage}' GROUP BY subject HAVING arg_max(state, time) = 'granted')`;
};

/** Builds the SQL that creates the tables which a statement reads. */
export type TruthTables = (data: DemoData, usage?: string) => string;

const purchasesSql = ({ raw, consents }: DemoData, usage = 'analytics'): string => `
  SELECT household_id AS subject, transaction_timestamp::DATE AS purchase_day, basket_id AS basket, department,
    product_category AS category, brand::VARCHAR AS brand, quantity, round(sales_value * 100)::BIGINT AS spend,
    CASE WHEN age IS NULL THEN 'unknown' WHEN age = '65+' THEN '65_and_over' ELSE replace(age, '-', '_to_') END AS age_band,
    CASE WHEN age IS NULL THEN 'unknown' WHEN age IN ('19-24', '25-34', '35-44') THEN 'under_45' ELSE '45_and_over' END AS age_group,
    coalesce(income, 'unknown') AS income_band, coalesce(household_size, 'unknown') AS household_size
  FROM '${raw}/transactions.parquet'
  LEFT JOIN '${raw}/products.parquet' USING (product_id)
  LEFT JOIN '${raw}/demographics.parquet' USING (household_id)
  WHERE 'household-' || household_id IN ${consentingSql(Object.values(consents), usage)}`;

export const purchaseTable: TruthTables = (data, usage) =>
  `CREATE SCHEMA retail; CREATE TABLE retail.purchase AS ${purchasesSql(data, usage)}`;
/** For a few statements, this is faster than making the table. */
export const purchaseView: TruthTables = (data, usage) =>
  `CREATE SCHEMA retail; CREATE VIEW retail.purchase AS ${purchasesSql(data, usage)}`;

/** Keeps the purchases of people who can be matched, and keys them by their hashed address. */
const matchablePurchasesSql = (data: DemoData, usage: string): string => {
  const { records, consents } = data;
  const accounts = enterprises.map(
    (name) =>
      `SELECT subject, '${name}/shoppers' AS vault, sha256(lower("person.email")) AS email
        FROM (SELECT DISTINCT subject, "person.email" FROM '${records[name]}')`,
  );
  return `CREATE VIEW retail.purchase AS
    SELECT p.* EXCLUDE (subject), vault, email FROM (${purchasesSql(data, usage)}) p
    JOIN (${accounts.join(' UNION ALL ')}) a ON a.subject = 'household-' || p.subject
    WHERE email IS NOT NULL AND a.subject IN ${consentingSql(Object.values(consents), 'matching')}`;
};

const matchableContactsSql = ({ club }: DemoData, usage: string): string =>
  `CREATE TABLE brand.contact AS
    SELECT "Email SHA256" AS email, "Campaign" AS campaign, "Group" AS arm, "Sent on" AS contact_day FROM '${club.contacts}'
    WHERE "Member" IN ${consentingSql([club.consents], usage)} AND "Member" IN ${consentingSql([club.consents], 'matching')}`;

/** The pooled rows of the people who have an address and also consent to matching. */
export const joinedTables: TruthTables = (data, usage = 'analytics') =>
  `CREATE SCHEMA retail;
    ${matchablePurchasesSql(data, usage)};
    CREATE MACRO sample_avg(x) AS avg(x);
    CREATE SCHEMA brand;
    ${matchableContactsSql(data, usage)}`;

const FINAL_LIMIT_OR_HAVING = /\s(LIMIT \d+|HAVING [^\n]+ ORDER BY [^\n]+)$/;

/** Noise decides which rows pass a final LIMIT or HAVING, so the truth needs all of them. */
const withAllRows = (sql: string): string => sql.replace(FINAL_LIMIT_OR_HAVING, '');

/** Without this suffix, a timestamp at midnight is spelled like its date. */
const MIDNIGHT = /[ T]00:00:00.*/;

/** Names a row by the values of its exact columns, as in "2017-03-01 / under_45". */
export const cellName = (values: readonly unknown[]): string =>
  values.map((value) => String(value).replace(MIDNIGHT, '')).join(' / ');

/** A row from DuckDB, with its values in the order of the answer's columns. */
type TrueRow = readonly unknown[];

const indexByCell = (trueRows: readonly TrueRow[], columns: SqlAnswer['columns']): Map<string, TrueRow> => {
  const rowsByCell = new Map<string, TrueRow>();
  for (const row of trueRows) {
    const keys = row.filter((_, i) => !columns[i]!.noised);
    rowsByCell.set(cellName(keys), row);
  }
  return rowsByCell;
};

const compareAnswer = ({ columns, rows }: SqlAnswer, trueRows: readonly TrueRow[]): ComparedNumber[] => {
  const trueRowsByCell = indexByCell(trueRows, columns);
  const keyColumns = columns.filter(({ noised }) => !noised);
  const compared: ComparedNumber[] = [];
  for (const row of rows) {
    const cell = cellName(keyColumns.map(({ name }) => row[name]));
    for (const [i, { name: column }] of columns.entries()) {
      const value = row[column];
      const isNoisedNumber = typeof value === 'object' && value !== null;
      if (!isNoisedNumber) continue;
      const trueValue = trueRowsByCell.get(cell)?.[i];
      const truth = trueValue === undefined ? undefined : Number(trueValue);
      // Prefer the unbiased interval, because an open one would hold any truth.
      compared.push({ ...value, ...value.unbiased, cell, column, truth });
    }
  }
  return compared;
};

/** Pairs each noised number of each answer with its truth on the tables that `creation` makes. */
export const compareOnTables = (creation: string, answers: readonly SqlAnswer[]): Promise<ComparedNumber[][]> =>
  withDuckDb(async (db) => {
    await db.run(creation);
    const compared: ComparedNumber[][] = [];
    for (const answer of answers) {
      const reader = await db.runAndReadAll(withAllRows(answer.sql));
      compared.push(compareAnswer(answer, reader.getRows()));
    }
    return compared;
  });

/** Compares on the demo's records. The usage must be analytics. */
export const compareWithTruth = (
  data: DemoData,
  answers: readonly SqlAnswer[],
  tables = purchaseTable,
): Promise<ComparedNumber[][]> => compareOnTables(tables(data), answers);

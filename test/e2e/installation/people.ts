/**
 * Generates receipts of 9,000 people in three Vaults from fixed seeds, for
 * examples/retail/catalogue.yaml. Also computes the true answers with plain SQL on the same files.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { enterprises, withDuckDb, type Enterprise } from '../../../tools/demo/data.ts';
import { dataFolder } from '../../../tools/demo/folders.ts';

export const RECEIPTS = 'retail.receipt';
/**
 * One more person in each Vault, who consents to everything and bought a coffee at Luckin's in
 * Singapore.
 */
export const NAMED: Readonly<Record<Enterprise, string>> = { alder: 'ann', birch: 'bea', cedar: 'cem' };
const PEOPLE = 3_000;
const LINES = 12;

type Files = Readonly<Record<Enterprise, string>>;
export interface People {
  readonly records: Files;
  readonly consents: Files;
  /** Files with only the named person, to import again after an erasure. */
  readonly named: Readonly<Record<Enterprise, { readonly records: string; readonly consents: string }>>;
}

const draw = (of: string): string => `(('0x' || substr(md5(${of}), 1, 8))::BIGINT % 100)`;
const DECISIONS = `SELECT subject, usage, named, CASE WHEN named THEN 99 ELSE ${draw("'c/' || subject || '/' || usage")} END AS draw
  FROM people, (SELECT unnest(['personal', 'marketing', 'analytics', 'training']) AS usage)`;

const folder = join(dataFolder(), 'receipts');
const at = (name: string, what: string): string => join(folder, `${name}-${what}.parquet`);
const of = <T>(make: (name: Enterprise) => T): Readonly<Record<Enterprise, T>> => ({
  alder: make('alder'),
  birch: make('birch'),
  cedar: make('cedar'),
});
/** The files that `writePeople` writes. */
export const people: People = {
  records: of((name) => at(name, 'records')),
  consents: of((name) => at(name, 'consents')),
  named: of((name) => ({ records: at(name, 'named-records'), consents: at(name, 'named-consents') })),
};

export const writePeople = async (): Promise<void> => {
  mkdirSync(folder, { recursive: true });
  await withDuckDb(async (db) => {
    for (const name of enterprises) {
      await db.run(`CREATE OR REPLACE TABLE people AS
        SELECT '${name}-' || n AS subject, false AS named FROM range(${PEOPLE}) t(n) UNION ALL SELECT '${NAMED[name]}', true`);
      await db.run(`CREATE OR REPLACE TABLE receipts AS
        SELECT subject, named, '0x' || sha256('producer/' || subject) AS producer,
          CASE WHEN named THEN DATE '2026-10-20' ELSE DATE '2026-09-01' + (${draw("'d/' || k")} * 60 // 100)::INTEGER END AS "receipt.day",
          CASE WHEN named OR ${draw("'t/' || k")} < 50 THEN 'Singapore' WHEN ${draw("'t/' || k")} < 75 THEN 'Jakarta' ELSE 'Hanoi' END AS "receipt.city",
          CASE WHEN named OR ${draw("'m/' || k")} < 15 THEN 'Luckin Coffee' ELSE 'Corner Shop' END AS "receipt.merchant",
          CASE WHEN named OR ${draw("'i/' || k")} < 40 THEN 'latte' ELSE 'lunch' END AS "receipt.item",
          200 + ${draw("'p/' || k")} * 5 AS "receipt.cents",
          ['25-34', '45-54', NULL][1 + ${draw("'a/' || subject")} % 3] AS "household.age",
          NULL::VARCHAR AS "person.email"
        FROM (SELECT *, subject || '/' || line AS k FROM people, range(${LINES}) l(line))`);
      await db.run(`CREATE OR REPLACE TABLE consents AS
        SELECT subject, usage, 'granted' AS state, TIMESTAMPTZ '2026-09-01 00:00:00Z' AS time, named FROM (${DECISIONS}) WHERE draw >= 12
        UNION ALL SELECT subject, usage, 'revoked', TIMESTAMPTZ '2026-09-02 00:00:00Z', named FROM (${DECISIONS}) WHERE draw BETWEEN 12 AND 19`);
      for (const [table, all, named] of [
        ['receipts', people.records[name], people.named[name].records],
        ['consents', people.consents[name], people.named[name].consents],
      ] as const) {
        await db.run(`COPY (SELECT * EXCLUDE (named) FROM ${table} ORDER BY ALL) TO '${all}' (FORMAT parquet)`);
        await db.run(
          `COPY (SELECT * EXCLUDE (named) FROM ${table} WHERE named ORDER BY ALL) TO '${named}' (FORMAT parquet)`,
        );
      }
    }
  });
};

const consenting = (files: readonly string[], usage: string): string =>
  `SELECT subject FROM read_parquet([${files.map((file) => `'${file}'`).join(', ')}]) WHERE usage = '${usage}'
   GROUP BY subject HAVING arg_max(state, time) = 'granted'`;

export interface TrueSpending {
  readonly label: string;
  readonly count: number;
  readonly sum: number;
  readonly median: number;
}
/**
 * Returns the spending of consenting people in Singapore in October by age, clipped to `clip` cents
 * per person.
 */
export const trueSpending = ({ records, consents }: People, clip: number): Promise<readonly TrueSpending[]> =>
  withDuckDb(async (db) => {
    const reader = await db.runAndReadAll(`
      WITH totals AS (
        SELECT subject, any_value("household.age") AS age, least(sum("receipt.cents"), ${clip}) AS total
        FROM read_parquet([${Object.values(records)
          .map((file) => `'${file}'`)
          .join(', ')}])
        WHERE "receipt.city" = 'Singapore' AND "receipt.day" >= DATE '2026-10-01' AND "receipt.day" < DATE '2026-10-31'
          AND subject IN (${consenting(Object.values(consents), 'analytics')})
        GROUP BY subject)
      SELECT CASE age WHEN '25-34' THEN 'under_45' WHEN '45-54' THEN '45_and_over' ELSE 'unknown' END AS label,
        count(*)::INTEGER AS count, sum(total)::DOUBLE AS sum, median(total)::DOUBLE AS median
      FROM totals GROUP BY label`);
    const found = reader.getRowObjects() as unknown[] as TrueSpending[];
    return ['under_45', '45_and_over', 'unknown'].map((label) => found.find((row) => row.label === label)!);
  });

/**
 * Luckin's customers of one Vault from the 17th to the 30th of October who consent to marketing.
 */
export const trueAudience = ({ records, consents }: People, name: Enterprise): Promise<readonly string[]> =>
  withDuckDb(async (db) => {
    const reader = await db.runAndReadAll(`
      SELECT DISTINCT subject FROM read_parquet('${records[name]}')
      WHERE "receipt.merchant" = 'Luckin Coffee' AND "receipt.day" >= DATE '2026-10-17' AND "receipt.day" < DATE '2026-10-31'
        AND subject IN (${consenting([consents[name]], 'marketing')})
      ORDER BY subject`);
    return reader.getRows().map(([subject]) => String(subject));
  });

/**
 * How many consenting people bought coffee in Singapore in October: under 45, older, and of unknown
 * age.
 */
export const trueCoffeeBuyers = ({ records, consents }: People): Promise<readonly number[]> =>
  withDuckDb(async (db) => {
    const files = Object.values(records).map((file) => `'${file}'`);
    const reader = await db.runAndReadAll(`
      SELECT count(DISTINCT subject) FROM read_parquet([${files.join(', ')}])
      WHERE "receipt.city" = 'Singapore' AND "receipt.item" = 'latte'
        AND "receipt.day" >= DATE '2026-10-01' AND "receipt.day" < DATE '2026-10-31'
        AND subject IN (${consenting(Object.values(consents), 'analytics')})
      GROUP BY "household.age" ORDER BY "household.age" NULLS LAST`);
    return reader.getRows().map(([count]) => Number(count));
  });

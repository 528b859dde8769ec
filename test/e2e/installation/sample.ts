/** A fifth of the demo's households, with all of their records and consents. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { drawSql } from '../../../tools/demo/club-data.ts';
import { enterprises, withDuckDb, type DemoData } from '../../../tools/demo/data.ts';
import { dataFolder } from '../../../tools/demo/folders.ts';

/** The address decides, so that a person stays in both of their Vaults. */
const IS_CHOSEN = `${drawSql('coalesce(lower("person.email"), subject)', "'sample'")} < 20`;

/** The truths count only households with a consent, so they hold for the sample too. */
export const sampleOf = async (all: DemoData): Promise<DemoData> => {
  const folder = join(dataFolder(), 'sample');
  mkdirSync(folder, { recursive: true });
  const records = { ...all.records };
  const consents = { ...all.consents };
  await withDuckDb(async (db) => {
    for (const name of enterprises) {
      records[name] = join(folder, `${name}.parquet`);
      consents[name] = join(folder, `${name}-consents.parquet`);
      await db.run(`CREATE OR REPLACE TABLE chosen AS
        SELECT subject FROM (SELECT DISTINCT subject, "person.email" FROM '${all.records[name]}') WHERE ${IS_CHOSEN}`);
      await db.run(`COPY (FROM '${all.records[name]}' SEMI JOIN chosen USING (subject)) TO '${records[name]}'`);
      await db.run(`COPY (FROM '${all.consents[name]}' SEMI JOIN chosen USING (subject)) TO '${consents[name]}'`);
    }
  });
  return { ...all, records, consents };
};

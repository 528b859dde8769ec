/**
 * Runs examples/retail/complete-journey.sql on the real data, and lets the plugin check each file
 * that it writes.
 */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withDuckDb } from '../../../tools/demo/data.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { scenario } from '../installation/scenario.ts';
import { system } from '../installation/system.ts';

const expectConverted = async (): Promise<void> => {
  const { data, group } = system;
  const folder = await mkdtemp(join(tmpdir(), 'scs-journey-'));
  try {
    const script = await readFile(join(repository, 'examples/retail/complete-journey.sql'), 'utf8');
    await withDuckDb(async (db) => {
      await db.run(`SET file_search_path = '${data.raw}'; ${script.replaceAll(") TO '", `) TO '${folder}/`)}`);
      const totals = await db.runAndReadAll(
        `SELECT count(*), count(DISTINCT subject) FROM '${folder}/retail.purchase.parquet'`,
      );
      expect(totals.getRows()).toEqual([[1_469_307n, 2469n]]);
      // The plugin reads every row, and a sample shows the columns' types as well.
      await db.run(
        `COPY (FROM '${folder}/retail.purchase.parquet' USING SAMPLE 5000 (reservoir, 1)) TO '${folder}/sample.parquet'`,
      );
    });
    const catalogue = join(repository, 'examples/retail/catalogue.yaml');
    const files = {
      'retail.household': 'retail.household',
      'retail.purchase': 'sample',
      'retail.campaign': 'retail.campaign',
    };
    for (const [domain, file] of Object.entries(files))
      await group.symphony(
        'table',
        'check',
        join(folder, `${file}.parquet`),
        '--table',
        domain,
        '--catalogue',
        catalogue,
      );
  } finally {
    await rm(folder, { recursive: true });
  }
};

export const completeJourney = scenario('The Complete Journey', () => {
  test('the SQL example converts it into files that a Vault takes', () => expectConverted());
});

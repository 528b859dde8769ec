/** docs/start/your-own-data.md: alder opens a Vault for a new table, and deletes it again. */
import { rm } from 'node:fs/promises';
import { test } from 'vitest';
import { expectOwnDataPageWorks } from '../../group/own-data-page.ts';
import { aReadersShell, closeVaults } from '../installation/reader.ts';
import { scenario } from '../installation/scenario.ts';
import { clubHasItsTable } from './campaign-lift.ts';

/** This changes the catalogue, so it comes before the tasks of other scenarios are planned. */
export const ownData = scenario('the page "Your own data"', () => {
  test('G5, C5: its commands lead from a file to an answer', async () => {
    // Only one proposal at a time may close the epoch.
    await clubHasItsTable();
    const { cwd, env } = await aReadersShell();
    try {
      await expectOwnDataPageWorks(cwd, env);
    } finally {
      await rm(cwd, { recursive: true });
      await closeVaults('patients', ['alder']);
    }
  });
});

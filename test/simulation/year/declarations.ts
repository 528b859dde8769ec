/**
 * Events in which an owner declares something, and a fault stands between that and the Vault. The
 * analyst asks in the midst of each, and the model in `declared.ts` judges the answer.
 */
import { expect } from 'vitest';
import type { YearEvent } from './changes.ts';
import { TABLE } from './patients.ts';
import type { Pilot } from './pilot.ts';
import { askWhoeverAnswers, OF_ANY_SITE } from './promises.ts';
import type { Site } from './site.ts';

const NEWCOMERS = 40;

const expectRefusal = async (pilot: Pilot, site: Site, code: string, statement?: string): Promise<void> => {
  const { parts } = await askWhoeverAnswers(pilot, statement);
  expect(parts.find(({ vault }) => vault === site.vault)?.refusal?.code).toBe(code);
};

/** Returns the name of the newcomers' file. All earlier files are back by then. */
const loseNewcomers = async (pilot: Pilot, site: Site): Promise<string> => {
  if (site.spec.backup) await site.must('backup');
  const file = await site.enrol(NEWCOMERS);
  await pilot.loseAndRestore(site);
  for (const missing of await site.missingImports()) if (missing.file !== file) await site.importFile(missing.file);
  return file;
};

export const importIsLostAndReturns: YearEvent = async (pilot, site) => {
  const file = await loseNewcomers(pilot, site);
  // No other event stores an answer to this statement.
  const everybody = `SELECT count(*) AS patients FROM ${TABLE} WHERE smoker OR NOT smoker`;
  await expectRefusal(pilot, site, 'RecordsMissing', everybody);
  await site.importFile(file);
  expect(await pilot.must('sql', everybody, ...OF_ANY_SITE)).toContain('If they have come back since, --fresh');
};

export const importIsLostAndWaived: YearEvent = async (pilot, site) => {
  await loseNewcomers(pilot, site);
  await site.start();
  await expectRefusal(pilot, site, 'RecordsMissing');
  for (const { lost } of await site.missingImports()) await site.waive(lost.id);
  site.declared.patients -= NEWCOMERS;
};

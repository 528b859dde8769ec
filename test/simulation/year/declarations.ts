/**
 * Events in which an owner declares something, and a fault stands between that and the Vault. The
 * analyst asks in the midst of each, and the model in `declared.ts` judges the answer.
 */
import { expect } from 'vitest';
import { Source, type VaultSpec } from '@scs/protocol/resources';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import type { YearEvent } from './changes.ts';
import { nameOf, TABLE } from './patients.ts';
import { DAY_MS, MINUTE_MS, type Pilot } from './pilot.ts';
import { askWhoeverAnswers, FAITHFUL, OF_ANY_SITE } from './promises.ts';
import type { Site } from './site.ts';

const NEWCOMERS = 40;

const expectRefusal = async (pilot: Pilot, site: Site, code: string, statement?: string): Promise<void> => {
  const { parts } = await askWhoeverAnswers(pilot, statement);
  expect(parts.find(({ vault }) => vault === site.vault)?.refusal?.code).toBe(code);
};

/** The pod is not replaced, and the masters keep the old offer, so only the Vault can refuse. */
const analystIsExcluded =
  (code: string, alongside: (spec: VaultSpec) => Partial<VaultSpec>): YearEvent =>
  async (pilot, site) => {
    const before = site.spec;
    await site.applyWithoutRollout({ ...before, actors: [actorKey('nobody').address], ...alongside(before) });
    await expectRefusal(pilot, site, code);
    await site.applyWithoutRollout(before);
  };
export const accessEndsWithoutRestart = analystIsExcluded('ActorNotPermitted', () => ({}));
export const changeOfAccessFailsToRollOut = analystIsExcluded('ManifestNotApplied', ({ domains }) => ({
  domains: domains.map((domain) => ({ ...domain, classes: ['query'] })),
}));

const NIGHTLY = Source.parse({
  format: 'csv',
  path: 'consents.csv',
  whole: true,
  consents: { subject: 'who', state: 'state', time: ['time'], usages: [{ usage: 'analytics' }] },
  schedule: { cron: '0 0 * * *' },
});

/** The nightly export has a revocation, which may take `graceMs` from the read that is due. */
const consentFileBreaks =
  (graceMs: number, damage: (text: string) => string): YearEvent =>
  async (pilot, site) => {
    const before = site.spec;
    const rowOf = (patient: number, state: string) => `${nameOf(patient)},${state},${new Date().toISOString()}\n`;
    const earlier = `who,state,time\n${rowOf(FAITHFUL, 'granted')}`;
    await site.applyWithoutRollout({ ...before, sources: [NIGHTLY] });
    expect(await site.readConsents(earlier)).toMatchObject({ ok: true });

    pilot.advance(DAY_MS - (Date.now() % DAY_MS));
    const patient = site.declared.consenting.at(-1)!;
    const whole = earlier + rowOf(patient, 'revoked');
    site.declared.revoke(patient, Date.now() + graceMs);
    expect(await site.readConsents(damage(whole))).toMatchObject({ code: 'SourceFailed' });
    expect((await askWhoeverAnswers(pilot)).survivors).toContain(site.vault);

    pilot.advance(DAY_MS + MINUTE_MS);
    await site.start();
    await expectRefusal(pilot, site, 'ConsentsOverdue');
    expect(await site.readConsents(whole)).toMatchObject({ ok: true });
    // The calendar jumps over weeks, in which a nightly source would go unread.
    await site.applyWithoutRollout(before);
    await site.command('sources');
  };
export const consentFileHasOddCell = consentFileBreaks(0, (text) => text.replace('granted', 'pending'));
export const consentFileHasOtherHeading = consentFileBreaks(DAY_MS, (text) => text.replace('who', 'mrn'));

/** Returns the name of the newcomers' file. All earlier files are back by then. */
const loseNewcomers = async (pilot: Pilot, site: Site): Promise<string> => {
  if (site.backups) await site.must('backup');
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

/** The Vault knows these two only from its journal, and the owner types their names in capitals. */
export const namesAreRespeltAfterRestore: YearEvent = async (pilot, site) => {
  const file = await loseNewcomers(pilot, site);
  const [revoking, erasing] = site.declared.consenting.slice(-2) as [number, number];
  site.declared.revoke(revoking);
  await site.command('consent', { subject: nameOf(revoking).toUpperCase(), usage: 'analytics', state: 'revoked' });
  site.declared.erase(erasing);
  await site.command('erase', { subject: nameOf(erasing).toUpperCase() });
  await site.importFile(file);
};

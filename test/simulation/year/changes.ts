/** The ordinary changes of a simulated year: people, tables, members and the calendar. */
import { expect } from 'vitest';
import { aCatalogueChange } from '@scs/protocol/testing/governance/catalogue-change.ts';
import { aDeparture, aKeyChange, aRegistration } from '@scs/protocol/testing/governance/joining.ts';
import { closeEpoch, enact } from '@scs/protocol/testing/governance/proposals.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { parseTableFile } from '@scs/client/tables';
import { hasFinding, nameOf, TABLE, tableFile } from './patients.ts';
import { DAY_MS, type Pilot } from './pilot.ts';
import { expectBudgetKept, expectNear, FAITHFUL, QUESTION } from './promises.ts';
import type { Site } from './site.ts';

/** `site` is the hospital that the seed has chosen for the event. */
export type YearEvent = (pilot: Pilot, site: Site) => Promise<void>;

export const peopleWithdraw: YearEvent = async (_, site) => {
  const [revoking, erasing] = site.declared.consenting.filter((patient) => patient !== FAITHFUL) as [number, number];
  await site.must('consent', { subject: nameOf(revoking), usage: 'analytics', state: 'revoked' });
  site.declared.revoke(revoking);
  await site.must('erase', { subject: nameOf(erasing) });
  site.declared.erase(erasing);
};

export const patientsAreEnrolled: YearEvent = async (_, site) => {
  site.declared.patients += 40;
  await Promise.all([site.importAll(), site.backups && site.must('backup')]);
};

const supplyColumns = async (site: Site): Promise<void> => {
  await site.importAll();
  await site.register();
};

/** One hospital is late with the new column, and the answer says so until it has imported. */
export const columnIsAdded: YearEvent = async (pilot, late) => {
  const { world, sites } = pilot;
  const column = `finding_${late.columns.length + 1}`;
  const { changes } = parseTableFile(tableFile([...late.columns, column]));
  world.block(aCatalogueChange(world, changes.slice(-1)));
  closeEpoch(world);
  for (const site of sites) {
    await site.apply({ semanticVersion: world.state.must('meta').semanticVersion });
    site.columns.push(column);
    if (site !== late) await supplyColumns(site);
  }
  const question = ['sql', `SELECT count(*) AS patients FROM ${TABLE} WHERE ${column}`, '--budget', '2%', '-o', 'json'];
  const truthAt = (some: readonly Site[]): number =>
    some.flatMap(({ declared }) => declared.consenting.filter(hasFinding)).length;
  const partial = expectNear(await pilot.must(...question), truthAt(sites.filter((site) => site !== late)));
  expect(partial.warnings.join()).toContain(`not supplied by ${late.vault}`);
  await supplyColumns(late);
  expect(expectNear(await pilot.must(...question), truthAt(sites)).warnings.join()).not.toContain('not supplied');
};

export const analystIsReplaced: YearEvent = async (pilot) => {
  const { world, masters } = pilot;
  enact(world, { kind: 'dismiss', enterprise: actorKey(masters.analyst).address });
  expect((await pilot.run(...QUESTION)).err).toContain('ActorNotActive');
  masters.analyst = `analyst-${masters.tasks.length}`;
  await pilot.makeKeys(masters.analyst);
  world.block(aRegistration(world, masters.analyst));
  for (const site of pilot.sites) await site.apply({ actors: [actorKey(masters.analyst).address] });
};

export const analystGetsNewKey: YearEvent = async (pilot) => {
  const { world, masters } = pilot;
  const old = masters.analyst;
  masters.analyst = `analyst-${masters.tasks.length}`;
  await pilot.makeKeys(masters.analyst);
  enact(world, aKeyChange(world, old, masters.analyst));
  expect((await pilot.run(...QUESTION)).err).toContain('vault accept-key');
  const change = { from: actorKey(old).address, to: actorKey(masters.analyst).address };
  for (const site of pilot.sites)
    await site.apply({ actors: [change.to], keyChanges: [...(site.spec.keyChanges ?? []), change] });
};

/** Cedar begins with the tables and the analyst that alder has accepted by then. */
export const hospitalJoins: YearEvent = (pilot) => {
  const { spec, columns } = pilot.hospital('alder');
  const cedar = pilot.hospital('cedar');
  cedar.spec = { ...spec, enterprise: cedar.spec.enterprise };
  cedar.columns.push(...columns);
  return pilot.open(cedar);
};

export const hospitalLeaves: YearEvent = async (pilot, site) => {
  pilot.world.block(aDeparture(pilot.world, site.name));
  pilot.advance(pilot.world.genesis.policy.epoch.lengthMs);
  await site.stop();
  pilot.sites = pilot.sites.filter((one) => one !== site);
};

/** The analyst takes all that the refusal says is left, and then waits as the next one says. */
export const budgetEndsBeforeNewYear: YearEvent = async (pilot) => {
  const newYear = Date.UTC(new Date().getUTCFullYear() + 1, 0);
  pilot.advance(newYear - DAY_MS - Date.now());
  await pilot.must(...QUESTION, '--budget', '5%');
  const { err } = await pilot.run(...QUESTION, '--budget', '97%');
  const [, left = err] = /Ask with --budget (\S+) or less/.exec(err) ?? [];
  await pilot.must(...QUESTION, '--budget', left);
  expect((await pilot.run(...QUESTION, '--budget', '1%')).err).toContain('until budget comes back');
  for (const site of pilot.sites) await expectBudgetKept(pilot, site);
  pilot.advance(2 * DAY_MS);
  await pilot.must(...QUESTION, '--budget', '5%');
};

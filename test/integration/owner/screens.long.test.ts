/** The owners' screens say what the commands say, and stay current. */
import type { Page } from 'playwright-core';
import { afterAll, expect, test } from 'vitest';
import { ROASTERY } from '@scs/vault/testing/a-group.ts';
import { activate } from '../browser/activate.ts';
import { openBrowser } from '../browser/chromium.ts';
import { aConsole, look, patients, poll, press, shows } from './rig.ts';

const browser = await openBrowser();
afterAll(() => browser.close());

const card = (page: Page, name: string) => page.getByRole('region', { name });
const APPROVED_ONLY = { actors: [], rules: [{ actor: 'roastery', statements: 'approved' }] };

test('the overview has the notes of the commands, early revocations, and each change', async () => {
  const vault = await aConsole(browser);
  const page = await vault.open('Overview');
  await shows(page.locator('main'), /As of [\d-]+ [\d:]+ UTC.*Nothing has been imported/s);

  const basis = ['--grant', 'analytics', '--basis', 'Contract'];
  expect(await vault.command('import', '-f', await vault.file('all.csv', ...patients(100)), ...basis)).toMatchObject({
    code: 0,
  });
  await vault.file('no/1.csv', 'who,state,time', 'p1,revoked,2020-01-01T00:00:00Z', 'zed,revoked,2020-01-01T00:00:00Z');
  const consents = { subject: 'who', state: 'state', time: ['time'], usages: [{ usage: 'analytics' }] };
  vault.apply({ sources: [{ name: 'opt-outs', format: 'csv', path: 'no/', consents, schedule: { cron: '@daily' } }] });
  expect((await vault.command('sources')).out).toContain('stops nobody');
  await poll(page);
  await shows(card(page, 'Sources'), 'stops nobody');
  expect(await card(page, 'Sources').getByRole('img', { name: 'fine' }).count()).toBe(0);
  await shows(card(page, 'People who consent'), /99 granted and 0 revoked\. Another 2 had revoked earlier/);
  const listed = (await card(page, 'Latest imports').innerText()).toLowerCase();
  const printed = (await vault.command('imports')).out.toLowerCase().split('\n');
  for (const line of printed.filter((one) => !one.includes('held:'))) expect(listed).toContain(line.trim());
  await look(page, 'notes');

  const partial = ['-f', await vault.file('three.csv', 'subject,age', 'x,30', 'y,40', 'z,50')];
  expect((await vault.command('import', ...partial)).err).toContain('lacks column smoker');
  await vault.command('import', ...partial, '--mapping', '{ accept: ["columns-lacking:smoker"] }');
  await poll(page);
  await shows(page.getByRole('alert').first(), /not supply study.patient.smoker.*--undo.*deletes every record/s);
  const [, number] = /Import (\d+) .*three\.csv/.exec(await card(page, 'Latest imports').innerText())!;
  await vault.command('import', '--undo', number!);
  await poll(page);
  await shows(card(page, 'Latest imports'), 'Taken back');
  expect(await page.getByText('not supply').count()).toBe(0);
});

test('the page and the command name a decline before they overturn it', async () => {
  const vault = await aConsole(browser);
  vault.apply(APPROVED_ONLY);
  const statement = 'SELECT count(*) FROM patient WHERE age >= 60';
  await vault.ask('elderly', statement);
  const page = await vault.open('Requests');
  const stale = await vault.open('Requests');
  await shows(stale.locator('main'), 'Request 1');
  await press(page, 'Decline…');
  await page.getByLabel('Reason').fill('No\u200B');
  await press(page, 'Decline');
  await shows(page.getByRole('alert'), /^An entry is not valid\s+Write the reason as one line/);
  await page.getByLabel('Reason').fill('Leave out the age.');
  await press(page, 'Decline');
  await shows(page.locator('main'), /Request 1 is declined.*Decided/s);
  await press(stale, 'Approve');
  await shows(stale.locator('main'), /not applied.*Leave out the age.*Decided/s);
  await activate(stale.locator('.entry > summary'));
  await press(stale, 'Approve…');
  await shows(stale.locator('main'), 'This would overturn a decline');
  await look(stale, 'overturning');

  const byFile = ['-f', await vault.file('report.sql', statement), '--for', 'roastery'];
  const { err } = await vault.command('approve', ...byFile);
  const advice = /Leave out the age.* add (--overturn 1)/s.exec(err)![1]!.split(' ');
  expect((await vault.command('approve', ...byFile, ...advice)).out).toMatch(/^Request 2 .* approved/);
});

test('the log finds a column by the name that it prints, and says so of an unknown one', async () => {
  const vault = await aConsole(browser);
  const use = { uid: 'one', submitter: ROASTERY, usage: 'analytics', tables: ['study.patient'], microRho: '0' };
  const reads = [{ table: 'study.patient', column: 'age' }];
  const time = Date.parse('2026-03-01T23:30:00Z');
  await vault.store.noteUse({ ...use, reads, time, outcome: 'answered', isFinal: true }, true);

  expect((await vault.command('log', '--column', 'study.patient.age')).out).toMatch(/^2026-03-01T23:30:00Z/);
  const page = await vault.open('Log');
  await page.getByLabel('Reads the column').fill('agee');
  await shows(page.locator('main'), /no column agee.*The nearest is age/s);
  expect(await page.locator('.entry').count()).toBe(0);
  await look(page, 'unknown-column');
  await page.getByLabel('Reads the column').fill('Study.Patient.Age');
  await shows(page.locator('main'), '2026-03-01 23:30:00 UTC');
  await look(page, 'log-in-utc');
});

const STUDY = `name: smokers
title: Smokers
purpose: How many smoke?
budget: 40%
cohort:
  sql: SELECT subject, age, smoker FROM patient
steps:
  table1: { kind: baseline }`;

test("a study's page promises nothing for a submitter who needs no approval", async () => {
  const vault = await aConsole(browser);
  const file = await vault.file('study.yaml', STUDY);
  const page = await vault.open('Requests');
  await page.getByLabel("The study's file").setInputFiles(file);
  await page.getByLabel('Who may run it').selectOption({ label: 'roastery' });
  await shows(page.locator('main'), /Not binding\s+This submitter needs no approval/);
  expect(await page.locator('main').innerText()).not.toMatch(/computes only|Approve the study/);
  await look(page, 'unbound-study');
  vault.apply(APPROVED_ONLY);
  const { out } = await vault.command('requests', '-f', file, '--for', 'roastery');
  expect([out.includes('computes only'), out.includes('not binding')]).toEqual([true, false]);
});

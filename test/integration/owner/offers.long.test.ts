import { afterAll, expect, onTestFinished, test } from 'vitest';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { ROASTERY } from '@scs/vault/testing/a-group.ts';
import { Issuer, openRights, rightsManifest } from '@scs/vault/testing/a-rights.ts';
import { keepAudience } from '@scs/vault/testing/an-audience.ts';
import { issue, newAuthority } from '../../../tools/cluster/pki/certificates.ts';
import { openBrowser } from '../browser/chromium.ts';
import { writePage } from '../person/phone.ts';
import { showAndWithdrawOffer } from './offer-steps.ts';
import { aConsole, look, patients, poll, press, shows } from './rig.ts';

const browser = await openBrowser();
afterAll(() => browser.close());

test("T1: an offer reaches a member's page, and no owner replaces another's unseen", async () => {
  const vault = await aConsole(browser);
  const basis = ['--grant', 'marketing', '--basis', 'Contract'];
  await vault.command('import', '-f', await vault.file('all.csv', ...patients(5)), ...basis);
  await keepAudience(vault.store, 'regulars', ['p1'], ROASTERY);
  const page = await vault.open('Offers');
  await shows(page.locator('main'), 'set spec.rights');
  expect(await page.getByLabel('Text').count()).toBe(0);
  await look(page, 'no-page-for-offers');

  vault.apply({ rights: rightsManifest((await Issuer.make()).jwks).rights });
  const { seed, publicKey } = testKey('phone');
  await vault.store.addKey({ subject: 'p1', publicKey, by: 'operator' });
  const tls = issue(newAuthority('a browser test'), { user: 'vault' }, ['localhost']);
  await vault.file('tls.crt', tls.certificate);
  await vault.file('tls.key', tls.key);
  // The replay cache rejects anything signed before it started.
  let behindMs = 60_000;
  const options = { certificate: vault.folder, page: await writePage(vault.folder), now: () => Date.now() - behindMs };
  const server = await openRights(vault.folder, vault.store, vault.manifest, options);
  onTestFinished(() => server.close());
  behindMs = 0;
  await poll(page);
  await showAndWithdrawOffer(browser, page, 'roastery/regulars', {
    address: `https://127.0.0.1:${server.port}/`,
    seed,
  });
  expect(await page.getByLabel('Code').inputValue()).toBe('SECOND-CUP');

  await page.getByLabel('Text').fill('My own words');
  await page.reload();
  await shows(page.locator('main'), 'Show the offer');
  await vault.command('activate', '--task', 'regulars', '--message', 'Tea', '--code', 'LEAVES');
  await press(page, 'Show the offer');
  await shows(page.locator('main'), /not applied.*now has the offer "Tea".*LEAVES/s);
  await look(page, 'stale-offer');
  await vault.command('activate', '--task', 'regulars', '--message', 'Cake', '--code', 'CRUMBS');
  await press(page, 'Withdraw');
  await shows(page.locator('main'), /not applied.*CRUMBS/s);
  await press(page, 'Withdraw');
  expect(await page.getByLabel('Text').inputValue()).toBe('My own words');
});

/**
 * C4: the page for data subjects in Debian's Chromium: on a phone, by keyboard alone, by a person
 * who relies on labels.
 */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setDefaultCACertificates } from 'node:tls';
import { publicKeyOf } from '@scs/protocol/core';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import type { RightsServer } from '@scs/vault/internal/rights/server.ts';
import { addDocument } from '@scs/vault/internal/store/subjects/documents.ts';
import { readSubjectConsents, readSubjectRecords } from '@scs/vault/internal/store/subjects/subject-view.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { OURS, ROASTERY } from '@scs/vault/testing/a-group.ts';
import { openRights, rightsManifest, send } from '@scs/vault/testing/a-rights.ts';
import { aFolder, bought, DOMAIN, fill, granted, openStore } from '@scs/vault/testing/a-store.ts';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { issue, newAuthority } from '../../../tools/cluster/pki/certificates.ts';
import { accessibilityViolations } from '../browser/accessibility.ts';
import { activate } from '../browser/activate.ts';
import { openBrowser } from '../browser/chromium.ts';
import { openIssuer, PUBLIC_CLIENT, SECRET_CLIENT, type LoginServer } from '../browser/issuer.ts';
import { gestures, PHONE, writePage } from './phone.ts';

// Chromium drops requests whenever an interface of the machine comes or goes, as those of pods on
// the embedded cluster do.
const again = { retry: 3 };
const HOSTILE = '<img src=x onerror="document.title=1">';
const authority = newAuthority('a browser test');
const certificate = issue(authority, { user: 'vault' }, ['localhost']);

let browser: Browser;
let issuer: LoginServer;
let store: VaultStore;
let server: RightsServer;
let context: BrowserContext;
let page: Page;
let folder: string;
let remove: () => Promise<void>;
let complaints: string[];

beforeAll(async () => {
  browser = await openBrowser();
  issuer = await openIssuer(certificate);
  // The Vault in this process calls the issuer too.
  setDefaultCACertificates([authority.certificate]);
});
afterAll(async () => {
  await browser.close();
  await issuer.close();
});
beforeEach(async () => {
  const made = await aFolder();
  ({ folder, remove } = made);
  store = await openStore(made.folder, { vault: OURS });
  await fill(
    store,
    [bought('ann'), { ...bought('ann'), commodity: HOSTILE, day: '2017-02-28' }, bought('bob')],
    ['ann', 'bob'].map(granted),
  );
  await store.reserve({
    task: 'task-1',
    submitter: ROASTERY,
    nonce: 'n',
    domain: DOMAIN,
    usage: 'marketing',
    ask: 10n,
    limit: 100n,
  });
  const content = Buffer.from('%PDF-1.7 a receipt');
  await addDocument(store, { subject: 'ann', name: 'receipt.pdf', content, time: Date.now() });
  await store.addKey({ subject: 'ann', publicKey: actorKey('phone').publicKey, by: 'operator' });
  const login = {
    clientId: PUBLIC_CLIENT,
    authorizationEndpoint: `${issuer.origin}/auth`,
    tokenEndpoint: `${issuer.origin}/token`,
  };
  const manifest = {
    ...rightsManifest('', { oidc: { issuer: issuer.origin, audience: PUBLIC_CLIENT, jwks: issuer.jwks, login } }),
    matching: { identifiers: ['person.email'], partners: ['birch/shoppers', 'club/members'], hosts: ['cedar'] },
  };
  const tls = join(made.folder, 'browser-tls');
  await mkdir(tls);
  await writeFile(join(tls, 'tls.crt'), certificate.certificate);
  await writeFile(join(tls, 'tls.key'), certificate.key);
  // The replay cache rejects anything signed before it started.
  const began = Date.now() - 60_000;
  let asked = 0;
  server = await openRights(made.folder, store, manifest, {
    certificate: tls,
    page: await writePage(folder),
    now: () => (asked++ === 0 ? began : Date.now()),
  });
  issuer.register(`https://localhost:${server.port}/`);
  context = await browser.newContext({
    ignoreHTTPSErrors: true,
    viewport: PHONE,
    hasTouch: true,
    acceptDownloads: true,
  });
  page = await context.newPage();
  complaints = [];
  page.on('console', (message) => void (message.type() === 'error' && complaints.push(message.text())));
  page.on('pageerror', (error) => void complaints.push(error.message));
  await page.goto(`https://localhost:${server.port}/`);
});
afterEach(async () => {
  await context.close();
  await server.close();
  await store.close();
  await remove();
});

const status = () => page.getByRole('status').last();
const focused = () => page.evaluate<string>('document.activeElement.textContent');
/** Goes to an element as somebody without a pointer does. */
const tabTo = async (name: string): Promise<void> => {
  for (let presses = 0; presses < 60; presses++) {
    await page.keyboard.press('Tab');
    const reached = await page.evaluate<string[]>('[document.activeElement.id, document.activeElement.textContent]');
    if (reached.includes(name)) return;
  }
  throw new Error(`the keyboard does not reach ${name}`);
};
const signInByKey = async (): Promise<void> => {
  await gestures(page).open('Use a key instead');
  await tabTo('Use my key file');
  await page.keyboard.press('Tab');
  await page.keyboard.type(actorKey('phone').seed);
  await page.keyboard.press('Enter');
  await expect.poll(() => status().textContent(), { timeout: 30_000 }).toBe('You are signed in.');
  await page.getByRole('heading', { name: 'What is held' }).waitFor();
};
const consentsOfAnn = async () =>
  (await readSubjectConsents(store, 'ann')).consents.filter(({ granted: is }) => is).map(({ usage }) => usage);

test('C4: by keyboard alone: signed in by a key, one usage revoked, another granted', again, async () => {
  await gestures(page).shows(/^You decide about your data/);
  await gestures(page).look('14-without-receipts');
  await signInByKey();
  expect(await focused()).toBe('Your choices');
  expect(await accessibilityViolations(page)).toEqual([]);
  await tabTo('consent-marketing');
  await page.keyboard.press('Space');
  await expect.poll(() => status().textContent()).toContain('Offers and campaigns: off.');
  await tabTo('consent-training');
  await page.keyboard.press('Space');
  await expect.poll(() => status().textContent()).toBe('Improving models: on.');
  expect(await consentsOfAnn()).toEqual(['training']);
  expect(await page.getByRole('switch', { name: 'Offers and campaigns' }).isChecked()).toBe(false);
  expect(complaints).toEqual([]);
});

test(
  'C4: on a phone, signed in at the issuer: what is held, who used it; nothing needs sideways scrolling; no record becomes markup',
  again,
  async () => {
    await activate(page.getByRole('button', { name: 'Sign in' }));
    await page.getByRole('heading', { name: 'What is held' }).waitFor();
    const held = page.getByRole('list', { name: '2 purchase records' });
    expect(await held.locator('summary').allTextContents()).toEqual([
      'Coffee, 1 March 2017, at Alder',
      `${HOSTILE}, 28 February 2017, at Alder`,
    ]);
    expect(await page.getByRole('list', { name: 'Who used it' }).textContent()).toContain(
      'Roastery is using your purchase records for offers',
    );
    for (const line of await page.locator('summary').all()) await activate(line);
    expect(await page.getByRole('list', { name: 'Budgets' }).textContent()).toContain('1 % used');
    expect(await page.getByRole('progressbar', { name: 'Offers and campaigns' }).getAttribute('value')).toBe('1');
    const words = await page.locator('main').innerText();
    expect(words).toMatch(/Age band\s+25-34.*Version 1 of the policy/s);
    expect(words).toMatch(
      /What may be done.*consented.*By which programs.*fingerprint.*Since when.*Who voted for it.*founded/s,
    );
    expect(words).not.toMatch(/micro-rho|purchase\.day|importedAt/);
    expect(await page.evaluate<boolean>('document.documentElement.scrollWidth <= innerWidth')).toBe(true);
    expect(await page.title()).toBe('Your data');
    expect(page.url()).toBe(`https://localhost:${server.port}/`);
    await gestures(page).look('15-details');
    expect(complaints).toEqual([]);
  },
);

test('C4, J2: matching is off until the person turns it on, and each join is listed', again, async () => {
  await signInByKey();
  await gestures(page).shows(/those at Birch and Club, by your e-mail address/);
  expect(await page.getByRole('switch', { name: 'Matching' }).isChecked()).toBe(false);
  await tabTo('consent-matching');
  await page.keyboard.press('Space');
  await expect.poll(consentsOfAnn).toEqual(['marketing', 'matching']);
  const asked = { task: 'task-2', submitter: ROASTERY, nonce: 'm', domain: DOMAIN, ask: 10n, limit: 100n };
  await store.reserve({
    ...asked,
    usage: 'marketing',
    join: { identifier: 'person.email', partners: ['club/members'] },
  });
  await page.reload();
  expect(await page.getByRole('list', { name: 'Who used it' }).textContent()).toMatch(
    /offers and campaigns, joined with Club.*Your e-mail address was compared with those at Club/,
  );
  expect(complaints).toEqual([]);
});

test.each`
  button                               | name                     | holds
  ${'Download all (JSON)'}             | ${'export.json'}         | ${'"subject":"ann"'}
  ${'Download purchase records (CSV)'} | ${'retail.purchase.csv'} | ${'"25-34","coffee","2017-03-01"'}
  ${'receipt.pdf'}                     | ${'receipt.pdf'}         | ${'%PDF-1.7 a receipt'}
`('C4: $button', again, async ({ button, name, holds }: Record<'button' | 'name' | 'holds', string>) => {
  await signInByKey();
  await tabTo(button);
  const [download] = await Promise.all([page.waitForEvent('download'), page.keyboard.press('Enter')]);
  expect(download.suggestedFilename()).toBe(name);
  expect(await readFile(await download.path(), 'utf8')).toContain(holds);
  expect(complaints).toEqual([]);
});

test('C4: erasing asks twice, can be left, and signs out', again, async () => {
  await signInByKey();
  await tabTo('Erase my data');
  await page.keyboard.press('Enter');
  const dialog = page.getByRole('dialog', { name: 'Erase all of it?' });
  await dialog.waitFor();
  expect(await accessibilityViolations(page)).toEqual([]);
  await page.keyboard.press('Tab');
  await page.keyboard.type('no');
  await page.keyboard.press('Enter');
  await page.keyboard.press('Escape');
  expect(await dialog.isVisible()).toBe(false);
  expect((await readSubjectRecords(store, 'ann', 1))[0]!.total).toBe(2n);
  await page.keyboard.press('Enter');
  await dialog.getByRole('textbox').fill('erase');
  await page.keyboard.press('Enter');
  await expect.poll(() => status().textContent()).toBe('Your data was erased.');
  expect((await readSubjectRecords(store, 'ann', 1))[0]!.total).toBe(0n);
  expect(await page.getByRole('button', { name: 'Sign in' }).isVisible()).toBe(true);
  expect(await page.locator('main').textContent()).not.toContain('Coffee');
  expect(complaints).toEqual([]);
});

test('C4: a key added and removed; a wrong one is told so', again, async () => {
  await signInByKey();
  await gestures(page).open('Details');
  await gestures(page).choose('Add a key file', actorKey('tablet').seed);
  await expect.poll(() => status().textContent()).toBe('The key was added.');
  await tabTo('Make a new key');
  const [download] = await Promise.all([page.waitForEvent('download'), page.keyboard.press('Enter')]);
  const made = await readFile(await download.path(), 'utf8');
  await page.getByRole('button', { name: `Remove key ${publicKeyOf(made).slice(0, 8)}` }).waitFor();
  const remove = page.getByRole('button', { name: `Remove key ${actorKey('tablet').publicKey.slice(0, 8)}` });
  page.once('dialog', (dialog) => void dialog.accept());
  await activate(remove);
  await expect.poll(() => status().textContent()).toBe('The key was removed.');
  await activate(page.getByRole('button', { name: 'Sign out' }));
  await gestures(page).says('You are signed out.');
  await page.reload();
  await gestures(page).open('Use a key instead');
  await page.getByLabel('Your key').fill(actorKey('stranger').seed);
  await page.keyboard.press('Enter');
  await expect.poll(() => status().textContent()).toContain('This key signs nobody in here');
});

test("C4: a client's secret stays in the Vault, and a scope brings the claim", again, async () => {
  const login = {
    clientId: SECRET_CLIENT.id,
    clientSecret: 'alder-client',
    scopes: ['profile'],
    authorizationEndpoint: `${issuer.origin}/auth`,
    tokenEndpoint: `${issuer.origin}/token`,
  };
  const oidc = {
    issuer: issuer.origin,
    audience: login.clientId,
    jwksUrl: `${issuer.origin}/jwks`,
    subjectClaim: 'oid',
    login,
  };
  const logged: unknown[] = [];
  const log = { ...silent, warn: (fields: object) => void logged.push(fields) };
  // The first page may still be loading from the server that is replaced.
  await page.goto('about:blank');
  complaints = [];
  await server.close();
  server = await openRights(folder, store, rightsManifest('', { oidc }), {
    certificate: join(folder, 'browser-tls'),
    client: folder,
    page: await writePage(folder),
    log,
  });
  const redirectUri = `https://localhost:${server.port}/`;
  issuer.register(redirectUri);
  const redeem = async () => {
    const body = JSON.stringify({ code: 'invented', verifier: 'v'.repeat(43), redirectUri });
    return (await send(server.port, { method: 'POST', path: '/v1/sign-in', body })).status;
  };
  expect(await redeem()).toBe(503);
  await writeFile(join(folder, 'clientSecret'), 'outdated');
  expect(await redeem()).toBe(503);
  expect(logged).toEqual([{ code: 'ClientSecretMissing' }, { code: 'ClientRefused' }]);
  await writeFile(join(folder, 'clientSecret'), `${SECRET_CLIENT.secret}\n`);
  expect(await redeem()).toBe(401);

  await page.goto(redirectUri);
  await activate(page.getByRole('button', { name: 'Sign in' }));
  await page.getByRole('list', { name: '2 purchase records' }).waitFor();
  expect(complaints).toEqual([]);
  expect((await send(server.port, { path: '/v1/service' })).text).not.toMatch(/alder-client|clientSecret/);
  expect((await send(server.port, { path: `/?code=${'c'.repeat(2500)}` })).status).toBe(200);
});

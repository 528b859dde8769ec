/** For tests: the subjects' page on a phone, in Debian's Chromium. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { dividendKey } from '@scs/protocol/economy';
import type { Genesis } from '@scs/protocol/governance';
import type { ReceiptReading } from '@scs/protocol/task';
import { Dividends } from '@scs/vault/internal/dividends/dividends.ts';
import type { SponsorClient } from '@scs/vault/internal/rights/sponsor-client.ts';
import { aCannedReader, aReadingVault } from '@scs/vault/testing/a-reading-vault.ts';
import { openRights } from '@scs/vault/testing/a-rights.ts';
import type { Browser, Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import { issue, newAuthority } from '../../../tools/cluster/pki/certificates.ts';
import { buildPage } from '../../../vault/build-page.ts';
import { accessibilityViolations } from '../browser/accessibility.ts';
import { activate } from '../browser/activate.ts';
import { openIssuer, PUBLIC_CLIENT } from '../browser/issuer.ts';

export const PHONE = { width: 360, height: 740 };
const tls = issue(newAuthority('a browser test'), { user: 'vault' }, ['localhost']);
const built = await buildPage();
const DRAW_RECEIPT = `{
  const canvas = document.createElement('canvas');
  const pen = Object.assign(canvas.getContext('2d'), { fillStyle: 'white', font: '16px monospace' });
  pen.fillRect(0, 0, canvas.width, canvas.height);
  pen.fillStyle = 'black';
  ['LUCKIN COFFEE', 'ICED LATTE L  6.50', 'TOTAL        10.50'].forEach((line, i) => pen.fillText(line, 40, 40 * (i + 1)));
  canvas.toDataURL('image/jpeg').split(',')[1];
}`;

/** Returns a folder below `parent` with the built page. */
export const writePage = async (parent: string): Promise<string> => {
  const folder = join(parent, 'page');
  await mkdir(folder, { recursive: true });
  for (const { name, text } of built.files) await writeFile(join(folder, name), text);
  return folder;
};

export const gestures = (page: Page) => {
  const press = (name: string) => activate(page.getByRole('button', { name, exact: true }).last());
  return {
    press,
    open: (hasText: string) => activate(page.locator('summary', { hasText }).first()),
    says: (text: string) =>
      expect.poll(() => page.getByRole('status').last().textContent(), { timeout: 30_000 }).toContain(text),
    shows: (text: RegExp) => expect.poll(() => page.locator('main').innerText(), { timeout: 30_000 }).toMatch(text),
    choose: async (button: string, content: Buffer | string) => {
      const [chooser] = await Promise.all([page.waitForEvent('filechooser'), press(button)]);
      await chooser.setFiles({ name: "Ann's file.jpg", mimeType: 'image/jpeg', buffer: Buffer.from(content) });
    },
    /** Returns the file's path. */
    download: async (button: string) => (await Promise.all([page.waitForEvent('download'), press(button)]))[0].path(),
    /** Checks a screen, and saves its picture in the folder $SCS_PICTURES. */
    look: async (name: string) => {
      const folder = process.env['SCS_PICTURES'];
      if (folder) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
      expect.soft(await accessibilityViolations(page), name).toEqual([]);
      expect.soft(await page.evaluate<number>('document.documentElement.scrollWidth'), name).toBe(PHONE.width);
    },
  };
};

const addAuthenticator = async (page: Page, hasPrf: boolean): Promise<void> => {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('WebAuthn.enable');
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
      hasPrf,
    },
  });
};

interface Scenario {
  readonly genesis: Genesis;
  readonly read: (picture: Uint8Array) => ReceiptReading;
  readonly hasPrf: boolean;
  readonly sponsor?: SponsorClient;
  readonly subjectKeys?: boolean;
}
/** The issuer signs this person in, whom the Vault has never seen. */
export const NEWCOMER = 'web:ann';

/** Opens the first screen of a Vault that reads receipts. Only the reading is canned. */
export const onAPhone = async (browser: Browser, { genesis, read, hasPrf, sponsor, subjectKeys = false }: Scenario) => {
  const issuer = await openIssuer(tls);
  const { origin, jwks } = issuer;
  const login = { clientId: PUBLIC_CLIENT, authorizationEndpoint: `${origin}/auth`, tokenEndpoint: `${origin}/token` };
  const oidc = { issuer: origin, audience: PUBLIC_CLIENT, jwks, login, subjectPrefix: 'web:' };
  const vault = await aReadingVault(genesis, { rights: { tlsSecret: 'cert', oidc, subjectKeys } });
  const { folder, store, manifest, receipts, world } = vault;
  await aCannedReader(vault, read);
  await writeFile(join(folder, 'tls.crt'), tls.certificate);
  await writeFile(join(folder, 'tls.key'), tls.key);
  const dividends = new Dividends(vault);
  // The replay cache rejects anything signed before it started.
  let behindMs = 60_000;
  const now = () => Date.now() - behindMs;
  const server = await openRights(folder, store, manifest, {
    receipts,
    genesis,
    dividends,
    sponsor,
    certificate: folder,
    page: await writePage(folder),
    now,
  });
  behindMs = 0;
  const address = `https://localhost:${server.port}/`;
  issuer.register(address);

  onTestFinished(async () => void (await Promise.all([server.close(), issuer.close()])));
  const errors: string[] = [];
  /** Each phone has its own storage and its own passkeys. */
  const openPhone = async () => {
    const page = await browser.newPage({ ignoreHTTPSErrors: true, viewport: PHONE, hasTouch: true, isMobile: true });
    onTestFinished(() => page.close());
    page.on('pageerror', ({ message }) => void errors.push(message));
    await addAuthenticator(page, hasPrf);
    await page.goto(address);
    return { ...gestures(page), page };
  };
  const phone = await openPhone();
  const photo = Buffer.from(await phone.page.evaluate<string>(DRAW_RECEIPT), 'base64');

  /** Scores the receipts, closes the epoch, and returns the root that the masters then decide. */
  const payOut = async (): Promise<Uint8Array> => {
    await receipts.sendDueBatches();
    world.leaveOver(10_000n);
    world.mint(1n);
    world.observe();
    world.advance(genesis.policy.epoch.lengthMs);
    await dividends.runOnce();
    return world.state.map.get(dividendKey(1n))!;
  };
  return { ...vault, ...phone, port: server.port, openPhone, photo, errors, payOut };
};

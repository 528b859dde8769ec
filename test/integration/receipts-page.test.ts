/**
 * T1, K4: a receipt from a phone's camera to its reward, in Debian's Chromium. Only what the
 * picture shows is canned.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ReceiptReading } from '@scs/protocol/task';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aReadingGenesis, aReceipt } from '@scs/protocol/testing/parse.ts';
import { Dividends } from '@scs/vault/internal/dividends/dividends.ts';
import { aCannedReader, aReadingVault } from '@scs/vault/testing/a-reading-vault.ts';
import { openRights } from '@scs/vault/testing/a-rights.ts';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { issue, newAuthority } from '../../tools/cluster/pki/certificates.ts';
import { accessibilityViolations } from './browser/accessibility.ts';
import { activate } from './browser/activate.ts';
import { openBrowser } from './browser/chromium.ts';

// Chromium drops requests whenever an interface of the machine comes or goes.
const again = { retry: 3 };
const ANN = testKey('ann');
const tls = issue(newAuthority('a browser test'), { user: 'vault' }, ['localhost']);
const DRAW_RECEIPT = `{
  const canvas = document.createElement('canvas');
  const pen = Object.assign(canvas.getContext('2d'), { fillStyle: 'white', font: '16px monospace' });
  pen.fillRect(0, 0, canvas.width, canvas.height);
  pen.fillStyle = 'black';
  ['LUCKIN COFFEE', 'ICED LATTE L  6.50', 'TOTAL        10.50'].forEach((line, i) => pen.fillText(line, 40, 40 * (i + 1)));
  canvas.toDataURL('image/jpeg').split(',')[1];
}`;
let browser: Browser;
beforeAll(async () => {
  browser = await openBrowser();
});
afterAll(() => browser.close());

/** Ann, signed in on a phone. The reader gives `readings` in turn. */
const onAPhone = async (...readings: ReceiptReading[]) => {
  const vault = await aReadingVault(aReadingGenesis(), { rights: { tlsSecret: 'cert', subjectKeys: true } });
  const { folder, store, manifest, receipts, genesis } = vault;
  await aCannedReader(vault, () => readings.shift()!);
  await store.addKey({ subject: 'ann', publicKey: ANN.publicKey, by: 'operator' });
  await writeFile(join(folder, 'tls.crt'), tls.certificate);
  await writeFile(join(folder, 'tls.key'), tls.key);
  const dividends = new Dividends(vault);
  // The replay cache rejects anything signed before it started.
  let behindMs = 60_000;
  const now = () => Date.now() - behindMs;
  const server = await openRights(folder, store, manifest, { receipts, genesis, dividends, certificate: folder, now });
  behindMs = 0;
  const page = await browser.newPage({
    ignoreHTTPSErrors: true,
    viewport: { width: 360, height: 740 },
    hasTouch: true,
    isMobile: true,
  });
  onTestFinished(() => page.close().then(() => server.close()));
  const photo = Buffer.from(await page.evaluate<string>(DRAW_RECEIPT), 'base64');
  await page.goto(`https://localhost:${server.port}/`);

  const press = (name: string) => activate(page.getByRole('button', { name }).first());
  const says = (text: string) =>
    expect.poll(() => page.getByRole('status').textContent(), { timeout: 30_000 }).toContain(text);
  const signIn = async () => {
    await page.getByLabel('Your key').fill(ANN.seed);
    await press('Use this key');
    await says('You are signed in.');
  };
  const take = async (bytes = photo) => {
    const file = join(folder, `Ann's photo ${bytes.length}.jpg`);
    await writeFile(file, bytes);
    const [camera] = await Promise.all([page.waitForEvent('filechooser'), press('Take a picture')]);
    await camera.setFiles(file);
  };
  await signIn();
  return { ...vault, dividends, page, photo, press, says, signIn, take };
};

test('T1, K4: a picture is taken, corrected and stored, and shows what it earned', again, async () => {
  const { page, press, says, take, signIn, ...vault } = await onAPhone(
    aReceipt({ total: { value: 1650, confidence: 61 } }),
  );
  await take();
  const form = page.getByRole('form', { name: 'What was read' });
  expect(await form.innerText()).toMatch(
    /Shop\s+99 % sure.*Total\s+61 % sure, please check.*add up to 10.50, and the total is 16.50/s,
  );
  expect(await accessibilityViolations(page)).toEqual([]);
  expect(await page.evaluate<number>('document.documentElement.scrollWidth')).toBe(360);
  await form.getByLabel('Total').fill('10,55');
  await form.getByLabel('Price of all').last().fill('4.05');
  await form.getByLabel('Account').fill(ANN.address);
  expect(await form.innerText()).toContain('The lines add up to the total.');
  await press('Store');
  await says('The receipt is stored.');
  expect(new Set((await vault.recordsOf('ann')).map((record) => record['receipt.cents']))).toEqual(
    new Set(['650', '405']),
  );
  expect(await page.locator('#held').innerText()).toContain('Latte, 6.50, 31 December 2025, at Luckin Coffee');

  await press('Sign out');
  expect(await page.locator('main').textContent()).not.toMatch(/luckin/i);
  vault.clock.now += 86_400_000;
  await vault.receipts.sendDueBatches();
  vault.world.leaveOver(10_000n);
  vault.world.mint(1n);
  vault.world.observe();
  vault.world.advance(vault.genesis.policy.epoch.lengthMs);
  await vault.dividends.runOnce();
  await signIn();
  await activate(page.locator('summary', { hasText: 'Earned 0.00005 SYM' }));
  await page.getByRole('img', { name: 'Picture of the receipt' }).waitFor();
  await press('Look up my dividends');
  await page.locator('#dividends').getByText('0.00005 SYM').waitFor();
  await page.emulateMedia({ colorScheme: 'dark' });
  expect(await accessibilityViolations(page)).toEqual([]);
  page.once('dialog', (dialog) => void dialog.accept());
  await press('Remove');
  await says('The receipt was removed.');
  expect(await vault.recordsOf('ann')).toEqual([]);
});

test('no network, no consent, a damaged file and a huge photo each have a way on', again, async () => {
  const { page, photo, store, press, says, take } = await onAPhone(
    { kind: 'unreadable', cause: 'damaged', message: 'The file ends early.' },
    { kind: 'no_receipt', format: 'jpeg', pages: 1, text: '', message: 'It shows no receipt.' },
  );
  await store.consent({ subject: 'ann', usage: 'personal', state: 'revoked', time: 2 });
  await page.context().setOffline(true);
  await take();
  await says('The Vault can’t be reached.');
  await page.context().setOffline(false);
  await press('Try again');
  await press('Turn on “Personal');
  await says('The file ends early.');
  expect(await page.getByRole('switch', { name: 'Personal' }).isChecked()).toBe(true);
  await press('Back');
  await take(Buffer.alloc(9_000_000));
  await says('is larger than 8 MB.');
  await take(Buffer.concat([photo, Buffer.alloc(9_000_000)]));
  await says('It shows no receipt.');
  expect(await page.getByRole('list', { name: 'Receipts' }).innerText()).toContain('kept as a document');
});

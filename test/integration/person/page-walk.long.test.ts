/**
 * C4, K4, K6: seeded walks through the person's page on two phones, with reloads and Back. After each
 * step the page shows what the model has. `SEEDS=2,3` takes other walks.
 */
import { testKey } from '@scs/protocol/testing/keys.ts';
import { RateLimit } from '@scs/vault/internal/rights/rate-limit.ts';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { openBrowser } from '../browser/chromium.ts';
import { aWalk, eraseAndReturn, join, refresh, STEPS, type Phone, type Walk } from './page-walk.ts';
import { NEWCOMER } from './phone.ts';

const SEEDS = (process.env['SEEDS'] ?? '1').split(',').map(Number);
const INTERNAL_WORDS = /"personal"|\bdate:|epoch|masters|Vault|enterprise|openapi/;

let browser: Browser;
beforeAll(async () => {
  browser = await openBrowser();
  // A walk taps faster than a person may.
  vi.spyOn(RateLimit.prototype, 'take').mockReturnValue(true);
});
afterAll(() => browser.close());

const shownOn = async ({ page }: Phone) => {
  const text = (await page.locator('main').textContent())!;
  const rows = await page.getByRole('list', { name: 'Your receipts' }).locator('summary').allTextContents();
  return {
    shops: rows.map((row) => row.split(',')[0]!).toSorted(),
    earned: Math.round(Number(/You have earned([\d.]+) SYM/.exec(text)?.[1]) * 1e8),
    wallet: /Your wallet’s address(0x[0-9a-f]{64})/.exec(text)?.[1],
    waiting: /your rewards go to the wallet (0x\w{4})/.exec(text)?.[1],
    internal: INTERNAL_WORDS.exec(text)?.[0],
  };
};

const expectHome = async ({ model, vault }: Walk, phone: Phone): Promise<void> => {
  const { kept, earned, wallet, waitingWallet, rewards } = model;
  const shops = kept.map(({ shop }) => shop).toSorted();
  await expect
    .poll(() => shownOn(phone), { timeout: 15_000 })
    .toEqual({ shops, earned, wallet, waiting: waitingWallet?.slice(0, 6), internal: undefined });

  const records = await vault.recordsOf(NEWCOMER);
  const towels = records.filter((record) => record['receipt.item'] !== null);
  expect(towels.map((record) => record['receipt.merchant']!).toSorted(), 'the confirmed lines').toEqual(shops);
  expect(
    records.reduce((sum, record) => sum + Number(record['receipt.cents']), 0),
    'her spending',
  ).toBe(kept.reduce((sum, { total }) => sum + total, 0));
  const claims = 'parse_tasks WHERE account IS NOT NULL AND claimed IS NOT NULL AND coalesce(score > 0, true)';
  expect(Number(await vault.store.database.read((sql) => sql.countRows(claims))), 'her rewards').toBe(rewards);
};

/** Leaves the screen by Back. */
const expectPrivacy = async ({ model }: Walk, { page, press, shows }: Phone): Promise<void> => {
  await press('Privacy');
  await shows(/Who used it/);
  const rows = (name: string) => page.locator(`ul[aria-label="${name}"] > li`);
  expect(await rows('Who used it').count(), 'her uses').toBe(model.uses);
  expect((await rows('Keys that sign you in').locator('code').allTextContents()).toSorted()).toEqual(
    model.keys.map((name) => testKey(name).publicKey).toSorted(),
  );
  await page.goBack();
};

// Chromium drops requests whenever an interface of the machine comes or goes.
test.each(SEEDS)('walk %i', { timeout: 600_000, retry: 2 }, async (seed) => {
  const walk = await aWalk(browser, seed);
  const { phones, pick, random } = walk;
  const shuffled = Object.entries(STEPS)
    .concat(Object.entries(STEPS).slice(0, 5))
    .map((step) => ({ step, place: random() }))
    .toSorted((a, b) => a.place - b.place)
    .map(({ step }) => step);
  const steps = shuffled.toSpliced(-3, 0, ['erases her data, and joins again', eraseAndReturn]);

  let phone = phones[0]!;
  await join(walk, phone);
  const taken: string[] = [];
  for (const [name, step] of steps) {
    taken.push(name);
    try {
      if (random() < 0.4) await refresh((phone = pick(phones)));
      await step(walk, phone);
      await expectHome(walk, phone);
      if (/key|Task|erases/.test(name)) await expectPrivacy(walk, phone);
    } catch (error) {
      (error as Error).message += `\nafter she ${taken.join('; ')}`;
      throw error;
    }
  }
  expect(walk.vault.errors).toEqual([]);
});

/** An offer's way from the owners' console to a person's page and back, for a local Vault and for one on a cluster. */
import type { Browser, Page } from 'playwright-core';
import { expect } from 'vitest';
import { activate } from '../browser/activate.ts';

export interface Member {
  /** The address of the subjects' page. The Vault must take no receipts and have no issuer to sign in at. */
  readonly address: string;
  /** The seed of a key that signs for her. */
  readonly seed: string;
}

const pageTextFor = async (browser: Browser, { address, seed }: Member): Promise<string> => {
  await using page = await browser.newPage({ ignoreHTTPSErrors: true, viewport: { width: 375, height: 700 } });
  page.setDefaultTimeout(120_000);
  await page.goto(address);
  const key = page.locator('input[name=key]');
  await key.fill(seed);
  await key.press('Enter');
  // The offers come with this screen.
  await page.getByRole('heading', { name: 'What is held' }).waitFor();
  return await page.locator('main').innerText();
};

/** `owner` has the console open, and `audience` is the `namespace/name` of a Task whose audience has no offer. */
export const showAndWithdrawOffer = async (
  browser: Browser,
  owner: Page,
  audience: string,
  member: Member,
): Promise<void> => {
  await activate(owner.getByRole('navigation').getByRole('link', { name: 'Offers' }));
  const card = owner.getByRole('region', { name: audience, exact: true });
  await card.getByLabel('Text').fill('A second cup for free');
  await card.getByLabel('Code').fill('SECOND-CUP');
  expect(await pageTextFor(browser, member)).not.toContain('SECOND-CUP');

  await activate(card.getByRole('button', { name: 'Show the offer' }));
  await card.getByRole('button', { name: 'Withdraw' }).waitFor();
  expect(await pageTextFor(browser, member)).toMatch(/A second cup for free.*SECOND-CUP/s);

  await activate(card.getByRole('button', { name: 'Withdraw' }));
  await card.getByRole('button', { name: 'Show the offer' }).waitFor();
  expect(await pageTextFor(browser, member)).not.toContain('SECOND-CUP');
};

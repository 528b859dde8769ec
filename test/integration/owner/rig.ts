/** The owners' console of a small Vault in Chromium, without a cluster. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import { aCatalogue } from '@scs/protocol/testing/genesis.ts';
import { withTableFile } from '@scs/client/tables';
import { aFolder } from '@scs/vault/testing/a-store.ts';
import { anOwnersVault } from '../../group/owners-vault.ts';
import { activate } from '../browser/activate.ts';
import { accessibilityViolationsOn } from '../console/screen-checks.ts';

const TABLE = `table: study.patient
rows: one-per-subject
columns:
  age: { type: integer, range: [20, 100] }
  smoker: boolean
`;
const PATIENCE_MS = 120_000;
const POLL_MS = 30_000;
/** Holds back the page's polls, so that a test decides what a browser has seen. */
const HOLD_POLLS = `{
  const start = setTimeout;
  const held = [];
  window.polls = { ended: 0, release: () => held.splice(0).forEach((poll) => poll()) };
  window.setTimeout = (run, ms) => {
    if (!(ms >= ${POLL_MS})) return start(run, ms);
    held.push(run);
    polls.ended++;
  };
}`;

/** Returns the lines of a file for the table. */
export const patients = (count: number): string[] => [
  'subject,age,smoker',
  ...Array.from({ length: count }, (_, i) => `p${i},${20 + (i % 61)},${i % 2 === 0}`),
];

export const aConsole = async (browser: Browser) => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  const vault = await anOwnersVault(withTableFile(TABLE, 'patient.yaml', 'CatalogueInvalid', aCatalogue()), folder);
  const link = await vault.startConsole();
  return {
    ...vault,
    folder,
    command: (verb: string, ...args: string[]) => vault.asOwner(['vault', verb, 'patients', '-n', 'alder', ...args]),
    /** Writes a file into the import volume, and returns its path. */
    file: async (name: string, ...lines: string[]): Promise<string> => {
      const path = join(folder, name);
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, `${lines.join('\n')}\n`);
      return path;
    },
    /** Each page is in a browser of its own, far from UTC. */
    open: async (screen: string): Promise<Page> => {
      const page = await browser.newPage({ reducedMotion: 'reduce', timezoneId: 'Pacific/Auckland' });
      const errors: string[] = [];
      page.on('pageerror', ({ message }) => errors.push(message));
      onTestFinished(() => page.close().then(() => expect(errors).toEqual([])));
      await page.addInitScript(HOLD_POLLS);
      page.setDefaultTimeout(PATIENCE_MS);
      // The link itself leads to the overview, which most tests don't need.
      const { origin, hash } = new URL(link);
      await page.addInitScript(`localStorage.setItem('token', '${hash.replace('#token=', '')}')`);
      await page.goto(`${origin}/#/${screen.toLowerCase()}`);
      return page;
    },
  };
};

export const turnTo = (page: Page, screen: string): Promise<void> =>
  activate(page.getByRole('navigation').getByRole('link', { name: screen }));
export const press = (within: Page | Locator, name: string): Promise<void> =>
  activate(within.getByRole('button', { name, exact: true }));
export const shows = (within: Locator, text: string | RegExp): Promise<void> =>
  expect.poll(() => within.innerText(), { timeout: PATIENCE_MS }).toMatch(text);
export const look = async (page: Page, name: string): Promise<void> =>
  expect.soft(await accessibilityViolationsOn(page, `owner-${name}`), name).toEqual([]);
export const poll = (page: Page): Promise<void> => page.evaluate('polls.release()');

/** Resolves once the page has asked the Vault again after `step`, and has the answer. */
export const untilRefreshed = async (page: Page, step: () => Promise<unknown>): Promise<void> => {
  const ended = () => page.evaluate<number>('polls.ended');
  const before = await ended();
  await step();
  await expect.poll(ended, { timeout: PATIENCE_MS }).toBeGreaterThan(before);
};

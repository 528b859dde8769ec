/** The system, the browser and the page that the console's tests share, and their steps. */
import { readFile } from 'node:fs/promises';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect } from 'vitest';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { activate } from '../browser/activate.ts';
import { openBrowser } from '../browser/chromium.ts';
import { accessibilityViolationsOn } from './screen-checks.ts';
import { startSystem, type ConsoleSystem, type SystemOptions } from './system.ts';

export const MARKUP = '<img src=x>';
export const ending = new AsyncDisposableStack();
const errors: string[] = [];
export let system: ConsoleSystem;
let browser: Browser;
export let link: string;
export let page: Page;
export let kubectl: Awaited<ReturnType<typeof kubectlOf>>;

export const visit = async (url: string): Promise<Page> => {
  const opened = await browser.newPage({ reducedMotion: 'reduce', permissions: ['clipboard-read', 'clipboard-write'] });
  opened.setDefaultTimeout(90_000);
  opened.on('pageerror', ({ message }) => errors.push(message));
  opened.on(
    'console',
    (said) => /Content Security|Trusted|status of 500/.test(said.text()) && errors.push(said.text()),
  );
  await opened.goto(url);
  return opened;
};
export const anotherConsole = async (...args: string[]) => {
  const { link: its, stop } = await system.startConsole(...args);
  const tab = await visit(its);
  return { tab, stop, [Symbol.asyncDispose]: () => tab.close().then(stop) };
};
export const go = (path: string, on = page) => on.evaluate(`location.hash = '#/${path}'`);
export const card = (name: string | RegExp, on = page) => on.getByRole('region', { name, exact: true });
export const button = (name: string | RegExp, on: Page | Locator = page) => on.getByRole('button', { name });
export const write = async (sql: string, on = page): Promise<void> => {
  await on.getByRole('textbox', { name: 'SQL' }).press('Control+a');
  await on.keyboard.insertText(sql);
};
export const submitTwice = (on: Page) =>
  button('Submit', on)
    .and(on.locator('[aria-disabled=false]'))
    .evaluate((one: { click(): void }) => [one.click(), one.click()]);
export const expectText = (on: Page | Locator, text: string | RegExp) =>
  expect.poll(() => ('goto' in on ? on.locator('main') : on).innerText(), { interval: 150 }).toMatch(text);
export const expectUsable = async (name: string, on = page) =>
  expect.soft(await accessibilityViolationsOn(on, name)).toEqual([]);
export const namesLike = async (start: string) =>
  (await system.tasks()).map(({ metadata }) => metadata.name).filter((name) => name.startsWith(start));
export const openTask = async (start: string, on = page): Promise<string> => {
  const [name] = await namesLike(start);
  await go(`tasks/roastery/${name}`, on);
  await on.locator('dd', { hasText: `roastery/${name}` }).waitFor({ state: 'attached' });
  return name!;
};
export const unfold = (name: string, on = page) => activate(card(name, on).locator('summary').first());
export const expectManifest = (text: string, on = page) =>
  expect.poll(() => card('Manifest', on).textContent(), { interval: 150 }).toContain(text);
export const downloaded = async (by: Locator): Promise<Buffer> => {
  const [file] = await Promise.all([page.waitForEvent('download'), activate(by)]);
  return readFile(await file.path());
};

export const useConsole = (options?: SystemOptions): void => {
  beforeAll(async () => {
    [system, browser] = await Promise.all([startSystem(ending, options), openBrowser()]);
    ending.defer(() => browser.close());
    kubectl = await kubectlOf(system.group.plane.kubeconfig);
    ({ link } = await system.startConsole('-n', 'roastery', '--questions', system.at('questions')));
  });
  // Each test has a page of its own, so none inherits a page that lay idle behind other windows.
  beforeEach(async () => {
    page = await visit(link);
  });
  const expectNoErrors = () => expect(errors.splice(0)).toEqual([]);
  afterEach(async () => {
    await page.close();
    expectNoErrors();
  });
  afterAll(() => ending.disposeAsync());
};

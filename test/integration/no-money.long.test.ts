/** The commands and both consoles of a pilot without a chain never speak of money (A4). */
import { writeFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';
import { beforeAll, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { activate } from './browser/activate.ts';
import { serveAdmin } from './console/owner-tests.ts';
import {
  anotherConsole,
  button,
  expectText,
  expectUsable,
  go,
  page,
  system,
  unfold,
  useConsole,
  write,
} from './console/rig.ts';
import { until } from './masters/group.ts';
import { HOUSEHOLDS } from './sql/fit.ts';

/** It leaves out the protocol's state `awaiting_settlement` and its field `maxFee`. */
const MONEY =
  /.{0,40}\b(SYM|APT|money|fees?|price[sd]?|pays?|payments?|paid|escrow|earn\w*|stake|bond\w*|dividends?|settle\w*|gas|chain)\b.{0,40}/gi;
const COUNT = 'SELECT count(DISTINCT subject) AS people FROM retail.purchase';
const ASK = ['sql', '--usage=marketing', '--budget=10%', '--fresh'];
const FIT = ['fit', 'linear', HOUSEHOLDS, '--label=cents', '--usage=training', '--budget=40%'];

useConsole({ isPilot: true, chain: 'none' });

const plugin = (args: readonly string[], namespace = 'roastery') => {
  const { at, kubeconfig } = system;
  const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('roastery'), PATH: at('.') };
  return symphony([...args, '-n', namespace, '--kubeconfig', kubeconfig], { environment, now: new Date() });
};
const expectPlain = async (args: readonly string[], namespace?: string): Promise<string> => {
  const { code, out, err } = await plugin(args, namespace);
  expect
    .soft({ args, failure: code && err, money: `${out}\n${err}`.match(MONEY) })
    .toEqual({ args, failure: 0, money: null });
  return out;
};
const expectPlainScreen = async (on: Page, shows: string | RegExp): Promise<void> => {
  await expectText(on, shows);
  await on.evaluate("document.querySelectorAll('details').forEach((one) => (one.open = true))");
  expect.soft((await on.locator('body').innerText()).match(MONEY)).toBeNull();
};

beforeAll(async () => {
  const described = async () => JSON.parse(await system.command(['describe', 'purchase', '-o', 'json']));
  await until('the Vaults are shown', async () => (await described()).vaults?.length === 3);
});

test("an analyst's commands", async () => {
  for (const [name, question] of Object.entries({ people: [...ASK, COUNT], cents: FIT })) {
    await expectPlain([...question, '--explain']);
    await expectPlain([...question, '--name', name]);
    await system.settled(name);
    for (const verb of ['status', 'result', 'verify']) await expectPlain([verb, name]);
  }
  const manifest = system.at('task.yaml');
  const starter = await system.command(['new', 'count']);
  expect(starter).not.toContain('SYM');
  await writeFile(
    manifest,
    starter.replace(/usage: \w+/, 'usage: marketing').replace(/epsilon: "[\d.]+"/, 'epsilon: "0.1"'),
  );
  await expectPlain(['resolve', '-f', manifest]);
  await expectPlain(['submit', '-f', manifest, '--wait']);
  for (const words of ['status', 'group policy', 'group policy --parameters']) await expectPlain(words.split(' '));
  for (const words of ['account', 'account deposit 1', 'account rewards', 'group supply', 'group settlement 1'])
    expect.soft((await plugin(words.split(' '))).err).toContain('(NoChain)');
  expect(JSON.stringify((await system.tasks()).map(({ status }) => status)).match(MONEY)).toBeNull();
});

test("an analyst's console", async () => {
  await go('sql');
  await write('SELECT age_group, count(DISTINCT subject) FROM retail.purchase GROUP BY 1');
  await page.locator('label', { hasText: 'Purpose' }).locator('select').selectOption('marketing', { force: true });
  await expectPlainScreen(page, 'Privacy budget, at most');
  await activate(button(/^Ask, for marketing$/).and(page.locator('[aria-disabled=false]')));
  const proof = page.getByRole('link', { name: 'Proof', exact: true });
  await proof.waitFor();
  await expectPlainScreen(page, 'Answered.');
  await expectUsable('no-money-sql');
  await activate(proof);
  await unfold('Proof');
  await expectPlainScreen(page, 'The submitter signed');
  for (const [screen, shows] of Object.entries({ tasks: 'Completed', health: 'alder/shoppers' })) {
    await go(screen);
    await expectPlainScreen(page, shows);
  }
  await go('ask');
  await activate(button('Eligibility'));
  await expectPlainScreen(page, /Noise.*Submit/s);
});

test("an owner's commands and console", async () => {
  await using ending = new AsyncDisposableStack();
  await serveAdmin(ending);
  const asked = plugin([...ASK, COUNT]);
  await until('a request waits', async () =>
    (await plugin(['vault', 'requests', 'shoppers'], 'alder')).out.includes('waits until'),
  );
  for (const verb of ['log', 'requests'])
    expect(await expectPlain(['vault', verb, 'shoppers'], 'alder')).toContain('roastery');
  await using owner = await anotherConsole('vault', 'console', 'shoppers', '-n', 'alder');
  for (const [screen, shows] of Object.entries({
    requests: 'privacy loss',
    log: 'Answered',
    overview: 'answered, of',
  })) {
    await go(screen, owner.tab);
    await expectPlainScreen(owner.tab, new RegExp(shows, 'i'));
  }
  await expectUsable('no-money-owner', owner.tab);
  await expectPlain(['vault', 'decline', 'shoppers', '1', '--reason', 'No'], 'alder');
  expect((await asked).err.match(MONEY)).toBeNull();
});

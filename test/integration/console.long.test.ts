/**
 * Tests the console in Chromium, served by the bundled plugin, with real masters and Vaults. The
 * tests depend on their order.
 */
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { Account, Ed25519PrivateKey } from '@aptos-labs/ts-sdk';
import type { Page } from 'playwright-core';
import { describe, expect, test, vi } from 'vitest';
import { answerView } from '@scs/console/internal/sql/sql-view.ts';
import { answerTo, aResult } from '@scs/client/testing/query-answer.ts';
import { aCatalogue } from '@scs/protocol/testing/genesis.ts';
import type { TaskChanges } from '@scs/console/internal/api.ts';
import { formatSym, fromHex, parseSym } from '@scs/protocol/core';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aRecommendationTask } from '@scs/protocol/testing/rounds.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { startDevnet } from '../../contracts/devnet/testing/devnet.ts';
import { publishScs } from '../../contracts/publish.ts';
import { activate } from './browser/activate.ts';
import { cuttableProxyTo } from './console/cuttable-proxy.ts';
import { fitTests } from './console/fit-tests.ts';
import { ownerTests } from './console/owner-tests.ts';
import { aWideTask } from './console/system.ts';
import {
  anotherConsole,
  button,
  card,
  downloaded,
  ending,
  expectManifest,
  expectText,
  expectUsable,
  go,
  kubectl,
  MARKUP,
  namesLike,
  openTask,
  page,
  submitTwice,
  system,
  unfold,
  useConsole,
  visit,
} from './console/rig.ts';
import { sqlTests } from './console/sql-tests.ts';

useConsole();

const untilAllIsSettled = () =>
  system.group.untilSettled('all is settled', async () =>
    (await system.tasks()).every(
      ({ status, metadata }) => status?.state === (metadata.name === 'refused' ? 'rejected' : 'completed'),
    ),
  );

test('the link opens the page and leaves the address bar; without it the page shows nothing', async () => {
  await expectText(page, 'Nothing has been asked yet');
  expect(page.url()).not.toContain('token');
  await using stranger = await visit(page.url());
  await expectText(stranger, 'This page needs its link');
  expect(await stranger.content()).not.toContain('roastery');
});

test('K1, B4, S2: price, noise and budget follow the form, and the manifest is one that the plugin takes', async () => {
  await system.submit('wide', aWideTask().epsilon('0.3'));
  await system.submit('refused', aTask().asking({ where: [{ attribute: 'product_group', in: [MARKUP] }] }));
  await go('ask');
  await activate(button(/^Audience/));
  await expectText(card('What to expect'), /5\.26 SYM.*±10.*3 Vaults must answer.*epsilon 1\.5.*[34] such questions/s);
  await page.getByLabel('Epsilon').fill('0.25');
  await expectText(card('What to expect'), /4\.26 SYM.*±20.*1[4-6] such questions/s);
  await unfold('Manifest');
  await activate(button('Copy YAML'));
  expect(await system.command(['resolve', '-f', '-'], await page.evaluate('navigator.clipboard.readText()'))).toContain(
    '0.25 a Vault',
  );
  await activate(button('Purchase day'));
  await expectText(card('Manifest'), 'purchase_day');
  await expectText(card('In SQL'), /count\(DISTINCT subject\).*purchase_day >= .*product_group = 'coffee'/s);
  await expectUsable('ask');
  await page.getByLabel('From', { exact: true }).fill('2017-03-01');
  await page.getByLabel('Until before').fill('2017-03-03');
  await expectText(card('What to expect'), /This cannot be asked.*7 days/s);
  expect(await button('Submit').count()).toBe(0);
});

test('a template is submitted by keyboard', async () => {
  // A later test opens this training, once its rounds have run.
  await system.submit('model-groups', aRecommendationTask());
  const name = 'eligibility-coffee';
  const tabTo = async (text: string): Promise<void> => {
    for (
      let i = 0;
      i < 60 && !(await page.evaluate<string>('document.activeElement.textContent')).startsWith(text);
      i++
    )
      await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
  };
  await go('ask');
  await card('Question').waitFor();
  await tabTo('Eligibility');
  await expectManifest(name);
  await page.getByLabel('Epsilon').focus();
  await tabTo('Submit');
  await expect.poll(() => page.url()).toContain(name);
});

test('two consoles, a lost reply and a double click make one task', async () => {
  await using other = await anotherConsole('-n', 'roastery');
  const both = [page, other.tab];
  for (const tab of both) {
    await tab.route('**/api/tasks', (route) => route.abort());
    await go('ask', tab);
    await activate(button(/^Audience/, tab));
    await expectManifest('audience-coffee', tab);
  }
  await page.route('**/api/submit', (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await Promise.all([activate(button('Submit')), submitTwice(other.tab)]);
  await expectText(page, 'Submitting it again is safe');
  await activate(button('Submit'));
  for (const tab of both) await expectText(tab.locator('h1'), 'Audience for coffee');
  expect(await namesLike('audience-')).toHaveLength(1);
  await page.unrouteAll();
  await go('ask');
  await activate(button('Ask again'));
  await expectManifest(`${(await namesLike('audience-'))[0]}-2`);
});

describe('SQL', () => {
  sqlTests();
});

test('T6: a refusal has its reason and runbook, and what a user wrote stays text', async () => {
  await openTask('refused');
  await expectText(card('Timeline'), MARKUP);
  await activate(card('Timeline').locator('summary', { hasText: 'What this means' }).first());
  await expectText(card('Timeline'), 'the code is UnknownBucket');
  expect(await page.locator('main img').count()).toBe(0);
  await expectUsable('refused');
});

test('a result is a chart, a table, a CSV and a PNG, with the numbers of the command line', async () => {
  const where = [{ attribute: 'product_group', in: ['coffee'] }];
  await system.submit(
    'mean-coffee',
    aTask()
      .asking()
      .usage('analytics')
      .asking({ where, measures: [{ kind: 'mean', attribute: 'spend' }] }),
  );
  const name = await openTask('mean-');
  const counts = card(/^Count, mean/);
  await counts.locator('svg').waitFor();
  const csv = await system.command(['result', name, '-o', 'csv']);
  const [, count, low, high] = /^under_45,count,subjects,(\d+),(\d+),(\d+)/m.exec(csv)!;
  expect(await counts.locator('svg text').allTextContents()).toEqual(expect.arrayContaining(['under 45', count]));
  await expectUsable('result');
  expect((await downloaded(button('PNG').first())).subarray(1, 4).toString()).toBe('PNG');
  await activate(button('Table', counts));
  await expectText(counts, `under 45\t${count}\t${low} to ${high}`);
  expect((await downloaded(button('CSV').first())).toString()).toBe(`${csv}\n`);
});

test('M4, B7: a result without a Vault says so first everywhere, and its median has an interval that holds the truth', async () => {
  const where = [{ attribute: 'product_group', in: ['coffee'] }];
  const measures = [{ kind: 'quantile' as const, attribute: 'spend', rank: '0.5' }];
  await system.submit('partial', aTask().asking().usage('personal').asking({ where, measures, groupBy: undefined }));
  const warning = 'Incomplete: 2 of 3 Vaults answered. Missing: cedar/shoppers (does not offer this kind of task).';
  await openTask('partial');
  await expectText(card(/^Count, p50/), '95 %');
  await expectText(page, warning);
  await expectUsable('incomplete');
  for (const command of ['result', 'status'])
    expect((await system.command([command, 'partial'])).split('\n')[0]).toContain(warning);
  expect(await kubectl('get', 'task', 'partial', '-n', 'roastery')).toMatch(/VAULTS.* 2\/3 /s);
  // Household h spends 4 (600 + 4 h) cents on coffee, so the median is about 4,800.
  const csv = await system.command(['result', 'partial', '-o', 'csv']);
  const [, low, below] = /^all,quantile[^,]*,cents,\d+,(\d+),(\d+),false,2,3,cedar\/shoppers,$/m.exec(csv)!;
  expect([Number(low) <= 4800, 4800 < Number(below)]).toEqual([true, true]);
  await go('tasks');
  await expectText(page, 'Incomplete: 2 of 3 Vaults answered, without cedar/shoppers.');
});

test('of a result of 4,096 numbers, the only one that is shown is drawn, and so are thousands', async () => {
  await openTask('wide');
  await card('Sums').locator('svg').waitFor();
  expect(await card('Sums').locator('circle').count()).toBe(1);
  await expectText(card('Sums'), 'Suppressed');
  await expectUsable('wide');

  const values = Array.from({ length: 4096 }, (_, i) => (i === 1000 ? null : BigInt(i % 97)));
  const vector = { kind: 'vector' as const, length: values.length, bound: 1, microRho: 31_250n, values };
  const answer = answerTo(aResult([{ label: 'all', count: 900n }], { vector }));
  const value = { warnings: [], answer: answerView(answer, aCatalogue(), new Date()) };
  await page.route('**/api/result', (route) => route.fulfill({ json: { value } }));
  await page.reload();
  await card('Sums').locator('svg').waitFor();
  const corners = async (mark: string) =>
    Promise.all(
      (await card('Sums').locator(`[aria-label=${mark}] path`).all()).map(
        async (path) => (await path.getAttribute('d'))!.split('L').length,
      ),
    );
  expect([await corners('line'), await corners('area')]).toEqual([
    [1000, 3095],
    [2000, 6190],
  ]);
});

test('I1: a training has its card and its files, and is listed once', async () => {
  const name = await openTask('model-');
  await expectText(card('Model card'), /item-to-item recommendation.*about \d+/s);
  await unfold('Proof');
  await expectText(card('Proof'), /checks hold.*enclaves are simulated.*Round 1/s);
  await unfold('Timeline');
  await expectText(page.getByRole('list', { name: 'Rounds' }), `${name}-round-01`);
  await expectUsable('model');
  expect((await downloaded(button('JSON'))).toString()).toBe(await system.command(['result', name, '-o', 'json']));
  expect((await downloaded(button('ONNX'))).toString('latin1')).toContain('towards');
  await go('tasks');
  await expectText(page, name);
  expect(await page.locator(`a[href*="${name}"]`).count()).toBe(1);
  await expectUsable('tasks');
});

test('10,000 tasks are filtered, and only the first are in the document', async () => {
  const row = {
    namespace: 'roastery',
    version: '1',
    created: '2026-01-01T00:00:00Z',
    about: 'count',
    title: 'Count',
    usage: 'analytics',
    state: 'completed',
    mine: true,
  };
  const changed = Array.from({ length: 10_000 }, (_, i) => ({ ...row, uid: `${i}`, name: `copy-${i}` }));
  const value: TaskChanges = { changed, deleted: [], listed: true, revision: 1e6 };
  await page.route('**/api/tasks', (route) => route.fulfill({ json: { value } }), { times: 1 });
  await page.getByLabel('Filter questions').fill('copy-9');
  await expectText(page, '1,111 of 10,0');
  expect(await page.locator('.task').count()).toBe(50);
});

test('without the result key and without a chain, the page says so and checks the rest of the proof', async () => {
  await untilAllIsSettled();
  using line = await cuttableProxyTo(system.group.plane.server);
  line.cut();
  await using other = await anotherConsole('--keys', system.at('alder'), '--chain-url', `${line.server}/v1`);
  await openTask('mean-', other.tab);
  await expectText(other.tab, 'The key to this result is elsewhere');
  await unfold('Proof', other.tab);
  await expectText(card('Proof', other.tab), /checks hold; \d could not be made.*The chain does not answer/s);
  await expectUsable('proof', other.tab);
});

test('K2, K3: money adds up, and an enterprise without rights to Tasks learns the same from the masters', async () => {
  const { genesis, genesisDigest: digest, plane } = system.group;
  const devnet = ending.adopt(await startDevnet(), (running) => running.stop());
  const publisher = Account.fromPrivateKey({ privateKey: new Ed25519PrivateKey(fromHex(testKey('publisher').seed)) });
  await devnet.aptos.fundAccount({
    accountAddress: publisher.accountAddress,
    amount: 1e10,
    options: { waitForIndexer: false },
  });
  const allocations = genesis.actors.map(({ address, allocation }) => ({ address, amount: allocation }));
  const keys = { masters: genesis.masters.map(({ publicKey }) => publicKey), recoveryKeys: genesis.recoveryKeys };
  const terms = { treasuryReserve: 100n, escrowDelaySeconds: 4000n, escrowWindowSeconds: 600n };
  await publishScs({
    aptos: devnet.aptos,
    publisher,
    genesis: { ...terms, ...keys, digest, simulated: true, allocations },
  });

  await untilAllIsSettled();
  const charges = (await system.tasks())
    .filter(({ spec }) => !spec?.round)
    .map(({ status }) => parseSym(status?.fee?.charged ?? '0'));
  await go('money');
  await expectText(
    card('Your tasks'),
    new RegExp(`Locked\\s+0 SYM.*Spent\\s+${formatSym(charges.reduce((a, b) => a + b, 0n))} SYM`, 's'),
  );
  await expectUsable('money');

  const asAlder = ['--keys', system.at('alder'), '--chain-url', `${devnet.url}/v1`];
  const masters = [0, 1, 2].map((i) => system.group.environmentOf(i, '')['SCS_LISTEN']).join(',');
  const published = 'policyversions,epochs,settlements,actors,domains,canonicalattributes,queryattributes';
  await kubectl('create', 'clusterrole', 'public', '--verb=get,list', `--resource=${published}`);
  await kubectl('create', 'clusterrolebinding', 'public', '--clusterrole=public', '--user=alder');
  await using wide = await anotherConsole(...asAlder);
  await using narrow = await anotherConsole(...asAlder, '--kubeconfig', plane.user('alder'), '--masters', masters);
  await expectText(narrow.tab, /You lack a right.*cannot list resource "tasks"/s);
  for (const { tab } of [wide, narrow]) {
    await go('money', tab);
    await expectText(tab, /Balance\s+1,000 SYM.*Audience.*roastery, for training/s);
  }
  const sumsOn = (tab: Page) => card('Your Vaults', tab).locator('.meter').allInnerTexts();
  expect(await sumsOn(narrow.tab)).toEqual(await sumsOn(wide.tab));
  await expectUsable('earned', wide.tab);

  await wide.tab.getByRole('link', { name: 'Health' }).waitFor();
  expect(await narrow.tab.getByRole('link', { name: 'Health' }).count()).toBe(0);
  await go('run', narrow.tab);
  await expectText(narrow.tab, /You lack a right.*birch\/shoppers.*Ledger version.*Final on the chain/s);
  await expectUsable('run', narrow.tab);
});

test('H1: a result is challenged from its page, and the page follows the review', async () => {
  // A slow machine can miss the window. The button then stays, and another task is tried.
  await page.route('**/api/task', async (route) => {
    const body = await (await route.fetch()).text();
    await route.fulfill({ body: body.replace('"provisional":false', '"provisional":true') });
  });
  const ended = /Closed without a penalty|No bond was taken|Refused/;
  for (let attempt = 1; ; attempt++) {
    await system.submit(`doubted-${attempt}`, aTask().asking().epsilon('0.1'));
    await openTask(`doubted-${attempt}`);
    await activate(button('Challenge this result'));
    await page.getByLabel('Why do you doubt it?').fill(MARKUP);
    await activate(button('Bond at most'));
    await expectText(card('Challenge'), ended);
    if (attempt === 5 || (await card('Challenge').innerText()).includes('Opened')) break;
  }
  await expectText(
    card('Challenge'),
    /<img src=x>.*A bond of [\d.]+ SYM is locked.*Not confirmed.*goes to the treasury/s,
  );
  await page.unrouteAll({ behavior: 'ignoreErrors' });
  await expectUsable('challenge');
});

describe('fits', () => {
  fitTests();
});

describe("the owners' console", () => {
  ownerTests();
});

test('a task that waits says for what, and until when', async () => {
  await system.stopVaults();
  await system.submit('waits', aTask().asking().epsilon('0.1'));
  await openTask('waits');
  await expectText(card('Timeline'), /0 of 3 Vaults have answered.*Until .* at the latest/s);
  await expectUsable('waits');
});

test('the page names an expired certificate, a cluster that is away and a plugin that has ended, and it catches up', async () => {
  const { plane } = system.group;
  const file = system.at('changing.kubeconfig');
  vi.setSystemTime('2020-01-01');
  const expired = plane.user('late', ['system:masters']);
  vi.useRealTimers();
  await copyFile(expired, file);
  await using other = await anotherConsole('--kubeconfig', file);
  await expectText(other.tab, /A certificate has expired.*31 Dec 2020/s);
  using line = await cuttableProxyTo(plane.server);
  await writeFile(
    file,
    (await readFile(plane.user('late', ['system:masters']), 'utf8')).replace(plane.server, line.server),
  );
  await expectText(other.tab, 'refused');

  line.cut();
  await expectText(other.tab, /The cluster does not answer.*refused/s);
  await go('ask', other.tab);
  await activate(button(/^Audience/, other.tab));
  await expectText(card('What to expect', other.tab), /SYM.*The cluster does not answer/s);
  await expectUsable('away', other.tab);
  await kubectl('delete', 'task', 'refused', '-n', 'roastery');
  line.fix();
  await go('tasks', other.tab);
  await expectText(other.tab, /^Questions(?!.*(refused|does not answer))/s);
  await other.stop();
  await expectText(other.tab, /The plugin does not answer.*wide/s);
});

test('N6: a status that somebody changed fails the proof', async () => {
  await Promise.all([0, 1, 2].map((i) => system.group.stopMaster(i)));
  const name = await openTask('mean-');
  await kubectl(
    'patch',
    'task',
    name,
    '-n',
    'roastery',
    '--subresource=status',
    '--type=merge',
    '-p',
    '{"status":{"fee":{"charged":"1"}}}',
  );
  await unfold('Proof');
  await expectText(card('Proof'), 'Do not rely on this result');
});

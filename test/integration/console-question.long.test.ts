/**
 * The analyst's console shows, prices and saves one question. Sequences of clicks on the SQL screen are held against a
 * model, in two browsers.
 */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import * as fc from 'fast-check';
import { beforeAll, expect, test } from 'vitest';
import type { Choices } from '@scs/console/internal/api.ts';
import { parseSym } from '@scs/protocol/core';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { activate } from './browser/activate.ts';
import { ModelledBrowser, plain, TEXTS, type Step } from './console/editor-model.ts';
import {
  button,
  card,
  downloaded,
  expectText,
  expectUsable,
  go,
  link,
  namesLike,
  page,
  system,
  useConsole,
  visit,
} from './console/rig.ts';
import { until } from './masters/group.ts';

/** `SCS_TEST_SEQUENCES=20` tries more, and `SCS_SEED=7` others. */
const SEQUENCES = Number(process.env['SCS_TEST_SEQUENCES'] ?? 2);
const STEPS = 20;

useConsole();
beforeAll(async () => {
  system.group.chain.deposit(actorKey('roastery').address, parseSym('200'));
  const described = async () => JSON.parse(await system.command(['describe', 'purchase', '-o', 'json']));
  await until('the Vaults are shown', async () => (await described()).vaults?.length === 3);
});

type Turn = Step | 'other browser';

const saveOnly = async (files: Readonly<Record<string, string>>): Promise<void> => {
  await rm(system.at('questions'), { recursive: true, force: true });
  await mkdir(system.at('questions'));
  for (const [name, text] of Object.entries(files)) await writeFile(system.at(`questions/${name}.sql`), `${text}\n`);
};

const expectModelAlong = async (turns: readonly Turn[]): Promise<void> => {
  // Release 10 saved the text alone.
  const files = new Map([['old', plain(TEXTS[1])]]);
  await saveOnly({ old: TEXTS[1] });

  await using second = await visit(link);
  const browsers = [page, second].map((one) => new ModelledBrowser(one, files));
  for (const browser of browsers) await browser.start();
  for (const [i, turn] of turns.entries()) {
    if (turn === 'other browser') browsers.reverse();
    else await browsers[0]!.take(turn);
    const [browser] = browsers as [ModelledBrowser];
    const expected = await browser.expected();
    const message = JSON.stringify(turns.slice(0, i + 1));
    await expect.poll(() => browser.shown(), { interval: 200, message }).toEqual(expected);
  }
};

test.each<[string, Turn[]]>([
  [
    'a starter or a saved question takes neither the purpose nor the kind of the question before it',
    [
      { does: 'kind', value: 'predictor' },
      { does: 'starter', agrees: true },
      { does: 'kind', value: 'predictor' },
      { does: 'open', name: 'old', agrees: true },
    ],
  ],
  [
    'an answer is current only for its Vaults and its purpose',
    [
      { does: 'ask' },
      { does: 'vaults', value: 'alder/shoppers' },
      { does: 'vaults', value: '' },
      { does: 'usage', value: 'marketing' },
      { does: 'reload' },
    ],
  ],
  [
    'a saved question is replaced only after a question',
    [{ does: 'open', name: 'old', agrees: true }, { does: 'undo' }, { does: 'save', name: 'old', agrees: false }],
  ],
  [
    'another browser opens the whole saved question',
    [
      { does: 'vaults', value: 'region=north' },
      { does: 'usage', value: 'marketing' },
      { does: 'save', name: 'new', agrees: true },
      'other browser',
      { does: 'open', name: 'new', agrees: true },
      { does: 'back' },
    ],
  ],
])('%s', (_, turns) => expectModelAlong(turns));

test("the form starts within the Vaults' days, keeps what was entered, and says what an audience is for", async () => {
  const day = (label: string) => page.getByLabel(label, { exact: true });
  await page.route('**/api/choices', async (route) => {
    const { value } = (await (await route.fetch()).json()) as { value: Choices };
    const domains = [...value.domains, { ...value.domains[0]!, name: 'other' }];
    await route.fulfill({ json: { value: { ...value, domains } } });
  });
  await go('ask');
  await activate(button('Purchase day'));
  for (const template of [/^Count/, /^Audience/]) await activate(button(template));
  // Nobody answers the question about the other domain, which counts as a no.
  const domain = page.getByRole('combobox', { name: /^Domain/ });
  await domain.selectOption('other');
  await expect.poll(() => domain.inputValue()).toBe('retail.purchase');
  expect([await day('From').inputValue(), await day('Until before').inputValue()]).toEqual([
    '2017-02-01',
    '2017-04-01',
  ]);

  await page.getByLabel('Days that Vaults keep').fill('100');
  await expectText(
    card('What to expect'),
    /^What to expect\s+A setting is not valid\s+Vaults keep an audience for 1 to 90 days/,
  );
  await page.getByLabel('Days that Vaults keep').fill('5');
  await day('Until before').fill('2026-04-01');
  await day('From').fill('2026-01-01');
  await expectText(card('What to expect'), /cover none of these days.*Submit for at most [\d.]+ SYM, for marketing/s);
  await expectUsable('form-period');

  await day('From').fill('2017-02-01');
  await expectText(card('In SQL'), "'2017-02-01'");
  await activate(button('Submit'));
  await expectText(card('The audience'), /keeps its list of these people for 5 days.*alder\/shoppers.*Offers/s);
  await expectUsable('audience');
});

test('a dashboard names what it leaves out, and its answer stops being provisional', async () => {
  await saveOnly({
    Ages: 'SELECT age_group, count(DISTINCT subject) AS people FROM purchase GROUP BY ROLLUP (1)',
    Campaign: `${TEXTS[1]}\n-- Settings in the console: {"usage":"marketing","vaults":"region=north"}`,
  });
  await go('dashboard');
  await activate(button('Last year'));
  await expectText(card('Filters'), /Campaign is left out. It is saved for marketing/);
  await expectText(card('Filters'), /Ask for at most/);
  await activate(button('Ask for at most'));
  await expectText(page, /Dashboard, 2017-01-01 to 2017-12-31.*Answered.*totals are in the table.*Provisional/s);
  await expectUsable('dashboard-totals');
  for (const name of await namesLike('sql-')) await system.settled(name);
  await expect.poll(() => page.locator('.outcome').innerText()).not.toContain('Provisional');
  expect((await downloaded(button('Save as HTML'))).toString()).not.toContain('Provisional');

  await page.reload();
  await activate(button('Show the stored answer'));
  await expectText(page, 'uses a stored result');
  await activate(page.locator('summary', { hasText: 'Tasks and fees' }));
  await expectText(page, /It cost [\d.]+ SYM then, and nothing this time/);

  await go('sql');
  await activate(button(/^Campaign$/));
  await expectText(card('Question'), /SYM, for marketing.*Vaults: region=north/s);
  await expectUsable('sql-settings');
});

const setting = (does: 'type' | 'kind' | 'usage' | 'vaults', ...values: string[]) =>
  fc.record({ does: fc.constant(does), value: fc.constantFrom(...values) });
const withFile = (does: 'open' | 'save') =>
  fc.record({ does: fc.constant(does), name: fc.constantFrom('old', 'new'), agrees: fc.boolean() });
const anyTurn = fc.oneof<fc.Arbitrary<Turn>[]>(
  setting('type', ...TEXTS),
  setting('kind', '', '', 'predictor', 'linear'),
  setting('usage', 'analytics', 'marketing', 'training'),
  setting('vaults', '', 'alder/shoppers', 'region=north'),
  withFile('open'),
  withFile('save'),
  fc.record({ does: fc.constant('starter'), agrees: fc.boolean() }),
  fc.constant({ does: 'ask' }),
  fc.record({ does: fc.constantFrom('undo', 'reload', 'back') }),
  fc.constant('other browser'),
);
const sequences = await fc.sample(fc.array(anyTurn, { minLength: STEPS, maxLength: STEPS }), { numRuns: SEQUENCES });

test.each(sequences.map((turns) => ({ turns })))('seeded sequence %#', ({ turns }) => expectModelAlong(turns));

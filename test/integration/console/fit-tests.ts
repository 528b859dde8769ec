/** Tests the editor's fits: a regression in the group, and survival curves in a trial. */
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { parseSym } from '@scs/protocol/core';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { activate } from '../browser/activate.ts';
import {
  anotherConsole,
  button,
  card,
  downloaded,
  expectText,
  expectUsable,
  go,
  MARKUP,
  namesLike,
  page,
  system,
  write,
} from './rig.ts';

const field = (name: string, on = page) => on.getByRole('combobox', { name: new RegExp(`^${name}`) });
const choose = async (choices: Readonly<Record<string, string>>, on: Page): Promise<void> => {
  for (const [name, value] of Object.entries(choices)) await field(name, on).selectOption(value);
};

/** The hazard of the second arm is twice that of the first. Everybody is followed for 60 months. */
const patients = (count: number): string[] =>
  Array.from({ length: count }, (_, i) => {
    const months = Math.ceil((-60 * Math.log((i + 0.5) / count)) / (1 + (i % 2)));
    return [`p${i}`, i % 2 === 0 ? 'drug' : 'placebo', Math.min(months, 60), months <= 60].join();
  });

export const fitTests = (): void => {
  test('a regression is foretold, fitted, downloaded, and then stored', async () => {
    // The fit's six rounds would leave too little escrow for the later tests.
    system.group.chain.deposit(actorKey('roastery').address, parseSym('20'));
    await go('sql');
    await write(`SELECT subject, bool_or(age_group = 'under_45') AS "${MARKUP}",
  least(greatest(max(spend), 600), 1800) AS cents
FROM retail.purchase GROUP BY subject`);
    await choose({ 'Answer with': 'linear' }, page);
    await expectText(card('Question'), 'Choose the column to predict');
    await activate(page.locator('summary', { hasText: 'Budget, accuracy' }));
    await page.getByLabel('Budget, in %').fill('30');
    await choose({ 'Column to predict': 'cents' }, page);
    await expectText(card('Question'), /30%.*People needed: about.*<img src=x>\s+(±|unbounded)/s);
    await activate(button('Ask for at most'));
    const title = 'Linear regression of cents';
    await expectText(card(title), /Std err.*<img src=x>\t-[\d.]+\t.* to .*All notes/s);
    expect(await page.locator('main img').count()).toBe(0);
    await expectUsable('fit');

    await activate(page.getByRole('link', { name: 'Proof and fee' }));
    await expectText(page.locator('h1'), title);
    const [name = ''] = (await namesLike('fit-')).toSorted();
    const model = await system.command(['result', name, '-o', 'model']);
    expect((await downloaded(button('File for scoring'))).toString()).toBe(`${model}\n`);
    await expectUsable('fit-task');
    page.once('dialog', (dialog) => void dialog.accept());
    await activate(button('Edit and ask again'));
    await button('Show the stored answer').waitFor();
    expect(await field('Column to predict').inputValue()).toBe('cents');
  });

  test('a trial draws survival curves with their bands, beneath its warning', async () => {
    await writeFile(system.at('patient.csv'), ['id,arm,months,died', ...patients(4000)].join('\n'));
    // The plugin looks for DuckDB beside itself.
    await symlink(join(import.meta.dirname, '../../../node_modules'), system.at('node_modules'));
    await using trial = await anotherConsole('try', '--console', '--policy=study', '--data', system.at('patient.csv'));
    const { tab } = trial;
    await go('sql', tab);
    await write('SELECT subject, arm, months, died FROM patient', tab);
    await choose({ 'Answer with': 'survival', Time: 'months', Event: 'died' }, tab);
    await expectText(card('Question', tab), 'at most one column that "A curve for each" names');
    await choose({ 'A curve for each': 'arm' }, tab);
    await tab.getByLabel('Until').fill('60');
    await activate(button(/^Ask$/, tab));
    const curves = card('Survival until died', tab);
    await curves.locator('svg').waitFor();
    for (const mark of ['line', 'area']) expect(await curves.locator(`[aria-label=${mark}] path`).count()).toBe(2);
    await expectText(
      tab.locator('.outcome'),
      /trial.*Survival until.*Log-rank.*Without noise.*placebo.*\t(2\.0|1\.9)/is,
    );
    await expectUsable('survival', tab);

    await choose({ 'Answer with': 'cox' }, tab);
    await activate(button(/^Ask$/, tab));
    await card('Proportional hazards of died', tab).locator('svg [aria-label=dot] circle').waitFor();
    await expectUsable('hazards', tab);
  });
};

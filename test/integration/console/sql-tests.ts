/** Tests the editor, the dashboard, and the templates that ask in SQL. */
import { readFile, writeFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { activate } from '../browser/activate.ts';
import {
  button,
  card,
  downloaded,
  expectText,
  expectUsable,
  go,
  link,
  MARKUP,
  namesLike,
  page,
  system,
  visit,
  write,
} from './rig.ts';

export const sqlTests = (): void => {
  test('SQL is completed, refused at its place, priced, answered, printed, saved, and free the second time', async () => {
    await go('sql');
    await write('-- Käse\nSELECT sum(spnd) FROM retail.purchase');
    await expectText(card('Question'), /Line 2, column 12.*Did you mean spend/s);
    expect(await page.locator('.cm-lintRange-error').innerText()).toBe('spnd');

    await write(`-- Buyers
SELECT age_group, count(DISTINCT subject) AS buyers FROM retail.purchase WHERE product_group = 'coffee' GROUP BY 1;
-- Sales
SELECT date_trunc('month', purchase_day) AS month, sum(spend) AS sales FROM retail.purchase
WHERE purchase_day BETWEEN '2017-01-01' AND '2017-12-31' AND product_group = 'cof`);
    await page.locator('[role=option]', { hasText: "'coffee'" }).dispatchEvent('mousedown');
    await page.keyboard.insertText(' GROUP BY 1;');
    await expectText(card('Question'), /Ask for at most [\d.]+ SYM.*10%.*buyers\s+±\d+.*sales\s+±/s);
    await activate(button('Ask for at most'));
    await card('Sales').getByRole('img', { name: /^Line/ }).locator('svg').waitFor();
    await expectUsable('sql');
    const [name, bounds] = (await namesLike('sql-')).toSorted();
    expect(bounds).toBe(`${name}-bounds`);
    const [csv] = (await system.command(['result', name!, '-o', 'csv'])).split('\n\n');
    const lines = (await downloaded(button('CSV', card('Buyers')))).toString().split('\n');
    // The page's file also has the suppressed rows.
    expect(lines.filter((line) => !line.includes(',,,,people,true,')).join('\n')).toBe(`${csv}\n`);
    // In each of three Vaults, 80 young households buy coffee.
    const [count = 0, low = 0, high = 0] = /^under_45,(\d+),(\d+),(\d+)/m.exec(csv!)!.slice(1).map(Number);
    expect(Math.abs(count - 240)).toBeLessThan(2 * (high - low));

    await page.emulateMedia({ media: 'print' });
    await expectText(page, /^The Vaults say that they cover 2017-02-01 to 2017-03-31.*\s+Buyers\s/);
    await expectText(
      page,
      new RegExp(`Buyers.*under 45\t${count}\t${low} to ${high}.*Sales.*Mar 2017\t\\$[\\d,]+\t`, 's'),
    );
    await expectText(card('Sales'), /Suppressed: too few people.*2017\ttoo few to show.*SELECT date_trunc/s);
    await page.emulateMedia({ media: 'screen' });
    await page.getByLabel('Name of the question').fill('Coffee report');
    await activate(button(/^Save$/));
    await button('Saved').waitFor();
    const file = system.at('questions/Coffee report.sql');
    expect(await readFile(file, 'utf8')).toContain("product_group = 'coffee' GROUP BY 1;\n");

    await write('SELECT');
    await activate(page.getByRole('link', { name: 'Proof and fee' }));
    await card('Buyers').locator('svg:not(.mark)').waitFor();
    await expectText(page.locator('h1'), 'Buyers · Sales');
    await expectText(card('Fee'), /^Fee (Not charged|[\d.]+ SYM, for 2 Tasks)$/);
    await expectUsable('question');
    page.once('dialog', (dialog) => void dialog.accept());
    await activate(button('Edit and ask again'));
    await activate(button('Show the stored answer'));
    await expectText(page, 'uses a stored result');
    await activate(page.locator('summary', { hasText: 'Tasks and fees' }));
    await expectText(
      page,
      new RegExp(`Stored result of task/${name}.*It cost [\\d.]+ SYM then, and nothing this time`),
    );
    expect(await namesLike('sql-')).toHaveLength(2);
    await go('tasks');
    await page.getByLabel('Filter questions').fill('buyers');
    await expectText(page, /^Questions\s+1 (of \d+ )?question.*Buyers · Sales/s);
  });

  test('saved questions are asked as one report for a period, take budget, and are saved as one file', async () => {
    const save = (name: string, sql: string) => writeFile(system.at(`questions/${name}.sql`), sql);
    await save('At a glance', 'SELECT count(DISTINCT subject) AS households, sum(spend) AS cents FROM purchase');
    await save(MARKUP, 'SELECT brand, count(DISTINCT subject) AS households FROM purchase GROUP BY 1');
    await save('Misspelt', 'SELECT sum(spnd) FROM purchase');
    const percentLeft = async () => Number.parseInt(await page.locator('.own-budget summary').innerText());
    await expectText(
      page.locator('.own-budget'),
      /^\d+ % of this period's budget left for analytics\s+Back when two masters/,
    );
    const before = await percentLeft();
    const earlier = await namesLike('sql-');
    await go('dashboard');
    await activate(button('Last quarter'));
    await expectText(card('Filters'), /Misspelt is left out.*Did you mean spend/s);
    expect(await page.getByLabel('To', { exact: true }).inputValue()).toBe('2017-03-31');
    await activate(button('Ask for at most'));
    await card('Buyers').locator('svg:not(.mark)').waitFor();
    await expectText(page, /Dashboard, 2017-01-01 to 2017-03-31.*At a glance\s.*Households.*Dollars/s);
    await expectUsable('dashboard');
    const [name = '', ...others] = (await namesLike('sql-')).filter((one) => !earlier.includes(one)).toSorted();
    expect(others.filter((other) => other !== `${name}-bounds`)).toEqual([]);
    await expect.poll(percentLeft).toBeLessThan(before);

    await system.settled(name);
    await expect.poll(() => page.locator('.outcome').innerText()).not.toContain('Provisional');
    await writeFile(system.at('saved.html'), await downloaded(button('Save as HTML')));
    await using file = await visit(pathToFileURL(system.at('saved.html')).href);
    await expectText(file, /^Dashboard, 2017-01-01 to 2017-03-31.*<img src=x>.*suppressed.*checks hold/s);
    expect([
      await file.locator('script, img, link').count(),
      await card('Buyers', file).locator('svg:not(.mark)').count(),
    ]).toEqual([0, 1]);
    expect(await file.locator('main').innerText()).not.toContain('Provisional');
    await expectUsable('saved', file);
    const sealed = await file.locator('a[download]').getAttribute('href');
    await writeFile(system.at('sealed.json'), await (await fetch(sealed!)).text());
    expect(await system.command(['result', '-f', system.at('sealed.json')])).toContain('At a glance');

    // A new tab finds the answer stored, and shows it unasked.
    await using again = await visit(link);
    await go('dashboard', again);
    await activate(button('Last quarter', again));
    await expectText(again, 'uses a stored result');
  });

  test.each([
    ['Count', 'People by age group: coffee'],
    ['Average', 'Average spend of a person by age group: coffee'],
  ])('the template %s is asked in SQL', async (template, title) => {
    await go('ask');
    await activate(button(new RegExp(`^${template}`)));
    await expectText(card('In SQL'), title);
    await activate(button(/^Ask for at most|^Show the stored/));
    await card(title).locator('svg').waitFor();
    await expectUsable(`form-${template}`);
  });
};

/** The site of `make docs`, read from its files in a browser without a network. */
import { existsSync, globSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildSite } from '../../../tools/scripts/site/build.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { activate } from './activate.ts';
import { openBrowser } from './chromium.ts';

const ending = new AsyncDisposableStack();
let site: string;
let pages: Map<string, string>;
let page: Page;
beforeAll(async () => {
  site = ending.use(mkdtempDisposableSync(join(tmpdir(), 'scs-site-'))).path;
  await buildSite(site);
  pages = new Map(globSync('**/*.html', { cwd: site }).map((name) => [name, readFileSync(join(site, name), 'utf8')]));
  page = await ending.use(await openBrowser()).newPage({ offline: true });
}, 600_000);
afterAll(() => ending.disposeAsync());

test('the navigation has every page of the manual', () => {
  const manual = globSync('docs/*/*.md', { cwd: repository }).map((name) => name.replace(/md$/, 'html'));
  expect(manual.filter((name) => !pages.get('toc.html')!.includes(`href="${name}"`))).toEqual([]);
});

test('every link leads to a file and a heading', () => {
  const broken = [...pages].flatMap(([name, html]) =>
    [...html.matchAll(/<(?:a href|img src)="([^"#:]*)(?:#([^"]*))?"/g)].flatMap(([link, path, anchor]) => {
      const target = path ? join(dirname(name), path) : name;
      const lacksHeading = anchor && pages.get(target)?.includes(`id="${anchor}"`) === false;
      return lacksHeading || !existsSync(join(site, target)) ? `${name}: ${link}` : [];
    }),
  );
  expect(broken).toEqual([]);
});

test('a search leads to its page', async () => {
  await page.goto(`file://${site}/index.html?search=how+many+people+do+I+need`);
  await activate(page.locator('#mdbook-searchresults a').first());
  await page.waitForURL(/sample-size/);
  expect(await page.locator('main h1').textContent()).toBe('How many people do I need?');
});

test('every diagram is drawn', async () => {
  const withDiagrams = [...pages].filter(([, html]) => html.includes('language-mermaid'));
  expect(withDiagrams.length).toBeGreaterThan(0);
  for (const [name, html] of withDiagrams) {
    await page.goto(`file://${site}/${name}`);
    const drawn = page.locator('.mermaid > svg[aria-roledescription]:not([aria-roledescription=error])');
    await drawn.nth(html.match(/language-mermaid/g)!.length - 1).waitFor();
  }
});

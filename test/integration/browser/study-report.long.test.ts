/** A study's report and figures, as a real browser reads them. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Browser } from 'playwright-core';
import { reportFiles, type ReportFile } from '@scs/study-report/internal/files.ts';
import { aStudyResult } from '@scs/study-report/testing/a-study-result.ts';
import { accessibilityViolations } from './accessibility.ts';
import { openBrowser } from './chromium.ts';

const TEXT = '<img src=x>"&\u00A0\u0007]]>';
let browser: Browser;
let files: ReportFile[];
beforeAll(async () => {
  files = reportFiles(await aStudyResult(TEXT, true), new Date());
  browser = await openBrowser();
}, 600_000);
afterAll(() => browser.close());

test('the report loads nothing, suits a screen reader, and fits a phone and a sheet of A4', async () => {
  const page = await browser.newPage({ offline: true, viewport: { width: 390, height: 800 } });
  await page.setContent(files[0]!.content);
  expect(await page.locator('[src], link, script, [href]:not([href^="#"])').count()).toBe(0);
  expect(await accessibilityViolations(page)).toEqual([]);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
  await page.emulateMedia({ media: 'print' });
  await page.setViewportSize({ width: 657, height: 970 });
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(657);
});

test('on a phone, each chart has all its texts on the screen, large enough to read', async () => {
  const page = await browser.newPage({ offline: true, viewport: { width: 375, height: 800 } });
  await page.setContent(files[0]!.content);
  const pictures = process.env['SCS_PICTURES'];
  if (pictures) await page.screenshot({ path: join(pictures, 'study-report-phone.png'), fullPage: true });
  const texts = await page.evaluate<{ text: string; left: number; right: number; height: number }[]>(`
    [...document.querySelectorAll('svg text')]
      .map((text) => ({ text: text.textContent, ...text.getBoundingClientRect().toJSON() }))
      .filter(({ width }) => width > 0)`);
  expect(texts.length).toBeGreaterThan(20);
  expect(texts.filter(({ left, right, height }) => left < 14 || right > 361 || height < 11)).toEqual([]);
});

test('each SVG file is well-formed, and has all its texts within its frame', async () => {
  const page = await browser.newPage({ offline: true });
  for (const { name, content } of files.filter((file) => file.name.endsWith('.svg'))) {
    await page.goto(`data:image/svg+xml,${encodeURIComponent(content)}`);
    const found = await page.evaluate(`({
      errors: document.querySelectorAll('parsererror, img').length,
      outside: [...document.querySelectorAll('text')].filter((text) => {
        const own = text.getBoundingClientRect();
        const frame = document.documentElement.getBoundingClientRect();
        return own.left < 0 || own.right > frame.right || own.bottom > frame.bottom;
      }).map((text) => text.textContent),
    })`);
    expect(found, name).toEqual({ errors: 0, outside: [] });
  }
});

/** Checks a screen in several viewports and themes. SCS_PICTURES=FOLDER also saves screenshots. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Page } from 'playwright-core';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const SIZES = { phone: { width: 375, height: 700 }, desk: { width: 1280, height: 800 } };
const pictures = process.env['SCS_PICTURES'];
const FIND = `axe.run({ resultTypes: ['violations'], preload: false }).then(({ violations }) => [
  ...violations.map(({ id, nodes }) => id + ': ' + nodes[0].html),
  ...(document.documentElement.scrollWidth > innerWidth ? ['the page is wider than the screen'] : []),
])`;

/** Returns the accessibility violations on a phone in dark mode and a desktop in light mode. */
export const accessibilityViolationsOn = async (page: Page, name: string): Promise<string[]> => {
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(axe);
  const found: string[] = [];
  for (const device of ['phone', 'desk'] as const) {
    await page.setViewportSize(SIZES[device]);
    await page.emulateMedia({ colorScheme: device === 'phone' ? 'dark' : 'light' });
    found.push(...(await page.evaluate<string[]>(FIND)));
    if (!pictures) continue;
    await page.evaluate('scrollTo(0, 0)');
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: join(pictures, `${name}-${device}-${colorScheme}.png`), fullPage: true });
    }
  }
  return found;
};

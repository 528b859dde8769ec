import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { chromium, type Browser } from 'playwright-core';
import { step } from '../../../tools/scripts/host/progress.ts';
import { findIn, pathFolders } from '../../../tools/scripts/host/programs.ts';
import { run } from '../../../tools/scripts/host/run.ts';
import { Unavailable } from '../../../tools/scripts/host/unavailable.ts';
import { ensureUnpacked, librariesIn } from '../../../tools/cluster/tools/unpack.ts';

/** The shell has no windows that could hide a page, and costs far less than the full browser. */
const SHELL = 'chromium-headless-shell';

/** Its own sandbox needs rights that a test doesn't have; it sees our page alone. */
const launch = (path: string, environment: Readonly<Record<string, string>> = {}): Promise<Browser> =>
  chromium.launch({
    executablePath: path,
    env: { PATH: process.env['PATH'] ?? '', HOME: process.env['HOME'] ?? '/', ...environment },
    args: ['--no-sandbox', '--disable-gpu', '--no-proxy-server'],
  });

const fromMachine = (name: string) => async (): Promise<Browser> => {
  const path = findIn(pathFolders(), name);
  if (path === undefined) throw new Error(`There is no ${name} on the PATH.`);
  return launch(path);
};

const fromDebian = async (): Promise<Browser> => {
  const root = await ensureUnpacked(SHELL, 'fonts-dejavu-core');
  // Fontconfig looks for fonts below XDG_DATA_HOME, also on a machine that has none.
  const environment = { LD_LIBRARY_PATH: librariesIn(root), XDG_DATA_HOME: join(root, 'usr/share') };
  return launch(join(root, 'usr/lib/chromium', SHELL), environment);
};

const fromPlaywright = async (): Promise<Browser> => {
  const program = join(dirname(fileURLToPath(import.meta.resolve('playwright-core'))), 'cli.js');
  await step("Playwright's Chromium", () => run(process.execPath, [program, 'install', '--no-shell', 'chromium']));
  return launch(chromium.executablePath());
};

/** Ubuntu's apt has no Chromium, but GitHub's runners and most desktops have a full browser. */
const FULL_BROWSERS = ['chromium', 'chromium-browser', 'google-chrome'];
const SOURCES = [fromMachine(SHELL), fromDebian, ...FULL_BROWSERS.map(fromMachine), fromPlaywright];

/** Takes the first browser that starts. */
export const openBrowser = async (): Promise<Browser> => {
  const problems: string[] = [];
  for (const open of SOURCES) {
    try {
      return await open();
    } catch (error) {
      problems.push(String(error));
    }
  }
  throw new Unavailable(`No browser starts. Install Chromium or Google Chrome.\n${problems.join('\n')}`);
};

/** Installs a browser for tests that will have no network. If none starts, those tests say why. */
export const fetchBrowser = async (): Promise<void> => {
  const browser = await openBrowser().catch(() => undefined);
  await browser?.close();
};

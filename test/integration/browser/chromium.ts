import { join } from 'node:path';
import { chromium, type Browser } from 'playwright-core';
import { say } from '../../../scripts/host/progress.ts';
import { findIn, pathFolders } from '../../../scripts/host/programs.ts';
import { ensureUnpacked, librariesIn } from '../../cluster/tools/unpack.ts';

/** The shell has no windows that could hide a page, and costs far less than the full browser. */
const SHELL = 'chromium-headless-shell';

/** Its own sandbox needs rights that a test doesn't have; it sees our page alone. */
const launch = (path: string, environment: Readonly<Record<string, string>> = {}): Promise<Browser> =>
  chromium.launch({
    executablePath: path,
    env: { PATH: process.env['PATH'] ?? '', HOME: process.env['HOME'] ?? '/', ...environment },
    args: ['--no-sandbox', '--disable-gpu', '--no-proxy-server'],
  });

/** Takes the machine's program if it starts, and otherwise Debian's from the tool cache. */
export const openBrowser = async (): Promise<Browser> => {
  const own = findIn(pathFolders(), SHELL);
  const browser = own && (await launch(own).catch(() => say(`${own} does not start, so the tests take another.`)));
  if (browser) return browser;
  const root = await ensureUnpacked(SHELL, 'fonts-dejavu-core');
  // Fontconfig looks for fonts below XDG_DATA_HOME, also on a machine that has none.
  const environment = { LD_LIBRARY_PATH: librariesIn(root), XDG_DATA_HOME: join(root, 'usr/share') };
  return launch(join(root, 'usr/lib/chromium', SHELL), environment);
};

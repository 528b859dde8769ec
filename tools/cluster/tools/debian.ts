import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { checkInterrupt } from '../../scripts/host/interrupt.ts';
import { withLock } from '../../scripts/host/lock.ts';
import { CNI_FOLDERS, missingPackages } from '../../scripts/host/needs.mjs';
import { cacheFolder } from '../../scripts/host/paths.ts';
import { findIn, pathFolders } from '../../scripts/host/programs.ts';
import { say, step } from '../../scripts/host/progress.ts';
import { tryRun, run } from '../../scripts/host/run.ts';

/** Where the network plugins are. */
export const pluginFolder = (): string => {
  const folder = CNI_FOLDERS.find((candidate) => existsSync(`${candidate}/ptp`));
  if (folder === undefined)
    throw new Error('no network plugins (ptp, host-local) found: install containernetworking-plugins');
  return folder;
};

/**
 * Installs what is missing with apt-get, after saying what. Throws, naming the packages, where
 * there is no apt-get.
 */
export const ensureSystemPrograms = async (packages = missingPackages()): Promise<void> => {
  if (packages.length === 0) return;
  if (findIn(pathFolders(), 'apt-get') === undefined) throw new Error(`please install: ${packages.join(' ')}`);
  say(
    `This machine lacks ${packages.join(', ')}. They are installed as Debian packages, system-wide; \`down --purge\` leaves them.`,
  );
  const installAll = async (): Promise<void> => {
    const apt = { env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' }, uninterrupted: true };
    const install = ['install', '--yes', '--quiet', '--no-install-recommends', ...packages];
    if ((await tryRun('apt-get', install, apt)).code === 0) return;
    checkInterrupt();
    // Package lists may be old or absent, and an interrupted installation must be finished first.
    await tryRun('dpkg', ['--configure', '-a'], apt);
    await run('apt-get', ['update', '--quiet'], apt);
    await run('apt-get', install, apt);
  };
  // apt fails at once if it finds its own locks taken.
  await withLock(join(cacheFolder(), 'apt.lock'), () => step(`apt-get install ${packages.join(' ')}`, installAll));
};

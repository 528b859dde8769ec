/** Takes programs from Debian's packages without installing them, so it needs no root. */
import { existsSync } from 'node:fs';
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withLock } from '../../scripts/host/lock.ts';
import { toolsFolder } from '../../scripts/host/paths.ts';
import { findIn, pathFolders } from '../../scripts/host/programs.ts';
import { step } from '../../scripts/host/progress.ts';
import { run, tryRun } from '../../scripts/host/run.ts';
import { installing } from '../../scripts/host/unavailable.ts';

/**
 * apt takes the machine's sources, and keeps all else in `folder`. The machine's lists may be old,
 * and only root can update them. With an empty status file, apt also fetches the packages that the
 * machine has, whose files a program may expect beside itself.
 */
const aptSettings = (folder: string): string => `
Dir::State::lists "${folder}/lists";
Dir::State::status "${folder}/status";
Dir::Cache "${folder}";
Dir::Cache::archives "${folder}/archives";
Debug::NoLocking "true";
Acquire::Languages "none";
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
`;

/**
 * Leaves out libc6. The C library works only with its own loader, and programs name the machine's.
 */
const isNeeded = (file: string): boolean => file.endsWith('.deb') && !file.startsWith('libc6_');

/** Unpacks the packages and all that they depend on into the folder `root`. */
export const unpackDebian = async (packages: readonly string[], root: string): Promise<void> => {
  if (findIn(pathFolders(), 'apt-get') === undefined)
    throw new Error(`This machine has no apt-get to fetch ${packages.join(' and ')}.`);
  if (process.arch !== 'x64') throw new Error('Unpacked programs find their libraries only on x86-64.');
  const apt = `${root}.apt`;
  const partial = `${root}.partial`;
  for (const folder of [apt, partial]) await rm(folder, { recursive: true, force: true });
  for (const name of ['lists', 'archives']) await mkdir(join(apt, name, 'partial'), { recursive: true });
  await writeFile(join(apt, 'status'), '');
  await writeFile(join(apt, 'apt.conf'), aptSettings(apt));
  const aptGet = (...args: string[]) => tryRun('apt-get', ['--quiet', '-c', join(apt, 'apt.conf'), ...args]);
  // An update also fails for a source that has none of these packages.
  const updated = await aptGet('update');
  const fetched = await aptGet('install', '--download-only', '--yes', '--no-install-recommends', ...packages);
  if (fetched.code !== 0) throw new Error(`apt-get fetched nothing.\n${updated.stderr}${fetched.stderr}`);
  for (const file of (await readdir(join(apt, 'archives'))).filter(isNeeded))
    await run('dpkg', ['--extract', join(apt, 'archives', file), partial]);
  await rename(partial, root);
  await rm(apt, { recursive: true, force: true });
};

/** Returns the packages' folder in the tool cache, and unpacks them the first time. */
export const ensureUnpacked = async (...packages: readonly [string, ...string[]]): Promise<string> => {
  const root = join(toolsFolder(), `debian-${packages[0]}`);
  await withLock(`${root}.lock`, async () => {
    if (existsSync(root)) return;
    const unpack = () => installing(packages[0], () => unpackDebian(packages, root));
    await step(`${packages[0]}, from Debian's packages into the tool cache`, unpack);
  });
  return root;
};

/** Gives the LD_LIBRARY_PATH for programs that are unpacked in `root`. */
export const librariesIn = (root: string): string =>
  ['usr/lib/x86_64-linux-gnu', 'usr/lib/x86_64-linux-gnu/pulseaudio', 'lib/x86_64-linux-gnu']
    .map((folder) => join(root, folder))
    .join(':');

/**
 * Whether a program runs. A program may be there and lack a part, as Debian's psql does without a
 * client package.
 */
export const starts = (program: string): Promise<boolean> =>
  tryRun(program, ['--version']).then(
    ({ code }) => code === 0,
    () => false,
  );

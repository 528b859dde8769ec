/**
 * Loads the last release's code from Git's history into this process. A machine's speed drifts, so
 * a benchmark must run two releases in turns. Both use this checkout's third-party packages.
 */
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { say } from '../scripts/host/progress.ts';
import { run, tryRun } from '../scripts/host/run.ts';
import { ROOT } from './page.ts';

export const LAST_RELEASE = { name: 'release 10', commit: '10a6ce59c' };

const checkOut = async (): Promise<string | undefined> => {
  const { name, commit } = LAST_RELEASE;
  const { code } = await tryRun('git', ['cat-file', '-e', commit], { cwd: ROOT });
  if (code !== 0) {
    say(`    Leaving out ${name}, because this checkout lacks commit ${commit}. A full clone has it.`);
    return undefined;
  }
  const folder = mkdtempSync(join(tmpdir(), 'scs-bench-'));
  process.once('exit', () => rmSync(folder, { recursive: true }));
  const checkout = join(folder, commit);
  const archive = `${checkout}.tar`;
  mkdirSync(checkout);
  await run('git', ['archive', '--output', archive, commit], { cwd: ROOT });
  await run('tar', ['-xf', archive, '-C', checkout]);
  // The links to our own packages are relative, so their copies lead to the release's code.
  const [installed, linked] = [join(ROOT, 'node_modules'), join(checkout, 'node_modules')];
  cpSync(join(installed, '@scs'), join(linked, '@scs'), { recursive: true, verbatimSymlinks: true });
  for (const entry of readdirSync(installed))
    if (entry !== '@scs') symlinkSync(join(installed, entry), join(linked, entry));
  return checkout;
};

let checkedOut: Promise<string | undefined> | undefined;
/** The folder of a copy, which goes when the process ends. Undefined without Git's history. */
export const lastRelease = (): Promise<string | undefined> => (checkedOut ??= checkOut());

/** Imports a module by its path from the root. Returns undefined without Git's history. */
export const importReleased = async <Module>(path: string): Promise<Module | undefined> => {
  const checkout = await lastRelease();
  return checkout === undefined ? undefined : import(join(checkout, path));
};

/** Like `importReleased`, for one of today's modules. All that it imports is the last release's. */
export const importOnLastRelease = async <Module>(path: string): Promise<Module | undefined> => {
  const checkout = await lastRelease();
  if (checkout !== undefined) copyFileSync(join(ROOT, path), join(checkout, path));
  return importReleased(path);
};

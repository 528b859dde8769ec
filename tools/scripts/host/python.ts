/** Installs Python packages into a folder of their own, which leaves the machine's Python alone. */
import { hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { withLock } from './lock.ts';
import { toolsFolder } from './paths.ts';
import { step } from './progress.ts';
import { run } from './run.ts';
import { installing } from './unavailable.ts';

/** Installs them once, and gives the folder for PYTHONPATH. pip's own flags may be among them. */
export const installPythonBelow = async (parent: string, packages: readonly string[]): Promise<string> => {
  const name = packages.join('-').replaceAll('==', '-');
  const isShort = name.length <= 200;
  const folder = join(parent, isShort ? name : `python-${hash('sha256', name).slice(0, 16)}`);
  await withLock(`${folder}.lock`, async () => {
    if (existsSync(folder)) return;
    const partial = `${folder}.partial`;
    await rm(partial, { recursive: true, force: true });
    const pip = ['-m', 'pip', 'install', '--quiet', '--no-compile', '--disable-pip-version-check', '--target', partial];
    const title = isShort ? packages.join(' ') : `${packages.length} packages`;
    const install = () => run('python3', [...pip, ...packages], { timeoutMs: 1_800_000 });
    await step(`pip install ${title}`, () => installing(title, install));
    await rename(partial, folder);
  });
  return folder;
};

/** Gives the folder with the tools that check, test and build the Python package. */
export const installPythonTools = (): Promise<string> => {
  const requirements = readFileSync(join(import.meta.dirname, '../../../packages/python/requirements-dev.txt'), 'utf8');
  return installPythonBelow(toolsFolder(), requirements.trim().split('\n'));
};

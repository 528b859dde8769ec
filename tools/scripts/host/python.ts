/** Installs Python packages into a folder of their own, which leaves the machine's Python alone. */
import { hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { installPackages } from './conda.ts';
import { checkoutPython, interpreterOf, type Interpreter } from './interpreter.ts';
import { withLock } from './lock.ts';
import { toolsFolder } from './paths.ts';
import { step } from './progress.ts';
import { run } from './run.ts';
import { installing } from './unavailable.ts';

/** Installs them once, and gives the folder for PYTHONPATH. pip's own flags may be among them. */
export const installPythonBelow = async (
  parent: string,
  packages: readonly string[],
  python = checkoutPython(),
): Promise<string> => {
  const name = packages.join('-').replaceAll('==', '-');
  const isShort = name.length <= 200;
  const folder = join(parent, `python-${python.version}`, isShort ? name : hash('sha256', name).slice(0, 16));
  await withLock(`${folder}.lock`, async () => {
    if (existsSync(folder)) return;
    const partial = `${folder}.partial`;
    await rm(partial, { recursive: true, force: true });
    const pip = ['-m', 'pip', 'install', '--quiet', '--no-compile', '--disable-pip-version-check', '--target', partial];
    const title = isShort ? packages.join(' ') : `${packages.length} packages`;
    const install = () => run(python.path, [...pip, ...packages], { timeoutMs: 1_800_000 });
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

/** Installs an older Python once, for packages that have no build for the checkout's. */
export const installOlderPython = async (): Promise<Interpreter> => {
  const lock = join(import.meta.dirname, 'older-python.lock');
  const folder = await withLock(join(toolsFolder(), 'older-python.lock'), () =>
    installPackages('an older Python', lock),
  );
  return interpreterOf(join(folder, 'bin/python3'));
};

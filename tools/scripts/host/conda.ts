import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { python3 } from './interpreter.ts';
import { toolsFolder } from './paths.ts';
import { findIn, pathFolders } from './programs.ts';
import { step } from './progress.ts';
import { tryRun, run } from './run.ts';
import { installing } from './unavailable.ts';

/** The PyPI package that installs conda-forge packages if the machine has no conda client. */
const RATTLER = 'py-rattler==0.30.2';

/** Each lock file has its own folder in the cache, so several versions can coexist. */
export const prefixOf = (lock: string): string => {
  const version = createHash('sha256').update(readFileSync(lock)).digest('hex').slice(0, 12);
  return join(toolsFolder(), version);
};

const withMamba = (mamba: string, lock: string, folder: string, packages: string): Promise<string> =>
  run(mamba, ['create', '--yes', '--quiet', '--prefix', folder, '--file', lock], {
    env: { ...process.env, MAMBA_ROOT_PREFIX: packages, CONDA_PKGS_DIRS: join(packages, 'pkgs') },
  });

const withPython = async (lock: string, folder: string, packages: string): Promise<void> => {
  const modules = join(packages, 'python');
  const python = python3();
  if ((await tryRun(python, ['-m', 'pip', '--version'])).code !== 0)
    throw new Error(
      'please install micromamba, or Python 3 with pip: one of them brings the programs of the cluster from conda-forge',
    );
  if (!existsSync(join(modules, 'rattler')))
    await run(python, ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', '--target', modules, RATTLER]);
  await run(python, [join(import.meta.dirname, 'conda.py'), lock, folder, join(packages, 'pkgs')], {
    env: { ...process.env, PYTHONPATH: modules },
  });
};

/** Installs into `folder`, and keeps the downloads in `packages`. The caller must lock those. */
export const installInto = async (lock: string, folder: string, packages: string): Promise<void> => {
  if (process.platform !== 'linux' || process.arch !== 'x64')
    throw new Error('The pinned packages are for Linux on x86-64.');
  const mamba = findIn(pathFolders(), 'micromamba') ?? findIn(pathFolders(), 'mamba');
  await (mamba === undefined ? withPython(lock, folder, packages) : withMamba(mamba, lock, folder, packages));
};

/**
 * Returns the folder with an explicit lock file's packages, installing them if needed. Both
 * installers verify checksums. The caller must hold the tools lock.
 */
export const installPackages = async (title: string, lock: string): Promise<string> => {
  const folder = prefixOf(lock);
  if (existsSync(folder)) return folder;
  const partial = `${folder}.partial`;
  const packages = `${folder}.packages`;
  const remove = (): Promise<unknown> =>
    Promise.all([partial, packages].map((path) => rm(path, { recursive: true, force: true })));
  await step(`fetching ${title} from conda-forge into ${folder}`, async () => {
    await remove();
    await installing(title, () => installInto(lock, partial, packages));
    await rename(partial, folder);
    await remove();
  });
  return folder;
};

/** Runs R with DBI's driver or with reticulate. */
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { installPackages } from '../../../../tools/scripts/host/conda.ts';
import { python3 } from '../../../../tools/scripts/host/interpreter.ts';
import { withLock } from '../../../../tools/scripts/host/lock.ts';
import { toolsFolder } from '../../../../tools/scripts/host/paths.ts';
import { run } from '../../../../tools/scripts/host/run.ts';
import { ensureUnpacked, librariesIn } from '../../../../tools/cluster/tools/unpack.ts';

const FLAGS = ['--vanilla', '--no-echo'];

export interface Installation {
  readonly program: string;
  readonly variables?: NodeJS.ProcessEnv;
}

const fromMachine = async (): Promise<Installation> => {
  await run('R', FLAGS, { input: 'library(RPostgreSQL); library(jsonlite)\n', env: { PATH: process.env['PATH'] } });
  return { program: 'R' };
};

const fromDebian = async (): Promise<Installation> => {
  const root = await ensureUnpacked('r-cran-rpostgresql', 'r-cran-jsonlite');
  const home = join(root, 'usr/lib/R');
  // R's starting script and its links name /etc and /usr, so this does their work.
  rmSync(join(home, 'etc/Renviron'), { force: true });
  copyFileSync(join(home, 'etc/Renviron.ucf'), join(home, 'etc/Renviron'));
  const algebra = ['blas', 'lapack'].map((name) => join(root, 'usr/lib/x86_64-linux-gnu', name));
  const variables = {
    LD_LIBRARY_PATH: [join(home, 'lib'), ...algebra, librariesIn(root)].join(':'),
    R_HOME: home,
    R_LIBS: join(home, 'site-library'),
    R_SHARE_DIR: join(root, 'usr/share/R/share'),
  };
  return { program: join(home, 'bin/exec/R'), variables };
};

/** The machine's R, or Debian's from the tool cache. conda-forge lacks the driver. */
export const rWithDriver = (): Promise<Installation> => fromMachine().catch(fromDebian);

/** Debian's reticulate can't start Python 3.12 or later, so this takes conda-forge's. */
export const rWithReticulate = async (): Promise<Installation> => {
  const lock = join(import.meta.dirname, 'reticulate.lock');
  const root = await withLock(join(toolsFolder(), 'reticulate.lock'), () => installPackages('R and reticulate', lock));
  // R's starting script names the folder of the installation, which has moved since.
  const home = join(root, 'lib/R');
  return { program: join(home, 'bin/exec/R'), variables: { R_HOME: home, RETICULATE_PYTHON: python3() } };
};

/** Gives what the script prints. `folder` is its working folder and its home. */
export const runR = (
  { program, variables }: Installation,
  script: string,
  folder: string,
  environment: NodeJS.ProcessEnv,
): Promise<string> =>
  run(program, FLAGS, {
    input: script,
    cwd: folder,
    env: { ...environment, HOME: folder, LC_ALL: 'C.UTF-8', ...variables },
  });

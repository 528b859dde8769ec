/** Runs R with DBI's driver and reticulate: the machine's, or Debian's from the tool cache. */
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { python3 } from '../../../../tools/scripts/host/interpreter.ts';
import { run } from '../../../../tools/scripts/host/run.ts';
import { ensureUnpacked, librariesIn } from '../../../../tools/cluster/tools/unpack.ts';

const FLAGS = ['--vanilla', '--no-echo'];

interface Installation {
  readonly program: string;
  readonly variables?: NodeJS.ProcessEnv;
}

const fromMachine = async (env: NodeJS.ProcessEnv): Promise<Installation> => {
  await run('R', FLAGS, { input: 'library(RPostgreSQL); library(reticulate)\n', env });
  return { program: 'R' };
};

const fromDebian = async (): Promise<Installation> => {
  const root = await ensureUnpacked('r-cran-rpostgresql', 'r-cran-reticulate');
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

/** Gives what the script prints. `folder` is its working folder and its home. */
export const runR = async (script: string, folder: string, environment: NodeJS.ProcessEnv): Promise<string> => {
  const env = { ...environment, HOME: folder, LC_ALL: 'C.UTF-8', RETICULATE_PYTHON: python3() };
  const { program, variables } = await fromMachine(env).catch(fromDebian);
  return run(program, FLAGS, { input: script, cwd: folder, env: { ...env, ...variables } });
};

/** Runs Debian's R from the tool cache, with DBI's driver and reticulate. */
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../../../tools/scripts/host/run.ts';
import { ensureUnpacked, librariesIn } from '../../../../tools/cluster/tools/unpack.ts';

/** Gives what the script prints. `folder` is its working folder and its home. */
export const runR = async (script: string, folder: string, environment: NodeJS.ProcessEnv): Promise<string> => {
  const root = await ensureUnpacked('r-cran-rpostgresql', 'r-cran-reticulate');
  const home = join(root, 'usr/lib/R');
  // R's starting script and its links name /etc and /usr, so this does their work.
  rmSync(join(home, 'etc/Renviron'), { force: true });
  copyFileSync(join(home, 'etc/Renviron.ucf'), join(home, 'etc/Renviron'));
  const algebra = ['blas', 'lapack'].map((name) => join(root, 'usr/lib/x86_64-linux-gnu', name));
  const python = await run('python3', ['-c', 'import sys; print(sys.executable)']);
  const env = {
    ...environment,
    HOME: folder,
    LC_ALL: 'C.UTF-8',
    LD_LIBRARY_PATH: [join(home, 'lib'), ...algebra, librariesIn(root)].join(':'),
    R_HOME: home,
    R_LIBS: join(home, 'site-library'),
    R_SHARE_DIR: join(root, 'usr/share/R/share'),
    RETICULATE_PYTHON: python.trim(),
  };
  return run(join(home, 'bin/exec/R'), ['--vanilla', '--no-echo'], { input: script, cwd: folder, env });
};

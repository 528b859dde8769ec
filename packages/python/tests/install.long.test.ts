/** Installs the Python package as users do, and runs it without a Node on the PATH. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { releaseWheels } from '../../../tools/release/wheels.ts';
import { python3 } from '../../../tools/scripts/host/interpreter.ts';
import { run } from '../../../tools/scripts/host/run.ts';
import { repository } from '../../../tools/demo/folders.ts';

const INSTALL_MS = 1_200_000;
const SCRIPT = `
import pandas as pd, symphony_scs as scs
people = pd.DataFrame({"id": range(3000), "sex": ["F", "M", "M"] * 1000})
print(scs.trial(people).ask("SELECT sex, count(*) AS n FROM people GROUP BY 1 ORDER BY 1").n_truth.tolist())`;

const SOURCES: Readonly<Record<string, (folder: string) => Promise<string>>> = {
  'a wheel of the release': async (folder) => {
    const [wheel] = await releaseWheels(folder, [
      process.arch === 'x64' ? 'manylinux_2_28_x86_64' : 'manylinux_2_28_aarch64',
    ]);
    return join(folder, wheel!.path);
  },
  'the git URL of the last commit': () => Promise.resolve(`git+${pathToFileURL(repository).href}`),
};

test.each(Object.keys(SOURCES))(
  'pip installs all that a trial needs from %s',
  { timeout: INSTALL_MS },
  async (source) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-pip-'));
    const cwd = folder.path;
    const python = join(cwd, 'venv/bin/python');
    await run(python3(), ['-m', 'venv', 'venv'], { cwd });
    const install = ['-m', 'pip', 'install', '--quiet', '--no-compile', await SOURCES[source]!(cwd)];
    await run(python, install, { cwd, timeoutMs: INSTALL_MS });
    const env = { PATH: '/nowhere', HOME: cwd };
    expect(await run(python, ['-c', SCRIPT], { cwd, env })).toBe('[1000.0, 2000.0]\n');
    expect(await run(python, ['-m', 'symphony_scs', '--help'], { cwd, env })).toContain('table new');
  },
);

/** `make mutate` plants faults in a spare clone, and lists those that no test notices. */
import { chmodSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../testing/repository.ts';
import { baseCommit } from './change.ts';
import { readOptions } from './mutation/options.ts';
import { prepareClone, runInClone } from './spare-clone.ts';

const { since } = readOptions();
// The last `--since` counts.
const base = since === undefined ? [] : ['--since', baseCommit(since, root)];
await prepareClone();
// Killed workers leave their files behind, and each run adds to the compile cache.
using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-'));
// Under root, the tests' PostgreSQL runs as another user, who must reach its folder in here.
chmodSync(folder.path, 0o711);
runInClone(process.execPath, ['tools/scripts/strength/mutation/main.ts', ...process.argv.slice(2), ...base], {
  TMPDIR: folder.path,
  NODE_COMPILE_CACHE: join(folder.path, 'compiled'),
});

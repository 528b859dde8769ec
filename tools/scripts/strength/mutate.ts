/** `make mutate` plants faults in a spare clone, and lists those that no test notices. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { prepareClone, runInClone } from './spare-clone.ts';

await prepareClone();
// Killed workers leave their files behind, and each run adds to the compile cache.
using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-'));
runInClone(process.execPath, ['tools/scripts/strength/mutation/main.ts', ...process.argv.slice(2)], {
  TMPDIR: folder.path,
  NODE_COMPILE_CACHE: join(folder.path, 'compiled'),
});

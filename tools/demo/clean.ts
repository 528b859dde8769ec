/** Removes the keys and groups of the demo, e2e tests and benchmarks. The data cache is kept. */
import { rmSync } from 'node:fs';
import { groupFolders } from './folders.ts';
import { stopForwarders } from './forwarders.ts';

for (const folder of groupFolders()) {
  await stopForwarders(folder);
  rmSync(folder, { recursive: true, force: true });
}

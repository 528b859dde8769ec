/** Ends the demo's commands, and removes the keys of all groups. The data cache is kept. */
import { rmSync } from 'node:fs';
import { groupFolders } from './folders.ts';
import { killCommandsOfAllRuns } from './stop.ts';

await killCommandsOfAllRuns();
for (const folder of groupFolders()) rmSync(folder, { recursive: true, force: true });

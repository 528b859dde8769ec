/**
 * Fetches the embedded cluster's programs while npm installs, which leaves a core idle. It reports
 * no error, because the cluster's start tries again and reports it.
 */
import { existsSync } from 'node:fs';
import { setPriority } from 'node:os';
import { join } from 'node:path';
import { ensureSystemPrograms } from '../cluster/tools/debian.ts';
import { components, ensureComponents } from '../cluster/tools/tools.ts';
import { fetchLibraries } from '../images/system.ts';
import { podRuntime } from '../scripts/host/needs.mjs';

if (!existsSync(join(import.meta.dirname, '../../node_modules'))) {
  // npm takes longest, so it goes first where both want a core.
  setPriority(5);
  const forContainers = podRuntime() === 'containers' && ensureSystemPrograms().then(() => fetchLibraries('amd64'));
  await Promise.allSettled([ensureComponents(components), forContainers]);
}

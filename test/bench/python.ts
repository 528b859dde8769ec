/** Peers that are Python packages. */
import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../cluster/run.ts';
import { dataFolder } from '../demo/folders.ts';

/** The PYTHONPATH that has `name==version`, which pip fetches once. */
export const installed = async (pinned: string): Promise<string> => {
  const folder = join(dataFolder(), pinned.replace('==', '-'));
  if (existsSync(folder)) return folder;
  const partial = `${folder}.partial`;
  await rm(partial, { recursive: true, force: true });
  await run('python3', ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', '--target', partial, pinned], {
    timeoutMs: 300_000,
  });
  await rename(partial, folder);
  return folder;
};

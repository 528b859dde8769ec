/** docs/start/your-own-data.md: alder opens a Vault for a new table, and deletes it again. */
import { copyFile, mkdtemp, rm, symlink } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'vitest';
import { ensureKubectl } from '../../cluster/cluster.ts';
import { followToEnd } from '../../demo/scenario.ts';
import { expectOwnDataPageWorks } from '../../group/own-data-page.ts';
import { scene } from '../installation/scene.ts';
import { PATIENCE_MS, system } from '../installation/system.ts';
import { clubHasItsTable } from './campaign-lift.ts';

/** The Vault is still there when its Tasks settle, and gone before other scenes count pods. */
const closeVault = async (): Promise<void> => {
  const { kubectl } = system;
  const listing = '{range .items[?(@.spec.domain=="study.patient")]}{.metadata.name}{" "}{end}';
  const names = await kubectl('get', 'tasks', '-n', 'roastery', '-o', `jsonpath=${listing}`);
  for (const name of names.split(/\s+/).filter(Boolean)) await followToEnd(system, name, PATIENCE_MS);
  await kubectl('delete', 'vault', 'patients', '-n', 'alder', '--ignore-not-found', '--timeout=300s');
};

/** This changes the catalogue, so it comes before the tasks of other scenes are planned. */
export const ownData = scene('the page "Your own data"', () => {
  test('G5, C5: its commands lead from a file to an answer', async () => {
    const { group, kubeconfig, as } = system;
    // Only one proposal at a time may close the epoch.
    await clubHasItsTable();
    const folder = await mkdtemp(join(tmpdir(), 'scs-own-data-'));
    try {
      await symlink(join(group.folder, 'keys'), join(folder, 'keys'));
      await copyFile(as.roastery, join(folder, 'roastery.kubeconfig'));
      await expectOwnDataPageWorks(folder, {
        HOME: homedir(),
        PATH: `${group.bin}:${dirname(await ensureKubectl())}:/usr/local/bin:/usr/bin:/bin`,
        KUBECONFIG: kubeconfig,
        SCS_GENESIS: group.genesisFile,
        SCS_KEYS: group.keys('submitter-roastery'),
      });
    } finally {
      await rm(folder, { recursive: true });
      await closeVault();
    }
  });
});

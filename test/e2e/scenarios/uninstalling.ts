import { expect, test } from 'vitest';
import { enterprises } from '../../../tools/demo/data.ts';
import { slicePods } from '../../../tools/demo/scenario.ts';
import { CLUB, SYSTEM, uninstall, until } from '../../../tools/demo/system.ts';
import { scenario } from '../installation/scenario.ts';
import { PATIENCE_MS, system } from '../installation/system.ts';
import { ask, small } from '../installation/tasks.ts';

/** No scenario can follow this one. */
export const uninstalling = scenario('helm uninstall', () => {
  test('in the middle of a task, it leaves nothing hanging', async () => {
    const { kubectl, kubeconfig } = system;
    const listing = ['slices', '-A', `--field-selector=metadata.namespace!=${CLUB}`];
    const slices = (): Promise<string> => kubectl('get', ...listing, '-o', 'jsonpath={.items[*].spec.taskName}');
    const pods = async () => (await slicePods(system)).filter(({ namespace }) => namespace !== CLUB);
    await ask('uninstalled', small());
    await until(
      'a Slice and a pod',
      PATIENCE_MS,
      async () => ((await slices()).includes('uninstalled') && (await pods()).length > 0) || undefined,
    );
    await uninstall(kubeconfig, 'scs', SYSTEM);
    await Promise.all(enterprises.map((namespace) => uninstall(kubeconfig, 'scs-enterprise', namespace)));
    await until(
      'no slice pod and no Slice',
      PATIENCE_MS,
      async () => ((await slices()) === '' && (await pods()).length === 0) || undefined,
    );
    await kubectl('delete', 'task', '-n', 'roastery', 'uninstalled', '--timeout=300s');
    await kubectl('delete', 'vault', '-n', 'alder', 'shoppers', '--timeout=300s');
    await kubectl('delete', 'namespace', 'roastery', 'alder', '--timeout=300s');
    // Custom resource definitions stay, and with them what users declared.
    expect(await kubectl('get', 'vaults', '-A', '-o', 'name')).toMatch(/shoppers/);
  });
});

import { beforeAll, expect, test } from 'vitest';
import { enterprises } from '../../../tools/demo/data.ts';
import { followTo, slicePods } from '../../../tools/demo/scenario.ts';
import { until } from '../../../tools/demo/system.ts';
import { scenario } from '../installation/scenario.ts';
import { asOperator, configure, PATIENCE_MS, system } from '../installation/system.ts';
import { ask, small, wholeResultOf } from '../installation/tasks.ts';

const WARM = 'scp.symphony.foundation/warm=true';

const names = async (): Promise<string[]> =>
  (await slicePods(system)).map(({ namespace, name }) => `${namespace}/${name}`).toSorted();

/** Waits until each enterprise runs a pod for its Vault and one for aggregators. */
const untilWarm = () =>
  until('warm pods of three Vaults and three enterprises', PATIENCE_MS, async () => {
    const { stdout } = await system.kubectl.attempt('get', 'pods', '-A', '-l', WARM, '--no-headers');
    const running = stdout.split('\n').filter((line) => /\s(1\/1|2\/2)\s+Running/.test(line));
    return enterprises.every((name) => running.filter((line) => line.startsWith(name)).length >= 2) || undefined;
  });

export const warmPods = scenario('A2: warm pods', () => {
  beforeAll(async () => {
    await configure({});
    await untilWarm();
  });

  test('they serve one task after another, also under a new data key, and no other pod starts', async () => {
    const before = await names();
    expect(await asOperator('alder', 'rotate-key')).toContain('under a new data key');
    for (const name of ['warm-first', 'warm-second']) {
      await ask(name, small());
      await followTo(system, name, 'dispatched', PATIENCE_MS);
      expect(before).toEqual(expect.arrayContaining(await names()));
      await wholeResultOf(name);
      expect(before).toEqual(expect.arrayContaining(await names()));
    }
  });

  test('B6: a warm pod, a Vault and an agent are killed in the middle of a task, and its result comes', async () => {
    await ask('warm-killed', small());
    await followTo(system, 'warm-killed', 'dispatched', PATIENCE_MS);
    const kill = (...which: readonly string[]) =>
      system.kubectl('delete', 'pods', ...which, '--grace-period=0', '--force', '--wait=false');
    await Promise.all([
      kill('-n', 'alder', '-l', WARM),
      kill('-n', 'birch', 'vault-shoppers-0'),
      kill('-n', 'cedar', '-l', 'app.kubernetes.io/name=scs-agent'),
    ]);
    await wholeResultOf('warm-killed');
    await untilWarm();
  });
});

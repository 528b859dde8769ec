import { beforeAll, test } from 'vitest';
import type { TaskState } from '@scs/protocol/resources';
import { CLUB, until } from '../../../../tools/demo/system.ts';
import { COLD, followTo, mastersReady, slicePods } from '../../../../tools/demo/scenario.ts';
import { untilChainAnswers } from '../../agreement/chart.ts';
import { scenario } from '../../installation/scenario.ts';
import { configure, PATIENCE_MS, system } from '../../installation/system.ts';
import { ask, small, wholeResultOf } from '../../installation/tasks.ts';

/** For each task, the pods that are killed in turn, each when the task is in that state. */
const KILLS: Readonly<Record<string, Readonly<Record<string, TaskState>>>> = {
  'kill-enclaves': {
    'slice in alder': 'dispatched',
    'aggregator in any': 'dispatched',
    'scs-devnet in scs': 'awaiting_settlement',
  },
  'kill-enterprises': { 'vault-shoppers in birch': 'dispatched', 'scs-agent in cedar': 'dispatched' },
  'kill-early': {
    'scs-master-1 in scs': 'accepted',
    'vault-shoppers in alder': 'resolving',
  },
  'kill-late': { 'scs-master-2 in scs': 'awaiting_settlement' },
  'kill-system': { 'scs-master-0 in scs': 'dispatched', 'scs-devnet in scs': 'dispatched' },
};

const podOf = async (what: string, task: string): Promise<{ namespace: string; name: string } | undefined> => {
  const [kind, namespace = ''] = what.split(' in ');
  if (kind === 'slice' || kind === 'aggregator')
    return (await slicePods(system)).find(
      (pod) => pod.role === kind && pod.name.startsWith(task) && (kind === 'aggregator' || pod.namespace === namespace),
    );
  const { stdout } = await system.kubectl.attempt('get', 'pods', '-n', namespace, '-o', 'name');
  const name = stdout.split('\n').find((line) => line.startsWith(`pod/${kind}`));
  return name ? { namespace, name: name.slice('pod/'.length) } : undefined;
};

export const killedPods = scenario('a pod is killed in the middle of a task, and the result comes all the same', () => {
  beforeAll(() => configure({ values: COLD }));

  test('no warm pod stays when the values want none', () =>
    until(
      'no warm pod',
      PATIENCE_MS,
      async () => (await slicePods(system)).every(({ namespace }) => namespace === CLUB) || undefined,
    ));

  test.each(Object.entries(KILLS))('%s: %j', async (name, kills) => {
    await ask(name, small());
    for (const [what, state] of Object.entries(kills)) {
      // These pods are there only while the task is dispatched, which its status may show late.
      if (!/^(slice|aggregator) /.test(what)) await followTo(system, name, state, PATIENCE_MS);
      const pod = await until(`a pod of ${what}`, PATIENCE_MS, () => podOf(what, name));
      await system.kubectl(
        'delete',
        'pod',
        '-n',
        pod.namespace,
        pod.name,
        '--grace-period=0',
        '--force',
        '--ignore-not-found',
      );
    }
    await wholeResultOf(name);
    // One of three may fail, not two.
    await mastersReady(system);
    await untilChainAnswers(system);
  });
});

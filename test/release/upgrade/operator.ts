/** The commands of docs/operate/upgrading.md, for values that name their images. */
import assert from 'node:assert/strict';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Task } from '@scs/protocol/resources';
import { repository } from '../../../tools/release/artefact.ts';
import { kubeconfigPath } from '../../../tools/cluster/cluster.ts';
import { IMAGES } from '../../../tools/demo/cluster-under-test.ts';
import { groupFolder } from '../../../tools/demo/folders.ts';
import { until, type Images } from '../../../tools/demo/system.ts';
import { shellsIn, type RunAs } from '../../group/pilot-members.ts';

export const GROUP = 'upgrade';
export const MINUTES = 60_000;
const NEXT_TAG = ':next';

export const inGroup = (path: string): string => join(groupFolder(GROUP), path);
export const as: RunAs = (party, script) => shellsIn(groupFolder(GROUP), kubeconfigPath())(party, script);
export const operate = (script: string): Promise<string> => as('operator', script);

export const nextRef = (ref: string): string => ref.replace(/:[^:]+$/, NEXT_TAG);
const newImages = (...parts: readonly (keyof Images)[]): string =>
  parts.map((part) => `--set image.${part}=${nextRef(IMAGES[part])}`).join(' ');

/** Counts a program's pods by their release. */
export const podsOf = async (program: string): Promise<{ old: number; upgraded: number }> => {
  const shown = 'jsonpath={.items[*].spec.containers[0].image}';
  const listed = await operate(`kubectl get pods -A -l app.kubernetes.io/name=${program} -o '${shown}'`);
  const images = listed.split(' ').filter(Boolean);
  const upgraded = images.filter((image) => image.endsWith(NEXT_TAG)).length;
  return { old: images.length - upgraded, upgraded };
};

export const eventually = (what: string, holds: () => Promise<boolean>): Promise<true> =>
  until(what, 10 * MINUTES, async () => (await holds()) || undefined, undefined, 3_000);

export const untilUpgraded = (program: string): Promise<true> =>
  eventually(`new pods of ${program}`, () => podsOf(program).then(({ old, upgraded }) => old === 0 && upgraded > 0));

const helmUpgrade = (chart: string, namespace: string, flags: string): Promise<string> =>
  operate(`helm upgrade ${chart} '${repository}/charts/${chart}' -n ${namespace} --reset-then-reuse-values ${flags}`);

export const upgradeMastersChart = (flags: string): Promise<string> =>
  helmUpgrade('scs', 'scs', `${newImages('master', 'devnet')} ${flags}`);

export const upgradeMasters = async (flags = ''): Promise<void> => {
  await upgradeMastersChart(`--wait --timeout 15m ${flags}`);
  assert.deepEqual(await podsOf('scs-master'), { old: 0, upgraded: 3 });
};

export const upgradeEnterprise = async (name: string, vault: string, measurement: string): Promise<void> => {
  const known = `--set-json 'image.measurements={"sidecar${NEXT_TAG}":"${measurement}"}'`;
  await helmUpgrade('scs-enterprise', name, `${newImages('agent', 'vault', 'sidecar', 'executor')} ${known}`);
  for (const condition of ['RulesEnforced', 'Ready'])
    await operate(`kubectl wait -n ${name} vault/${vault} --for=condition=${condition} --timeout=10m`);
};

/** All parties share one plugin. */
export const upgradePlugin = (plugin: string): Promise<void> => copyFile(plugin, inGroup('bin/kubectl-symphony'));

export const vote = (name: string, change: string): Promise<string> =>
  operate(`kubectl symphony group propose ${name} --reason "The next release" ${change} --keys keys/master-0
    kubectl symphony group vote ${name} yes --keys keys/master-1`);

export const untilEnacted = (name: string): Promise<string> =>
  operate(`kubectl wait proposal/${name} --for=jsonpath='{.status.state}'=enacted --timeout=10m`);

/** Votes for the change, and closes the epoch so that it holds at once. */
export const enact = async (name: string, change = ''): Promise<void> => {
  await vote(name, `${change} --close-epoch`);
  await untilEnacted(name);
};

/** Returns all Tasks, once each has completed. */
export const completedTasks = async (): Promise<readonly Task[]> => {
  await operate(`kubectl wait tasks -A --all --for=jsonpath='{.status.state}'=completed --timeout=10m`);
  return (JSON.parse(await operate('kubectl get tasks -A -o json')) as { items: Task[] }).items;
};

/** The commands of docs/operate/upgrading.md, for values that name their images. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { parseSym } from '@scs/protocol/core';
import { ActorSpec, type Task } from '@scs/protocol/resources';
import { repository } from '../../../tools/release/artefact.ts';
import { kubeconfigPath } from '../../../tools/cluster/cluster.ts';
import { IMAGES } from '../../../tools/demo/cluster-under-test.ts';
import { groupFolder } from '../../../tools/demo/folders.ts';
import { existingGroup } from '../../../tools/demo/group.ts';
import { forward } from '../../../tools/demo/port-forward.ts';
import { SIGNER_NAMESPACE, until, type Images } from '../../../tools/demo/system.ts';
import { shellsIn, type RunAs } from '../../group/pilot-members.ts';
import { MOVE, signersMove } from '../../group/signer-move.ts';
import { signedTasks } from './task-history.ts';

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
  helmUpgrade('scs', 'scs', `${newImages('master', 'devnet')} --set masters.requireBackup=false ${flags}`);

export const upgradeMasters = async (flags = ''): Promise<void> => {
  await upgradeMastersChart(`--wait --timeout 15m ${flags}`);
  assert.deepEqual(await podsOf('scs-master'), { old: 0, upgraded: 3 });
};

export const upgradeEnterprise = async (name: string, vault: string, measurement: string): Promise<void> => {
  const known = `--set-json 'image.measurements={"sidecar${NEXT_TAG}":"${measurement}"}'`;
  const images = `${newImages('agent', 'vault', 'sidecar', 'executor')} --set image.sponsor=${nextRef(IMAGES.signer)}`;
  await helmUpgrade('scs-enterprise', name, `${images} ${known}`);
  const statefulSet = `-n ${name} statefulset/vault-${vault} --timeout=10m`;
  await operate(`image=$(kubectl get -n ${name} deployment/scs-agent -o jsonpath='{..env[?(@.name=="SCS_IMAGE_VAULT")].value}')
    kubectl wait ${statefulSet} --for=jsonpath='{.spec.template.spec.containers[0].image}'="$image"
    kubectl rollout status ${statefulSet}
    kubectl wait -n ${name} vault/${vault} --for=condition=Ready --timeout=10m`);
};

/** The moved signer is a new user, who must present Tasks, and delete those of the old one. */
const admitMovedSigner = async (): Promise<void> => {
  const user = `system:serviceaccount:${SIGNER_NAMESPACE}:scs-signer`;
  await operate(`kubectl symphony group amend --keys keys/submitter-roastery --add-user ${user}`);
  const spec = await operate(`kubectl get actors -o 'jsonpath={.items[?(@.spec.displayName=="roastery")].spec}'`);
  const { address, kubernetesUsers } = ActorSpec.parse(JSON.parse(spec));
  const presenters = [{ address, kubernetesUsers: [...new Set([...kubernetesUsers, user])] }];
  await upgradeMasters(`--set-json 'admission.presenters=${JSON.stringify(presenters)}'`);
};

/** The old signer shares a namespace with its answers, so Helm sends it to the upgrade notes. */
export const prepareSignersMove = async (): Promise<void> => {
  await assert.rejects(helmUpgrade('scs-signer', 'roastery', newImages('signer')), new RegExp(MOVE));
  await admitMovedSigner();
};

export const moveSigner = async (): Promise<void> => {
  await operate(`TASKS=roastery SIGNER=${SIGNER_NAMESPACE}\n${signersMove(`--wait ${newImages('signer')}`)}`);
  await untilUpgraded('scs-signer');
};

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

/** The genesis allows only the enclaves of the old release. */
export const retireOldEnclaves = (): Promise<void> =>
  enact('retire', `--retire ${existingGroup(GROUP)!.genesis.policy.enclave.measurements[0]}`);

/** Marks an applied Task that is meant never to complete. */
export const STALLS_LABEL = 'stalls';

/** Returns all signed Tasks, also deleted ones, once each has completed. */
export const completedTasks = async (): Promise<readonly Task[]> => {
  await operate(`kubectl wait tasks -A -l '!${STALLS_LABEL}' --for=jsonpath='{.status.state}'=completed --timeout=10m`);
  const { items } = JSON.parse(await operate('kubectl get tasks -A -o json')) as { items: Task[] };
  const present = items.filter(({ spec }) => spec.authorization);
  return [...new Map([...signedTasks, ...present.map((task) => [task.metadata.uid!, task] as const)]).values()];
};

export const chargedFor = (tasks: readonly Task[]): bigint =>
  tasks.reduce((sum, { status }) => sum + parseSym(status!.fee!.charged!), 0n);

export const withService = async <T>(
  namespace: string,
  name: string,
  port: number,
  work: (local: number) => Promise<T>,
): Promise<T> => {
  const ended = new AbortController();
  const address = await forward(kubeconfigPath(), namespace, `service/${name}`, port, ended.signal);
  return work(Number(address.split(':')[1])).finally(() => ended.abort());
};

/** Runs a command of `kubectl symphony account` for the owner of a key folder. */
export const account = <Printed>(keys: string, command = ''): Promise<Printed> =>
  withService('scs', 'scs-devnet', 8080, async (port) => {
    const flags = `--keys ${keys} --chain-url http://127.0.0.1:${port}/v1 -o json`;
    return JSON.parse(await operate(`kubectl symphony account ${command} ${flags}`)) as Printed;
  });

/**
 * The signer's access to the masters' cluster, where it acts as `kubectl symphony` does. A step is
 * the signer's record of one Task that it has signed on behalf of a user.
 */
import { connect, Kubeconfig, loadGenesis, taskFrom, type KubeAccess } from '@scs/client/cluster';
import { ignoring, readPublicFile, readSeed, ScsError, type SettingName, type Settings } from '@scs/client/core';
import { catalogueOf, faultNotesOfProof, saysWrong } from '@scs/client/sql';
import { checkResultKey, failedChecks, readProof, verifyProof, type TaskProof } from '@scs/client/tasks';
import type { Genesis } from '@scs/protocol/governance';
import type { Task } from '@scs/protocol/resources';
import type { Clock } from '@scs/runtime';
import { commonMetadata, type Inherited } from '../../kube/inherited.ts';
import { ASK_AGAIN } from '../applied-task.ts';
import type { GroupConfig } from '../config.ts';
import type { Step } from '../records.ts';
import type { Threads } from './threads.ts';

export interface GroupClient {
  readonly settings: Settings;
  readonly kube: KubeAccess;
  readonly genesis: Genesis;
  readonly resultKey: string;
  readonly clock: Clock;
  readonly inherited?: Inherited | undefined;
  /** Without them, a statement computes in the caller's thread. */
  readonly threads?: Threads;
}

/** Sends no request. Throws ScsError if the genesis or the keys are unusable. */
export const openGroup = async (config: GroupConfig, clock: Clock, signal: AbortSignal): Promise<GroupClient> => {
  const { keysFolder, genesisFile, inherited } = config;
  const texts: Partial<Record<SettingName, string | undefined>> = {
    keys: keysFolder,
    genesis: genesisFile,
    namespace: config.groupNamespace,
    'system-namespace': config.systemNamespace,
  };
  const settings: Settings = {
    text: (name) => texts[name],
    variable: () => undefined,
    flag: () => false,
    err: () => undefined,
    now: () => new Date(clock.now()),
    signal,
    kubeConfig: new Kubeconfig(config.groupKubeconfig, undefined),
  };
  const { resultKey, kind } = await readPublicFile(keysFolder);
  if (!resultKey)
    throw new ScsError('KeyFolderKind', `The signer needs a submitter's keys, and these are of kind ${kind}.`);
  await Promise.all([checkResultKey(keysFolder, resultKey), readSeed(keysFolder, 'actor.key')]);
  return { settings, kube: connect(settings), genesis: await loadGenesis(genesisFile), resultKey, clock, inherited };
};

/** Identifies a signed Task. */
export type SignedName = Pick<Step, 'name' | 'signature'>;

/** The plugin's command for a signed Task. */
export const commandFor = ({ kube }: GroupClient, verb: string, { name }: SignedName): string =>
  `kubectl symphony ${verb} task/${name} -n ${kube.namespace}`;

export const hasFailed = ({ status }: Task): boolean =>
  status?.state === 'rejected' || status?.state === 'timed_out' || status?.result?.invalid === true;

export const signedTaskGone = ({ name }: SignedName): ScsError =>
  new ScsError(
    'SignedTaskGone',
    `This question was asked as task/${name}, which was cancelled or deleted. It may have been paid for. ${ASK_AGAIN}`,
  );

const isOf = (step: SignedName, { metadata, spec }: Task): boolean =>
  metadata.name === step.name && spec.authorization?.signature === step.signature;

/** Returns undefined if the step's Task is missing, or if another Task has its name. */
export const findSigned = async ({ kube }: GroupClient, step: SignedName): Promise<Task | undefined> => {
  const task = await kube.task(step.name).catch(ignoring('NotFound', 'TaskMalformed', 'TaskUnsigned'));
  return task && isOf(step, task) ? task : undefined;
};

/**
 * Creates the step's signed Task. Repeating is safe, because the masters admit a signature only
 * once. Returns the uid unless the Task existed. Throws ScsError.
 */
export const send = async (group: GroupClient, step: Step, json: string): Promise<string | undefined> => {
  const task = taskFrom(JSON.parse(json), "The signer's record");
  const created = await group.kube
    .createTask({ ...task, metadata: commonMetadata(task.metadata, group.inherited) }, false)
    .catch(ignoring('AlreadyExists'));
  if (created ?? (await findSigned(group, step))) return created?.metadata.uid;
  throw new ScsError(
    'AlreadyExists',
    `The signer's records don't know task/${step.name}, which has the name that it needs. See ${commandFor(group, 'status', step)}, or ask under another name.`,
  );
};

/** A status and its proof are written one after the other, so one reading may mix two versions. */
const PROOF_READINGS = 3;
const REREAD_MS = 500;

/** Returns the step's result after the checks of `verify`. Throws ScsError. */
export const verifiedProof = async (group: GroupClient, step: SignedName): Promise<TaskProof> => {
  const { kube, settings, clock } = group;
  for (let reading = 1; ; reading += 1) {
    const proof = await readProof(kube, step.name, settings.signal).catch(async (error: unknown) => {
      throw (await findSigned(group, step)) ? error : signedTaskGone(step);
    });
    const { checks } = await verifyProof(settings, () => Promise.resolve(proof));
    const failed = new Set(failedChecks(checks).map(({ name }) => name));
    if (!isOf(step, proof.training?.parent ?? proof.task)) failed.add('manifest');
    if (failed.size === 0) return proof;
    if (reading === PROOF_READINGS)
      throw new ScsError(
        'ResultUnverified',
        `The result fails these checks: ${[...failed].join(', ')}. See ${commandFor(group, 'verify', step)}.`,
      );
    await clock.sleep(REREAD_MS, settings.signal);
  }
};

/** Whether a known fault has touched a verified result. */
export const isWrongProof = async ({ genesis }: GroupClient, proof: TaskProof): Promise<boolean> =>
  (await faultNotesOfProof(proof, () => Promise.resolve(catalogueOf(proof.bundle, genesis)))).some(saysWrong);

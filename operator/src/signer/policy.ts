/**
 * Finds whether a user whom the signer's chart lists has written a Task's present generation. An
 * admission policy keeps all others from creating and editing unsigned Tasks. A Task's fields prove
 * nothing, except for its creation time and its generation, which the API server sets.
 */
import * as z from 'zod';
import { ScsError } from '@scs/client/core';
import { parseJsonAs } from '@scs/protocol/core';
import { API_VERSION } from '@scs/protocol/resources';
import type { Clock } from '@scs/runtime';
import type { Cluster } from '../kube/client.ts';
import { ignoring, isApiError } from '../kube/errors.ts';
import * as kinds from '../kube/kinds.ts';
import type { KubeObject, Secret } from '../kube/objects.ts';
import { Delay, HARMLESS_EDIT, type AppliedTask } from './applied-task.ts';
import type { SignerConfig } from './config.ts';

export interface Installation {
  readonly cluster: Cluster;
  readonly config: SignerConfig;
}

const ADMISSION = { group: 'admissionregistration.k8s.io', version: 'v1', namespaced: false };
const POLICY_KINDS: readonly kinds.ResourceKind[] = [
  { ...ADMISSION, plural: 'validatingadmissionpolicies', kind: 'ValidatingAdmissionPolicy' },
  { ...ADMISSION, plural: 'validatingadmissionpolicybindings', kind: 'ValidatingAdmissionPolicyBinding' },
];

/** An API server loads changed policies once a second. */
const PROPAGATION_MS = 5_000;

const PROBE_SPEC = {
  class: 'query',
  usage: 'analytics',
  sql: 'SELECT 1',
  privacy: { epsilon: '1', minimumResultCardinality: 1 },
  maxFee: '0',
};

const createdAtMs = ({ metadata }: KubeObject): number => Date.parse(metadata.creationTimestamp!);

const notInForce = (problem: string): ScsError =>
  new ScsError('SignerPolicyMissing', `The signer signs nothing, because ${problem}`);

const serverTimeMs = async ({ cluster, config }: Installation): Promise<number> => {
  const metadata = { name: 'scs-signer-clock', namespace: config.namespace };
  return createdAtMs(await cluster.create({ apiVersion: 'v1', kind: 'Secret', metadata }, { dryRun: true }));
};

const MAX_SKEW_MS = 300_000;

/** A clock that has jumped ahead would open a new day and a new period. Throws ScsError. */
export const checkClock = async (context: Installation & { readonly clock: Clock }): Promise<void> => {
  if (Math.abs((await serverTimeMs(context)) - context.clock.now()) <= MAX_SKEW_MS) return;
  throw new Delay(
    'SignerClockWrong',
    "The signer's clock is over five minutes from its API server's, so it signs nothing. Correct the time on their nodes.",
  );
};

/** The signer is no listed user, so the policy must deny its dry run. Throws ScsError otherwise. */
const expectDenial = async (config: SignerConfig, verb: string, dryRun: Promise<unknown>): Promise<void> => {
  try {
    await dryRun;
  } catch (error) {
    if (!isApiError(error, 'Forbidden', 'Invalid', 'AlreadyExists')) throw error;
    if (error.message.includes(`'${config.policy}' with binding '${config.policy}' denied`)) return;
    throw notInForce(`it can't test its admission policy: ${error.message}`);
  }
  throw notInForce(
    `the admission policy ${config.policy} does not keep others from ${verb} unsigned Tasks. Install this release's chart scs-signer, with users and groups that don't include the signer itself.`,
  );
};

export const probePolicy = ({ cluster, config }: Installation): Promise<void> => {
  const metadata = { name: 'scs-signer-probe', namespace: config.taskNamespace };
  const probe = { apiVersion: API_VERSION, kind: 'Task', metadata, spec: PROBE_SPEC };
  return expectDenial(config, 'creating', cluster.create(probe, { dryRun: true }));
};

/** A policy can pass the other probe, and still let unlisted users edit. */
const probeEdit = ({ cluster, config }: Installation, task: AppliedTask): Promise<void> => {
  const spec = { ...task.spec, deadlineSeconds: task.spec['deadlineSeconds'] === 600 ? 601 : 600 };
  return expectDenial(config, 'editing', cluster.replace({ ...task, spec }, { dryRun: true }));
};

/**
 * Returns since when the policy or its binding is unchanged. Kubernetes keeps no reliable time of
 * an object's last edit. So the signer creates an empty Secret when it first sees a generation, and
 * takes that Secret's time.
 */
const unchangedSinceMs = async ({ cluster, config }: Installation, kind: kinds.ResourceKind): Promise<number> => {
  const object = await cluster.get({ kind, name: config.policy });
  if (!object) throw notInForce(`the ${kind.kind} ${config.policy} is missing. Install the signer's chart again.`);
  const { uid, generation } = object.metadata;
  if (generation === 1) return createdAtMs(object);
  const metadata = { name: `scs-policy-${uid}-${generation}`, namespace: config.namespace };
  const seen = await cluster.get({ kind: kinds.Secret, ...metadata });
  return createdAtMs(seen ?? (await cluster.create({ apiVersion: 'v1', kind: 'Secret', metadata })));
};

/** The time since which the present policy has judged every Task. Throws ScsError without one. */
export const inForceSinceMs = async (installation: Installation): Promise<number> => {
  const times = await Promise.all(POLICY_KINDS.map((kind) => unchangedSinceMs(installation, kind)));
  return Math.max(...times) + PROPAGATION_MS;
};

const GENERATIONS_FILE = 'generations.json';
const Generations = z.record(z.string(), z.int());

/**
 * Returns the generations that edited Tasks had once the present policy was in force, by their
 * uids. The policy has judged each later one. The first call stores them in a Secret. Returns
 * undefined while the policy is too new.
 */
export const generationsAt = async (
  installation: Installation,
  sinceMs: number,
): Promise<Record<string, number> | undefined> => {
  const { cluster, config } = installation;
  const metadata = { name: `scs-generations-${config.taskNamespace}-${sinceMs}`, namespace: config.namespace };
  const stored = await cluster.get<Secret>({ kind: kinds.Secret, ...metadata });
  if (stored) return parseJsonAs(Generations, atob(stored.data?.[GENERATIONS_FILE] ?? ''));
  if ((await serverTimeMs(installation)) < sinceMs) return undefined;
  const { items } = await cluster.list<KubeObject>(kinds.scpKind('Task'), {
    namespace: config.taskNamespace,
    keep: (task) => ({ metadata: { ...task.metadata, annotations: {} } }),
  });
  const edited = items.map((task) => task.metadata).filter(({ generation }) => generation !== 1);
  const generations = Object.fromEntries(edited.map(({ uid, generation }) => [uid!, generation!]));
  const data = { [GENERATIONS_FILE]: btoa(JSON.stringify(generations)) };
  await cluster.create({ apiVersion: 'v1', kind: 'Secret', metadata, data }).catch(ignoring('AlreadyExists'));
  return generations;
};

const checkAuthor = async (installation: Installation, task: AppliedTask): Promise<void> => {
  const { uid = '', generation = 1 } = task.metadata;
  // Probe first, and read the policy's age second. If the policy changes in between, it is then
  // newer than this generation, which is refused.
  await probePolicy(installation);
  if (generation > 1) await probeEdit(installation, task);
  const sinceMs = await inForceSinceMs(installation);
  if (createdAtMs(task) >= sinceMs) return;
  if (generation === 1)
    throw new ScsError(
      'CreatorUnknown',
      `This Task was created before the signer's present admission policy was in force, so anybody may have created it. Check its whole spec. Then ${HARMLESS_EDIT}.`,
    );
  const generations = await generationsAt(installation, sinceMs);
  if (generations && generation > (generations[uid] ?? 1)) return;
  throw new ScsError(
    'EditorUnknown',
    `This Task was edited before the signer's present admission policy was in force, so anybody may have edited it. Check its whole spec. Then ${HARMLESS_EDIT}.`,
  );
};

/** Says why the signer does not pay for the Task's present generation. */
export const authorRefusal = async (installation: Installation, task: AppliedTask): Promise<ScsError | undefined> => {
  try {
    await checkAuthor(installation, task);
    return undefined;
  } catch (error) {
    if (error instanceof ScsError) return error;
    throw error;
  }
};

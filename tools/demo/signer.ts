/**
 * Installs the signer of the roastery, the demo's submitter. A signer holds the submitter's key,
 * signs the Tasks that users apply, and puts each answer into a Secret. It runs in the masters'
 * cluster, because the demo has only one.
 */
import { join } from 'node:path';
import type { Task } from '@scs/protocol/resources';
import type { Kubectl } from '../cluster/kubectl.ts';
import { assembleImage, type UnpackedImage } from '../images/oci/build-image.ts';
import { imageSpec } from '../images/specs.ts';
import type { ClusterUnderTest } from './cluster-under-test.ts';
import { repository } from './folders.ts';
import type { DemoGroup } from './group.ts';
import { helm, namespaceObject, SIGNER_NAMESPACE, until, type DemoSystem } from './system.ts';

const SIGNER = 'scs-signer';
/** The submitter's namespace, and its Kubernetes user. */
const ROASTERY = 'roastery';
/** The demo's budgets come back every ten minutes, so a day's limits are wide. */
const LIMITS = 'limits.feePerTask=100,limits.feePerDay=5000,limits.epsilonPerTask=1,limits.epsilonPerDay=12';
const ANSWER_MS = 15 * 60_000;

export const buildSigner = async (): Promise<UnpackedImage> => assembleImage(await imageSpec(SIGNER));

/** The cluster needs the signer's image and the Task's definition. Resolves when it is ready. */
export const installSigner = async (
  kubectl: Kubectl,
  group: DemoGroup,
  { images, values, admitPods }: ClusterUnderTest,
): Promise<void> => {
  const create = (...args: readonly string[]) => kubectl('create', '-n', ROASTERY, ...args);
  const keys = `--from-file=${group.keys('submitter-roastery')}`;
  await kubectl.apply(namespaceObject(SIGNER_NAMESPACE));
  await Promise.all([
    admitPods([SIGNER_NAMESPACE]),
    kubectl('create', '-n', SIGNER_NAMESPACE, 'secret', 'generic', 'scs-signer-keys', keys),
    create('role', 'answers', '--verb=get', '--resource=secrets'),
    create('rolebinding', 'answers', '--role=answers', `--user=${ROASTERY}`),
  ]);
  await helm(
    kubectl.kubeconfig,
    'install',
    SIGNER,
    join(repository, 'charts', SIGNER),
    `--namespace=${SIGNER_NAMESPACE}`,
    `--set-file=genesis=${group.genesisFile}`,
    `--set=users={${ROASTERY}},taskNamespace=${ROASTERY},image.signer=${images.signer},${LIMITS}`,
    ...values,
  );
  await kubectl('rollout', 'status', '-n', SIGNER_NAMESPACE, `deployment/${SIGNER}`, '--timeout=400s');
};

/** Waits for a Task's answer. Unlike `kubectl wait`, this throws as soon as the Task stalls. */
export const untilAnswered = ({ tasks }: Pick<DemoSystem, 'tasks'>, name: string): Promise<Task> => {
  const answered = async (): Promise<Task | undefined> => {
    const task = tasks.get(ROASTERY, name);
    const condition = task?.status?.conditions?.find(({ status }) => status === 'True');
    if (condition?.type === 'Stalled') throw new Error(`task/${name}: ${condition.reason}: ${condition.message}`);
    return condition?.type === 'Ready' ? task : undefined;
  };
  const lastMessage = async (): Promise<string> => `: ${tasks.get(ROASTERY, name)?.status?.message}`;
  return until(`the answer to task/${name}`, ANSWER_MS, answered, lastMessage, 50);
};

export const readAnswer = (kubectl: Kubectl, name: string, file: 'result.json' | 'result.csv'): Promise<string> =>
  kubectl('get', 'secret', `${name}-result`, '-n', ROASTERY, `-o=go-template={{index .data "${file}" | base64decode}}`);

/**
 * Returns the name of the signed Task that answers an applied one. That Task has the history, the
 * fee and the proof.
 */
export const signedNameOf = (kubectl: Kubectl, name: string): Promise<string> =>
  kubectl('get', 'tasks.scp.symphony.foundation', name, '-n', ROASTERY, '-o=jsonpath={.status.signer.task}');

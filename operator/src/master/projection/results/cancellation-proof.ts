/** A cancelled Task has no status left, so a ConfigMap proves its cost to a signer. */
import { CANCELLATION_FILE, cancellationName, GROUP } from '@scs/protocol/resources';
import type { TaskRecord } from '@scs/protocol/task';
import type { Cluster } from '../../../kube/client.ts';
import { ignoring } from '../../../kube/errors.ts';
import { ConfigMap } from '../../../kube/kinds.ts';
import type { Log } from '../../log/log.ts';
import { proofOf } from './proof.ts';
import { TASK_LABEL, type ResultConfigMap } from './result-files.ts';

const PROOF_LABEL = `${GROUP}/cancellation`;
const KEPT_PROOFS = 100;

/** Holds the proof of the task's record, and then that of a training's first round. */
export const cancellationProof = (record: TaskRecord, log: Pick<Log, 'leaf'>): ResultConfigMap => {
  const { uid, name, namespace, training } = record;
  const proofs = [record, ...(training?.rounds.slice(0, 1) ?? [])]
    .flatMap((task) => log.leaf(`task/${task.uid}`) ?? [])
    .flatMap((leaf) => proofOf(leaf) ?? []);
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: cancellationName(name), namespace, labels: { [TASK_LABEL]: uid, [PROOF_LABEL]: 'true' } },
    data: { [CANCELLATION_FILE]: JSON.stringify(proofs) },
  };
};

/**
 * Deletes all but the newest proofs of a namespace. A signer signs nothing again without a proof,
 * so this can't make it pay twice.
 */
export const pruneProofs = async (cluster: Cluster, namespace: string, kept = KEPT_PROOFS): Promise<void> => {
  const { items } = await cluster.list<ResultConfigMap>(ConfigMap, { namespace, labelSelector: PROOF_LABEL });
  const newestFirst = items
    // A result keeps the labels of a ConfigMap whose name it takes.
    .filter(({ data }) => data?.[CANCELLATION_FILE] !== undefined)
    .map(({ metadata }) => metadata)
    .toSorted((a, b) => Date.parse(b.creationTimestamp!) - Date.parse(a.creationTimestamp!));
  for (const { name, uid } of newestFirst.slice(kept))
    await cluster.delete({ kind: ConfigMap, namespace, name }, { uid }).catch(ignoring('Forbidden'));
};

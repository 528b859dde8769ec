/**
 * The program of the Deployment scs-rollout, which restarts the masters after `helm upgrade` and
 * waits until they are ready (ADR 0091). It never gives up, and says whom it waits for.
 */
import type { Clock, Logger } from '@scs/runtime';
import type { Cluster } from '../../kube/client.ts';
import * as kinds from '../../kube/kinds.ts';
import type { Pod, StatefulSet } from '../../kube/objects.ts';
import { decideRollout, hasMajority, type MasterPod } from './decide-rollout.ts';

export interface RolloutContext {
  readonly cluster: Pick<Cluster, 'get' | 'delete'>;
  readonly namespace: string;
  /** The mark that this upgrade leaves on the StatefulSets. */
  readonly mark: string;
  readonly clock: Pick<Clock, 'now' | 'sleep'>;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}
const MARK = 'scp.symphony.foundation/rollout';
const MASTERS = ['scs-master-0', 'scs-master-1', 'scs-master-2'];
const LOOK_EVERY_MS = 2_000;
const COMPLAIN_EVERY_MS = 60_000;

/** Returns undefined until this upgrade has reached the set, and its controller has seen that. */
const revisionOf = (set: StatefulSet | undefined, mark: string): string | undefined => {
  if (set?.metadata.annotations?.[MARK] !== mark) return undefined;
  const isObserved = set.status?.observedGeneration === set.metadata.generation;
  return isObserved ? set.status?.updateRevision : undefined;
};

/** Returns the revision that each master should run, or undefined until all are known. */
const revisionsOf = async ({ cluster, namespace, mark }: RolloutContext): Promise<readonly string[] | undefined> => {
  const sets = await Promise.all(
    MASTERS.map((name) => cluster.get<StatefulSet>({ kind: kinds.StatefulSet, namespace, name })),
  );
  const revisions = sets.flatMap((set) => revisionOf(set, mark) ?? []);
  return revisions.length === MASTERS.length ? revisions : undefined;
};

const stateOf = ({ metadata, status }: Pod, revision: string, now: number): MasterPod => {
  const isLeaving = metadata.deletionTimestamp !== undefined;
  const ready = status?.conditions?.find(({ type, status: holds }) => type === 'Ready' && holds === 'True');
  return {
    isOutdated: metadata.labels?.['controller-revision-hash'] !== revision,
    readyForMs: ready && !isLeaving ? now - Date.parse(String(ready.lastTransitionTime)) : undefined,
    isLeaving,
  };
};

/**
 * Restarts the masters until all are up to date and ready. Throws ApiError, after which the kubelet
 * starts the program again, and it continues from the pods' state.
 */
export const rollOut = async (context: RolloutContext): Promise<void> => {
  const { cluster, namespace, clock, log } = context;
  const podRef = (master: number): kinds.ObjectRef => ({ kind: kinds.Pod, namespace, name: `${MASTERS[master]}-0` });
  const history = { hasRestarted: false, hadMajority: false };
  let loggedAt = clock.now();
  for (;;) {
    const revisions = await revisionsOf(context);
    if (!revisions) {
      await clock.sleep(LOOK_EVERY_MS);
      continue;
    }
    const pods = await Promise.all(MASTERS.map((_, master) => cluster.get<Pod>(podRef(master))));
    const states = pods.map((pod, master) => pod && stateOf(pod, revisions[master]!, clock.now()));
    history.hadMajority ||= hasMajority(states);
    const step = decideRollout(states, history);
    if (step.kind === 'done') return log.info({}, 'all masters are up to date and ready');
    if (step.kind === 'restart') {
      log.info({ master: step.master }, 'restarting');
      await cluster.delete(podRef(step.master), { uid: pods[step.master]!.metadata.uid! });
      history.hasRestarted = true;
      loggedAt = clock.now();
    } else if (clock.now() - loggedAt >= COMPLAIN_EVERY_MS) {
      loggedAt = clock.now();
      log.warn({ masters: step.masters }, 'not ready, so no other is restarted; kubectl symphony masters says why');
    }
    await clock.sleep(LOOK_EVERY_MS);
  }
};

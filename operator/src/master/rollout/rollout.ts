/**
 * The program of the Deployment scs-rollout, which restarts the masters after `helm upgrade` and waits until they are
 * ready (docs/design/tooling.md, "Rolling upgrades"). It never gives up, and says whom it waits for.
 */
import { isDeepStrictEqual } from 'node:util';
import { brokenLinks, describeLink, errorFields, type Clock, type Logger } from '@scs/runtime';
import type { Cluster } from '../../kube/client.ts';
import * as kinds from '../../kube/kinds.ts';
import type { Pod, StatefulSet } from '../../kube/objects.ts';
import { decideRollout, hasMajority, isTurnOf, type MasterPod } from './decide-rollout.ts';
import { readySince, SEATS, type SeatReports } from './seat-reports.ts';

export interface RolloutContext {
  readonly cluster: Pick<Cluster, 'get' | 'delete'>;
  readonly namespace: string;
  /** The mark that this upgrade leaves on the StatefulSets. */
  readonly mark: string;
  readonly reports: SeatReports;
  readonly clock: Pick<Clock, 'now' | 'sleep'>;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}
const MARK = 'scp.symphony.foundation/rollout';
const LOOK_EVERY_MS = 2_000;
/** The kubelet probes this pod's readiness no more often. */
const WATCH_EVERY_MS = 5_000;
const COMPLAIN_EVERY_MS = 60_000;

/** Returns undefined until this upgrade has reached the set, and its controller has seen that. */
const revisionOf = (set: StatefulSet | undefined, mark: string): string | undefined => {
  if (set?.metadata.annotations?.[MARK] !== mark) return undefined;
  const isObserved = set.status?.observedGeneration === set.metadata.generation;
  return isObserved ? set.status?.updateRevision : undefined;
};

/** Returns the revision that each local master should run, or undefined until all are known. */
const revisionsOf = async (context: RolloutContext): Promise<ReadonlyMap<number, string> | undefined> => {
  const { cluster, namespace, mark, reports } = context;
  const revisions = new Map<number, string>();
  for (const seat of SEATS.filter((one) => !reports.remoteSeats.includes(one))) {
    const set = await cluster.get<StatefulSet>({ kind: kinds.StatefulSet, namespace, name: `scs-master-${seat}` });
    const revision = revisionOf(set, mark);
    if (revision === undefined) return undefined;
    revisions.set(seat, revision);
  }
  return revisions;
};

const podRef = (namespace: string, seat: number): kinds.ObjectRef => ({
  kind: kinds.Pod,
  namespace,
  name: `scs-master-${seat}-0`,
});

/** Returns each seat's pod, if this cluster has one. */
const podsOf = ({ cluster, namespace, reports }: RolloutContext): Promise<(Pod | undefined)[]> =>
  Promise.all(
    SEATS.map(async (seat) =>
      reports.remoteSeats.includes(seat) ? undefined : cluster.get<Pod>(podRef(namespace, seat)),
    ),
  );

const stateOf = (pod: Pod, revision: string, now: number): MasterPod => {
  const since = readySince(pod);
  return {
    isOutdated: pod.metadata.labels?.['controller-revision-hash'] !== revision,
    readyForMs: since === undefined ? undefined : now - since,
    isLeaving: pod.metadata.deletionTimestamp !== undefined,
  };
};

/** A master that is not ready takes nothing from the group, and so needs no turn. */
const mayRestartNow = (
  { reports, clock }: RolloutContext,
  seat: number,
  states: readonly (MasterPod | undefined)[],
): boolean => reports.remoteSeats.length === 0 || states[seat]?.readyForMs === undefined || isTurnOf(seat, clock.now());

const NO_LINKS = 'no master reports its links, so only readiness counts: see whether port 8080 is blocked';
const NO_MARK = `a master's StatefulSet is missing, or lacks this upgrade's annotation ${MARK}; apply the whole chart again`;
const SEE_MASTERS = 'kubectl symphony masters says why';

const logWait = ({ reports, log }: RolloutContext, unsettled: readonly number[]): void => {
  const links = brokenLinks(reports.links()).map(describeLink);
  const cause =
    unsettled.length > 0 ? 'not ready, so no other is restarted' : 'a link is down, so a restart would stop the group';
  log.warn({ masters: unsettled, links }, `${cause}; ${SEE_MASTERS}`);
};

/**
 * Restarts the masters until all are up to date and ready. Throws ApiError, after which the kubelet
 * starts the program again, and it continues from the pods' state.
 */
export const rollOut = async (context: RolloutContext): Promise<void> => {
  const { cluster, namespace, reports, clock, log } = context;
  const history = { hasRestarted: false, hadMajority: false };
  let loggedAt = clock.now();
  const everyMinute = (complain: () => void): void => {
    if (clock.now() - loggedAt < COMPLAIN_EVERY_MS) return;
    loggedAt = clock.now();
    complain();
  };
  for (;;) {
    const revisions = await revisionsOf(context);
    if (!revisions) {
      everyMinute(() => log.warn({ mark: context.mark }, NO_MARK));
      await clock.sleep(LOOK_EVERY_MS);
      continue;
    }
    const pods = await podsOf(context);
    await reports.observe(pods);
    const states = pods.map((pod, seat) =>
      reports.remoteSeats.includes(seat)
        ? reports.stateOf(seat)
        : pod && stateOf(pod, revisions.get(seat)!, clock.now()),
    );
    history.hadMajority ||= hasMajority(states);
    const step = decideRollout(states, history, reports.links());
    if (step.kind === 'done') return log.info({}, "this cluster's masters are up to date, and all are ready");
    if (step.kind === 'restart' && mayRestartNow(context, step.master, states)) {
      if (reports.links().length === 0 && states[step.master]?.readyForMs !== undefined) log.warn({}, NO_LINKS);
      log.info({ master: step.master }, 'restarting');
      await cluster.delete(podRef(namespace, step.master), { uid: pods[step.master]!.metadata.uid! });
      history.hasRestarted = true;
      loggedAt = clock.now();
    } else if (step.kind === 'wait') everyMinute(() => logWait(context, step.masters));
    await clock.sleep(LOOK_EVERY_MS);
  }
};

interface LogLine {
  readonly level: 'info' | 'warn';
  readonly fields: object;
  readonly message: string;
}

/** Says why this pod is ready or not, which neither a drain nor Helm's --wait would. */
const readinessLine = (reports: SeatReports): LogLine => {
  if (reports.allowEviction())
    return reports.links().length === 0
      ? { level: 'warn', fields: {}, message: NO_LINKS }
      : { level: 'info', fields: {}, message: 'one master may be evicted' };
  const masters = reports.seatsDown();
  const cause = masters.length > 0 ? 'not ready' : 'a link is down';
  return {
    level: 'warn',
    fields: { masters, links: brokenLinks(reports.links()).map(describeLink) },
    message: `${cause}, so drains of ready masters and helm --wait must wait; ${SEE_MASTERS}`,
  };
};

/** Keeps the reports current after the rollout, because the PodDisruptionBudget goes by them. */
export const watchSeats = async (context: RolloutContext): Promise<never> => {
  const { reports, clock, log } = context;
  let logged: LogLine | undefined;
  for (;;) {
    const pods = await podsOf(context).catch((error: unknown) => {
      log.warn(errorFields(error), 'the pods are not known, so all masters count as down');
      return [];
    });
    await reports.observe(pods);
    const line = readinessLine(reports);
    if (!isDeepStrictEqual(line, logged)) log[line.level](line.fields, line.message);
    logged = line;
    await clock.sleep(WATCH_EVERY_MS);
  }
};

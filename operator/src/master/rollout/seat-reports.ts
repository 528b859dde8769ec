/** Follows the links and the remote seats, through the metrics of this cluster's masters (N1). */
import { isIPv6 } from 'node:net';
import { areOthersLinked, linkTableOf, type Clock, type MasterLink } from '@scs/runtime';
import type { Pod } from '../../kube/objects.ts';
import type { MasterPod } from './decide-rollout.ts';

/** Returns a master's metrics, or undefined if it does not answer. */
type ReadMetrics = (pod: Pod) => Promise<string | undefined>;

export const SEATS = [0, 1, 2];
const TIMEOUT_MS = 3_000;

export const readMetricsOf: ReadMetrics = async ({ status }) => {
  const ip = status?.podIP;
  if (!ip) return undefined;
  const url = `http://${isIPv6(ip) ? `[${ip}]` : ip}:8080/metrics`;
  return fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) })
    .then((response) => response.text())
    .catch(() => undefined);
};

/** Returns when the pod became ready, or undefined if it is not, or is being deleted. */
export const readySince = ({ metadata, status }: Pod): number | undefined => {
  const ready = status?.conditions?.find(({ type, status: holds }) => type === 'Ready' && holds === 'True');
  return ready && metadata.deletionTimestamp === undefined ? Date.parse(String(ready.lastTransitionTime)) : undefined;
};

export class SeatReports {
  readonly remoteSeats: readonly number[];
  readonly #localSeats: readonly number[];
  readonly #readMetrics: ReadMetrics;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #fineSince = new Map<number, number>();
  #links: readonly MasterLink[] = [];
  #pods: readonly (Pod | undefined)[] = [];

  constructor(localSeats: readonly number[], readMetrics: ReadMetrics, clock: Pick<Clock, 'now'>) {
    this.remoteSeats = SEATS.filter((seat) => !localSeats.includes(seat));
    this.#localSeats = localSeats;
    this.#readMetrics = readMetrics;
    this.#clock = clock;
  }

  /**
   * Takes each seat's pod, if this cluster has one. A remote seat takes part if a local master
   * reports on it, and every report says that it is fine.
   */
  async observe(pods: readonly (Pod | undefined)[]): Promise<void> {
    const answers = await Promise.all(pods.map(async (pod) => pod && this.#readMetrics(pod)));
    const linesByMaster = answers.map((text) => text?.split('\n') ?? []);
    this.#pods = pods;
    this.#links = linkTableOf(linesByMaster);
    const lines = linesByMaster.flat();
    for (const seat of this.remoteSeats) {
      const reports = lines.filter((line) => line.startsWith(`scs_peer_condition{peer="${seat}",`));
      const isFine = reports.length > 0 && reports.every((line) => line.includes('code="fine"'));
      if (!isFine) this.#fineSince.delete(seat);
      else if (!this.#fineSince.has(seat)) this.#fineSince.set(seat, this.#clock.now());
    }
  }

  links(): readonly MasterLink[] {
    return this.#links;
  }

  /** Its own operator upgrades a remote seat, so here it is never outdated. */
  stateOf(remoteSeat: number): MasterPod {
    const since = this.#fineSince.get(remoteSeat);
    const readyForMs = since === undefined ? undefined : this.#clock.now() - since;
    return { isOutdated: false, isLeaving: false, readyForMs };
  }

  /** Returns the local masters that are not ready, and the remote ones that take no part. */
  seatsDown(): number[] {
    const isUp = (seat: number): boolean => {
      const pod = this.#pods[seat];
      return this.#fineSince.has(seat) || (pod !== undefined && readySince(pod) !== undefined);
    };
    return SEATS.filter((seat) => !isUp(seat));
  }

  /**
   * Whether any local master may be evicted, for the PodDisruptionBudget can't tell them apart. It
   * counts their readiness too. But if this pod stayed ready beside an unready master, the budget
   * would need it, and its node could not be drained.
   */
  allowEviction(): boolean {
    return this.seatsDown().length === 0 && this.#localSeats.every((seat) => areOthersLinked(this.#links, seat));
  }
}

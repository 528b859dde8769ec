/**
 * Writes Slice statuses. Problems are written at once, with an event. A normal step is written only
 * after it has lasted a while, because most slices finish within seconds and the writes would be
 * wasted.
 */
import type { Slice, SliceStatus } from '@scs/protocol/resources';
import type { Cluster } from '../../kube/client.ts';
import { ignoring } from '../../kube/errors.ts';
import type { EventRecorder } from '../../kube/events.ts';
import { identityOf, statusPatch } from '../../kube/kinds.ts';
import { sameJson } from '../../kube/same-json.ts';

export interface StatusContext {
  readonly cluster: Pick<Cluster, 'applyStatus'>;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly now: () => number;
}
/** A normal status must last this long before it is written. */
export const STATUS_DELAY_MS = 3_000;
/** With many slices each step takes longer, and more writes would slow them further. */
const BACKLOG_DELAY = { eachMs: 1_000, mostMs: 60_000 };
/** Reasons that need no attention. */
const NORMAL_REASONS: ReadonlySet<string> = new Set([
  'WaitingForWarmPod',
  'PodCreated',
  'PodStarting',
  'ImagesChanged',
  'GroupRecovered',
  'WaitingForAttestation',
  'EnclaveReady',
  'OutputReleased',
  'TaskMovedOn',
  'BackingOff',
]);
const statusKey = ({ reason, pod }: SliceStatus): string => `${reason} ${pod}`;

export class SliceStatusWriter {
  readonly #context: StatusContext;
  /** The unwritten status of each Slice and when it began, keyed by uid. */
  readonly #waiting = new Map<string, { readonly key: string; readonly since: number }>();
  constructor(context: StatusContext) {
    this.#context = context;
  }

  /** Writes the status if it is due. Otherwise returns the milliseconds until it is due. */
  async report(slice: Slice, status: SliceStatus): Promise<number | undefined> {
    const uid = slice.metadata.uid!;
    if (sameJson(slice.status, status)) return this.forget(uid);
    const isNormal = NORMAL_REASONS.has(status.reason ?? '');
    const now = this.#context.now();
    const dueAt = this.#waitingSince(uid, status, now) + this.#delayMs();
    if (isNormal && now < dueAt) return dueAt - now;
    await this.#context.cluster.applyStatus(statusPatch('Slice', slice, status)).catch(ignoring('NotFound'));
    const reason = status.reason ?? 'Unknown';
    const note = status.message ?? '';
    if (!isNormal && slice.status?.reason !== status.reason)
      this.#context.events.record({ regarding: identityOf(slice), type: 'Warning', reason, action: 'Reconcile', note });
    return this.forget(uid);
  }

  forget(uid: string): undefined {
    this.#waiting.delete(uid);
  }

  /** Notes the status as unwritten, and returns when it began. */
  #waitingSince(uid: string, status: SliceStatus, now: number): number {
    const key = statusKey(status);
    const known = this.#waiting.get(uid);
    const since = known?.key === key ? known.since : now;
    this.#waiting.set(uid, { key, since });
    return since;
  }

  #delayMs(): number {
    const backlogMs = Math.min(BACKLOG_DELAY.mostMs, this.#waiting.size * BACKLOG_DELAY.eachMs);
    return Math.max(STATUS_DELAY_MS, backlogMs);
  }
}

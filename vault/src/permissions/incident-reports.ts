/**
 * A task that fails or overruns while it reads records can leak something about them. The Vault takes reports of such
 * incidents, and refuses the submitters and tasks that it has suspended for them (rule B4;
 * docs/design/side-channels.md, "Suspension after a failure").
 */
import { Incident } from '@scs/protocol/rules';
import type { Logger } from '@scs/runtime';
import type { Reservation } from '../store/budget/reservations.ts';
import { eventsOf, isOpening } from '../store/tasks/task-events.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { refusal, type Refusal } from '../refusal.ts';
import { cachedRollbackRefusal, type RollbackCheckContext } from '../masters/rollback-check.ts';

/** The message names neither the task nor the cause, which may follow from a record. */
const SUSPENDED = refusal(
  'SubmitterSuspended',
  'this Vault has suspended the submitter, because an earlier task failed or overran while it read records: ask its owners to review that with kubectl symphony vault resume',
);

const STOPPED = refusal(
  'TaskStopped',
  'this task has led to a suspension, so this Vault never runs it again: sign and submit a new one',
);

type SignedTask = Pick<Reservation, 'task' | 'submitter' | 'nonce'>;

/** Returns the nonce that the submitter signed. A training's round adds a suffix (`nonceOf`). */
const signedNonce = (nonce: string): string => nonce.split('/')[0] ?? nonce;

export const stoppedRefusal = ({ suspensions }: VaultStore, asked: SignedTask): Refusal | undefined =>
  suspensions.hasStopped({ ...asked, nonce: signedNonce(asked.nonce) }) ? STOPPED : undefined;

export const incidentRefusal = (store: VaultStore, asked: SignedTask): Refusal | undefined =>
  store.suspensions.isSuspended(asked.submitter) ? SUSPENDED : stoppedRefusal(store, asked);

/** A pod that reads records for a task. */
interface Work {
  readonly task: string;
  readonly pod: string;
  /** The seal key of the certified enclave. */
  readonly lead: string;
}

type ReportContext = RollbackCheckContext & { readonly log: Logger };
const MAX_PODS = 10_000;

export class IncidentReports {
  readonly #context: ReportContext;
  /** A warm pod has many tasks, but its executor reads for one at a time. */
  readonly #workOfPod = new Map<string, Work>();

  constructor(context: ReportContext) {
    this.#context = context;
  }

  beginWork(work: Work): void {
    // Deleting first moves the pod to the map's end, so the first key is the least recent.
    this.#workOfPod.delete(work.pod);
    this.#workOfPod.set(work.pod, work);
    if (this.#workOfPod.size > MAX_PODS) {
      const [leastRecent] = this.#workOfPod.keys();
      this.#workOfPod.delete(leastRecent!);
    }
  }

  /**
   * Forgets a released task's pods. A crash after the release reveals nothing through this task.
   */
  endWork(task: string): void {
    for (const [pod, working] of this.#workOfPod) if (working.task === task) this.#workOfPod.delete(pod);
  }

  /**
   * Records an incident against the task's submitter. Ignores a pod that has read no records.
   * Throws MastersUnavailable and StoreError.
   */
  async take(report: Work & { readonly code: string }): Promise<void> {
    const { store, log } = this.#context;
    // A report that names no task is about the pod's latest one.
    const work = report.task ? report : this.#workOfPod.get(report.pod);
    const reservation = work && (await store.reservation(work.task));
    // An older copy of the volume serves nobody, and must not add to its journal.
    if (!reservation || (await cachedRollbackRefusal(this.#context))) return;
    const { task, submitter } = reservation;
    const nonce = signedNonce(reservation.nonce);
    const run = work.lead || (await this.#latestRun(reservation));
    const code = Incident.shape.code.catch('Unexpected').parse(report.code);
    const { state } = await store.suspensions.add({ task, run, submitter, nonce, code, time: Date.now() });
    log.warn({ task, submitter, code, state }, 'a task failed or overran while it read records');
  }

  async #latestRun(reservation: Reservation): Promise<string> {
    const events = await this.#context.store.database.read((sql) => eventsOf(sql, reservation));
    return events.findLast(isOpening)?.run ?? 'unknown';
  }
}

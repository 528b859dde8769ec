/** Takes the reports for which a Vault suspends a submitter (rule B4, ADR 0132). */
import { Incident } from '@scs/protocol/rules';
import type { Logger } from '@scs/runtime';
import type { VaultStore } from '../store/vault-store.ts';
import { refusal, type Refusal } from '../tasks/refusal.ts';
import { cachedRollbackRefusal, type RollbackCheckContext } from '../tasks/checks/rollback-check.ts';

/** It names neither the task nor the cause, which may follow from a record. */
const SUSPENDED = refusal(
  'SubmitterSuspended',
  'this Vault has suspended the submitter, because an earlier task failed or overran while it read records: ask its owners to review that with kubectl symphony vault resume',
);

export const suspensionRefusal = ({ suspensions }: VaultStore, submitter: string): Refusal | undefined =>
  suspensions.submitters.includes(submitter) ? SUSPENDED : undefined;

type ReportContext = RollbackCheckContext & { readonly log: Logger };
const MAX_PODS = 10_000;

export class IncidentReports {
  readonly #context: ReportContext;
  /** A warm pod has many tasks, but its executor reads for one at a time. */
  readonly #taskOfPod = new Map<string, string>();

  constructor(context: ReportContext) {
    this.#context = context;
  }

  beginWork(task: string, pod: string): void {
    this.#taskOfPod.delete(pod);
    this.#taskOfPod.set(pod, task);
    if (this.#taskOfPod.size > MAX_PODS) this.#taskOfPod.delete(this.#taskOfPod.keys().next().value!);
  }

  /** A pod that crashes after the release has told nothing through this task. */
  endWork(task: string): void {
    for (const [pod, working] of this.#taskOfPod) if (working === task) this.#taskOfPod.delete(pod);
  }

  /** Ignores a pod that has read no records. Throws MastersUnavailable and StoreError. */
  async take(report: { readonly task: string; readonly pod: string; readonly code: string }): Promise<void> {
    const { store, log } = this.#context;
    const task = report.task || this.#taskOfPod.get(report.pod);
    const reservation = task && (await store.reservation(task));
    // An older copy of the volume serves nobody, and must not add to its journal.
    if (!reservation || (await cachedRollbackRefusal(this.#context))) return;
    const { submitter } = reservation;
    const code = Incident.shape.code.catch('Unexpected').parse(report.code);
    const { state } = await store.suspensions.add({ task, submitter, code, time: Date.now() });
    log.warn({ task, submitter, code, state }, 'a task failed or overran while it read records');
  }
}

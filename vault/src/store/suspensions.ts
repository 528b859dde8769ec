/**
 * Keeps the incidents of tasks, and so who is suspended (rule B4;
 * docs/design/side-channels.md, "Suspension after a failure"). An incident is a run of a task that failed or overran
 * while it read records. It is either `tolerated`, or it has `suspended` its submitter until an owner of the Vault
 * marks it `resumed`.
 */
import { randomUUID } from 'node:crypto';
import { decodeCanonical, encodeCanonical } from '@scs/protocol/core';
import { CPU_OVERRUN, Incident, incidentState } from '@scs/protocol/rules';
import type { Sql } from './database/database.ts';
import { Mutex } from './database/mutex.ts';

const PREFIX = 'incident/';
const keyOf = ({ task, run }: Pick<Incident, 'task' | 'run'>): string => (run === undefined ? task : `${task}/${run}`);

export const recordIncidents = async (sql: Sql, incidents: readonly Incident[]): Promise<void> => {
  for (const incident of incidents)
    await sql.run('INSERT OR REPLACE INTO meta VALUES ($key, $value)', {
      key: PREFIX + keyOf(incident),
      value: encodeCanonical(incident),
    });
};

type Save = (incidents: readonly Incident[]) => Promise<void>;

export class Suspensions {
  readonly #byRun = new Map<string, Incident>();
  readonly #changing = new Mutex();
  readonly #save: Save;
  readonly #currentOf: (address: string) => string;

  /**
   * `currentOf` maps a submitter's address to the address that they have after any key changes. An
   * incident is stored under the address that caused it, and counts against the current address.
   */
  constructor(save: Save, currentOf = (address: string): string => address) {
    this.#currentOf = currentOf;
    this.#save = save;
  }

  async load(sql: Sql): Promise<void> {
    for (const row of await sql.rows('SELECT value FROM meta WHERE starts_with(key, $prefix)', { prefix: PREFIX })) {
      const incident = Incident.parse(decodeCanonical(Uint8Array.from(row['value'] as Uint8Array)));
      this.#byRun.set(keyOf(incident), incident);
    }
  }

  #underCurrentAddress<T extends { readonly submitter: string }>(incident: T): T {
    return { ...incident, submitter: this.#currentOf(incident.submitter) };
  }

  get #all(): Incident[] {
    return [...this.#byRun.values()].map((incident) => this.#underCurrentAddress(incident));
  }

  isSuspended(submitter: string): boolean {
    return this.submitters.includes(this.#currentOf(submitter));
  }

  /** The addresses of those who are suspended. */
  get submitters(): string[] {
    const suspending = this.#byRun.values().filter(({ state }) => state === 'suspended');
    return [...new Set(suspending.map(({ submitter }) => this.#currentOf(submitter)))];
  }

  /** The incidents that wait for an owner, the oldest first. */
  get waiting(): Incident[] {
    const { submitters } = this;
    return this.#all
      .filter(({ submitter, state }) => state !== 'resumed' && submitters.includes(submitter))
      .toSorted((a, b) => a.time - b.time);
  }

  /** Returns the task's latest incident. One that suspends goes before one that is tolerated. */
  incidentOf(task: string): Incident | undefined {
    const ofTask = [...this.#byRun.values()].filter((one) => one.task === task).toSorted((a, b) => a.time - b.time);
    return ofTask.findLast(({ state }) => state === 'suspended') ?? ofTask.at(-1);
  }

  /** Checks whether this task, or another under its signature, has led to a suspension. */
  hasStopped({ task, submitter, nonce }: Pick<Incident, 'task' | 'submitter'> & { readonly nonce: string }): boolean {
    return this.#byRun
      .values()
      .filter(({ state }) => state !== 'tolerated')
      .some((one) => one.task === task || (one.submitter === submitter && one.nonce === nonce));
  }

  /**
   * Records an incident, and returns it with its state. A run counts once, unless it fails after an
   * overrun. A report that names no run always counts. Throws StoreError.
   */
  add(report: Omit<Incident, 'state'>): Promise<Incident> {
    const reported = { ...report, run: report.run ?? randomUUID() };
    const key = keyOf(reported);
    const incident = this.#incidentAfter(reported);
    // The incident takes effect before it is saved. If saving fails, a repeated report saves it.
    this.#byRun.set(key, incident);
    // The incident may change while the save waits for its turn.
    const saveLatest = (): Promise<void> => this.#save([this.#byRun.get(key)!]);
    return this.#changing.run(saveLatest).then(() => incident);
  }

  #incidentAfter(report: Omit<Incident, 'state'>): Incident {
    const known = this.#byRun.get(keyOf(report));
    const failsAfterOverrun = known?.code === CPU_OVERRUN && report.code !== CPU_OVERRUN;
    if (known && !failsAfterOverrun) return known;
    return { ...report, state: incidentState(this.#underCurrentAddress(report), this.#all) };
  }

  /**
   * Lifts a suspension, and returns the incidents that it closes: none if there was no suspension.
   */
  resume(submitter: string): Promise<Incident[]> {
    return this.#changing.run(async () => {
      // `waiting` shows current addresses, but an incident is saved with its original one.
      const closed = this.waiting
        .filter((incident) => incident.submitter === this.#currentOf(submitter))
        .map((incident): Incident => ({ ...this.#byRun.get(keyOf(incident))!, state: 'resumed' }));
      if (closed.length > 0) await this.#save(closed);
      for (const incident of closed) this.#byRun.set(keyOf(incident), incident);
      return closed;
    });
  }
}

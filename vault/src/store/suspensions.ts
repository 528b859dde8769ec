/** Keeps the incidents of tasks, and so who is suspended (rule B4, ADR 0132). */
import { decodeCanonical, encodeCanonical } from '@scs/protocol/core';
import { CPU_OVERRUN, Incident, incidentState } from '@scs/protocol/rules';
import type { Sql } from './database/database.ts';
import { Mutex } from './database/mutex.ts';

const PREFIX = 'incident/';

export const recordIncidents = async (sql: Sql, incidents: readonly Incident[]): Promise<void> => {
  for (const incident of incidents)
    await sql.run('INSERT OR REPLACE INTO meta VALUES ($key, $value)', {
      key: PREFIX + incident.task,
      value: encodeCanonical(incident),
    });
};

type Save = (incidents: readonly Incident[]) => Promise<void>;

export class Suspensions {
  readonly #byTask = new Map<string, Incident>();
  readonly #changing = new Mutex();
  readonly #save: Save;

  constructor(save: Save) {
    this.#save = save;
  }

  async load(sql: Sql): Promise<void> {
    for (const row of await sql.rows('SELECT value FROM meta WHERE starts_with(key, $prefix)', { prefix: PREFIX })) {
      const incident = Incident.parse(decodeCanonical(Uint8Array.from(row['value'] as Uint8Array)));
      this.#byTask.set(incident.task, incident);
    }
  }

  /** The addresses of those who are suspended. */
  get submitters(): string[] {
    const suspending = this.#byTask.values().filter(({ state }) => state === 'suspended');
    return [...new Set(suspending.map(({ submitter }) => submitter))];
  }

  /** The incidents that wait for an owner, the oldest first. */
  get waiting(): Incident[] {
    const { submitters } = this;
    return [...this.#byTask.values()]
      .filter(({ submitter, state }) => state !== 'resumed' && submitters.includes(submitter))
      .toSorted((a, b) => a.time - b.time);
  }

  incidentOf(task: string): Incident | undefined {
    return this.#byTask.get(task);
  }

  /** A task counts once, unless it fails after an overrun. Throws StoreError. */
  add(reported: Omit<Incident, 'state'>): Promise<Incident> {
    const known = this.#byTask.get(reported.task);
    const isNew = !known || (known.code === CPU_OVERRUN && reported.code !== CPU_OVERRUN);
    const incident = isNew ? { ...reported, state: incidentState(reported, [...this.#byTask.values()]) } : known;
    // It takes effect at once, and a repeated report saves it if this one can't.
    this.#byTask.set(incident.task, incident);
    return this.#changing.run(() => this.#save([this.#byTask.get(incident.task)!])).then(() => incident);
  }

  /** Returns the incidents that it closes, and none unless that submitter is suspended. */
  resume(submitter: string): Promise<Incident[]> {
    return this.#changing.run(async () => {
      const closed = this.waiting
        .filter((incident) => incident.submitter === submitter)
        .map((incident): Incident => ({ ...incident, state: 'resumed' }));
      if (closed.length > 0) await this.#save(closed);
      for (const incident of closed) this.#byTask.set(incident.task, incident);
      return closed;
    });
  }
}

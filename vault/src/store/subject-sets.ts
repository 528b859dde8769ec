/**
 * The sets of subjects that the writer keeps in memory: who consents, who is in each cohort, and
 * whom each open reservation charges. A step that misses one throws `Unprepared`, and the set is
 * read beside the writer, because that takes seconds in a large Vault.
 *
 * A cohort is the set of subjects that the reservations of one usage and domain charge. An attempt
 * is one version of a reservation's subjects: a revocation during the task starts the next attempt.
 */
import type { SubjectSet } from '@scs/protocol/task';
import { membersAt, type CohortStep } from './budget/cohorts.ts';
import type { Reservation } from './budget/reservations.ts';
import type { Database, Sql } from './database/database.ts';
import { followDecisions, readRoll, type ConsentRoll } from './subjects/consent-roll.ts';
import { Unprepared } from './unprepared.ts';

/** The limit on the reservations' sets. The latest few stay whatever their size. */
const MAX_CHARGED_BYTES = 64 * 1024 ** 2;
const MIN_CHARGED_SETS = 8;

type Attempt = Pick<Reservation, 'id' | 'attempt'>;
const cohortName = (usage: string, domain: string | null): string => `${usage} ${domain}`;

export class SubjectSets {
  /** By usage: the subjects who consent, as of a journal entry. */
  readonly #rolls = new Map<string, ConsentRoll>();
  /** Each cohort's last step (`budget/cohorts.ts`). Its members are loaded on first use. */
  readonly #cohorts = new Map<string, { readonly at: CohortStep; members: SubjectSet | undefined }>();
  /** By reservation ID, the oldest first: the subjects whom one of its attempts charges. */
  readonly #charged = new Map<bigint, { readonly attempt: bigint; readonly subjects: SubjectSet }>();
  #chargedBytes = 0;
  readonly #runningReads = new Map<string, Promise<void>>();

  constructor(latest: readonly CohortStep[]) {
    for (const at of latest) this.#cohorts.set(cohortName(at.usage, at.domain), { at, members: undefined });
  }

  /**
   * Returns the subjects who consent to the usage at the time `now`. The caller guarantees that no journal entry
   * after `sequence` has changed a consent. Throws Unprepared.
   */
  async consenting(sql: Sql, usage: string, sequence: bigint, now = Date.now()): Promise<SubjectSet> {
    const kept = this.#rolls.get(usage);
    const roll = now < (kept?.ends?.next ?? Infinity) ? kept : undefined;
    if (roll && roll.sequence >= sequence) return roll.subjects;
    const updated = roll && (await followDecisions(sql, usage, roll));
    if (updated) {
      this.#keepRollIfNewer(usage, { ...roll, sequence, subjects: updated });
      return updated;
    }
    throw this.#unprepared(`consents ${usage}`, async (reader) => {
      const loaded = await readRoll(reader, usage, this.#rolls.get(usage), now);
      this.#keepRollIfNewer(usage, loaded);
    });
  }
  #keepRollIfNewer(usage: string, roll: ConsentRoll): void {
    const known = this.#rolls.get(usage);
    if (!known || roll.sequence >= known.sequence) this.#rolls.set(usage, roll);
  }
  /** Whether a consent to the usage may end without any entry in the journal. */
  mayEnd(usage: string): boolean {
    const roll = this.#rolls.get(usage);
    return !roll || roll.ends !== undefined;
  }

  /** Returns a cohort's last step and members, or undefined if it has none. Throws Unprepared. */
  cohort(usage: string, domain: string): { readonly at: CohortStep; readonly members: SubjectSet } | undefined {
    const known = this.#cohorts.get(cohortName(usage, domain));
    if (!known) return undefined;
    if (known.members) return { at: known.at, members: known.members };
    throw this.#unprepared(`cohort ${known.at.step}`, async (reader) => {
      known.members = await membersAt(reader, known.at.step);
    });
  }
  advanceCohort(at: CohortStep, members: SubjectSet): void {
    this.#cohorts.set(cohortName(at.usage, at.domain), { at, members });
  }

  /** The set of an attempt never changes, so readers may take it from here at any time. */
  knownCharged({ id, attempt }: Attempt): SubjectSet | undefined {
    const known = this.#charged.get(id);
    return known?.attempt === attempt ? known.subjects : undefined;
  }
  /** Returns the subjects whom an attempt charges. Throws Unprepared. */
  charged(of: Attempt): SubjectSet {
    const known = this.knownCharged(of);
    if (known) return known;
    throw this.#unprepared(`charged ${of.id} ${of.attempt}`, async (reader) =>
      this.keepCharged(of, await membersAt(reader, of.id, of.attempt)),
    );
  }
  keepCharged({ id, attempt }: Attempt, subjects: SubjectSet): void {
    this.forgetCharged(id);
    this.#charged.set(id, { attempt, subjects });
    this.#chargedBytes += subjects.bytes.length;
    for (const oldest of this.#charged.keys()) {
      if (this.#chargedBytes <= MAX_CHARGED_BYTES || this.#charged.size <= MIN_CHARGED_SETS) break;
      this.forgetCharged(oldest);
    }
  }
  forgetCharged(id: bigint): void {
    this.#chargedBytes -= this.#charged.get(id)?.subjects.bytes.length ?? 0;
    this.#charged.delete(id);
  }
  /** For tests: the number of reservations whose set is here. */
  get size(): number {
    return this.#charged.size;
  }

  /**
   * Builds the error that makes the writer run `load` and then repeat the step. Steps that miss the
   * same set share one read.
   */
  #unprepared(setName: string, load: (sql: Sql) => Promise<void>): Unprepared {
    return new Unprepared((database: Database) => {
      const running = this.#runningReads.get(setName);
      if (running) return running;
      const read = database.read(load, 'subjects').finally(() => this.#runningReads.delete(setName));
      this.#runningReads.set(setName, read);
      return read;
    });
  }
}

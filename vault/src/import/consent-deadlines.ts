/**
 * A source of consents that can't be read may hold revocations. Once a due read is overdue, the
 * Vault takes no new Task (rule C4). A read that succeeds, or the source's removal, ends that,
 * unless a refused delivery is still due (`refused/debts.ts`).
 */
import { isDeepStrictEqual } from 'node:util';
import { savedDueReads, type DueReads } from '../store/subjects/due-reads.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { refusal } from '../refusal.ts';
import {
  dueAt,
  faultOf,
  isUnread,
  mayBeOverwritten,
  overdueAt,
  owedSince,
  timeText,
  type Owing,
  type SourceState,
} from './schedule.ts';

/** The analyst learns neither the source nor its fault. */
export const CONSENTS_OVERDUE = refusal(
  'ConsentsOverdue',
  'this Vault takes no new task, because it could not read its latest consents in time: tell its owner, or ask without it',
);

/** Tells the owner why the Vault takes no new Task, if that is so. */
export const overdueMessage = (states: readonly Owing[], now: number): string | undefined => {
  // No read shows that a file was overwritten, so no time of grace applies.
  const unsafe = states.find(({ source }) => mayBeOverwritten(source));
  if (unsafe) return `The Vault takes no new Task. ${faultOf(unsafe)}.`;
  const overdue = states.find((state) => overdueAt(state) <= now);
  if (!overdue) return undefined;
  const fault = faultOf(overdue);
  const why = `The Vault takes no new Task, because a read of the consents in ${overdue.name} has been due since ${timeText(owedSince(overdue))}.`;
  return fault
    ? `${why} Fix the source, or raise its overdueAfterHours. ${fault}.`
    : `${why} It goes on once that read has succeeded.`;
};

/**
 * A due time that moves later by less than this is saved but not journaled, because a frequent
 * schedule would fill the journal. After a restore, a deadline may therefore be this much early.
 */
const JOURNAL_LAG_MS = 3_600_000;
const isSlightlyLater = (reads: DueReads, before: DueReads): boolean =>
  reads.length === before.length &&
  reads.every(([name, time], i) => {
    const [formerName, formerTime] = before[i]!;
    return name === formerName && time >= formerTime && time < formerTime + JOURNAL_LAG_MS;
  });

const dueReadsOf = (states: readonly SourceState[]): DueReads =>
  states.flatMap(({ name, consentsDueAt }) => (consentsDueAt === undefined ? [] : [[name, consentsDueAt]]));

/**
 * Returns the due time for a source that is new to this process, or has changed. `known` is the
 * earlier due time under the same name. `inherited` is the earliest due time among the sources that
 * have left the manifest, or Infinity.
 */
const firstDueTime = (state: SourceState, known: number | undefined, inherited: number): number => {
  // An unread source is due at once, unless it owes an older read.
  if (isUnread(state)) return Math.min(known ?? inherited, state.seenAt);
  if (known !== undefined) return known;
  return Math.min(inherited, dueAt(state) ?? state.seenAt);
};

/** Carries each source's `consentsDueAt` over restarts, restores and changes of the manifest. */
export class ConsentDeadlines {
  readonly #store: VaultStore;
  #saved: DueReads | undefined;
  #journaled: DueReads = [];

  constructor(store: VaultStore) {
    this.#store = store;
  }

  /** Sets the due times of the `states` that were not there `before`. */
  async takeUp(states: readonly SourceState[], before: readonly SourceState[] | undefined): Promise<void> {
    this.#saved ??= await this.#store.database.read(savedDueReads);
    const known = new Map(before ? dueReadsOf(before) : this.#saved);
    const consentSources = states.filter(({ source }) => source.consents);
    // A renamed source looks like a removal and an addition. The added source inherits the removed
    // one's due time, so that renaming can't reset a deadline.
    const removedSources = [...known].filter(([name]) => !consentSources.some((state) => state.name === name));
    const inherited = Math.min(...removedSources.map(([, time]) => time));
    for (const state of consentSources) {
      if (before?.includes(state)) continue;
      state.consentsDueAt = firstDueTime(state, known.get(state.name), inherited);
    }
  }

  /** Throws StoreError and JournalError. */
  async save(states: readonly SourceState[]): Promise<void> {
    const reads = dueReadsOf(states);
    if (isDeepStrictEqual(reads, this.#saved)) return;
    const mustJournal = reads.length === 0 || !isSlightlyLater(reads, this.#journaled);
    await this.#store.saveDueReads(reads, mustJournal);
    this.#saved = reads;
    if (mustJournal) this.#journaled = reads;
  }
}

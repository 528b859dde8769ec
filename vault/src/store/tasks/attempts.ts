/**
 * An attempt of a reservation is a snapshot and a list of eligible subjects, with the consent
 * receipt that binds them (rules B4, C2, C3). These functions run in the writer's transaction, work
 * on bitmaps, and throw `Unprepared` for anything whose cost grows with the records.
 * The writer then lets that work run outside its transaction, and starts the step again.
 *
 * The reservations of one usage and domain share a cohort: a set of subjects that is stored as its
 * changes, in bitmap words of 32 subjects (`budget/cohorts.ts`).
 */
import { fromHex, hex, taggedHash } from '@scs/protocol/core';
import { SUBJECT_ID_LIMIT, SubjectSet } from '@scs/protocol/task';
import { packSubjectIds } from '../../journal/subject-ids.ts';
import { addDropped, addStep, cohortDomainOf, nextChange } from '../budget/cohorts.ts';
import { chargedAbove, lastReservations } from '../budget/ledger.ts';
import { updateAttempt, type Reservation } from '../budget/reservations.ts';
import type { Sql } from '../database/database.ts';
import { snapshotById, type DataSnapshot } from '../snapshots/segment-rows.ts';
import type { CurrentSnapshot, Snapshots } from '../snapshots/snapshots.ts';
import { ERASED_SINCE } from '../subjects/erasures.ts';
import { intersection, NOBODY, SubjectBits } from '../subjects/subject-bits.ts';
import { Unprepared } from '../unprepared.ts';
import type { WriterTransaction } from '../writer.ts';
import { consentMarkOf, consentReceipt, type ConsentMark } from './commitments.ts';

/** The results of a step's preparations, which it keeps from one run to the next. */
export interface Prepared {
  /** The records' versions at the first run. Later imports need not be in the snapshot. */
  versions?: readonly bigint[];
  /** The time of the first run. Consents that end one after another would otherwise repeat the step for ever. */
  time?: number;
  /** The subjects who cannot afford the task, as of the usage's reservation `after`. */
  overspent?: { readonly after: bigint | undefined; readonly subjects: SubjectSet };
  /** The step has the ledger's turn, so it may change a cohort in several runs. */
  changesInParts?: true;
}
/** The writer's transaction, together with the Vault's settings. */
export interface TaskStepContext extends WriterTransaction {
  /** The Vault's `namespace/name`. */
  readonly vault: string;
  readonly snapshots: Pick<Snapshots, 'current' | 'known' | 'update'>;
  readonly prepared: Prepared;
  /**
   * Resolves when no other step reads the whole ledger or changes a cohort in parts. The turn lasts
   * until the step ends.
   */
  readonly takeLedgerTurn: () => Promise<void>;
  /** One step changes at most so many words of a cohort. */
  readonly wordsPerStep: number;
  /** Returns Unix time in milliseconds. */
  readonly now: () => number;
}
/** A quarter of a million subjects, which take about 30 ms. */
export const WORDS_PER_STEP = 8_192;

type Asked = Pick<Reservation, 'domain' | 'usage' | 'ask' | 'join'>;

/** Returns who consents to the task's usage and, for a join, to matching as well (C4). */
const consentingTo = async (
  { sql, cache, prepared, now }: TaskStepContext,
  { usage, join }: Asked,
): Promise<SubjectSet> => {
  const time = (prepared.time ??= now());
  const toUsage = await cache.sets.consenting(sql, usage, cache.consentsAt, time);
  return join ? intersection(toUsage, await cache.sets.consenting(sql, 'matching', cache.consentsAt, time)) : toUsage;
};

/** Returns a snapshot that is new enough for the step. Throws Unprepared if one must be cut. */
export const snapshotFor = ({ cache, snapshots, prepared }: TaskStepContext, readSet: string): CurrentSnapshot => {
  prepared.versions ??= cache.versions(readSet);
  const { versions } = prepared;
  const current = snapshots.current(readSet, versions);
  if (current) return current;
  throw new Unprepared(() => snapshots.update(readSet, versions));
};
export const storedSnapshot = async ({ sql, snapshots }: TaskStepContext, id: bigint): Promise<DataSnapshot> =>
  snapshots.known(id) ?? snapshotById(sql, id);

const selectSubjects = async (sql: Sql, ids: string, values: Readonly<Record<string, bigint>>): Promise<SubjectSet> =>
  SubjectSet.of(await sql.numbers(`SELECT id::UINTEGER FROM ${ids}`, values));

/**
 * Returns the subjects who cannot afford the task. The ledger is read only if the tasks of all
 * domains together could have brought somebody that far, which depends on no subject (B4).
 */
const overspentSubjects = (
  { cache, prepared, takeLedgerTurn }: TaskStepContext,
  { usage, ask }: Asked,
  limit: bigint,
): SubjectSet => {
  if (cache.highestCharge(usage) + ask <= limit) return NOBODY;
  if (prepared.overspent && prepared.overspent.after === cache.lastReservation(usage))
    return prepared.overspent.subjects;
  throw new Unprepared(async (database) => {
    await takeLedgerTurn();
    prepared.overspent = await database.read(
      async (sql) => ({
        after: (await lastReservations(sql)).get(usage),
        subjects: await chargedAbove(sql, usage, limit - ask),
      }),
      'ledger',
    );
  });
};

/** Returns the subjects who have records, consent and budget. The others are left out silently. */
export const eligibleFor = async (
  step: TaskStepContext,
  asked: Asked,
  limit: bigint,
  { subjects, basis }: CurrentSnapshot,
): Promise<SubjectSet> => {
  const { sql, cache, lastAccount } = step;
  const consenting = await consentingTo(step, asked);
  let eligible = intersection(subjects, consenting).without(overspentSubjects(step, asked, limit));
  // Somebody who was erased after the cut and is back must not be counted with their old records.
  const isSnapshotBehind = basis.versions.join() !== cache.versions(asked.domain).join();
  if (isSnapshotBehind) {
    const erased = await selectSubjects(sql, 'erasures WHERE sequence > $cut::BIGINT', { cut: basis.sequence });
    eligible = eligible.without(erased);
  }
  if (lastAccount === undefined) return eligible;
  // The journal lacks the accounts of the running import, so they must not be charged.
  return new SubjectBits(eligible).removeRange(Number(lastAccount) + 1, SUBJECT_ID_LIMIT).toSet();
};

/**
 * Makes the `eligible` subjects the members of their cohort, and adds the step of a new
 * reservation. Returns the reservation's ID and the cohort. A large change takes several runs.
 */
export const joinCohort = async (
  { sql, cache, buffer, journal, wordsPerStep, prepared, takeLedgerTurn }: TaskStepContext,
  asked: Asked,
  eligible: SubjectSet,
): Promise<{ readonly id: bigint; readonly cohort: bigint }> => {
  const { usage } = asked;
  const domain = cohortDomainOf(asked);
  const known = cache.sets.cohort(usage, domain);
  const cohort = known?.at.cohort ?? (await cache.nextNumber(sql));
  const change = nextChange(known?.members ?? NOBODY, eligible, wordsPerStep);
  // Two steps that want different members would undo each other's first part for ever.
  if (change && !change.isLast && !prepared.changesInParts)
    throw new Unprepared(async () => {
      await takeLedgerTurn();
      prepared.changesInParts = true;
    });
  if (change) {
    const at = { cohort, step: await cache.nextNumber(sql), usage, domain };
    addStep(buffer, at, change);
    cache.sets.advanceCohort(at, change.members);
    journal('cohort', { ...at, joined: packSubjectIds(change.joined), gone: packSubjectIds(change.gone) });
    if (!change.isLast) throw new Unprepared();
  }
  const reservationStep = { cohort, step: await cache.nextNumber(sql), usage, domain };
  addStep(buffer, reservationStep);
  cache.sets.advanceCohort(reservationStep, eligible);
  return { id: reservationStep.step, cohort };
};

/**
 * Hashes who consents and who was erased, so that a later change shows. It leaves out the consents
 * of accounts from `below` on: those are newer, and no running task has them.
 */
const consentMark = (consenting: SubjectSet, erased: SubjectSet, below = endOf(consenting)): ConsentMark => {
  const earlier = new SubjectBits(consenting).removeRange(below, SUBJECT_ID_LIMIT).toSet();
  return { below, digest: hex(taggedHash('SCS::consent-mark', fromHex(earlier.digest()), fromHex(erased.digest()))) };
};
/** Returns one more than the highest ID in the set's last byte, or 0 for an empty set. */
const endOf = (subjects: SubjectSet): number => {
  const firstIdOfLastByte = Math.max(0, 8 * (subjects.bytes.length - 1));
  const highest = subjects.ids(firstIdOfLastByte).at(-1);
  return highest === undefined ? 0 : highest + 1;
};

export const firstConsentMark = async (step: TaskStepContext, asked: Asked): Promise<ConsentMark> =>
  consentMark(await consentingTo(step, asked), NOBODY);

/** Builds the consent receipt of one attempt, and keeps its subjects in the writer's cache. */
export const createAttempt = (
  { cache, vault }: TaskStepContext,
  of: Pick<Reservation, 'id' | 'task' | 'attempt'>,
  snapshot: DataSnapshot,
  eligible: SubjectSet,
  consenting: ConsentMark,
): Pick<Reservation, 'attempt' | 'snapshot' | 'consentVersion' | 'consentNonce' | 'receipt'> => {
  const { task, attempt } = of;
  cache.sets.keepCharged(of, eligible);
  const receipt = consentReceipt({ vault, task, attempt, consenting }, snapshot, eligible);
  return { attempt, snapshot: snapshot.id, consentVersion: cache.consentsAt, ...receipt };
};
/** With this in the journal, a restored Vault can open the attempt's commitments (B8, H5). */
export const journaledAttempt = ({ consentNonce, receipt }: Reservation, snapshot: string): object => ({
  opening: { snapshot, consentNonce, receipt: hex(receipt) },
});

/** An open reservation has no snapshot if that was lost, or is newer than a restored backup. */
export const lacksSnapshot = ({ snapshot, state }: Reservation): boolean => snapshot === 0n && state === 'reserved';

/**
 * Refunds the subjects who have revoked (C2). A new attempt begins if the snapshot is missing, or
 * if any subject's consent has changed. The masters can notice a new attempt, so it must not matter
 * whether that subject has records in the task's tables (B4). A snapshot that is there stays.
 */
export const refreshReservation = async (step: TaskStepContext, known: Reservation): Promise<Reservation> => {
  const { sql, cache } = step;
  const isCurrent = known.consentVersion === cache.consentsAt && !cache.sets.mayEnd(known.usage);
  if (!lacksSnapshot(known) && isCurrent) return known;
  const newSnapshot = lacksSnapshot(known) ? snapshotFor(step, known.domain).snapshot : undefined;
  const charged = cache.sets.charged(known);
  const consenting = await consentingTo(step, known);
  const erased = await selectSubjects(sql, ERASED_SINCE, { id: known.id });
  const remaining = intersection(charged, consenting.without(erased));
  const dropped = charged.without(remaining).ids();
  const before = consentMarkOf(known);
  const mark = consentMark(consenting, erased, before?.below);
  const hasChanged = dropped.length > 0 || (before !== undefined && before.digest !== mark.digest);
  if (!hasChanged && !newSnapshot) return known;

  const snapshot = newSnapshot ?? (await storedSnapshot(step, known.snapshot));
  const attempt = createAttempt(step, { ...known, attempt: known.attempt + 1n }, snapshot, remaining, mark);
  return storeAttempt(step, { ...known, ...attempt }, snapshot, dropped);
};

/** Puts a reservation's next attempt into the cache, the database and the journal. */
const storeAttempt = async (
  { sql, cache, buffer, journal }: TaskStepContext,
  next: Reservation,
  snapshot: DataSnapshot,
  dropped: Uint32Array,
): Promise<Reservation> => {
  cache.replace(next);
  addDropped(buffer, next, dropped);
  await buffer.flush();
  await updateAttempt(sql, next);
  journal('refresh', {
    task: next.task,
    attempt: next.attempt,
    dropped: packSubjectIds(dropped),
    ...journaledAttempt(next, snapshot.commitment),
  });
  return next;
};

/**
 * Replays the journal (rule B8) into a database that is behind it: the ledger, consents, erasures,
 * stored outputs, kept receipts and the imports that were taken back. Imported records are not in
 * the journal, and must be imported again. A replayed reservation finds its snapshot if the
 * database has it, and otherwise gets one when it is needed.
 */
import { decodeCanonical, fromHex } from '@scs/protocol/core';
import type { Catalogue } from '@scs/protocol/catalogue';
import { saveAccruals } from '../dividends/accruals.ts';
import { savePayoutAccount } from '../dividends/payout-accounts.ts';
import { savePart } from '../dividends/leaves.ts';
import { replayAttachment, type AttachmentPlaces } from '../attachments/attach.ts';
import { recordOffer } from '../offers.ts';
import { recordVerdicts } from '../receipts/verdicts.ts';
import { forgetLostRecords, replayAliases } from '../subjects/aliases.ts';
import { recordAwaitedErasure } from '../subjects/awaited-erasures.ts';
import { recordDueReads } from '../subjects/due-reads.ts';
import { eraseAccount } from '../subjects/consents.ts';
import { forgetOwnRevocation } from '../subjects/decision-rows.ts';
import { forgetImportedObjects, recordErasure, recordSeen } from '../subjects/erasures.ts';
import type { Sql } from '../database/database.ts';
import { dropDocument } from '../subjects/document-rows.ts';
import { recordFeatureSet } from '../snapshots/features.ts';
import { beginLinking, followLinks } from '../links/follow-links.ts';
import { forgetOwnersFrom, restoreKeysOf } from '../links/revise-owners.ts';
import { applyWaiver, forgetLostImport, noteLostImport } from '../imports/lost-imports.ts';
import { saveNameExpressions } from '../imports/name-expressions.ts';
import { applyTakeBack, forgetTakeBack } from '../imports/take-back.ts';
import { nextHead, type JournalEntry, type JournalHead } from '../../journal/chain.ts';
import { Entry, type EntryOf } from './entry-schema.ts';
import { journalRow } from './table.ts';
import { cohortDomainOf, addDropped, addStep, membersAt } from '../budget/cohorts.ts';
import { AppendBuffer } from '../database/append-buffer.ts';
import { idOfCommitment } from '../snapshots/segment-rows.ts';
import { addMembers, markActivated, markBatch, recordAudience } from '../audiences.ts';
import { recordBinding } from '../tasks/join-bindings.ts';
import { recordStudyTask } from '../budget/study-totals.ts';
import { recordKeyChanges } from '../accepted-keys.ts';
import { recordRequest } from '../statement-requests.ts';
import { recordIncidents } from '../suspensions.ts';
import { replayUse } from '../uses/use-table.ts';
import { listAllKeptParts } from '../tasks/kept-parts.ts';
import { addEvent } from '../tasks/task-events.ts';
import { applyReplenishment } from '../budget/replenish.ts';
import { quotaUseRow } from '../budget/quota-uses.ts';
import {
  outputRow,
  reservationOfTask,
  reservationRow,
  settleOutput,
  settleReservation,
  updateAttempt,
  type Reservation,
} from '../budget/reservations.ts';
import { JournalError } from '../../journal/copy.ts';
import { firstWaiting, waitsAt } from './outbox.ts';
import { consentRowsOf } from '../../journal/packed-consents.ts';
import { unpackSubjectIds } from '../../journal/subject-ids.ts';

const HASH_DIGITS = 64;
/** Creates an entry's new accounts. The journal has only their hashes, so they start `nameless`. */
const replayAccounts = async (sql: Sql, { first, hashes }: EntryOf<'records'>['accounts']): Promise<void> => {
  if (!/^[0-9a-f]*$/.test(hashes) || hashes.length % HASH_DIGITS !== 0) throw new RangeError('malformed hashes');
  const rows = Array.from({ length: hashes.length / HASH_DIGITS }, (_, i) => [
    first + BigInt(i),
    hashes.slice(i * HASH_DIGITS, (i + 1) * HASH_DIGITS),
  ]);
  for (const table of ['accounts', 'nameless']) await sql.append(table, rows);
};
const replayConsents = async (sql: Sql, { ground, ...entry }: EntryOf<'consents'>): Promise<void> => {
  const rows = consentRowsOf(entry);
  await sql.append('consents', rows);
  if (!ground) return;
  const grants = rows.filter(([, , granted]) => granted);
  await sql.append(
    'grounds',
    grants.map(([id, usage]) => [id, usage, ground.basis, ground.time]),
  );
};

/** Rebuilds an attempt. Snapshot 0 means none, and version -1 forces a new check of consents. */
const attemptOf = async (
  sql: Sql,
  opening: EntryOf<'reserve'>['opening'],
): Promise<Pick<Reservation, 'snapshot' | 'consentVersion' | 'consentNonce' | 'receipt'>> => ({
  snapshot: opening ? await idOfCommitment(sql, opening.snapshot) : 0n,
  consentVersion: -1n,
  consentNonce: opening?.consentNonce ?? '',
  receipt: fromHex(opening?.receipt ?? ''),
});
const requireReservation = async (sql: Sql, task: string): Promise<Reservation> => {
  const reservation = await reservationOfTask(sql, task);
  if (!reservation) throw new RangeError('an entry names a reservation that was never made');
  return reservation;
};

const replayAudience = async (
  sql: Sql,
  task: string,
  audience: NonNullable<EntryOf<'output'>['audience']>,
): Promise<void> => {
  const { id, attempt } = await requireReservation(sql, task);
  let subjects: Uint32Array;
  let bitmap: Uint8Array;
  if ('members' in audience) {
    // The entry lists only the members, so every bit is set.
    subjects = unpackSubjectIds(audience.members);
    bitmap = new Uint8Array(Math.ceil(subjects.length / 8)).fill(0xff);
  } else {
    subjects = (await membersAt(sql, id, attempt)).ids();
    bitmap = fromHex(audience.selected);
  }
  await recordAudience(sql, { ...audience, task });
  await addMembers(sql, task, subjects, bitmap);
};

const replayEvent = async (sql: Sql, entry: EntryOf<'open' | 'output'>): Promise<void> => {
  if (!entry.event) return;
  const buffer = new AppendBuffer(sql);
  addEvent(buffer, await requireReservation(sql, entry.task), entry.event);
  await buffer.flush();
};

const replayCohort = async (sql: Sql, entry: EntryOf<'cohort'>): Promise<void> => {
  const buffer = new AppendBuffer(sql);
  addStep(buffer, entry, { joined: unpackSubjectIds(entry.joined), gone: unpackSubjectIds(entry.gone) });
  await buffer.flush();
};

const replayReserve = async (sql: Sql, entry: EntryOf<'reserve'>): Promise<void> => {
  const buffer = new AppendBuffer(sql);
  const first = { attempt: 1n, ...(await attemptOf(sql, entry.opening)) };
  buffer.add('reservations', reservationRow({ ...entry, ...first, used: 0n, state: 'reserved', ended: false }));
  buffer.add('quota_uses', quotaUseRow({ ...entry, time: Number(entry.time ?? 0n) }));
  if (entry.study !== undefined) await recordStudyTask(sql, entry.task, entry.study);
  if (entry.event) addEvent(buffer, entry, entry.event);
  // An entry of release 3 or earlier names no cohort, so its subjects form one of their own.
  const domain = entry.cohort === undefined ? null : cohortDomainOf(entry);
  const change = { joined: unpackSubjectIds(entry.subjects), gone: new Uint32Array() };
  addStep(buffer, { cohort: entry.cohort ?? entry.id, step: entry.id, usage: entry.usage, domain }, change);
  await buffer.flush();
};

const replayRefresh = async (sql: Sql, entry: EntryOf<'refresh'>): Promise<void> => {
  const buffer = new AppendBuffer(sql);
  const reservation = await requireReservation(sql, entry.task);
  const next = { ...reservation, attempt: entry.attempt, ...(await attemptOf(sql, entry.opening)) };
  addDropped(buffer, next, unpackSubjectIds(entry.dropped));
  await updateAttempt(sql, next);
  await buffer.flush();
};

/**
 * Revokes every consent and marks all budget as spent, which is the only safe state without the
 * journal (B8).
 */
export const markJournalLost = async (sql: Sql): Promise<void> => {
  await sql.run('INSERT INTO consents SELECT id, usage, false, max(time) FROM consents GROUP BY id, usage');
  await sql.run("INSERT OR REPLACE INTO meta VALUES ('journal/lost', $value)", { value: new Uint8Array([1]) });
};

export const isJournalLost = (sql: Sql): Promise<boolean> => sql.hasRows("meta WHERE key = 'journal/lost'");

export interface ReplayedRecords {
  /** The tables beside the records from which an erasure deletes. */
  readonly tables: readonly string[];
  readonly catalogue: Catalogue;
  readonly subjectKey: string;
  readonly attachments?: AttachmentPlaces | undefined;
}

const apply = async (sql: Sql, entry: Entry, sequence: bigint, records: ReplayedRecords): Promise<void> => {
  switch (entry.kind) {
    case 'lost':
      return markJournalLost(sql);
    case 'records':
      await recordSeen(sql, entry.digest, sequence);
      if (!entry.more) await noteLostImport(sql, entry, sequence, entry.delivery);
      await saveNameExpressions(sql, entry.domain, entry.computed);
      await forgetTakeBack(sql, entry.domain, entry.digest);
      return replayAccounts(sql, entry.accounts);
    case 'undo': {
      const linking = await beginLinking(sql, records.catalogue, records.subjectKey);
      await forgetLostRecords(sql);
      await forgetOwnersFrom(linking, entry);
      await forgetLostImport(sql, entry);
      await applyTakeBack(sql, entry);
      await followLinks(linking, entry.domain, { refuses: false });
      return;
    }
    case 'waive':
      return applyWaiver(sql, entry);
    case 'consents':
      await replayAccounts(sql, entry.accounts);
      await replayConsents(sql, entry);
      if (entry.more) return;
      // The journal does not say which undated revocations this file had. The Vault forgets those
      // that it has seen, so that the revocations in the next file count as new.
      await sql.run('DELETE FROM undated_revocations');
      return sql.append('imports', [['consents', '', entry.digest, sequence]]);
    case 'consent':
      await replayAccounts(sql, entry.accounts);
      await forgetOwnRevocation(sql, entry.account, entry.usage);
      if (!entry.granted) await sql.append('own_revocations', [[entry.account, entry.usage]]);
      if (entry.notice !== undefined)
        await sql.append('notices', [[entry.account, entry.usage, entry.time, entry.notice]]);
      return sql.append('consents', [[entry.account, entry.usage, entry.granted, entry.time]]);
    case 'subject-key':
      await replayAccounts(sql, entry.accounts);
      return entry.added
        ? sql.append('subject_keys', [[entry.account, entry.publicKey, entry.time]])
        : sql.run('DELETE FROM subject_keys WHERE public_key = $publicKey', { publicKey: entry.publicKey });
    case 'document':
      if (entry.added) return;
      await dropDocument(sql, entry.account, entry.document);
      return;
    case 'attachment':
      return replayAttachment(sql, entry, records.attachments);
    case 'verdicts':
      return recordVerdicts(sql, entry);
    case 'offer':
      await recordOffer(sql, entry);
      return;
    case 'erase':
      await restoreKeysOf(await beginLinking(sql, records.catalogue, records.subjectKey), entry.account, entry.keys);
      await eraseAccount(sql, entry.account, records.tables, entry.hashes);
      return recordErasure(sql, entry.account, sequence, entry.time ?? 0n);
    case 'awaited-erasure':
      return recordAwaitedErasure(sql, entry, sequence);
    case 'aliases':
      return replayAliases(sql, entry);
    case 'due-reads':
      return recordDueReads(sql, entry.reads);
    case 'reserve':
      return replayReserve(sql, entry);
    case 'cohort':
      return replayCohort(sql, entry);
    case 'refresh':
      return replayRefresh(sql, entry);
    case 'batch':
      return markBatch(sql, entry.task, entry.key, unpackSubjectIds(entry.members));
    case 'activate':
      return markActivated(sql, entry.task, entry.time, unpackSubjectIds(entry.members));
    case 'open':
      return replayEvent(sql, entry);
    case 'output':
      await replayEvent(sql, entry);
      if (entry.features) await recordFeatureSet(sql, { task: entry.task, ...entry.features });
      if (entry.audience) await replayAudience(sql, entry.task, entry.audience);
      return sql.append('outputs', [
        outputRow({ ...entry, output: fromHex(entry.output), evidence: fromHex(entry.evidence), height: undefined }),
      ]);
    case 'join':
      return recordBinding(sql, entry);
    case 'use':
      return replayUse(sql, entry, sequence);
    case 'incidents':
      return recordIncidents(sql, entry.incidents);
    case 'key-changes':
      return recordKeyChanges(sql, entry.changes);
    case 'request':
      return recordRequest(sql, entry);
    case 'commit':
      if (entry.height !== undefined) await listAllKeptParts(sql, await requireReservation(sql, entry.task));
      await settleReservation(sql, entry.task, 'committed', entry.used);
      return settleOutput(sql, entry.task, entry.height);
    case 'release':
      return settleReservation(sql, entry.task, 'released', 0n);
    case 'replenish':
      return applyReplenishment(sql, entry.usage, entry.count);
    case 'payout-account':
      await replayAccounts(sql, entry.accounts);
      return savePayoutAccount(sql, entry);
    case 'accruals':
      return saveAccruals(sql, entry);
    case 'dividends':
      return savePart(sql, entry);
  }
};

/** Checks that an entry continues the chain at `head`, and parses it. Throws JournalError. */
const verifiedContent = ({ sequence, head: next, nonce, entry }: JournalEntry, head: JournalHead): Entry => {
  if (sequence !== head.sequence + 1n || nextHead(head.head, nonce, entry) !== next)
    throw new JournalError(
      'JournalForked',
      `entry ${sequence} of the journal's copy does not follow what this Vault has at ${head.sequence}`,
    );
  const parsed = Entry.safeParse(decodeCanonical(entry));
  if (!parsed.success)
    throw new JournalError('JournalDamaged', `entry ${sequence} of the journal's copy is none that this program knows`);
  return parsed.data;
};

const createsAccounts = (entry: Entry): boolean => 'accounts' in entry && entry.accounts.hashes !== '';

/** Continues the SQL sequence `numbers` after the highest number that is in use. */
const restartNumbering = async (sql: Sql): Promise<void> => {
  const last = await sql.bigint(
    `SELECT greatest(0, (SELECT max(id) FROM reservations), (SELECT max(step) FROM cohort_steps), (SELECT max(id) FROM snapshots),
       (SELECT max(died) FROM segments))::BIGINT AS last`,
  );
  await sql.run(`CREATE OR REPLACE SEQUENCE numbers START WITH ${last + 1n}`);
};

/**
 * Applies the entries that follow `from`, within one transaction. Returns the head reached. Throws
 * JournalError.
 */
export const replay = async (
  sql: Sql,
  from: JournalHead,
  entries: AsyncIterable<JournalEntry>,
  records: ReplayedRecords,
): Promise<JournalHead> => {
  let head = from;
  // An import commits its entries to an outbox, from which they are chained into the journal later.
  // `waiting` is the position of the next such entry in the outbox, if there is any.
  let waiting = await firstWaiting(sql);
  for await (const next of entries) {
    const { sequence } = next;
    const content = verifiedContent(next, head);
    if (waiting !== undefined && (await waitsAt(sql, waiting, next.entry))) {
      // The database already has the effect of an import's entry that waits in the outbox.
      await sql.append('journal', [journalRow(next, content.kind, waiting)]);
      waiting = await firstWaiting(sql);
    } else {
      if (waiting !== undefined && createsAccounts(content))
        throw new JournalError(
          'JournalForked',
          `entry ${sequence} of the journal's copy has other accounts than this Vault`,
        );
      await apply(sql, content, sequence, records);
      await sql.append('journal', [journalRow(next, content.kind)]);
    }
    head = { sequence, head: next.head };
  }
  if (head.sequence === from.sequence) return head;
  await forgetImportedObjects(sql);
  await restartNumbering(sql);
  return head;
};

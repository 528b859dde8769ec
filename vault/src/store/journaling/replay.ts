/**
 * Replays the journal (rule B8) into a database that is behind it: the ledger, consents, erasures,
 * stored outputs, kept receipts and the imports that were taken back. Imported records are not in
 * the journal, and must be imported again. A replayed reservation finds its snapshot if the
 * database has it, and otherwise gets one when it is needed.
 */
import { decodeCanonical, fromHex, Hex32 } from '@scs/protocol/core';
import * as z from 'zod';
import type { Catalogue } from '@scs/protocol/catalogue';
import { usages } from '@scs/protocol/governance';
import { consentKinds, KeyChange } from '@scs/protocol/resources';
import { Incident } from '@scs/protocol/rules';
import { AccrualsEntry, saveAccruals } from '../dividends/accruals.ts';
import { PayoutAccountEntry, savePayoutAccount } from '../dividends/payout-accounts.ts';
import { savePart } from '../dividends/leaves.ts';
import { AttachmentEntry, replayAttachment, type AttachmentPlaces } from '../attachments/attach.ts';
import { OfferEntry, recordOffer } from '../offers.ts';
import { recordVerdicts, VerdictsEntry } from '../receipts/verdicts.ts';
import { AliasEntry, forgetLostRecords, replayAliases } from '../subjects/aliases.ts';
import { AwaitedErasure, recordAwaitedErasure } from '../subjects/awaited-erasures.ts';
import { DueReadsEntry, recordDueReads } from '../subjects/due-reads.ts';
import { eraseAccount } from '../subjects/consents.ts';
import { forgetOwnRevocation } from '../subjects/decision-rows.ts';
import { forgetImportedObjects, recordErasure, recordSeen } from '../subjects/erasures.ts';
import type { Sql } from '../database/database.ts';
import { dropDocument } from '../subjects/document-rows.ts';
import { recordFeatureSet } from '../snapshots/features.ts';
import { beginLinking, followLinks } from '../links/follow-links.ts';
import { OwnedKey } from '../links/key-owners.ts';
import { forgetOwnersFrom, restoreKeysOf } from '../links/revise-owners.ts';
import { applyWaiver, forgetLostImport, JournaledDelivery, noteLostImport, Waiver } from '../imports/lost-imports.ts';
import { NameExpressions, saveNameExpressions } from '../imports/name-expressions.ts';
import { applyTakeBack, forgetTakeBack, TakeBack } from '../imports/take-back.ts';
import { nextHead, type JournalEntry, type JournalHead } from '../../journal/chain.ts';
import { journalRow } from './table.ts';
import { cohortDomainOf, addDropped, addStep, membersAt } from '../budget/cohorts.ts';
import { AppendBuffer } from '../database/append-buffer.ts';
import { idOfCommitment } from '../snapshots/segment-rows.ts';
import { addMembers, markActivated, markBatch, recordAudience } from '../audiences.ts';
import { JoinBinding, recordBinding } from '../tasks/join-bindings.ts';
import { recordStudyTask } from '../budget/study-totals.ts';
import { recordKeyChanges } from '../accepted-keys.ts';
import { recordRequest } from '../statement-requests.ts';
import { recordIncidents } from '../suspensions.ts';
import { replayUse, UseEntry } from '../uses/use-table.ts';
import { listAllKeptParts } from '../tasks/kept-parts.ts';
import { addEvent, TaskEvent } from '../tasks/task-events.ts';
import { applyReplenishment } from '../budget/replenish.ts';
import { quotaUseRow } from '../budget/quota-uses.ts';
import {
  JoinTerms,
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
import { consentRowsOf, JournaledConsents } from '../../journal/packed-consents.ts';
import { unpackSubjectIds } from '../../journal/subject-ids.ts';

const usage = z.enum(usages);
const task = z.string();
const amount = z.bigint().min(0n);
const accounts = z.object({ first: amount, hashes: z.string() });
/** Opens an attempt's commitments. Entries of release 3 and earlier lack it. */
const opening = z.object({ snapshot: z.string(), consentNonce: z.string(), receipt: z.string() }).optional();
const Entry = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('lost') }),
  z.object({
    kind: z.literal('records'),
    accounts,
    domain: z.string(),
    digest: z.string(),
    computed: NameExpressions.default([]),
    delivery: JournaledDelivery.optional(),
    more: z.literal(true).exactOptional(),
  }),
  TakeBack.extend({ kind: z.literal('undo') }),
  Waiver.extend({ kind: z.literal('waive') }),
  /**
   * `more` means that further entries of the same file follow. If the copy ends before them, the
   * file must be imported again.
   */
  JournaledConsents.extend({
    kind: z.literal('consents'),
    accounts,
    digest: z.string(),
    ground: z.object({ basis: z.string(), time: amount }).exactOptional(),
    more: z.literal(true).exactOptional(),
  }),
  z.object({
    kind: z.literal('consent'),
    accounts,
    account: amount,
    usage: z.enum(consentKinds),
    granted: z.boolean(),
    time: amount,
    notice: z.string().exactOptional(),
  }),
  z.object({
    kind: z.literal('subject-key'),
    accounts,
    account: amount,
    publicKey: Hex32,
    added: z.boolean(),
    time: amount,
  }),
  /**
   * A document's content is not in the journal, so documents added since a backup must be added
   * again.
   */
  z.object({ kind: z.literal('document'), account: amount, document: z.string(), added: z.boolean() }),
  /** Older entries have no time, and no hashes of the name's normal forms. */
  z.object({
    kind: z.literal('erase'),
    account: amount,
    time: amount.optional(),
    hashes: z.array(z.string()).optional(),
    keys: z.array(OwnedKey).default([]),
  }),
  AttachmentEntry.extend({ kind: z.literal('attachment') }),
  VerdictsEntry.extend({ kind: z.literal('verdicts') }),
  OfferEntry.extend({ kind: z.literal('offer') }),
  AwaitedErasure.extend({ kind: z.literal('awaited-erasure') }),
  AliasEntry.extend({ kind: z.literal('aliases') }),
  DueReadsEntry.extend({ kind: z.literal('due-reads') }),
  z.object({
    kind: z.literal('reserve'),
    task,
    id: amount,
    domain: z.string(),
    usage,
    submitter: z.string(),
    nonce: z.string(),
    ask: amount,
    firstSnapshot: z.string(),
    firstConsent: z.string(),
    /** Entries that predate quotas have no time. */
    time: amount.optional(),
    /** Release 3 and earlier list the `subjects` instead. */
    cohort: amount.optional(),
    subjects: z.string().default(''),
    join: JoinTerms.exactOptional(),
    /** The number of the study's request, if the task counts towards its total. */
    study: z.int().exactOptional(),
    opening,
    /** Entries of release 6 and earlier have no event. */
    event: TaskEvent.exactOptional(),
  }),
  z.object({
    kind: z.literal('cohort'),
    cohort: amount,
    step: amount,
    usage,
    domain: z.string(),
    joined: z.string(),
    gone: z.string(),
  }),
  z.object({ kind: z.literal('open'), task, event: TaskEvent }),
  z.object({ kind: z.literal('refresh'), task, attempt: amount, dropped: z.string(), opening }),
  z.object({
    kind: z.literal('output'),
    task,
    envelope: z.string(),
    output: z.string(),
    evidence: z.string(),
    event: TaskEvent.exactOptional(),
    features: z.object({ name: z.string(), expires: amount }).exactOptional(),
    /** `selected` has a bit for each charged subject. Earlier versions listed only the members. */
    audience: z
      .union([
        z.object({ expires: amount, name: z.string().exactOptional(), selected: z.string() }),
        z.object({ expires: amount, members: z.string() }),
      ])
      .exactOptional(),
  }),
  JoinBinding.extend({ kind: z.literal('join') }),
  z.object({ kind: z.literal('request'), number: z.int(), json: z.string() }),
  z.object({ kind: z.literal('key-changes'), changes: z.array(KeyChange) }),
  z.object({ kind: z.literal('incidents'), incidents: z.array(Incident) }),
  UseEntry.extend({ kind: z.literal('use') }),
  z.object({ kind: z.literal('batch'), task, key: z.string(), members: z.string() }),
  z.object({ kind: z.literal('activate'), task, time: amount, members: z.string() }),
  /** `height` is the release's height. It is absent if the task was charged without a release. */
  z.object({ kind: z.literal('commit'), task, used: amount, height: amount.exactOptional() }),
  z.object({ kind: z.literal('release'), task }),
  z.object({ kind: z.literal('replenish'), usage, count: amount }),
  PayoutAccountEntry.extend({ kind: z.literal('payout-account'), accounts }),
  AccrualsEntry.extend({ kind: z.literal('accruals') }),
  z.object({
    kind: z.literal('dividends'),
    epoch: amount,
    from: amount.exactOptional(),
    root: Hex32.exactOptional(),
    bits: amount.exactOptional(),
    leaves: z.string(),
  }),
]);
type Entry = z.infer<typeof Entry>;
type Of<K extends Entry['kind']> = Extract<Entry, { kind: K }>;

const HASH_DIGITS = 64;
const replayAccounts = async (sql: Sql, { first, hashes }: z.infer<typeof accounts>): Promise<void> => {
  if (!/^[0-9a-f]*$/.test(hashes) || hashes.length % HASH_DIGITS !== 0) throw new RangeError('malformed hashes');
  const rows = Array.from({ length: hashes.length / HASH_DIGITS }, (_, i) => [
    first + BigInt(i),
    hashes.slice(i * HASH_DIGITS, (i + 1) * HASH_DIGITS),
  ]);
  for (const table of ['accounts', 'nameless']) await sql.append(table, rows);
};
const replayConsents = async (sql: Sql, { ground, ...entry }: Of<'consents'>): Promise<void> => {
  const rows = consentRowsOf(entry);
  await sql.append('consents', rows);
  if (!ground) return;
  const grants = rows.filter(([, , granted]) => granted);
  await sql.append(
    'grounds',
    grants.map((row) => [...row.slice(0, 2), ground.basis, ground.time]),
  );
};
const attemptOf = async (sql: Sql, given: z.infer<typeof opening>) => ({
  snapshot: given ? await idOfCommitment(sql, given.snapshot) : 0n,
  consentVersion: -1n,
  consentNonce: given?.consentNonce ?? '',
  receipt: fromHex(given?.receipt ?? ''),
});
const requireReservation = async (sql: Sql, name: string): Promise<Reservation> => {
  const reservation = await reservationOfTask(sql, name);
  if (!reservation) throw new RangeError('an entry names a reservation that was never made');
  return reservation;
};

const replayAudience = async (
  sql: Sql,
  name: string,
  audience: NonNullable<Of<'output'>['audience']>,
): Promise<void> => {
  const ofMembers = 'members' in audience;
  const { id, attempt } = await requireReservation(sql, name);
  const numbers = ofMembers ? unpackSubjectIds(audience.members) : (await membersAt(sql, id, attempt)).ids();
  const bitmap = ofMembers ? new Uint8Array(Math.ceil(numbers.length / 8)).fill(255) : fromHex(audience.selected);
  await recordAudience(sql, { ...audience, task: name });
  await addMembers(sql, name, numbers, bitmap);
};

const replayEvent = async (sql: Sql, e: Of<'open' | 'output'>): Promise<void> => {
  if (!e.event) return;
  const out = new AppendBuffer(sql);
  addEvent(out, await requireReservation(sql, e.task), e.event);
  await out.flush();
};

const replayCharge = async (sql: Sql, e: Of<'reserve' | 'cohort' | 'refresh'>): Promise<void> => {
  const out = new AppendBuffer(sql);
  if (e.kind === 'cohort') addStep(out, e, { joined: unpackSubjectIds(e.joined), gone: unpackSubjectIds(e.gone) });
  else if (e.kind === 'reserve') {
    const first = { attempt: 1n, ...(await attemptOf(sql, e.opening)) };
    out.add('reservations', reservationRow({ ...e, ...first, used: 0n, state: 'reserved', ended: false }));
    out.add('quota_uses', quotaUseRow({ ...e, time: Number(e.time ?? 0n) }));
    if (e.study !== undefined) await recordStudyTask(sql, e.task, e.study);
    if (e.event) addEvent(out, e, e.event);
    const domain = e.cohort === undefined ? null : cohortDomainOf(e);
    const change = { joined: unpackSubjectIds(e.subjects), gone: new Uint32Array() };
    addStep(out, { cohort: e.cohort ?? e.id, step: e.id, usage: e.usage, domain }, change);
  } else {
    const next = {
      ...(await requireReservation(sql, e.task)),
      attempt: e.attempt,
      ...(await attemptOf(sql, e.opening)),
    };
    addDropped(out, next, unpackSubjectIds(e.dropped));
    await updateAttempt(sql, next);
  }
  await out.flush();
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

const apply = async (sql: Sql, e: Entry, sequence: bigint, records: ReplayedRecords): Promise<void> => {
  switch (e.kind) {
    case 'lost':
      return markJournalLost(sql);
    case 'records':
      await recordSeen(sql, e.digest, sequence);
      if (!e.more) await noteLostImport(sql, e, sequence, e.delivery);
      await saveNameExpressions(sql, e.domain, e.computed);
      await forgetTakeBack(sql, e.domain, e.digest);
      return replayAccounts(sql, e.accounts);
    case 'undo': {
      const linking = await beginLinking(sql, records.catalogue, records.subjectKey);
      await forgetLostRecords(sql);
      await forgetOwnersFrom(linking, e);
      await forgetLostImport(sql, e);
      await applyTakeBack(sql, e);
      return void (await followLinks(linking, e.domain, { refuses: false }));
    }
    case 'waive':
      return applyWaiver(sql, e);
    case 'consents':
      await replayAccounts(sql, e.accounts);
      await replayConsents(sql, e);
      if (e.more) return;
      // The journal does not say which revocations this export had, so the next ones count again.
      await sql.run('DELETE FROM undated_revocations');
      return sql.append('imports', [['consents', '', e.digest, sequence]]);
    case 'consent':
      await replayAccounts(sql, e.accounts);
      await forgetOwnRevocation(sql, e.account, e.usage);
      if (!e.granted) await sql.append('own_revocations', [[e.account, e.usage]]);
      if (e.notice !== undefined) await sql.append('notices', [[e.account, e.usage, e.time, e.notice]]);
      return sql.append('consents', [[e.account, e.usage, e.granted, e.time]]);
    case 'subject-key':
      await replayAccounts(sql, e.accounts);
      return e.added
        ? sql.append('subject_keys', [[e.account, e.publicKey, e.time]])
        : sql.run('DELETE FROM subject_keys WHERE public_key = $publicKey', { publicKey: e.publicKey });
    case 'document':
      return e.added ? undefined : void (await dropDocument(sql, e.account, e.document));
    case 'attachment':
      return replayAttachment(sql, e, records.attachments);
    case 'verdicts':
      return recordVerdicts(sql, e);
    case 'offer':
      return void (await recordOffer(sql, e));
    case 'erase':
      await restoreKeysOf(await beginLinking(sql, records.catalogue, records.subjectKey), e.account, e.keys);
      await eraseAccount(sql, e.account, records.tables, e.hashes);
      return recordErasure(sql, e.account, sequence, e.time ?? 0n);
    case 'awaited-erasure':
      return recordAwaitedErasure(sql, e, sequence);
    case 'aliases':
      return replayAliases(sql, e);
    case 'due-reads':
      return recordDueReads(sql, e.reads);
    case 'reserve':
    case 'cohort':
    case 'refresh':
      return replayCharge(sql, e);
    case 'batch':
      return markBatch(sql, e.task, e.key, unpackSubjectIds(e.members));
    case 'activate':
      return markActivated(sql, e.task, e.time, unpackSubjectIds(e.members));
    case 'open':
      return replayEvent(sql, e);
    case 'output':
      await replayEvent(sql, e);
      if (e.features) await recordFeatureSet(sql, { task: e.task, ...e.features });
      if (e.audience) await replayAudience(sql, e.task, e.audience);
      return sql.append('outputs', [
        outputRow({ ...e, output: fromHex(e.output), evidence: fromHex(e.evidence), height: undefined }),
      ]);
    case 'join':
      return recordBinding(sql, e);
    case 'use':
      return replayUse(sql, e, sequence);
    case 'incidents':
      return recordIncidents(sql, e.incidents);
    case 'key-changes':
      return recordKeyChanges(sql, e.changes);
    case 'request':
      return recordRequest(sql, e);
    case 'commit':
      if (e.height !== undefined) await listAllKeptParts(sql, await requireReservation(sql, e.task));
      await settleReservation(sql, e.task, 'committed', e.used);
      return settleOutput(sql, e.task, e.height);
    case 'release':
      return settleReservation(sql, e.task, 'released', 0n);
    case 'replenish':
      return applyReplenishment(sql, e.usage, e.count);
    case 'payout-account':
      await replayAccounts(sql, e.accounts);
      return savePayoutAccount(sql, e);
    case 'accruals':
      return saveAccruals(sql, e);
    case 'dividends':
      return savePart(sql, e);
  }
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
  let waiting = await firstWaiting(sql);
  for await (const { sequence, head: next, nonce, entry } of entries) {
    if (sequence !== head.sequence + 1n || nextHead(head.head, nonce, entry) !== next)
      throw new JournalError(
        'JournalForked',
        `entry ${sequence} of the journal's copy does not follow what this Vault has at ${head.sequence}`,
      );
    const parsed = Entry.safeParse(decodeCanonical(entry));
    if (!parsed.success)
      throw new JournalError(
        'JournalDamaged',
        `entry ${sequence} of the journal's copy is none that this program knows`,
      );
    // The database already has the effect of an import's entry that waits in the outbox.
    const place = waiting !== undefined && (await waitsAt(sql, waiting, entry)) ? waiting : undefined;
    if (place === undefined && waiting !== undefined && 'accounts' in parsed.data && parsed.data.accounts.hashes !== '')
      throw new JournalError(
        'JournalForked',
        `entry ${sequence} of the journal's copy has other accounts than this Vault`,
      );
    if (place === undefined) await apply(sql, parsed.data, sequence, records);
    await sql.append('journal', [journalRow({ sequence, head: next, nonce, entry }, parsed.data.kind, place)]);
    if (place !== undefined) waiting = await firstWaiting(sql);
    head = { sequence, head: next };
  }
  if (head.sequence === from.sequence) return head;
  await forgetImportedObjects(sql);
  // Continue the sequence after the highest number that is now in use.
  const last = await sql.bigint(
    `SELECT greatest(0, (SELECT max(id) FROM reservations), (SELECT max(step) FROM cohort_steps), (SELECT max(id) FROM snapshots),
       (SELECT max(died) FROM segments))::BIGINT AS last`,
  );
  await sql.run(`CREATE OR REPLACE SEQUENCE numbers START WITH ${last + 1n}`);
  return head;
};

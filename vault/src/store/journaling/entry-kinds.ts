/**
 * Says for each kind of journal entry what an erasure, a person's export and a restore do with it
 * (rules B8, C4). No entry is ever changed, so a value that must be erasable goes into an
 * attachment.
 */
import { fromHex } from '@scs/protocol/core';
import type { Catalogue } from '@scs/protocol/catalogue';
import { saveAccruals } from '../dividends/accruals.ts';
import { savePayoutAccount } from '../dividends/payout-accounts.ts';
import { savePart } from '../dividends/leaves.ts';
import { replayAttachment, type AttachmentPlaces } from '../attachments/attach.ts';
import { replayWallets } from '../attachments/wallet-files.ts';
import { recordHoldEnd } from '../dividends/held-payouts.ts';
import { recordErasedUploads } from '../receipts/erased-uploads.ts';
import { recordOffer } from '../offers.ts';
import { recordVerdicts } from '../receipts/verdicts.ts';
import { forgetLostRecords, replayAliases } from '../subjects/aliases.ts';
import { recordAwaitedErasure } from '../subjects/awaited-erasures.ts';
import { recordBases, replayCovered } from '../subjects/bases.ts';
import { replayEnds } from '../subjects/consent-ends.ts';
import { replayTwins } from '../subjects/twins.ts';
import { recordDueReads } from '../subjects/due-reads.ts';
import { eraseAccount } from '../personal-data/erase.ts';
import { forgetOwnRevocation } from '../subjects/decision-rows.ts';
import { noteReturns, recordErasure, recordSeen, revokeForErasure, STILL_ERASED } from '../subjects/erasures.ts';
import type { Sql } from '../database/database.ts';
import { dropDocument } from '../subjects/document-rows.ts';
import { recordFeatureSet } from '../snapshots/features.ts';
import { beginLinking, followLinks } from '../links/follow-links.ts';
import { forgetOwnersFrom, restoreKeysOf } from '../links/revise-owners.ts';
import { applyWaiver, forgetLostImport, noteLostImport } from '../imports/lost-imports.ts';
import { saveNameExpressions } from '../imports/name-expressions.ts';
import { recordRefusedDelivery } from '../imports/refused-deliveries.ts';
import { applyTakeBack, forgetTakeBack } from '../imports/take-back.ts';
import type { JournalKind } from '../../journal/chain.ts';
import type { Entry, EntryOf } from './entry-schema.ts';
import { cohortDomainOf, addDropped, addStep, membersAt } from '../budget/cohorts.ts';
import { AppendBuffer } from '../database/append-buffer.ts';
import { idOfCommitment } from '../snapshots/segment-rows.ts';
import { addMembers, markActivated, markBatch, recordAudience } from '../audiences.ts';
import { recordBinding } from '../tasks/join-bindings.ts';
import { recordStudyTask } from '../budget/study-totals.ts';
import { recordTerms } from '../saved-terms.ts';
import { recordKeyChanges } from '../accepted-keys.ts';
import { recordRequest } from '../statement-requests.ts';
import { applySuccession } from '../succession.ts';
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
import { consentRowsOf } from '../../journal/packed-consents.ts';
import { unpackSubjectIds } from '../../journal/subject-ids.ts';
import type { ExportPart, Kept, Omitted } from '../personal-data/declaration.ts';
import { BOOKKEEPING, HASHES } from '../personal-data/tables.ts';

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
const replayReturns = async (sql: Sql, granting: readonly bigint[]): Promise<void> => {
  if (granting.length === 0) return;
  const inSpan = `id BETWEEN ${Math.min(...granting.map(Number))} AND ${Math.max(...granting.map(Number))}`;
  if (await sql.hasRows(`${STILL_ERASED} WHERE ${inSpan}`)) await noteReturns(sql, inSpan);
};
const replayConsents = async (sql: Sql, { ground, isCopiedBasis, ...entry }: EntryOf<'consents'>): Promise<void> => {
  const rows = consentRowsOf(entry);
  await sql.append('consents', rows);
  const grants = rows.filter(([, , granted]) => granted);
  if (!ground)
    return replayReturns(
      sql,
      grants.map(([id]) => id),
    );
  if (isCopiedBasis) await sql.append('copied_bases', [[ground.time]]);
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
  const { among, selected } = audience;
  const subjects = among === undefined ? (await membersAt(sql, id, attempt)).ids() : unpackSubjectIds(among);
  await recordAudience(sql, { ...audience, task });
  await addMembers(sql, task, subjects, fromHex(selected));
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
  buffer.add('quota_uses', quotaUseRow({ ...entry, time: Number(entry.time) }));
  if (entry.study !== undefined) await recordStudyTask(sql, entry.task, entry.study);
  if (entry.event) addEvent(buffer, entry, entry.event);
  const domain = entry.ownMembers === undefined ? cohortDomainOf(entry) : null;
  const change = { joined: unpackSubjectIds(entry.ownMembers ?? ''), gone: new Uint32Array() };
  addStep(buffer, { cohort: entry.cohort, step: entry.id, usage: entry.usage, domain }, change);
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
  await sql.run('INSERT INTO consents SELECT DISTINCT id, usage, false, 1 FROM covered JOIN bases USING (source)');
  await sql.run("INSERT OR REPLACE INTO meta VALUES ('journal/lost', $value)", { value: new Uint8Array([1]) });
};

export interface ReplayedRecords {
  /** The domains that have tables here. */
  readonly domains: readonly string[];
  readonly catalogue: Catalogue;
  readonly subjectKey: string;
  readonly attachments?: AttachmentPlaces | undefined;
}

interface Replaying {
  readonly sequence: bigint;
  readonly records: ReplayedRecords;
}
interface EntryDeclaration<E> {
  readonly erasure: Kept | 'impersonal';
  /** The part of the export that shows the entry's effect. */
  readonly export: ExportPart | 'other' | Omitted | 'impersonal';
  readonly restore: (sql: Sql, entry: E, replaying: Replaying) => Promise<unknown>;
}
const IMPERSONAL = { erasure: 'impersonal', export: 'impersonal' } as const;

/** A kind needs a declaration as soon as it can be written or read. */
type Kind = JournalKind | Entry['kind'];
export const ENTRY_KINDS: { readonly [K in Kind]: EntryDeclaration<EntryOf<K>> } = {
  lost: { ...IMPERSONAL, restore: markJournalLost },
  succession: { ...IMPERSONAL, restore: (sql, entry, { sequence }) => applySuccession(sql, entry, sequence) },
  records: {
    erasure: { keeps: 'name hashes' },
    export: HASHES,
    restore: async (sql, entry, { sequence }) => {
      await recordSeen(sql, entry.digest, sequence);
      if (!entry.more) await noteLostImport(sql, entry, sequence, entry.delivery);
      await saveNameExpressions(sql, entry.domain, entry.computed);
      await forgetTakeBack(sql, entry.domain, entry.digest);
      return replayAccounts(sql, entry.accounts);
    },
  },
  // Only the import count reads this entry.
  'same-records': { ...IMPERSONAL, restore: () => Promise.resolve() },
  undo: {
    ...IMPERSONAL,
    restore: async (sql, entry, { records }) => {
      const linking = await beginLinking(sql, records.catalogue, records.subjectKey);
      await forgetLostRecords(sql);
      await forgetOwnersFrom(linking, entry);
      await forgetLostImport(sql, entry);
      await applyTakeBack(sql, entry);
      await followLinks(linking, entry.domain, { refuses: false });
    },
  },
  waive: { ...IMPERSONAL, restore: applyWaiver },
  consents: {
    erasure: { keeps: 'decisions' },
    export: 'history',
    restore: async (sql, entry, { sequence }) => {
      await replayAccounts(sql, entry.accounts);
      await replayConsents(sql, entry);
      if (entry.ends !== undefined) await replayEnds(sql, entry.ends);
      if (entry.more) return;
      // The journal does not say which undated revocations this file had. The Vault forgets those
      // that it has seen, so that the revocations in the next file count as new.
      await sql.run('DELETE FROM undated_revocations');
      return sql.append('imports', [['consents', '', entry.digest, sequence]]);
    },
  },
  consent: {
    erasure: { keeps: 'decisions' },
    export: 'history',
    restore: async (sql, entry) => {
      await replayAccounts(sql, entry.accounts);
      await forgetOwnRevocation(sql, entry.account, entry.usage);
      if (entry.granted) await sql.append('own_grants', [[entry.account, entry.usage, entry.time]]);
      else await sql.append('own_revocations', [[entry.account, entry.usage]]);
      for (const key of entry.keys) await sql.append('name_keys', [[entry.account, key]]);
      if (entry.notice !== undefined)
        await sql.append('notices', [[entry.account, entry.usage, entry.time, entry.notice]]);
      await sql.append('consents', [[entry.account, entry.usage, entry.granted, entry.time]]);
      if (entry.granted) await replayReturns(sql, [entry.account]);
    },
  },
  bases: { ...IMPERSONAL, restore: recordBases },
  covered: { erasure: { keeps: 'decisions' }, export: 'history', restore: replayCovered },
  'subject-key': {
    erasure: { keeps: 'sign-in keys' },
    export: 'keys',
    restore: async (sql, entry) => {
      await replayAccounts(sql, entry.accounts);
      // A removed key must stay removed, even if the attachment with the others is lost.
      if (entry.publicKey === undefined)
        return entry.added ? undefined : sql.deleteRows(`subject_keys WHERE id = ${entry.account}`);
      return entry.added
        ? sql.append('subject_keys', [[entry.account, entry.publicKey, entry.time]])
        : sql.run('DELETE FROM subject_keys WHERE public_key = $publicKey', { publicKey: entry.publicKey });
    },
  },
  document: {
    erasure: { keeps: 'file traces' },
    export: 'documents',
    restore: async (sql, entry) => {
      if (entry.added) return;
      await dropDocument(sql, entry.account, entry.document);
    },
  },
  attachment: {
    erasure: { keeps: 'file traces' },
    export: BOOKKEEPING,
    restore: (sql, entry, { records }) => replayAttachment(sql, entry, records.attachments),
  },
  verdicts: { ...IMPERSONAL, restore: recordVerdicts },
  offer: { ...IMPERSONAL, restore: recordOffer },
  erase: {
    erasure: { keeps: 'erasure' },
    export: 'other',
    restore: async (sql, entry, { sequence, records }) => {
      if (entry.accounts) await replayAccounts(sql, entry.accounts);
      await restoreKeysOf(await beginLinking(sql, records.catalogue, records.subjectKey), entry.account, entry.keys);
      await eraseAccount(sql, entry.account, records.domains, entry.hashes);
      await revokeForErasure(sql, entry.account, entry.by);
      await recordErasedUploads(sql, entry.account, entry.uploads);
      return recordErasure(sql, entry.account, sequence, entry.time);
    },
  },
  'awaited-erasure': {
    erasure: { keeps: 'name hashes' },
    export: HASHES,
    restore: (sql, entry, { sequence }) => recordAwaitedErasure(sql, entry, sequence),
  },
  aliases: { erasure: { keeps: 'name hashes' }, export: HASHES, restore: replayAliases },
  twins: { erasure: { keeps: 'name hashes' }, export: HASHES, restore: replayTwins },
  'refused-delivery': { ...IMPERSONAL, restore: recordRefusedDelivery },
  'due-reads': { ...IMPERSONAL, restore: (sql, entry) => recordDueReads(sql, entry.reads) },
  reserve: { erasure: { keeps: 'spent budget' }, export: 'uses', restore: replayReserve },
  cohort: { erasure: { keeps: 'spent budget' }, export: 'uses', restore: replayCohort },
  refresh: { erasure: { keeps: 'spent budget' }, export: 'uses', restore: replayRefresh },
  batch: {
    erasure: { keeps: 'selections' },
    export: 'other',
    restore: (sql, entry) => markBatch(sql, entry.task, entry.key, unpackSubjectIds(entry.members)),
  },
  activate: {
    erasure: { keeps: 'selections' },
    export: 'accesses',
    restore: (sql, entry) => markActivated(sql, entry.task, entry.time, unpackSubjectIds(entry.members)),
  },
  open: { ...IMPERSONAL, restore: replayEvent },
  output: {
    erasure: { keeps: 'selections' },
    export: 'other',
    restore: async (sql, entry) => {
      await replayEvent(sql, entry);
      if (entry.features) await recordFeatureSet(sql, { task: entry.task, ...entry.features });
      if (entry.audience) await replayAudience(sql, entry.task, entry.audience);
      return sql.append('outputs', [
        outputRow({ ...entry, output: fromHex(entry.output), evidence: fromHex(entry.evidence), height: undefined }),
      ]);
    },
  },
  join: { ...IMPERSONAL, restore: recordBinding },
  use: { ...IMPERSONAL, restore: (sql, entry, { sequence }) => replayUse(sql, entry, sequence) },
  incidents: { ...IMPERSONAL, restore: (sql, entry) => recordIncidents(sql, entry.incidents) },
  'key-changes': { ...IMPERSONAL, restore: (sql, entry) => recordKeyChanges(sql, entry.changes) },
  terms: { ...IMPERSONAL, restore: (sql, entry) => recordTerms(sql, entry.terms) },
  request: { ...IMPERSONAL, restore: recordRequest },
  commit: {
    ...IMPERSONAL,
    restore: async (sql, entry) => {
      if (entry.height !== undefined) await listAllKeptParts(sql, await requireReservation(sql, entry.task));
      await settleReservation(sql, entry.task, 'committed', entry.used);
      return settleOutput(sql, entry.task, entry.height);
    },
  },
  release: { ...IMPERSONAL, restore: (sql, entry) => settleReservation(sql, entry.task, 'released', 0n) },
  replenish: { ...IMPERSONAL, restore: applyReplenishment },
  'payout-account': {
    erasure: { keeps: 'earnings' },
    export: 'earnings',
    restore: async (sql, entry) => {
      await replayAccounts(sql, entry.accounts);
      return savePayoutAccount(sql, entry);
    },
  },
  'wallet-owner': {
    erasure: { keeps: 'file traces' },
    export: 'earnings',
    restore: async (sql, { accounts, subject }) => {
      await replayAccounts(sql, accounts);
      return sql.deleteRows(`payout_accounts WHERE subject = ${subject}`);
    },
  },
  wallets: {
    erasure: { keeps: 'file traces' },
    export: 'earnings',
    restore: (sql, entry, { records }) => replayWallets(sql, entry, records.attachments?.files),
  },
  'hold-end': { erasure: { keeps: 'payouts' }, export: 'earnings', restore: recordHoldEnd },
  accruals: { erasure: { keeps: 'earnings' }, export: 'earnings', restore: (sql, entry) => saveAccruals(sql, entry) },
  dividends: { erasure: { keeps: 'payouts' }, export: 'earnings', restore: (sql, entry) => savePart(sql, entry) },
};

export const restoreEntry = <K extends Kind>(
  sql: Sql,
  kind: K,
  entry: EntryOf<K>,
  replaying: Replaying,
): Promise<unknown> => ENTRY_KINDS[kind].restore(sql, entry, replaying);

/** The content of each kind of journal entry (rule B8). An earlier release's entry gets this form as it is read. */
import * as z from 'zod';
import { Hex32 } from '@scs/protocol/core';
import { usages } from '@scs/protocol/governance';
import { consentKinds, KeyChange } from '@scs/protocol/resources';
import { Incident } from '@scs/protocol/rules';
import { JournaledConsents } from '../../journal/packed-consents.ts';
import { AttachmentEntry } from '../attachments/attach.ts';
import { WalletsEntry } from '../attachments/wallet-files.ts';
import { JoinTerms } from '../budget/reservations.ts';
import { AccrualsEntry } from '../dividends/accruals.ts';
import { HoldEnd } from '../dividends/held-payouts.ts';
import { LeavesEntry } from '../dividends/leaves.ts';
import { PayoutAccountEntry } from '../dividends/payout-accounts.ts';
import { JournaledDelivery, Waiver } from '../imports/lost-imports.ts';
import { NameExpressions } from '../imports/name-expressions.ts';
import { RefusedDelivery } from '../imports/refused-deliveries.ts';
import { TakeBack } from '../imports/take-back.ts';
import { OwnedKey } from '../links/key-owners.ts';
import { OfferEntry } from '../offers.ts';
import { Uploads } from '../receipts/erased-uploads.ts';
import { VerdictsEntry } from '../receipts/verdicts.ts';
import { AliasEntry } from '../subjects/aliases.ts';
import { AwaitedErasure } from '../subjects/awaited-erasures.ts';
import { BasesEntry, CoveredEntry } from '../subjects/bases.ts';
import { SavedTerms } from '../saved-terms.ts';
import { DueReadsEntry } from '../subjects/due-reads.ts';
import { Succession } from '../succession.ts';
import { NameKey, TwinsEntry } from '../subjects/twins.ts';
import { JoinBinding } from '../tasks/join-bindings.ts';
import { TaskEvent } from '../tasks/task-events.ts';
import { UseEntry } from '../uses/use-table.ts';
import { upgradeEntry } from './legacy/upgrade-entry.ts';

const usage = z.enum(usages);
const task = z.string();
const unsigned = z.bigint().min(0n);
/** The accounts that an entry creates: numbered from `first`, with their hashes concatenated. */
const accounts = z.object({ first: unsigned, hashes: z.string() });
/** Opens an attempt's commitments. Entries of release 3 and earlier lack it. */
const opening = z.object({ snapshot: z.string(), consentNonce: z.string(), receipt: z.string() }).optional();
const CurrentEntry = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('lost') }),
  Succession.extend({ kind: z.literal('succession') }),
  z.object({
    kind: z.literal('records'),
    accounts,
    domain: z.string(),
    digest: z.string(),
    computed: NameExpressions.default([]),
    delivery: JournaledDelivery.optional(),
    more: z.literal(true).exactOptional(),
  }),
  z.object({ kind: z.literal('same-records') }),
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
    ground: z.object({ basis: z.string(), time: unsigned }).exactOptional(),
    /** The ground is a source's basis, and no file's. */
    isCopiedBasis: z.boolean(),
    more: z.literal(true).exactOptional(),
  }),
  z.object({
    kind: z.literal('consent'),
    accounts,
    account: unsigned,
    usage: z.enum(consentKinds),
    granted: z.boolean(),
    time: unsigned,
    notice: z.string().exactOptional(),
    keys: z.array(NameKey).default([]),
  }),
  BasesEntry.extend({ kind: z.literal('bases') }),
  CoveredEntry.extend({ kind: z.literal('covered') }),
  z.object({
    kind: z.literal('subject-key'),
    accounts,
    account: unsigned,
    /** Up to release 8. Since then, the attachment that follows has all of the account's keys. */
    publicKey: Hex32.optional(),
    added: z.boolean(),
    time: unsigned,
  }),
  /**
   * A document's content is not in the journal, so documents added since a backup must be added
   * again.
   */
  z.object({ kind: z.literal('document'), account: unsigned, document: z.string(), added: z.boolean() }),
  z.object({
    kind: z.literal('erase'),
    account: unsigned,
    time: unsigned,
    /** The hashes of the name's normal forms, if they were noted. */
    hashes: z.array(z.string()).optional(),
    by: z.enum(['subject', 'operator']),
    /** The erasure of an unknown name creates its account. */
    accounts: accounts.exactOptional(),
    keys: z.array(OwnedKey).default([]),
    uploads: Uploads.default([]),
  }),
  AttachmentEntry.extend({ kind: z.literal('attachment') }),
  VerdictsEntry.extend({ kind: z.literal('verdicts') }),
  OfferEntry.extend({ kind: z.literal('offer') }),
  AwaitedErasure.extend({ kind: z.literal('awaited-erasure') }),
  AliasEntry.extend({ kind: z.literal('aliases') }),
  TwinsEntry.extend({ kind: z.literal('twins') }),
  RefusedDelivery.extend({ kind: z.literal('refused-delivery') }),
  DueReadsEntry.extend({ kind: z.literal('due-reads') }),
  z.object({
    kind: z.literal('reserve'),
    task,
    id: unsigned,
    domain: z.string(),
    usage,
    submitter: z.string(),
    nonce: z.string(),
    ask: unsigned,
    firstSnapshot: z.string(),
    firstConsent: z.string(),
    time: unsigned,
    cohort: unsigned,
    /** Lists the cohort's members, if no other task shares it. */
    ownMembers: z.string().exactOptional(),
    join: JoinTerms.exactOptional(),
    /** The number of the study's request, if the task counts towards its total. */
    study: z.int().exactOptional(),
    opening,
    /** Entries of release 6 and earlier have no event. */
    event: TaskEvent.exactOptional(),
  }),
  z.object({
    kind: z.literal('cohort'),
    cohort: unsigned,
    step: unsigned,
    usage,
    domain: z.string(),
    joined: z.string(),
    gone: z.string(),
  }),
  z.object({ kind: z.literal('open'), task, event: TaskEvent }),
  z.object({ kind: z.literal('refresh'), task, attempt: unsigned, dropped: z.string(), opening }),
  z.object({
    kind: z.literal('output'),
    task,
    envelope: z.string(),
    output: z.string(),
    evidence: z.string(),
    event: TaskEvent.exactOptional(),
    features: z.object({ name: z.string(), expires: unsigned }).exactOptional(),
    /** `selected` has a bit for each of the subjects `among`, or else for each charged subject. */
    audience: z
      .object({
        expires: unsigned,
        name: z.string().exactOptional(),
        selected: z.string(),
        among: z.string().exactOptional(),
      })
      .exactOptional(),
  }),
  JoinBinding.extend({ kind: z.literal('join') }),
  z.object({ kind: z.literal('request'), number: z.int(), json: z.string() }),
  z.object({ kind: z.literal('key-changes'), changes: z.array(KeyChange) }),
  z.object({ kind: z.literal('terms'), terms: SavedTerms }),
  z.object({ kind: z.literal('incidents'), incidents: z.array(Incident) }),
  UseEntry.extend({ kind: z.literal('use') }),
  z.object({ kind: z.literal('batch'), task, key: z.string(), members: z.string() }),
  z.object({ kind: z.literal('activate'), task, time: unsigned, members: z.string() }),
  /** `height` is the release's height. It is absent if the task was charged without a release. */
  z.object({ kind: z.literal('commit'), task, used: unsigned, height: unsigned.exactOptional() }),
  z.object({ kind: z.literal('release'), task }),
  z.object({
    kind: z.literal('replenish'),
    usage,
    count: unsigned,
    seen: unsigned.exactOptional(),
    isSkipped: z.literal(true).exactOptional(),
  }),
  PayoutAccountEntry.extend({ kind: z.literal('payout-account'), accounts }),
  AccrualsEntry.extend({ kind: z.literal('accruals') }),
  LeavesEntry.extend({ kind: z.literal('dividends') }),
  /** From here on, only attachments have this subject's wallets. */
  z.object({ kind: z.literal('wallet-owner'), accounts, subject: unsigned }),
  WalletsEntry.extend({ kind: z.literal('wallets') }),
  HoldEnd.extend({ kind: z.literal('hold-end') }),
]);
export const Entry = z.preprocess(upgradeEntry, CurrentEntry);
export type Entry = z.infer<typeof Entry>;
export type EntryOf<K extends Entry['kind']> = Extract<Entry, { kind: K }>;

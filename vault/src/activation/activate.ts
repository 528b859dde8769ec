/**
 * Activates an audience, which is the list of subjects that a task selected in this Vault (rule
 * T1). The Vault's operator sends the members who currently consent to marketing to a webhook, in
 * batches, once each. Activations go into the journal and the subject's access log. The masters and
 * the submitter learn nothing about them.
 */
import { randomUUID } from 'node:crypto';
import { CodedError, type Logger } from '@scs/runtime';
import { packSubjectIds } from '../journal/subject-ids.ts';
import type { Refusal } from '../refusal.ts';
import { appendAccessLog } from '../store/subjects/access-log.ts';
import {
  dropAudience,
  dueMembers,
  markActivated,
  markBatch,
  numbersOfBatch,
  unconfirmedBatch,
  readyAudiences,
  type AudienceSummary,
} from '../store/audiences.ts';
import type { Sql } from '../store/database/database.ts';
import { recordOffer } from '../store/offers.ts';
import { appendJournal } from '../store/journaling/table.ts';
import type { VaultStore } from '../store/vault-store.ts';
import type { Webhook } from './webhook.ts';

export interface ActivationContext {
  readonly store: VaultStore;
  readonly webhook: Webhook;
  /** Returns a reason to stop the activation, if there is one. It is called before each batch. */
  readonly refusal?: () => Promise<Refusal | undefined>;
  readonly log: Logger;
  /** Returns Unix time in milliseconds. */
  readonly now: () => number;
}
export type ActivationOutcome = { readonly ok: true; readonly activated: number } | ({ readonly ok: false } & Refusal);

export class ActivationError extends CodedError<
  | 'ActivationNotConfigured'
  | 'ActivationKeyMissing'
  | 'AudienceAmbiguous'
  | 'AudienceUnknown'
  | 'DecisionStale'
  | 'NotFound'
  | 'RequestInvalid'
> {}
export const NO_AUDIENCE =
  'this Vault keeps no audience of that task: not released, found invalid, expired, or none asked for. "vault audiences" lists those that it keeps';

/** A revocation takes effect from the next batch. */
const BATCH_SIZE = 200;
export const MAX_MESSAGE = 500;

export const listReadyAudiences = ({
  store,
  now,
}: Pick<ActivationContext, 'store' | 'now'>): Promise<readonly AudienceSummary[]> =>
  store.database.read((sql) => readyAudiences(sql, now()));

/** Removes an audience's offer, by recording the task without one. Returns false if it had none. */
export const withdrawOfferOf = async (sql: Sql, task: string): Promise<boolean> => {
  const hadOffer = await recordOffer(sql, { task });
  if (hadOffer) await appendJournal(sql, 'offer', { task });
  return hadOffer;
};

/**
 * Drops the audience of a task whose result is invalid (H3). A running activation stops before its
 * next batch.
 */
export const withdrawAudience = (store: VaultStore, task: string): Promise<void> =>
  store.write('activate', async (sql) => {
    await withdrawOfferOf(sql, task);
    await dropAudience(sql, task);
  });

/**
 * Stores the next batch's members before anything is sent, so that a retry sends the same batch.
 * Returns false if nobody is left.
 */
const makeBatch = async (task: string, { store, now }: ActivationContext): Promise<boolean> => {
  // Searching all consents is slow, so it runs outside the write transaction. The transaction then
  // repeats the search only within the span of the subject IDs that were found.
  const candidates = await store.database.read((sql) => dueMembers(sql, task, BATCH_SIZE), 'audience');
  if (candidates.length === 0) return false;
  await store.write('activate', async (sql) => {
    const numbers = await dueMembers(sql, task, BATCH_SIZE, candidates);
    if (numbers.length === 0) return;
    const key = randomUUID();
    await markBatch(sql, task, key, numbers);
    for (const number of numbers)
      await appendAccessLog(sql, { time: now(), what: 'activated', task, account: BigInt(number), by: 'operator' });
    await appendJournal(sql, 'batch', { task, key, members: packSubjectIds(numbers) });
  });
  return true;
};
const markBatchDelivered = (task: string, key: string, { store, now }: ActivationContext): Promise<void> =>
  store.write('activate', async (sql) => {
    const time = BigInt(now());
    const numbers = await numbersOfBatch(sql, task, key);
    // All members were erased in the meantime.
    if (numbers.length === 0) return;
    await markActivated(sql, task, time, numbers);
    await appendJournal(sql, 'activate', { task, time, members: packSubjectIds(numbers) });
  });

/**
 * Sends all remaining members, and can be rerun after a failure. Throws WebhookError and
 * StoreError.
 *
 * Nobody is activated twice, provided that the webhook accepts each key once. An unconfirmed batch
 * is resent under the same key, with the current message and without the members who have since
 * revoked (C2). Those members may or may not have been reached, and are never sent again.
 */
export const activate = async (
  task: string,
  message: string,
  context: ActivationContext,
): Promise<ActivationOutcome> => {
  const { store, webhook, log } = context;
  let activated = 0;
  for (;;) {
    const ready = await listReadyAudiences(context);
    if (!ready.some((audience) => audience.task === task))
      return { ok: false, code: 'AudienceUnknown', message: NO_AUDIENCE };
    const refused = await context.refusal?.();
    if (refused) return { ok: false, ...refused };
    const batch = await store.database.read((sql) => unconfirmedBatch(sql, task));
    if (!batch) {
      if (await makeBatch(task, context)) continue;
      return { ok: true, activated };
    }
    await webhook.send({ ...batch, vault: store.vault, task, message });
    await markBatchDelivered(task, batch.key, context);
    activated += batch.subjects.length;
    log.info({ task }, 'a batch of an audience was activated');
  }
};

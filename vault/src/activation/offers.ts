/** Shows an offer to a kept audience on the subjects' page (rule T1). No name leaves the Vault. */
import { isDeepStrictEqual } from 'node:util';
import { DAY_MS } from '@scs/protocol/core';
import { Offer, type ListedAudience, type NewOffer } from '@scs/protocol/rules';
import { readyAudiences } from '../store/audiences.ts';
import type { Sql } from '../store/database/database.ts';
import { appendJournal } from '../store/journaling/table.ts';
import { currentOffers, recordOffer } from '../store/offers.ts';
import { ActivationError, NO_AUDIENCE, withdrawOfferOf, type ActivationContext } from './activate.ts';

type OfferContext = Pick<ActivationContext, 'store' | 'now'>;

const dayOf = (time: number): string => new Date(time).toISOString().slice(0, 10);

/** Returns the offer's last moment. Throws ActivationError. */
const expiryOf = (until: string | undefined, audienceEnd: number, now: number): number => {
  const latest = audienceEnd - 1;
  if (until === undefined) return latest;
  if (until < dayOf(now) || until > dayOf(latest))
    throw new ActivationError(
      'RequestInvalid',
      `the offer's last day must be from ${dayOf(now)} to ${dayOf(latest)}, when its audience expires. A longer offer needs an audience with more --days`,
    );
  return Math.min(Date.parse(until) + DAY_MS - 1, latest);
};

/** The offer that an owner's page showed, or null if it showed none. A command replaces whatever there is. */
export type SeenOffer = Offer | null | undefined;

const assertUnchanged = async (sql: Sql, task: string, seen: SeenOffer, now: number): Promise<void> => {
  if (seen === undefined) return;
  const current = (await currentOffers(sql, now)).find((offer) => offer.task === task);
  if (isDeepStrictEqual(seen, current ? Offer.parse(current) : null)) return;
  const change = current ? `The audience now has the offer "${current.text}"` : 'The offer has ended';
  throw new ActivationError('DecisionStale', `you had not seen this change. ${change}`);
};

/** Replaces the audience's earlier offer. Throws ActivationError, JournalError and StoreError. */
export const showOffer = (
  task: string,
  { text, code, until }: NewOffer,
  { store, now }: OfferContext,
  seen?: SeenOffer,
): Promise<Offer> =>
  store.write('activate', async (sql) => {
    const audience = (await readyAudiences(sql, now())).find((ready) => ready.task === task);
    if (!audience) throw new ActivationError('AudienceUnknown', NO_AUDIENCE);
    await assertUnchanged(sql, task, seen, now());
    const offer = { text, code, expires: new Date(expiryOf(until, Number(audience.expires), now())).toISOString() };
    await recordOffer(sql, { task, offer });
    await appendJournal(sql, 'offer', { task, offer });
    return offer;
  });

/** Throws as `showOffer` does. */
export const withdrawOffer = async (task: string, { store, now }: OfferContext, seen?: SeenOffer): Promise<void> => {
  const hadOffer = await store.write('activate', async (sql) => {
    await assertUnchanged(sql, task, seen, now());
    return withdrawOfferOf(sql, task);
  });
  if (!hadOffer)
    throw new ActivationError(
      'NotFound',
      'this Vault shows no offer for that task: "vault audiences" lists the offers',
    );
};

export const audiencesWithOffers = ({ store, now }: OfferContext): Promise<readonly ListedAudience[]> =>
  store.database.read(async (sql) => {
    const offers = new Map((await currentOffers(sql, now())).map((offer) => [offer.task, Offer.parse(offer)]));
    return (await readyAudiences(sql, now())).map((audience) => ({
      ...audience,
      expires: new Date(Number(audience.expires)).toISOString(),
      offer: offers.get(audience.task),
    }));
  });

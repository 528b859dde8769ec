/**
 * An offer is a text with one shared code, which the members of an audience find on their page
 * (rules T1, C4). It ends with its audience at the latest. Nothing records who has seen it.
 */
import * as z from 'zod';
import { Offer } from '@scs/protocol/rules';
import { IS_SELECTED_SQL, READY_AUDIENCES } from './audiences.ts';
import type { Sql } from './database/database.ts';
import { hasConsented } from './subjects/consents.ts';
import { subjectId } from './subjects/subjects.ts';

/** An entry without an offer withdraws the audience's. */
export const OfferEntry = z.object({ task: z.string(), offer: Offer.exactOptional() });
export type OfferEntry = z.infer<typeof OfferEntry>;

/** Returns whether the audience had an offer before. */
export const recordOffer = async (sql: Sql, { task, offer }: OfferEntry): Promise<boolean> => {
  const replaced = await sql.deleteRows('offers WHERE task = $task', { task });
  if (offer) await sql.append('offers', [[task, offer.text, offer.code, BigInt(Date.parse(offer.expires))]]);
  return replaced > 0n;
};

export interface CurrentOffer extends Offer {
  readonly task: string;
  readonly submitter: string;
}

/** Returns the offers that have not expired, the soonest to expire first. */
export const currentOffers = async (sql: Sql, now: number): Promise<readonly CurrentOffer[]> => {
  const rows = await sql.rows(
    `SELECT o.*, a.submitter FROM offers o JOIN (${READY_AUDIENCES}) a USING (task)
       WHERE o.expires >= $now::BIGINT ORDER BY o.expires, task`,
    { now },
  );
  return rows.map(({ task, submitter, text, code, expires }) => ({
    task: String(task),
    submitter: String(submitter),
    text: String(text),
    code: String(code),
    expires: new Date(Number(expires)).toISOString(),
  }));
};

/** Returns the offers of the subject's audiences, provided that they consent to marketing now. */
export const offersFor = async (sql: Sql, subject: string, now: number): Promise<readonly CurrentOffer[]> => {
  const offers = await currentOffers(sql, now);
  if (offers.length === 0) return [];
  const id = await subjectId(sql, subject);
  if (id === undefined || !(await hasConsented(sql, id, 'marketing'))) return [];
  const tasks = await sql.texts(`SELECT task FROM audience_members WHERE id = ${id} AND ${IS_SELECTED_SQL}`);
  return offers.filter(({ task }) => tasks.includes(task));
};

/** The times of a person's uploads outlast her erasure, and her limits count them (rule K4). */
import * as z from 'zod';
import type { Sql } from '../database/database.ts';

export const WEEK_MS = 7 * 86_400_000;

export const Uploads = z.array(z.object({ time: z.bigint(), rewarded: z.boolean() }));
type Uploads = z.infer<typeof Uploads>;

/** A claim that awaits its score counts as rewarded. So does a removed receipt that had one. */
export const IS_REWARDED =
  '(coalesce(score > 0, false) OR (verdict IS NULL AND account IS NOT NULL AND claimed IS NOT NULL))';
const PRESENT = `SELECT time, ${IS_REWARDED} AS rewarded FROM parse_tasks WHERE subject = $subject::BIGINT AND by_person`;
/** Selects the uploads that count towards the limits of `$subject`. */
export const UPLOADS = `(${PRESENT} UNION ALL SELECT time, rewarded FROM erased_uploads WHERE subject = $subject::BIGINT)`;

export const lastUploadsOf = async (sql: Sql, subject: bigint): Promise<Uploads> =>
  Uploads.parse(await sql.rows(`${PRESENT} QUALIFY time > max(time) OVER () - ${WEEK_MS}`, { subject }));

export const recordErasedUploads = (sql: Sql, subject: bigint, uploads: Uploads): Promise<void> =>
  sql.append(
    'erased_uploads',
    uploads.map(({ time, rewarded }) => [subject, time, rewarded]),
  );

/** The week is counted back from an upload, which may be claimed a day later. */
export const pruneErasedUploads = (sql: Sql, now: number): Promise<void> =>
  sql.run('DELETE FROM erased_uploads WHERE time < $before::BIGINT', { before: now - WEEK_MS - 86_400_000 });

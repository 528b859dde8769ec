/**
 * Hides how long a segment with kept features takes to write (rule B4; docs/design/side-channels.md, "Timing padding").
 * A submitter's program chose who has values and how they compress, and the submitter sees when the Vault answers. So
 * the Vault first writes the same records with made-up values, and that sets the time.
 */
import { quoteIdentifier } from '@scs/protocol/core';
import { keptColumn } from '@scs/protocol/plan';
import type { Clock } from '@scs/runtime';
import { keptValuesSql, type KeptColumn } from './read-set.ts';

/** Its time must be monotonic. */
export type HoldClock = Pick<Clock, 'now' | 'sleep'>;
/** The real values get this many times as long as the made-up ones took. */
const MARGIN = 2;

/**
 * Builds a query of the same records, in which every subject has values that don't compress. It
 * reads no kept value.
 */
export const withMadeUpValuesSql = (rows: string, kept: readonly KeptColumn[]): string => {
  const names = kept.map(({ name }) => quoteIdentifier(keptColumn(name)));
  // An MD5 digest has 16 bytes, which make four int32 values.
  const digests = Math.ceil((Math.max(...kept.map(({ place }) => place)) + 1) / 4);
  const madeUp = `SELECT subject AS id, true AS took_part, repeat(unhex(md5(subject::VARCHAR)), ${digests}) AS numbers
    FROM (SELECT DISTINCT subject FROM (${rows}))`;
  return `SELECT r.* EXCLUDE (${names.join(', ')}), k.* EXCLUDE (id)
    FROM (${rows}) r LEFT JOIN (${keptValuesSql(kept, `(${madeUp})`)}) k ON k.id = r.subject`;
};

/** Runs `work`, and returns when its time is over. An overrun waits for the next doubling. */
export const held = async <T>(clock: HoldClock, madeUpMs: number, work: () => Promise<T>): Promise<T> => {
  const began = clock.now();
  const allowedMs = MARGIN * Math.max(1, madeUpMs);
  const result = await work();
  const busyMs = clock.now() - began;
  await clock.sleep(allowedMs * 2 ** Math.max(0, Math.ceil(Math.log2(busyMs / allowedMs))) - busyMs);
  return result;
};

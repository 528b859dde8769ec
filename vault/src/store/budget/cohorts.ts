/**
 * Whom reservations charge (rules B2, B5). The reservations of a usage and domain charge nearly the
 * same people, so they share a cohort, and only the changes of its members are stored. A
 * reservation is a step of its cohort. It charges the members at that step, less those that it
 * drops later.
 */
import type { SubjectSet } from '@scs/protocol/task';
import type { AppendBuffer } from '../database/append-buffer.ts';
import type { Sql } from '../database/database.ts';
import { decodeReadSet } from '../snapshots/read-set.ts';
import { readWords, SubjectBits, wordCount, wordOf, wordsOfIds } from '../subjects/subject-bits.ts';
import type { Reservation } from './reservations.ts';

export interface CohortStep {
  /** Both are numbers from the sequence that also numbers reservations. */
  readonly cohort: bigint;
  readonly step: bigint;
  readonly usage: string;
  /** Null for a reservation of release 3 or earlier, which is a cohort of its own. */
  readonly domain: string | null;
}
/** Ascending subject IDs. */
export interface MemberChange {
  readonly joined: Uint32Array;
  readonly gone: Uint32Array;
}
const NO_CHANGE: MemberChange = { joined: new Uint32Array(), gone: new Uint32Array() };

/**
 * Names the cohort of a reservation: its tables, and whether it is a join. Joins charge fewer
 * people than other tasks, so the changes of a shared cohort would be large.
 */
export const cohortDomainOf = ({ domain, join }: Pick<Reservation, 'domain' | 'join'>): string =>
  decodeReadSet(domain).tables.join('+') + (join ? ' matched' : '');

export const addStep = (out: AppendBuffer, at: CohortStep, change: MemberChange = NO_CHANGE): void => {
  out.add('cohort_steps', [at.cohort, at.step, at.usage, at.domain]);
  const joined = wordsOfIds(change.joined);
  const gone = wordsOfIds(change.gone);
  for (const word of new Set([...joined.keys(), ...gone.keys()]))
    out.add('cohort_changes', [at.cohort, at.step, ...[word, joined.get(word) ?? 0, gone.get(word) ?? 0].map(BigInt)]);
};
/** Refunds subjects of a reservation from its attempt on (C2). */
export const addDropped = (
  out: AppendBuffer,
  { id, attempt }: Pick<Reservation, 'id' | 'attempt'>,
  dropped: Uint32Array,
): void => {
  for (const [word, bits] of wordsOfIds(dropped))
    out.add('dropped_subjects', [id, attempt, BigInt(word), BigInt(bits)]);
};

export interface NextChange extends MemberChange {
  readonly members: SubjectSet;
  /** False if further changes are needed to reach the wanted members. */
  readonly isLast: boolean;
}
/**
 * Returns the change that leads towards the `wanted` members and touches at most `mostWords` words,
 * or undefined if the sets are equal.
 */
export const nextChange = (members: SubjectSet, wanted: SubjectSet, mostWords: number): NextChange | undefined => {
  if (Buffer.compare(members.bytes, wanted.bytes) === 0) return undefined;
  const joined = new Array<number>();
  const gone = new Array<number>();
  const words = Math.max(wordCount(members), wordCount(wanted));
  let word = 0;
  let changed = 0;
  for (; word < words; word++) {
    const target = wordOf(wanted, word);
    let differing = wordOf(members, word) ^ target;
    if (differing !== 0 && changed++ === mostWords) break;
    // Visit each differing bit: `x & -x` is the lowest set bit, and `x & (x - 1)` clears it.
    for (; differing !== 0; differing &= differing - 1) {
      const bit = differing & -differing;
      ((target & bit) === 0 ? gone : joined).push(32 * word + 31 - Math.clz32(bit));
    }
  }
  const isLast = word === words;
  return {
    joined: Uint32Array.from(joined),
    gone: Uint32Array.from(gone),
    members: isLast ? wanted : new SubjectBits(members).add(joined).remove(gone).toSet(),
    isLast,
  };
};

/** Returns the last step of each cohort that reservations still join. */
export const latestSteps = async (sql: Sql): Promise<readonly CohortStep[]> =>
  (
    await sql.rows(
      'SELECT cohort, max(step) AS step, usage, domain FROM cohort_steps WHERE domain NOT NULL GROUP BY ALL',
    )
  ).map((row) => ({
    cohort: row['cohort'] as bigint,
    step: row['step'] as bigint,
    usage: String(row['usage']),
    domain: String(row['domain']),
  }));

/** Returns the members at a step, less those that a reservation has dropped up to `attempt`. */
export const membersAt = async (sql: Sql, step: bigint, attempt = 0n): Promise<SubjectSet> => {
  const words = `SELECT word, bit_xor(bits) AS bits FROM (
      SELECT word, joined | gone AS bits FROM cohort_changes
        WHERE cohort = (SELECT cohort FROM cohort_steps WHERE step = ${step}) AND step <= ${step}
      UNION ALL SELECT word, bits FROM dropped_subjects WHERE reservation = ${step} AND attempt <= ${attempt})
    GROUP BY word`;
  return (await readWords(sql, words)).toSet();
};

/**
 * A table expression of the `reservation`s that charge or once charged the subject `$id`. A word
 * holds 32 subjects, so `id >> 5` is the word and `id & 31` the bit. Each change toggles
 * membership, so an odd number of changes means a member.
 */
export const CHARGING_RESERVATIONS = `(SELECT step AS reservation FROM (
      SELECT s.step, count(c.step) OVER (PARTITION BY s.cohort ORDER BY s.step) AS changes FROM cohort_steps s LEFT JOIN (
        SELECT step FROM cohort_changes WHERE word = $id::BIGINT >> 5 AND ((joined | gone) >> ($id::BIGINT & 31)) & 1 = 1) c USING (step))
    WHERE changes % 2 = 1
  EXCEPT SELECT reservation FROM dropped_subjects WHERE word = $id::BIGINT >> 5 AND (bits >> ($id::BIGINT & 31)) & 1 = 1)`;

/**
 * Builds a query of each subject's `id` and the `total` of the reservations that charge it.
 * `amounts` has the columns `reservation` and `amount`. The work grows with the cohorts' changes,
 * and not with the number of reservations times their subjects.
 */
export const totalsBySubjectSql = (amounts: string): string =>
  `WITH amounts AS MATERIALIZED (${amounts})
   SELECT 32 * word + place AS id, sum((2 * ((joined >> place) & 1) - 1) * amount) AS total FROM (
       SELECT c.word, c.joined | c.gone AS bits, c.joined, later.amount FROM cohort_changes c JOIN (
         SELECT s.step, sum(a.amount) OVER (PARTITION BY s.cohort ORDER BY s.step DESC) AS amount
           FROM cohort_steps s LEFT JOIN amounts a ON a.reservation = s.step) later ON later.step = c.step AND later.amount NOT NULL
       UNION ALL SELECT word, bits, 0, amount FROM dropped_subjects JOIN amounts USING (reservation)
     ), range(32) places(place) WHERE (bits >> place) & 1 = 1 GROUP BY 1`;

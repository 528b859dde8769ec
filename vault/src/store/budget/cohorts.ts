/**
 * Whom reservations charge (rules B2, B5). The reservations of a usage and domain charge nearly the
 * same people, so they share a cohort, and only the changes of its members are stored. A
 * reservation is a step of its cohort. It charges the members at that step, less those that it
 * drops later.
 *
 * Sets of subjects are bitmaps in words of 32 bits: the ID `id` is bit `id & 31` of word `id >> 5`.
 * A row of `cohort_changes` holds one word's bits of those who `joined` or are `gone` at a step.
 * Each change toggles membership, so the XOR of the changes up to a step gives its members.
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
  for (const word of new Set([...joined.keys(), ...gone.keys()])) {
    const joinedBits = BigInt(joined.get(word) ?? 0);
    const goneBits = BigInt(gone.get(word) ?? 0);
    out.add('cohort_changes', [at.cohort, at.step, BigInt(word), joinedBits, goneBits]);
  }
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
  let changedWords = 0;
  for (; word < words; word++) {
    const target = wordOf(wanted, word);
    let differing = wordOf(members, word) ^ target;
    if (differing === 0) continue;
    if (changedWords === mostWords) break;
    changedWords++;
    // Visit each differing bit: `x & -x` is the lowest set bit, and `x & (x - 1)` clears it.
    for (; differing !== 0; differing &= differing - 1) {
      const bit = differing & -differing;
      const bitIndex = 31 - Math.clz32(bit);
      const id = 32 * word + bitIndex;
      if ((target & bit) === 0) gone.push(id);
      else joined.push(id);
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
export const latestSteps = async (sql: Sql): Promise<readonly CohortStep[]> => {
  const rows = await sql.rows(
    'SELECT cohort, max(step) AS step, usage, domain FROM cohort_steps WHERE domain NOT NULL GROUP BY ALL',
  );
  return rows.map((row) => ({
    cohort: row['cohort'] as bigint,
    step: row['step'] as bigint,
    usage: String(row['usage']),
    domain: String(row['domain']),
  }));
};

/** Returns the members at a step, less those that a reservation has dropped up to `attempt`. */
export const membersAt = async (sql: Sql, step: bigint, attempt = 0n): Promise<SubjectSet> => {
  const words = `SELECT word, bit_xor(bits) AS bits FROM (
      SELECT word, joined | gone AS bits FROM cohort_changes
        WHERE cohort = (SELECT cohort FROM cohort_steps WHERE step = ${step}) AND step <= ${step}
      UNION ALL SELECT word, bits FROM dropped_subjects WHERE reservation = ${step} AND attempt <= ${attempt})
    GROUP BY word`;
  return (await readWords(sql, words)).toSet();
};

/** The steps at which the subject `$id` joined or left a cohort. */
const STEPS_THAT_TOGGLE = `SELECT step FROM cohort_changes WHERE word = $id::BIGINT >> 5 AND ((joined | gone) >> ($id::BIGINT & 31)) & 1 = 1`;

/** Every step, with the number of that subject's `changes` in its cohort so far. */
const CHANGES_UP_TO_STEP = `SELECT s.step, count(c.step) OVER (PARTITION BY s.cohort ORDER BY s.step) AS changes FROM cohort_steps s LEFT JOIN (
        ${STEPS_THAT_TOGGLE}) c USING (step)`;

/** The reservations that have refunded that subject. */
const DROPPING_RESERVATIONS = `SELECT reservation FROM dropped_subjects WHERE word = $id::BIGINT >> 5 AND (bits >> ($id::BIGINT & 31)) & 1 = 1`;

/**
 * A table expression of the `reservation`s that charge or once charged the subject `$id`. An odd
 * number of changes means a member.
 */
export const CHARGING_RESERVATIONS = `(SELECT step AS reservation FROM (
      ${CHANGES_UP_TO_STEP})
    WHERE changes % 2 = 1
  EXCEPT ${DROPPING_RESERVATIONS})`;

/** Gives 1 if the subject at bit `place` joined, and -1 if it left or was dropped. */
const SIGN = `(2 * ((joined >> place) & 1) - 1)`;

/** Every step, with the sum of the `amounts` of its cohort from that step on. */
const AMOUNTS_FROM_STEP_ON = `SELECT s.step, sum(a.amount) OVER (PARTITION BY s.cohort ORDER BY s.step DESC) AS amount
           FROM cohort_steps s LEFT JOIN amounts a ON a.reservation = s.step`;

/**
 * Builds a query of each subject's `id` and the `total` of the reservations that charge it.
 * `amounts` has the columns `reservation` and `amount`. The work grows with the cohorts' changes,
 * and not with the number of reservations times their subjects.
 *
 * Joining adds the amounts from that step on, and leaving takes them off again. With the amounts
 * 5, 7 and 2, a subject who joins at the first step and leaves at the third has 14 - 2 = 12.
 */
export const totalsBySubjectSql = (amounts: string): string =>
  `WITH amounts AS MATERIALIZED (${amounts})
   SELECT 32 * word + place AS id, sum(${SIGN} * amount) AS total FROM (
       SELECT c.word, c.joined | c.gone AS bits, c.joined, later.amount FROM cohort_changes c JOIN (
         ${AMOUNTS_FROM_STEP_ON}) later ON later.step = c.step AND later.amount NOT NULL
       UNION ALL SELECT word, bits, 0, amount FROM dropped_subjects JOIN amounts USING (reservation)
     ), range(32) places(place) WHERE (bits >> place) & 1 = 1 GROUP BY 1`;

/**
 * The set of subjects who consent to a usage (rule C4). It follows the journal, which has every
 * change of a consent (B8), so no write has to remember to update it.
 */
import * as z from 'zod';
import { decodeCanonical, quoteLiteral } from '@scs/protocol/core';
import type { SubjectSet } from '@scs/protocol/task';
import { type Row, type Sql } from '../database/database.ts';
import type { JournalKind } from '../../journal/chain.ts';
import { consentRowsOf, JournaledConsents } from '../../journal/packed-consents.ts';
import { upgradeEntry } from '../journaling/legacy/upgrade-entry.ts';
import { accountsListedIn } from '../journaling/listed-rows.ts';
import { journalHead, journalWhere } from '../journaling/table.ts';
import { consentingInPartsSql, consentingSql, missedSql } from './consents.ts';
import { uncoveredSql } from './uncovered.ts';
import { readWords, SubjectBits, wordsSql } from './subject-bits.ts';
import { lastAccount } from './accounts.ts';
import { twinPairsSql, TwinsEntry } from './twins.ts';

export interface ConsentRoll {
  /** The last journal entry that the set reflects. */
  readonly sequence: bigint;
  readonly subjects: SubjectSet;
  /** A legal basis is stated for the usage, so a decision on another usage may change the set. */
  readonly hasBasis?: boolean;
  /** Some accounts are twins, so one's decision may change another's standing. */
  readonly hasTwins?: boolean;
  /** If any consent has an end: the time for which the set holds, and that of the next end. */
  readonly ends?: { readonly clock: number; readonly next: number } | undefined;
}

/** Entries of these kinds change no consent. Any kind that is not known here reloads the roll. */
const UNRELATED: readonly JournalKind[] = [
  'records',
  'same-records',
  'aliases',
  'undo',
  'due-reads',
  'refused-delivery',
  'subject-key',
  'document',
  'attachment',
  'verdicts',
  'cohort',
  'reserve',
  'open',
  'refresh',
  'output',
  'join',
  'request',
  'key-changes',
  'terms',
  'use',
  'incidents',
  'commit',
  'release',
  'replenish',
  'batch',
  'activate',
  'offer',
  'wallet-owner',
  'wallets',
  'hold-end',
  'accruals',
  'dividends',
];
const MAX_DECISIONS_IN_WRITER = 256;
/** Beyond these numbers of entries, it is cheaper to read all consents again. */
const MAX_DECISIONS = 20_000;
const MAX_IMPORTED_ENTRIES = 16;
/** Entries of these kinds list the accounts that they change. */
const LISTING: readonly JournalKind[] = ['consents', 'twins'];
/** This many accounts are read at a time, which bounds the memory. */
const ACCOUNTS_PER_READ = 4_194_304;

/** A `consent` or an `erase` entry. An erasure names no usage, and revokes all of them. */
const Decision = z.object({ account: z.bigint(), usage: z.string().optional(), granted: z.boolean().default(false) });
const contentOf = (row: Row): unknown => decodeCanonical(Uint8Array.from(row['entry'] as Uint8Array));
const isDecision = (row: Row): boolean => row['kind'] === 'consent' || row['kind'] === 'erase';

/** Reads the entries that may change the roll: up to `most`, and one more if there are more. */
const changesAfter = (sql: Sql, { sequence }: ConsentRoll, most: number): Promise<readonly Row[]> =>
  sql.rows(
    `SELECT kind, CASE WHEN kind IN ('consent', 'erase') THEN entry END AS entry FROM journal
       WHERE sequence > ${sequence} AND kind NOT IN (${UNRELATED.map(quoteLiteral).join(', ')}) ORDER BY sequence LIMIT ${most + 1}`,
  );
const IS_LISTED = "id IN (SELECT unnest(string_split($ids, ','))::BIGINT)";
/** Returns those of the accounts that have twins, and these twins. */
const twinsAmong = (sql: Sql, accounts: readonly bigint[]): Promise<Uint32Array> =>
  sql.numbers(`SELECT DISTINCT unnest([id, twin])::UINTEGER FROM ${twinPairsSql(IS_LISTED)}`, { ids: accounts.join() });

/**
 * Applies own decisions, and judges the `imported` accounts again, since an imported consent may be older
 * than a stored one. A person's own decision on the usage settles her standing whatever else is known
 * (`standing.test.ts`), which spares the writer a query.
 */
const withChanges = async (
  sql: Sql,
  usage: string,
  roll: ConsentRoll,
  decisions: readonly Row[],
  imported: readonly bigint[] = [],
): Promise<SubjectSet> => {
  const bits = new SubjectBits(roll.subjects);
  const doubtful = [...imported];
  const changed = [...imported];
  for (const row of decisions) {
    const decision = Decision.parse(contentOf(row));
    changed.push(decision.account);
    if ((decision.usage ?? usage) === usage) bits[decision.granted ? 'add' : 'remove']([Number(decision.account)]);
    else if (roll.hasBasis) doubtful.push(decision.account);
  }
  if (roll.hasTwins && changed.length > 0) for (const id of await twinsAmong(sql, changed)) doubtful.push(BigInt(id));
  if (doubtful.length === 0) return bits.toSet();
  // A scan skips the row groups that have none of a few listed IDs. A long list is slow to parse.
  const isFew = doubtful.length <= MAX_DECISIONS_IN_WRITER;
  const ids = doubtful.join();
  const which = isFew ? `id IN (${ids})` : IS_LISTED;
  bits.remove(doubtful.map(Number));
  await readWords(sql, wordsSql(consentingSql(which)), { usage, ids, clock: BigInt(roll.ends?.clock ?? 0) }, bits);
  return bits.toSet();
};

/**
 * Applies a few decisions of single subjects, which is quick enough for the writer. Returns
 * undefined if there is more to do.
 */
export const followDecisions = async (sql: Sql, usage: string, roll: ConsentRoll): Promise<SubjectSet | undefined> => {
  const rows = await changesAfter(sql, roll, MAX_DECISIONS_IN_WRITER);
  if (rows.length > MAX_DECISIONS_IN_WRITER || !rows.every(isDecision)) return undefined;
  return rows.length === 0 ? roll.subjects : withChanges(sql, usage, roll, rows);
};

const accountsIn = (entry: Uint8Array): readonly bigint[] => {
  const content = upgradeEntry(decodeCanonical(entry));
  const twins = TwinsEntry.safeParse(content).data;
  if (twins) return accountsListedIn(twins.rows);
  const consents = JournaledConsents.parse(content);
  return consents.ends === undefined ? consentRowsOf(consents).map(([id]) => id) : accountsListedIn(consents.ends);
};

/** Applies the journal's decisions and small imports, and the ends after `since`. Undefined if all must be read again. */
const followChanges = async (
  sql: Sql,
  usage: string,
  roll: ConsentRoll,
  since: number | undefined,
): Promise<SubjectSet | undefined> => {
  const rows = await changesAfter(sql, roll, MAX_DECISIONS);
  const others = rows.filter((row) => !isDecision(row));
  if (rows.length > MAX_DECISIONS || others.length > MAX_IMPORTED_ENTRIES) return undefined;
  if (others.some(({ kind }) => !LISTING.includes(kind as JournalKind))) return undefined;
  const passed = `consent_ends WHERE ends > ${since ?? 0} AND ends <= ${roll.ends?.clock ?? 0}`;
  const ended = await sql.numbers(`SELECT id::UINTEGER FROM ${passed} LIMIT ${MAX_DECISIONS + 1}`);
  if (ended.length > MAX_DECISIONS) return undefined;
  const imported = await journalWhere(
    sql,
    `sequence > ${roll.sequence} AND kind IN (${LISTING.map(quoteLiteral).join()})`,
  );
  const changed = [...imported.flatMap(({ entry }) => accountsIn(entry)), ...Array.from(ended, BigInt)];
  return withChanges(sql, usage, roll, rows.filter(isDecision), changed);
};
const readAll = async (sql: Sql, usage: string, clock: bigint): Promise<SubjectSet> => {
  const [permitted, excepted] = [new SubjectBits(), new SubjectBits()];
  const last = Number(await lastAccount(sql));
  for (let from = 0; from <= last; from += ACCOUNTS_PER_READ) {
    const which = `id >= ${from} AND id < ${from + ACCOUNTS_PER_READ}`;
    const parts = consentingInPartsSql(which);
    await readWords(sql, wordsSql(parts.permitted), { usage }, permitted);
    await readWords(sql, wordsSql(parts.excepted), { usage, clock }, excepted);
    if (await sql.hasRows(uncoveredSql(which)))
      await readWords(sql, wordsSql(missedSql(which)), { usage, clock }, excepted);
  }
  return permitted.toSet().without(excepted.toSet());
};

/** Brings a roll up to date, or reads it for the first time. This may take long. A clock that is set back revives no consent. */
export const readRoll = async (
  sql: Sql,
  usage: string,
  known: ConsentRoll | undefined,
  now = Date.now(),
): Promise<ConsentRoll> => {
  const { sequence } = await journalHead(sql);
  const clock = Math.max(now, known?.ends?.clock ?? 0);
  const [row = {}] = await sql.rows(
    `SELECT EXISTS (FROM (SELECT usage FROM bases UNION ALL SELECT usage FROM grounds) WHERE usage = $usage) AS has_basis,
         EXISTS (FROM twins) AS has_twins, count(*) > 0 AS has_ends, min(ends) FILTER (ends > ${clock}) AS next FROM consent_ends`,
    { usage },
  );
  const terms = {
    hasBasis: row['has_basis'] === true,
    hasTwins: row['has_twins'] === true,
    ends: row['has_ends'] === true ? { clock, next: Number(row['next'] ?? Infinity) } : undefined,
  };
  const followed = known && (await followChanges(sql, usage, { ...known, ...terms }, known.ends?.clock));
  return { sequence, ...terms, subjects: followed ?? (await readAll(sql, usage, BigInt(clock))) };
};

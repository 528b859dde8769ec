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
import { journalHead, journalWhere } from '../journaling/table.ts';
import { consentingInPartsSql, consentingSql } from './consents.ts';
import { readWords, SubjectBits, wordsSql } from './subject-bits.ts';
import { lastAccount } from './accounts.ts';

export interface ConsentRoll {
  /** The last journal entry that the set reflects. */
  readonly sequence: bigint;
  readonly subjects: SubjectSet;
  /** A source's legal basis is stated for the usage, so a decision on another usage may change the set. */
  readonly hasBasis?: boolean;
}

/** Entries of these kinds change no consent. Any kind that is not known here reloads the roll. */
const UNRELATED: readonly JournalKind[] = [
  'records',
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
  for (const row of decisions) {
    const decision = Decision.parse(contentOf(row));
    if ((decision.usage ?? usage) === usage) bits[decision.granted ? 'add' : 'remove']([Number(decision.account)]);
    else if (roll.hasBasis) doubtful.push(decision.account);
  }
  if (doubtful.length === 0) return bits.toSet();
  // A scan skips the row groups that have none of a few listed IDs. A long list is slow to parse.
  const isFew = doubtful.length <= MAX_DECISIONS_IN_WRITER;
  const ids = doubtful.join();
  const which = isFew ? `id IN (${ids})` : "id IN (SELECT unnest(string_split($ids, ','))::BIGINT)";
  bits.remove(doubtful.map(Number));
  await readWords(sql, wordsSql(consentingSql(which)), { usage, ...(!isFew && { ids }) }, bits);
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

/** Applies the journal's decisions and small imports. Undefined if all must be read again. */
const followChanges = async (sql: Sql, usage: string, roll: ConsentRoll): Promise<SubjectSet | undefined> => {
  const rows = await changesAfter(sql, roll, MAX_DECISIONS);
  const others = rows.filter((row) => !isDecision(row));
  if (rows.length > MAX_DECISIONS || others.length > MAX_IMPORTED_ENTRIES) return undefined;
  if (others.some(({ kind }) => kind !== 'consents')) return undefined;
  const imported = await journalWhere(sql, `sequence > ${roll.sequence} AND kind = 'consents'`);
  const importedIds = imported
    .flatMap(({ entry }) => consentRowsOf(JournaledConsents.parse(upgradeEntry(decodeCanonical(entry)))))
    .map(([id]) => id);
  return withChanges(sql, usage, roll, rows.filter(isDecision), importedIds);
};
const readAll = async (sql: Sql, usage: string): Promise<SubjectSet> => {
  const [permitted, excepted] = [new SubjectBits(), new SubjectBits()];
  const last = Number(await lastAccount(sql));
  for (let from = 0; from <= last; from += ACCOUNTS_PER_READ) {
    const parts = consentingInPartsSql(`id >= ${from} AND id < ${from + ACCOUNTS_PER_READ}`);
    await readWords(sql, wordsSql(parts.permitted), { usage }, permitted);
    await readWords(sql, wordsSql(parts.excepted), { usage }, excepted);
  }
  return permitted.toSet().without(excepted.toSet());
};

/** Brings a roll up to date, or reads it for the first time. This may take long. */
export const readRoll = async (sql: Sql, usage: string, known: ConsentRoll | undefined): Promise<ConsentRoll> => {
  const { sequence } = await journalHead(sql);
  const hasBasis = await sql.hasRows(
    '(SELECT usage FROM bases UNION ALL SELECT usage FROM grounds SEMI JOIN copied_bases USING (stated)) WHERE usage = $usage',
    { usage },
  );
  const followed = known ? await followChanges(sql, usage, { ...known, hasBasis }) : undefined;
  return { sequence, hasBasis, subjects: followed ?? (await readAll(sql, usage)) };
};

/**
 * Checks the lines of the Vault's log against its journal (rule B8; docs/design/governance.md, "A Vault's audit log").
 */
import { decodeCanonical } from '@scs/protocol/core';
import type { ListedUse } from '@scs/protocol/rules';
import { EMPTY_JOURNAL_HEAD, nextHead, type JournalEntry } from '../../journal/chain.ts';
import type { Sql } from '../database/database.ts';
import { firstBrokenSequence, journalWhere } from '../journaling/table.ts';
import { lastInheritedSql } from '../succession.ts';
import type { StoredUse } from './use-queries.ts';
import { unpackUse, UseEntry } from './use-table.ts';

type ProofOrProblem = Pick<ListedUse, 'proof' | 'journalProblem'>;

const checkLine = (line: string, entry: JournalEntry | undefined, headBefore: string | undefined): ProofOrProblem => {
  if (!entry || headBefore === undefined) return { journalProblem: 'the journal has no entry for it' };
  if (nextHead(headBefore, entry.nonce, entry.entry) !== entry.head)
    return { journalProblem: `entry ${entry.sequence} of the journal was changed` };
  const parsed = UseEntry.safeParse(decodeCanonical(entry.entry));
  const journaled = parsed.data && unpackUse(parsed.data);
  return journaled?.line === line
    ? { proof: journaled.proof }
    : { journalProblem: `entry ${entry.sequence} of the journal has another line` };
};

/** SQL allows no empty list, so that becomes 0, which no entry has. */
const isAmongSql = (sequences: readonly bigint[]): string => `sequence IN (${sequences.join() || 0})`;

const entriesAt = async (sql: Sql, sequences: readonly bigint[]): Promise<Map<bigint, JournalEntry>> => {
  const entries = await journalWhere(sql, isAmongSql(sequences));
  return new Map(entries.map((entry) => [entry.sequence, entry]));
};

/** Maps each sequence to the hash chain's head after that entry. */
const headsAt = async (sql: Sql, sequences: readonly bigint[]): Promise<Map<bigint, string>> => {
  const rows = await sql.rows(`SELECT sequence, head FROM journal WHERE ${isAmongSql(sequences)}`);
  const heads = new Map(rows.map((row) => [row['sequence'] as bigint, String(row['head'])]));
  heads.set(0n, EMPTY_JOURNAL_HEAD.head);
  return heads;
};

/** Returns the proof of each final line, or the reason why the journal does not bear it out. */
export const proofsOf = async (sql: Sql, uses: readonly StoredUse[]): Promise<ProofOrProblem[]> => {
  const sequences: bigint[] = [];
  for (const { use, stored } of uses) if (use.isFinal && stored?.sequence) sequences.push(stored.sequence);
  const entries = await entriesAt(sql, sequences);
  const heads = await headsAt(
    sql,
    sequences.map((sequence) => sequence - 1n),
  );
  return uses.map(({ use, stored, reservation }) => {
    if (!use.isFinal || !stored) return {};
    // Release 6 and earlier copied the charge from the masters.
    if (reservation && reservation.used > BigInt(use.microRho))
      return { journalProblem: `the Vault has charged ${reservation.used} micro-rho for it` };
    const sequence = stored.sequence ?? 0n;
    return checkLine(stored.line, entries.get(sequence), heads.get(sequence - 1n));
  });
};

/** Reads the field `task` from an entry's JSON. */
const TASK_OF_ENTRY = `regexp_extract(decode(entry), '"task":"([^"]+)"', 1)`;

/** Returns undefined if the journal is one chain, and the log has all its tasks and openings. */
export const wholeLogProblem = async (sql: Sql): Promise<string | undefined> => {
  const broken = await firstBrokenSequence(sql);
  if (broken !== undefined) return `the journal's chain is broken at entry ${broken}`;
  const [missing] = await sql.rows(
    `SELECT task FROM (SELECT ${TASK_OF_ENTRY} AS task FROM journal WHERE kind = 'use' AND sequence > ${lastInheritedSql('entries')})
       ANTI JOIN uses USING (task) LIMIT 1`,
  );
  if (missing) return `the log lacks task ${String(missing['task'])}, which the journal has`;
  const [opened] = await sql.texts(
    `SELECT ${TASK_OF_ENTRY} FROM journal WHERE kind = 'open'
       EXCEPT ALL SELECT task FROM task_events WHERE run NOT NULL LIMIT 1`,
  );
  return opened && `the log lacks an opening of task ${opened}, which the journal has`;
};

/**
 * Replays the journal (rule B8) into a database that is behind it: the ledger, consents, erasures,
 * stored outputs, kept receipts and the imports that were taken back. Imported records are not in
 * the journal, and must be imported again. A replayed reservation finds its snapshot if the
 * database has it, and otherwise gets one when it is needed.
 */
import { decodeCanonical } from '@scs/protocol/core';
import type { Sql } from '../database/database.ts';
import { nextHead, type JournalEntry, type JournalHead } from '../../journal/chain.ts';
import { Entry } from './entry-schema.ts';
import { journalRow } from './table.ts';
import { JournalError } from '../../journal/copy.ts';
import { firstWaiting, waitsAt } from './outbox.ts';
import { declaredTables } from '../personal-data/tables.ts';
import { forgetTwinSearch } from '../subjects/twin-search.ts';
import { restoreEntry, type ReplayedRecords } from './entry-kinds.ts';

export const isJournalLost = (sql: Sql): Promise<boolean> => sql.hasRows("meta WHERE key = 'journal/lost'");

/** Checks that an entry continues the chain at `head`, and parses it. Throws JournalError. */
const verifiedContent = ({ sequence, head: next, nonce, entry }: JournalEntry, head: JournalHead): Entry => {
  if (sequence !== head.sequence + 1n || nextHead(head.head, nonce, entry) !== next)
    throw new JournalError(
      'JournalForked',
      `entry ${sequence} of the journal's copy does not follow what this Vault has at ${head.sequence}`,
    );
  const parsed = Entry.safeParse(decodeCanonical(entry));
  if (!parsed.success)
    throw new JournalError('JournalDamaged', `entry ${sequence} of the journal's copy is none that this program knows`);
  return parsed.data;
};

const createsAccounts = (entry: Entry): boolean => 'accounts' in entry && entry.accounts.hashes !== '';

/** Continues the SQL sequence `numbers` after the highest number that is in use. */
const restartNumbering = async (sql: Sql): Promise<void> => {
  const last = await sql.bigint(
    `SELECT greatest(0, (SELECT max(id) FROM reservations), (SELECT max(step) FROM cohort_steps), (SELECT max(id) FROM snapshots),
       (SELECT max(died) FROM segments))::BIGINT AS last`,
  );
  await sql.run(`CREATE OR REPLACE SEQUENCE numbers START WITH ${last + 1n}`);
};

/**
 * Applies the entries that follow `from`, within one transaction. Returns the head reached. Throws
 * JournalError.
 */
export const replay = async (
  sql: Sql,
  from: JournalHead,
  entries: AsyncIterable<JournalEntry>,
  records: ReplayedRecords,
): Promise<JournalHead> => {
  let head = from;
  // An import commits its entries to an outbox, from which they are chained into the journal later.
  // `waiting` is the position of the next such entry in the outbox, if there is any.
  let waiting = await firstWaiting(sql);
  for await (const next of entries) {
    const { sequence } = next;
    const content = verifiedContent(next, head);
    if (waiting !== undefined && (await waitsAt(sql, waiting, next.entry))) {
      // The database already has the effect of an import's entry that waits in the outbox.
      await sql.append('journal', [journalRow(next, content.kind, waiting)]);
      waiting = await firstWaiting(sql);
    } else {
      if (waiting !== undefined && createsAccounts(content))
        throw new JournalError(
          'JournalForked',
          `entry ${sequence} of the journal's copy has other accounts than this Vault`,
        );
      await restoreEntry(sql, content.kind, content, { sequence, records });
      await sql.append('journal', [journalRow(next, content.kind)]);
    }
    head = { sequence, head: next.head };
  }
  if (head.sequence === from.sequence) return head;
  for (const [table, { restore }] of declaredTables(records.domains))
    if (restore === 'emptied') await sql.deleteRows(table);
  await restartNumbering(sql);
  // A backup may have names that the Vault lacked when it searched for an account's twins.
  await forgetTwinSearch(sql);
  return head;
};

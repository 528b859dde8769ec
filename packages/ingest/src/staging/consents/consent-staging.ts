/** A file of consents is staged by its mapping, or else has the four plain columns. */
import { DAY_MS } from '@scs/protocol/core';
import type { ConsentMapping } from '@scs/protocol/resources';
import { consentFieldsOf, unreadableTimeNotes } from '../../consent-mapping.ts';
import { cutIdNotes } from '../../exports/cut-ids.ts';
import type { Sql } from '../database/sql.ts';
import type { FileTable } from '../file-table.ts';
import { localOffsets, type UtcOffsetRange } from './local-time.ts';
import { stage, type StagedFile, type StagingRules } from '../stage.ts';
import { consentColumns, isUnreadableSql } from './consent-columns.ts';
import { stageConsents } from './consent-table.ts';
import { matchColumns } from '../../fields.ts';
import { normalizeNameSql } from '../name-sql.ts';
import { columnOf } from '../rows/staged-rows.ts';
import { withFormatErrors } from '../table.ts';

export interface ConsentReading {
  readonly mapping?: ConsentMapping | undefined;
  /** The zone of times without an offset, in place of the mapping's. */
  readonly timeZone?: string | undefined;
}
interface ConsentStaging {
  readonly rules: StagingRules;
  readonly stage: (sql: Sql, table: FileTable) => Promise<StagedFile>;
}

/** A revocation whose time can't be read counts from now. */
const stagePlain = (
  sql: Sql,
  table: FileTable,
  rules: StagingRules,
  { now, offsets }: { readonly now: number; readonly offsets: readonly UtcOffsetRange[] | undefined },
): Promise<StagedFile> =>
  withFormatErrors(table, async () => {
    const [, , state, time] = matchColumns(rules.expected, table.columns, table.shape);
    if (state?.type !== 'VARCHAR' || time?.type !== 'VARCHAR') return stage(sql, table, rules);
    const isOdd = `CASE WHEN lower(trim(${state.sql})) = 'revoked' THEN ${isUnreadableSql(`(${normalizeNameSql(time.sql)})`, now, offsets)} END`;
    const odd = await sql.countRows(`${table.source} WHERE ${isOdd}`);
    if (odd === 0n) return stage(sql, table, rules);
    const dated = { ...time, sql: `if(${isOdd}, '${new Date(now).toISOString()}', ${time.sql})` };
    const columns = table.columns.map((column) => (column.name === time.name ? dated : column));
    return stage(sql, { ...table, columns, notes: [...table.notes, ...unreadableTimeNotes(odd)] }, rules);
  });

const SAMPLED_IDS = 2000;
/** A revocation under an id that a spreadsheet has cut would miss its person. */
const withCutIdNotes = async (sql: Sql, staged: StagedFile): Promise<StagedFile> => {
  const long = await sql.rows(`SELECT subject FROM staged WHERE strlen(subject) > 15 LIMIT ${SAMPLED_IDS}`);
  const cells = long.map((row) => String(row['subject']));
  return { ...staged, notes: [...staged.notes, ...cutIdNotes({ name: columnOf(staged, 'subject'), cells })] };
};

/** An end up to ten years ahead gets the UTC offset of its own day. */
const ENDS_AHEAD_MS = 3653 * DAY_MS;

/** Returns the rules and the function that stage a file of consents. Throws ImportError. */
export const consentStaging = (
  now: number,
  { mapping, timeZone = mapping?.timeZone }: ConsentReading,
): ConsentStaging => {
  const until = mapping?.revokedAt ? now + ENDS_AHEAD_MS : now;
  const offsets = timeZone === undefined ? undefined : localOffsets(timeZone, until);
  const rules: StagingRules = mapping
    ? { expected: consentFieldsOf(mapping), others: 'ignore', unmatched: mapping.unmatched, csv: mapping.csv }
    : { expected: consentColumns(now, offsets), others: 'note', unmatched: 'refuse' };
  return {
    rules: { ...rules, ...(mapping?.accept && { accept: mapping.accept }) },
    stage: async (sql, table) => {
      const staged = mapping
        ? await stageConsents(sql, table, { mapping, now, offsets })
        : await stagePlain(sql, table, rules, { now, offsets });
      return withFormatErrors(table, () => withCutIdNotes(sql, staged));
    },
  };
};

/** A file of consents is staged by its mapping, or else has the four plain columns. */
import type { ConsentMapping } from '@scs/protocol/resources';
import { consentFieldsOf, unreadableTimeNotes } from '../../consent-mapping.ts';
import type { Sql } from '../database/sql.ts';
import type { FileTable } from '../file-table.ts';
import { localOffsets, type UtcOffsetRange } from './local-time.ts';
import { stagedRowsSql } from '../rows/staged-rows.ts';
import { stage, type StagedFile, type StagingRules } from '../stage.ts';
import { consentColumns, isUnreadableSql } from './consent-columns.ts';
import { stageConsents } from './consent-table.ts';
import { matchColumns } from '../../fields.ts';
import { normalizeNameSql } from '../name-sql.ts';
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
    const stageTable = async (readable: FileTable): Promise<StagedFile> => {
      const staged = await stage(sql, readable, rules);
      return time?.isPartition ? { ...staged, datedByFile: stagedRowsSql(staged) } : staged;
    };
    if (state?.type !== 'VARCHAR' || time?.type !== 'VARCHAR') return stageTable(table);
    const isOdd = `CASE WHEN lower(trim(${state.sql})) = 'revoked' THEN ${isUnreadableSql(`(${normalizeNameSql(time.sql)})`, now, offsets)} END`;
    const odd = await sql.countRows(`${table.source} WHERE ${isOdd}`);
    if (odd === 0n) return stageTable(table);
    const dated = { ...time, sql: `if(${isOdd}, '${new Date(now).toISOString()}', ${time.sql})` };
    const columns = table.columns.map((column) => (column.name === time.name ? dated : column));
    return stageTable({ ...table, columns, notes: [...table.notes, ...unreadableTimeNotes(odd)] });
  });

/** Returns the rules and the function that stage a file of consents. Throws ImportError. */
export const consentStaging = (
  now: number,
  { mapping, timeZone = mapping?.timeZone }: ConsentReading,
): ConsentStaging => {
  const offsets = timeZone === undefined ? undefined : localOffsets(timeZone, now);
  const rules: StagingRules = mapping
    ? { expected: consentFieldsOf(mapping), others: 'ignore', unmatched: mapping.unmatched, csv: mapping.csv }
    : { expected: consentColumns(now, offsets), others: 'note', unmatched: 'refuse' };
  return {
    rules,
    stage: (sql, table) =>
      mapping ? stageConsents(sql, table, { mapping, now, offsets }) : stagePlain(sql, table, rules, { now, offsets }),
  };
};

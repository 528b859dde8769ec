/** A file of consents is staged by its mapping, or else has the four plain columns. */
import type { ConsentMapping } from '@scs/protocol/resources';
import { consentFieldsOf } from '../../consent-mapping.ts';
import type { Sql } from '../database/sql.ts';
import type { FileTable } from '../file-table.ts';
import { localOffsets } from './local-time.ts';
import { stage, type StagedFile, type StagingRules } from '../stage.ts';
import { consentColumns } from './consent-columns.ts';
import { stageConsents } from './consent-table.ts';

export interface ConsentReading {
  readonly mapping?: ConsentMapping | undefined;
  /** The zone of times without an offset, in place of the mapping's. */
  readonly timeZone?: string | undefined;
}
interface ConsentStaging {
  readonly rules: StagingRules;
  readonly stage: (sql: Sql, table: FileTable) => Promise<StagedFile>;
}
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
    stage: (sql, table) => (mapping ? stageConsents(sql, table, { mapping, now, offsets }) : stage(sql, table, rules)),
  };
};

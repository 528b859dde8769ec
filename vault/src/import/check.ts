/**
 * Runs `import --check` in a Vault. It stages the file as an import would, without blocking the
 * writer, and then discards it.
 */
import type { ConsentMapping, Mapping } from '@scs/protocol/resources';
import {
  checkConsentFile,
  checkFile,
  hasOneRowPerSubject,
  SHOWN_RECORDS,
  type ConsentTrial,
  type DryRunResult,
  type Sample,
} from '@scs/ingest';
import type { Sql } from '../store/database/database.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { wholeKeySql } from './delivery/incoming.ts';
import { repeatedKeys } from './delivery/keys.ts';
import { secondRowIn } from './delivery/one-row.ts';
import { identifyStaged, stagedRowsSql } from './delivery/staged-people.ts';
import {
  attributesIn,
  consentStaging,
  rulesOf,
  type ConsentOptions,
  type Progress,
  type RecordOptions,
} from './import.ts';
import { stage, type StagedFile, type StagingRules } from './staging.ts';
import { firstRows, parquetTable, withTable, type ImportFile, type FileTable } from './table.ts';

const sampleOf = async (store: VaultStore, path: string): Promise<Sample> =>
  firstRows(store, await parquetTable(store, path));

interface Trial {
  readonly file: ImportFile;
  readonly name: string;
  readonly rules: StagingRules;
  readonly stage: (sql: Sql, table: FileTable) => Promise<StagedFile>;
}
/** Stages the file on a connection of its own, and lets `look` read the rows that would count. */
const tried = <T>(
  store: VaultStore,
  trial: Trial,
  say: Progress,
  look: (sql: Sql, staged: StagedFile, rows: string) => Promise<T>,
): Promise<T> =>
  withTable(store, trial, say, async (table) => {
    const { taken, close } = await store.database.copyToTemporaryTables(async (sql) => {
      const staged = await identifyStaged(sql, await trial.stage(sql, table), store.keys.subjectKey);
      return look(
        sql,
        staged,
        `(SELECT s.* REPLACE (p.name AS subject) FROM ${stagedRowsSql(staged)} s JOIN people p USING (written))`,
      );
    }, 'check');
    await close();
    return taken;
  });

const trialOf = async (
  sql: Sql,
  staged: StagedFile,
  rows: string,
  { mapping, hasOneRow }: { readonly mapping: Mapping; readonly hasOneRow: boolean },
): Promise<DryRunResult> => {
  const first = await sql.rows(`SELECT COLUMNS(*)::VARCHAR FROM (FROM ${rows} ORDER BY number LIMIT ${SHOWN_RECORDS})`);
  const keyed = staged.fields.some(({ name }) => name === 'key');
  const repeated = keyed ? await repeatedKeys(sql, staged, rows, mapping) : { duplicates: 0, shared: undefined };
  // The key's rules decide about its repeats and deletions.
  const distinct = keyed
    ? `(SELECT subject, min(number) AS number FROM ${rows} GROUP BY subject, ${wholeKeySql(staged)})`
    : rows;
  const secondRow = hasOneRow && !mapping.deleted ? await secondRowIn(sql, distinct) : undefined;
  return { ...staged, ...repeated, secondRow, rows: Number(staged.rows), records: first as DryRunResult['records'] };
};

/** Throws the ImportError with which an import would refuse the file. */
export const checkRecords = async (
  store: VaultStore,
  domain: string,
  file: ImportFile,
  say: Progress,
  { mapping, preset, name = '' }: RecordOptions = {},
): Promise<void> => {
  // Reject an invalid domain or mapping before reading the file.
  rulesOf(store, domain, mapping, preset);
  const hasOneRow = hasOneRowPerSubject(store.catalogue, domain);
  const attempt = (chosen: Mapping): Promise<DryRunResult> => {
    const rules = rulesOf(store, domain, chosen);
    const trial: Trial = { file, name, rules, stage: (sql, table) => stage(sql, table, rules) };
    return tried(store, trial, say, (sql, staged, rows) => trialOf(sql, staged, rows, { mapping: chosen, hasOneRow }));
  };
  await checkFile(
    {
      ...file,
      name,
      domain,
      attributes: attributesIn(store, domain),
      hasOneRow,
      preset,
      mapping,
      sampleParquet: () => sampleOf(store, file.path),
      attempt,
    },
    say,
  );
};

const consentTrialOf = async (sql: Sql, { losses, notes }: StagedFile, rows: string): Promise<ConsentTrial> => {
  const counts = await sql.rows(`SELECT usage, state, count(*)::DOUBLE AS rows FROM ${rows} GROUP BY ALL`);
  const first = await sql.rows(
    `SELECT [subject, usage, state, strftime(timezone('UTC', time), '%Y-%m-%dT%H:%M:%SZ')] AS cells FROM ${rows} ORDER BY number, usage LIMIT ${SHOWN_RECORDS}`,
  );
  return {
    counts: counts as ConsentTrial['counts'],
    first: first.map((row) => row['cells'] as string[]),
    losses,
    notes,
  };
};
/** Throws the ImportError with which an import would refuse the file. */
export const checkConsents = (
  store: VaultStore,
  file: ImportFile,
  say: Progress,
  { mapping, name = '', timeZone }: ConsentOptions,
): Promise<void> => {
  const attempt = (chosen: ConsentMapping): Promise<ConsentTrial> =>
    tried(store, { file, name, ...consentStaging(Date.now(), { mapping: chosen, timeZone }) }, say, consentTrialOf);
  return checkConsentFile(
    { ...file, name, mapping, timeZone, sampleParquet: () => sampleOf(store, file.path), attempt },
    say,
  );
};

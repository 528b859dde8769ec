/** `import --check`, in a Vault or the plugin: stages a file as an import would, and drops it. */
import { storedTables } from '@scs/protocol/catalogue';
import type { ConsentMapping, Mapping } from '@scs/protocol/resources';
import { checkConsentFile, type ConsentTrial, type GivenConsentSettings } from '../../consent-check.ts';
import { checkFile, SHOWN_RECORDS, type DryRunResult, type FileCheck } from '../../check.ts';
import { hasOneRowPerSubject } from '../../attributes.ts';
import type { MappingPreset } from '../../guess/settings.ts';
import type { Progress } from '../../progress.ts';
import type { ProposalTarget } from '../../propose.ts';
import type { Sql } from '../database/sql.ts';
import { assertMatchLimits, assertUniqueKey } from '../links/link-sql.ts';
import { columnValues } from '../consents/column-values.ts';
import { consentStaging } from '../consents/consent-staging.ts';
import { deletedSql } from '../cells/inputs.ts';
import { columnOf, namesPeople, wholeKeySql } from '../rows/staged-rows.ts';
import { withExportNotes } from '../rows/export-notes.ts';
import { nameFormNotes } from '../rows/name-forms.ts';
import { stagedCrowdNotes } from '../rows/placeholders.ts';
import { repeatedKeys } from '../rows/repeated-keys.ts';
import { secondRowIn } from '../rows/second-row.ts';
import { stage, type StagedFile, type StagingRules } from '../stage.ts';
import { firstRows, withTable, type FileTable, type ImportFile, type TableHost, type TableRequest } from '../table.ts';
import { proposeMapping } from './proposal.ts';

/** A file, and the place where it is checked. */
export interface DryRun {
  readonly host: TableHost;
  readonly file: ImportFile;
  readonly name: string;
  readonly say: Progress;
  /** Gives the work on `table` a connection that may make temporary tables. */
  readonly connected: <T>(work: (sql: Sql) => Promise<T>, table: FileTable) => Promise<T>;
  /** Names the subjects. `rows` is the SQL of the rows that would count. */
  readonly identify: (sql: Sql, staged: StagedFile) => Promise<{ readonly staged: StagedFile; readonly rows: string }>;
}
export interface RecordCheck extends ProposalTarget, Pick<FileCheck, 'mapping' | 'preset' | 'onResult' | 'postgres'> {
  readonly rulesOf: (mapping: Mapping) => StagingRules;
}

const withOpenTable = <T>(
  { host, file, name, say, connected }: DryRun,
  rules: TableRequest['rules'],
  work: (sql: Sql, table: FileTable) => Promise<T>,
): Promise<T> => withTable(host, { file, name, rules }, say, (table) => connected((sql) => work(sql, table), table));
const sampledFile = (run: DryRun) => ({
  ...run.file,
  name: run.name,
  sampleParquet: () => withOpenTable(run, {}, firstRows),
});

/**
 * Builds the SQL of the rows that become records. `repeatedKeys` must have created the table
 * `repeats`, which has the `number` of each row that is dropped for repeating a key.
 */
export const recordsSql = (rows: string, mapping: Mapping): string =>
  `(FROM ${rows} ANTI JOIN repeats USING (number) WHERE NOT ${deletedSql(mapping)})`;

const dryRunResultOf = async (
  sql: Sql,
  staged: StagedFile,
  rows: string,
  { mapping, catalogue, domain }: ProposalTarget & { readonly mapping: Mapping },
): Promise<DryRunResult> => {
  const first = await sql.rows(`SELECT COLUMNS(*)::VARCHAR FROM (FROM ${rows} ORDER BY number LIMIT ${SHOWN_RECORDS})`);
  const keyed = staged.fields.some(({ name }) => name === 'key');
  const repeated = keyed ? await repeatedKeys(sql, staged, rows, mapping) : { duplicates: 0, shared: undefined };
  // This checks a table that allows one row per person. Rows with the same key count as one,
  // because the mapping's rules for keys handle them. A mapping with deletions skips the check.
  const distinct = keyed
    ? `(SELECT subject, min(number) AS number FROM ${rows} GROUP BY subject, ${wholeKeySql(staged)})`
    : rows;
  const secondRow =
    hasOneRowPerSubject(catalogue, domain) && !mapping.deleted ? await secondRowIn(sql, distinct) : undefined;
  const table = storedTables(catalogue).find(({ name }) => name === domain);
  if (table?.key) await assertUniqueKey(sql, table, recordsSql(rows, mapping));
  if (table) await assertMatchLimits(sql, table, recordsSql(rows, mapping));
  const records = first.map(({ subject, ...values }) => (namesPeople(staged.fields) ? { subject, ...values } : values));
  const key = columnOf(staged, 'key');
  const onForms = namesPeople(staged.fields)
    ? await nameFormNotes(sql, `(SELECT DISTINCT subject AS name FROM ${rows})`)
    : [];
  return {
    ...staged,
    notes: [...staged.notes, ...(await stagedCrowdNotes(sql, staged)), ...onForms],
    ...repeated,
    key,
    secondRow,
    rows: Number(staged.rows),
    records: records as DryRunResult['records'],
  };
};

/** Checks a file of records. Throws the ImportError with which an import would refuse the file. */
export const dryRunRecords = (run: DryRun, check: RecordCheck): Promise<void> => {
  const propose = (settings: MappingPreset) =>
    withOpenTable(run, settings, (sql, table) =>
      proposeMapping(sql, { path: run.name || 'the file', table, settings }, check),
    );
  const attempt = (mapping: Mapping): Promise<DryRunResult> => {
    const rules = check.rulesOf(mapping);
    return withOpenTable(run, rules, async (sql, table) => {
      const noted = await withExportNotes(run.host, table, rules);
      const { staged, rows } = await run.identify(sql, await stage(sql, noted, rules));
      return dryRunResultOf(sql, staged, rows, { ...check, mapping });
    });
  };
  return checkFile({ ...sampledFile(run), ...check, propose, attempt }, run.say);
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
/** Checks a file of consents. Throws the ImportError with which an import would refuse the file. */
export const dryRunConsents = (run: DryRun, { mapping, timeZone, subject }: GivenConsentSettings): Promise<void> => {
  const attempt = (chosen: ConsentMapping): Promise<ConsentTrial> => {
    const staging = consentStaging(Date.now(), { mapping: chosen, timeZone });
    return withOpenTable(run, staging.rules, async (sql, table) => {
      const { staged, rows } = await run.identify(sql, await staging.stage(sql, table));
      return consentTrialOf(sql, staged, rows);
    });
  };
  const values = (csv: ConsentMapping['csv']) => withOpenTable(run, { csv }, columnValues);
  return checkConsentFile({ ...sampledFile(run), mapping, timeZone, subject, values, attempt }, run.say);
};

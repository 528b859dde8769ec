/**
 * For tests: a plan's answer on given rows, through the real checker and compiler, without noise.
 */
import { join } from 'node:path';
import { semanticHashKey, type Catalogue } from '@scs/protocol/catalogue';
import { RECORD_CAP } from '@scs/protocol/plan';
import {
  checkPlan,
  decodeSqlPlan,
  encodeSqlPlan,
  readAnswers,
  TABLE_COLUMN,
  tableOf,
  tablesIn,
  withSources,
  type ResolvedSql,
  type SqlPlan,
  type Statement,
  type StatementAnswer,
} from '@scs/protocol/sql';
import { reportJob, type ReportResult } from '../../jobs.ts';
import { LocalSnapshot } from '../../local-snapshot.ts';
import { runJob } from '../../prepare.ts';
import { SLICE_MEMORY_BYTES } from '../../scan/capacity.ts';
import { aReportPlan } from '../../testing/join-plans.ts';
import { temporaryFolder, writeParquet } from '../../testing/parquet.ts';

/**
 * A record by the names of canonical attributes, with `subject`. Dates are written as 2017-01-31.
 * Decimals, booleans and timestamps are the whole numbers that a Vault stores.
 * Among records of several tables, each names its own in `TABLE_COLUMN`.
 */
export type TestRecord = Readonly<Record<string, string | number | bigint | null | undefined>>;

/** Throws the PlanError that the masters would refuse the plan with. */
export const resolvedPlan = (catalogue: Catalogue, plan: SqlPlan): ResolvedSql => {
  const tables = tablesIn(plan).map((name) => tableOf(catalogue, name)!);
  const decoded = decodeSqlPlan(encodeSqlPlan(plan));
  checkPlan(decoded, tables);
  return withSources(decoded, tables, (attribute) => semanticHashKey('test', 0, attribute));
};

const unboundedAnswer = (statement: Statement, unclipped: readonly number[][]): StatementAnswer => {
  const sums = unclipped.map((values) => ({ values, deviation: 0 }));
  const scaledDown = statement.kind === 'sums' ? statement.scaledDown.map(() => ({ values: [0], deviation: 0 })) : [];
  return { sums, scaledDown, histograms: [] };
};

/** The report's output, and its sums with nobody clipped. */
export const reportOn = async ({ database, input }: LocalSnapshot, report: ResolvedSql): Promise<ReportResult> => {
  const limits = { memoryBytes: SLICE_MEMORY_BYTES, timeoutMs: Infinity };
  const given = { ...limits, database, files: input, plan: aReportPlan(report, report.domain) };
  const outcome = await runJob(given, () => reportJob(report, { recordCap: RECORD_CAP, keepsUnclipped: true }));
  if (!outcome.ok) throw new Error(outcome.fault.message);
  return outcome.value;
};

export interface TestSnapshot extends LocalSnapshot {
  /** No cell is suppressed. Without `bounded`, nobody is clipped either. */
  readonly answer: (plan: SqlPlan, options?: { readonly bounded?: boolean }) => Promise<readonly StatementAnswer[]>;
}

/** Opens the Parquet file that `write` puts into a temporary folder. */
export const openSnapshot = async (
  catalogue: Catalogue,
  write: (folder: string) => Promise<string>,
): Promise<TestSnapshot> => {
  const folder = temporaryFolder();
  const snapshot = await LocalSnapshot.open(await write(folder.path), { memoryBytes: 2 ** 32, threads: 1 });
  const close = snapshot[Symbol.dispose].bind(snapshot);
  const answer: TestSnapshot['answer'] = async (plan, { bounded = false } = {}) => {
    const { cells, unclipped = [] } = await reportOn(snapshot, resolvedPlan(catalogue, plan));
    const answers = readAnswers(plan, { epsilon: 1_000_000n, vaults: 0, numbers: cells });
    return plan.statements.map((statement, i) =>
      bounded || statement.kind === 'lengths' ? answers[i]! : unboundedAnswer(statement, unclipped[i]!),
    );
  };
  return Object.assign(snapshot, {
    answer,
    [Symbol.dispose]: () => {
      close();
      folder[Symbol.dispose]();
    },
  });
};

/** Writes the records once, for any number of plans. */
export const snapshotOfRows = (catalogue: Catalogue, records: readonly TestRecord[]): Promise<TestSnapshot> => {
  const named = (wanted: string): string[] =>
    catalogue.canonicalAttributes.filter(({ type }) => type === wanted).map(({ name }) => name);
  const ofTables = records.some((record) => TABLE_COLUMN in record) ? [TABLE_COLUMN] : [];
  const columns = ['subject', ...ofTables, ...catalogue.canonicalAttributes.map(({ name }) => name)];
  // A Vault numbers its subjects, and only such files are read directly.
  const subjects = [...new Set(records.flatMap(({ subject }) => subject?.toString() ?? []))].toSorted();
  const numbers = new Map<string | undefined, string>(subjects.map((subject, i) => [subject, String(i)]));
  const rows = records.map((record) => ({
    ...Object.fromEntries(columns.map((name) => [name, record[name]?.toString()])),
    subject: numbers.get(record['subject']?.toString()),
  }));
  return openSnapshot(catalogue, (folder) =>
    writeParquet(join(folder, 'snapshot.parquet'), {
      columns,
      dates: named('date'),
      integers: ['subject', ...['integer', 'decimal', 'boolean', 'timestamp'].flatMap(named)],
      identifiers: named('identifier'),
      rows,
    }),
  );
};

export const answerOnRows = async (
  catalogue: Catalogue,
  plan: SqlPlan,
  records: readonly TestRecord[],
  options?: { readonly bounded?: boolean },
): Promise<readonly StatementAnswer[]> => {
  using snapshot = await snapshotOfRows(catalogue, records);
  return await snapshot.answer(plan, options);
};

/**
 * For tests: a plan's answer on given rows, through the real checker and compiler, without noise.
 */
import { join } from 'node:path';
import { semanticHashKey, type Catalogue } from '@scs/protocol/catalogue';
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
import { LocalSnapshot } from '../../local-snapshot.ts';
import type { Columns } from '../../statement.ts';
import { temporaryFolder, writeParquet } from '../../testing/parquet.ts';
import { runStatements } from '../report.ts';
import { boundedOutput, unboundedSums } from '../scaling.ts';
import type { People } from '../vectors.ts';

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

const unboundedAnswer = (statement: Statement, people: People): StatementAnswer => {
  const sums = unboundedSums(people).map((values) => ({ values, deviation: 0 }));
  const scaledDown = statement.kind === 'sums' ? statement.scaledDown.map(() => ({ values: [0], deviation: 0 })) : [];
  return { sums, scaledDown, histograms: [] };
};

const boundedAnswer = (statement: Statement, people: People): StatementAnswer => {
  const numbers = boundedOutput(statement, people);
  return readAnswers({ statements: [statement] }, { epsilon: 1_000_000n, vaults: 0, numbers })[0]!;
};

export interface TestSnapshot extends LocalSnapshot {
  readonly columns: Columns;
  /** No cell is suppressed. Without `bounded`, nobody is scaled down either. */
  readonly answer: (plan: SqlPlan, options?: { readonly bounded?: boolean }) => Promise<readonly StatementAnswer[]>;
}

/** Opens the Parquet file that `write` puts into a temporary folder. */
export const openSnapshot = async (
  catalogue: Catalogue,
  write: (folder: string) => Promise<string>,
): Promise<TestSnapshot> => {
  const folder = temporaryFolder();
  const snapshot = await LocalSnapshot.open(await write(folder.path), { memoryBytes: 2 ** 32, threads: 1 });
  const { database, input } = snapshot;
  const columns = await database.columns(input.snapshot);
  const close = snapshot[Symbol.dispose].bind(snapshot);
  const answer: TestSnapshot['answer'] = async (plan, { bounded = false } = {}) =>
    runStatements(database, resolvedPlan(catalogue, plan), columns, input, (statement, people) =>
      (bounded || statement.kind === 'lengths' ? boundedAnswer : unboundedAnswer)(statement, people),
    );
  return Object.assign(snapshot, {
    columns,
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
  const rows = records.map((record) => Object.fromEntries(columns.map((name) => [name, record[name]?.toString()])));
  return openSnapshot(catalogue, (folder) =>
    writeParquet(join(folder, 'snapshot.parquet'), {
      columns,
      dates: named('date'),
      integers: ['integer', 'decimal', 'boolean', 'timestamp'].flatMap(named),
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

/**
 * A snapshot outside a slice, which stays open for any number of plans (ADR 0117). It is a Parquet
 * file whose columns are `subject` and canonical attributes, and all its subjects are eligible.
 * A Vault of several tables has one such file for each.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { reportOf, type Plan } from '@scs/protocol/plan';
import { isJoin, TABLE_COLUMN, type ResolvedSql } from '@scs/protocol/sql';
import type { ExecutionContext, PlanResult } from './execution-context.ts';
import { done, failed, type ExecutorOutcome } from './fault.ts';
import { StartedDatabase, type LockedDatabase, type QueryLimits } from './locked-database.ts';
import { evaluate, executionOf, readFault } from './run-plan.ts';
import { contributionsOf } from './sql/contributions.ts';
import type { Input } from './sql/records.ts';
import { runReportWithSums, type ReportWithSums } from './sql/report.ts';
import { peopleByKey } from './sql/true-keys.ts';

type Limits = Omit<QueryLimits, 'timeoutMs'>;
type Given = Omit<ExecutionContext, 'columns'>;

const DEFAULT_LIMITS: Limits = { memoryBytes: 2 ** 30, threads: 1 };

/** The true sums of so many statements are kept. */
const KEPT_SUMS = 64;

/** One key for each statement. Statements that differ in bounds and weights alone have the same. */
const keysOf = ({ statements, ...scan }: ResolvedSql): string[] =>
  statements.map((one) => JSON.stringify([scan, one.input, one.dimensions, contributionsOf(one)]));

const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;

const writeRows = async (query: string, to: string, { memoryBytes }: Limits): Promise<string> => {
  const instance = await DuckDBInstance.create(':memory:', { memory_limit: `${memoryBytes}B`, temp_directory: '' });
  try {
    const connection = await instance.connect();
    await connection.run(`COPY (${query}) TO ${quoted(to)} (FORMAT parquet)`);
    connection.closeSync();
    return to;
  } finally {
    instance.closeSync();
  }
};

/** The rows of all tables, as a Vault puts them into one snapshot. */
export const allRowsSql = (files: Readonly<Record<string, string>>): string =>
  Object.entries(files)
    .map(([table, path]) => `SELECT *, ${quoted(table)} AS "${TABLE_COLUMN}" FROM read_parquet(${quoted(path)})`)
    .join(' UNION ALL BY NAME ');

export class LocalSnapshot implements Disposable {
  readonly database: LockedDatabase;
  readonly input: Input;
  readonly #memoryBytes: number;
  readonly #closing: DisposableStack;
  readonly #lastSubject: number | undefined;
  readonly #sums = new Map<string, number[][]>();
  #last: Promise<unknown> = Promise.resolve();

  private constructor(
    database: LockedDatabase,
    { lastSubject, ...input }: Input,
    memoryBytes: number,
    closing: DisposableStack,
  ) {
    this.database = database;
    this.input = input;
    this.#lastSubject = lastSubject;
    this.#memoryBytes = memoryBytes;
    this.#closing = closing;
  }

  /**
   * Takes a file, or the file of each table by its name. Throws DuckDB's error if one is no
   * snapshot, and RangeError unless `isSafePath`.
   */
  static async open(files: string | Readonly<Record<string, string>>, limits = DEFAULT_LIMITS): Promise<LocalSnapshot> {
    using closing = new DisposableStack();
    const folder = closing.adopt(mkdtempSync(join(tmpdir(), 'scs-subjects-')), (path) =>
      rmSync(path, { recursive: true, force: true }),
    );
    const snapshot =
      typeof files === 'string' ? files : await writeRows(allRowsSql(files), join(folder, 'tables.parquet'), limits);
    const subjects = `SELECT DISTINCT subject FROM read_parquet(${quoted(snapshot)}) WHERE subject IS NOT NULL`;
    const eligible = await writeRows(subjects, join(folder, 'eligible.parquet'), limits);
    const opened = await LocalSnapshot.of({ snapshot, eligible }, limits);
    opened.#closing.use(closing.move());
    return opened;
  }

  /** Like `open` for a snapshot and a file of its subjects, which the caller owns. */
  static async of(input: Pick<Input, 'snapshot' | 'eligible' | 'lastSubject'>, limits: Limits): Promise<LocalSnapshot> {
    const started = await StartedDatabase.start();
    const closing = new DisposableStack();
    const database = closing.use(await started.lock([input.snapshot, input.eligible], limits));
    return new LocalSnapshot(database, input, limits.memoryBytes, closing);
  }

  /**
   * Runs a plan as a slice's executor does, but without a time limit. `parameters` are those that a
   * round of training starts from.
   */
  run(plan: Plan, parameters: readonly number[] = []): Promise<ExecutorOutcome<PlanResult>> {
    return this.#inTurn(plan, async (given) => {
      const sql = reportOf(plan);
      if (!sql || isJoin(sql)) return evaluate({ ...given, files: { ...given.files, parameters } });
      const report = await this.#report(given, sql);
      return report.ok ? done(report.value.result) : report;
    });
  }

  /**
   * The values of each sum of each statement of a report, with nobody scaled down. After a `run` of
   * the same sums, the records are not read again.
   */
  unboundedSums(plan: Plan): Promise<ExecutorOutcome<number[][][]>> {
    return this.#inTurn(plan, async (given) => {
      const sql = reportOf(plan);
      if (!sql || isJoin(sql)) return failed('PlanUnfit', 'Only a report that matches nobody has such sums.');
      const kept = keysOf(sql).map((key) => this.#sums.get(key));
      if (kept.every((sums) => sums !== undefined)) return done(kept);
      const report = await this.#report(given, sql);
      return report.ok ? done(report.value.sums) : report;
    });
  }

  /** For each statement of a plan that searches keys, the people who have each text. */
  peopleByKey(plan: Plan): Promise<ExecutorOutcome<Map<string, number>[]>> {
    return this.#inTurn(plan, async (given) => {
      const sql = reportOf(plan);
      if (!sql || isJoin(sql)) return failed('PlanUnfit', 'Only a report that matches nobody has keys.');
      const execution = await executionOf(given);
      return execution.ok ? done(await peopleByKey(execution.value, sql)) : execution;
    });
  }

  async #report(given: Given, sql: ResolvedSql): Promise<ExecutorOutcome<ReportWithSums>> {
    const files = { ...given.files, ...(this.#lastSubject && { lastSubject: this.#lastSubject }) };
    const execution = await executionOf({ ...given, files });
    if (!execution.ok) return execution;
    const report = await runReportWithSums(execution.value, sql);
    if (this.#sums.size >= KEPT_SUMS) this.#sums.clear();
    for (const [i, key] of keysOf(sql).entries()) this.#sums.set(key, report.sums[i]!);
    return done(report);
  }

  /** Plans share one connection and its temporary tables, so they take turns. */
  #inTurn<T>(plan: Plan, work: (given: Given) => Promise<ExecutorOutcome<T>>): Promise<ExecutorOutcome<T>> {
    const limits = { memoryBytes: this.#memoryBytes, timeoutMs: 2 ** 31 - 1 };
    const given = { ...limits, database: this.database, files: this.input, plan };
    const outcome = this.#last.then(() => work(given)).catch(readFault);
    this.#last = outcome;
    return outcome;
  }

  [Symbol.dispose](): void {
    this.#closing.dispose();
  }
}

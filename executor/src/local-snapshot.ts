/**
 * Runs any number of plans on local files, without an enclave or noise (docs/design/clients.md, "Trials"). The snapshot
 * is a Parquet file with the column `subject` and the fields that a Vault stores. All its subjects are eligible. A
 * Vault of several tables has one such file for each table.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { segmentFormat } from '@scs/proto';
import { quoteLiteral } from '@scs/protocol/core';
import { reportOf, type Plan } from '@scs/protocol/plan';
import { isJoin, TABLE_COLUMN, type ResolvedSql } from '@scs/protocol/sql';
import { KeptRows } from './compute/kept-rows.ts';
import type { PlanResult } from './execution-context.ts';
import { done, failed, type ExecutorOutcome } from './fault.ts';
import { reportJob, type ReportResult } from './jobs.ts';
import { contributionsOf } from './kernel/statements.ts';
import { StartedDatabase, type LockedDatabase, type QueryLimits } from './locked-database.ts';
import { runJob, type Given } from './prepare.ts';
import { evaluate, readFault } from './run-plan.ts';
import { SLICE_MEMORY_BYTES } from './scan/capacity.ts';
import { inputPaths, type Input } from './scan/files.ts';
import { peopleByKeyJob } from './true-keys.ts';

/** DuckDB's limits. The kernel always has a slice's memory, so it refuses what a slice refuses. */
type Limits = Omit<QueryLimits, 'timeoutMs'>;

const DEFAULT_LIMITS: Limits = { memoryBytes: 2 ** 30, threads: 1 };

/** Once the true sums of this many statements are cached, the next report clears them. */
const KEPT_SUMS = 64;

/** A cache key for each statement. It ignores bounds and weights. */
const keysOf = ({ statements, ...scan }: ResolvedSql): string[] =>
  statements.map((one) => JSON.stringify([scan, one.input, one.dimensions, contributionsOf(one)]));

const writeRows = async (query: string, to: string, { memoryBytes }: Limits): Promise<string> => {
  const instance = await DuckDBInstance.create(':memory:', { memory_limit: `${memoryBytes}B`, temp_directory: '' });
  try {
    const connection = await instance.connect();
    await connection.run(`COPY (${query}) TO ${quoteLiteral(to)} (${segmentFormat()})`);
    connection.closeSync();
    return to;
  } finally {
    instance.closeSync();
  }
};

/** The rows of all tables, as a Vault puts them into one snapshot. */
export const allRowsSql = (files: Readonly<Record<string, string>>): string =>
  Object.entries(files)
    .map(
      ([table, path]) =>
        `SELECT *, ${quoteLiteral(table)} AS "${TABLE_COLUMN}" FROM read_parquet(${quoteLiteral(path)})`,
    )
    .join(' UNION ALL BY NAME ');

export class LocalSnapshot implements Disposable {
  readonly database: LockedDatabase;
  readonly input: Input;
  readonly #closing: DisposableStack;
  /** Each statement's unclipped sums from earlier runs, by the keys of `keysOf`. */
  readonly #sums = new Map<string, number[][]>();
  /** The people's features, kept between the rounds of a training. */
  readonly #rows = new KeptRows();
  #last: Promise<unknown> = Promise.resolve();

  private constructor(database: LockedDatabase, input: Input, closing: DisposableStack) {
    this.database = database;
    this.input = input;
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
    const subjects = `SELECT DISTINCT subject FROM read_parquet(${quoteLiteral(snapshot)}) WHERE subject IS NOT NULL`;
    const eligible = await writeRows(subjects, join(folder, 'eligible.parquet'), limits);
    const opened = await LocalSnapshot.of({ snapshot, eligible }, limits);
    opened.#closing.use(closing.move());
    return opened;
  }

  /** Like `open` for a range's files, which the caller owns. */
  static async of(input: Input, limits: Limits): Promise<LocalSnapshot> {
    const started = await StartedDatabase.start();
    const closing = new DisposableStack();
    const database = closing.use(await started.lock(inputPaths(input), limits));
    return new LocalSnapshot(database, input, closing);
  }

  /**
   * Runs a plan as a slice's executor does, but without a time limit. `parameters` are those that a
   * round of training starts from.
   */
  run(plan: Plan, parameters: readonly number[] = []): Promise<ExecutorOutcome<PlanResult>> {
    return this.#inTurn(plan, async (given) => {
      const round = await this.#rows.round(given, parameters);
      if (round) return round;
      const sql = reportOf(plan);
      if (!sql || isJoin(sql)) return evaluate({ ...given, files: { ...given.files, parameters } });
      const report = await this.#report(given, sql);
      return report.ok ? done({ cells: report.value.cells, audience: report.value.audience }) : report;
    });
  }

  /**
   * The values of each sum of each statement of a report, with nobody clipped. After a `run` of
   * the same sums, the records are not read again.
   */
  unboundedSums(plan: Plan): Promise<ExecutorOutcome<number[][][]>> {
    return this.#inTurn(plan, async (given) => {
      const sql = reportOf(plan);
      if (!sql || isJoin(sql)) return failed('PlanUnfit', 'Only a report that matches nobody has such sums.');
      const kept = keysOf(sql).map((key) => this.#sums.get(key));
      if (kept.every((sums) => sums !== undefined)) return done(kept);
      const report = await this.#report(given, sql);
      return report.ok ? done(report.value.unclipped!) : report;
    });
  }

  /** The integers that a training reads of each person. */
  featureRows(plan: Plan): Promise<ExecutorOutcome<Int32Array[]>> {
    return this.#inTurn(
      plan,
      async (given) => (await this.#rows.rows(given)) ?? failed('PlanUnfit', 'Only a training has such rows.'),
    );
  }

  /** Counts the people who have each text, for each statement of a private partition selection. */
  peopleByKey(plan: Plan): Promise<ExecutorOutcome<Map<string, number>[]>> {
    return this.#inTurn(plan, async (given) => {
      const sql = reportOf(plan);
      if (!sql || isJoin(sql)) return failed('PlanUnfit', 'Only a report that matches nobody has keys.');
      const peopleByStatement: Map<string, number>[] = [];
      for (const statement of sql.statements) {
        const people = await runJob(given, () => peopleByKeyJob(sql, statement));
        if (!people.ok) return people;
        peopleByStatement.push(await people.value);
      }
      return done(peopleByStatement);
    });
  }

  async #report(given: Given, sql: ResolvedSql): Promise<ExecutorOutcome<ReportResult>> {
    const report = await runJob(given, ({ recordCap }) => reportJob(sql, { recordCap, keepsUnclipped: true }));
    if (!report.ok) return report;
    if (this.#sums.size >= KEPT_SUMS) this.#sums.clear();
    for (const [i, key] of keysOf(sql).entries()) this.#sums.set(key, report.value.unclipped![i]!);
    return report;
  }

  /** Runs `work` after all earlier work, because plans share one connection. */
  #inTurn<T>(plan: Plan, work: (given: Given) => Promise<ExecutorOutcome<T>>): Promise<ExecutorOutcome<T>> {
    const limits = { memoryBytes: SLICE_MEMORY_BYTES, timeoutMs: 2 ** 31 - 1 };
    const given = { ...limits, database: this.database, files: this.input, plan };
    const outcome = this.#last.then(() => work(given)).catch(readFault);
    this.#last = outcome;
    return outcome;
  }

  [Symbol.dispose](): void {
    this.#closing.dispose();
  }
}

/**
 * A snapshot outside a slice, which stays open for any number of plans (ADR 0095). It is a Parquet
 * file whose columns are `subject` and canonical attributes, and all its subjects are eligible.
 * A Vault of several tables has one such file for each.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import type { Plan } from '@scs/protocol/plan';
import { isJoin, TABLE_COLUMN } from '@scs/protocol/sql';
import type { ExecutionContext, PlanResult } from './execution-context.ts';
import { done, failed, type ExecutorOutcome } from './fault.ts';
import { StartedDatabase, type LockedDatabase, type QueryLimits } from './locked-database.ts';
import { evaluate, executionOf, readFault } from './run-plan.ts';
import type { Input } from './sql/records.ts';
import { unboundedReport } from './sql/report.ts';
import { peopleByKey } from './sql/true-keys.ts';

type Limits = Omit<QueryLimits, 'timeoutMs'>;
type Given = Omit<ExecutionContext, 'columns'>;

const DEFAULT_LIMITS: Limits = { memoryBytes: 2 ** 30, threads: 1 };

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
  #last: Promise<unknown> = Promise.resolve();

  private constructor(database: LockedDatabase, input: Input, memoryBytes: number, closing: DisposableStack) {
    this.database = database;
    this.input = input;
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
  static async of(input: Pick<Input, 'snapshot' | 'eligible'>, limits: Limits): Promise<LocalSnapshot> {
    const started = await StartedDatabase.start();
    const closing = new DisposableStack();
    const database = closing.use(await started.lock([input.snapshot, input.eligible], limits));
    return new LocalSnapshot(database, input, limits.memoryBytes, closing);
  }

  /** Runs a plan as a slice's executor does, but without a time limit. */
  run(plan: Plan): Promise<ExecutorOutcome<PlanResult>> {
    return this.#inTurn(plan, evaluate);
  }

  /** The values of each sum of each statement of a report, with nobody scaled down. */
  unboundedSums(plan: Plan): Promise<ExecutorOutcome<number[][][]>> {
    return this.#inTurn(plan, async (given) => {
      if (!plan.sql || isJoin(plan.sql)) return failed('PlanUnfit', 'Only a report that matches nobody has such sums.');
      const execution = await executionOf(given);
      return execution.ok ? done(await unboundedReport(execution.value, plan.sql)) : execution;
    });
  }

  /** For each statement of a plan that searches keys, the people who have each text. */
  peopleByKey(plan: Plan): Promise<ExecutorOutcome<Map<string, number>[]>> {
    return this.#inTurn(plan, async (given) => {
      if (!plan.sql || isJoin(plan.sql)) return failed('PlanUnfit', 'Only a report that matches nobody has keys.');
      const execution = await executionOf(given);
      return execution.ok ? done(await peopleByKey(execution.value, plan.sql)) : execution;
    });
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

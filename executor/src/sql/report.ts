/** Runs the statements of a report over a snapshot. */
import type { DuckDBMaterializedResult } from '@duckdb/node-api';
import {
  clippedCounts,
  MAX_SUBJECT_PAIRS,
  outputSize,
  type ResolvedSql,
  type Statement as PlanStatement,
} from '@scs/protocol/sql';
import type { LockedDatabase } from '../locked-database.ts';
import type { PlanResult, ExecutionContext } from '../execution-context.ts';
import { SqlParameters, type Columns, type SqlStatement } from '../statement.ts';
import { forEachRange, type Weight } from '../subject-ranges.ts';
import { compileStatement, type CompiledStatement } from './contributions.ts';
import { personRows } from './person-rows.ts';
import { numbersIn, peopleQuery, recordsQuery, type Input, type SubjectRange } from './records.ts';
import { Compiler, recordTables } from './relations.ts';
import { boundedOutput, unboundedSums } from './scaling.ts';
import { peopleOf, type People } from './vectors.ts';

const plain = (sql: string): SqlStatement => ({ sql, parameters: [] });
const stored = (name: string, query: (parameters: SqlParameters) => string): SqlStatement => {
  const parameters = new SqlParameters();
  return { sql: `CREATE OR REPLACE TEMPORARY TABLE ${name} AS ${query(parameters)}`, parameters: parameters.list };
};

export interface CompiledReport {
  /** A report of several statements reads and decodes the snapshot once, into tables. */
  readonly before: readonly SqlStatement[];
  readonly statements: readonly (CompiledStatement & {
    readonly statement: SqlStatement;
    readonly compiler: Compiler;
  })[];
  readonly after: readonly SqlStatement[];
}

export const compileReport = (plan: ResolvedSql, columns: Columns, input: Input): CompiledReport => {
  const isAlone = plan.statements.length === 1;
  const first = input.lastSubject === undefined ? undefined : numbersIn(input.subjects ?? {}, input.lastSubject).from;
  const statements = plan.statements.map((planned) => {
    const compiler = new Compiler(plan);
    const { query, ...reading } = compileStatement(compiler, planned, first);
    const statement = isAlone
      ? compiler.statement(query, columns, input)
      : compiler.terms.statement(compiler.withTables(query));
    return { query, ...reading, compiler, statement };
  });
  if (isAlone) return { before: [], statements, after: [] };
  const readers = statements.map(({ statement }) => statement.sql).join('\n');
  const tables = recordTables(plan);
  const before = [
    ...Array.from(tables, ([name, table]) =>
      stored(name, (parameters) => recordsQuery(plan.sources, { columns, input, parameters, readers }, table)),
    ),
    stored('people', (parameters) => peopleQuery({ columns, input, parameters })),
  ];
  return {
    before,
    statements,
    after: [...tables.keys(), 'people'].map((name) => plain(`DROP TABLE IF EXISTS ${name}`)),
  };
};

/** DuckDB's limit does not cover a result. The number of rows follows from no condition. */
export const boundedResult = async (
  database: LockedDatabase,
  statement: SqlStatement,
  maxRows: number,
): Promise<DuckDBMaterializedResult> => {
  const limit = Number.isFinite(maxRows) ? ` LIMIT ${maxRows + 1}` : '';
  const result = await database.result({ ...statement, sql: statement.sql + limit });
  if (result.rowCount > maxRows) throw new Error("Out of Memory: a statement's rows do not fit");
  return result;
};

/** Gives what `take` makes of each statement's people, whose rows may take `maxBytes`. */
export const runStatements = async <T>(
  database: LockedDatabase,
  plan: ResolvedSql,
  columns: Columns,
  input: Input,
  take: (statement: PlanStatement, people: People) => T,
  maxBytes = Infinity,
): Promise<readonly T[]> => {
  const { before, statements, after } = compileReport(plan, columns, input);
  const taken: T[] = [];
  try {
    for (const statement of before) await database.result(statement);
    for (const [index, compiled] of statements.entries()) {
      const rows = personRows(
        await boundedResult(database, compiled.statement, Math.floor(maxBytes / compiled.rowBytes)),
      );
      taken.push(take(plan.statements[index]!, peopleOf(rows, compiled)));
    }
  } finally {
    for (const statement of after) await database.result(statement);
  }
  return taken;
};

interface Grouped {
  readonly compiler: Compiler;
  readonly rowBytes: number;
}

/** A value of a product's right side is sorted, and then stands in a hash table. */
const PRODUCT_COLUMN_BYTES = 48;

/**
 * Allows for a group for each record. With less, the records would decide whether a range runs out
 * of memory and is halved, and that would show in the time (rule B4).
 */
export const groupBytes = ({ compiler, rowBytes }: Grouped, people: number, records: number): number => {
  const groupings = compiler.groupings.map(({ memory }) => ({
    count: Math.min(Math.max(people, records) * memory.perRecord, people * memory.groups),
    bytes: memory.bytes,
  }));
  const ofGroups = groupings.reduce((sum, { count, bytes }) => sum + count * bytes, 0);
  const ofProducts = records * PRODUCT_COLUMN_BYTES * compiler.productColumns.reduce((sum, count) => sum + count, 0);
  return Math.max(ofGroups + ofProducts, rowBytes * (groupings.at(-1)?.count ?? 0));
};

/** The bytes of the groups that one subject's pairs can make, if a limit chooses among rows. */
export const pairBytes = ({ compiler, rowBytes }: Grouped, records: number): number => {
  if (!compiler.hasLimitedProduct) return 0;
  const groupings = compiler.groupings.map(({ memory: { perRecord, groups, bytes } }) => ({
    count: perRecord === 1 ? 0 : Math.min(MAX_SUBJECT_PAIRS, records * perRecord, groups),
    bytes,
  }));
  const ofGroups = groupings.reduce((sum, { count, bytes }) => sum + count * bytes, 0);
  return Math.max(ofGroups, rowBytes * (groupings.at(-1)?.count ?? 0));
};

/** Statements run one after the other, so the one with the most groups decides. */
const weightOf = (plan: ResolvedSql, { before, statements }: CompiledReport): Weight => ({
  subject: 0,
  record: before.length > 0 ? 8 + 6 * plan.sources.length : 0,
  groups: (people, records) => Math.max(...statements.map((statement) => groupBytes(statement, people, records))),
  pairs: (records) => Math.max(...statements.map((statement) => pairBytes(statement, records))),
});

/** Runs the statements on each range of subjects in turn, and passes their outputs to `add`. */
const overRanges = <T>(
  execution: ExecutionContext,
  plan: ResolvedSql,
  take: (statement: PlanStatement, people: People) => T,
  add: (outputs: readonly T[]) => void,
): Promise<void> => {
  const { database, columns, files, memoryBytes } = execution;
  const addRange = async (subjects: SubjectRange): Promise<void> =>
    add(await runStatements(database, plan, columns, { ...files, subjects }, take, memoryBytes / 2));
  return forEachRange(execution, addRange, weightOf(plan, compileReport(plan, columns, files)));
};

/** The output has a statement's count of people clipped right after its other numbers. */
const withClippedCounts = (plan: ResolvedSql): ResolvedSql => ({
  ...plan,
  statements: plan.statements.flatMap((statement) => [statement, ...clippedCounts({ statements: [statement] })]),
});
const addOutputs = (cells: bigint[], outputs: readonly (readonly bigint[])[]): void => {
  for (const [place, number] of outputs.flat().entries()) cells[place]! += number;
};

export const runReport = async (execution: ExecutionContext, plan: ResolvedSql): Promise<PlanResult> => {
  const cells = Array.from({ length: outputSize(plan) }, () => 0n);
  await overRanges(execution, withClippedCounts(plan), boundedOutput, (outputs) => addOutputs(cells, outputs));
  return { cells, audience: new Uint8Array() };
};

export interface ReportWithSums {
  readonly result: PlanResult;
  /** The values of each sum of each statement, with nobody scaled down. */
  readonly sums: number[][][];
}

/** Gives the result of `runReport`, and the true sums from the same pass. No slice calls it. */
export const runReportWithSums = async (execution: ExecutionContext, plan: ResolvedSql): Promise<ReportWithSums> => {
  const cells = Array.from({ length: outputSize(plan) }, () => 0n);
  const totals = new Map<PlanStatement, number[][]>();
  const take = (statement: PlanStatement, people: People) => {
    let output: readonly bigint[] = [];
    const sums = unboundedSums(people, (same) => void (output = boundedOutput(statement, same)));
    return { statement, output, sums };
  };
  await overRanges(execution, withClippedCounts(plan), take, (taken) => {
    addOutputs(
      cells,
      taken.map(({ output }) => output),
    );
    for (const { statement, sums } of taken) {
      const before = totals.get(statement);
      totals.set(
        statement,
        sums.map((sum, s) => sum.map((value, i) => value + (before?.[s]?.[i] ?? 0))),
      );
    }
  });
  return {
    result: { cells, audience: new Uint8Array() },
    sums: plan.statements.map((statement) => totals.get(statement)!),
  };
};

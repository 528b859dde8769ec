/**
 * Compiles a plan into a job: a program that runs once for each person, and a collector that reads
 * its results. The plan's operators (`sql/`) compute a person's contribution, and the kernel
 * (`kernel/`) bounds it in the way that fits the kind of plan.
 *
 * A plan is a SQL report, one Vault's side of a join, a `spec.query`, or a computation by a
 * built-in program or a submitter's module. A person with more records than the plan's `recordCap`
 * is capped, and the program skips them.
 */
import { partialShapes } from '@scs/proto';
import { tablesRead, type Plan, type ProgramPlan, type QueryPlan } from '@scs/protocol/plan';
import {
  clippedCounts,
  outputSize,
  PlanError,
  rowLayout,
  sidePlan,
  tablesIn,
  unitsOf,
  type ResolvedJoin,
  type ResolvedSql,
  type RowField,
  type Statement,
} from '@scs/protocol/sql';
import { JOIN_KEY_BYTES, joinRowBytes } from '@scs/protocol/task';
import { builtInJob } from './compute/built-in.ts';
import { moduleJob } from './compute/module.ts';
import type { Job, PlanResult } from './execution-context.ts';
import { Program } from './kernel/program.ts';
import { addQuery } from './kernel/query-cells.ts';
import { addRow, type ColumnRange } from './kernel/rows.ts';
import { addStatement, type StatementTotals } from './kernel/statements.ts';
import { capacityOf, SLICE_MEMORY_BYTES } from './scan/capacity.ts';
import { statementOperators } from './sql/contributions.ts';
import { identifierOf, partialFields } from './sql/join-side.ts';
import type { PersonPart } from './sql/relations.ts';
import { queryOperators } from './sql/spec-query/operators.ts';

export interface ReportResult extends PlanResult {
  /** The values of each sum of each statement, with nobody clipped. No slice asks for them. */
  readonly unclipped?: number[][][];
}

/**
 * The number of capped people, which ends the output if the plan has a record cap. The output is in
 * fixed point, where one person counts as `unitsOf('1').bound`.
 */
const cappedCount = ({ recordCap }: Plan, people: number): bigint[] =>
  recordCap ? [BigInt(people) * unitsOf('1').bound] : [];

const compileReport = (report: ResolvedSql & PersonPart, keepsUnclipped: boolean): Job<ReportResult> => {
  const program = new Program(tablesIn(report));
  const compile = (statement: Statement): StatementTotals =>
    addStatement(program, statement, statementOperators(report, statement), { keepsUnclipped });
  const compiled = report.statements.map((statement) => ({
    totals: compile(statement),
    peopleAboveLimit: clippedCounts({ statements: [statement] }).map(compile),
  }));
  // A statement may also count the people who exceed a limit, such as that of a many-to-many join.
  // The output has that count right after the statement's other numbers.
  const inOutputOrder = compiled.flatMap(({ totals, peopleAboveLimit }) => [totals, ...peopleAboveLimit]);
  const collect: Job<ReportResult>['collect'] = (memory, { plan }) => ({
    result: (capped) => {
      const cells = [...inOutputOrder.flatMap(({ output }) => output(memory)), ...cappedCount(plan, capped)];
      const audience = new Uint8Array();
      if (!keepsUnclipped) return { cells, audience };
      return { cells, audience, unclipped: compiled.map(({ totals }) => totals.unclipped(memory)) };
    },
  });
  return { program, collect };
};

interface ReportOptions {
  readonly recordCap?: number | undefined;
  readonly keepsUnclipped?: boolean;
}

/**
 * Compiles a SQL report. `hasRoom` selects faster operators that need more memory. They are used if
 * a person at the record cap then fits into half of a slice's memory.
 */
export const reportJob = (
  report: ResolvedSql,
  { recordCap, keepsUnclipped = false }: ReportOptions = {},
): Job<ReportResult> => {
  if (recordCap !== undefined) {
    const job = compileReport({ ...report, hasRoom: true }, keepsUnclipped);
    if (capacityOf(job.program, { records: recordCap, subjects: 1 }, SLICE_MEMORY_BYTES / 2)) return job;
  }
  return compileReport(report, keepsUnclipped);
};

/** A row of a join is a key of so many uint32, and then a double for each field. */
const KEY_PARTS = JOIN_KEY_BYTES / Uint32Array.BYTES_PER_ELEMENT;
const FIRST_FIELD = JOIN_KEY_BYTES / Float64Array.BYTES_PER_ELEMENT;
const UINT32: ColumnRange = { low: 0, high: 2 ** 32 - 1 };
/** The time to copy one double of a row out of the kernel. */
const COPY_NS = 20;

/** The range of a field begins at the number that stands for NULL, if it has one. */
const rangeOfField = (field: RowField): ColumnRange => {
  const ifNull = field.kind === 'value' ? field.ifNull : undefined;
  return { low: ifNull ?? field.low, high: field.high };
};

/**
 * Compiles one side of a join. The rows are the result's `features`. Its sums are zeros, to which
 * the sidecar adds noise.
 */
const joinSideJob = (join: ResolvedJoin, domain: string): Job => {
  const side = join.sides.findIndex((one) => one.domain === domain);
  const part = sidePlan(join, side);
  const program = new Program(tablesIn(part));
  const fields = rowLayout(join, side);
  const ranges = [...Array.from({ length: KEY_PARTS }, () => UINT32), ...fields.map(rangeOfField)];
  const rowIn = addRow(program, ranges, (person) => {
    const { carries } = join.sides[side]!;
    const key = identifierOf(person, program.tables.length, join.identifier);
    const values = partialShapes(join, side).flatMap((shape, i) =>
      partialFields(person, part, carries[i]!.input, shape),
    );
    return [...key, ...values];
  });
  const doublesPerRow = joinRowBytes(fields.length) / Float64Array.BYTES_PER_ELEMENT;
  const collect: Job['collect'] = (memory, { plan, sizes }) => {
    const row = rowIn(memory);
    const doubles = new Float64Array(sizes.subjects * doublesPerRow);
    const keys = new Uint32Array(doubles.buffer);
    return {
      afterPerson: (place, isCapped) => {
        // A capped person's row stays zeros. Without an identifier, it never reaches the joiner.
        if (isCapped) return;
        const firstDouble = place * doublesPerRow;
        const firstUint32 = 2 * firstDouble;
        for (let i = 0; i < KEY_PARTS; i++) keys[firstUint32 + i] = row[i]!;
        for (let i = 0; i < fields.length; i++) doubles[firstDouble + FIRST_FIELD + i] = row[KEY_PARTS + i]!;
      },
      result: (capped) => ({
        cells: [...Array.from({ length: outputSize(join) }, () => 0n), ...cappedCount(plan, capped)],
        audience: new Uint8Array(),
        features: new Uint8Array(doubles.buffer),
      }),
    };
  };
  return { program, nsPerPerson: COPY_NS * doublesPerRow, collect };
};

const queryJob = (plan: QueryPlan): Job => {
  const program = new Program(tablesRead(plan));
  const totals = addQuery(program, plan, queryOperators(plan));
  const collect: Job['collect'] = (memory, { sizes }) => {
    // `entered[0]` is 1 if the person who has just run was counted in any cell.
    const entered = totals.entered(memory);
    const audience = new Uint8Array(plan.audience ? Math.ceil(sizes.subjects / 8) : 0);
    const result = (): PlanResult => ({ cells: totals.output(memory), audience });
    if (!plan.audience) return { result };
    const setAudienceBit = (place: number, isCapped: boolean): void => {
      if (!isCapped) audience[place >> 3]! |= entered[0]! << (place & 7);
    };
    return { afterPerson: setAudienceBit, result };
  };
  return { program, collect };
};

const programJob = (plan: ProgramPlan): Job => {
  const { program } = plan.compute;
  if (program.kind !== 'module') return builtInJob(plan, program);
  if (plan.kind === 'rows') throw new PlanError('Malformed', 'a module takes records, and not the rows of SQL');
  return moduleJob(plan, program);
};

/** Throws a PlanError if the plan is too large to be compiled. */
export const jobOf = (plan: Plan): Job => {
  switch (plan.kind) {
    case 'report':
      return reportJob(plan.sql, { recordCap: plan.recordCap });
    case 'join':
      return joinSideJob(plan.sql, plan.domain);
    case 'query':
      return queryJob(plan);
    case 'rows':
    case 'compute':
      return programJob(plan);
  }
};

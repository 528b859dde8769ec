/**
 * Compiles a plan: it puts the plan's operators behind the kernel's bound for that kind of plan.
 */
import { partialShapes } from '@scs/proto';
import { reportOf, tablesRead, type Plan } from '@scs/protocol/plan';
import {
  clippedCounts,
  isJoin,
  outputSize,
  rowLayout,
  sidePlan,
  tablesIn,
  unitsOf,
  type ResolvedJoin,
  type ResolvedSql,
} from '@scs/protocol/sql';
import { JOIN_KEY_BYTES, joinRowBytes } from '@scs/protocol/task';
import { builtInJob } from './compute/built-in.ts';
import { moduleJob } from './compute/module.ts';
import type { Job, PlanResult } from './execution-context.ts';
import { Program } from './kernel/program.ts';
import { addQuery } from './kernel/query-cells.ts';
import { addRow } from './kernel/rows.ts';
import { addStatement } from './kernel/statements.ts';
import { capacityOf, SLICE_MEMORY_BYTES } from './scan/capacity.ts';
import { statementOperators } from './sql/contributions.ts';
import { identifierOf, partialFields } from './sql/join-side.ts';
import type { PersonPart } from './sql/relations.ts';
import { queryOperators } from './sql/spec-query/operators.ts';

export interface ReportResult extends PlanResult {
  /** The values of each sum of each statement, with nobody clipped. No slice asks for them. */
  readonly unclipped?: number[][][];
}

/** The number of capped people in output units. It ends the output if the plan has a record cap. */
const cappedCount = ({ recordCap }: Plan, people: number): bigint[] =>
  recordCap ? [BigInt(people) * unitsOf('1').bound] : [];

const compileReport = (report: ResolvedSql & PersonPart, keepsUnclipped: boolean): Job<ReportResult> => {
  const program = new Program(tablesIn(report));
  // The output has a statement's count of people above a limit right after its other numbers.
  const totals = report.statements.map((statement) =>
    [statement, ...clippedCounts({ statements: [statement] })].map((one) =>
      addStatement(program, one, statementOperators(report, one), { keepsUnclipped }),
    ),
  );
  return {
    program,
    collect: (memory, { plan }) => ({
      result: (capped) => ({
        cells: [...totals.flat().flatMap(({ output }) => output(memory)), ...cappedCount(plan, capped)],
        audience: new Uint8Array(),
        ...(keepsUnclipped && { unclipped: totals.map(([statementTotals]) => statementTotals!.unclipped(memory)) }),
      }),
    }),
  };
};

interface ReportOptions {
  readonly recordCap?: number | undefined;
  readonly keepsUnclipped?: boolean;
}

/** A report gets the faster operators if a person at the cap then fits into half of a slice. */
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

const KEY_PARTS = JOIN_KEY_BYTES / Uint32Array.BYTES_PER_ELEMENT;
const FIRST_FIELD = JOIN_KEY_BYTES / Float64Array.BYTES_PER_ELEMENT;

/**
 * Compiles one side of a join. The rows are the result's `features`. Its sums are zeros, to which
 * the sidecar adds noise.
 */
const joinSideJob = (join: ResolvedJoin, domain: string): Job => {
  const side = join.sides.findIndex((one) => one.domain === domain);
  const part = sidePlan(join, side);
  const program = new Program(tablesIn(part));
  const fields = rowLayout(join, side);
  const ranges = [
    ...Array.from({ length: KEY_PARTS }, () => ({ low: 0, high: 2 ** 32 - 1 })),
    ...fields.map((field) => ({
      low: (field.kind === 'value' ? field.ifNull : undefined) ?? field.low,
      high: field.high,
    })),
  ];
  const rowIn = addRow(program, ranges, (person) => [
    ...identifierOf(person, program.tables.length, join.identifier),
    ...partialShapes(join, side).flatMap((shape, i) =>
      partialFields(person, part, join.sides[side]!.carries[i]!.input, shape),
    ),
  ]);
  const width = joinRowBytes(fields.length) / Float64Array.BYTES_PER_ELEMENT;
  const collect: Job['collect'] = (memory, { plan, sizes }) => {
    const row = rowIn(memory);
    const doubles = new Float64Array(sizes.subjects * width);
    const keys = new Uint32Array(doubles.buffer);
    return {
      afterPerson: (place, isCapped) => {
        // A row without an identifier never reaches the joiner.
        if (isCapped) return;
        for (let i = 0; i < KEY_PARTS; i++) keys[2 * place * width + i] = row[i]!;
        for (let i = 0; i < fields.length; i++) doubles[place * width + FIRST_FIELD + i] = row[KEY_PARTS + i]!;
      },
      result: (capped) => ({
        cells: [...Array.from({ length: outputSize(join) }, () => 0n), ...cappedCount(plan, capped)],
        audience: new Uint8Array(),
        features: new Uint8Array(doubles.buffer),
      }),
    };
  };
  return { program, nsPerPerson: 20 * width, collect };
};

const queryJob = (plan: Plan): Job => {
  const program = new Program(tablesRead(plan));
  const totals = addQuery(program, plan, queryOperators(plan));
  const collect: Job['collect'] = (memory, { sizes }) => {
    const entered = totals.entered(memory);
    const audience = new Uint8Array(plan.audience ? Math.ceil(sizes.subjects / 8) : 0);
    const afterPerson = (place: number, isCapped: boolean): void => {
      if (!isCapped) audience[place >> 3]! |= entered[0]! << (place & 7);
    };
    return { ...(plan.audience && { afterPerson }), result: () => ({ cells: totals.output(memory), audience }) };
  };
  return { program, collect };
};

/** Throws a PlanError if the plan is too large to be compiled. */
export const jobOf = (plan: Plan): Job => {
  const report = reportOf(plan);
  if (report)
    return isJoin(report) ? joinSideJob(report, plan.domain) : reportJob(report, { recordCap: plan.recordCap });
  if (!plan.compute) return queryJob(plan);
  const { program } = plan.compute;
  return program.kind === 'module' ? moduleJob(plan, plan.compute, program) : builtInJob(plan, plan.compute, program);
};

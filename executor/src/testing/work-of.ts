/** For tests: how much work a plan is, in rows and not in time. */
import { featuresOf, reportOf, type Plan } from '@scs/protocol/plan';
import { isJoin } from '@scs/protocol/sql';
import { compile } from '../sql/query.ts';
import { featureRows, recordsStatement } from '../sql/programs.ts';
import { compileReport } from '../sql/report.ts';
import { StartedDatabase } from '../locked-database.ts';
import type { PlanInputs } from '../run-plan.ts';
import { segmentPaths } from '../subject-ranges.ts';
import { rowsStatement } from '../sql/rows.ts';

const MEMORY_BYTES = 256 * 1024 * 1024;

interface Operator {
  readonly operator_name?: string;
  readonly operator_cardinality?: number;
  readonly children: readonly Operator[];
}
export interface Step {
  readonly name: string;
  readonly rows: number;
}
const stepsOf = ({ operator_name: name = '', operator_cardinality: rows = 0, children }: Operator): readonly Step[] => [
  { name, rows },
  ...children.flatMap(stepsOf),
];
const statementOf: typeof compile = (plan, columns, input) => {
  const program = plan.compute?.program;
  if (!program) return compile(plan, columns, input);
  return program.kind === 'module'
    ? recordsStatement(plan, program.inputs, columns, input)
    : rowsStatement(featureRows(plan, featuresOf(program)), columns, input);
};
/** Each step of the plan's statement, with the rows that it gave. */
export const workOf = async (plan: Plan, files: PlanInputs): Promise<readonly Step[]> => {
  const limits = { memoryBytes: MEMORY_BYTES, threads: 1 };
  using database = await (await StartedDatabase.start()).lock([...segmentPaths(files), files.eligible], limits);
  const columns = await database.columns(files.snapshot);
  const planned = reportOf(plan);
  const report = planned && !isJoin(planned) && compileReport(planned, columns, files);
  const statements = report
    ? [...report.before, ...report.statements.map(({ statement }) => statement)]
    : [statementOf(plan, columns, files)];
  const steps: Step[] = [];
  for (const { sql, parameters } of statements) {
    const rows = await database.rows({ sql: `EXPLAIN (ANALYZE, FORMAT json) ${sql}`, parameters });
    steps.push(...stepsOf(JSON.parse(String(rows[0]?.at(-1))) as Operator));
  }
  return steps;
};

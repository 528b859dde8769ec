/** Plans the signed text of a Task again, with the planner of this release. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { vaultChoiceText, type TaskSpec } from '@scs/protocol/resources';
import { decodeReportPlan, tablesOf } from '@scs/protocol/sql';
import type { Presentation } from './answer/presentation.ts';
import { presentationOf } from './asking/present.ts';
import { withKeysOf } from './planner/assemble/key-searches.ts';
import { planMismatch } from './planner/assemble/plan-mismatch.ts';
import { planReport } from './planner/plan-report.ts';
import { SqlError } from './planner/refusal.ts';
import { loadPostgres } from './postgres.ts';

export interface Replanned {
  /** The reason why the Task's plan or its Vaults don't follow from its text, if they don't. */
  readonly problem?: string | undefined;
  /** Absent if the plan does not answer the text. */
  readonly presentation?: Presentation | undefined;
}

export const replan = async (spec: TaskSpec, catalogue: Catalogue): Promise<Replanned> => {
  const { sql = '', sqlPlan = '' } = spec;
  try {
    const report = planReport({ text: sql, name: 'spec.sql' }, catalogue, await loadPostgres());
    const isChosen = report.join
      ? report.join.namedVaults.every((name) => spec.join?.vaults.some(({ vault }) => vault === name))
      : !report.vaults || vaultChoiceText(report.vaults) === vaultChoiceText(spec.coordination.vaults);
    const problem = isChosen ? planMismatch(sqlPlan, report, tablesOf(catalogue)) : 'the SQL text chooses other Vaults';
    if (problem) return { problem };
    const plan = decodeReportPlan(sqlPlan);
    return { presentation: presentationOf(withKeysOf(report, plan).statements, plan) };
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    return { problem: `the SQL text can't be planned: ${error.reason}` };
  }
};

/**
 * Plans the signed text of a Task again, with the planner of this release. If the signed plan
 * follows from the text, this yields the presentation, which says how to print the result.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Catalogue } from '@scs/protocol/catalogue';
import { vaultChoiceText, type TaskSpec, type VaultChoice } from '@scs/protocol/resources';
import { decodeReportPlan, encodeSqlPlan, PlanError, tablesOf } from '@scs/protocol/sql';
import { hasSumsOf, questionOf } from '@scs/protocol/rules';
import {
  asksEachSite,
  nextToAsk,
  onlyNames,
  partBehind,
  planAudience,
  planFit,
  planMismatch,
  planReport,
  reportBehind,
  SqlError,
  withKeysOf,
  type PlannedAudience,
  type Report,
} from '@scs/planner';
import { isBySite, PRESENTATION_OF_ROWS, type Presentation } from '@scs/planner/formats';
import { loadPostgres } from '@scs/planner/postgres';
import { presentationOf } from './asking/present.ts';

export interface Replanned {
  /** The reason why the Task's plan or its Vaults don't follow from its text, if they don't. */
  readonly problem?: string | undefined;
  /** Absent if the plan does not answer the text. */
  readonly presentation?: Presentation | undefined;
}

const OTHER_VAULTS = 'the SQL text chooses other Vaults';
/** Whether the Task asks the Vaults that its text chooses. True if the text chooses none. */
const asksChosen = ({ coordination }: TaskSpec, chosen: VaultChoice | undefined): boolean =>
  !chosen || vaultChoiceText(chosen) === vaultChoiceText(coordination.vaults);

/** A row by vault must be that of one Vault. A spec does not show whether it has the labels that the text chooses. */
const asksItsVaults = (spec: TaskSpec, report: Report): boolean => {
  if (!asksEachSite(report) || !decodeReportPlan(spec.sqlPlan ?? '').statements.some(isBySite))
    return asksChosen(spec, report.vaults);
  const [site, ...others] = onlyNames(spec.coordination.vaults) ?? [];
  return site !== undefined && others.length === 0 && (report.vaults?.names?.includes(site) ?? true);
};

/**
 * Checks the signed plan of a model fit or an audience against the new plan. `hasSumsOf` compares
 * normal forms, which outlast small changes of the planner. Throws PlanError.
 */
const replannedRows = (spec: TaskSpec, { sqlPlan, vaults }: Pick<PlannedAudience, 'sqlPlan' | 'vaults'>): Replanned => {
  if (!asksChosen(spec, vaults)) return { problem: OTHER_VAULTS };
  const signed = questionOf(spec, '');
  return hasSumsOf({ ...signed, sqlPlan }, signed)
    ? { presentation: PRESENTATION_OF_ROWS }
    : { problem: 'the plan gives other rows than the SQL text' };
};

export const replan = async (spec: TaskSpec, catalogue: Catalogue, planner?: number): Promise<Replanned> => {
  const { sql = '', sqlPlan = '' } = spec;
  try {
    const source = { text: sql, name: 'spec.sql', planner };
    const postgres = await loadPostgres();
    if (spec.audience) return replannedRows(spec, planAudience(source, spec.audience, catalogue, postgres));
    if (spec.fit) {
      const { columns, plan, vaults } = planFit(source, spec.fit, catalogue, postgres);
      if (!isDeepStrictEqual(columns, spec.fit.columns))
        return { problem: 'the fit has other columns than the SQL text' };
      return replannedRows(spec, { sqlPlan: encodeSqlPlan(plan), vaults });
    }
    // If the text has an open preliminary question, the Task answers that question instead.
    const report = nextToAsk(reportBehind(sqlPlan, planReport(source, catalogue, postgres), tablesOf(catalogue)));
    const isChosen = report.join
      ? report.join.namedVaults.every((name) => spec.join?.vaults.some(({ vault }) => vault === name))
      : asksItsVaults(spec, report);
    const problem = isChosen ? planMismatch(sqlPlan, report, tablesOf(catalogue)) : OTHER_VAULTS;
    if (problem) return { problem };
    const plan = decodeReportPlan(sqlPlan);
    return { presentation: presentationOf(withKeysOf(partBehind(report, plan), plan).statements, plan) };
  } catch (error) {
    if (error instanceof PlanError) return { problem: `the plan is not valid: ${error.message}` };
    if (!(error instanceof SqlError)) throw error;
    return { problem: `the SQL text can't be planned: ${error.reason}` };
  }
};

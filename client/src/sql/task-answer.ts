/** Reads a SQL Task that has run, by planning its signed text again. */
import { semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import type { Genesis } from '@scs/protocol/governance';
import { vaultChoiceText, type TaskSpec } from '@scs/protocol/resources';
import { tablesOf } from '@scs/protocol/sql';
import type { ProofBundle } from '../result/bundle.ts';
import type { ProofCheck } from '../verify/check.ts';
import { tryDecodeTaskRecord } from '../verify/task-record.ts';
import { answerStatements, type ReportAnswer } from './asking/ask.ts';
import { answersIn } from './asking/reuse.ts';
import type { ReleasedTask } from './asking/runner.ts';
import { planMismatch } from './planner/assemble/plan-mismatch.ts';
import type { Report } from './planner/model.ts';
import { SqlError } from './planner/refusal.ts';
import { planReport } from './planner/plan-report.ts';
import { loadPostgres } from './postgres.ts';

/** A proof carries the catalogue that its Task was resolved by, unless that is the genesis'. */
export const catalogueOf = (bundle: ProofBundle, genesis: Genesis): Catalogue | undefined => {
  const version = tryDecodeTaskRecord(bundle.task)?.semanticVersion;
  return [genesis.catalogue, bundle.catalogue].find((one) => one && semanticVersion(one) === version);
};

/** Throws SqlError. */
export const reportOf = async ({ sql = '' }: TaskSpec, catalogue: Catalogue): Promise<Report> =>
  planReport({ text: sql, name: 'spec.sql' }, catalogue, await loadPostgres());

export const foundBoundsOnly = ({ plan }: Pick<ReleasedTask, 'plan'>): boolean =>
  plan.statements.every(({ kind }) => kind === 'lengths');

/** Throws ScsError. */
export const answerOfTask = async (report: Report, release: ReleasedTask): Promise<ReportAnswer> => ({
  statements: answerStatements(report, answersIn(release), await loadPostgres()),
  paid: [release],
});

export const sqlCheck = async (spec: TaskSpec, catalogue: Catalogue | undefined): Promise<ProofCheck> => {
  const line = {
    name: 'sql',
    basis: 'recomputation',
    proves: 'the signed plan follows from the SQL text beside it',
  } as const;
  if (!catalogue) return { ...line, problem: "the task's catalogue is neither the genesis' nor in the proof" };
  try {
    const report = await reportOf(spec, catalogue);
    const isChosen = report.join
      ? report.join.namedVaults.every((name) => spec.join?.vaults.some(({ vault }) => vault === name))
      : !report.vaults || vaultChoiceText(report.vaults) === vaultChoiceText(spec.coordination.vaults);
    const problem = isChosen
      ? planMismatch(spec.sqlPlan ?? '', report, tablesOf(catalogue))
      : 'the SQL text chooses other Vaults';
    return { ...line, problem };
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    return { ...line, problem: `the SQL text can't be planned: ${error.reason}` };
  }
};

/**
 * Release 4 stored no presentation with a Task. So a frozen copy of its planner plans the text again, and this file
 * turns what comes out into a presentation (docs/design/planner.md, "Results outlive the planner").
 */
import type * as Frozen from './gen/release-4-planner.js';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { TaskSpec } from '@scs/protocol/resources';
import type { Presentation } from '@scs/planner/formats';
import { loadPostgres, PostgresError, type Postgres } from '@scs/planner/postgres';
import type { Replanned } from '../replanning.ts';

type Planner = typeof Frozen;

/** The frozen planner knows PostgreSQL's errors only by its own class. */
const postgresFor = (planner: Planner, postgres: Postgres): Frozen.Postgres => {
  const translated = <Result>(call: () => Result): Result => {
    try {
      return call();
    } catch (error) {
      throw error instanceof PostgresError ? new planner.PostgresError(error.message, error.position) : error;
    }
  };
  return {
    ...postgres,
    parse: (text) => translated(() => postgres.parse(text)),
    scan: (text) => translated(() => postgres.scan(text)),
    query: (sql, parameters) => translated(() => postgres.query(sql, parameters)),
  };
};

const presentedStatement = (
  planner: Planner,
  statement: Frozen.PlannedStatement,
  answeredBy: readonly number[],
  plan: Frozen.Plan,
): Presentation['statements'][number] => {
  const { text, title, blocks, rest, unlimitedRest, aggregatesChosenRows } = statement;
  const sources = answeredBy.map((index) => plan.statements[index]);
  return {
    text,
    title,
    answeredBy,
    blocks: blocks.map(({ keyCount, measures }) => ({ keyCount, measures })),
    aggregates: statement.aggregates.map((aggregate, i) => {
      const source = sources[i];
      const bounds = source?.kind === 'sums' ? source.sums.map(({ length }) => Number(length)) : [];
      const guessed = planner.guessedAmong(aggregate, bounds);
      return {
        block: blocks.indexOf(aggregate.block),
        keys: aggregate.keys,
        sums: aggregate.sums.map(({ label, unit, scale, maxLength, sensitivity, squaresOf }) => ({
          label,
          unit,
          scale,
          maxNorm: maxLength,
          sensitivity,
          squaresOf,
          isGuessed: guessed.includes(label),
        })),
        clipped: aggregate.clipped && { partials: aggregate.clipped.carries },
      };
    }),
    columns: statement.columns.map(({ name, measures, direct, unit, key }) => ({
      name,
      measures: measures.map(({ block, measure }) => ({
        block: blocks.indexOf(block),
        measure: block.measures.indexOf(measure),
      })),
      direct,
      unit,
      key: key && { block: blocks.indexOf(key.block), index: key.index },
    })),
    postProcessing: rest,
    unlimitedPostProcessing: unlimitedRest,
    aggregatesChosenRows,
  };
};

/** Release 4 printed any result that answers all of the text, whatever else its plan asks. */
const presentationOf = (planner: Planner, report: Frozen.Report, plan: Frozen.Plan): Presentation | undefined => {
  const aggregates = report.statements.flatMap((statement) => statement.aggregates);
  const labels = new Map(
    aggregates.flatMap(({ sums, sumKeys }) => sums.map(({ label }, i) => [sumKeys[i], label] as const)),
  );
  const histogramLabels = plan.statements.flatMap((planned) =>
    planned.kind === 'lengths'
      ? planned.histograms.map(({ of }) => labels.get(planner.sumKey(plan, planned, of)) ?? '')
      : [],
  );
  if (plan.statements.every(({ kind }) => kind === 'lengths')) return { statements: [], histogramLabels };
  const keys = plan.statements.map((planned) => planned.kind === 'sums' && planner.statementKey(plan, planned));
  if (!aggregates.every(({ key }) => keys.includes(key))) return undefined;
  const statements = report.statements.map((statement) => {
    const answeredBy = statement.aggregates.map(({ key }) => keys.lastIndexOf(key));
    return presentedStatement(planner, statement, answeredBy, plan);
  });
  return { statements, histogramLabels };
};

export const replanAsRelease4 = async (spec: TaskSpec, catalogue: Catalogue): Promise<Replanned> => {
  const { sql = '', sqlPlan = '' } = spec;
  const [planner, postgres] = await Promise.all([import('./gen/release-4-planner.js'), loadPostgres()]);
  try {
    const report = planner.planReport({ text: sql, name: 'spec.sql' }, catalogue, postgresFor(planner, postgres));
    const isChosen = report.join
      ? report.join.namedVaults.every((name) => spec.join?.vaults.some(({ vault }) => vault === name))
      : !report.vaults || planner.vaultChoiceText(report.vaults) === planner.vaultChoiceText(spec.coordination.vaults);
    const problem = isChosen
      ? planner.planMismatch(sqlPlan, report, planner.tablesOf(catalogue))
      : 'the SQL text chooses other Vaults';
    return { problem, presentation: presentationOf(planner, report, planner.decodeReportPlan(sqlPlan)) };
  } catch (error) {
    if (error instanceof planner.PlanError) return { problem: `the plan is not valid: ${error.message}` };
    if (error instanceof planner.SqlError) return { problem: `the SQL text can't be planned: ${error.reason}` };
    throw error;
  }
};

/**
 * Turns a study's file into ordinary reports and fits. It needs only the catalogue and the names of
 * the Vaults, so an analyst and an owner get the same plans.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { distinctNotes, once, quoteIdentifier, type Note } from '@scs/protocol/core';
import type { VaultChoice } from '@scs/protocol/resources';
import { encodeSqlPlan, type Table } from '@scs/protocol/sql';
import type { BaselineTable, Comparison } from '@scs/statistics/cohort';
import {
  asksEachSite,
  distinctAggregates,
  fitOfRows,
  formsOf,
  named,
  planReport,
  planRows,
  preliminariesOf,
  withNewestMethod,
  type MeasuredLimits,
  type PlannedRows,
  type Report,
  type SqlSource,
} from '@scs/planner';
import { type Postgres } from '@scs/planner/postgres';
import type { FitOptions } from '../api/options.ts';
import { planBaseline } from '../cohort/baseline.ts';
import { columnNamed } from '../cohort/columns.ts';
import { planComparison } from '../cohort/comparison.ts';
import { checkExpectations } from '../cohort/expected.ts';
import type { CohortAnalysis } from '../cohort/analysis.ts';
import { ignoring } from '../errors.ts';
import { approvableForm, useOfRows, wholePlan } from '../permissions/whole-plan.ts';
import { markConfusable } from '@scs/planner/marks';
import { SqlPrinter } from '../review/sql-printer.ts';
import { agreedChoice, vaultsOption } from '../sql/asking/budget-request.ts';
import { expectationsOf, fitNeed, forForecast, rolesIn } from './expectations.ts';
import { atField, errorAt, invalid, type Path, type StudyFile } from './file.ts';
import { planFlow, type Criterion } from './flow.ts';
import { earlierAnalysisOf } from './legacy/earlier-analyses.ts';
import type { Flow } from './result.ts';
import type { StepSpec } from './schema.ts';
import { filtered, pieceOf, readsCohort, withCohort } from './sql-text.ts';

interface Planning {
  readonly file: StudyFile;
  readonly catalogue: Catalogue;
  readonly postgres: Postgres;
  /** Set to leave out the planners after this one. */
  readonly planner?: number | undefined;
  /** The limits that a rehearsal has measured, by column. */
  readonly limits?: ReadonlyMap<string, MeasuredLimits | undefined>;
}

export interface PlannedCohort extends Planning {
  /** The statement without its criteria. */
  readonly sql: string;
  readonly criteria: readonly Criterion[];
  readonly rows: PlannedRows;
  readonly choice: VaultChoice | undefined;
  /** All SQL goes through it before a person reads it. */
  readonly printer: SqlPrinter;
}

/** The statement that a step asks, and its claim on the budget. */
interface Asked {
  readonly source: SqlSource;
  readonly tables: readonly Table[];
  /** The Vaults that its text chooses. */
  readonly vaults: VaultChoice | undefined;
  /** The form in which a Vault compares it with its approvals. */
  readonly question: { readonly sqlPlan: string; readonly terms?: string };
  /** Its need for budget, where a comparison of risks has 1. */
  readonly weight: number;
  /**
   * The factor on `weight` that follows from the file's expectations. It is set only for a step
   * that estimates an effect: a comparison or a fit.
   */
  readonly need?: number | undefined;
  /** The outcome and the exposure of an effect. */
  readonly mainColumns?: readonly string[];
  readonly outputs: readonly string[];
  readonly isOnCohort: boolean;
}

interface Analysed<Kind, Result> {
  readonly kind: Kind;
  readonly report: Report;
  readonly analysis: CohortAnalysis<Result>;
}

type Method =
  | Analysed<'flow', Flow>
  | Analysed<'baseline' | 'sites', BaselineTable>
  | Analysed<'comparison', Comparison>
  | { readonly kind: 'sql'; readonly report: Report }
  | { readonly kind: 'fit'; readonly options: FitOptions };

export type PlannedStep = Asked &
  Method & {
    readonly name: string;
    readonly title: string;
    readonly spec: StepSpec;
    /** The condition of its subgroup, as printed for people. */
    readonly where: string | undefined;
    /** The planner's warnings about the step's own SQL. Those about the cohort are left out. */
    readonly warnings: readonly Note[];
    /** The people of the cohort or of its subgroup. */
    readonly rows: PlannedRows;
    /** Gives the step with the SQL that its stored runs of releases 7 and 8 have, if that differs. */
    readonly earlier?: () => PlannedStep | undefined;
  };

export interface PlannedStudy extends PlannedCohort {
  /** The Vaults of the cohort. Empty where no cluster shows them. */
  readonly sites: readonly string[];
  readonly steps: readonly PlannedStep[];
}

/**
 * Stands in for today, which a study must not depend on. Without any day, the planner would advise
 * the user to write current_date.
 */
const ANY_DAY = '2000-01-01';
/** Throws ScsError if the statement depends on the current date. */
const checkUndated = <Planned extends Pick<Report, 'today'>>(planned: Planned): Planned => {
  if (planned.today === undefined) return planned;
  throw invalid("A study must mean the same on every day. State the day, as in DATE '2027-01-31'.");
};

const rowsOf = ({ file, catalogue, postgres, limits }: Planning, text: string): PlannedRows => {
  const rows = checkUndated(planRows({ text, name: file.name }, catalogue, postgres, ANY_DAY));
  return { ...rows, columns: rows.columns.map((column) => ({ ...column, measured: limits?.get(column.name) })) };
};

const LIMITS_TO_STATE = {
  keys: "find its groups. State the limits of what it groups by, as in WHERE day BETWEEN 'YYYY-MM-DD' AND 'YYYY-MM-DD'",
  subquery: 'answer its subquery across people. State a number or a list in the place of that subquery',
};

interface AskedReport extends Pick<Asked, 'source' | 'tables' | 'vaults' | 'question'> {
  readonly report: Report;
}

/** Plans a step's report. Throws ScsError if it needs a preliminary question or reads no table. */
const reportOf = ({ file, catalogue, postgres, planner }: Planning, text: string): AskedReport => {
  const report = checkUndated(planReport({ text, name: file.name, planner }, catalogue, postgres, ANY_DAY));
  const [earlier] = preliminariesOf(report);
  if (earlier)
    throw invalid(
      `This step can't be priced or approved in advance, because an earlier Task would have to ${LIMITS_TO_STATE[earlier.purpose]}.`,
    );
  if (asksEachSite(report))
    throw invalid('A step of SQL is one Task, and GROUP BY vault takes one for each Vault. Use a step of kind sites.');
  const plan = wholePlan(report);
  if (!plan) throw invalid('The statement reads no table.');
  const { source, tables, vaults } = report;
  return { report, source, tables, vaults, question: { sqlPlan: encodeSqlPlan(plan) } };
};

/** Adds the criteria to the cohort's statement one by one, so an error names the faulty one. */
const planCriteria = (planning: Planning, sql: string): Pick<PlannedCohort, 'criteria' | 'rows'> => {
  const { file, postgres } = planning;
  const criteria: Criterion[] = [];
  let rows = rowsOf(planning, sql);
  for (const [label, text] of Object.entries(file.spec.cohort.criteria)) {
    const path = ['cohort', 'criteria', label];
    criteria.push({ label, condition: atField(file, path, () => pieceOf(text, postgres)) });
    const conditions = criteria.map(({ condition }) => condition);
    rows = atField(file, path, () => rowsOf(planning, filtered(sql, conditions)));
  }
  return { criteria, rows };
};

/** Plans the cohort, and checks the fields that refer to it. Throws ScsError. */
export const planCohort = (planning: Planning): PlannedCohort => {
  const { file, postgres } = planning;
  const { cohort, labels, vaults } = file.spec;
  const planInOneLine = (): string => pieceOf(rowsOf(planning, cohort.sql).source.text, postgres);
  const sql = atField(file, ['cohort', 'sql'], planInOneLine, (position) => cohort.sql.slice(0, position));
  const { criteria, rows } = planCriteria(planning, sql);
  for (const column of Object.keys(labels)) atField(file, ['labels', column], () => columnNamed(rows, column, []));
  atField(file, ['cohort'], () => checkExpectations(rows, cohort.expect));
  const choice = atField(file, ['vaults'], () => agreedChoice(rows, vaultsOption(vaults)));
  return { ...planning, sql, criteria, rows, choice, printer: new SqlPrinter(planning.catalogue, postgres) };
};

/** Plans the SQL of a flow chart, a baseline table or a comparison. */
const planAnalysis = <Kind extends string, Result>(
  cohort: PlannedCohort,
  kind: Kind,
  analysis: CohortAnalysis<Result>,
): Asked & Analysed<Kind, Result> => {
  const { sql, weight, need, outputs } = analysis;
  return {
    ...reportOf(cohort, sql),
    kind,
    analysis,
    weight,
    need,
    outputs: outputs.map(markConfusable),
    isOnCohort: true,
  };
};

/** An adjusted model of 17 terms needs about 14 times the budget of a crude comparison. */
const WEIGHTS = { aggregate: 2, curves: 2, regression: 4, term: 0.6 };

const planSql = (cohort: PlannedCohort, sql: string, path: Path): Asked & Method => {
  const { file, postgres, rows } = cohort;
  const isOnCohort = readsCohort(sql, postgres);
  const withCohortIfRead = (text: string): string => (isOnCohort ? withCohort(text, rows.source.text, postgres) : text);
  const piece = atField(file, path, () => pieceOf(sql, postgres));
  const written = withCohortIfRead(sql);
  const prefixLength = written.length - sql.length;
  const textBefore = (position: number): string => sql.slice(0, Math.max(0, position - prefixLength));
  // The text is first planned as written, so that an error points to its line in the file. The Task
  // asks `piece`, the same text on one line and without comments.
  atField(file, path, () => reportOf(cohort, written), textBefore);
  const planned = reportOf(cohort, withCohortIfRead(piece));
  const { statements, join } = planned.report;
  const weight = WEIGHTS.aggregate * distinctAggregates(statements).length;
  return {
    ...planned,
    kind: 'sql',
    weight,
    outputs: [`the answer to ${cohort.printer.statement(piece)}`],
    isOnCohort: isOnCohort && !join,
  };
};

type FitStepSpec = Extract<StepSpec, { kind: FitOptions['kind'] }>;

/** Curves take a statement with no other columns than theirs. */
const rowsOfCurves = (
  cohort: PlannedCohort,
  spec: Extract<StepSpec, { kind: 'survival' }>,
  path: Path,
): PlannedRows => {
  const { file, rows } = cohort;
  const columns = (['time', 'event', 'by'] as const)
    .filter((role) => spec[role] !== undefined)
    .map((role) => atField(file, [...path, role], () => named(rows, spec[role]).name));
  const selected = [...new Set([rows.subject, ...columns])].map(quoteIdentifier).join(', ');
  return atField(file, path, () => rowsOf(cohort, `SELECT ${selected} FROM (${rows.source.text}) cohort`));
};

const planModel = (cohort: PlannedCohort, spec: FitStepSpec, path: Path, sites: readonly string[]): Asked & Method => {
  const { title: _title, budget: _budget, where, expect, ...asked } = spec;
  const study = cohort.file.spec;
  const isCurves = spec.kind === 'survival';
  const rows = isCurves ? rowsOfCurves(cohort, spec, path) : cohort.rows;
  const planned = atField(cohort.file, isCurves ? path : [...path, 'formula'], () =>
    fitOfRows(rows, withNewestMethod(asked), sites),
  );
  const { source, tables, vaults, fit, plan, training } = planned;
  const terms = JSON.stringify({ fit });
  const { outcome, exposure } = rolesIn(fit, rows);
  // A subgroup may narrow a column, so that the cohort's figures are impossible in it.
  const ofCohort = where === undefined ? forForecast(fit, study.cohort.expect) : {};
  return {
    kind: 'fit',
    options: { ...asked, expect: { ...ofCohort, ...expect } },
    source,
    tables,
    vaults,
    question: { sqlPlan: encodeSqlPlan(plan), terms },
    weight: isCurves ? WEIGHTS.curves : WEIGHTS.regression + WEIGHTS.term * training.features.length,
    need: fitNeed(fit, rows, expectationsOf(study, spec)),
    mainColumns: [outcome, exposure].flatMap((column) => column?.name ?? []),
    outputs: [useOfRows(terms)],
    isOnCohort: true,
  };
};

const planMethod = (cohort: PlannedCohort, spec: StepSpec, path: Path, sites: readonly string[]): Asked & Method => {
  const { file, rows } = cohort;
  switch (spec.kind) {
    case 'flow':
      return atField(file, path, () =>
        planAnalysis(cohort, spec.kind, planFlow(cohort.sql, rows.subject, cohort.criteria)),
      );
    case 'baseline':
    case 'sites':
      return atField(file, path, () => planAnalysis(cohort, spec.kind, planBaseline(spec, rows)));
    case 'comparison':
      return atField(file, path, () => {
        checkExpectations(rows, spec.expect);
        const analysis = planComparison(spec, rows, expectationsOf(file.spec, spec));
        return { ...planAnalysis(cohort, spec.kind, analysis), mainColumns: [spec.outcome, spec.by] };
      });
    case 'sql':
      return planSql(cohort, spec.sql, [...path, 'sql']);
    default:
      return planModel(cohort, spec, path, sites);
  }
};

const TITLES: Readonly<Record<Exclude<StepSpec['kind'], 'sql'>, string>> = {
  flow: 'Selection of the cohort',
  baseline: 'Baseline characteristics',
  sites: 'Characteristics by site',
  comparison: 'Unadjusted comparison',
  survival: 'Survival curves',
  linear: 'Linear regression',
  logistic: 'Logistic regression',
  poisson: 'Poisson regression',
  cox: 'Cox regression',
};

/** The cohort, with its rows narrowed by a step's condition. */
interface Subgroup extends PlannedCohort {
  readonly where: string;
}

/** Undefined if the step is about the whole cohort. */
const subgroupOf = (cohort: PlannedCohort, spec: StepSpec, path: Path): Subgroup | undefined => {
  const text = 'where' in spec ? spec.where : undefined;
  if (text === undefined) return undefined;
  return atField(cohort.file, [...path, 'where'], () => {
    const where = pieceOf(text, cohort.postgres);
    const conditions = [...cohort.criteria.map(({ condition }) => condition), where];
    return { ...cohort, where, rows: rowsOf(cohort, filtered(cohort.sql, conditions)) };
  });
};

const planStep = (cohort: PlannedCohort, name: string, spec: StepSpec, sites: readonly string[]): PlannedStep => {
  const { file } = cohort;
  const path = ['steps', name];
  if (spec.kind === 'sites' && cohort.rows.vaults)
    throw errorAt(
      file,
      path,
      invalid("This step chooses each Vault in turn. Move the cohort's choice into the field vaults."),
    );
  const subgroup = subgroupOf(cohort, spec, path);
  const people = subgroup ?? cohort;
  const method = planMethod(people, spec, path, sites);
  const ownSql = method.kind === 'sql' ? method.report.statements[0] : subgroup?.rows;
  const description = {
    name,
    title: spec.title ?? (spec.kind === 'sql' ? name : TITLES[spec.kind]),
    spec,
    where: subgroup && cohort.printer.condition(subgroup.where),
    warnings: distinctNotes(ownSql?.warnings ?? [], cohort.rows.warnings),
    rows: people.rows,
  };
  const step = { ...method, ...description };
  const earlier = once((): PlannedStep | undefined => {
    try {
      const older = earlierAnalysisOf(spec, people.rows);
      return older && { ...step, ...reportOf(people, older.analysis.sql), ...older };
    } catch (error) {
      return ignoring()(error);
    }
  });
  return { ...step, earlier };
};

/** Throws ScsError. */
export const planSteps = (cohort: PlannedCohort, sites: readonly string[]): PlannedStudy => ({
  ...cohort,
  sites,
  steps: Object.entries(cohort.file.spec.steps).map(([name, spec]) => planStep(cohort, name, spec, sites)),
});

/** The distinct questions of a step under each planner, the newest first. A new approval holds them all. */
export const questionsOf = (step: PlannedStep): Asked['question'][] => {
  if (step.kind === 'fit') return [step.question];
  const plans = Array.from(formsOf(approvableForm(step.report)), (form) => encodeSqlPlan(wholePlan(form)!));
  return Array.from(new Set(plans), (sqlPlan) => ({ sqlPlan }));
};

/** The cohort's statement and criteria, as printed for people. */
export const printedCohort = ({ sql, criteria, printer }: PlannedCohort): Pick<PlannedCohort, 'sql' | 'criteria'> => ({
  sql: printer.statement(sql),
  criteria: criteria.map(({ label, condition }) => ({ label, condition: printer.condition(condition) })),
});

/** A step has one answer, or one from each site. */
export const sitesAsked = ({ sites }: PlannedStudy, { kind }: PlannedStep): readonly (string | undefined)[] =>
  kind === 'sites' && sites.length > 0 ? sites : [undefined];

/**
 * Prepares a submitter's request for the owners who must approve it
 * (docs/design/governance.md, "Rules and approved statements"). A request holds a SQL text and a plan. The owners read
 * the text, but only the plan runs. So the text is planned again here, and is shown only if it covers the request's
 * plan. An approval then stands for the text's whole plan: all that any of its Tasks reads and releases.
 *
 * A preliminary question is one that must be answered before the rest of a report can be planned.
 * Its results, the findings, then become part of the text.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Catalogue } from '@scs/protocol/catalogue';
import { hasSumsOf, isCovered, partsOf, type CataloguePin, type StatementRequest } from '@scs/protocol/rules';
import { encodeSqlPlan, tablesOf, type ReportPlan } from '@scs/protocol/sql';
import { TaskSpec } from '@scs/protocol/resources';
import type { FitSpec } from '@scs/protocol/plan';
import {
  assemble,
  describePlan,
  distinctAggregates,
  fitsOnePlan,
  formsOf,
  hasFindings,
  isOfPlainSums,
  measurableSums,
  nextToAsk,
  overOf,
  planAudience,
  planFit,
  planMismatch,
  PLANNER_VERSION,
  planReport,
  preliminariesOf,
  reportBehind,
  SqlError,
  sumsStatement,
  withCentredParts,
  withoutRowParts,
  withLossesOf,
  type DraftStatement,
  type PrivateAggregate,
  type Report,
  type SqlSource,
} from '@scs/planner';
import { exceedsLimit, loadPostgres, type Postgres } from '@scs/planner/postgres';
import { markConfusable, markQuoted } from '@scs/planner/marks';
import { storedPage } from '../review/page-marks.ts';
import { SqlPrinter } from '../review/sql-printer.ts';
import { inOneLine } from '../one-line.ts';
import { pinOf, type PlannedText } from './pin.ts';

/**
 * Returns the histograms that a Task may release besides the aggregate's sums. A centred sum adds
 * up distances from the middle of a range, so the values' own size needs a histogram of the
 * uncentred values. The edges and weights here are placeholders.
 */
const sizingStatements = ({ relation, dimensions, sums, block }: PrivateAggregate): DraftStatement[] => {
  const histograms = sums.flatMap(({ uncentred }) => (uncentred ? { of: uncentred.of, edges: ['1'], weight: 1 } : []));
  if (histograms.length === 0 || !block.measures.every(isOfPlainSums)) return [];
  return [{ relation, statement: { kind: 'lengths', dimensions: [...dimensions], histograms } }];
};

const approvedAggregates = ({ statements }: Report): PrivateAggregate[] =>
  distinctAggregates(statements).map(withoutRowParts);

const draftsOf = (aggregate: PrivateAggregate): DraftStatement[] => [
  sumsStatement(withCentredParts(aggregate)),
  ...sizingStatements(aggregate),
];

/**
 * One plan with all that any Task of the report reads and releases. Its bounds are placeholders.
 */
export const wholePlan = (report: Report): ReportPlan | undefined => {
  const drafts = approvedAggregates(report).flatMap(draftsOf);
  return drafts.length > 0 ? assemble(overOf(report), drafts) : undefined;
};

const lossDraftsOf = (report: Report): DraftStatement[] =>
  (report.measuresLosses ? approvedAggregates(report) : [])
    .filter((aggregate) => measurableSums(aggregate).length > 0)
    .map((aggregate) => withLossesOf(sumsStatement(withCentredParts(aggregate)), measurableSums(aggregate)));

/** The report's statements that may measure the loss of each cell, with those losses. Undefined if there are none. */
export const planOfLosses = (report: Report): ReportPlan | undefined => {
  const drafts = lossDraftsOf(report);
  return drafts.length > 0 ? assemble(overOf(report), drafts) : undefined;
};

/** Hashes ignore centring and ties, which an approval must cover. */
const approvalKeyOf = (aggregate: PrivateAggregate): string =>
  JSON.stringify([
    aggregate.key,
    withCentredParts(aggregate).sums.map(({ of, limitedBy, sharedBound }) => [of, limitedBy, sharedBound]),
  ]);

/**
 * Lists the aggregates without centring, and then those that it changes. A Task that asks for a part without its whole
 * does not centre it. The uncentred ones are left out if one plan has no room for both.
 */
const withUncentredParts = (report: Report, catalogue: Catalogue): PrivateAggregate[] => {
  const aggregates = approvedAggregates(report);
  const centred = aggregates.filter(({ sums }) => sums.some(({ centring }) => centring));
  if (centred.length === 0) return aggregates;
  const plain = aggregates.map((one) => ({ ...one, sums: one.sums.map(({ centring: _centring, ...sum }) => sum) }));
  const both = [...plain, ...centred];
  return fitsOnePlan(assemble(overOf(report), both.flatMap(draftsOf)), tablesOf(catalogue)) ? both : aggregates;
};

/**
 * The plan that an owner approves, and the newest planner whose aggregates it holds. It begins with the oldest, because
 * a submitter's plugin or another Vault's approval may need those. Each later planner's are added while they fit.
 *
 * The losses come last, in statements of their own, as stored approvals have them.
 */
export const planToApprove = (
  report: Report,
  catalogue: Catalogue,
): { plan: ReportPlan | undefined; planner: number; hasLosses?: true } => {
  const [oldest = report, ...later] = [...formsOf(report)].toReversed();
  const held = withUncentredParts(oldest, catalogue);
  let approved = {
    plan: held.length > 0 ? assemble(overOf(oldest), held.flatMap(draftsOf)) : undefined,
    planner: oldest.planner,
  };
  for (const form of later) {
    if (!isDeepStrictEqual(overOf(form), overOf(oldest))) break;
    const known = new Set(held.map(approvalKeyOf));
    held.push(...withUncentredParts(form, catalogue).filter((one) => !known.has(approvalKeyOf(one))));
    const plan = held.length > known.size ? assemble(overOf(form), held.flatMap(draftsOf)) : undefined;
    if (plan && !fitsOnePlan(plan, tablesOf(catalogue))) break;
    approved = { plan: plan ?? approved.plan, planner: form.planner };
  }
  const lossDrafts = approved.planner === report.planner ? lossDraftsOf(report) : [];
  if (lossDrafts.length === 0) return approved;
  const plan = assemble(overOf(report), [...held.flatMap(draftsOf), ...lossDrafts]);
  return fitsOnePlan(plan, tablesOf(catalogue)) ? { ...approved, plan, hasLosses: true } : approved;
};

/**
 * Until its preliminary questions are answered, nothing shows in which form a report was approved.
 * So submitters and owners both take only the newest plans for it.
 */
export const approvableForm = (report: Report): Report =>
  [...formsOf(report)].flatMap(preliminariesOf).length > 0 ? { ...report, older: [] } : report;

interface PlannedApproval extends PlannedText {
  readonly catalogue: CataloguePin;
  readonly planner: number;
  readonly isPreliminary?: true;
}

export interface ReviewedRequest extends StatementRequest {
  /** The text, one line for each statement and without comments, if it is what would run. */
  readonly statement?: string;
  /** The reason why the text is not shown. */
  readonly problem?: string;
  /** The plan that was made here from the text. An approval is of this one. */
  readonly planned?: PlannedApproval;
  /** The description of what an approval allows. */
  readonly summary: string;
  readonly plan: readonly string[];
}

/** The request as the Vault has approved it, or else as an approval would leave it. */
export const approvalOf = (request: StatementRequest & Pick<ReviewedRequest, 'planned'>): StatementRequest =>
  request.planned && request.state !== 'approved' ? { ...request, ...request.planned, isTextChecked: true } : request;

const RowsTerms = TaskSpec.pick({ audience: true, fit: true });

/**
 * Plans a text as a report, or for the use of its rows that `terms` state. Undefined if it reads no
 * table. Throws SqlError.
 */
export const plannedForApproval = (
  source: SqlSource,
  { terms = '{}' }: Pick<StatementRequest, 'terms'>,
  catalogue: Catalogue,
  postgres: Postgres,
  today?: string,
): ReviewedRequest['planned'] => {
  const { audience, fit } = RowsTerms.parse(JSON.parse(terms));
  const pinned = (sql: string, sqlPlan: string, planner = PLANNER_VERSION): PlannedApproval => ({
    sql,
    sqlPlan,
    planner,
    catalogue: pinOf([{ sql, sqlPlan }], catalogue, postgres),
  });
  if (audience) {
    const rows = planAudience(source, audience, catalogue, postgres, today);
    return pinned(rows.source.text, rows.sqlPlan);
  }
  if (fit) {
    const rows = planFit(source, fit, catalogue, postgres, today);
    if (!isDeepStrictEqual(rows.columns, fit.columns))
      throw new SqlError('SqlInvalid', 'It has other columns than the fit states.', source, 0);
    return pinned(rows.source.text, encodeSqlPlan(rows.plan));
  }
  const report = approvableForm(planReport(source, catalogue, postgres, today));
  // While the report has an open preliminary question, the approval is of that question.
  const next = nextToAsk(report);
  const { plan, planner } = planToApprove(next, catalogue);
  if (!plan) return undefined;
  const planned = pinned(next.source.text, encodeSqlPlan(plan), planner);
  return next === report ? planned : { ...planned, isPreliminary: true };
};

const fitText = ({ kind, label, time, event, by, formula, risks, revision }: FitSpec): string => {
  const revisedSums = revision === undefined ? '' : ", including each term's bias and a numeric label's histogram";
  const sums = `each round's noised sums${revisedSums}`;
  const withRisks = risks === undefined ? '' : `, the risks with and without ${risks}`;
  if (formula !== undefined) return `the ${kind} regression ${formula}${withRisks}, and ${sums}`;
  if (kind === 'predictor') return `a predictor of ${label}, and ${sums}, including each column's histogram`;
  if (kind === 'cox') return `a Cox model of ${time} until ${event}, and ${sums}`;
  if (kind === 'survival') {
    const byGroup = by === undefined ? '' : ` by ${by}`;
    return `survival curves of ${time} until ${event}${byGroup}, and their noised counts`;
  }
  const model = kind === 'trees' ? 'boosted trees' : `a ${kind} regression`;
  return `${model} of ${label}${withRisks}, and ${sums}`;
};

/** Says what a Task does with the rows of its statement. `terms` are those of its request. */
export const useOfRows = (terms: string): string => {
  const { audience, fit } = RowsTerms.parse(JSON.parse(terms));
  if (fit) return markConfusable(inOneLine(fitText(fit)));
  if (!audience) return markQuoted(terms);
  const part =
    audience.best === undefined ? 'all' : `about the first ${Number((100 * Number(audience.best)).toFixed(4))}%`;
  const hours = Number((audience.expiresSeconds / 3600).toFixed(2));
  return `an audience of ${part} of these people, kept for ${hours} h, and its noised size`;
};

type Checked = Pick<ReviewedRequest, 'statement' | 'problem' | 'planned'>;

const PLAN_EXCEEDS_TEXT = 'the plan asks for something that the text does not';

/**
 * Whether the request is approved already, and its plan follows from the text. This accepts more
 * than `hasSumsOf`: a Task that needed no approval may have clipped its values within their
 * declared range, and so have other sums than the text's whole plan.
 */
const isApprovedPlanOfText = (
  request: StatementRequest,
  source: SqlSource,
  catalogue: Catalogue,
  postgres: Postgres,
): boolean => {
  if (request.state !== 'approved') return false;
  const tables = tablesOf(catalogue);
  const report = reportBehind(request.sqlPlan!, planReport(source, catalogue, postgres), tables);
  return !planMismatch(request.sqlPlan!, nextToAsk(report), tables);
};

/** The text as the owners read it: its statements, and the findings of preliminary questions. */
const displayedText = (text: string, catalogue: Catalogue, postgres: Postgres): string => {
  const statements = new SqlPrinter(catalogue, postgres).statements(text);
  // The submitter chooses the findings, and they decide the plan as constants do.
  const findings = postgres.scan(text).flatMap((token) => (hasFindings(token.text) ? markQuoted(token.text) : []));
  return [...statements, ...findings].join(';\n');
};

/**
 * Plans the text, and returns it for display if it covers the request's plan, or else a problem.
 */
const checkText = (request: StatementRequest, text: string, catalogue: Catalogue, postgres: Postgres): Checked => {
  const source = { text, name: 'The text' };
  const planned = plannedForApproval(source, request, catalogue, postgres);
  if (!planned) return { problem: PLAN_EXCEEDS_TEXT };

  // First, each sum of the request's plan must occur in the text's plan, under any groups and
  // bounds.
  const requestOfText = { ...request, ...planned, parameters: [], isTextChecked: true };
  // An owner's planner has made the plan of a checked approval, though a later one may give another.
  const hasSums =
    (request.state === 'approved' && request.isTextChecked) ||
    hasSumsOf(requestOfText, request) ||
    isApprovedPlanOfText(request, source, catalogue, postgres);
  if (!hasSums) return { problem: PLAN_EXCEEDS_TEXT };

  // Second, approving the text must cover the request's plan in full. This is skipped if the
  // request is approved, or if an owner's planner has made its plan from the text
  // (`isTextChecked`).
  const isDecided = request.state === 'approved' || request.isTextChecked;
  if (!isDecided) {
    const approvalOfText = { ...requestOfText, parts: partsOf(requestOfText) };
    if (!isCovered(request, [approvalOfText], tablesOf(catalogue)))
      return { problem: "the plan has the text's sums, but with weights, groups or bounds of its own" };
  }
  return { statement: displayedText(text, catalogue, postgres), planned: { ...planned, sql: text } };
};

/** PostgreSQL computes a text's constants, and a stranger's text can take any time. */
const PLANNING_SECONDS = 10;

const checkTextInTime = async (request: StatementRequest, text: string, catalogue: Catalogue): Promise<Checked> => {
  const postgres = await loadPostgres();
  try {
    const check = (): Checked => checkText(request, text, catalogue, postgres);
    return await postgres.whenReady(() => postgres.limited(check, PLANNING_SECONDS));
  } catch (error) {
    if (error instanceof SqlError) return { problem: inOneLine(`the text can't be planned: ${error.reason}`) };
    // No submitter's text may keep an owner from seeing the other requests.
    if (exceedsLimit(error)) return { problem: 'the text takes too long to plan, or too much memory' };
    return { problem: 'the planner fails on the text' };
  }
};

/** Plans a request's text here, because only its plan runs and a submitter can sign any text. */
export const reviewRequest = async (request: StatementRequest, catalogue: Catalogue): Promise<ReviewedRequest> => {
  const { sql = '', sqlPlan, terms = '', study } = request;
  if (study) {
    const plan = study.steps.flatMap((step) => [`step ${step.name}`, ...describePlan(step.sqlPlan).lines]);
    return { ...request, study: { ...study, page: storedPage(study.page) }, summary: `the study ${study.name}`, plan };
  }
  if (sqlPlan === undefined)
    return {
      ...request,
      summary: `a Task of class ${request.class}, with exactly these terms`,
      plan: [markQuoted(terms)],
    };
  const review = await checkTextInTime(request, sql, catalogue);
  const { summary, lines } = describePlan(approvalOf({ ...request, ...review }).sqlPlan ?? sqlPlan);
  return { ...request, ...review, summary, plan: lines };
};

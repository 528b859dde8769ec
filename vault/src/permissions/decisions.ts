/**
 * Applies an owner's decision to a request for approval, or refuses the decision (rule C5). A
 * request is about one statement, or about a study, which is a named list of statements.
 * `isTextChecked` means that the owner's own planner made the request's plan from its SQL text.
 */
import { identifierName, type Catalogue } from '@scs/protocol/catalogue';
import { ruleFor, type VaultSpec } from '@scs/protocol/resources';
import {
  changedSince,
  hasSumsOf,
  isAmong,
  lastChangeText,
  overturnedBy,
  parameterProblem,
  patternsOf,
  replacedBy,
  type Decision,
  type StatementRequest,
} from '@scs/protocol/rules';
import { decodeSignedPlan, isJoin, PlanError, scannedColumns, tablesIn, tablesOf } from '@scs/protocol/sql';
import { CodedError } from '@scs/runtime';
import { catalogueProblem } from './catalogue-check.ts';

/** Its message quotes nothing but the owners' own decisions. */
export class DecisionError extends CodedError<
  'RequestUnknown' | 'DecisionInvalid' | 'DecisionStale' | 'CatalogueMismatch'
> {}

export interface DecisionContext {
  readonly manifest: VaultSpec;
  readonly catalogue: Catalogue;
  readonly requests: readonly StatementRequest[];
  /** The number of a new request, and the present time. */
  readonly next: Pick<StatementRequest, 'number' | 'time'>;
}

type DecisionOf<Kind> = Extract<Decision, { kind: Kind }>;
type Scanned = Pick<StatementRequest, 'tables' | 'reads'>;

/** Returns the tables and columns of this Vault that a plan reads. */
const scannedHere = (sqlPlan: string, { domains }: VaultSpec): Scanned => {
  const plan = decodeSignedPlan(sqlPlan);
  const scanned = (isJoin(plan) ? plan.sides : [plan])
    .filter((part) => domains.some(({ name }) => name === part.domain))
    .flatMap((part) => tablesIn(part).map((table) => ({ table, columns: scannedColumns(part, table) })));
  const identifier = isJoin(plan) ? [identifierName(plan.identifier)] : [];
  return {
    tables: scanned.map(({ table }) => table),
    reads: scanned.flatMap(({ table, columns }) => [...columns, ...identifier].map((column) => ({ table, column }))),
  };
};

const requireScannedHere = (sqlPlan: string, manifest: VaultSpec): Scanned => {
  const scanned = scannedHere(sqlPlan, manifest);
  if (scanned.tables.length > 0) return scanned;
  throw new DecisionError('DecisionInvalid', 'the statement reads no table of this Vault');
};

/** Lists each table and each column once. */
const mergeScans = (scans: readonly Scanned[]): Scanned => {
  const tables = new Set(scans.flatMap((scan) => scan.tables));
  const allReads = scans.flatMap((scan) => scan.reads);
  const distinctReads = new Map(allReads.map((read) => [JSON.stringify(read), read]));
  return { tables: [...tables], reads: [...distinctReads.values()] };
};

const assertNeedsApproval = (submitter: string, manifest: VaultSpec): void => {
  if (ruleFor(manifest, submitter)?.statements !== 'approved')
    throw new DecisionError(
      'DecisionInvalid',
      `an approval would have no effect. First add to spec.rules: { actor: '${submitter}', statements: approved }`,
    );
};

/** Builds the request for a statement that an owner approves before any task asks it. */
const addedRequest = (
  { submitter, usage, parameters, planned }: DecisionOf<'add'>,
  { manifest, next }: DecisionContext,
): StatementRequest => {
  assertNeedsApproval(submitter, manifest);
  return {
    ...next,
    sql: planned.sql,
    sqlPlan: planned.sqlPlan,
    planner: planned.planner,
    ...requireScannedHere(planned.sqlPlan, manifest),
    submitter,
    state: 'approved',
    class: 'query',
    usage,
    isTextChecked: true,
    parameters,
    partners: [],
  };
};

/**
 * Builds the request for an approved study. An edited study replaces the one that a command
 * approved before.
 */
const approvedStudy = (
  decision: DecisionOf<'study'>,
  { manifest, requests, next }: DecisionContext,
): StatementRequest => {
  const { submitter, usage, planner } = decision;
  const { catalogue: _pin, ...study } = decision.study;
  assertNeedsApproval(submitter, manifest);
  const { tables, reads } = mergeScans(study.steps.map(({ sqlPlan }) => scannedHere(sqlPlan, manifest)));
  if (tables.length === 0) throw new DecisionError('DecisionInvalid', 'the study reads no table of this Vault');
  const { number, time } = replacedBy(decision, requests) ?? next;
  return {
    number,
    time,
    submitter,
    state: 'approved',
    class: 'query',
    usage,
    study,
    planner,
    tables,
    reads,
    parameters: [],
    partners: [],
  };
};

/** Gives an approved text a new plan. */
const renewedRequest = (
  request: StatementRequest,
  { sqlPlan, planner }: DecisionOf<'renew'>,
  manifest: VaultSpec,
): StatementRequest => {
  if (request.state !== 'approved' || !request.isTextChecked)
    throw new DecisionError('DecisionInvalid', `request ${request.number} has no approved text`);
  return { ...request, sqlPlan, planner, ...requireScannedHere(sqlPlan, manifest) };
};

const approvedRequest = (
  request: StatementRequest,
  decision: DecisionOf<'approve'>,
  manifest: VaultSpec,
): StatementRequest => {
  assertNeedsApproval(request.submitter, manifest);
  const { planned, parameters } = decision;
  const approved: StatementRequest = { ...request, state: 'approved', parameters };
  if (!planned) return approved;
  // The owner's plan replaces the task's, because that task may have been only the step that finds
  // the statement's bounds. The new plan must still contain all sums that the task asked for.
  if (!hasSumsOf({ ...request, ...planned }, request))
    throw new DecisionError('DecisionInvalid', `request ${request.number} asks for more than that text does`);
  const { sql, sqlPlan, planner } = planned;
  return { ...approved, sql, sqlPlan, planner, isTextChecked: true, ...requireScannedHere(sqlPlan, manifest) };
};

const applyDecision = (decision: Decision, context: DecisionContext): StatementRequest => {
  if (decision.kind === 'add') return addedRequest(decision, context);
  if (decision.kind === 'study') return approvedStudy(decision, context);

  const { manifest, requests } = context;
  const known = requests.find(({ number }) => number === decision.number);
  if (!known) throw new DecisionError('RequestUnknown', `there is no request ${decision.number}`);
  const { reason: _earlierReason, ...request } = known;
  if (decision.kind === 'decline') return { ...request, state: 'declined', reason: decision.reason };
  if (request.entry)
    throw new DecisionError(
      'DecisionInvalid',
      `request ${request.number} comes from the entry ${request.entry.name} of spec.approvals, so change it there. After a decline, give that entry a new name`,
    );
  if (decision.kind === 'renew') return renewedRequest(request, decision, manifest);
  return approvedRequest(request, decision, manifest);
};

/** Throws DecisionError if the decision would undo something that its owner has not seen. */
export const assertSeen = (decision: Decision, { requests, catalogue }: DecisionContext): void => {
  const unseen =
    changedSince(decision, requests) ??
    overturnedBy(decision, requests, tablesOf(catalogue)).find((declined) => !isAmong(declined, decision.seen ?? []));
  if (unseen) throw new DecisionError('DecisionStale', `you had not seen this change. ${lastChangeText(unseen)}`);
};

/** Returns the request as the decision leaves it. Throws DecisionError. */
export const requestAfter = (decision: Decision, context: DecisionContext): StatementRequest => {
  try {
    const request = { ...applyDecision(decision, context), decidedAt: context.next.time };
    const unfit = parameterProblem(request);
    if (unfit !== undefined) throw new DecisionError('DecisionInvalid', unfit);
    const problem = catalogueProblem(decision, context.catalogue);
    if (problem !== undefined) throw new DecisionError('CatalogueMismatch', problem);
    // A plan without a normal form could never be compared with a Task's.
    patternsOf(request);
    return request;
  } catch (error) {
    if (error instanceof SyntaxError) throw new DecisionError('DecisionInvalid', 'the terms of a step are no JSON');
    throw error instanceof PlanError ? new DecisionError('DecisionInvalid', error.message) : error;
  }
};

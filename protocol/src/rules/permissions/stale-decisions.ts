/**
 * Keeps an owner from undoing a decision that she has not seen (C5; docs/design/governance.md, "Rules and approved
 * statements"). A decision lists in `seen` the requests as its owner saw them. The Vault compares that list with each
 * request that the decision would replace or overturn.
 */
import type { Table } from '../../sql/tables.ts';
import {
  isCovered,
  partsOf,
  patternsOf,
  withoutLosses,
  type Decision,
  type Pattern,
  type SeenRequest,
  type StatementRequest,
} from './requests.ts';

export const seenOf = ({ number, state, deadline, decidedAt }: SeenRequest): SeenRequest => ({
  number,
  state,
  deadline,
  decidedAt,
});

export const isAmong = (request: SeenRequest, seen: readonly SeenRequest[]): boolean =>
  seen.some((one) => JSON.stringify(seenOf(one)) === JSON.stringify(seenOf(request)));

/** A study replaces the version that a command approved before. An added statement replaces nothing. */
export const replacedBy = (decision: Decision, requests: readonly StatementRequest[]): StatementRequest | undefined => {
  if (decision.kind === 'add') return undefined;
  if (decision.kind !== 'study') return requests.find(({ number }) => number === decision.number);
  const { submitter, study } = decision;
  return requests.find((one) => !one.entry && one.submitter === submitter && one.study?.name === study.name);
};

type Statement = Omit<Pattern, 'state'>;
type Approval = Extract<Decision, { kind: 'approve' | 'add' | 'study' }>;

const allowedBy = (approval: Approval, replaced: StatementRequest | undefined): Statement[] => {
  if (approval.kind === 'approve') {
    const { parameters, planned } = approval;
    const checked = planned && { sqlPlan: planned.sqlPlan, isTextChecked: true };
    return replaced ? patternsOf({ ...replaced, ...checked, parameters }) : [];
  }
  const plans = approval.kind === 'add' ? [approval.planned] : approval.study.steps;
  const parameters = approval.kind === 'add' ? approval.parameters : [];
  return plans.map((plan) => {
    const statement = { ...plan, usage: approval.usage, partners: [], parameters, isTextChecked: true };
    return { ...statement, parts: partsOf(statement) };
  });
};

/**
 * Lists the declined requests that a decision would undo, in whole or in part. A parameter, a file or a study can allow
 * a declined statement as well as its own number can. Throws PlanError.
 */
export const overturnedBy = (
  decision: Decision,
  requests: readonly StatementRequest[],
  tables: readonly Table[],
): StatementRequest[] => {
  if (decision.kind === 'decline' || decision.kind === 'renew') return [];
  const replaced = replacedBy(decision, requests);
  const submitter = decision.kind === 'approve' ? replaced?.submitter : decision.submitter;
  const inState = (state: StatementRequest['state']): StatementRequest[] =>
    requests.filter((one) => one.submitter === submitter && one.state === state);
  if (inState('declined').length === 0) return [];

  const before = inState('approved').flatMap(patternsOf);
  const added = allowedBy(decision, replaced);
  const isNew = (statement: Statement): boolean => !isCovered(statement, before, tables);
  // A request can wait only for a statement that no decline refused.
  const newlyAllowed = replaced?.state === 'waiting' && !replaced.study ? [] : added.filter(isNew).map(withoutLosses);
  return inState('declined').filter((declined) => {
    if (declined === replaced) return true;
    const refused = patternsOf(declined);
    return (
      refused.map(withoutLosses).some((one) => isCovered(one, [...before, ...added], tables) && isNew(one)) ||
      newlyAllowed.some((one) => isCovered(one, refused, tables))
    );
  });
};

/** Returns the request that the decision would replace, if that has changed since the decision's `seen`. */
export const changedSince = (
  decision: Decision,
  requests: readonly StatementRequest[],
): StatementRequest | undefined => {
  const replaced = replacedBy(decision, requests);
  return replaced && decision.seen && !isAmong(replaced, decision.seen) ? replaced : undefined;
};

/** Describes a request's last change in one sentence. A request that waited before and still does has expired. */
export const lastChangeText = ({ number, state, time, decidedAt = time, reason }: StatementRequest): string => {
  if (state === 'waiting') return `Request ${number} has expired.`;
  const minute = new Date(decidedAt).toISOString().slice(0, 16).replace('T', ' ');
  const told = `Request ${number} was ${state} on ${minute} UTC${reason === undefined ? '' : `: ${reason}`}`;
  return told.endsWith('.') ? told : `${told}.`;
};

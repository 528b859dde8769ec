/**
 * Predicts whether the owners' approvals cover a study's open steps and its total budget. An
 * `Order` is an answer that is still to be paid for. An `OwnRule` is a Vault's note to this
 * submitter, whose `statements` are the owners' decisions on single statements and on studies.
 */
import type { MicroRhoNumber } from '@scs/protocol/core';
import { standingOf } from '@scs/protocol/rules';
import { ScsError } from '../errors.ts';
import { inOneLine } from '../one-line.ts';
import type { OwnRule } from '../permissions/own-rules.ts';
import { inPercent, unitsOf } from './budget.ts';
import { errorAt, percentText } from './file.ts';
import { questionsOf, type PlannedStep } from './plan.ts';
import type { Order, StudyQuote } from './quote.ts';
import { microRhoOf } from '../sql/asking/sites/charge.ts';

const howToApprove = (vault: string): string => {
  const [namespace, name] = vault.split('/');
  return `Send the file to its owners, who run: kubectl symphony vault approve ${name} -n ${namespace} -f FILE --for SUBMITTER. An approval shows here within half a minute.`;
};

/** The open orders that would ask the Vault, and that none of these approvals covers. */
const unapprovedOrders = (quote: StudyQuote, vault: string, approvals: OwnRule['statements'], now: number): Order[] => {
  const { usage } = quote.study.file.spec;
  const asksVault = ({ context, obstacle }: Order): boolean =>
    !obstacle && context.vaults.some((one) => one.vault === vault);
  const isApproved = (step: PlannedStep, { context }: Order): boolean => {
    const partners = (context.terms.joined ?? []).map((member) => member.vault).filter((other) => other !== vault);
    return questionsOf(step).some(
      (form) => standingOf({ ...form, usage, partners }, approvals, now).state === 'approved',
    );
  };
  return quote.steps.flatMap(({ step, orders }) =>
    orders.filter((order) => asksVault(order) && !isApproved(step, order)),
  );
};

const notApproved = (vault: string, what: string): ScsError =>
  new ScsError('StatementNotApproved', `${vault} has not approved ${what}. ${howToApprove(vault)}`);

/** Says that the earlier runs and these orders exceed the Vault's approved total, if they do. */
const approvedTotalObstacle = (
  quote: StudyQuote,
  vault: string,
  orders: readonly Order[],
  approvedMicroRho: MicroRhoNumber,
): ScsError | undefined => {
  const runsInVault = quote.runs.filter(({ site }) => site === undefined || site === vault);
  const needed = microRhoOf([...runsInVault, ...orders]);
  if (needed <= approvedMicroRho) return undefined;
  const asPercent = (microRho: MicroRhoNumber): string => percentText(inPercent(microRho, unitsOf(quote.context)));
  const message = `${vault} has approved a total of ${asPercent(approvedMicroRho)}, and the study needs ${asPercent(needed)}. ${howToApprove(vault)}`;
  return errorAt(quote.study.file, ['budget'], new ScsError('StudyExhausted', message));
};

/** Says why one Vault would refuse: a withdrawn approval, an unapproved step, or the total. */
const obstacleIn = (quote: StudyQuote, { vault, statements }: OwnRule, now: number): ScsError | undefined => {
  const { file } = quote.study;
  const singleApprovals = statements.filter(({ study }) => !study);
  const studyApprovals = statements.filter(({ study }) => study?.name === file.spec.name);
  // An order that is approved as a single statement needs no approval of the study.
  const countedInTotal = unapprovedOrders(quote, vault, singleApprovals, now);
  if (countedInTotal.length === 0) return undefined;

  const [approval] = studyApprovals;
  if (!approval?.study) return errorAt(file, ['name'], notApproved(vault, 'this study'));
  if (approval.state === 'declined') {
    const message = `${vault} has withdrawn its approval: ${inOneLine(approval.reason ?? '')}`;
    return errorAt(file, ['name'], new ScsError('ApprovalDeclined', message));
  }
  const unapproved = unapprovedOrders(quote, vault, [...singleApprovals, ...studyApprovals], now);
  if (unapproved.length > 0) {
    const steps = unapproved.map(({ note }) => note.step);
    return errorAt(file, ['steps', steps[0]!], notApproved(vault, `${steps.join(', ')} in this form`));
  }
  return approvedTotalObstacle(quote, vault, countedInTotal, Number(approval.study.microRho));
};

/**
 * Checks each Vault that takes only approved statements, by the note it sealed to the submitter.
 */
export const approvalObstacles = (quote: StudyQuote, rules: readonly OwnRule[], now: Date): ScsError[] =>
  rules
    .filter(({ rule }) => rule.statements === 'approved')
    .flatMap((rule) => obstacleIn(quote, rule, now.getTime()) ?? []);

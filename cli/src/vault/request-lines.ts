/** Prints a request for approval. A submitter wrote parts of it, so each stays within its line. */
import { percentText } from '@scs/protocol/core';
import { needsCoins, type Policy } from '@scs/protocol/governance';
import { personLossText, privacyLoss } from '@scs/protocol/privacy';
import { stateAt } from '@scs/protocol/rules';
import { approvalOf, inOneLine, marksFact, parameterText, type ReviewedRequest } from '@scs/client/sql';
import { templateFacts, type Fact } from './template-facts.ts';

export interface RequestView {
  readonly now: Date;
  readonly policy: Policy | undefined;
  readonly nameOf: (address: string) => string;
  /** Shows the plan even beside a text that was checked. */
  readonly showsPlan: boolean;
}

const PRELIMINARY = 'this plan only finds values that the statement needs; its answer takes another approval';
/**
 * Advice for a text that was not shown. Planning can depend on the day or take long, so the next
 * attempt may end differently.
 */
const PLAN_ONLY = 'add --plan-only, or the approval may allow all of a text that you have not seen';

const timeText = (time: number): string => `${new Date(time).toISOString().slice(0, 16)}Z`;
const rows = (name: string, values: readonly string[]): string[] =>
  values.map((value, i) => {
    const indentation = /^ */.exec(value)?.[0];
    return `  ${(i === 0 ? name : '').padEnd(14)}${indentation}${inOneLine(value).trim()}`;
  });

const stateText = (request: ReviewedRequest, now: Date): string => {
  const { time, deadline = time, decidedAt = time } = request;
  const state = stateAt(request, now.getTime());
  if (state === 'waiting') return `waits until ${timeText(deadline)}`;
  return `${state} on ${timeText(state === 'expired' ? deadline : decidedAt)}`;
};

/**
 * Returns the privacy loss and the earnings. The requesting Task often only finds bounds, so the
 * most that the submitter can spend is shown too.
 */
const costFacts = ({ cost, share, usage }: ReviewedRequest, policy: Policy | undefined): Fact[] => {
  if (!cost) return [];
  const lossText = (amount: string): string => {
    const microRho = BigInt(amount);
    const ofVault = `${percentText(microRho, BigInt(cost.limit))} of this Vault's budget for ${usage}`;
    if (!policy) return ofVault;
    const { deltaExponent, actorShareBasisPoints } = policy.privacy;
    const ofSubmitter = percentText(microRho, (BigInt(cost.limit) * BigInt(actorShareBasisPoints)) / 10_000n);
    const loss = personLossText(privacyLoss({ microRho, vaults: 1 }, deltaExponent), 1);
    return `${ofSubmitter} of the submitter's budget, which is ${ofVault}; ${loss}`;
  };
  const maximumLines = share === undefined ? [] : [`all its Tasks, until budgets come back: up to ${lossText(share)}`];
  return [
    ['privacy loss', [`that Task: ${lossText(cost.microRho)}`, ...maximumLines]],
    ['earnings', policy && !needsCoins(policy) ? [] : [`${cost.earnings} SYM for that Task`]],
  ];
};

export const spentOfStudy = ({ taken = '0', microRho }: NonNullable<ReviewedRequest['study']>): string =>
  `${percentText(BigInt(taken), BigInt(microRho))} of its approved total`;

export const factLines = (facts: readonly Fact[]): string[] => facts.flatMap(([name, lines]) => rows(name, lines));

/** All that an owner is told beside the statement and its plan. The texts are not escaped yet. */
export const requestFacts = (request: ReviewedRequest, policy: Policy | undefined): Fact[] => {
  const { task, partners, parameters, reason, study } = request;
  const origin: Fact = ['manifest', request.entry ? [`the entry ${request.entry.name} of spec.approvals`] : []];
  const reasons: Fact = ['reason', reason === undefined ? [] : [reason]];
  if (study) return [...study.page, ['spent', study.taken === undefined ? [] : [spentOfStudy(study)]], origin, reasons];
  const columns = request.tables.map((table) => {
    const read = request.reads.filter((one) => one.table === table).map(({ column }) => column);
    return `${table}: ${read.join(', ') || 'no column'}`;
  });
  return [
    marksFact(request.statement === undefined ? request.plan : [request.statement]),
    ['preliminary', request.planned?.isPreliminary ? [PRELIMINARY] : []],
    ...templateFacts(approvalOf(request)),
    ['reads', columns],
    ['parameters', parameters.map(parameterText)],
    ['partners', partners.length > 0 ? [partners.join(', ')] : []],
    ['asked by', task === undefined ? [] : [`task ${task}`]],
    ...costFacts(request, policy),
    origin,
    reasons,
  ];
};

export const requestLines = (request: ReviewedRequest, { now, policy, nameOf, showsPlan }: RequestView): string[] => {
  const { number, submitter, usage, statement, problem, summary, plan } = request;
  const isAsWritten = request.planned && !request.planned.isPreliminary && approvalOf(request).isTextChecked;
  return [
    inOneLine(`Request ${number} of ${nameOf(submitter)}, for ${usage}, ${stateText(request, now)}`),
    ...rows('statement', statement?.split('\n') ?? (problem ? [`not shown, because ${problem}`] : [])),
    ...rows('runs', [summary, ...(showsPlan || !(request.study ?? isAsWritten) ? plan : [])]),
    ...rows('to approve', problem && request.state !== 'approved' ? [PLAN_ONLY] : []),
    ...factLines(requestFacts(request, policy)),
  ];
};

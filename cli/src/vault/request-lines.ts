/**
 * Prints a submitter's request that a Vault's owner approve a statement or a study. The page is a
 * list of facts, each a label with its lines. A fact without lines is not printed. The submitter
 * wrote some of the texts, so each is escaped to stay within its line.
 *
 * A request's plan is the form of its SQL that the Vault runs. `statement` is the SQL text, and is
 * set only if this machine has checked that it fits the plan. Otherwise `problem` may say why not.
 */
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
 * Advice for a text that could not be checked, and so was not shown. `vault approve` plans the text
 * again and may then succeed, because planning can depend on the day or take long.
 */
const PLAN_ONLY = 'add --plan-only, or the approval may allow all of a text that you have not seen';

const timeText = (time: number): string => `${new Date(time).toISOString().slice(0, 16)}Z`;

const LABEL_WIDTH = 14;
const labelledLines = (label: string, lines: readonly string[]): string[] =>
  lines.map((line, i) => {
    const margin = (i === 0 ? label : '').padEnd(LABEL_WIDTH);
    const indentation = /^ */.exec(line)?.[0];
    return `  ${margin}${indentation}${inOneLine(line).trim()}`;
  });

const stateText = (request: ReviewedRequest, now: Date): string => {
  const { time, deadline = time, decidedAt = time } = request;
  const state = stateAt(request, now.getTime());
  if (state === 'waiting') return `waits until ${timeText(deadline)}`;
  return `${state} on ${timeText(state === 'expired' ? deadline : decidedAt)}`;
};

/** A Vault's privacy budget for one usage, in millionths of rho. */
interface VaultBudget {
  readonly limit: bigint;
  readonly usage: string;
}

const lossText = (microRho: bigint, { limit, usage }: VaultBudget, policy: Policy | undefined): string => {
  const ofVault = `${percentText(microRho, limit)} of this Vault's budget for ${usage}`;
  if (!policy) return ofVault;
  const { deltaExponent, actorShareBasisPoints } = policy.privacy;
  const submitterLimit = (limit * BigInt(actorShareBasisPoints)) / 10_000n;
  const ofSubmitter = percentText(microRho, submitterLimit);
  const loss = personLossText(privacyLoss({ microRho, vaults: 1 }, deltaExponent), 1);
  return `${ofSubmitter} of the submitter's budget, which is ${ofVault}; ${loss}`;
};

/**
 * Returns the privacy loss and the earnings. `cost` is that of the requesting Task, which often is
 * only a small search for contribution bounds. So `share` is shown too: the most that all of the
 * submitter's Tasks can spend.
 */
const costFacts = ({ cost, share, usage }: ReviewedRequest, policy: Policy | undefined): Fact[] => {
  if (!cost) return [];
  const budget = { limit: BigInt(cost.limit), usage };
  const lossLines = [`that Task: ${lossText(BigInt(cost.microRho), budget, policy)}`];
  if (share !== undefined)
    lossLines.push(`all its Tasks, until budgets come back: up to ${lossText(BigInt(share), budget, policy)}`);
  const isFree = policy !== undefined && !needsCoins(policy);
  return [
    ['privacy loss', lossLines],
    ['earnings', isFree ? [] : [`${cost.earnings} SYM for that Task`]],
  ];
};

export const spentOfStudy = ({ taken = '0', microRho }: NonNullable<ReviewedRequest['study']>): string =>
  `${percentText(BigInt(taken), BigInt(microRho))} of its approved total`;

export const factLines = (facts: readonly Fact[]): string[] =>
  facts.flatMap(([label, lines]) => labelledLines(label, lines));

const columnsByTable = ({ tables, reads }: ReviewedRequest): string[] =>
  tables.map((table) => {
    const columns = reads.filter((read) => read.table === table).map(({ column }) => column);
    return `${table}: ${columns.join(', ') || 'no column'}`;
  });

const studyFacts = (study: NonNullable<ReviewedRequest['study']>): Fact[] => [
  ...study.page,
  ['spent', study.taken === undefined ? [] : [spentOfStudy(study)]],
];

const statementFacts = (request: ReviewedRequest, policy: Policy | undefined): Fact[] => {
  const { task, partners, parameters } = request;
  return [
    marksFact(request.statement === undefined ? request.plan : [request.statement]),
    ['preliminary', request.planned?.isPreliminary ? [PRELIMINARY] : []],
    ...templateFacts(approvalOf(request)),
    ['reads', columnsByTable(request)],
    ['parameters', parameters.map(parameterText)],
    ['partners', partners.length > 0 ? [partners.join(', ')] : []],
    ['asked by', task === undefined ? [] : [`task ${task}`]],
    ...costFacts(request, policy),
  ];
};

/** All that an owner is told beside the statement and its plan. The texts are not escaped yet. */
export const requestFacts = (request: ReviewedRequest, policy: Policy | undefined): Fact[] => {
  const { study, entry, reason } = request;
  const facts = study ? studyFacts(study) : statementFacts(request, policy);
  return [
    ...facts,
    ['manifest', entry ? [`the entry ${entry.name} of spec.approvals`] : []],
    ['reason', reason === undefined ? [] : [reason]],
  ];
};

const statementLines = ({ statement, problem }: ReviewedRequest): string[] => {
  if (statement !== undefined) return statement.split('\n');
  return problem ? [`not shown, because ${problem}`] : [];
};

/** An owner must see the plan, unless a study's page or a checked text says what would run. */
const needsPlan = (request: ReviewedRequest): boolean => {
  if (request.study) return false;
  if (!request.planned || request.planned.isPreliminary) return true;
  return !approvalOf(request).isTextChecked;
};

export const requestLines = (request: ReviewedRequest, { now, policy, nameOf, showsPlan }: RequestView): string[] => {
  const { number, submitter, usage, problem, summary, plan } = request;
  const heading = `Request ${number} of ${nameOf(submitter)}, for ${usage}, ${stateText(request, now)}`;
  const facts: Fact[] = [
    ['statement', statementLines(request)],
    ['runs', showsPlan || needsPlan(request) ? [summary, ...plan] : [summary]],
    ['to approve', problem && request.state !== 'approved' ? [PLAN_ONLY] : []],
    ...requestFacts(request, policy),
  ];
  return [inOneLine(heading), ...factLines(facts)];
};

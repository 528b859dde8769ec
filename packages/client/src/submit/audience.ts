/** Quotes and creates an audience: the people of a SELECT, whom each Vault keeps. */
import { randomBytes } from 'node:crypto';
import { asRho, epsilonFor, formatEpsilon, formatSym } from '@scs/protocol/core';
import { API_VERSION, TaskSpec, type Audience } from '@scs/protocol/resources';
import type { PlannedAudience } from '@scs/planner';
import type { Genesis } from '@scs/protocol/governance';
import { withRulesOn } from '../permissions/ruled-quote.ts';
import { DEFAULT_BUDGET_PERCENT, termsOf, type QuoteRequest } from '../sql/asking/budget-request.ts';
import { statementWarnings } from '../sql/asking/statement-warnings.ts';
import { specTermsOf, type QuoteContext } from '../sql/asking/quote-context.ts';
import { resolveTask, withAvailability, type ResolvedTask } from './resolve-task.ts';
import { longestDeadline, vaultsByGenesis, withQuorum } from '../task/sign-task.ts';
import { readOffers, type GroupView } from '../offers/group-view.ts';
import { deprecationsIn, lastingNotes, quoteAt, UNSIGNED, type Quote } from '../sql/quote/quote.ts';
import { connect } from '../kube/client.ts';
import { keysOf, type Settings } from '../settings.ts';
import { signPlanned } from '../sql/asking/cluster-runner.ts';
import { createOrReplace } from './reuse-name.ts';

export interface AudienceQuote extends Quote {
  /** Its result key is a placeholder. */
  readonly spec: TaskSpec;
  readonly resolved: ResolvedTask;
}

export const audienceEpsilon = (request: QuoteRequest, { epochRho, policy }: QuoteContext): string => {
  if (request.epsilon !== undefined) return request.epsilon;
  const { budget, maxDefaultRho = Infinity } = request;
  const defaultRho = Math.min(maxDefaultRho, epochRho * (DEFAULT_BUDGET_PERCENT / 100));
  const epsilon = epsilonFor(budget === undefined ? defaultRho : epochRho * (budget / 100));
  return formatEpsilon(epsilon < policy.privacy.maxEpsilonPerTask ? epsilon : policy.privacy.maxEpsilonPerTask);
};

/** Pays nothing. Throws ScsError. */
export const quoteAudience = async (
  planned: PlannedAudience,
  audience: Audience,
  request: QuoteRequest,
  view: GroupView,
): Promise<AudienceQuote> => {
  const offers = await readOffers(planned, termsOf(request, undefined, planned, 'audience'), view);
  const { source, tables } = planned;
  const use = { sql: source.text, tables, plan: () => planned.plan, terms: JSON.stringify({ audience }) };
  const context = await withRulesOn(offers, use, view);
  const { availability, terms, policy } = context;
  const spec = TaskSpec.parse({
    ...UNSIGNED,
    ...(terms.submitter && { submitter: terms.submitter }),
    ...specTermsOf({ ...context, quorum: 1 }, audienceEpsilon(request, context)),
    sql: planned.source.text,
    sqlPlan: planned.sqlPlan,
    audience,
    maxFee: request.maxFee ?? UNSIGNED.maxFee,
    deadlineSeconds: longestDeadline(policy),
  });

  const rules = { ...view.genesis, catalogue: view.catalogue, policy };
  const quorum = availability ? context.quorum : (terms.quorum ?? vaultsByGenesis(rules, spec));
  const assumed = resolveTask(spec, rules, undefined);
  const resolved = availability ? withAvailability(assumed, availability, quorum) : assumed;
  const { plan, expected } = resolved;
  const price = (resolved.price ?? resolved.quotes.at(-1)!).amount;
  const cost = { price, rho: asRho(plan.microRho), privacyLoss: expected.privacyLoss };
  const notes = [...statementWarnings(planned, context), ...deprecationsIn(spec, context), ...expected.warnings];
  const maxFee = terms.maxFee ?? price;
  return {
    ...quoteAt(cost, context, notes),
    spec: { ...withQuorum(spec, quorum), maxFee: formatSym(maxFee) },
    resolved: { ...resolved, quorum, maxFee },
  };
};

/** Signs and creates the Task, and returns its name. Throws ScsError. */
export const createAudience = async (
  settings: Settings,
  genesis: Genesis,
  quote: AudienceQuote,
  name = `audience-${randomBytes(4).toString('hex')}`,
): Promise<string> => {
  const { resultKey: _placeholder, ...spec } = quote.spec;
  const manifest = { apiVersion: API_VERSION, kind: 'Task', metadata: { name }, spec };
  const connection = { kube: connect(settings), genesis, keys: keysOf(settings), now: settings.now };
  const task = await signPlanned({ manifest, notes: lastingNotes(quote) }, connection, quote.quoteContext.policy);
  await createOrReplace(connection.kube, task, false);
  return name;
};

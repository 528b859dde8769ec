/** Chooses among a report's plans by the owners' approvals. */
import { choosePlan, formsOf, OLDEST_PLANNER, type Report } from '@scs/planner';
import type { Catalogue } from '@scs/protocol/catalogue';
import { remembered } from '@scs/protocol/core';
import { standingOf, type Question } from '@scs/protocol/rules';
import { encodeSqlPlan, type ReportPlan } from '@scs/protocol/sql';
import type { QuoteContext } from '../sql/asking/quote-context.ts';
import { ownRulesIn, type OwnRule } from './own-rules.ts';
import type { Asker } from './ruled-quote.ts';
import { approvableForm, planOfLosses, planToApprove, wholePlan } from './whole-plan.ts';

interface Group extends Pick<Asker, 'keys' | 'now'> {
  readonly catalogue: Catalogue;
}

const questionOf = (plan: ReportPlan | undefined): Question => ({
  usage: 'analytics',
  partners: [],
  sqlPlan: plan && encodeSqlPlan(plan),
});

/** One approval outweighs all requests. Then a form that an owner has seen beats a second request for the same text. */
const LEFT_TO_DECIDE = { approved: 0, waiting: 1000, declined: 1001, new: 1002 };

/** Returns the form that the owners know, or else the newest that all of them can approve. */
export const approvedForm = async (
  report: Report,
  { vaults, terms: { usage, joined = [] } }: QuoteContext,
  group: Group,
): Promise<Report> => {
  const rules = (await ownRulesIn(vaults, group.keys)).filter(({ rule }) => rule.statements === 'approved');
  if (rules.length === 0 || approvableForm(report) !== report) return report;
  const statesOf = remembered((form: Report) => {
    const question = questionOf(wholePlan(form));
    return rules.map(({ vault, statements }) => {
      const partners = joined.map((member) => member.vault).filter((other) => other !== vault);
      return standingOf({ ...question, usage, partners }, statements, group.now.getTime()).state;
    });
  });
  const fits = (form: Report): boolean => {
    const toAsk = rules.filter((_, i) => statesOf(form)[i] === 'new');
    if (form.planner === OLDEST_PLANNER || toAsk.length === 0) return true;
    // An approval that a note has no room for may hold only older plans.
    return !toAsk.some(({ mayBeCut }) => mayBeCut) && form.planner <= planToApprove(report, group.catalogue).planner;
  };
  return choosePlan(formsOf(report), {
    fits,
    approvalsLacking: (form) => rules.reduce((sum, _, i) => sum + LEFT_TO_DECIDE[statesOf(form)[i]!], 0),
  });
};

/**
 * Whether each owner has approved the losses of this form's cells, or is about to. An approval without them is never
 * asked for again.
 */
export const approvesLosses = async (
  form: Report,
  { vaults, terms: { usage, joined = [] } }: QuoteContext,
  group: Group,
): Promise<boolean> => {
  const rules = (await ownRulesIn(vaults, group.keys)).filter(({ rule }) => rule.statements === 'approved');
  const losses = rules.length > 0 && planOfLosses(form);
  if (!losses) return false;
  const isApproved = (plan: ReportPlan | undefined, { vault, statements }: OwnRule): boolean => {
    const partners = joined.map((member) => member.vault).filter((other) => other !== vault);
    return standingOf({ ...questionOf(plan), usage, partners }, statements, group.now.getTime()).state === 'approved';
  };
  const lacking = rules.filter((own) => !isApproved(losses, own));
  if (lacking.length === 0) return true;
  if (lacking.some((own) => own.mayBeCut || isApproved(wholePlan(form), own))) return false;
  return planToApprove(form, group.catalogue).hasLosses === true;
};

/** Chooses among a report's plans by the group's protocol version and the owners' approvals. */
import { choosePlan, formsOf, OLDEST_SQL_PLANNER, suitsGroup, type Report } from '@scs/planner';
import type { Catalogue } from '@scs/protocol/catalogue';
import { remembered, type ProtocolFeature } from '@scs/protocol/core';
import { hasSumsOf, standingOf, type Pattern, type Question } from '@scs/protocol/rules';
import { encodeSqlPlan, type ReportPlan } from '@scs/protocol/sql';
import { withoutFeature } from '../governance/policy.ts';
import type { QuoteContext } from '../sql/asking/quote-context.ts';
import { ownRulesIn, type OwnRule } from './own-rules.ts';
import type { Asker } from './ruled-quote.ts';
import { approvableForm, planOfLosses, planToApprove, wholePlan } from './whole-plan.ts';

interface Group extends Pick<Asker, 'keys' | 'now'> {
  readonly catalogue: Catalogue;
  readonly has: (feature: ProtocolFeature) => Promise<boolean>;
}

const questionOf = (plan: ReportPlan | undefined): Question => ({
  usage: 'analytics',
  partners: [],
  sqlPlan: plan && encodeSqlPlan(plan),
});

/** Whether a statement's forms differ only in cells or bins, which a Vault's note does not show. */
const differsUnseen = (newer: Report, older: Report): boolean =>
  newer.statements.some((statement, i) => {
    const before = older.statements[i]!;
    if (statement.aggregates.every(({ key }, at) => key === before.aggregates[at]?.key)) return false;
    const known = questionOf(wholePlan({ ...older, statements: [before] }));
    return hasSumsOf(known, questionOf(wholePlan({ ...newer, statements: [statement] })));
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
  if (rules.length > 0 && approvableForm(report) !== report) return report;
  const has: Group['has'] = (feature) => group.has(feature).catch(withoutFeature);
  /** The newest older form that a note's digests can't tell from this one. */
  const twinOf = (form: Report): Report | undefined => [...form.older].find((older) => differsUnseen(form, older));
  const statesOf = remembered((form: Report) => {
    const [question, twin] = [questionOf(wholePlan(form)), twinOf(form)];
    // An approval's planner shows that it holds this form, unless its parameters may lead to other bins.
    const mayHoldOnlyTwin = ({ planner = 0, parameters }: Pattern): boolean =>
      twin !== undefined && (planner <= twin.planner || parameters.length > 0);
    return rules.map(({ vault, statements }) => {
      const partners = joined.map((member) => member.vault).filter((other) => other !== vault);
      const stateUnder = (patterns: readonly Pattern[] = []) =>
        standingOf({ ...question, usage, partners }, patterns, group.now.getTime()).state;
      const { unclear, clear } = Object.groupBy(statements, (one) => (mayHoldOnlyTwin(one) ? 'unclear' : 'clear'));
      // A newer approval with the same digests may be of another text, which states its own bins.
      return stateUnder(unclear) === 'new' ? stateUnder(clear) : 'new';
    });
  });
  const fits = async (form: Report): Promise<boolean> => {
    if (form.planner === OLDEST_SQL_PLANNER) return true;
    const toAsk = rules.filter((_, i) => statesOf(form)[i] === 'new');
    if (toAsk.length === 0) return suitsGroup(form.planner, has);
    // An approval that a note has no room for may hold only older plans.
    if (twinOf(form) || toAsk.some(({ mayBeCut }) => mayBeCut)) return false;
    return form.planner <= planToApprove(report, group.catalogue).planner && suitsGroup(form.planner, has, true);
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
  const has: Group['has'] = (feature) => group.has(feature).catch(withoutFeature);
  return planToApprove(form, group.catalogue).hasLosses === true && suitsGroup(form.planner, has, true);
};

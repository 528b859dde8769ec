/**
 * Checks an entry of a Vault's `spec.approvals`. The entry has a text (SQL or a study) that people
 * review, and a plan that the Vault enforces. A Vault has no planner and can't tell whether they
 * agree, so this plans the text again and compares the two plans.
 */
import { isDeepStrictEqual } from 'node:util';
import { ruleFor, type ApprovalEntry, type VaultSpec } from '@scs/protocol/resources';
import { withoutLosses } from '@scs/protocol/rules';
import { EntryError, planOfEntry, type EntryPlan } from '@scs/proto';
import type { Fact } from '../template-facts.ts';
import { invalidEntry, planEntry, type GroupRules } from './plan-entry.ts';
import { ignoring } from '@scs/client/core';
import { plannersFrom } from '@scs/client/planner';

const statedPlan = (entry: ApprovalEntry): EntryPlan => {
  try {
    return planOfEntry(entry);
  } catch (error) {
    if (!(error instanceof EntryError)) throw error;
    throw invalidEntry(`A Vault refuses this entry, because ${error.message}.`);
  }
};

/** Stored entries also list each regression without its revision, which releases fewer sums. */
const withRevisedSteps = (stated: EntryPlan): EntryPlan => {
  if (!('steps' in stated)) return stated;
  const unrevised = (terms = '{}'): unknown =>
    JSON.parse(terms, (key, value) => (key === 'revision' ? undefined : value));
  const steps = stated.steps.map((step) => {
    const isRevised = (other: typeof step): boolean =>
      other.name === step.name &&
      other.sqlPlan === step.sqlPlan &&
      other.terms !== step.terms &&
      isDeepStrictEqual(unrevised(other.terms), JSON.parse(step.terms ?? '{}'));
    return stated.steps.find(isRevised) ?? step;
  });
  return { ...stated, steps: [...new Set(steps)] };
};

/** Stored entries may lack the loss of each cell, and then allow less than their text. */
const withoutItsLosses = (plan: EntryPlan): EntryPlan =>
  'steps' in plan ? { ...plan, steps: plan.steps.filter((step) => withoutLosses(step) === step) } : withoutLosses(plan);

/** Returns the part that says what may be asked: a study's name and steps, or the SQL's plan. */
const enforcedPart = (plan: EntryPlan) => ('steps' in plan ? [plan.name, plan.steps] : plan.sqlPlan);

/** Says how an entry's stated plan differs from the plan of its text, if it does. */
const difference = (stated: EntryPlan, recomputed: EntryPlan): string | undefined => {
  // A plan's `catalogue` has the digest of each table's definition, by the table's name.
  const changed = Object.keys(recomputed.catalogue).filter(
    (table) => table in stated.catalogue && stated.catalogue[table] !== recomputed.catalogue[table],
  );
  if (changed.length > 0)
    return `It was planned with another definition of ${changed.join(', ')}. Give --catalogue if the group has changed its tables, or else print the entry again.`;
  if (!isDeepStrictEqual(enforcedPart(stated), enforcedPart(recomputed)))
    return "Its plan is not the plan of its text, so it may allow something else, such as an earlier release's plans. Replace it with the output of vault approve --print.";
  if (isDeepStrictEqual(stated, recomputed)) return undefined;
  return 'Its total or its page does not follow from its text. Give --policy if the group has changed its policy, or else print the entry again.';
};

/** Returns the page of what the entry allows. Throws ScsError. */
export const checkEntry = async (
  entry: ApprovalEntry,
  spec: Pick<VaultSpec, 'rules' | 'domains' | 'approvals'>,
  group: GroupRules,
): Promise<readonly Fact[]> => {
  if (spec.approvals?.some((other) => other !== entry && other.name === entry.name))
    throw invalidEntry('Another entry has this name. Remove or rename one.');
  if (ruleFor(spec, entry.actor)?.statements !== 'approved')
    throw invalidEntry(`spec.rules lacks { actor: '${entry.actor}', statements: approved }, in this spelling.`);
  const stated = withRevisedSteps(statedPlan(entry));
  const isStated = ({ plan }: { plan: EntryPlan }): boolean =>
    isDeepStrictEqual(enforcedPart(stated), enforcedPart(plan));
  // An entry's format is frozen, and names no planner. An older planner may refuse the text.
  let planned = await planEntry(entry, 'The text', group);
  for (const planner of plannersFrom().slice(1))
    if (!isStated(planned))
      planned = (await planEntry(entry, 'The text', { ...group, planner }).catch(ignoring())) ?? planned;
  const { plan, facts } = planned;
  const problem = difference(stated, isStated({ plan: withoutItsLosses(plan) }) ? withoutItsLosses(plan) : plan);
  if (problem !== undefined) throw invalidEntry(problem);
  if (!spec.domains.some(({ name }) => name in plan.catalogue))
    throw invalidEntry('It reads no table of spec.domains.');
  return facts;
};

/** An approved text must have been planned with this Vault's own tables (rule C5). */
import type { Catalogue } from '@scs/protocol/catalogue';
import { tablesDiffering, type CataloguePin, type Decision } from '@scs/protocol/rules';

interface Planning {
  readonly pin: CataloguePin;
  readonly sqlPlans: readonly string[];
}

/** Undefined for a decision that brings no plan. */
const planningOf = (decision: Decision): Planning | undefined => {
  if (decision.kind === 'decline') return undefined;
  if (decision.kind === 'study')
    return { pin: decision.study.catalogue, sqlPlans: decision.study.steps.map(({ sqlPlan }) => sqlPlan) };
  const planned = decision.kind === 'renew' ? decision : decision.planned;
  return planned && { pin: planned.catalogue, sqlPlans: [planned.sqlPlan] };
};

/** Says why the decision's plans don't fit the Vault's catalogue, if so. Throws PlanError. */
export const catalogueProblem = (decision: Decision, catalogue: Catalogue): string | undefined => {
  const planning = planningOf(decision);
  if (!planning) return undefined;
  const differing = tablesDiffering(planning.pin, planning.sqlPlans, catalogue);
  if (differing.length === 0) return undefined;
  return `the approval was planned with another definition of ${differing.join(', ')} than this Vault serves. Review and approve it again`;
};

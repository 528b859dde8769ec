/** An approved text must have been planned with this Vault's own tables (rule C5). */
import type { Catalogue } from '@scs/protocol/catalogue';
import { tablesDiffering, type CataloguePin, type Decision } from '@scs/protocol/rules';

interface Planning {
  readonly pin: CataloguePin | undefined;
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

const UNPINNED = 'the approval does not say with which tables it was planned. Upgrade the plugin, and approve again';

/** Says why the decision's plans don't fit the Vault's catalogue, if so. Throws PlanError. */
export const catalogueProblem = (decision: Decision, catalogue: Catalogue, needsPin: boolean): string | undefined => {
  const planning = planningOf(decision);
  if (!planning) return undefined;
  if (!planning.pin) return needsPin ? UNPINNED : undefined;
  const differing = tablesDiffering(planning.pin, planning.sqlPlans, catalogue);
  if (differing.length === 0) return undefined;
  return `the approval was planned with another definition of ${differing.join(', ')} than this Vault serves. Review and approve it again`;
};

import type { Plan, PlanOf, PlanTerms, QueryPlan } from '../plan/plan.ts';

/** The fields that plans of all kinds have. */
export const somePlanTerms = (changes: Partial<PlanTerms> = {}): PlanTerms => ({
  domain: 'retail.purchase',
  usage: 'marketing',
  epsilon: 500_000n,
  microRho: 125_000n,
  minimumResultCardinality: 20,
  overlapBound: 1,
  ...changes,
});

/** A count of everybody. */
export const aQueryPlan = (changes: Partial<QueryPlan> = {}): QueryPlan => ({
  ...somePlanTerms(),
  kind: 'query',
  where: [],
  group: { cells: [{ label: 'all' }] },
  cellsPerSubject: 1,
  ...changes,
});

/** Narrows a plan to the kind that a test expects, and throws if it has another. */
export const ofKind = <Kind extends Plan['kind']>(kind: Kind, plan: Plan | undefined): PlanOf<Kind> => {
  if (plan?.kind !== kind) throw new Error(`expected a plan of kind ${kind}, and got ${plan?.kind}`);
  return plan as PlanOf<Kind>;
};

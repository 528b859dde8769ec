/** The class `compute`: a module, a rule, features, a model or SQL applied to each subject (T1). */
import type { Compute } from '../../resources/compute.ts';
import { termsOf } from '../../task/authorization.ts';
import { epsilonPrice, fuelPrice, vaultsPrice } from '../admission/fees.ts';
import { codeProblem } from '../admission/modules.ts';
import { resolveAudience, resolveCompute } from '../resolution/compute-plan.ts';
import { audienceProblem, computeProblem } from './compute-spec.ts';
import { predicatesProblem, submittedRoundProblem, type TaskClassRules } from './task-class.ts';

const conditionsProblem = (compute: Compute): string | undefined => {
  const features = compute.features ?? compute.score?.model.features ?? [];
  return predicatesProblem([compute, ...features].flatMap(({ where = [] }) => where));
};

export const computeClass: TaskClassRules = {
  sections: ['compute', 'audience'],
  rowsSection: 'audience',
  validate: (spec) =>
    (spec.audience
      ? audienceProblem(spec.audience, spec.usage)
      : (computeProblem(spec.compute!, spec.usage) ?? conditionsProblem(spec.compute!))) ??
    submittedRoundProblem(spec) ??
    codeProblem(spec),
  resolve: (spec, semantics, policy) => {
    const terms = termsOf(spec);
    return terms.audience
      ? resolveAudience(terms, terms.audience, semantics, policy)
      : resolveCompute(terms, terms.compute!, semantics, policy);
  },
  price: (policy, vaults, plan) => ({
    result: policy.fees.query.base,
    work: vaultsPrice(policy, vaults, plan) + fuelPrice(policy, vaults, plan) + epsilonPrice(policy, plan.epsilon),
  }),
  describe: ({ compute, audience }) => {
    if (!compute) return { kind: audience ? 'audience' : 'compute', where: [] };
    return { kind: compute.rule ? 'eligibility' : compute.score ? 'scoring' : 'computation', where: compute.where };
  },
};

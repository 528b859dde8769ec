/** The class `train`: a model that is trained in rounds, each a Task of its own (rules T1, I1). */
import { rhoOfEpsilon } from '../../core/amounts.ts';
import { onlyPredicts, type FitSpec } from '../../plan/fits/spec.ts';
import type { TaskSpec } from '../../resources/task.ts';
import type { Train } from '../../resources/train.ts';
import { termsOf } from '../../task/authorization.ts';
import { MAX_PARENT_NAME } from '../../task/rounds.ts';
import { ceilDiv, epsilonPrice, fuelPrice, totalOf, vaultsPrice } from '../admission/fees.ts';
import { codeProblem } from '../admission/modules.ts';
import { removedTrainingProblem } from '../resolution/removed-trainings.ts';
import { resolveTrain, roundPlans } from '../resolution/train-plan.ts';
import { predicatesProblem, submittedRoundProblem, type TaskClassRules } from './task-class.ts';

const trainProblem = (train: Train, { usage }: TaskSpec): string | undefined => {
  if (usage !== 'training') return `a model is trained for usage training, not ${usage}`;
  return predicatesProblem(train.where ?? []);
};

/**
 * Checks a fit's usage. A regression and a survival curve are statistics, so the consent to
 * analytics covers them.
 */
const fitProblem = ({ kind }: FitSpec, { usage }: TaskSpec): string | undefined => {
  const usages = onlyPredicts(kind) ? ['training'] : ['analytics', 'training'];
  return usages.includes(usage) ? undefined : `a fit of kind ${kind} is for usage ${usages.join(' or ')}, not ${usage}`;
};

/**
 * The first round pays the base fee. Every round pays one more Vault's fee for its aggregator, and
 * its share of the training's privacy cost.
 */
const roundPrice: TaskClassRules['price'] = (policy, vaults, plan) => {
  const { base, perVault } = policy.fees.query;
  const { output, round } = plan.compute!;
  const whole = epsilonPrice(policy, plan.epsilon);
  const privacy = output.kind === 'vector' ? ceilDiv(whole * output.microRho, rhoOfEpsilon(plan.epsilon)) : whole;
  return {
    result: (round!.index === 0 ? base : 0n) + perVault,
    work: vaultsPrice(policy, vaults, plan) + fuelPrice(policy, vaults, plan) + privacy,
  };
};

export const trainClass: TaskClassRules = {
  sections: ['train', 'fit'],
  rowsSection: 'fit',
  validate: (spec) =>
    submittedRoundProblem(spec) ??
    removedTrainingProblem(spec) ??
    (spec.fit ? fitProblem(spec.fit, spec) : trainProblem(spec.train!, spec)) ??
    codeProblem(spec),
  validateName: (name) =>
    name.length > MAX_PARENT_NAME
      ? `the name of a training has ${MAX_PARENT_NAME} characters at most, as its rounds are named after it`
      : undefined,
  resolve: (spec, semantics, policy) => resolveTrain(termsOf(spec), semantics, policy, spec.round),
  price: (policy, vaults, plan) => {
    if (plan.compute?.round) return roundPrice(policy, vaults, plan);
    const total = roundPlans(plan, policy).reduce((sum, round) => sum + totalOf(roundPrice(policy, vaults, round)), 0n);
    const { base } = policy.fees.query;
    return { result: base, work: total - base };
  },
  describe: ({ train, fit }) => ({ kind: (train ?? fit) ? 'model' : 'train', where: train?.model.label?.where ?? [] }),
};

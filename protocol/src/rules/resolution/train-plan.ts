/**
 * Resolves a training (rules T1, S6, I2). A round's plan follows from the signed terms and
 * `spec.round` alone, so each Vault and `verify` can derive it independently.
 */
import { parseEpsilon, rhoOfEpsilon } from '../../core/amounts.ts';
import { trainingOf, type PlanCompute, type PlanVector } from '../../plan/compute-plan.ts';
import type { PlanTraining } from '../../plan/models/plan.ts';
import { roundOf, roundRho } from '../../plan/models/training.ts';
import type { ProgramPlan } from '../../plan/plan.ts';
import { resolveTraining } from './model-plan.ts';
import type { Policy } from '../../governance/policy.ts';
import type { FitSpec } from '../../plan/fits/spec.ts';
import type { TaskTerms } from '../../resources/task.ts';
import type { TrainingRound, Train } from '../../resources/train.ts';
import { computePlan } from './compute-plan.ts';
import { featureResolverOf, resolveRecords } from './compute-program.ts';
import { fitTraining } from './fit-plan.ts';
import { invalid, resolved, type Resolved } from './outcome.ts';
import { removedTrainingProblem } from './removed-trainings.ts';
import type { Resolution, Semantics } from './semantics.ts';
import { resolveRows } from './sql-plan.ts';
import type { PricedPlan } from '../admission/fees.ts';

const tooManyRounds = (rounds: number): Resolved<Resolution<ProgramPlan>> =>
  invalid(`privacy.epsilon is too small to be shared among ${rounds} rounds`);

/** Resolves `spec.train`. The plan has the first round's output, which `roundPlans` replaces. */
const resolveTrainSection = (
  terms: TaskTerms,
  asked: Train,
  semantics: Semantics,
  policy: Policy,
): Resolved<Resolution<ProgramPlan>> => {
  const records = resolveRecords(semantics, asked);
  if (!records.ok) return records;
  const model = resolveTraining(asked.model, featureResolverOf(records.value));
  if (!model.ok) return model;
  const { value: training, used } = model.value;
  const epsilon = parseEpsilon(terms.privacy.epsilon);
  const outputs = roundOutputs(training, epsilon);
  if (outputs.some(({ microRho }) => microRho < 1n)) return tooManyRounds(training.rounds);
  const compute = { program: { kind: 'training', training }, output: outputs[0]! } as const;
  return computePlan(
    terms,
    policy,
    records.value,
    { value: compute, used },
    { epsilon, microRho: rhoOfEpsilon(epsilon) },
  );
};

/** Resolves `spec.fit`, a training over the rows of a SQL statement, in the same way. */
const resolveFitSection = (
  terms: TaskTerms,
  fit: FitSpec,
  semantics: Semantics,
  policy: Policy,
): Resolved<Resolution<ProgramPlan>> => {
  const training = fitTraining(fit);
  if (!training.ok) return training;
  const epsilon = parseEpsilon(terms.privacy.epsilon);
  const outputs = roundOutputs(training.value, epsilon);
  if (outputs.some(({ microRho }) => microRho < 1n)) return tooManyRounds(outputs.length);
  const compute = { program: { kind: 'training', training: training.value }, output: outputs[0]! } as const;
  return resolveRows(terms, semantics, policy, compute, { epsilon, microRho: rhoOfEpsilon(epsilon) });
};

/**
 * Returns the plan of `round`. Without a round it returns the plan of the whole training, which is
 * never run and costs the sum of all rounds.
 */
export const resolveTrain = (
  terms: TaskTerms,
  semantics: Semantics,
  policy: Policy,
  round?: TrainingRound,
): Resolved<Resolution> => {
  // A training that was admitted before its kind was removed ends here, at its next round.
  const removed = removedTrainingProblem(terms);
  if (removed !== undefined) return invalid(removed);
  const whole = terms.fit
    ? resolveFitSection(terms, terms.fit, semantics, policy)
    : resolveTrainSection(terms, terms.train!, semantics, policy);
  if (!whole.ok) return whole;
  const plans = roundPlans(whole.value.plan, policy);
  if (!round) {
    const microRho = plans.reduce((sum, plan) => sum + plan.microRho, 0n);
    return resolved({ ...whole.value, plan: { ...whole.value.plan, microRho } });
  }
  const { number, from, repeat } = round;
  const plan = plans[number - 1];
  if (!plan) return invalid(`the training has ${plans.length} rounds, and no round ${number}`);
  const isFirst = number === 1;
  const startsFromScratch = from === undefined;
  if (startsFromScratch !== isFirst) return invalid('every round but the first starts from a model');
  if (repeat !== undefined && isFirst) return invalid('the first round is never repeated');
  const compute = { ...plan.compute, round: { index: number - 1, ...(from !== undefined && { parameters: from }) } };
  return resolved({ ...whole.value, plan: { ...plan, compute } });
};

/** Divides a training's privacy cost among its rounds (rules I1, B4, B7). */
const roundOutputs = (training: PlanTraining, epsilon: bigint): readonly PlanVector[] =>
  Array.from({ length: training.rounds }, (_, index) => {
    const { length, bound } = roundOf(training, index);
    return { kind: 'vector', length, bound, microRho: roundRho(training, index, rhoOfEpsilon(epsilon)) };
  });

/**
 * Returns the plans of a whole training's rounds, or none for any other plan. Each round keeps the
 * training's epsilon and costs at least the policy's minimum per task.
 */
export const roundPlans = <P extends PricedPlan>(
  whole: P,
  { privacy }: Policy,
): readonly (P & { readonly microRho: bigint; readonly compute: PlanCompute })[] => {
  const { compute, epsilon } = whole;
  const training = trainingOf(compute);
  if (!compute || !training || compute.round) return [];
  const least = privacy.leastMicroRhoPerTask ?? 0n;
  return roundOutputs(training, epsilon).map((output, index) => ({
    ...whole,
    microRho: output.microRho > least ? output.microRho : least,
    compute: { ...compute, output, round: { index } },
  }));
};

/**
 * Builds a model card, which describes a model's training data, privacy cost, quality and proof.
 */
import { formatEpsilon, rhoOfEpsilon } from '@scs/protocol/core';
import {
  domainsRead,
  ONE,
  range,
  roundRho,
  total,
  type Feature,
  type ModelFinding,
  type ModelQuality,
  type ModelSpec,
  type ModelState,
  type Plan,
  type LearnerTraining,
} from '@scs/protocol/plan';
import { privacyLoss } from '@scs/protocol/privacy';
import type { Coverage } from '@scs/protocol/task';
import { itemFeature } from '@scs/protocol/rules';
import { aucOf } from '@scs/statistics/fit';
import { weightsOf } from './weights.ts';

export interface TrainingOutcome {
  readonly task: string;
  readonly spec: ModelSpec;
  readonly plan: Plan;
  readonly training: LearnerTraining;
  readonly state: ModelState;
  readonly stoppedBy: string | undefined;
  /** The numbers of the rounds that an outage made the Vaults pay for twice. */
  readonly spentInVain?: readonly number[];
  /** The Vaults of the last round. One that is missing may have taken part in earlier rounds. */
  readonly coverage?: Coverage | undefined;
  /** The warning that a Vault did not answer the challenge of a round. */
  readonly unconfirmed?: string | undefined;
  /** One entry for each available round. */
  readonly proof: readonly {
    readonly task: string;
    readonly vaults: readonly string[];
    readonly envelope: string | undefined;
    readonly sealedResult: string | undefined;
    readonly transaction: string | undefined;
  }[];
}

export const featuresOf = ({ spec, training }: TrainingOutcome): Feature[] =>
  spec.features ?? training.features.map(({ name }) => itemFeature(spec.items!, name));

const sentences: Record<
  ModelFinding['code'],
  (feature: string | undefined, subjects: ModelState['subjects']) => string
> = {
  LabelsMissing: (_, { all, yes = 0, no = 0 }) =>
    `Only about ${yes + no} of ${all} subjects have a label. The model knows nothing of the others; widen label.known.`,
  LabelConstant: (_, { yes, no }) =>
    `About ${yes} labels are yes and ${no} are no, and noise alone explains the rarer. Training has stopped; change the label, or raise epsilon.`,
  FeatureConstant: (feature) =>
    `Feature ${feature} varies no more than the noise does. Remove it, or bring its "most" near its usual values.`,
  LabelLeaks: (feature) =>
    `${feature === undefined ? 'Some feature' : `Feature ${feature}`} all but equals the label. Check that its days end before the label's begin.`,
};

/**
 * For each edge between two bands of scores, highest first, counts the subjects who score at least
 * that edge. An edge is in log-odds times `ONE`, and `chance` is the same as a probability. `no`
 * and `yes` hold each band's noised count by label, and band i + 1 begins at edge i.
 */
const reachOf = ({ edges, no, yes }: NonNullable<ModelQuality['bands']>) =>
  edges
    .map((edge, i) => {
      const above = (counts: readonly number[]) => counts.slice(i + 1).reduce((a, b) => a + b, 0);
      const labelledNo = Math.max(above(no), 0);
      const labelledYes = Math.max(above(yes), 0);
      return {
        chance: Number((1 / (1 + Math.exp(-edge / ONE))).toPrecision(3)),
        subjects: labelledNo + labelledYes,
        yes: labelledYes,
      };
    })
    .toReversed();
/** Converts the model's quality from thousandths into plain numbers. */
const qualityOf = ({ metric, value, noise, baseline, after, bands }: ModelQuality) => ({
  metric,
  value: value / 1000,
  noise: noise / 1000,
  interval: metric === 'auc' ? aucOf({ value, noise }) : undefined,
  baseline: baseline / 1000,
  afterRound: after,
  reach: bands && reachOf(bands),
});

/**
 * Computes the privacy cost of the rounds that ran. `epsilon` is the Task's setting. The others are
 * a person's privacy loss: `epsilonAtDelta` in one Vault, `loss` over the Task's Vaults, and
 * `epsilonAtOverlap` over as many Vaults as may hold one person (`overlapBound`).
 */
const privacyOf = ({
  plan: { epsilon, overlapBound },
  training,
  state,
  coverage,
  spentInVain = [],
}: TrainingOutcome) => {
  const chargedRounds = [...range(state.rounds), ...spentInVain.map((number) => number - 1)];
  const microRho = total(chargedRounds.map((round) => roundRho(training, round, rhoOfEpsilon(epsilon))));
  const lossIn = (vaults: number) => privacyLoss({ microRho, vaults, overlapBound });
  const inOne = lossIn(1);
  const vaults = coverage?.total ?? overlapBound;
  return {
    loss: { ...lossIn(vaults), vaults },
    epsilon: formatEpsilon(epsilon),
    microRho: Number(microRho),
    delta: inOne.delta,
    epsilonAtDelta: inOne.epsilon,
    overlapBound,
    epsilonAtOverlap: lossIn(overlapBound).epsilon,
  };
};

export const modelCardOf = (trained: TrainingOutcome) => {
  const { task, spec, plan, training, state, stoppedBy, coverage, unconfirmed, proof } = trained;
  return {
    coverage,
    task,
    domains: domainsRead(plan),
    usage: plan.usage,
    subjects: state.subjects,
    privacy: privacyOf(trained),
    rounds: { done: state.rounds, planned: training.rounds, stoppedBy },
    quality: state.quality && qualityOf(state.quality),
    warnings: [
      ...(unconfirmed === undefined ? [] : [{ code: 'ChallengeUnanswered', message: unconfirmed }]),
      ...state.findings.map(({ code, feature }) => ({
        code,
        message: sentences[code](feature === undefined ? undefined : training.features[feature]?.name, state.subjects),
      })),
    ],
    features: featuresOf(trained),
    label: spec.label,
    model: weightsOf({ ...training, parameters: state.parameters }),
    proof,
  };
};
export type ModelCard = ReturnType<typeof modelCardOf>;

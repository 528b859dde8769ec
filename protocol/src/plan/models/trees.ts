/**
 * Gradient-boosted trees, one batch per round. Their splits are drawn before the round, which then
 * only sums gradient and curvature in each leaf (Maddock et al., "Federated Boosted Decision Trees
 * with Differential Privacy", 2022). Round 0 counts the labels along each feature, so that splits
 * which separate them are drawn more often. All nodes of a level share one split.
 *
 * The parameters are the label's log-odds, then for each tree three pairs of feature and threshold,
 * and eight leaves. The batch that the next round fits comes last and has zeros for leaves, so the
 * parameters are a complete model after every round.
 */
import { integerSqrt } from '../../privacy/gaussian.ts';
import { aucOf } from './auc.ts';
import { atLeast, BIG_ONE, sigmoid, logOdds, ONE, range, ceilSqrt, total, clampToNumber } from './fixed-point.ts';
import { labelOf, type Learner, type VectorSegment, type Scorer } from './learner.ts';
import type { PlanFeature, PlanTraining, FeatureRow } from './plan.ts';
import { scaleOf } from './scale.ts';

const DEPTH = 3;
const LEAVES = 8;
const TREE_PARAMETERS = 2 * DEPTH + LEAVES;
const BATCH = 8;
const BINS = 8;
const MAX_LEAF = 64 * ONE;

export interface Tree {
  /** Split i adds 2^i to the leaf's index when the feature is at least the threshold. */
  readonly splits: readonly { readonly feature: number; readonly threshold: number }[];
  readonly leaves: readonly number[];
}
export const treesOf = (parameters: readonly number[]): Tree[] =>
  range((parameters.length - 1) / TREE_PARAMETERS).map((t) => {
    const ofTree = parameters.slice(1 + t * TREE_PARAMETERS, 1 + (t + 1) * TREE_PARAMETERS);
    return {
      splits: range(DEPTH).map((i) => ({ feature: ofTree[2 * i]!, threshold: ofTree[2 * i + 1]! })),
      leaves: ofTree.slice(2 * DEPTH),
    };
  });
const numbersOf = ({ splits, leaves }: Tree): number[] => [
  ...splits.flatMap(({ feature, threshold }) => [feature, threshold]),
  ...leaves,
];

const leafOf = ({ splits }: Tree, row: FeatureRow): number => {
  let leaf = 0;
  for (let i = 0; i < DEPTH; i++) leaf |= Number(row[splits[i]!.feature]! >= splits[i]!.threshold) << i;
  return leaf;
};
const scorer: Scorer = (_, parameters) => {
  const ensemble = treesOf(parameters);
  return (row) => ensemble.reduce((sum, tree) => sum + tree.leaves[leafOf(tree, row)]!, parameters[0]!);
};

/**
 * Returns the lower bound of each bin but the first. Bins are equally wide on the feature's scale.
 */
const thresholdsOf = (feature: PlanFeature): number[] => {
  const scale = scaleOf(feature);
  return range(BINS - 1).map((cut) => {
    let below = 0;
    let reaches = feature.most;
    while (reaches - below > 1) {
      const middle = (below + reaches) >> 1;
      if (scale(middle) * BINS >= (cut + 1) * ONE) reaches = middle;
      else below = middle;
    }
    return reaches;
  });
};

const histograms = (training: PlanTraining): VectorSegment => ({
  length: training.features.length * 2 * BINS,
  bound: ceilSqrt(training.features.length * ONE * ONE),
  writer: () => {
    const featureThresholds = training.features.map(thresholdsOf);
    return (row, into) => {
      const label = labelOf(training, row);
      if (label === undefined) return;
      for (const [i, thresholds] of featureThresholds.entries())
        into[(2 * i + label) * BINS + thresholds.findLastIndex((t) => t <= row[i]!) + 1] = ONE;
    };
  },
});

/**
 * Sums the gradient and twice the curvature in each leaf. Together they have a norm of at most 1.
 */
const leafSums = (training: PlanTraining): VectorSegment => ({
  length: BATCH * LEAVES * 2,
  bound: ceilSqrt(BATCH * ONE * ONE),
  writer: (parameters, scratch) => {
    const scoreOf = scorer(training.features, parameters, scratch);
    const batch = treesOf(parameters).slice(-BATCH);
    return (row, into) => {
      const chance = sigmoid(scoreOf(row));
      const label = labelOf(training, row);
      if (label === undefined) return;
      for (const [t, tree] of batch.entries()) {
        const place = 2 * (t * LEAVES + leafOf(tree, row));
        into[place] = label * ONE - chance;
        // Shifting by 11 bits divides by ONE and doubles.
        into[place + 1] = (chance * (ONE - chance)) >> 11;
      }
    };
  },
});

/**
 * Returns, for each cut of a feature, the size of its smaller side and its sampling weight. An even
 * split gets some weight even without gain, so that interactions can be found.
 */
const cutsOf = (counts: readonly bigint[], deviation: bigint): { smaller: bigint; weight: bigint }[] => {
  const yes = counts.slice(BINS);
  const both = yes.map((count, i) => count + counts[i]!);
  const people = atLeast(total(both), BIG_ONE);
  return range(BINS - 1).map((cut) => {
    const left = total(both.slice(0, cut + 1));
    const smaller = atLeast(2n * left < people ? left : people - left, 0n);
    const surplus = total(yes.slice(0, cut + 1)) - (left * total(yes)) / people;
    const gain = surplus ** 2n / ((smaller * (people - smaller)) / people + 16n * deviation + BIG_ONE);
    return { smaller, weight: 1n + gain + smaller / 256n };
  });
};

/**
 * Draws the next batch, or none if only the measuring round is left. The draws are public: they
 * come from Knuth's linear congruential generator, seeded with the round.
 */
const drawTrees = ({ features, rounds }: PlanTraining, weights: readonly bigint[], round: number): Tree[] => {
  if (round >= rounds - 1) return [];
  const thresholds = features.flatMap(thresholdsOf);
  let state = BigInt(round);
  const split = (): Tree['splits'][number] => {
    state = BigInt.asUintN(64, state * 6_364_136_223_846_793_005n + 1_442_695_040_888_963_407n);
    let remaining = (state * total(weights)) >> 64n;
    const place = weights.findIndex((weight) => (remaining -= weight) < 0n);
    return { feature: Math.floor(place / (BINS - 1)), threshold: thresholds[place]! };
  };
  return range(BATCH).map(() => ({ splits: range(DEPTH).map(split), leaves: range(LEAVES).fill(0) }));
};

export const trees: Learner = {
  rounds: { least: 3, usual: 6, most: 16 },
  part: (training, round) => (round === 0 ? histograms(training) : leafSums(training)),
  start: (training, { sums, deviation }, { yes = 0, no = 0 }) => {
    const cuts = training.features.map((_, i) => cutsOf(sums.slice(2 * i * BINS, 2 * (i + 1) * BINS), deviation));
    const memory = cuts.flat().map(({ weight }) => weight);
    const noise = integerSqrt(BigInt(2 * BINS) * deviation * deviation);
    return {
      parameters: [logOdds(Math.max(yes, 1), Math.max(no, 1)), ...drawTrees(training, memory, 1).flatMap(numbersOf)],
      memory,
      findings: cuts.flatMap((featureCuts, feature) =>
        featureCuts.every(({ smaller }) => smaller <= 2n * noise)
          ? [{ code: 'FeatureConstant' as const, feature }]
          : [],
      ),
    };
  },
  improve: (training, { sums, deviation }, { parameters, memory, rounds }) => {
    const ensemble = treesOf(parameters);
    // Each leaf takes a Newton step, damped by the noise. All trees of a batch fit the same
    // residual, so they are averaged.
    const leaf = (place: number): number => {
      const curvature = atLeast(sums[2 * place + 1]!, 0n) / 2n + 2n * deviation + 2n * BIG_ONE;
      return clampToNumber(
        (sums[2 * place]! * BIG_ONE) / curvature / BigInt(BATCH),
        (-3 * ONE) / BATCH,
        (3 * ONE) / BATCH,
      );
    };
    const fitted = ensemble
      .slice(-BATCH)
      .map(({ splits }, t) => ({ splits, leaves: range(LEAVES).map((i) => leaf(t * LEAVES + i)) }));
    return [
      parameters[0]!,
      ...[...ensemble.slice(0, -BATCH), ...fitted, ...drawTrees(training, memory, rounds + 1)].flatMap(numbersOf),
    ];
  },
  accepts: ({ features, rounds }, round, parameters) =>
    parameters.length === 1 + TREE_PARAMETERS * BATCH * Math.min(round, rounds - 2) &&
    trees.problem(features.length, parameters) === undefined,
  measure: aucOf(scorer),
  scorer,
  problem: (features, parameters) => {
    if (parameters.length % TREE_PARAMETERS !== 1)
      return `trees need one parameter and ${TREE_PARAMETERS} for each tree, not ${parameters.length}`;
    const ensemble = treesOf(parameters);
    const stray = ensemble.findIndex(({ splits }) => splits.some(({ feature }) => feature < 0 || feature >= features));
    if (stray >= 0) return `tree ${stray} splits on a feature that is not among the ${features} given`;
    const large = [parameters[0]!, ...ensemble.flatMap(({ leaves }) => leaves)].find(
      (value) => Math.abs(value) > MAX_LEAF,
    );
    return large === undefined ? undefined : `a leaf is ${large}, beyond the bound ${MAX_LEAF}`;
  },
};

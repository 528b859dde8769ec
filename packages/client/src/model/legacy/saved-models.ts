/** Converts saved trees, and saved `spec.train` models of kind `logistic`, into the bodies of ONNX graphs. */
import { unitsOf, type PlanFeature, type Tree } from '@scs/protocol/plan';
import type { FittedModel, ModelTree } from '@scs/planner/formats';
import { ELEMENT } from '../onnx-file.ts';
import { matrix, vector, withChance, type Body, type Scoring } from '../onnx-parts.ts';

interface Logistic {
  readonly intercept: number;
  readonly weights: readonly number[];
}
interface Forest {
  readonly intercept: number;
  readonly trees: readonly Tree[];
}

/**
 * The score is the intercept plus each weight times its feature x, scaled to lie from 0 to 1:
 * - on the linear scale, x / most, where `most` is the feature's upper bound;
 * - on the log scale, ln(1 + u * x / most) / ln(1 + u), where u is `unitsOf(most)`.
 *
 * The graph computes both for every feature, and gives the unused scale a weight of 0.
 */
const logistic = (features: readonly PlanFeature[], { intercept, weights }: Logistic): Body => ({
  constants: {
    one: vector([1]),
    intercept: vector([intercept]),
    unit: vector(features.map(({ most }) => most / unitsOf(most))),
    linear_weights: matrix(features.map(({ scale, most }, i) => [scale === 'linear' ? weights[i]! / most : 0])),
    log_weights: matrix(
      features.map(({ scale, most }, i) => [scale === 'log' ? weights[i]! / Math.log1p(unitsOf(most)) : 0]),
    ),
  },
  nodes: [
    ['units', 'Div', ['bounded', 'unit']],
    ['units_and_one', 'Add', ['units', 'one']],
    ['logs', 'Log', ['units_and_one']],
    ['linear_part', 'Gemm', ['bounded', 'linear_weights', 'intercept']],
    ['score', 'Gemm', ['logs', 'log_weights', 'linear_part']],
  ],
});

/**
 * Scores trees that have one split for each level. Split i gives bit i of the leaf's index, so the
 * outcomes yes, no, yes select leaf 5. All trees' leaves lie in one vector, and `first_leaves` has
 * each tree's offset in it. The score is the intercept plus the selected leaves.
 */
const forest = ({ intercept, trees }: Forest): Body => ({
  constants: {
    intercept: vector([intercept]),
    split_features: { ...matrix(trees.map(({ splits }) => splits.map(({ feature }) => feature))), element: 'int64' },
    thresholds: matrix(trees.map(({ splits }) => splits.map(({ threshold }) => threshold))),
    powers: vector(trees[0]!.splits.map((_, i) => 2 ** i)),
    first_leaves: vector(trees.map(({ leaves }, i) => i * leaves.length)),
    leaves: vector(trees.flatMap(({ leaves }) => leaves)),
    ones: matrix(trees.map(() => [1])),
  },
  nodes: [
    ['compared', 'Gather', ['bounded', 'split_features'], { axis: 1 }],
    ['reached', 'GreaterOrEqual', ['compared', 'thresholds']],
    ['bits', 'Cast', ['reached'], { to: ELEMENT.float }],
    ['in_tree', 'MatMul', ['bits', 'powers']],
    ['in_all', 'Add', ['in_tree', 'first_leaves']],
    ['places', 'Cast', ['in_all'], { to: ELEMENT.int64 }],
    ['found', 'Gather', ['leaves', 'places']],
    ['score', 'Gemm', ['found', 'ones', 'intercept']],
  ],
});

export const savedScoring = (features: readonly PlanFeature[], weights: Logistic | Forest): Scoring =>
  withChance('trees' in weights ? forest(weights) : logistic(features, weights));

/**
 * Flattens a nested tree into one split for each level. All nodes of a level share their split, and
 * the first split gives the lowest bit of a leaf.
 */
const levelled = (tree: ModelTree): Tree => {
  if (typeof tree === 'number') return { splits: [], leaves: [tree] };
  const no = levelled(tree.no);
  const yes = levelled(tree.yes);
  return {
    splits: [{ feature: tree.term, threshold: tree.above }, ...no.splits],
    leaves: no.leaves.flatMap((leaf, i) => [leaf, yes.leaves[i]!]),
  };
};

export const fittedForest = (model: Extract<FittedModel, { kind: 'trees' }>): Scoring =>
  withChance(forest({ ...model, trees: model.trees.map(levelled) }));

/**
 * Reads and scores saved gradient-boosted trees. All nodes of a level share one split. The parameters are the label's
 * log-odds, then for each tree three pairs of feature and threshold, and eight leaves. Scores are in fixed point, where
 * `ONE` stands for 1.
 */
import { ONE, range } from '../fixed-point.ts';
import type { FeatureRow } from '../plan.ts';
import type { Scorer, ScoringKind } from '../segments.ts';

const DEPTH = 3;
const LEAVES = 8;
const TREE_PARAMETERS = 2 * DEPTH + LEAVES;
const MAX_LEAF = 64 * ONE;

interface Split {
  readonly feature: number;
  readonly threshold: number;
}
export interface Tree {
  /** Split i adds 2^i to the leaf's index when the feature is at least the threshold. */
  readonly splits: readonly Split[];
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

const leafOf = ({ splits }: Tree, row: FeatureRow): number => {
  let leaf = 0;
  for (let i = 0; i < DEPTH; i++) leaf |= Number(row[splits[i]!.feature]! >= splits[i]!.threshold) << i;
  return leaf;
};
const scorer: Scorer = (_, parameters) => {
  const ensemble = treesOf(parameters);
  return (row) => ensemble.reduce((sum, tree) => sum + tree.leaves[leafOf(tree, row)]!, parameters[0]!);
};

const parameterProblem = (features: number, parameters: readonly number[]): string | undefined => {
  if (parameters.length % TREE_PARAMETERS !== 1)
    return `trees need one parameter and ${TREE_PARAMETERS} for each tree, not ${parameters.length}`;
  const ensemble = treesOf(parameters);
  const hasUnknownFeature = ({ feature }: Split): boolean => feature < 0 || feature >= features;
  const invalidTree = ensemble.findIndex(({ splits }) => splits.some(hasUnknownFeature));
  if (invalidTree >= 0) return `tree ${invalidTree} splits on a feature that is not among the ${features} given`;
  const scoreTerms = [parameters[0]!, ...ensemble.flatMap(({ leaves }) => leaves)];
  const tooLarge = scoreTerms.find((value) => Math.abs(value) > MAX_LEAF);
  return tooLarge === undefined ? undefined : `a leaf is ${tooLarge}, beyond the bound ${MAX_LEAF}`;
};

export const trees: ScoringKind = { scorer, problem: parameterProblem };

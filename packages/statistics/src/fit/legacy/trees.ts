/**
 * Turns trained boosted trees into a model whose thresholds are in the units of their columns.
 * Training computes in fixed point, where `ONE` stands for 1.
 */
import { ONE, treesOf, type PlanTraining, type Tree } from '@scs/protocol/plan';
import type { FittedModel, ModelTerm, ModelTree } from '@scs/planner/formats';
import { extentOf, featureTerms } from '../terms.ts';
import { noisedCount } from '../estimates.ts';
import type { FitFindings, FitOutcome } from '../findings.ts';
import { COUNTS_SHARE, noiseIn, treesCard } from './trees-card.ts';
import { cardProblems } from '../predictor/verdict.ts';

/**
 * Training sees a feature as a whole number from 0 to `most`. A split lies halfway between its
 * threshold and the number below. Rounding to nine decimals removes floating-point error.
 */
const inColumnUnits = (threshold: number, term: ModelTerm, most: number): number => {
  const { low, width } = extentOf(term);
  return Number((low + (width * (threshold - 0.5)) / most).toFixed(9));
};

/** A trained tree has one split for each level, whose answer is one bit of the leaf's index. */
const nestedTree = ({ splits, leaves }: Tree, terms: readonly ModelTerm[], { features }: PlanTraining): ModelTree => {
  const nodeAt = (level: number, leaf: number): ModelTree => {
    const split = splits[level];
    if (!split) return leaves[leaf]! / ONE;
    const { feature, threshold } = split;
    return {
      term: feature,
      above: inColumnUnits(threshold, terms[feature]!, features[feature]!.most),
      no: nodeAt(level + 1, leaf),
      yes: nodeAt(level + 1, leaf + 2 ** level),
    };
  };
  return nodeAt(0, 0);
};

const modelOf = ({ columns, training, state }: FitOutcome, terms: ModelTerm[]): FittedModel => ({
  kind: 'trees',
  label: columns.at(-1)!.name,
  terms,
  intercept: state.parameters[0]! / ONE,
  trees: treesOf(state.parameters).map((tree) => nestedTree(tree, terms, training)),
});

export const treeFindings = (outcome: FitOutcome): FitFindings => {
  const { columns, state } = outcome;
  // `no` and `yes` count the people by their label. The rest of `all` have a NULL.
  const { all, no = 0, yes = 0 } = state.subjects;
  const noise = noiseIn(outcome, 0, COUNTS_SHARE);
  const card = treesCard(outcome);
  return {
    people: noisedCount(no + yes, Math.SQRT2 * noise),
    incomplete: noisedCount(all - no - yes, noise),
    ...(state.rounds > 1 && { model: modelOf(outcome, featureTerms(columns)) }),
    ...(card && { card }),
    problems: card ? cardProblems(card, columns.at(-1)!.name) : [],
  };
};

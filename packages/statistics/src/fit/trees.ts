/**
 * Turns trained boosted trees into a model whose thresholds are in the units of their columns.
 * Training computes in fixed point, where `ONE` stands for 1.
 */
import { noteOf, type Note } from '@scs/protocol/core';
import { ONE, roundRho, treesOf, type PlanTraining, type Tree } from '@scs/protocol/plan';
import type { FittedModel, ModelTerm, ModelTree } from '@scs/planner/formats';
import { extentOf, featureTerms, termName } from './terms.ts';
import { noisedCount } from './estimates.ts';
import type { FitFindings, FitOutcome } from './findings.ts';

/** The counts have half the bound of the first round's other sums, and so a fifth of its budget. */
const COUNTS_SHARE = 0.2;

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

const constantFeatureNote = (term: ModelTerm): Note =>
  noteOf(
    'constant-feature',
    `${termName(term)} varies no more than the noise does. Remove it, narrow its range, or raise the budget.`,
    { terms: [termName(term)] },
  );

export const treeFindings = (outcome: FitOutcome): FitFindings => {
  const { columns, training, state, countNoise } = outcome;
  const terms = featureTerms(columns);
  // `no` and `yes` count the people by their label. The rest of `all` have a NULL.
  const { all, no = 0, yes = 0 } = state.subjects;
  // `countNoise` is the noise of a count that gets the fit's whole budget (rho). These counts get
  // only a share of it, and noise grows as 1 / sqrt(share).
  const firstRoundPerMille = Number(roundRho(training, 0, 1000n));
  const noise = countNoise / Math.sqrt((COUNTS_SHARE * firstRoundPerMille) / 1000);
  const constant = terms.filter((_, i) =>
    state.findings.some(({ code, feature }) => code === 'FeatureConstant' && feature === i),
  );
  return {
    people: noisedCount(no + yes, Math.SQRT2 * noise),
    incomplete: noisedCount(all - no - yes, noise),
    ...(state.rounds > 1 && { model: modelOf(outcome, terms) }),
    problems: constant.map(constantFeatureNote),
  };
};

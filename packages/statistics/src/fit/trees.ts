/** Boosted trees, with thresholds in the units of their columns. */
import { noteOf } from '@scs/protocol/core';
import { ONE, roundRho, treesOf, type Tree } from '@scs/protocol/plan';
import type { ModelTree } from '@scs/planner/formats';
import { extentOf, featureTerms, termName } from './terms.ts';
import { noisedCount } from './estimates.ts';
import type { FitFindings, FitOutcome } from './findings.ts';

/** The counts have half the bound of the first round's other sums, and so a fifth of its budget. */
const COUNTS_SHARE = 0.2;

export const treeFindings = ({ columns, training, state, countNoise }: FitOutcome): FitFindings => {
  const terms = featureTerms(columns);
  const nodeOf = (tree: Tree, level: number, leaf: number): ModelTree => {
    const split = tree.splits[level];
    if (!split) return tree.leaves[leaf]! / ONE;
    const { feature: term, threshold } = split;
    const { low, width } = extentOf(terms[term]!);
    return {
      term,
      above: Number((low + (width * (threshold - 0.5)) / training.features[term]!.most).toFixed(9)),
      no: nodeOf(tree, level + 1, leaf),
      yes: nodeOf(tree, level + 1, leaf + 2 ** level),
    };
  };
  const { all, no = 0, yes = 0 } = state.subjects;
  const noise = countNoise / Math.sqrt((COUNTS_SHARE * Number(roundRho(training, 0, 1000n))) / 1000);
  const constant = terms.filter((_, i) =>
    state.findings.some(({ code, feature }) => code === 'FeatureConstant' && feature === i),
  );
  return {
    people: noisedCount(no + yes, Math.SQRT2 * noise),
    incomplete: noisedCount(all - no - yes, noise),
    ...(state.rounds > 1 && {
      model: {
        kind: 'trees',
        label: columns.at(-1)!.name,
        terms,
        intercept: state.parameters[0]! / ONE,
        trees: treesOf(state.parameters).map((tree) => nodeOf(tree, 0, 0)),
      },
    }),
    problems: constant.map((term) =>
      noteOf(
        'constant-feature',
        `${termName(term)} varies no more than the noise does. Remove it, narrow its range, or raise the budget.`,
        { terms: [termName(term)] },
      ),
    ),
  };
};

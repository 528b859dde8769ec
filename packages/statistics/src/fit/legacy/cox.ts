/** Hazard ratios, each adjusted for the other features. */
import { coxColumns, coxSums, fromTriangle, inner, type Vector } from '@scs/protocol/plan';
import { featureTerms, termName } from '../terms.ts';
import { countedPeople, mapped, noisedCount } from '../estimates.ts';
import type { FitFindings, FitOutcome } from '../findings.ts';
import { inferenceOf } from './inference.ts';
import { coefficientOf, inferenceProblems, jumpsOf, scalesOf } from './regression.ts';
import { lifeTableProblems } from '../survival.ts';

const logOdds = (share: number): number => Math.log(share / (1 - share));

/**
 * Newton's step takes an indicator's share of the expected events to be linear in its coefficient.
 * It is logistic, so a step towards a group without events falls short by any amount.
 */
const indicatorStretch = (share: number, step: number): number => {
  const reached = share + step * share * (1 - share);
  if (Math.min(share, reached) <= 0 || Math.max(share, reached) >= 1) return Infinity;
  return Math.max(1, (logOdds(reached) - logOdds(share)) / (step || 1));
};

export const coxFindings = ({ columns, training, state, threshold }: FitOutcome): FitFindings => {
  const { counts, table, newton } = coxSums(state);
  const counted = { ...countedPeople(counts), events: noisedCount(counts.values[1]!, counts.noise) };
  if (!newton) return { ...counted, problems: [] };
  const time = columns.at(-2)!;
  const terms = featureTerms(columns.slice(0, -1));
  const scales = scalesOf(terms, coxColumns(training, state.parameters));
  const jumps = jumpsOf(terms, scales);
  const [expected = 1, ...weighted] = fromTriangle(newton.hessian.values, newton.start.length)[0]!;
  const stretch = (path: Vector, weights: Vector): number => {
    const i = weights.findIndex(Boolean) - 1;
    const share = scales[i]!.origin + (scales[i]!.unit * weighted[i]!) / expected;
    return jumps[i + 1] ? indicatorStretch(share, inner(weights, path)) : 1;
  };
  const inference = inferenceOf(newton, undefined, { isLinear: false, jumps, stretch });
  const coefficients = terms.map((term, i) => {
    const estimate = inference.of(newton.start.map((_, j) => (j === i + 1 ? 1 / scales[i]!.unit : 0)));
    return { ...coefficientOf(termName(term), estimate), hazardRatio: mapped(estimate, Math.exp) };
  });
  const unbounded = coefficients.flatMap(({ standardError }, i) =>
    inference.hasConverged && standardError === Infinity ? [[i + 1]] : [],
  );
  // Nobody reads the baseline's trends, so noise may hide them.
  const hidden = [...inference.hidden, ...unbounded].filter((direction) => direction.some((i) => i <= terms.length));
  return {
    ...counted,
    coefficients,
    problems: [...lifeTableProblems(time, table, threshold), ...inferenceProblems({ ...inference, hidden }, terms)],
  };
};

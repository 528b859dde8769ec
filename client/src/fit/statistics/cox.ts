/** Hazard ratios, each adjusted for the other features. */
import { coxParameters, coxSums, lifeTablesOf } from '@scs/protocol/plan';
import { featureTerms, termName } from '../terms.ts';
import { mapped, noisedCount } from './estimates.ts';
import type { FitFindings, FitOutcome } from './findings.ts';
import { inferenceOf } from './inference.ts';
import { coefficientOf, countedPeople, inferenceProblems, jumpsOf, scalesOf } from './regression.ts';
import { kaplanMeier } from './kaplan-meier.ts';
import { timeProblems, timesOf } from './survival.ts';

export const coxFindings = ({ columns, training, state, threshold }: FitOutcome): FitFindings => {
  const { counts, table, newton } = coxSums(state);
  const counted = { ...countedPeople(counts), events: noisedCount(counts.values[1]!, counts.noise) };
  if (!newton) return { ...counted, problems: [] };
  const time = columns.at(-2)!;
  const terms = featureTerms(columns.slice(0, -1));
  const scales = scalesOf(terms, coxParameters(training, state.parameters).columns);
  const inference = inferenceOf(newton, undefined, { kind: training.kind, jumps: jumpsOf(terms, scales) });
  const coefficients = terms.map((term, i) => {
    const estimate = inference.of(newton.start.map((_, j) => (j === i + 1 ? 1 / scales[i]!.unit : 0)));
    return { ...coefficientOf(termName(term), estimate), hazardRatio: mapped(estimate, Math.exp) };
  });
  const tables = lifeTablesOf(table, 1);
  const points = kaplanMeier(tables.groups[0]!, timesOf(time), table.noise, threshold);
  return {
    ...counted,
    coefficients,
    problems: [...timeProblems(time, tables, [{ points }]), ...inferenceProblems(inference, terms)],
  };
};

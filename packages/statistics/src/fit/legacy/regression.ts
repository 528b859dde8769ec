/** A regression's table, in the units of its columns. */
import { ifSettable, mention, msg, noteOf, type Note } from '@scs/protocol/core';
import { regressionColumns, regressionSums, type Standardization } from '@scs/protocol/plan';
import type { ModelTerm } from '@scs/planner/formats';
import type { Coefficient } from '../../estimates.ts';
import { Z95 } from '../../numbers/gaussian.ts';
import { extentOf, featureTerms, INTERCEPT, termName, termsOfColumn } from '../terms.ts';
import { countedPeople, mapped } from '../estimates.ts';
import type { FitFindings, FitOutcome } from '../findings.ts';
import { NOT_CONVERGED } from '../not-converged.ts';
import { inferenceOf, type Inference } from './inference.ts';

export const inferenceProblems = ({ hidden, hasConverged }: Inference, terms: readonly ModelTerm[]): Note[] => {
  const named = terms.map(termName).filter((_, i) => hidden.some((direction) => direction.includes(i + 1)));
  const unclear = noteOf(
    'effect-hidden',
    msg`The data can't tell the ${named.length === 1 ? 'effect' : 'effects'} of ${named.join(', ') || 'the features'} apart from noise or from the other features. Such a feature is collinear, rare, or fills little of its range, or the label is too rare for it. Remove it,${ifSettable(msg` narrow it with ${mention('clip')},`)} or raise the budget.`,
    { terms: named },
  );
  return [...(hidden.length > 0 ? [unclear] : []), ...(hasConverged ? [] : [NOT_CONVERGED])];
};

/** A standardized column is 0 at `origin`, and grows by 1 with each `unit`. */
export const scalesOf = (terms: readonly ModelTerm[], standardized: readonly Standardization[]) =>
  terms.map(extentOf).map(({ low, width }, i) => ({
    origin: low + width * standardized[i]!.centre,
    unit: width * standardized[i]!.scale,
  }));

export const jumpsOf = (terms: readonly ModelTerm[], scales: ReturnType<typeof scalesOf>): number[] => [
  0,
  ...terms.map((term, i) => ('value' in term ? 1 / scales[i]!.unit : 0)),
];

export const coefficientOf = (term: string, estimate: ReturnType<Inference['of']>): Coefficient => ({
  term,
  ...estimate,
  standardError: (estimate.high - estimate.low) / (2 * Z95),
});

export const regressionFindings = ({ columns, training, state }: FitOutcome): FitFindings => {
  const { counts, newton, meat } = regressionSums(state);
  const counted = countedPeople(counts);
  if (!newton) return { ...counted, problems: [] };
  const isLinear = training.kind === 'ols';
  const terms = featureTerms(columns);
  const label = termsOfColumn(columns.at(-1)!)[0]!;
  const scales = scalesOf([...terms, label], regressionColumns(state.parameters));
  const outcome = isLinear ? scales.at(-1)! : { origin: 0, unit: 1 };
  const slopes = terms.map((_, i) => outcome.unit / scales[i]!.unit);
  const inference = inferenceOf(newton, meat, { isLinear, jumps: jumpsOf(terms, scales) });
  const names = [INTERCEPT, ...terms.map(termName)];
  const coefficients = [
    inference.of([outcome.unit, ...slopes.map((slope, i) => -slope * scales[i]!.origin)], outcome.origin),
    ...slopes.map((slope, i) => inference.of(names.map((_, j) => (j === i + 1 ? slope : 0)))),
  ].map((estimate, i): Coefficient => ({
    ...coefficientOf(names[i]!, estimate),
    ...(!isLinear && i > 0 && { oddsRatio: mapped(estimate, Math.exp) }),
  }));
  const [intercept = 0, ...values] = coefficients.map(({ value }) => value);
  const [labelSquares = Infinity] = newton.labelSquares.values;
  const spread = labelSquares - newton.gradient.values[0]! ** 2 / Math.max(newton.hessian.values[0]!, 1);
  const isConstant = spread < 3 * Math.max(newton.labelSquares.noise, 1e-6 * counted.people.value);
  return {
    ...counted,
    coefficients,
    model: { kind: isLinear ? 'linear' : 'logistic', label: label.column, terms, intercept, coefficients: values },
    problems: [
      ...(isConstant
        ? [
            noteOf(
              'constant-label',
              `${label.column} varies no more than the noise does. Narrow its range, or raise the budget.`,
              { columns: [label.column] },
            ),
          ]
        : []),
      ...inferenceProblems(inference, terms),
    ],
  };
};

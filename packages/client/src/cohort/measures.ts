/** Risks, means and rates: the sums that each needs, and its quotient of those sums. */
import type { RowColumn } from '@scs/planner';
import { centringOf } from '@scs/planner/formats';
import { NOT_NEGATIVE } from '@scs/statistics/answer';
import { SHARES, valuesOf, type Comparison, type Formula, type Noised, type Quotient } from '@scs/statistics/cohort';
import { isBinary, rangeText } from './columns.ts';
import { centredSumSql, productsSql, squaresSql, sumOfSquaredDeviations, uncentredSum, type Summand } from './sums.ts';

export interface Measure extends Pick<Comparison, 'measure' | 'unit'> {
  /** The outcome's centred sum comes first. */
  readonly aggregates: readonly string[];
  /** Says in plain words what is released. */
  readonly output: string;
  /** Names the sampling variance. */
  readonly variance: string;
  /** `inputs` are a group's people, and then its aggregates. */
  readonly quotient: (inputs: readonly Noised[]) => Quotient;
}

const PEOPLE: Formula = ([people]) => people!;
const outcomeTotal =
  (outcome: RowColumn): Formula =>
  ([people, centredSum]) =>
    uncentredSum(outcome, people!, centredSum!);
const timeTotal =
  (time: RowColumn): Formula =>
  ([people, _outcome, centredSum]) =>
    uncentredSum(time, people!, centredSum!);

export const riskOf = (outcome: Summand): Measure => ({
  measure: 'risk',
  unit: undefined,
  aggregates: [centredSumSql(outcome)],
  output: `the number of people with ${outcome.name}`,
  variance: 'the binomial variance',
  quotient: (inputs) => {
    const people = inputs[0]!.value;
    return {
      inputs,
      numerator: outcomeTotal(outcome),
      denominator: PEOPLE,
      sampling: [0, people, -people],
      range: SHARES,
    };
  },
});

/** Student's t has no finite variance for three people or fewer. This divisor makes it huge. */
const LEAST_DIVISOR = 0.01;

export const meanOf = (outcome: Summand): Measure => ({
  measure: 'mean',
  unit: outcome.unit,
  aggregates: [centredSumSql(outcome), squaresSql(outcome)],
  output: `the sum of ${outcome.name} (${rangeText(outcome)}), and the sum of its squares`,
  variance: "the group's own sample variance",
  quotient: (inputs) => {
    const [people = 0, centredSum = 0, squares = 0] = valuesOf(inputs);
    const deviations = Math.max(0, sumOfSquaredDeviations(outcome, people, centredSum, squares));
    // Dividing by n - 3 gives the variance of Student's t distribution.
    const variance = deviations / Math.max(people - 3, LEAST_DIVISOR);
    return {
      inputs,
      numerator: outcomeTotal(outcome),
      denominator: PEOPLE,
      sampling: [people * variance, 0, 0],
      range: outcome.values,
    };
  },
});

/**
 * The quasi-Poisson dispersion (Wedderburn 1974), estimated as the sum of the squared residuals,
 * events - rate * time, over the sum of the events.
 */
const dispersionOf = (outcome: RowColumn, time: RowColumn, inputs: readonly Noised[]): number => {
  const values = valuesOf(inputs);
  const events = Math.max(0, outcomeTotal(outcome)(values));
  const rate = events / timeTotal(time)(values);
  const [people = 0, eventSum = 0, timeSum = 0, timeSquares = 0, products = 0, releasedSquares] = values;
  // Both values of a binary outcome lie at an end of its range, so its squares need no sum.
  const eventSquares = releasedSquares ?? people * centringOf(outcome.values).middleOfSquares;
  const residuals =
    sumOfSquaredDeviations(outcome, people, eventSum, eventSquares) -
    2 * rate * (products - (eventSum * timeSum) / people) +
    rate ** 2 * sumOfSquaredDeviations(time, people, timeSum, timeSquares);
  // These shrink the estimate towards Poisson's 1, as long as noise or few events hide it.
  const priorEvents = 1 + inputs[1]!.deviation;
  return (Math.max(0, residuals) + priorEvents) / (events + priorEvents);
};

export const rateOf = (outcome: Summand, time: RowColumn, per: number): Measure => ({
  measure: 'rate',
  unit: `per ${per.toLocaleString('en-US', { maximumSignificantDigits: 15 })} ${time.unit ?? time.name}`,
  aggregates: [
    centredSumSql(outcome),
    centredSumSql(time),
    squaresSql(time),
    productsSql(outcome, time),
    ...(isBinary(outcome) ? [] : [squaresSql(outcome)]),
  ],
  output: `the sums of ${outcome.name} and ${time.name}, of their squares and of their product`,
  variance: 'a Poisson variance scaled by the dispersion between people',
  quotient: (inputs) => {
    const denominator = timeTotal(time);
    const slope = dispersionOf(outcome, time, inputs) * denominator(valuesOf(inputs));
    return { inputs, numerator: outcomeTotal(outcome), denominator, sampling: [0, slope, 0], range: NOT_NEGATIVE };
  },
});

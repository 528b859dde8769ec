/**
 * A comparison measures each group by a quotient of noised sums:
 *
 *   risk   people with the outcome / people
 *   mean   total of the outcome / people
 *   rate   events / time at risk
 *
 * Each measure names the sums that it needs, and builds its quotient from them. The released sums
 * are centred: they add up each value's distance from the middle of its range.
 */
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

/**
 * Sampling gives `numerator - q * denominator` a variance that is a polynomial in the true quotient
 * q. For example, the binomial variance n q (1 - q) has the coefficients 0, n and -n.
 */
const samplingVariance = ({ constant = 0, linear = 0, quadratic = 0 }): Quotient['sampling'] => [
  constant,
  linear,
  quadratic,
];

// A formula takes the values of a quotient's inputs, in their order.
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
      sampling: samplingVariance({ linear: people, quadratic: -people }),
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
      sampling: samplingVariance({ constant: people * variance }),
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
  const crossDeviations = products - (eventSum * timeSum) / people;
  const squaredResiduals =
    sumOfSquaredDeviations(outcome, people, eventSum, eventSquares) -
    2 * rate * crossDeviations +
    rate ** 2 * sumOfSquaredDeviations(time, people, timeSum, timeSquares);
  // Prior events shrink the estimate towards Poisson's 1, as long as noise or few events hide it.
  const noiseOfEvents = inputs[1]!.deviation;
  const priorEvents = 1 + noiseOfEvents;
  return (Math.max(0, squaredResiduals) + priorEvents) / (events + priorEvents);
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
    const timeAtRisk = denominator(valuesOf(inputs));
    const sampling = samplingVariance({ linear: dispersionOf(outcome, time, inputs) * timeAtRisk });
    return { inputs, numerator: outcomeTotal(outcome), denominator, sampling, range: NOT_NEGATIVE };
  },
});

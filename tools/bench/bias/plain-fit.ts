/** Plain maximum likelihood by coordinate ascent. It shares no code with the fits under test. */
import type { PlainRow } from '@scs/statistics/internal/fit/testing/studies.ts';
import type { Regression } from './fit-scenarios.ts';

/** People with the same row. */
interface Cell {
  readonly people: number;
  /** The features, and then a 1 for the intercept unless the model is Cox's. */
  readonly x: readonly number[];
  /** The time until death or censoring. Only the Cox model uses it. */
  readonly time: number;
  /** The outcome. In the Cox model it is 1 for a death and 0 for censoring. */
  readonly y: number;
  /** The dot product of `x` and the current coefficients. */
  predictor: number;
}

/** The log-likelihood's first derivative over its negative second one, for one coefficient. */
type NewtonStep = (cells: readonly Cell[], term: number) => number;

/** The step of a generalised linear model with its canonical link. `term` indexes `x`. */
const glm =
  (meanOf: (predictor: number) => number, varianceOf: (mean: number) => number): NewtonStep =>
  (cells, term) => {
    let score = 0;
    let information = 0;
    for (const { people, x, y, predictor } of cells) {
      score += people * x[term]! * (y - meanOf(predictor));
      information += people * x[term]! ** 2 * varianceOf(meanOf(predictor));
    }
    return score / information;
  };

/**
 * The step of Cox's partial likelihood, with Efron's method for ties. The cells must be sorted by
 * descending time, so that the set of people at risk only grows.
 */
const cox: NewtonStep = (cells, term) => {
  let score = 0;
  let information = 0;
  // The sums of exp(predictor) * x^k over the people at risk, for k = 0, 1 and 2.
  const atRisk = [0, 0, 0];
  for (const tied of Map.groupBy(cells, ({ time }) => time).values()) {
    const dying = [0, 0, 0];
    let deaths = 0;
    for (const { people, x, y, predictor } of tied) {
      deaths += people * y;
      score += people * y * x[term]!;
      for (const power of atRisk.keys()) {
        const moment = people * Math.exp(predictor) * x[term]! ** power;
        atRisk[power]! += moment;
        dying[power]! += y * moment;
      }
    }
    for (let death = 0; death < deaths; death++) {
      const moment = (power: number): number => atRisk[power]! - (dying[power]! * death) / deaths;
      score -= moment(1) / moment(0);
      information += moment(2) / moment(0) - (moment(1) / moment(0)) ** 2;
    }
  }
  return score / information;
};

const STEPS: Readonly<Record<Regression, NewtonStep>> = {
  linear: glm(
    (predictor) => predictor,
    () => 1,
  ),
  logistic: glm(
    (predictor) => 1 / (1 + Math.exp(-predictor)),
    (mean) => mean * (1 - mean),
  ),
  poisson: glm(Math.exp, (mean) => mean),
  cox,
};

const MAX_SWEEPS = 500;
const TOLERANCE = 1e-6;

/** Returns the coefficients of the first `features` columns. Equal rows must be one object. */
export const plainSlopes = (regression: Regression, rows: readonly PlainRow[], features: number): number[] => {
  const intercept = regression === 'cox' ? [] : [1];
  const cells = Array.from(
    Map.groupBy(rows, (row) => row),
    ([row, { length }]): Cell => ({
      people: length,
      x: [...row.slice(0, features), ...intercept],
      time: row.at(-2)!,
      y: row.at(-1)!,
      predictor: 0,
    }),
  ).toSorted((a, b) => b.time - a.time);
  const coefficients = cells[0]!.x.map(() => 0);
  for (let sweep = 0, moved = Infinity; sweep < MAX_SWEEPS && moved > TOLERANCE; sweep++) {
    moved = 0;
    for (const term of coefficients.keys()) {
      const full = STEPS[regression](cells, term) || 0;
      // A full Newton step can overshoot, unless the model is linear.
      const step = regression === 'linear' ? full : Math.max(-0.5, Math.min(0.5, full));
      coefficients[term]! += step;
      for (const cell of cells) cell.predictor += step * cell.x[term]!;
      moved += Math.abs(step);
    }
  }
  return coefficients.slice(0, features);
};

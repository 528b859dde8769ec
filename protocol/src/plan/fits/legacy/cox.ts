/**
 * Proportional hazards, as a piecewise-exponential model (docs/design/models.md, "Fits for inference"). Let z be 1, a
 * person's standardized features, and the trends of the baseline hazard.
 *
 *   first round    counts, the means and spreads of the people with an event, and a life table
 *   later rounds   the gradient, z times observed minus expected events, and the Hessian
 *
 * A person's expected events have no upper limit, and clipping them would bias the ratios. So the
 * person is censored at the time when they reach the bound. The features alone decide that time,
 * and such censoring leaves proportional hazards as they are.
 */
import { range } from '../../models/fixed-point.ts';
import type { NoisedSums } from '../../models/learner.ts';
import { triangleSize } from '../../models/matrix.ts';
import type { FeatureRow, PlanTraining } from '../../models/plan.ts';
import type { ModelState } from '../../models/state.ts';
import { baselineOf, cumulativeHazard, TRENDS, trendsAt, type Baseline } from '../baseline.ts';
import {
  clamp,
  completeness,
  countSegment,
  fromMemory,
  realSegment,
  toMemory,
  type Estimator,
  type Measured,
} from '../estimator.ts';
import { exponential, hessianError } from '../numerics.ts';
import { limitedStep, newtonSums, shrunkStep, type NewtonSums } from './newton.ts';
import { STEP_PARTS } from '../spec.ts';
import {
  areRegressionParameters,
  fromParameters,
  maxSquaredNorm,
  momentSegment,
  standardizations,
  standardizer,
  toParameters,
  type RegressionParameters,
} from './standardize.ts';
import { lifeTableSegment, lifeTablesOf } from '../survival.ts';
import { fromTriangle, inner, quadraticForm, writeProducts, type Vector } from '../symmetric.ts';
import type { Scratch } from '../../person-guard.ts';

type CoxParameters = RegressionParameters & Baseline;

/** The time is the last feature of a row. */
const withoutTime = (training: PlanTraining): PlanTraining => ({
  ...training,
  features: training.features.slice(0, -1),
});
const sizeOf = ({ features }: PlanTraining): number => features.length + TRENDS;

const BASELINE_UNIT = 1 << 28;

const encoded = (parameters: CoxParameters): number[] => [
  ...toParameters(parameters),
  ...[...parameters.rates, ...parameters.ranks].map((value) => Math.round(value * BASELINE_UNIT)),
];

const stepsOf = ({ features }: PlanTraining): number => (features.at(-1)!.most - 1) / STEP_PARTS;

export const coxParameters = (training: PlanTraining, integers: readonly number[]): CoxParameters => {
  const steps = stepsOf(training);
  const baseline = integers.slice(-2 * steps).map((value) => value / BASELINE_UNIT);
  return {
    ...fromParameters(integers.slice(0, -2 * steps)),
    rates: baseline.slice(0, steps),
    ranks: baseline.slice(steps),
  };
};

export const coxSums = ({ memory }: ModelState) => {
  const [counts, table, start, gradient, hessian] = fromMemory(memory);
  const newton = start &&
    gradient &&
    hessian && { start: start.values, gradient, hessian, labelSquares: { values: [], noise: 0 } };
  return { counts: counts!, table: table!, newton };
};

/**
 * Most people's z is shorter than this. The Hessian's bound is the gradient's times it, so that
 * its noise does not grow with the square of a wide range.
 */
const usualNorm = (training: PlanTraining): number => Math.sqrt(sizeOf(training));

/** An event is taken to lie anywhere in its step, which treats ties much as Efron does. */
const followUpOf = (training: PlanTraining, parameters: CoxParameters, scratch: Scratch) => {
  const { columns, coefficients, gradientBound, ranks } = parameters;
  const timeAt = training.features.length - 1;
  const standardized = standardizer(training, columns.slice(0, timeAt), scratch);
  const hazard = cumulativeHazard(parameters, coefficients.slice(-TRENDS), scratch);
  return (row: FeatureRow) => {
    const x = standardized(row);
    const risk = exponential(inner(x, coefficients));
    const norm = Math.sqrt(inner(x, x) + TRENDS);
    const mostExpected = (gradientBound / norm) * Math.min(1, usualNorm(training) / norm);
    const limit = hazard.timeOf(mostExpected / risk);
    const time = Math.max(row[timeAt]! - 1, 0) / STEP_PARTS;
    const step = Math.max(Math.ceil(time) - 1, 0);
    const event = row[timeAt + 1]!;
    const seen = clamp(limit - step, 0, 1);
    const end = Math.min(limit, event * (step + seen * (1 - seen / 2)) + (1 - event) * time);
    const weight = completeness(training, row) * Math.sign(row[timeAt]!);
    const integrals = hazard.until(end, weight * risk);
    return { x, observed: weight * event * seen, trends: trendsAt(ranks[step]!), integrals };
  };
};

const newtonSegments = (training: PlanTraining, round: number) => {
  const size = sizeOf(training);
  const share = round === training.rounds - 1 ? 0.65 : 0.5;
  const gradient = realSegment(size, share, (integers, scratch) => {
    const parameters = coxParameters(training, integers);
    const followUp = followUpOf(training, parameters, scratch);
    return {
      norm: parameters.gradientBound,
      write: (row, into) => {
        const { x, observed, trends, integrals } = followUp(row);
        for (let i = 0; i < x.length; i++) into[i] = (observed - integrals[0]!) * x[i]!;
        for (let i = 0; i < TRENDS; i++) into[x.length + i] = observed * trends[i]! - integrals[1 + i]!;
      },
    };
  });
  const hessian = realSegment(triangleSize(size), 1 - share, (integers, scratch) => {
    const parameters = coxParameters(training, integers);
    const followUp = followUpOf(training, parameters, scratch);
    const z = scratch(size);
    return {
      norm: parameters.gradientBound * usualNorm(training),
      write: (row, into) => {
        const { x, integrals } = followUp(row);
        const [expected = 0, a = 0, b = 0, aa = 0, ab = 0, bb = 0] = integrals;
        z.set(x);
        z.set([a / (expected || 1), b / (expected || 1)], x.length);
        writeProducts(z, expected, into);
        // The trends change during a follow-up, so their means do not give their products.
        into.set([aa, Math.SQRT2 * ab, bb], into.length - triangleSize(TRENDS));
      },
    };
  });
  return [gradient, hessian] as const;
};

/** The Hessian weighs people by their events, so those with one give the centre. */
const firstSegments = (training: PlanTraining) => {
  const { length } = training.features;
  return [
    countSegment(training),
    momentSegment(withoutTime(training).features, (row) => completeness(training, row) * row[length]!),
    lifeTableSegment(training, length - 1, 1),
  ] as const;
};

/**
 * A usual person may expect at least so many events, and the farthest needs no more than so many.
 */
const EXPECTED = { least: 1.5, most: 12 };

/** The event itself must fit into the bound, also at the far end of all ranges. */
const gradientBoundsOf = (training: PlanTraining, columns: CoxParameters['columns']) => {
  const farthest = maxSquaredNorm(withoutTime(training), columns) + TRENDS;
  return {
    least: Math.max(Math.sqrt(farthest), EXPECTED.least * usualNorm(training)),
    most: (EXPECTED.most * farthest) / usualNorm(training),
  };
};

const started = (training: PlanTraining, totals: readonly NoisedSums[]): ModelState => {
  const [counts, moments, table] = firstSegments(training).map(({ read }, i) => read(totals[i]!, []));
  const [censored = 0, events = 0] = counts!.values.map((count) => clamp(count, 0, 1e15));
  // The parameters have a column for each trend and for the event, which stay as they are.
  const columns = [
    ...standardizations(withoutTime(training).features, Math.max(events, 1), moments!),
    ...range(TRENDS + 1).map(() => ({ centre: 0, scale: 1 })),
  ];
  const parameters = encoded({
    columns,
    coefficients: range(sizeOf(training)).fill(0),
    gradientBound: gradientBoundsOf(training, columns).least,
    ...baselineOf(lifeTablesOf(table!, 1).groups[0]!, table!.noise, Math.max(events, 1)),
  });
  const subjects = { all: Math.round(censored + events) };
  const state = { rounds: 1, parameters, memory: toMemory([counts!, table!]), subjects, findings: [] };
  return events < 2 * counts!.noise + 0.5 ? { ...state, findings: [{ code: 'LabelConstant' }], stop: 'labels' } : state;
};

/** A step that spreads the risks also raises their sum, and the intercept takes that back. */
const levelled = (hessian: Measured, step: Vector): Vector => {
  const matrix = fromTriangle(hessian.values, step.length);
  const expected = Math.max(matrix[0]![0]!, 2 * hessianError(hessian));
  return step.with(0, step[0]! - clamp(quadraticForm(matrix, step) / expected / 2, 0, 2));
};

/** The bound may grow until this round's noise would be about the error of sampling. */
const gradientBoundOf = (
  training: PlanTraining,
  parameters: CoxParameters,
  { gradient, hessian }: NewtonSums,
): number => {
  const diagonal = fromTriangle(hessian.values, sizeOf(training)).map((row, i) => Math.max(row[i]!, 0));
  const affordable = (parameters.gradientBound * Math.sqrt(Math.min(...diagonal.slice(0, -TRENDS)))) / gradient.noise;
  const { least, most } = gradientBoundsOf(training, parameters.columns);
  return clamp(affordable, least, most);
};

const stepped = (training: PlanTraining, before: ModelState, totals: readonly NoisedSums[]): ModelState => {
  const parameters = coxParameters(training, before.parameters);
  const { counts, table, newton } = coxSums(before);
  const measured = newtonSegments(training, before.rounds).map(({ read }, i) => read(totals[i]!, before.parameters));
  const sums = newtonSums(parameters.coefficients, measured, newton);
  const { start, gradient, hessian } = sums;
  const { step } = limitedStep(withoutTime(training), parameters, hessian, shrunkStep(gradient, hessian));
  const coefficients = levelled(hessian, step).map((value, i) => start[i]! + value);
  // Far from the answer, a tight bound keeps outliers from steering.
  const gradientBound =
    before.rounds === training.rounds - 3 ? gradientBoundOf(training, parameters, sums) : parameters.gradientBound;
  return {
    ...before,
    rounds: before.rounds + 1,
    parameters: encoded({ ...parameters, coefficients, gradientBound }),
    memory: toMemory([counts, table, { values: start, noise: 0 }, gradient, hessian]),
  };
};

export const cox: Estimator = {
  // The steps before the last get 35 % together, and each more than the one before.
  shares: (rounds) => {
    const early = range(rounds - 2).map((i) => i + 2);
    const unit = early.reduce((sum, weight) => sum + weight, 0);
    return [10 * unit, ...early.map((weight) => 35 * weight), 55 * unit];
  },
  segments: (training, round) => (round === 0 ? firstSegments(training) : newtonSegments(training, round)),
  accepts: (training, _, integers) => {
    if (!areRegressionParameters(integers.slice(0, -2 * stepsOf(training)), sizeOf(training))) return false;
    const { rates, ranks } = coxParameters(training, integers);
    return rates.every((rate) => rate > 0) && ranks.every((rank) => rank >= 0 && rank <= 1);
  },
  step: (training, before, totals) => (before ? stepped(training, before, totals) : started(training, totals)),
};

/**
 * The baseline hazard of a Cox model (docs/design/models.md, "Fits for inference"). It is constant within each step of
 * time: the hazard of all people together, times two trends that are fitted beside the features.
 *
 * A free number for each step would drown in noise. The trends are enough, because an error of the
 * baseline moves a coefficient only as far as it goes with the mean feature of the people at risk,
 * and that mean drifts smoothly.
 *
 * Follow-up time is cut into steps. A life table has the noised counts of events and censored
 * people at their borders. An exposure is the time that people spend at risk, in steps.
 */
import { clamp } from './estimator.ts';
import { exponential } from './numerics.ts';
import { atRiskOf, type LifeTable } from './survival.ts';
import { inner, type Vector } from './symmetric.ts';
import type { Scratch } from '../person-guard.ts';

export interface Baseline {
  /** For each step, the events for each person at risk. */
  readonly rates: Vector;
  /** For each step, the share of all events that come before its middle. */
  readonly ranks: Vector;
}

export const TRENDS = 2;

/** The first two Legendre polynomials of a rank. Both lie between -1 and 1. */
export const trendsAt = (rank: number): [linear: number, quadratic: number] => {
  const linear = 2 * rank - 1;
  return [linear, 1.5 * linear * linear - 0.5];
};

/** Neighbouring steps are pooled until their events are about this many times their noise. */
const LEAST_SIGNAL_TO_NOISE = 4;
const LEAST_RATE = 1e-7;
/** The rate if everybody at risk has an event, and so is exposed for half of the step. */
const HIGHEST_RATE = 2;

const sum = (values: Vector): number => values.reduce((a, b) => a + b, 0);

/**
 * Returns how many steps on each side are pooled. Over n steps, the events grow with n and their
 * noise with sqrt(n). So n is the square of the factor by which an average step falls short.
 */
const poolingRadius = (steps: number, noise: number, total: number): number => {
  const shortfall = (LEAST_SIGNAL_TO_NOISE * noise * steps) / total;
  return Math.floor((shortfall * shortfall) / 2);
};

/** For each step, divides the events by the time at risk, both summed over `radius` around it. */
const pooledRates = (events: Vector, exposures: Vector, noise: number, radius: number): Vector =>
  events.map((_, step) => {
    const start = Math.max(step - radius, 0);
    const end = step + radius + 1;
    const pooledEvents = events.slice(start, end);
    const eventNoise = noise * Math.sqrt(pooledEvents.length);
    // An exposure adds up two noised counts of each remaining step, and neighbours share them.
    const exposureNoise = pooledEvents.length * noise * Math.sqrt(2 * (events.length - step));
    // A noised sum can be zero or negative, so each has a floor near the size of its noise.
    const observed = Math.max(sum(pooledEvents), eventNoise / 2);
    const exposure = Math.max(sum(exposures.slice(start, end)), exposureNoise);
    return clamp(observed / exposure, LEAST_RATE, HIGHEST_RATE);
  });

const ranksOf = (events: Vector, total: number): Vector => {
  // The total has far less noise than the sum of the steps, so the steps are corrected to match it.
  const excessPerStep = (sum(events) - total) / events.length;
  return events.map((count, step) => {
    const eventsBeforeMiddle = sum(events.slice(0, step)) + count / 2;
    const excessBeforeMiddle = excessPerStep * (step + 0.5);
    return clamp((eventsBeforeMiddle - excessBeforeMiddle) / total, 0, 1);
  });
};

/**
 * Estimates the baseline from a noised life table. `noise` is the standard deviation in each of its
 * counts, and `total` is the number of events.
 */
export const baselineOf = (table: LifeTable, noise: number, total: number): Baseline => {
  // The table's first entry is time 0, whose events belong to the first step.
  const laterEvents = table.events.slice(1);
  const events = laterEvents.with(0, table.events[0]! + laterEvents[0]!);
  const atRisk = atRiskOf(table).slice(1);
  // A person with an event counts as exposed for half of that step.
  const exposures = atRisk.map((people, step) => people - laterEvents[step]! / 2);
  const radius = poolingRadius(events.length, noise, total);
  return { rates: pooledRates(events, exposures, noise, radius), ranks: ranksOf(events, total) };
};

/** Times are in steps. Both functions run the same operations for every person. */
interface CumulativeHazard {
  /**
   * Returns six integrals up to `time`, each multiplied by `risk`: those of the baseline hazard
   * times 1, a, b, a^2, ab and b^2, where a and b are the trends. The next call overwrites them.
   */
  readonly until: (time: number, risk: number) => Float64Array;
  /** Returns the time at which the integral of the baseline hazard reaches this value. */
  readonly timeOf: (hazard: number) => number;
}

/** `coefficients` are those of the two trends. */
export const cumulativeHazard = (
  { rates, ranks }: Baseline,
  coefficients: Vector,
  scratch: Scratch,
): CumulativeHazard => {
  // Each integral is linear within a step. Both tables are indexed by step, and then by integral.
  const slopes = ranks.map(trendsAt).map(([a, b], step) => {
    const rate = rates[step]! * exponential(inner(coefficients, [a, b]));
    return [1, a, b, a * a, a * b, b * b].map((factor) => rate * factor);
  });
  const integralsBefore = slopes.map((stepSlopes, step) => {
    const earlierSteps = slopes.slice(0, step);
    return stepSlopes.map((_, i) => sum(earlierSteps.map((earlier) => earlier[i]!)));
  });
  const hazardBefore = Float64Array.from(integralsBefore, ([hazard]) => hazard!);
  const integrals = scratch(slopes[0]!.length);
  return {
    until: (time: number, risk: number): Float64Array => {
      const step = Math.min(Math.floor(time), rates.length - 1);
      for (let i = 0; i < integrals.length; i++)
        integrals[i] = risk * (integralsBefore[step]![i]! + (time - step) * slopes[step]![i]!);
      return integrals;
    },
    timeOf: (hazard: number): number => {
      // Counting finds the step without an early exit.
      let step = 0;
      for (let i = 1; i < hazardBefore.length; i++) step += Number(hazardBefore[i]! <= hazard);
      return step + (hazard - hazardBefore[step]!) / slopes[step]![0]!;
    },
  };
};

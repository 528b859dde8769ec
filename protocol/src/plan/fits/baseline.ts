/**
 * The baseline hazard of a Cox model (ADR 0122). It is constant within each step of time: the
 * hazard of all people together, times two trends that are fitted beside the features.
 *
 * A free number for each step would drown in noise. The trends are enough, because an error of the
 * baseline moves a coefficient only as far as it goes with the mean feature of the people at risk,
 * and that mean drifts smoothly.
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

/** A rate is pooled over so many steps that their events are this many times their noise. */
const LEAST_SIGNAL_TO_NOISE = 4;
const LEAST_RATE = 1e-7;

const sum = (values: Vector): number => values.reduce((a, b) => a + b, 0);

/**
 * Estimates the baseline from a noised life table. `total` is the number of events. Events at time
 * 0 belong to the first step.
 */
export const baselineOf = (table: LifeTable, noise: number, total: number): Baseline => {
  const events = table.events.slice(1).with(0, table.events[0]! + table.events[1]!);
  const exposures = atRiskOf(table)
    .slice(1)
    .map((count, i) => count - table.events[i + 1]! / 2);
  const noiseRatio = (LEAST_SIGNAL_TO_NOISE * noise * events.length) / total;
  const poolingRadius = Math.floor((noiseRatio * noiseRatio) / 2);
  const rates = events.map((_, step) => {
    const pooled = (counts: Vector): Vector =>
      counts.slice(Math.max(step - poolingRadius, 0), step + poolingRadius + 1);
    const { length } = pooled(events);
    const observed = Math.max(sum(pooled(events)), (noise * Math.sqrt(length)) / 2);
    const exposure = Math.max(sum(pooled(exposures)), length * noise * Math.sqrt(2 * (events.length - step)));
    return clamp(observed / exposure, LEAST_RATE, 2);
  });
  // The total has far less noise than the sum of the steps.
  const excess = (sum(events) - total) / events.length;
  const ranks = events.map((count, i) =>
    clamp((sum(events.slice(0, i)) + count / 2 - excess * (i + 0.5)) / total, 0, 1),
  );
  return { rates, ranks };
};

/**
 * Gives the integrals of the baseline hazard times 1, a, b, a a, a b and b b, where a and b are the
 * trends. Times are in steps. Both functions take the same steps for every person.
 */
export const cumulativeHazard = ({ rates, ranks }: Baseline, coefficients: Vector, scratch: Scratch) => {
  const slopes = ranks.map(trendsAt).map(([a, b], step) => {
    const rate = rates[step]! * exponential(inner(coefficients, [a, b]));
    return [1, a, b, a * a, a * b, b * b].map((factor) => rate * factor);
  });
  const integralsBefore = slopes.map((stepSlopes, step) =>
    stepSlopes.map((_, i) => sum(slopes.slice(0, step).map((slope) => slope[i]!))),
  );
  const hazards = Float64Array.from(integralsBefore, ([hazard]) => hazard!);
  const integrals = scratch(slopes[0]!.length);
  return {
    /** The next call overwrites the array. */
    until: (time: number, risk: number): Float64Array => {
      const step = Math.min(Math.floor(time), rates.length - 1);
      for (let i = 0; i < integrals.length; i++)
        integrals[i] = risk * (integralsBefore[step]![i]! + (time - step) * slopes[step]![i]!);
      return integrals;
    },
    timeOf: (hazard: number): number => {
      let step = 0;
      for (let i = 1; i < hazards.length; i++) step += Number(hazards[i]! <= hazard);
      return step + (hazard - hazards[step]!) / slopes[step]![0]!;
    },
  };
};

/**
 * A survival curve from noised counts. Negative counts stay as they are, because cutting them at
 * zero would bias the curve.
 *
 * A life table has two counts for each time: the events and the censored people. `noise` is the
 * standard deviation of each count, and `least` is the fewest people at risk for a point to show.
 */
import { atRiskOf, type LifeTable, type Vector } from '@scs/protocol/plan';
import type { Estimate, SurvivalCurve } from '../estimates.ts';
import { Z95 } from '../numbers/gaussian.ts';
import { around, mapped, noisedCount, sum } from './estimates.ts';

/** The count of people at risk adds up the noise of all later times. */
const noiseAtRisk = ({ events }: LifeTable, noise: number, at: number): number =>
  noise * Math.sqrt(2 * (events.length - at));

/** The number of times, from the first, at which `least` are at risk and noise can't explain it. */
export const visibleTimes = (table: LifeTable, noise: number, least: number, deviations = 3): number => {
  const atRisk = atRiskOf(table);
  const end = atRisk.findIndex((count, i) => count < Math.max(least, deviations * noiseAtRisk(table, noise, i)));
  return end < 0 ? atRisk.length : end;
};

/** The nearest sequence that never rises: isotonic regression, by pooling adjacent violators. */
const decreasing = (values: Vector, weights: Vector): number[] => {
  const pools: number[][] = [];
  const mean = (pool: Vector): number =>
    sum(pool.map((i) => weights[i]! * values[i]!)) / sum(pool.map((i) => weights[i]!));
  for (const i of values.keys()) {
    const pool = [i];
    while (pools.length > 0 && mean(pools.at(-1)!) < mean(pool)) pool.push(...pools.pop()!);
    pools.push(pool);
  }
  return pools.flatMap((pool) => pool.map(() => mean(pool)));
};

/** Greenwood's formula divides by the survivors, whom noise can take to zero. */
const LEAST_SURVIVORS = 1e-6;

/** The least of many upper ends is too often below the truth, so each gets this much more room. */
const CEILING_ROOM = 1.2;

/**
 * Noise widens the intervals with time, but survival never rises. So an earlier interval is a
 * ceiling for all later ones. Ends that would still rise are evened out by widening alone.
 */
const withFallingBand = (points: SurvivalCurve['points']): SurvivalCurve['points'] => {
  const ceilings = points.map(({ value, high }) => value + CEILING_ROOM * (high - value));
  const highs = points.map(({ high }, i) => Math.min(high, ...ceilings.slice(0, i)));
  const lows = points.map(({ low }) => low);
  return points.map((point, i) => ({
    ...point,
    low: Math.min(...lows.slice(0, i + 1)),
    high: Math.max(...highs.slice(i)),
  }));
};

/** The product-limit estimate at one time. */
interface Step {
  readonly atRisk: number;
  readonly survivors: number;
  /** The share of people without the event. Noise can make it rise. */
  readonly survival: number;
  /** Greenwood's sum up to this time, which is the variance of the survival's logarithm. */
  readonly greenwood: number;
}

const productLimitSteps = (table: LifeTable, length: number): Step[] => {
  const steps: Step[] = [];
  let survival = 1;
  let greenwood = 0;
  for (const [i, atRisk] of atRiskOf(table).slice(0, length).entries()) {
    const survivors = Math.max(atRisk - table.events[i]!, LEAST_SURVIVORS);
    survival = (survival * survivors) / atRisk;
    greenwood = greenwood + 1 / survivors - 1 / atRisk;
    steps.push({ atRisk, survivors, survival, greenwood });
  }
  return steps;
};

/** The variance of the survival at one step, from sampling and from the noise of all counts. */
const varianceAt = (steps: readonly Step[], at: number, times: Vector, noise: number): number => {
  const { atRisk, survival, greenwood } = steps[at]!;
  // The slopes of the survival's logarithm in the two counts of each time.
  const slopes = times.flatMap((_, i) => {
    const byCensored = steps[Math.min(i, at)]!.greenwood;
    const byEvent = i <= at ? byCensored - 1 / steps[i]!.survivors : byCensored;
    return [byCensored, byEvent];
  });
  const relative = Math.max(greenwood, 0) + noise ** 2 * sum(slopes.map((slope) => slope ** 2));
  // Greenwood's formula gives no width before the first event, so this allows for two more.
  const unseen = 2 * ((steps[at - 1]?.survival ?? 1) / atRisk) ** 2;
  return survival ** 2 * relative + unseen;
};

/**
 * With few people at risk, the curve falls faster than the delta method's linear approximation.
 * Returns how far it lies below that line if the true number at risk is lower by `fewer`.
 */
const bendAt = (steps: readonly Step[], at: number, fewer: number): number => {
  let withFewer = 1;
  for (const { atRisk, survivors } of steps.slice(0, at + 1))
    withFewer = (withFewer * Math.max(0, survivors - fewer)) / (atRisk - fewer);
  const { survival, greenwood } = steps[at]!;
  const onStraightLine = survival * (1 - fewer * greenwood);
  return Math.max(0, onStraightLine - withFewer);
};

/**
 * Each interval has Greenwood's variance, and that of the noise by the delta method. The curve ends
 * where the interval of the people at risk reaches zero. With `isLegacy`, it is the curve of
 * protocol versions up to 6.
 */
export const kaplanMeier = (
  table: LifeTable,
  times: Vector,
  noise: number,
  least: number,
  isLegacy = false,
): SurvivalCurve['points'] => {
  const steps = productLimitSteps(table, visibleTimes(table, noise, least, Z95));
  const curve = steps.map(({ survival }) => survival);
  const variances = steps.map((_, at) => varianceAt(steps, at, times, noise));
  // With equal weights, a noisy end would lift the precise beginning out of its narrow interval.
  const weights = variances.map((variance) => (isLegacy ? 1 : 1 / variance));
  const points = decreasing(curve, weights).map((value, at) => {
    const estimate = around(Math.min(value, 1), Math.sqrt(variances[at]!));
    const atRiskNoise = noiseAtRisk(table, noise, at);
    const bent = { ...estimate, low: estimate.low - bendAt(steps, at, Z95 * atRiskNoise) };
    return {
      time: times[at]!,
      ...mapped(bent, (share) => Math.min(Math.max(share, 0), 1)),
      atRisk: noisedCount(steps[at]!.atRisk, atRiskNoise),
    };
  });
  return isLegacy ? points : withFallingBand(points);
};

type Point = Estimate & { readonly time: number };

/** The points around the first fall to one half. `after` is undefined if there is no such fall. */
interface Crossing {
  readonly before: Point | undefined;
  readonly after: Point | undefined;
}

const crossingOf = (points: readonly Point[], line: 'value' | 'low' | 'high'): Crossing => {
  const at = points.findIndex((point) => point[line] <= 0.5);
  if (at < 0) return { before: points.at(-1), after: undefined };
  return { before: points[at - 1], after: points[at] };
};

const interpolatedTime = ({ before, after }: Crossing, isExact: boolean): number => {
  if (!after) return Infinity;
  if (!before || isExact) return after.time;
  return before.time + ((after.time - before.time) * (before.value - 0.5)) / (before.value - after.value);
};

const earliestTime = ({ before, after }: Crossing, isExact: boolean): number => {
  if (isExact && after) return after.time;
  return before?.time ?? 0;
};

/**
 * Finds the median survival time. Its interval spans the times at which the curve's confidence band
 * includes one half (Brookmeyer and Crowley 1982). Both ends are times of the curve, because
 * nothing is known between its points. `isExact` says that every possible time has its own point.
 */
export const medianOf = (points: readonly Point[], isExact: boolean): Estimate => ({
  value: interpolatedTime(crossingOf(points, 'value'), isExact),
  low: earliestTime(crossingOf(points, 'low'), isExact),
  high: crossingOf(points, 'high').after?.time ?? Infinity,
});

/**
 * A survival curve from noised counts. Negative counts stay as they are, because cutting them at
 * zero would bias the curve.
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
  const atRisk = atRiskOf(table).slice(0, visibleTimes(table, noise, least, Z95));
  const survivors = atRisk.map((count, i) => Math.max(count - table.events[i]!, LEAST_SURVIVORS));
  const curve: number[] = [];
  const greenwood: number[] = [];
  for (const [i, count] of atRisk.entries()) {
    curve.push(((curve[i - 1] ?? 1) * survivors[i]!) / count);
    greenwood.push((greenwood[i - 1] ?? 0) + 1 / survivors[i]! - 1 / count);
  }
  const variances = curve.map((share, at) => {
    const slopes = times.flatMap((_, i) => {
      const byCensored = greenwood[Math.min(i, at)]!;
      return [byCensored, byCensored - (i <= at ? 1 / survivors[i]! : 0)];
    });
    const relative = Math.max(greenwood[at]!, 0) + noise ** 2 * sum(slopes.map((slope) => slope ** 2));
    // Greenwood's formula gives no width before the first event, so this allows for two more.
    const unseen = 2 * ((curve[at - 1] ?? 1) / atRisk[at]!) ** 2;
    return share ** 2 * relative + unseen;
  });
  // With equal weights, a noisy end would lift the precise beginning out of its narrow interval.
  const weights = variances.map((variance) => (isLegacy ? 1 : 1 / variance));
  const points = decreasing(curve, weights).map((value, at) => {
    const estimate = around(Math.min(value, 1), Math.sqrt(variances[at]!));
    // With few people at risk, the curve falls faster than the delta method's straight line.
    const fewer = Z95 * noiseAtRisk(table, noise, at);
    const withFewer = atRisk
      .slice(0, at + 1)
      .reduce((share, count, i) => (share * Math.max(0, survivors[i]! - fewer)) / (count - fewer), 1);
    const bend = Math.max(0, curve[at]! * (1 - fewer * greenwood[at]!) - withFewer);
    const bent = { ...estimate, low: estimate.low - bend };
    return {
      time: times[at]!,
      ...mapped(bent, (share) => Math.min(Math.max(share, 0), 1)),
      atRisk: noisedCount(atRisk[at]!, noiseAtRisk(table, noise, at)),
    };
  });
  return isLegacy ? points : withFallingBand(points);
};

/**
 * The interval has the times whose band holds one half (Brookmeyer and Crowley 1982). Its ends are
 * times of the curve, because nothing is known between them. `isExact` says that none lie between.
 */
export const medianOf = (points: readonly (Estimate & { readonly time: number })[], isExact: boolean): Estimate => {
  const crossing = (key: 'value' | 'low' | 'high') => {
    const at = points.findIndex((point) => point[key] <= 0.5);
    return { before: at < 0 ? points.at(-1) : points[at - 1], after: points[at] };
  };
  const { before, after } = crossing('value');
  const early = crossing('low');
  const isBetween = before && after && !isExact;
  return {
    value: isBetween
      ? before.time + ((after.time - before.time) * (before.value - 0.5)) / (before.value - after.value)
      : (after?.time ?? Infinity),
    low: (isExact ? early.after?.time : undefined) ?? early.before?.time ?? 0,
    high: crossing('high').after?.time ?? Infinity,
  };
};

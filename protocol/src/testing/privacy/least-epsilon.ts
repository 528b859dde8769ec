/**
 * Estimates a lower bound on a mechanism's epsilon from many outputs on two neighbouring inputs.
 * Events are chosen on the first half of the outputs and counted on the second, so the bound is
 * wrong once in a thousand times (Clopper and Pearson).
 */
import { proportionBounds } from './goodness-of-fit.ts';

const ALPHA = 0.001;
const EVENTS = 60;
type Outputs = readonly number[];

/** Returns the best bound at this delta, over the events "at least x" and "at most x". */
export const epsilonLowerBound = (runs: readonly [Outputs, Outputs], delta = 0): number => {
  const trials = runs[0].length / 2;
  const half = (values: Outputs, which: 0 | 1): Outputs => values.slice(which * trials, (which + 1) * trials);
  const count = (side: 0 | 1, which: 0 | 1, event: (v: number) => boolean): number =>
    half(runs[side], which).filter(event).length;
  const seen = [...new Set([...half(runs[0], 0), ...half(runs[1], 0)])].toSorted((x, y) => x - y);
  const events = seen
    .filter((_, i) => i % Math.ceil(seen.length / EVENTS) === 0)
    .flatMap((x) => [(v: number) => v >= x, (v: number) => v <= x]);
  const bound = (p: 0 | 1, q: 0 | 1): number => {
    // The point estimate minus three deviations selects the event. The result is its exact bound.
    const score = (event: (v: number) => boolean): number => {
      const a = count(p, 0, event) + 1;
      const b = count(q, 0, event) + 1;
      const beyond = a - delta * trials;
      return beyond > 0 ? Math.log(beyond / b) - 3 * Math.sqrt(a / beyond ** 2 + 1 / b) : -Infinity;
    };
    const [event] = events.map((e) => [e, score(e)] as const).reduce((best, next) => (next[1] > best[1] ? next : best));
    const { low } = proportionBounds(count(p, 1, event), trials, ALPHA / 4);
    const { high } = proportionBounds(count(q, 1, event), trials, ALPHA / 4);
    return low > delta ? Math.log((low - delta) / high) : 0;
  };
  return Math.max(bound(0, 1), bound(1, 0));
};

/**
 * Chooses the bound of the count of people that decides on suppression (ADR 0098). A person in 16
 * cells has the norm 4. Under the bound 1 they count a quarter in each, and a cell needs four times
 * the minimum. Under the bound 4 they count in full, but the noise is four times as large.
 */
import { total, typicalNorms, visibleBins, type NormHistogram } from '../answer/scaling/histogram.ts';

/** The bound is the best one for a cell with this many times the minimum of people. */
const WANTED_CELL = 4;

/** `histogram` has the norms of the count. Undefined if noise hides everybody. */
export const peopleBound = ({ values, deviation, edges }: NormHistogram): number | undefined => {
  const counts = values.map(Number);
  const visible = visibleBins(counts, deviation);
  if (!visible) return undefined;
  // A cell meets people as often as they have cells. Faint bins would count much that way.
  const bins = typicalNorms(edges)
    .map((norm, bin) => ({ norm, entries: Math.max(0, counts[bin]! - deviation) * norm ** 2 }))
    .slice(visible.first, visible.last + 1);
  const all = total(bins.map(({ entries }) => entries));
  if (all === 0) return undefined;
  const counted = (bound: number): number =>
    total(bins.map(({ norm, entries }) => entries * Math.min(1, bound / norm))) / all;
  // The cell's distance from the minimum, over the noise.
  const margin = (bound: number): number => (WANTED_CELL * counted(bound) - 1) / bound;
  return edges.toSorted((a, b) => margin(b) - margin(a))[0];
};

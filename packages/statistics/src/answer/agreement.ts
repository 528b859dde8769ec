/**
 * Tests whether two measurements of the same clipped sums can be of the same people (docs/design/intervals.md, "Asking
 * again"). Consents, erasures and receipts change the people, and no import count shows that. An average of two such
 * moments would have an interval that holds for neither.
 */
import { CLEAR_SUM_DEVIATIONS, type Estimate } from '@scs/protocol/sql';
import { total } from '../numbers/total.ts';

/** Noise alone exceeds these in 1 of 16,000 sums, and in 1 of 26 million cells. */
const MOST_DEVIATIONS = { ofSum: 4, ofCell: 5.5 };
/** Nearer to suppression, a cell is shown only if its noise is high. Many such cells would look like a change. */
const MARGIN_DEVIATIONS = CLEAR_SUM_DEVIATIONS + 3;

/** `threshold` is given for a count of people, where a suppressed value lies below it. */
const differs = (a: Estimate, b: Estimate, threshold?: number): boolean => {
  const deviation = Math.hypot(a.deviation, b.deviation);
  const weightOfA = (b.deviation / deviation) ** 2;
  const cells = a.values.flatMap((value, i) => {
    const first = value ?? threshold;
    const second = b.values[i] ?? threshold;
    if (first === undefined || second === undefined) return [];
    // The noise of this mean is independent of the difference's, so it may choose and weigh the cells.
    return { difference: first - second, mean: weightOfA * first + (1 - weightOfA) * second };
  });
  if (cells.some(({ difference }) => Math.abs(difference) > MOST_DEVIATIONS.ofCell * deviation)) return true;

  const least = (threshold ?? 0) + MARGIN_DEVIATIONS * Math.max(a.deviation, b.deviation);
  const clear = cells.filter(({ mean }) => Math.abs(mean) > least);
  const growth = total(clear.map(({ difference, mean }) => difference * mean));
  const noise = deviation * Math.sqrt(total(clear.map(({ mean }) => mean ** 2)));
  return Math.abs(growth) > MOST_DEVIATIONS.ofSum * noise;
};

/** Whether one cell has changed beyond its noise, or all have grown or shrunk. The first sum counts the people. */
export const differBeyondNoise = (a: readonly Estimate[], b: readonly Estimate[], threshold: number): boolean =>
  a.some((sum, i) => differs(sum, b[i]!, i === 0 ? threshold : undefined));

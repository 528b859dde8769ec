/**
 * A join adds up only whole numbers, so it plans sum(price) as sum(price * 100). `--bound` takes
 * that label, but a note quotes what the user wrote.
 */
import type { PresentedMeasure } from './presentation.ts';

export const withoutFactor = (label: string, factor: number): string =>
  factor === 1 ? label : label.replace(new RegExp(` \\* ${factor}(?=\\)| - )`), '');

/** The label of the sum at `index`, without the factor of the measures that read it. */
export const writtenLabel = (label: string, measures: readonly PresentedMeasure[], index: number): string => {
  const scaled = measures.find(({ sums, divisor }) => divisor !== undefined && sums.includes(index));
  if (!scaled?.divisor) return label;
  // A variance is in squared units.
  return withoutFactor(label, scaled.statistic.kind === 'variance' ? Math.sqrt(scaled.divisor) : scaled.divisor);
};

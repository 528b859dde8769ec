/**
 * A join adds up only whole numbers, so it plans sum(price) as sum(price * 100). Notes and
 * `--bound` use what the user wrote.
 */
import type { PresentedMeasure, PresentedSum } from './presentation.ts';

/** The factor that ends a sum's argument, which may then be squared or centred. */
const LAST_FACTOR = / \* (\d+)(?=\^2|\)| - )/g;

/** A sum of squares has the square of the factor that its label shows. */
export const withoutFactor = (label: string, factor: number): string =>
  factor === 1
    ? label
    : label.replaceAll(LAST_FACTOR, (text, digits: string) =>
        Number(digits) === factor || Number(digits) ** 2 === factor ? '' : text,
      );

/** A plan labels the squares of a + b as sum(a + b^2), which reads like another sum. */
export const withParentheses = (label: string, scale: PresentedSum['scale']): string =>
  scale === 'square' ? label.replace(/^sum\((?!\(.*\)\^2)(.* [-+*/%] .*)\^2\)/, 'sum(($1)^2)') : label;

const valuesFactor = (measures: readonly PresentedMeasure[], index: number): number => {
  const scaled = measures.find(({ sums, divisor }) => divisor !== undefined && sums.includes(index));
  // A variance is in squared units.
  return (scaled?.divisor ?? 1) ** (scaled?.statistic.kind === 'variance' ? 0.5 : 1);
};

/** How many times the sum at `index` is as large as what the user wrote. It is 1 outside a join. */
export const factorOf = (measures: readonly PresentedMeasure[], index: number, scale: PresentedSum['scale']): number =>
  scale === 'count' ? 1 : valuesFactor(measures, index) ** (scale === 'square' ? 2 : 1);

export const writtenLabel = (label: string, measures: readonly PresentedMeasure[], index: number): string =>
  withoutFactor(label, valuesFactor(measures, index));

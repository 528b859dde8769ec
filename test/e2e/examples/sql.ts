/** Holds answers to SQL against their truth. */
import { expect } from 'vitest';
import type { DemoData } from '../../../tools/demo/data.ts';
import { compareWithTruth, type ComparedNumber, type SqlAnswer, type TruthTables } from '../../../tools/demo/truth.ts';

/**
 * Gaussian noise exceeds three half widths once in 10^8 times. The doubt about the heaviest people
 * is not Gaussian, so this allows one more.
 */
const HALF_WIDTHS = 4;
/** No interval allows for a few people far above all others. They may hold this much of a cell. */
const UNSEEN_SHARE = 0.05;

/** Noise now and then lifts an empty cell into view, and it is then marked as faint. */
export const withoutFaint = (numbers: readonly ComparedNumber[]): ComparedNumber[] =>
  numbers.filter(({ faint }) => !faint);

/** `bias` is the share of the truth that is allowed for a number that may be biased. */
export const expectNearTruth = async (data: DemoData, answers: readonly SqlAnswer[], bias: number, tables?: TruthTables): Promise<void> => {
  const faults: string[] = [];
  for (const [i, numbers] of (await compareWithTruth(data, answers, tables)).entries()) {
    const name = answers[i]!.title ?? answers[i]!.sql;
    // Noise in a histogram can push one end far out, so the nearer end decides.
    const isInformative = numbers.some(
      ({ value, low, high, truth = 0 }) => Math.min((high ?? Infinity) - value, value - (low ?? -Infinity)) < truth / 2,
    );
    if (!isInformative) faults.push(`${name} says nothing: ${JSON.stringify(numbers)}`);
    const far = numbers.filter(({ value, low, high, noiseOnly, truth = 0 }) => {
      const halfWidth = Math.max((high ?? Infinity) - value, value - (low ?? -Infinity));
      return !(Math.abs(value - truth) <= HALF_WIDTHS * halfWidth + (noiseOnly ? bias : UNSEEN_SHARE) * Math.abs(truth));
    });
    if (far.length > 0) faults.push(`${name} is far from the truth: ${JSON.stringify(far)}`);
  }
  expect(faults, faults.join('\n')).toEqual([]);
};

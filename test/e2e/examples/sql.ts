/** Holds answers to SQL against their truth. */
import { expect } from 'vitest';
import type { DemoData } from '../../demo/data.ts';
import { compareWithTruth, type SqlAnswer, type TruthTables } from '../../demo/truth.ts';

/** Three half widths are almost six deviations. Gaussian noise exceeds that once in 10^8 times. */
const HALF_WIDTHS = 3;

/**
 * People who are scaled down bias a number, and no interval holds that. `bias` is the share of the
 * truth that is allowed for it.
 */
export const expectNearTruth = async (data: DemoData, answers: readonly SqlAnswer[], bias: number, tables?: TruthTables): Promise<void> => {
  const faults: string[] = [];
  for (const [i, numbers] of (await compareWithTruth(data, answers, tables)).entries()) {
    const name = answers[i]!.title ?? answers[i]!.sql;
    const isInformative = numbers.some(({ low, high, truth = 0 }) => (high ?? Infinity) - (low ?? -Infinity) < truth);
    if (!isInformative) faults.push(`${name} says nothing: ${JSON.stringify(numbers)}`);
    const far = numbers.filter(({ value, low, high, truth = 0 }) => {
      const halfWidth = Math.max((high ?? Infinity) - value, value - (low ?? -Infinity));
      return !(Math.abs(value - truth) <= HALF_WIDTHS * halfWidth + bias * Math.abs(truth));
    });
    if (far.length > 0) faults.push(`${name} is far from the truth: ${JSON.stringify(far)}`);
  }
  expect(faults, faults.join('\n')).toEqual([]);
};

import { expect, test } from 'vitest';
import { parseEpsilon, parseSym } from '@scs/protocol/core';
import type { Spending } from '../records.ts';
import { microRhoAt } from './ledger.ts';
import { fitsWithin, limitRefusal, type Charge } from './limits.ts';

const limits = {
  feePerTask: parseSym('10'),
  feePerDay: parseSym('25'),
  epsilonPerTask: parseEpsilon('1'),
  epsilonPerDay: parseEpsilon('2'),
  scheduledPercent: 50,
};
const NOW = Date.parse('2030-01-02T12:00:00Z');
const run = (maxFee: string, epsilon: string): Charge => ({ maxFee, epsilon, microRho: microRhoAt(epsilon) });
const signed = (maxFee: string, epsilon: string, ...hoursAgo: number[]): Spending[] =>
  hoursAgo.map((hours) => ({ ...run(maxFee, epsilon), signedAtMs: NOW - hours * 3_600_000 }));

test.each([
  ['10', '1', [], undefined],
  ['10.00000001', '1', [], 'SignerLimitExceeded'],
  ['10', '1.000001', [], 'SignerLimitExceeded'],
  ['5', '1', signed('10', '1', 1, 2), undefined],
  ['6', '1', signed('10', '1', 1, 2), 'DailyLimitReached'],
  ['6', '1', signed('10', '1', 1, 24), undefined],
  ['0', '1', signed('0', '1', 1, 2, 3), undefined],
  ['0', '0.01', signed('0', '1', 1, 2, 3, 4), 'DailyLimitReached'],
])('case %#: a fee of %s and an epsilon of %s', (maxFee, epsilon, others, code) => {
  expect(limitRefusal(run(maxFee, epsilon), others, limits, NOW)?.code).toBe(code);
});

test('a Task that waits is told when enough of the limit is free', () => {
  const refusal = limitRefusal(run('10', '1'), signed('6', '0.1', 1, 20, 5, 23), limits, NOW);
  expect(refusal?.message).toMatch(/limits.feePerDay.* until 2030-01-02T16:00:00Z/);
});

test('a Task that would fit into no day does not wait', () => {
  const tight = { ...limits, feePerDay: parseSym('5') };
  expect(limitRefusal(run('6', '1'), [], tight, NOW)?.code).toBe('SignerLimitExceeded');
});

test.each([
  [
    '11',
    '1',
    "spec.maxFee comes to 11 SYM, and the signer's limit is 10 SYM. Ask for less, or raise limits.feePerTask",
  ],
  [
    '1',
    '2',
    "spec.privacy.epsilon comes to 2, and the signer's limit is 1. Ask for less, or raise limits.epsilonPerTask",
  ],
])('the refusal of a fee of %s at epsilon %s names the field and the limit', (maxFee, epsilon, words) => {
  expect(limitRefusal(run(maxFee, epsilon), [], limits, NOW)?.message).toContain(words);
});

test.each([
  ['3', '0.5', true],
  ['2.99', '0.5', false],
  ['3', '0.49', false],
])("steps' fees add up, and their epsilons add in squares: %s SYM at %s suffice: %s", (maxFee, epsilon, fits) => {
  expect(fitsWithin([...signed('1', '0.3', 0), ...signed('2', '0.4', 0)], { maxFee, epsilon })).toBe(fits);
});

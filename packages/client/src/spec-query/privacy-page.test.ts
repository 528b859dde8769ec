/** People choose budgets by the tables of the page on privacy, so each number is recomputed. */
import { parseEpsilon, rhoOfEpsilon } from '@scs/protocol/core';
import { periodLimits } from '@scs/protocol/governance';
import { bestFactGuessPercent, bestGuessPercent, privacyLoss } from '@scs/protocol/privacy';
import { tablesIn } from '@scs/protocol/testing/document-tables.ts';
import { expect, test } from 'vitest';
import { noiseHalfWidth } from './interval.ts';

const VAULTS = 3;
const { rowsOf } = tablesIn('concepts/privacy.md');
const microRhoIn = (cell: string): bigint => BigInt(cell.replaceAll(',', ''));
const costOf = (epsilon: string): bigint => rhoOfEpsilon(parseEpsilon(epsilon));

test.each(rowsOf('What a budget allows'))('B1, B7: a budget means what the page says: %j', (row) => {
  const microRho = microRhoIn(row['budget in micro-rho']!);
  const tasksAt = (epsilon: string): string => String(microRho / BigInt(VAULTS) / costOf(epsilon));
  expect(row).toMatchObject({
    'epsilon at delta 10^-6': privacyLoss({ microRho, vaults: 1 }).epsilon,
    'best guess': `${Math.ceil(100 * (0.5 + Math.sqrt(Number(microRho) / 8e6)))} %`,
    'counts at epsilon 0.1': tasksAt('0.1'),
    'counts at epsilon 0.5': tasksAt('0.5'),
  });
});

test.each(rowsOf('What a budget allows', 1))('B7: a count has the cost and error that the page says: %j', (row) => {
  const epsilon = row["a Task's epsilon"]!;
  expect(microRhoIn(row['micro-rho in each Vault']!)).toBe(costOf(epsilon));
  expect(row['95 % error of a count by `spec.query`']).toBe(`±${noiseHalfWidth(1, Number(epsilon), VAULTS)}`);
});

test.each(rowsOf('What a partner can learn'))('B1: a yearly limit gives the odds that the page says: %j', (row) => {
  const epsilon = parseEpsilon(row['yearly epsilon at delta 10^-6']!);
  const year = 4n * periodLimits({ epsilon, shares: { analytics: 10_000 } }, 6).analytics;
  const oddsAfter = (years: bigint): string => String(bestGuessPercent((years * year) / BigInt(VAULTS)));
  expect(row).toMatchObject({
    'right in 100 cases, after one year': oddsAfter(1n),
    'after three years': oddsAfter(3n),
    'epsilon of three years': privacyLoss({ microRho: 3n * year, vaults: 1 }).epsilon,
  });
});

test.each(rowsOf('What a partner can learn', 1))(
  'B1: a yearly limit gives the odds for a fact that the page says: %j',
  (row) => {
    const epsilon = parseEpsilon(row['yearly epsilon at delta 10^-6']!);
    const year = 4n * periodLimits({ epsilon, shares: { analytics: 10_000 } }, 6).analytics;
    expect(row).toMatchObject({
      'right in 100 cases, if one Vault records it': String(bestFactGuessPercent(year / BigInt(VAULTS))),
      'if three Vaults record it': String(bestFactGuessPercent(year)),
    });
  },
);

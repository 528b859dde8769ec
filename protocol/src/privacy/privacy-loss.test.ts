import { expect, test } from 'vitest';
import {
  bestFactGuessPercent,
  bestGuessPercent,
  personLossText,
  privacyLoss,
  type PrivacyLoss,
  type Spending,
} from './privacy-loss.ts';

// At delta 10^-6, mpmath converts rho 1/8, 2/8 and 3/8 to 2.419096, 3.542299 and 4.440676.
test.each<[Omit<Spending, 'microRho'>, PrivacyLoss]>([
  [{ vaults: 1 }, { epsilon: '2.42', delta: 1e-6 }],
  [{ vaults: 3 }, { epsilon: '4.45', delta: 1e-6 }],
  [
    { vaults: 2, overlapBound: 3 },
    { epsilon: '3.55', delta: 1e-6 },
  ],
  [
    { vaults: 3, overlapBound: 2 },
    { epsilon: '3.55', delta: 1e-6, upToVaults: 2 },
  ],
  [
    { vaults: 4, overlapBound: 3, pureEpsilon: 500_000n },
    { epsilon: '1.5', delta: 0, upToVaults: 3 },
  ],
  [
    { vaults: 1, pureEpsilon: 2_419_096n },
    { epsilon: '2.42', delta: 0 },
  ],
  [
    { vaults: 1, pureEpsilon: 2_419_097n },
    { epsilon: '2.42', delta: 1e-6 },
  ],
])('B7: rho 1/8 with %o loses %o', (spending, loss) =>
  expect(privacyLoss({ microRho: 125_000n, ...spending })).toEqual(loss),
);

test('B7: a smaller delta gives a larger epsilon', () =>
  expect(privacyLoss({ microRho: 500_000n, vaults: 1 }, 9)).toEqual({ epsilon: '6.48', delta: 1e-9 }));

test.each([
  [0n, '0'],
  [7n, '0.000007'],
  [1_001n, '0.00101'],
  [999_001n, '1'],
  [1_050_000n, '1.05'],
  [1_050_001n, '1.06'],
  [100_000_000n, '100'],
])('B7: %i millionths are rounded up to %s', (pureEpsilon, text) =>
  expect(privacyLoss({ microRho: 10n ** 9n, pureEpsilon, vaults: 1 }).epsilon).toBe(text),
);

// Pinsker's inequality gives 1/2 + sqrt(rho / 8).
test.each([
  [0n, 50, 50],
  [80_000n, 60, 70],
  [80_001n, 61, 71],
  [720_000n, 80, 100],
])('B7: at %i micro-rho, %i in 100 guesses of a person are right, and %i of a fact', (rho, person, fact) =>
  expect([bestGuessPercent(rho), bestFactGuessPercent(rho)]).toEqual([person, fact]),
);

test.each([
  [1, { delta: 0 }, '0 for a person in the one Vault'],
  [2, { delta: 1e-6 }, '10^-6 for a person in both Vaults'],
  [3, { delta: 1e-12 }, '10^-12 for a person in all 3 Vaults'],
  [5, { delta: 0, upToVaults: 2 }, '0 for a person in up to 2 of the 5 Vaults'],
])('a loss in %i Vaults says whose it is', (vaults, loss, text) =>
  expect(personLossText({ epsilon: '1.5', ...loss }, vaults)).toBe(`at most epsilon 1.5 at delta ${text}`),
);

import { expect, test } from 'vitest';
import { LOSS_AT_DELTA_6, LOSS_AT_DELTA_9 } from '@scs/protocol/testing/privacy/opendp-losses.ts';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { spendingOf, unitsOf } from './budget.ts';

test.each([
  [{}, LOSS_AT_DELTA_6[0.375]],
  [
    { vaultsPerPerson: 2, deltaExponent: 9 },
    { ...LOSS_AT_DELTA_9[0.25], upToVaults: 2 },
  ],
])('B7: under the policy %o, a study with rho 1/8 in three Vaults loses %o', (privacy, privacyLoss) => {
  const units = unitsOf({ epochRho: 0.5, policy: aPolicyWith(privacy) });
  expect(spendingOf(125_000, 3, units)).toEqual({ rho: 0.125, percent: 25, privacyLoss });
});

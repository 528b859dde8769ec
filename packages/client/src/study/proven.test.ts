import { expect, test } from 'vitest';
import { encodeCanonical } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import type { TaskProof } from '../result/proof.ts';
import type { PlannedStudy } from './plan.ts';
import { provenUnits } from './proven.ts';

/** The genesis gives each person rho 1.5, which five Vaults may have to share. */
const study = {
  file: { spec: { usage: 'analytics' } },
  rows: { tables: [{ overlapBound: 3 }, { overlapBound: 5 }] },
} as unknown as PlannedStudy;

const VOTED: Record<number, Partial<Policy['privacy']>> = {
  2: { actorShareBasisPoints: 5000 },
  3: { vaultsPerPerson: 2, deltaExponent: 9 },
};

const admittedUnder = (version: number): TaskProof => {
  const policy = { ...aPolicy(), version, privacy: { ...aPolicy().privacy, ...VOTED[version] } };
  const value = Buffer.from(encodeCanonical({ policy })).toString('hex');
  return { bundle: version === 1 ? {} : { policy: { value } } } as TaskProof;
};

test.each([
  [[1, 1], { epochRho: 0.3 }],
  [[1, 2], { epochRho: 0.15 }],
  [[2, 3, 1, 2], { epochRho: 0.75, vaultsPerPerson: 2, deltaExponent: 9 }],
])('a study whose Tasks ran under the policies %j is stated in %j', (versions, units) => {
  expect(provenUnits(study, aGenesis(), versions.map(admittedUnder))).toEqual(units);
});

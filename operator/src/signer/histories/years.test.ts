/** Seeded years of schedules under each shipped policy. `testing/year.ts` has the promises. */
import { expect, test } from 'vitest';
import { parseEpsilon } from '@scs/protocol/core';
import { periodLimits, type Policy } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { Year } from '../testing/year.ts';

const aPolicy = (limit: object, actorShareBasisPoints: number, leastMicroRhoPerTask: bigint): Policy => {
  const { policy } = aGenesis();
  const yearlyLimit = { epsilon: parseEpsilon('5'), shares: { analytics: 6000, marketing: 4000 }, ...limit };
  const subjectLimitMicroRho = periodLimits(yearlyLimit, 6);
  const privacy = { ...policy.privacy, yearlyLimit, subjectLimitMicroRho, actorShareBasisPoints, leastMicroRhoPerTask };
  return { ...policy, privacy, epoch: { lengthMs: 86_400_000 } };
};

const POLICIES = {
  production: aPolicy({}, 5000, 10n),
  carryOver: aPolicy({ schedule: 'carryOver' }, 5000, 10n),
  study: aPolicy({ schedule: 'atOnce', shares: { analytics: 10_000 } }, 10_000, 20n),
};
const WEEKLY = [[1], [4]];
const RHYTHMS = soak({ short: WEEKLY, long: [...WEEKLY, [1, 3, 5], [0, 1, 2, 3, 4, 5, 6]] });
const SEEDS = soak({ short: 1, long: 8 });

test.each(Object.entries(POLICIES).map(([name, policy], index) => [name, policy, index] as const))(
  'years under %s keep every promise',
  async (_, policy, index) => {
    const seen = new Set<string>();
    for (let seed = index * SEEDS; seed < (index + 1) * SEEDS; seed++) {
      const year = await new Year(seed, policy, RHYTHMS).run();
      expect.soft(Object.fromEntries(year.broken), `seed ${seed}`).toEqual({});
      for (const situation of year.seen.keys()) seen.add(situation);
    }
    expect([...seen]).toEqual(expect.arrayContaining(['run', 'retry', 'lowered', 'advice']));
  },
);

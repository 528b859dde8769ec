/** Seeded years of a signer's schedules under each shipped policy. `year.ts` has the promises. */
import { expect, test } from 'vitest';
import { policyOption } from '@scs/cli/internal/try/policy.ts';
import { CalendarMasters } from '@scs/operator/internal/signer/testing/calendar-masters.ts';
import { SHORT, TestSigner } from '@scs/operator/internal/signer/testing/test-signer.ts';
import { Year } from '@scs/operator/internal/signer/testing/year.ts';
import { DAY_MS } from '@scs/protocol/core';
import { periodLimits, type Policy } from '@scs/protocol/governance';
import { soak } from '@scs/protocol/testing/long-run.ts';

const WEEKLY = [[1], [4]];
/** The weekdays on which a report may run. */
const RHYTHMS = soak({ short: WEEKLY, long: [...WEEKLY, [1, 3, 5], [0, 1, 2, 3, 4, 5, 6]] });
const SEEDS = soak({ short: 1, long: 6 });
/** From here on, each of the short run's years meets all of these situations. */
const FIRST_SEED = 3;
const SITUATIONS = ['run', 'retry', 'lowered', 'advice', 'unprintable', 'batch', 'endless', 'restart after a step'];

const shipped = async (name: string): Promise<Policy> => (await policyOption({ text: () => name }))!;

const carryingOver = ({ privacy, ...policy }: Policy): Policy => {
  const yearlyLimit = { ...privacy.yearlyLimit!, schedule: 'carryOver' } as const;
  const subjectLimitMicroRho = periodLimits(yearlyLimit, privacy.deltaExponent);
  return { ...policy, privacy: { ...privacy, yearlyLimit, subjectLimitMicroRho } };
};

test.for(['production', 'carryOver', 'study', 'consumer'].map((name, index) => ({ name, index })))(
  'years under $name keep every promise',
  async ({ name, index }) => {
    const policy = name === 'carryOver' ? carryingOver(await shipped('production')) : await shipped(name);
    const seen = new Set<string>();
    const firstSeed = FIRST_SEED + index * SEEDS;
    for (let seed = firstSeed; seed < firstSeed + SEEDS; seed++) {
      const year = await new Year(seed, policy, RHYTHMS).run();
      expect.soft(Object.fromEntries(year.broken), `seed ${seed}`).toEqual({});
      for (const situation of year.seen.keys()) seen.add(situation);
    }
    expect([...seen]).toEqual(expect.arrayContaining(SITUATIONS));
  },
);

test("under carryOver, a lone weekly report takes half of the year's budget in equal runs", async () => {
  const policy = carryingOver(await shipped('production'));
  const signer = new TestSigner({ SCS_MAX_EPSILON_PER_DAY: undefined }, (clock) => new CalendarMasters(clock, policy));
  signer.clock.advance(DAY_MS);
  await signer.ask({ ...SHORT, schedule: '0 6 * * 1' });
  for (let week = 0; week < 51; week++) await signer.after(7 * DAY_MS);
  const { admitted, whole } = signer.masters as CalendarMasters;
  const charges = admitted.map(({ step }) => step.microRho);
  // The year's last Monday is still to come.
  expect(charges).toEqual(Array.from({ length: 52 }, () => Math.floor(whole / 2 / 53)));
});

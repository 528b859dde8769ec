import { expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { raceRevocations } from '../../testing/revocation-race.ts';
import { aStore } from '../../testing/store-for-test.ts';

/**
 * 110 races start the revocation once at each turn.
 * `node tools/bench/main.ts privacy` runs 10,000.
 */
const RACES = soak({ short: 60, long: 300 });

test(`C2: ${RACES} races of a revocation with a release: who revoked first is not in the output and not charged; who came after is`, async () => {
  const { store } = await aStore();
  const { before, after } = await raceRevocations(store, RACES);
  // Else it was no race.
  expect(before).toBeGreaterThan(RACES / 10);
  expect(after).toBeGreaterThan(RACES / 10);
});

/** C5: the charges that a Vault's offer states. Marketing has spent 60, and analytics has only reserved 30. */
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { aFolder, bought, copiedIn, DOMAIN, granted, openStore } from '../../testing/a-store.ts';
import { writeFilledStore } from '../../testing/filled-store.ts';
import { odometers, ownCharges } from './odometers.ts';
import { applyReplenishment, AWAITS_COUNT, hasSeenReplenishment } from './replenish.ts';

const { folder, remove } = await aFolder();
await writeFilledStore(join(folder, 'a'), [bought('ann')], [granted('ann')], { journalIn: folder });
const store = await openStore(join(folder, 'a'), copiedIn(folder));
afterAll(() => store.close().then(remove));
const { database } = store;

const ask = (task: string, usage: 'marketing' | 'analytics', microRho: bigint) =>
  store.reserve({ task, submitter: 'x', nonce: task, domain: DOMAIN, usage, ask: microRho, limit: 100n });
await ask('spent', 'marketing', 70n);
await store.commit('spent', 60n, 1n);
await ask('open', 'marketing', 5n);
await ask('other', 'analytics', 30n);

const charges = () => database.read((sql) => ownCharges(sql, () => 3));
const recordCounts = (counts: { count: bigint; seen?: bigint }) =>
  database.write((sql) => applyReplenishment(sql, { usage: 'marketing', isSkipped: true, ...counts }));

test('an odometer counts reservations too', async () =>
  expect(Object.fromEntries(await database.read(odometers))).toEqual({ marketing: 65n, analytics: 30n }));

test.each([
  [{ count: 0n }, 0],
  [{ count: 2n, seen: 7n }, 7],
  // Release 9 stored only the Vault's own count, and this Vault follows every third replenishment.
  [{ count: 2n }, 6],
])("after the counts %o, the offer has the spent amount and the masters' count %i", async (counts, seen) => {
  await recordCounts(counts);
  expect(await charges()).toEqual([{ usage: 'marketing', spent: 60n, seen }]);
});

test.each([0, 4])(
  "budget that was spent in another group stays spent at this group's first count of %i",
  async (count) => {
    await recordCounts({ count: 0n, seen: AWAITS_COUNT });
    const hasSeen = () => database.read((sql) => hasSeenReplenishment(sql, 'marketing', count));
    expect([await charges(), await hasSeen()]).toStrictEqual([[{ usage: 'marketing', spent: 60n }], false]);
    await store.replenish('marketing', count);
    expect([await charges(), await hasSeen()]).toEqual([[{ usage: 'marketing', spent: 60n, seen: count }], true]);
  },
);

import { afterAll, beforeAll, expect, test } from 'vitest';
import { aFolder, bought, fill, openStore } from '../testing/a-store.ts';
import { BandRoom } from './band-room.ts';
import type { VaultStore } from './vault-store.ts';

const PEOPLE = 100;
/** The rarer outcome has a chance of three in seven at each start, so this many starts show both. */
const STARTS = 60;

let store: VaultStore;
let remove: () => Promise<void>;
beforeAll(async () => {
  const made = await aFolder();
  remove = made.remove;
  store = await openStore(made.folder);
  const purchases = Array.from({ length: PEOPLE }, (_, i) => bought(`s${i}`));
  await fill(store, purchases, []);
});
afterAll(async () => {
  await store.close();
  await remove();
});

test.each([
  [100, [false]],
  [103, [false, true]],
  [107, [true]],
])('K1: a band of %i closes within its last sixteenth, so its room beside 100 people is %j', async (most, outcomes) => {
  const seen = new Set<boolean>();
  for (let start = 0; start < STARTS; start++)
    seen.add(await store.database.read((sql) => new BandRoom({ band: 0, sizes: [most] }).hasRoom(sql)));
  expect(seen).toEqual(new Set(outcomes));
});

/** The seventh release's Vault in `testing/release-c2e230c1/receipts` keeps what people earned. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { hex } from '@scs/protocol/core';
import { decodeDividendRoot, dividendKey, dividendLeaf, rootFromPath } from '@scs/protocol/economy';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { Dividends } from '../../dividends/dividends.ts';
import { aFolder } from '../../testing/a-store.ts';
import {
  manifest,
  PRODUCERS,
  recorded,
  releasedStore,
  releasedWorld,
  WRITTEN_AT,
} from '../../testing/releases/format-7-receipts.ts';
import { openBackup, openVolume } from '../../testing/releases/released-stores.ts';
import {
  shownToProducers,
  vaultOf,
  withoutSentences,
  type ReleasedVault,
} from '../../testing/releases/released-vault.ts';
import { shownBy } from '../../testing/store-contents.ts';

beforeAll(() => void vi.useFakeTimers({ toFake: ['Date'], now: WRITTEN_AT }));
afterAll(() => void vi.useRealTimers());

const shown = recorded<object>('shown.json');

describe.each([
  ['volume', openVolume, shown],
  ['backup', openBackup, { ...shown, ...recorded<object>('shown-restored.json') }],
])('the %s', (_, open, before) => {
  let vault: ReleasedVault;
  beforeAll(async () => {
    const { folder, remove } = await aFolder();
    const world = releasedWorld();
    vault = await vaultOf(await open(releasedStore(world), folder), world, manifest());
    return () => vault.store.close().then(remove);
  }, 120_000);

  test('shows the same keys, receipts, records and proofs', async () => {
    expect({ ...(await shownBy(vault.store)), ...(await shownToProducers(vault, PRODUCERS)) }).toMatchObject(
      withoutSentences(before),
    );
  });

  test.each([
    ['ann-phone', [5202n]],
    ['ann-laptop', [4500n]],
    ['ben', [4500n, 5202n]],
    ['cem', [3402n]],
  ])('K6: the unclaimed dividends of %s fit the certified roots', async (name, amounts) => {
    const dividends = new Dividends(vault);
    await dividends.runOnce();
    const { account, claims } = await dividends.earnedBy(testKey(name).address);
    expect(claims.map(({ amount }) => amount)).toEqual(amounts);
    for (const { number, index, amount, path } of claims) {
      const { root, count } = decodeDividendRoot(vault.world.state.map.get(dividendKey(number))!);
      expect(hex(rootFromPath(index, Number(count), dividendLeaf({ account, amount }), path)!)).toBe(root);
    }
  });
});

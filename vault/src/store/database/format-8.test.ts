/** The eighth release's Vault in `testing/release-f44df17a` keeps its wallets, and pays them. */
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
} from '../../testing/releases/format-8.ts';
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

  test('shows the same wallets, pending earnings, receipts and proofs', async () => {
    const now = { ...(await shownBy(vault.store)), ...(await shownToProducers(vault, PRODUCERS)) };
    expect(now).toMatchObject(withoutSentences(before));
  });

  describe('once the open payout period has ended', () => {
    beforeAll(async () => {
      vault.world.advance(vault.genesis.policy.epoch.lengthMs);
      await new Dividends(vault).runOnce();
    }, 120_000);

    test.each([
      ['ann-phone', [8404n]],
      ['ann-laptop', [5104n]],
      ['ben', [7104n, 8404n]],
      ['cem', [4052n, 3904n]],
      ['eli', [1052n, 3904n]],
    ])('K6: the dividends of %s fit the certified roots', async (name, amounts) => {
      const { account, claims } = await new Dividends(vault).earnedBy(testKey(name).address);
      expect(claims.map(({ amount }) => amount)).toEqual(amounts);
      for (const { number, index, amount, path } of claims) {
        const { root, count } = decodeDividendRoot(vault.world.state.map.get(dividendKey(number))!);
        expect(hex(rootFromPath(index, Number(count), dividendLeaf({ account, amount }), path)!)).toBe(root);
      }
    });
  });
});

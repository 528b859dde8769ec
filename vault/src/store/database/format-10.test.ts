/** The tenth release's Vault in `testing/release-10a6ce59` keeps its twins, their decisions, and its receipts. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { utf8 } from '@scs/protocol/core';
import { aReceipt, sure } from '@scs/protocol/testing/parse.ts';
import { Receipts } from '../../receipts/receipts.ts';
import { aCannedReader } from '../../testing/a-reading-vault.ts';
import { aFolder } from '../../testing/a-store.ts';
import {
  manifest,
  PRODUCERS,
  recorded,
  releasedStore,
  releasedWorld,
  WRITTEN_AT,
} from '../../testing/releases/format-10.ts';
import { openBackup, openVolume } from '../../testing/releases/released-stores.ts';
import {
  shownToProducers,
  vaultOf,
  withoutSentences,
  type ReleasedVault,
} from '../../testing/releases/released-vault.ts';
import { shownBy } from '../../testing/store-contents.ts';
import { CONSENTING } from '../subjects/consents.ts';

beforeAll(() => void vi.useFakeTimers({ toFake: ['Date'], now: WRITTEN_AT }));
afterAll(() => void vi.useRealTimers());

const shown = recorded<object>('shown.json');

const CONSENTING_TO_MARKETING = ['Dora@example.org', 'Kim@example.org', 'ab12', 'ben@example.org', 'kim@example.org'];

// A restored Vault has no name for Eli until the files come again.
describe.each([
  ['volume', openVolume, shown, [...CONSENTING_TO_MARKETING, 'eli@example.org']],
  ['backup', openBackup, { ...shown, ...recorded<object>('shown-restored.json') }, CONSENTING_TO_MARKETING],
])('the %s', (_, open, before, consenting) => {
  let vault: ReleasedVault;
  beforeAll(async () => {
    const { folder, remove } = await aFolder();
    const world = releasedWorld();
    vault = await vaultOf(await open(releasedStore(world), folder), world, manifest());
    return () => vault.store.close().then(remove);
  }, 120_000);

  const consentingTo = (usage: string): Promise<readonly string[]> =>
    vault.store.database.read((sql) =>
      sql.texts(`SELECT subject FROM subjects JOIN ${CONSENTING} USING (id) ORDER BY 1`, { usage }),
    );

  test('shows the same people, imports, running task, receipts and proofs', async () => {
    const now = { ...(await shownBy(vault.store)), ...(await shownToProducers(vault, PRODUCERS)) };
    expect(now).toMatchObject(withoutSentences(before));
  });

  test('K4: another picture of a stored receipt is recognised without its time, and earns nothing', async () => {
    const receipts = new Receipts({ ...vault, digestKeyFile: PRODUCERS.digestKeyFile, now: Date.now });
    const { time: _time, ...reading } = aReceipt({ total: sure(420) });
    await aCannedReader({ ...vault, receipts }, () => reading);
    const subject = 'Dora@example.org';
    const { document } = await receipts.add({ subject, name: 'again.jpg', content: utf8('again') });
    const confirmed = { date: '2025-12-31', total: 420, items: [] };
    await expect(receipts.keep(subject, document, confirmed)).rejects.toThrow('ReceiptKnown');
    const { reward } = await receipts.keep(subject, document, { ...confirmed, isAnotherPurchase: true });
    expect(reward.message).toContain('earns once');
  });

  test('C4: revocations and the erasure still hold for each spelling that they reached', async () => {
    expect(await consentingTo('marketing')).toEqual(consenting.toSorted());
  });

  test('C4: a new revocation under a third spelling reaches both twins', async () => {
    const twins = async () => (await consentingTo('analytics')).filter((name) => /^pat@/i.test(name));
    expect(await twins()).toEqual(['Pat@example.org', 'pat@example.org']);
    await vault.store.consent({ subject: 'PAT@example.org', usage: 'analytics', state: 'revoked', time: WRITTEN_AT });
    expect(await twins()).toEqual([]);
  });
});

/** One purchase is stored once and earns once (K4, C4). A picture is the JSON of its reading. */
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { utf8 } from '@scs/protocol/core';
import { ReceiptReading } from '@scs/protocol/task';
import { GENESIS_TIME } from '@scs/protocol/testing/genesis.ts';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aReadingGenesis, aReceipt, sure } from '@scs/protocol/testing/parse.ts';
import { Dividends } from '../dividends/dividends.ts';
import { purchaseOf } from '../store/receipts/purchases.ts';
import { openSubjectExport } from '../store/subjects/subject-export.ts';
import { readSubjectUses } from '../store/subjects/subject-view.ts';
import { ENTERPRISE, OURS } from '../testing/a-group.ts';
import { aCannedReader, aReadingVault } from '../testing/a-reading-vault.ts';
import { copiedIn } from '../testing/a-store.ts';
import { storeTypedAccount } from '../testing/typed-account.ts';
import { repeatOf } from './rewards.ts';

const TIMED = aReceipt();
const { time: _, ...TIMELESS } = TIMED;

const aVault = async () => {
  const vault = await aReadingVault(aReadingGenesis(), {}, (folder) => ({
    ...copiedIn(folder, OURS),
    now: () => GENESIS_TIME,
  }));
  const startReader = () =>
    aCannedReader(vault, (picture) => ReceiptReading.parse(JSON.parse(Buffer.from(picture).toString())));
  await startReader();
  await storeTypedAccount(vault.store, 'ann', testKey('ann').address);
  let photos = 0;
  const add = (reading: object, producer?: string) => {
    const content = utf8(JSON.stringify({ ...reading, text: `photo ${photos++}` }));
    return vault.receipts.add({ subject: 'ann', name: 'a.jpg', content, ...(producer && { producer }) });
  };
  const keep = async (reading: object, isAnotherPurchase = false) => {
    const { document, fields } = await add(reading);
    return vault.receipts.keep('ann', document, {
      date: fields.date!.value,
      total: 1050,
      items: [],
      isAnotherPurchase,
    });
  };
  /** Returns all that Ann's receipts have earned. An epoch with a reward pays her 5,000. */
  const closeEpoch = async (): Promise<string> => {
    const { receipts, world, genesis } = vault;
    await receipts.sendDueBatches();
    world.leaveOver(10_000n);
    world.mint(1n);
    world.observe();
    world.advance(genesis.policy.epoch.lengthMs);
    await new Dividends(vault).runOnce();
    return (await receipts.list('ann')).earned;
  };
  return { vault, startReader, add, keep, closeEpoch };
};

test('K4: she is asked about a picture without the time, may keep both, and one earns', async () => {
  const { vault, add, keep, closeEpoch } = await aVault();
  await keep(TIMED);
  expect(await closeEpoch()).toBe('5000');
  await expect(keep(TIMELESS)).rejects.toThrow('ReceiptKnown');
  expect(await add(TIMELESS, ENTERPRISE)).toMatchObject({
    state: 'read',
    message: 'It looks like the receipt of 10.50 from 2025-12-31 at 08:15, which is stored already.',
  });
  expect(await vault.recordsOf('ann')).toHaveLength(1);

  const { document, reward } = await keep(TIMELESS, true);
  expect(reward).toEqual({ state: 'none', message: expect.stringContaining('earns once') });
  await vault.receipts.keep('ann', document, { merchant: 'Corrected', date: '2025-12-31', total: 1050, items: [] });
  expect([await closeEpoch(), (await vault.recordsOf('ann')).length]).toEqual(['5000', 2]);
  await keep(aReceipt({ time: sure('17:00') }), true);
  expect(await closeEpoch()).toBe('10000');
});

test.each(['claimed', 'scored', 'paid'])(
  'K4, B8: a %s receipt that is removed and added again earns once, also after a restore',
  async (stage) => {
    const { vault, startReader, keep, closeEpoch } = await aVault();
    const [data, backup] = [join(vault.folder, 'data'), join(vault.folder, 'backup')];
    const restart = (meanwhile: () => Promise<void>) => vault.restart(meanwhile).then(startReader);
    if (stage === 'scored') await restart(() => cp(data, backup, { recursive: true }));
    const { document } = await keep(TIMED);
    if (stage === 'scored') await vault.receipts.sendDueBatches();
    if (stage === 'paid') await closeEpoch();
    await vault.receipts.remove('ann', document);
    if (stage === 'scored')
      await restart(() => rm(data, { recursive: true }).then(() => cp(backup, data, { recursive: true })));
    await keep(TIMELESS);
    expect([await closeEpoch(), await closeEpoch()]).toEqual(['5000', '5000']);
    const rewarded = await vault.store.database.read((sql) => sql.countRows('parse_tasks WHERE score > 0'));
    expect(rewarded).toBe(1n);
  },
);

test('C4, K4: after an erasure she sees no earlier access, and only later purchases earn', async () => {
  const { vault, keep, closeEpoch } = await aVault();
  const { store } = vault;
  await keep(TIMED);
  await closeEpoch();
  await store.logSubjectAccess('ann', 'seen', 'operator');
  await store.erase('ann', 'subject');
  await store.consent({ subject: 'ann', usage: 'personal', state: 'granted', time: GENESIS_TIME + 1 });
  expect((await readSubjectUses(store, 'ann')).accesses).toEqual([]);
  expect((await keep(TIMELESS)).reward).toEqual({ state: 'none', message: expect.stringContaining('erased') });
  expect(await closeEpoch()).toBe('0');
  await keep(aReceipt({ date: sure('2026-01-02') }));
  expect(await closeEpoch()).toBe('5000');
});

// A purchase's day begins at 10:00 UTC of the day before, in the time zone that is furthest ahead.
test('K4: a purchase counts as erased if its earliest reading may lie before the erasure', async () => {
  const { vault, keep } = await aVault();
  await keep(TIMED);
  await vault.store.erase('ann', 'subject');
  const purchase = purchaseOf({ date: sure('2026-01-02') }, { date: sure('2026-03-01') });
  const repeatAfter = (erasedAt: string) =>
    vault.store.database.write(async (sql) => {
      const [erasure] = await sql.rows(`UPDATE erasures SET time = ${Date.parse(erasedAt)} RETURNING id`);
      return repeatOf(sql, { id: 99n, subject: BigInt(String(erasure!['id'])), purchase }, [], 'key');
    });
  expect(await repeatAfter('2026-01-01T10:00:00.000Z')).toBe('Erased');
  expect(await repeatAfter('2026-01-01T09:59:59.999Z')).toBeUndefined();
});

test('C4, K4: half an emoji in a typed name stops no later receipt, export or removal', async () => {
  const { vault, add, keep } = await aVault();
  const { document } = await add(TIMED);
  const typed = { merchant: 'Café \\ud83c \\\ud83c', date: '2025-12-31', total: 1050, items: [] };
  await vault.receipts.keep('ann', document, typed);
  const exported = await openSubjectExport(vault.store, 'ann', []);
  const pages = await Array.fromAsync(exported.receipts);
  await exported.close();
  expect(pages).toMatchObject([[{ fields: { merchant: { value: typed.merchant.toWellFormed() } } }]]);
  await expect(keep(TIMELESS)).rejects.toThrow('ReceiptKnown');
  expect((await vault.receipts.remove('ann', document)).total).toBe(1);
});

test('K4: a misread copy loses its claim once she corrects it, scored or not', async () => {
  const { vault, keep, add, closeEpoch } = await aVault();
  const confirm = (document: string, total: number, isAnotherPurchase = false) =>
    vault.receipts.keep('ann', document, { date: '2025-12-31', total, items: [], isAnotherPurchase });
  const keepMisread = async (total: number) =>
    confirm((await add({ ...TIMELESS, total: sure(total) })).document, total);
  const first = await keep(TIMED);
  await closeEpoch();
  const scored = await keepMisread(1850);
  await vault.receipts.sendDueBatches();
  const claimed = await keepMisread(7050);
  for (const { document } of [scored, claimed]) {
    await expect(confirm(document, 1050)).rejects.toThrow('ReceiptKnown');
    expect((await confirm(document, 1050, true)).reward.message).toContain('earns once');
  }
  expect((await confirm(first.document, 1050)).reward.state).toBe('earned');
  expect(await closeEpoch()).toBe('5000');
});

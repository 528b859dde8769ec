/**
 * K4: the real reader reads several photos of each made-up receipt, which is stored once and paid
 * once. `RECEIPTS=30` takes more of them.
 */
import { openReader } from '@scs/executor/internal/reader/reader.ts';
import { aMadeUpReceipt, type PrintedRow } from '@scs/executor/testing/made-up-receipts.ts';
import { pictureOf } from '@scs/executor/testing/receipt-pictures.ts';
import { sha256Hex } from '@scs/protocol/core';
import type { ReceiptReading } from '@scs/protocol/task';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aReadingGenesis } from '@scs/protocol/testing/parse.ts';
import { Dividends } from '@scs/vault/internal/dividends/dividends.ts';
import { aCannedReader, aReadingVault } from '@scs/vault/testing/a-reading-vault.ts';
import { storeTypedAccount } from '@scs/vault/testing/typed-account.ts';
import sharp from 'sharp';
import { expect, test } from 'vitest';
import { readerModels } from '../../../executor/scripts/fetch-models.ts';

const COUNT = Number(process.env['RECEIPTS'] ?? 3);
/** The day before the genesis, so that each receipt may earn. */
const DAY = '2025-12-31';
const TIME = /^\d\d:\d\d$/;

const photosOf = async (rows: readonly PrintedRow[], seed: number): Promise<Buffer[]> => {
  const scan = await pictureOf(rows, seed);
  const covered = rows.map(([left, right = '']): PrintedRow => [left, TIME.test(right) ? '' : right]);
  const photos = await Promise.all([
    Promise.resolve(scan),
    sharp(scan).rotate(2, { background: 'white' }).jpeg().toBuffer(),
    sharp(scan).resize(420).jpeg().toBuffer(),
    sharp(scan).blur(2).jpeg().toBuffer(),
    pictureOf(covered, seed),
  ]);
  // Each kind of photo comes first for some receipt.
  return photos.map((_, i) => photos[(i + 4 * seed) % photos.length]!);
};

test('each receipt is stored once and paid once, whatever the photo', { timeout: 1_800_000 }, async () => {
  const reader = await openReader(await readerModels());
  const vault = await aReadingVault(aReadingGenesis(), { receipts: { perPersonPerDay: 1000 } });
  const { receipts, store, world, genesis } = vault;
  const readings = new Map<string, ReceiptReading>();
  await aCannedReader(vault, (picture) => readings.get(sha256Hex(picture))!);
  await storeTypedAccount(store, 'ann', testKey('ann').address);

  const papers = Array.from({ length: COUNT }, (_, seed) => aMadeUpReceipt(seed, 2, DAY));
  const asked: number[] = [];
  for (const [seed, { rows, truth }] of papers.entries())
    for (const content of await photosOf(rows, seed)) {
      readings.set(sha256Hex(content), await reader.read(content));
      const { document, fields } = await receipts.add({ subject: 'ann', name: 'photo.jpg', content });
      // She corrects only what the page marks as doubtful.
      const checked = <T>(field: { value: T; confidence: number } | undefined, printed: T): T =>
        field && field.confidence >= 80 ? field.value : printed;
      const confirmed = { date: checked(fields.date, DAY), total: checked(fields.total, truth.total), items: [] };
      await receipts.keep('ann', document, confirmed).catch(async (error: unknown) => {
        expect(error).toHaveProperty('code', 'ReceiptKnown');
        asked.push(seed);
        // She keeps the copy all the same, and removes it once it could have been scored.
        await receipts.keep('ann', document, { ...confirmed, isAnotherPurchase: true });
        await receipts.sendDueBatches();
        await receipts.remove('ann', document);
      });
    }

  await receipts.sendDueBatches();
  world.leaveOver(10_000n);
  world.mint(1n);
  world.observe();
  world.advance(genesis.policy.epoch.lengthMs);
  await new Dividends(vault).runOnce();
  expect(asked).toEqual(papers.flatMap((_, seed) => Array<number>(4).fill(seed)));
  const spent = (await vault.recordsOf('ann')).map((record) => Number(record['receipt.cents']));
  expect(new Set(spent)).toEqual(new Set(papers.map(({ truth }) => truth.total)));
  expect(spent).toHaveLength(COUNT);
  expect(await store.database.read((sql) => sql.countRows('parse_tasks WHERE earned > 0'))).toBe(BigInt(COUNT));
});

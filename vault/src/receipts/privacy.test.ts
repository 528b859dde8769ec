/**
 * Class parse charges no ledger, so the masters may learn only a receipt's keyed mark and its
 * scores (B4, K4).
 */
import { expect, test } from 'vitest';
import { utf8 } from '@scs/protocol/core';
import { ReceiptReading } from '@scs/protocol/task';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aReadingGenesis, aReceipt, sure } from '@scs/protocol/testing/parse.ts';
import { DAY_MS } from './tasks.ts';
import { aCannedReader, aReadingVault } from '../testing/a-reading-vault.ts';
import { ObserverView } from '../testing/observer-view.ts';
import { storeTypedAccount } from '../testing/typed-account.ts';

const heardOf = async (subject: string, reading: ReceiptReading): Promise<string> => {
  const vault = await aReadingVault(aReadingGenesis());
  await aCannedReader(vault, (picture) => ReceiptReading.parse(JSON.parse(Buffer.from(picture).toString())));
  const { document } = await vault.receipts.add({
    subject,
    name: `${subject}.jpg`,
    content: utf8(JSON.stringify(reading)),
  });
  const correction = {
    merchant: `shop of ${subject}`,
    date: '2025-12-31',
    total: 700,
    items: [],
  };
  await storeTypedAccount(vault.store, subject, testKey(subject).address);
  await vault.receipts.keep(subject, document, correction);
  vault.clock.now += DAY_MS;
  await vault.receipts.sendDueBatches();
  const seen = new ObserverView();
  seen.note('commands', vault.masters.submitted);
  return seen.lines.join('\n').replaceAll(/"mark":"[0-9a-f]{32}"/g, 'a mark');
};

test('B4: the masters hear the same of two equally legible receipts, whoever bought what, where and for how much', async () => {
  const items = [{ name: 'GREEN TEA', quantity: 3, cents: 98_700, confidence: 99 }];
  const other = aReceipt({
    merchant: sure('CORNER PHARMACY'),
    text: 'CORNER PHARMACY',
    time: sure('23:40'),
    total: sure(98_700),
    items,
  });
  const heard = await heardOf('ann', aReceipt());
  expect(heard).toContain('a mark');
  expect(await heardOf('ben', other)).toBe(heard);
});

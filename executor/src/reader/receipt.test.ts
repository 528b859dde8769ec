/** The rules, on text that needs no reading. In the tables `|` ends a row. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ReceiptReading, RELIABLE_CONFIDENCE } from '@scs/protocol/task';
import { aMadeUpReceipt } from '../testing/made-up-receipts.ts';
import { readingOf } from './receipt.ts';

const read = (...pages: readonly string[]) =>
  readingOf(
    'png',
    pages.map((page) =>
      page.split('|').map((text, i) => ({ text, confidence: 1, x: 0, y: 20 * i, width: 200, height: 16, angle: 0 })),
    ),
  );
const receipt = (text: string) => {
  const reading = read(text);
  return reading.kind === 'receipt' ? reading : expect.unreachable(reading.message);
};

test('every made-up layout is read in full', () => {
  for (let seed = 0; seed < 90; seed++) {
    const { rows, truth } = aMadeUpReceipt(seed);
    const text = rows.map((row) => row.join('  ').trim()).join('|');
    const { merchant, date, currency, total, tax, items } = receipt(text);
    const values = Object.entries({ merchant, date, currency, total, tax }).map(([name, found]) => [
      name,
      found?.value,
    ]);
    expect({ ...Object.fromEntries(values), items }, text).toMatchObject(truth);
  }
});

test.each<[string, number, boolean]>([
  ['Tea 4.52|Total 4.52|Rounding -0.02|4.50|Cash 10.00|Change 5.50', 450, true],
  ['Tea 9.00|Subtotal 9.00|Tax 0.90|TQIAI 9.90|Cash 20.00|Change 10.10', 990, true],
  ['Tea 9.00|Total savings 12.00|TOTAL|9.00|Visa 9.00', 900, true],
  ['Sofa 1.234,50|Summe 1.234,50|Bar 1.234,50', 123_450, true],
  ['お茶 ¥480|合計 ¥480|お預り ¥1,000|お釣 ¥520', 48_000, true],
  ['Tea 4.00|Total 9.00|Total 7.00', 900, false],
])('the total of %s', (text, value, sure) => {
  const { total } = receipt(text);
  expect([total?.value, total!.confidence >= RELIABLE_CONFIDENCE]).toEqual([value, sure]);
});

test.each<[string, string | undefined, boolean]>([
  ['Salem, OR 97301|03/04/26', '2026-03-04', true],
  ['Singapore 238801|03/04/26', '2026-04-03', true],
  ['03/04/26', '2026-04-03', false],
  ['04/23/202614:05', '2026-04-23', true],
  ["Apr23'26 02:05PM", '2026-04-23', true],
  ['Valid until 2027-01-01|2026年4月3日', '2026-04-03', true],
  ['31/02/2026', undefined, false],
  ['Facture du 14 octobre 2026|Date limite de paiement 04/11/2026 €', '2026-10-14', true],
  ['Due date 2026-11-04 12:00', '2026-11-04', false],
  ['2026-10-14|Settle date 2026-11-04', '2026-11-04', false],
  ['Pay on  Issued|2026-11-04  2026-10-14', '2026-11-04', false],
])('the day of %s', (text, value, sure) => {
  const { date } = receipt(`${text}|Tea 4.00|Total 4.00`);
  expect([date?.value, (date?.confidence ?? 0) >= RELIABLE_CONFIDENCE]).toEqual([value, sure]);
});

test.each<[string, string, boolean]>([
  ['2027-01-0409:12', '09:12', true],
  ['04/23/202614:05', '14:05', true],
  ['2027-01-04|2:05 pm', '14:05', true],
  ['Open from 8:00|Till 3|Order 7|2027-01-04', '08:00', false],
])('the time of %s', (text, value, sure) => {
  const { time } = receipt(`${text}|Tea 4.00|Total 4.00`);
  expect([time?.value, (time?.confidence ?? 0) >= RELIABLE_CONFIDENCE]).toEqual([value, sure]);
});

test('items are sure only if they add up, and may be called like a sum', () => {
  const items = 'Tea 4.00|Brite Total 3.00|Jam 2.00';
  expect(receipt(`${items}|Total 9.00`).items.map(({ confidence }) => confidence >= RELIABLE_CONFIDENCE)).toEqual([
    true,
    true,
    true,
  ]);
  expect(receipt(`${items}|Total 19.00`).items.map(({ confidence }) => confidence >= RELIABLE_CONFIDENCE)).toEqual([
    false,
    false,
    false,
  ]);
});

test.each<[string, string, boolean]>([
  ['BULB @7.00|40011  6  7.00  42.00|CLIPS @2.50|40087  4  2.50  10.00|Total 52.00', '6 BULB 4200,4 CLIPS 1000', true],
  ['Qty Description  Total|1  14.00|Lunch|1  6.50|Latte|Total 20.50', '1 Lunch 1400,1 Latte 650', true],
  ['Served by Ann|1  14.00|Lunch|1  6.50|Latte|Total 20.50', '1 Served by Ann 1400,1 Lunch 650', false],
  ['Saft 2,00|Pfand 0,25|Leergut -0,15|Summe 2,10', '1 Saft 200,1 Pfand 25', true],
  ['Tea 4.00|Jam 2.00|Voucher -5.00|Total 1.00', '1 Tea 400,1 Jam 200', true],
  ['Tea 4.98|Rounding 0.02|Total 5.00', '1 Tea 498', true],
])('the items of %s', (text, lines, sure) => {
  const { items } = receipt(text);
  expect(items.map(({ quantity, name, cents }) => `${quantity} ${name} ${cents}`).join()).toBe(lines);
  expect(new Set(items.map(({ confidence }) => confidence >= RELIABLE_CONFIDENCE))).toEqual(new Set([sure]));
});

test.each<[string, string, boolean]>([
  ['luckin coffee|Operated by Orchard Foods Pte Ltd', 'luckin coffee', true],
  ['Marigold|Owned by:|Orchard Foods Sdn Bhd', 'Marigold', false],
  ['Operated by Luckin Coffee (SGP) Pte Ltd|Tax invoice', 'Luckin Coffee (SGP) Pte Ltd', false],
  ['Marigold|Bill to: Heron Works Sdn Bhd', 'Marigold', false],
  ['To:|Heron Works Sdn Bhd|Marigold Sdn Bhd', 'Marigold Sdn Bhd', true],
  ['Heron Works Sdn Bhd|Marigold Sdn Bhd', 'Heron Works Sdn Bhd', false],
])('the merchant of %s', (text, value, sure) => {
  const { merchant } = receipt(`${text}|Tea 4.00|Total 4.00`);
  expect([merchant?.value, merchant!.confidence >= RELIABLE_CONFIDENCE]).toEqual([value, sure]);
});

test.each([
  ['no total', ['Menu|Tea 4.00|Jam 2.00']],
  ['no total', ['3 April 2026|Dear Ann,|we walked for a week, and the total of our miles was 120']],
  ['refund', ['2026-04-03|Tea -4.00|Total -4.00']],
  ['a file of its own', ['2026-04-03|Tea 4.00|Total 4.00', '2026-04-05|Jam 2.00|Total 2.00']],
])('no receipt: %s', (words, pages) =>
  expect(read(...pages)).toMatchObject({ kind: 'no_receipt', message: expect.stringContaining(words) }),
);

test('any text gives a reading that the schema takes', async () => {
  const unit = fc.constantFrom(
    ...'|,|,|Total ,Tax ,Cash ,Promo ,Tea, ,-,.,0,999,4.50,0 x ,1/2/26,23:59pm,¥,𠮷'.split(','),
    ',',
    'a'.repeat(199),
  );
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 60, size: 'max' }), (text) => void ReceiptReading.parse(read(text))),
    { seed: 1, numRuns: 200 },
  );
});

import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { Catalogue } from '@scs/protocol/catalogue';
import type { ReadReceipt } from '@scs/protocol/task';
import { aReceipt, sure } from '@scs/protocol/testing/parse.ts';
import { corrected, fieldsOf, recordsOf } from './fields.ts';

const catalogue = Catalogue.parse(
  parse(readFileSync(new URL('../../../examples/retail/catalogue.yaml', import.meta.url), 'utf8')),
);
const stored = (change: Partial<ReadReceipt>) => recordsOf(fieldsOf(aReceipt(change), catalogue), catalogue);
const line = (cents: number, confidence = 95, name = 'Latte') => ({ name, quantity: 1, cents, confidence });
const derivationOf = (attribute: string) =>
  catalogue.queryAttributes.find(({ name }) => name === attribute)!.derivation;

test.each([
  ['tax', [line(600), line(400)], 1090, [654, 436]],
  ['a voucher', [line(2900), line(2300)], 1980, [1104, 876]],
  ['doubtful lines', [line(700, 69), line(250, 69)], 950, [950]],
  ['missing lines', [line(700), line(250)], 5200, [700, 250, 4250]],
  ['free lines', [line(0), line(0)], 0, [0, 0]],
])('S1: the spend of a receipt with %s', (_, items, total, cents) =>
  expect(stored({ items, total: sure(total) }).map((record) => record['receipt.cents'])).toEqual(cents),
);

test('S1: the records of any receipt add up to its total, and none is negative', async () => {
  const item = fc.tuple(fc.nat(), fc.nat(100)).map(([cents, confidence]) => line(cents, confidence));
  await fc.assert(
    fc.property(fc.array(item), fc.nat(), (items, total) => {
      const cents = stored({ items, total: sure(total) }).map((record) => Number(record['receipt.cents']));
      expect(cents.reduce((a, b) => a + b)).toBe(total);
      expect(Math.min(...cents)).toBeGreaterThanOrEqual(0);
    }),
  );
});

test.each([
  ['瑞幸咖啡(示例广场店)', '', true],
  ['luckincoffee', '', true],
  ['LUCKIN COFFEE (SGP) PTE. LTD.', '', true],
  ['Orchard Foods Pte Ltd', 'luckin coffee\nOrchard Foods Pte Ltd', true],
  ['Juniper Coffee', 'Juniper Coffee\nOpposite Luckin Coffee', false],
  ['Pluckin Chicken', '', false],
])('S1: whether %s is Luckin', (merchant, text, is) => {
  const { values } = derivationOf('is_luckin') as { values: unknown[] };
  expect(values.includes(stored({ merchant: sure(merchant), text })[0]!['receipt.merchant'])).toBe(is);
});

test.each([
  ['Iced Americano L', 'coffee'],
  ['2 CAFFÈ LATTES', 'coffee'],
  ['FLATWHITE12OZ', 'coffee'],
  ['生椰拿铁 大杯', 'coffee'],
  ['Matcha Latte', 'tea'],
  ['Coffee Mug 350ml', 'goods'],
  ['Espresso machine', 'goods'],
  ['瑞幸咖啡杯', 'goods'],
  ['Coffee cake', 'meal'],
  ['Steak', undefined],
])('S1: the kind of %s', (name, kind) => {
  const { buckets } = derivationOf('item_kind') as { buckets: { name: string; values: unknown[] }[] };
  const item = stored({ items: [line(1050, 95, name)] })[0]!['receipt.item'];
  expect(buckets.find(({ values }) => values.includes(item))?.name).toBe(kind);
});

test('S1: a doubtful merchant or currency is left empty, unless it is confirmed', () => {
  const doubtful = {
    text: 'SUR PLACE',
    merchant: { value: 'SUR PLACE', confidence: 67 },
    currency: { value: 'USD', confidence: 70 },
  };
  expect(stored(doubtful)[0]).toMatchObject({ 'receipt.merchant': undefined, 'receipt.currency': undefined });
  expect(stored({ currency: sure('HKD') })[0]).toMatchObject({ 'receipt.currency': 'HKD' });
  const confirmed = corrected(fieldsOf(aReceipt(doubtful), catalogue), {
    merchant: 'Du Pont',
    date: '2026-03-17',
    total: 430,
    items: [],
  });
  expect(recordsOf(confirmed, catalogue)[0]).toMatchObject({
    'receipt.merchant': 'Du Pont',
    'receipt.currency': undefined,
  });
});

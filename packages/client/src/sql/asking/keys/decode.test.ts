import { expect, test } from 'vitest';
import { fingerprintOf } from '@scs/protocol/sql';
import { commonFingerprints, spelledTexts } from './decode.ts';

/** A person's vector has the length 1, and the signs of the bits. */
const signed = (hex: string, people: number): number[] =>
  Array.from(
    BigInt(`0x${hex}`)
      .toString(2)
      .padStart(4 * hex.length, '0'),
    (bit) => (bit === '1' ? people : -people) / Math.sqrt(4 * hex.length),
  );
/** The first two share a bucket in both sketches. */
const A = 0x12_3456_789a;
const B = 0x12_3456_789a + 143 * 0xdead_beef;
const C = 0x12_3456_789b + 143 * 0x7654_3210;
const sketches = (people: [number, number][], deviation: number) =>
  [11, 13].map((buckets) => {
    const values = Array<number>(40 * buckets).fill(0);
    for (const [print, count] of people)
      for (const [bit, value] of signed(print.toString(16), count).entries())
        values[40 * (print % buckets) + bit]! += value;
    return { values, deviation };
  });

test.each([
  [50, 1, [A, C, B]],
  [110, 1, [A, C]],
  [50, 31, [A, C]],
  [50, 32, [A]],
])('fingerprints of at least %d people under a noise of %d', (threshold, deviation, found) =>
  expect(
    commonFingerprints(
      sketches(
        [
          [B, 100],
          [A, 900],
          [C, 300],
        ],
        deviation,
      ),
      threshold,
    ),
  ).toEqual(found),
);

const spelled = (people: [hex: string, number][], noise = (value: number, _bit: number): number | null => value) =>
  spelledTexts(
    people.map(([hex]) => fingerprintOf(Buffer.from(hex, 'hex'))),
    { values: people.flatMap(([hex, count]) => signed(hex, count)).map(noise), deviation: 1 },
  );

test('texts come by their people, without those that SQL cannot hold', () =>
  expect(
    spelled([
      ['61', 10],
      ['ff', 50],
      ['6100', 50],
      ['746561', 11],
    ]),
  ).toEqual(['tea', 'a']));
test.each([
  [8, ['tea']],
  [9, []],
])('%d weak bits that noise has turned leave %j', (count, texts) =>
  expect(spelled([['746561', 10]], (value, bit) => (bit >= 24 - count ? -value / 10 : value))).toEqual(texts),
);
test('a suppressed number leaves no text', () =>
  expect(spelled([['61', 10]], (value, bit) => (bit ? value : null))).toEqual([]));

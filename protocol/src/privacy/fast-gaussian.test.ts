import { Cipheriv, createHash } from 'node:crypto';
import { describe, expect, test, vi } from 'vitest';
import { digitThresholds } from './laplace.ts';
import { chiSquareLimit, chiSquareOf } from '../testing/privacy/goodness-of-fit.ts';
import { DRAW_BYTES, keyedBytes, thresholdBytes } from './keyed-random.ts';
import { acceptanceThresholds, candidateFrom, rejectionParameters } from './gaussian.ts';
import { fastCandidates, fastGaussian } from './fast-gaussian.ts';

const SEED = new Uint8Array(32).fill(7);
const small = [
  { numerator: 1n, denominator: 1n },
  { numerator: 9n, denominator: 2n },
  { numerator: 1_000_003n, denominator: 17n },
];
const LARGE = { numerator: 10n ** 24n, denominator: 7n };

test.each(small)('B7: frequencies fit the exact mass at variance $numerator/$denominator (chi-square)', (variance) => {
  const s = Number(variance.numerator) / Number(variance.denominator);
  const values = fastGaussian(SEED, 0, 45_150, variance).map(Number);
  const { statistic, freedom } = chiSquareOf(values, (x) => Math.exp((-x * x) / (2 * s)) / Math.sqrt(2 * Math.PI * s));
  expect(statistic).toBeLessThan(chiSquareLimit(freedom));
});

describe.each([...small, LARGE])('at $numerator/$denominator', (variance) => {
  test.each([false, true])('B7: the same draws give the candidate of the full comparison; with a tie: %s', (tie) => {
    const { draws, candidate } = fastCandidates(`${variance.numerator}/${variance.denominator}`);
    const { scale, divisor } = rejectionParameters(variance);
    const thresholds = [...digitThresholds(scale), ...digitThresholds(scale), ...acceptanceThresholds(divisor)];
    for (let i = 0; i < 300; i++) {
      const whole = keyedBytes('test', SEED, `${i}`, draws * DRAW_BYTES);
      if (tie) whole.set(thresholdBytes(thresholds[i % draws]!).subarray(0, 4), (i % draws) * DRAW_BYTES);
      const heads = Uint8Array.from({ length: 4 * draws }, (_, at) => whole[(at >> 2) * DRAW_BYTES + (at & 3)]!);
      let asked = 0;
      const value = candidate(new DataView(heads.buffer), 0, (bytes) => {
        asked = bytes;
        return whole.map((byte, at) => (at % DRAW_BYTES < 4 ? 0 : byte));
      });
      expect([value, asked]).toEqual([candidateFrom(whole, variance), tie ? 48 * thresholds.length : 0]);
    }
  });
});

test('B6: the same key gives the same noise for ever, and no number repeats within or across keys', () => {
  expect(fastGaussian(SEED, 1, 3, LARGE).join()).toMatchInlineSnapshot(`"378997416251,-315391576477,394139243845"`);
  const drawn = [
    fastGaussian(SEED, 0, 500, LARGE),
    fastGaussian(SEED, 1, 500, LARGE),
    fastGaussian(SEED.with(0, 1), 0, 500, LARGE),
  ];
  expect(new Set(drawn.flat()).size).toBe(1_500);
});

test('B6: a short seed is refused', () => expect(() => fastGaussian(SEED.slice(1), 0, 1, LARGE)).toThrow(/32 bytes/));

describe('with a stream that hardly any seed gives', () => {
  const cipher: { update(zeros: Uint8Array): Buffer } = Cipheriv.prototype;
  const repeating = (heads: Uint8Array) =>
    vi.spyOn(cipher, 'update').mockImplementation(({ length }) => Buffer.alloc(length, heads));
  const variance = { numerator: 9n, denominator: 2n };

  test('B6, B7: each candidate breaks its ties with bits of its own', () => {
    const { scale, divisor } = rejectionParameters(variance);
    const [first, second, ...higher] = digitThresholds(scale);
    // The two lowest digits tie. No other digit is set, and every candidate is accepted.
    const digits = [first!, second!, ...higher.map(() => 2n ** 384n - 1n)];
    const draws = [...digits, ...digits, ...acceptanceThresholds(divisor).map(() => 0n)];
    const heads = draws.map((draw) => thresholdBytes(draw).subarray(0, 4));
    const expected = Array.from({ length: 70 }, (_, place) => {
      const key = Buffer.concat([Buffer.from('SCS::gaussian::v2-rest|'), SEED, Buffer.from(`|5|70|9/2|${place}`)]);
      const whole = createHash('shake256', { outputLength: 48 * heads.length })
        .update(key)
        .digest();
      heads.forEach((head, i) => whole.set(head, 48 * i));
      return candidateFrom(whole, variance);
    });
    using _stream = repeating(Buffer.concat(heads));
    expect(new Set(expected).size).toBeGreaterThan(2);
    expect(fastGaussian(SEED, 5, 70, variance)).toEqual(expected);
  });

  test('B7: no vector comes back short of noise', () => {
    using _stream = repeating(Uint8Array.of(255));
    expect(() => fastGaussian(SEED, 0, 1, variance)).toThrow('the candidates ran out');
  });
});

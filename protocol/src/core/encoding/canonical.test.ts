import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeCanonical, decodeTrusted, encodeCanonical, type Canonical } from './canonical.ts';
import { fromUtf8, utf8 } from './bytes.ts';

/** A straightforward reference implementation of the canonical form. */
const plain = (value: Canonical | undefined): string => {
  if (typeof value === 'bigint') return `"#${value}"`;
  if (typeof value === 'string') return JSON.stringify(value.startsWith('#') ? `#${value}` : value);
  if (Array.isArray(value)) return `[${value.map(plain).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const entries = Object.entries(value as Record<string, Canonical>).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${plain(item)}`).join(',')}}`;
};

const text = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.constantFrom('', '#', '#1', '##1', '"', '\\', '\n', '\u2028', '\ud800', 'é', '😀', '__proto__'),
);
const values = fc.letrec<{ value: Canonical }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 4 },
    text,
    fc.bigInt({ min: -(10n ** 77n), max: 10n ** 77n }),
    fc.maxSafeInteger().map((n) => n + 0), // no -0
    fc.boolean(),
    fc.constant(null),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.dictionary(text, tie('value'), { maxKeys: 5 }),
  ),
})).value;

test('X2: one value, one text, whatever the order of its keys; read back it is the same', async () => {
  await fc.assert(
    fc.property(values, (value) => {
      const bytes = encodeCanonical(value);
      expect(fromUtf8(bytes)).toBe(plain(value));
      expect(decodeCanonical(bytes)).toEqual(value);
    }),
  );
});

test('X2: a key with an escape is read the same whatever was read before', () => {
  for (const key of ['\\', '\n', '"', 'x\\', 'x"']) {
    const value = [{ ' ': '":', [key]: [1n, { b: null }] }];
    for (const decode of [decodeCanonical, decodeTrusted]) expect(decode(encodeCanonical(value))).toEqual(value);
  }
});

test.each([
  ['keys out of order', '{"b":1,"a":2}'],
  ['a key twice', '{"a":1,"a":1}'],
  ['spaces', '{"a": 1}'],
  ['an escape that needs none', '"\\u0061"'],
  ['a slash escaped', '"\\/"'],
  ['a fraction', '1.5'],
  ['a fraction that is none', '1.0'],
  ['minus zero', '-0'],
  ['an unsafe integer', '9007199254740993'],
  ['an integer with a leading zero', '"#01"'],
  ['no integer', '"#x"'],
  ['an integer beyond all bounds', `"#1${'0'.repeat(78)}"`],
])('X2: %s is refused', (_, spelling) => {
  expect(() => decodeCanonical(utf8(spelling))).toThrow(RangeError);
});

test('undefined fields are left out, undefined items and floats refused', () => {
  expect(fromUtf8(encodeCanonical({ b: undefined, a: 1 }))).toBe('{"a":1}');
  expect(() => encodeCanonical([undefined])).toThrow(RangeError);
  expect(() => encodeCanonical({ a: 0.5 })).toThrow(RangeError);
});

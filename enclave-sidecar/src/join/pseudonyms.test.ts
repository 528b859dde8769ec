import { createCipheriv } from 'node:crypto';
import { expect, test } from 'vitest';
import { JOIN_KEY_BYTES, joinRowBytes, rangeCapacity, type JoinSideSize } from '@scs/protocol/task';
import type { PoolRows } from '@scs/proto';
import { pseudonymousRanges } from './pseudonyms.ts';

const KEY = new Uint8Array(32).fill(3);

/** The result depends on the order in which rows are pooled. */
const mixed = (before: number, next: number): number => (31 * before + next) % 1_000_003;
const pool: PoolRows = (into, row, other, from) => void (into[row] = mixed(into[row]!, other[from]!));

const digestOf = (identifier: number): Uint8Array => new Uint8Array(Uint32Array.of(0, 0, identifier, 0).buffer);
const rowOf = (key: Uint8Array, field: number): Buffer =>
  Buffer.concat([key, new Uint8Array(Float64Array.of(field).buffer)]);

/** A subject's one field is their number. The identifier 0 is none. */
const rangesOf = (identifiers: readonly number[], size: JoinSideSize): string[] => {
  const rows = Buffer.concat(identifiers.map((identifier, subject) => rowOf(digestOf(identifier), subject)));
  const cut = Math.floor(identifiers.length / 3) * joinRowBytes(1);
  const parts = [rows.subarray(0, cut), [], rows.subarray(cut)].map((part) => Uint8Array.from(part));
  return Array.from(pseudonymousRanges(parts, KEY, size, pool), (range) => Buffer.from(range).toString('hex'));
};

const sortedPlainly = (identifiers: readonly number[], size: JoinSideSize): string[] => {
  const cipher = createCipheriv('aes-256-ecb', KEY, null);
  const people = [...Map.groupBy(identifiers.keys(), (subject) => identifiers[subject]!)];
  const rows = people
    .filter(([identifier]) => identifier !== 0)
    .map(([identifier, subjects]) => rowOf(cipher.update(digestOf(identifier)), subjects.reduce(mixed)))
    .toSorted((a, b) => Number(a.readBigUInt64LE() - b.readBigUInt64LE()));
  const padding = rowOf(Buffer.alloc(JOIN_KEY_BYTES, 0xff), 0);
  return Array.from({ length: size.ranges }, (_, range) => {
    const own = rows.filter((row) => Math.floor((row.readUInt32LE(4) * size.ranges) / 2 ** 32) === range);
    return Buffer.concat(Array.from({ length: rangeCapacity(size) }, (_, row) => own[row] ?? padding)).toString('hex');
  });
};

test.each([
  ['nobody', 0, 2, () => 0],
  ['a range that is full', 3072, 1, (subject: number) => subject + 1],
  ['more ranges than people', 20, 64, (subject: number) => subject],
  ['shared and missing identifiers', 3000, 2, (subject: number) => subject ** 2 % 1500],
  ['more subjects of one identifier than a range holds', 3000, 16, (subject: number) => (subject % 4 ? 1 : subject)],
])('J3: the padded rows are those of a plain sort, for %s', (_, length, ranges, identifierOf) => {
  const identifiers = Array.from({ length }, (_, subject) => identifierOf(subject));
  const size = { sizeClass: 3072, ranges, fields: 1 };
  expect(rangesOf(identifiers, size)).toEqual(sortedPlainly(identifiers, size));
});

test('J3: a range takes no person beyond its capacity', () => {
  expect(() => rangesOf([1, 2, 3], { sizeClass: 2, ranges: 1, fields: 1 })).toThrow('exceeds its capacity');
});

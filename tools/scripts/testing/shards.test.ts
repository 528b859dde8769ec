import { expect, test } from 'vitest';
import { projectOf, testFiles } from './projects.ts';
import { LONG_SECONDS, SHARD_SECONDS, shardNumber, shardsOf } from './shards.ts';

const files = testFiles(true);

test('every test file belongs to a kind of test, and to exactly one shard', () => {
  expect(() => files.map(projectOf)).not.toThrow();
  expect(shardsOf(files).flat().toSorted()).toEqual(files.toSorted());
});

test('long-seconds.json has every long file, and no file that is gone or exceeds a shard', () => {
  expect(files.filter((file) => file.endsWith('.long.test.ts') && !(file in LONG_SECONDS))).toEqual([]);
  expect(
    Object.entries(LONG_SECONDS).filter(([file, seconds]) => !files.includes(file) || seconds > SHARD_SECONDS),
  ).toEqual([]);
});

test('shards are even, and do not depend on the order of the files', () => {
  const seconds = { a: 800, b: 500, c: 300, d: 100 };
  expect(shardsOf(['d', 'c', 'b', 'a'], seconds)).toEqual([
    ['a', 'd'],
    ['b', 'c'],
  ]);
  expect(shardsOf(files.toReversed())).toEqual(shardsOf(files));
});

test.each([
  ['1', 1],
  ['8', 8],
  ['commit', 3],
  ['0', undefined],
  ['9', undefined],
  ['2/8', undefined],
])('SHARD=%s of eight is %s', (text, number) => {
  expect(shardNumber(text, 8, () => 10)).toBe(number);
});

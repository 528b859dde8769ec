import { expect, test } from 'vitest';
import { leftToTestLong } from './runs.ts';
import { longSecondsOf, SHARD_SECONDS, shardNumber, shardsOf } from './shards.ts';

const files = leftToTestLong();

test('each file of make test-long is in exactly one shard', () => {
  expect(shardsOf(files).flat().toSorted()).toEqual(files.toSorted());
});

test.each([
  ['its long time', 'vault/a.test.ts', 20],
  ['its short time', 'vault/b.test.ts', 2],
  ['the average of its kind', 'vault/new.long.test.ts', 15],
  ['the average of its kind', 'test/e2e/new.long.test.ts', 500],
])('two cores share %s for %s', (_, file, seconds) => {
  const long = { 'vault/a.test.ts': 40, 'cli/c.long.test.ts': 20, 'test/e2e/d.long.test.ts': 1000 };
  expect(longSecondsOf(file, { short: { 'vault/a.test.ts': 6, 'vault/b.test.ts': 4 }, long })).toBe(seconds);
});

test('a file that exceeds a shard has that shard to itself', () => {
  const seconds: Record<string, number> = { a: SHARD_SECONDS + 1, b: 500, c: 300 };
  expect(shardsOf(['a', 'b', 'c'], (file) => seconds[file]!)).toEqual([['a'], ['b', 'c']]);
});

test('shards are even, and do not depend on the order of the files', () => {
  const seconds: Record<string, number> = { a: 800, b: 500, c: 300, d: 100 };
  expect(shardsOf(['d', 'c', 'b', 'a'], (file) => seconds[file]!)).toEqual([
    ['a', 'd'],
    ['b', 'c'],
  ]);
  expect(shardsOf(files.toReversed())).toEqual(shardsOf(files));
});

test.each([
  ['1', 1],
  ['8', 8],
  ['0', undefined],
  ['9', undefined],
  ['2/8', undefined],
])('SHARD=%s of eight is %s', (text, number) => {
  expect(shardNumber(text, 8)).toBe(number);
});

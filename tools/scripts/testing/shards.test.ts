import { expect, test } from 'vitest';
import { projectOf } from './projects.ts';
import { allFiles } from './repository.ts';
import { LONG_SECONDS, longSecondsOf, SHARD_SECONDS, shardNumber, shardsOf } from './shards.ts';

const files = allFiles().filter((file) => file.endsWith('.test.ts'));

test('every test file belongs to a kind of test, and to exactly one shard', () => {
  expect(() => files.map(projectOf)).not.toThrow();
  expect(shardsOf(files).flat().toSorted()).toEqual(files.toSorted());
});

test('long-seconds.json has every long file, and no file that is gone', () => {
  expect(files.filter((file) => file.endsWith('.long.test.ts') && !(file in LONG_SECONDS))).toEqual([]);
  expect(Object.keys(LONG_SECONDS).filter((file) => !files.includes(file))).toEqual([]);
});

test("only the newcomer's test exceeds a shard, and it has its shard to itself", () => {
  const exceeding = shardsOf(files).filter((shard) => shard.some((file) => longSecondsOf(file) > SHARD_SECONDS));
  expect(exceeding).toEqual([['test/integration/demo-without-root.long.test.ts']]);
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

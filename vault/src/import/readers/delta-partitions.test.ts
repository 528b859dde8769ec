import { expect, test } from 'vitest';
import { logSegment } from './delta-partitions.ts';

const named = (names: string): string[] =>
  names
    .split(' ')
    .map((name) => name.replace(/^\d/, (version) => version.padStart(20, '0')).replaceAll(/#/g, '000000000'));

test.each([
  ['0.json 1.json 1.crc', '0.json 1.json'],
  ['0.json 1.checkpoint.parquet 1.json 2.json', '1.checkpoint.parquet 2.json'],
  ['1.checkpoint.parquet 2.json 2.checkpoint.#1.#2.parquet', '1.checkpoint.parquet 2.json'],
  [
    '2.json 2.checkpoint.#1.#2.parquet 2.checkpoint.#2.#2.parquet',
    '2.checkpoint.#1.#2.parquet 2.checkpoint.#2.#2.parquet',
  ],
  ['2.json 2.checkpoint.80a083e8-7026.json 3.json', '2.checkpoint.80a083e8-7026.json 3.json'],
])('of a log with %s, the current version is in %s', (all, segment) => {
  expect(logSegment(named(all))).toEqual(named(segment));
});

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { resized } from './benchmark.ts';
import { BENCHMARKS } from './benchmarks.ts';
import { RESULTS_PAGE, ROOT } from './page.ts';

test('the recorded results have one place for each benchmark', () => {
  const places = readFileSync(join(ROOT, RESULTS_PAGE), 'utf8').match(/(?<=<!-- figures: )\S+/g)!;
  expect(places.toSorted()).toEqual(BENCHMARKS.map(({ name }) => name).toSorted());
});

test('an option replaces the field of its name, as a list or as one number', () => {
  const options = { records: '5,6', tasks: '7,8', scale: '0.5', people: '9' };
  const size = resized({ records: [1], tasks: 2, scale: 1, runs: 3 }, options);
  expect(size).toEqual({ records: [5, 6], tasks: 8, scale: 0.5, runs: 3 });
});

test.each(['', '0', '1.5', '3,many'])('--runs "%s" is refused', (runs) => {
  expect(() => resized({ runs: 1 }, { runs })).toThrow('--runs takes numbers');
});

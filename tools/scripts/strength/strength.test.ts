import { expect, test } from 'vitest';
import { parseAst } from 'vitest/node';
import { allFiles } from '../testing/repository.ts';
import { byFolder } from './by-folder.ts';
import { Judge } from './mutation/judge.ts';
import { reasonsToRefuse } from './mutation/refusals.ts';
import type { Runner } from './mutation/runner.ts';
import { sampleOf } from './sample.ts';
import { filesOf, NAMED_TARGETS } from './targets.ts';

test('every path of a named target exists', () => {
  const files = allFiles();
  const starts = Object.values(NAMED_TARGETS).flatMap(({ sources, tests }) => [...sources, ...tests]);
  expect(starts.filter((start) => !files.some((file) => file.startsWith(start)))).toEqual([]);
});

test.each(['a/src/b', 'a/src/b/', 'a/src/b/c.ts'])('%s is measured by the short tests of its folder', (name) => {
  const files = ['b/c.ts', 'b/c.test.ts', 'b/c.long.test.ts', 'b/testing/d.ts', 'bb/e.ts'].map((end) => `a/src/${end}`);
  expect(filesOf([name], files)).toEqual({ sources: ['a/src/b/c.ts'], tests: ['a/src/b/c.test.ts'] });
});

test('a sample follows from its seed alone', () => {
  const ids = Array.from({ length: 100 }, (_, i) => `${i}`);
  expect(sampleOf(ids, 5, '1')).toHaveLength(5);
  expect(sampleOf(ids, 5, '1')).toEqual(sampleOf(ids.toReversed(), 5, '1'));
  expect(sampleOf(ids, 5, '1')).not.toEqual(sampleOf(ids, 5, '2'));
});

test('shares are summed by folder, and rounded down', () => {
  const scores = [
    { file: 'b/x.ts', passed: 1, total: 1 },
    { file: 'a/x.ts', passed: 2, total: 2 },
    { file: 'a/y.ts', passed: 0, total: 1 },
  ];
  expect(byFolder(scores).replaceAll(/\s+/g, ' ')).toBe(' 66 % 2 of 3 a 100 % 1 of 1 b 75 % 3 of 4 all');
});

test.each([
  ['fails', 'passes', 'killed'],
  ['hangs', 'passes', 'timed out'],
  ['passes', 'passes', 'survived'],
  ['fails', 'fails', 'survived'],
])('if a test %s with a mutant and %s without it, the mutant has the verdict %s', async (mutated, plain, verdict) => {
  const runner: Runner = {
    run: ({ mutant }) => {
      const result = mutant === undefined ? plain : mutated;
      return Promise.resolve({ passed: result === 'passes', timedOut: result === 'hangs', seconds: 1 });
    },
    restart: () => {},
  };
  const mutant = { id: 0, key: 'k', file: 'a.ts', line: 1, description: '', switchesRefusalOff: false };
  const tests = [{ file: 'a.test.ts', id: 't', cpuSeconds: 1, setUpSeconds: 0, reached: new Set(['k']) }];
  const judge = new Judge(runner, { mutants: [mutant], tests, reachedAtLoad: new Set() }, 20);
  expect(await judge.verdictOn(mutant)).toBe(verdict);
});

test.each([
  ['if (a || !b) throw new RangeError();', ['a: false', '!b: false']],
  ["if (a && b) return fault('NotDue');", ['a && b: false']],
  ['const fits = a && b; if (!fits) return undefined;', ['a: true', 'b: true']],
  ["if (a <= b) return undefined; return 'too much';", ['a <= b: true']],
  ["return isListed(a) ? undefined : { code: 'Unlisted' };", ['isListed(a): true']],
  ['return isLate ? TASK_EXPIRED : undefined;', ['isLate: false']],
  ['return isSigned ? caller : undefined;', ['isSigned: true']],
  ['if (a && b) return noiseRefusal(); return NOT_ACCEPTED;', ['a: true', 'b: true']],
  ['if (found) return found;', ['found: false']],
  ['requireRoom(); return planRefusal() ?? other();', ['requireRoom(): undefined', 'planRefusal(): undefined']],
  ['if (isUnexpected) throw error;', []],
  ['if (a) count(); return a < b ? a : b;', []],
])('the refusals of `%s` are switched off by %j', (body, expected) => {
  const source = `() => { ${body} }`;
  const reasons = reasonsToRefuse(parseAst(source), source);
  expect(reasons.map(([{ start, end }, off]) => `${source.slice(start, end)}: ${off}`)).toEqual(expected);
});

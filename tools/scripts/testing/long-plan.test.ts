import { expect, test } from 'vitest';
import { fillTime, rankLongTests, secondsOfBatch, type Candidate } from './long-plan.ts';
import { longSecondsOf } from './shards.ts';
import { RECORDED } from './times.ts';

const rankAll = (seed: string): Candidate[] =>
  rankLongTests(Object.keys(RECORDED.long), { secondsOf: longSecondsOf, distances: new Map(), seed });

/** Plays a machine on which every batch takes `slowdown` times its estimate. */
const play = async (ranked: readonly Candidate[], seconds: number, slowdown: number) => {
  const batches: string[][] = [];
  let left = seconds;
  const run = (batch: readonly Candidate[]): Promise<void> => {
    batches.push(batch.map(({ file }) => file));
    left -= secondsOfBatch(batch) * slowdown;
    return Promise.resolve();
  };
  const leftOut = await fillTime(ranked, { secondsLeft: () => left, run });
  return { batches, leftOut, left };
};

test('quick files come first, then those that a change reaches, the nearest first', () => {
  const distances = new Map([
    ['far.long.test.ts', 3],
    ['near.long.test.ts', 2],
    ['changed.test.ts', 0],
  ]);
  const ranked = rankLongTests([...distances.keys(), 'quick.long.test.ts'], {
    secondsOf: (file) => (/quick|changed/.test(file) ? 25 : 26),
    distances,
    seed: '1',
  });
  expect(ranked.map(({ file, reason }) => `${file}: ${reason}`)).toEqual([
    'quick.long.test.ts: quick',
    'changed.test.ts: reached by a change',
    'near.long.test.ts: reached by a change',
    'far.long.test.ts: drawn at random',
  ]);
});

test('a seed repeats its order, and another seed gives another', () => {
  expect(rankAll('1')).toEqual(rankAll('1'));
  expect(rankAll('1')).not.toEqual(rankAll('2'));
});

test.each([
  [45, 0.5],
  [43, 1],
  [25, 2],
  [5, 2],
  [0, 2],
])('%d minutes at a slowdown of %d are filled, and each file runs once or is named', async (minutes, slowdown) => {
  const ranked = rankAll(`${minutes}`);
  const { batches, leftOut, left } = await play(ranked, minutes * 60, slowdown);
  expect(left).toBeLessThan(60);
  expect(left).toBeGreaterThanOrEqual(0);
  const named = leftOut.map(({ file }) => file);
  expect([...batches.flat(), ...named].toSorted()).toEqual(Object.keys(RECORDED.long).toSorted());
});

test.each([
  [1, ['vault/a.test.ts', 'test/e2e/b.test.ts', 'test/e2e/c.test.ts']],
  [2, ['vault/a.test.ts', 'test/e2e/c.test.ts']],
  [5, ['vault/a.test.ts']],
])('the first batch shows a slowdown of %d, so the run takes %j', async (slowdown, files) => {
  const ranked: Candidate[] = [
    { file: 'vault/a.test.ts', seconds: 100, reason: 'quick' },
    { file: 'test/e2e/b.test.ts', seconds: 600, reason: 'reached by a change' },
    { file: 'test/e2e/c.test.ts', seconds: 200, reason: 'drawn at random' },
  ];
  expect((await play(ranked, 1200, slowdown)).batches).toEqual(files.map((file) => [file]));
});

test.each([5, 25, 45])(
  'in %d minutes, any batch may take twice its estimate without being stopped',
  async (minutes) => {
    const integration = rankAll('1').filter(({ file }) => file.startsWith('test/integration/'));
    let left = minutes * 60;
    const overruns: number[] = [];
    const run = (_: unknown, plannedSeconds: number): Promise<void> => {
      overruns.push(2 * plannedSeconds - left);
      left -= plannedSeconds;
      return Promise.resolve();
    };
    await fillTime(integration, { secondsLeft: () => left, run });
    expect(overruns).not.toEqual([]);
    expect(Math.max(...overruns)).toBeLessThanOrEqual(15 * 60);
  },
);

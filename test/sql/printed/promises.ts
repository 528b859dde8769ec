/** The promises that the printed numbers of each form must keep. SCS_SEED chooses other cases and other noise. */
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { expect, onTestFinished, vi, type TestContext } from 'vitest';
import type { Scored } from './score.ts';

export const SEED = Number(process.env['SCS_SEED'] ?? 1);

/** A trial seeds its noise with a UUID. With counted ones, a failure can be repeated. */
export const seedNoise = (form: number): void => {
  let drawn = 0;
  const spy = vi.spyOn(crypto, 'randomUUID').mockImplementation(() => `${SEED}-${form}-0-0-${drawn++}`);
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
};

const atMost = (share: number, fault: string, all: readonly Scored[], isFaulty: (one: Scored) => boolean) => {
  const faulty = all.filter(isFaulty).map(({ description }) => description);
  return { faulty, allowed: share * all.length, summary: `${faulty.length} of ${all.length} ${fault}` };
};

export const expectPromisesKept = async (numbers: readonly Scored[], annotate: TestContext['annotate']) => {
  const unmarked = numbers.filter(({ isUnmarked }) => isUnmarked);
  const tame = numbers.filter(({ isTame }) => isTame);
  const heavy = numbers.filter(({ isHeavy }) => isHeavy);
  const promises = [
    atMost(0, 'truths are wrong', numbers, ({ hasTrueFacts }) => !hasTrueFacts),
    atMost(0.1, 'unmarked intervals miss', unmarked, ({ holds }) => !holds),
    atMost(0.1, 'tame numbers are marked or withheld', tame, ({ isUnmarked }) => !isUnmarked),
    // The other cells of a table would hide that its heavy cell always misses.
    atMost(0.1, 'heavy cells miss without a mark', heavy, ({ isUnmarked, holds }) => isUnmarked && !holds),
  ];
  await annotate(promises.map(({ summary }) => summary).join('; '));
  expect(unmarked.length).toBeGreaterThan(0);
  for (const { faulty, allowed, summary } of promises)
    expect.soft(faulty.length, [summary, ...faulty.slice(0, 10), ''].join('\n')).toBeLessThanOrEqual(allowed);
};

import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { rhoOfEpsilon } from '../core/amounts.ts';
import { hex } from '../core/encoding/bytes.ts';
import { selectBest, selectionSeed, TIE_BITS, tieBreakersOf, type Candidates } from './noised-threshold.ts';
import { countEpsilon, thresholdEpsilon } from '../plan/output-noise.ts';
import { somePlanTerms } from '../testing/plans.ts';

const seedOf = (run: number) => hash('sha256', `seed ${run}`, 'buffer');
const candidatesOf = (scores: readonly number[], parts = scores.map(() => 1)): Candidates => ({
  parts: Uint8Array.from(parts),
  scores: Int32Array.from(scores),
  tieBreakers: Int32Array.from(scores, (_, i) => seedOf(i).readUInt32BE() >>> (32 - TIE_BITS)),
});
const sizeOf = (members: Uint8Array) => members.reduce((sum, member) => sum + member, 0);
const planAt = (epsilon: bigint): Parameters<typeof thresholdEpsilon>[0] => ({
  ...somePlanTerms({ epsilon }),
  kind: 'compute',
  where: [],
  compute: { program: { kind: 'features', features: [] }, output: { kind: 'audience', bestPerMillion: 1 } },
});

test('T1: the selected are those who take part and lie above one threshold, and next to no noise gives the exact share', async () => {
  const score = fc.oneof(fc.integer({ min: -5, max: 5 }), fc.integer(), fc.constantFrom(-(2 ** 31), 2 ** 31 - 1));
  const subjects = fc.array(fc.record({ part: fc.nat(1), score }), { maxLength: 30, size: 'max' });
  await fc.assert(
    fc.property(subjects, fc.integer({ min: 1, max: 1_000_000 }), fc.nat(), (all, best, run) => {
      const candidates = candidatesOf(
        all.map((one) => one.score),
        all.map((one) => one.part),
      );
      const { parts, scores, tieBreakers } = candidates;
      const ranked = [...parts.keys()]
        .filter((i) => parts[i])
        .toSorted((a, b) => scores[b]! - scores[a]! || tieBreakers[b]! - tieBreakers[a]!);
      const top = (size: number) => parts.map((_, i) => Number(ranked.slice(0, size).includes(i)));
      const noisy = selectBest(seedOf(run), candidates, best, 300_000n);
      expect(noisy).toEqual(top(sizeOf(noisy)));
      expect(selectBest(seedOf(run), candidates, best, 300_000n)).toEqual(noisy);
      expect(selectBest(seedOf(run), candidates, best, 100_000_000n)).toEqual(
        top(Math.ceil((ranked.length * best) / 1e6)),
      );
    }),
    { numRuns: 300 },
  );
});

test.each<[string, (i: number) => number]>([
  ['all differ', (i) => 7 * i - 20_000],
  ['are few and small', (i) => i % 3],
  ['are all equal', () => 8_000],
  ['are far apart', (i) => (i % 20 === 0 ? 2 ** 30 : -1)],
])('T1: a tenth of 2,000 at epsilon 0.3 is close to 200 where scores %s', (_, scoreOf) => {
  const candidates = candidatesOf(Array.from({ length: 2_000 }, (__, i) => scoreOf(i)));
  const epsilon = thresholdEpsilon(planAt(300_000n));
  const errors = Array.from({ length: 60 }, (__, run) =>
    Math.abs(sizeOf(selectBest(seedOf(run), candidates, 100_000, epsilon)) - 200),
  );
  expect(errors.filter((error) => error > 5 / 0.3).length).toBeLessThan(4);
  expect(new Set(errors).size).toBeGreaterThan(5);
});

test("B7: whether the submitter's own household is selected hardly depends on Ann, who would push it out", () => {
  const crowd = Array.from({ length: 98 }, () => 0);
  const [pushed, free] = [2, 0].map((ann) => {
    const candidates = candidatesOf([1, ann, ...crowd]);
    const selections = Array.from({ length: 2_000 }, (_, run) =>
      selectBest(seedOf(run), candidates, 10_000, thresholdEpsilon(planAt(20_000n))),
    );
    return selections.filter(([own]) => own).length;
  });
  expect(pushed).toBeGreaterThan(200);
  expect(Math.abs(Math.log(free! / pushed!))).toBeLessThan(0.04);
});

test('B7: threshold and count together cost no more than the task is charged', async () => {
  await fc.assert(
    fc.property(fc.bigInt(1n, 10_000_000n), (epsilon) => {
      const count = countEpsilon(planAt(epsilon));
      const threshold = thresholdEpsilon(planAt(epsilon));
      expect(count).toBeGreaterThan(0n);
      expect(count ** 2n + threshold ** 2n).toBeLessThanOrEqual(2_000_000n * rhoOfEpsilon(epsilon));
    }),
  );
});

const FAR_APART = [-(2 ** 30), -70_000, -900, -3, 0, 40, 5_000, 2 ** 24];

// Each digit is the number selected under one seed. A plain exponential mechanism in mpmath gave
// them, which weighs every gap between two subjects.
test.each([
  [FAR_APART, 500_000, 300_000n, '53078557350742217215325717023382'],
  [FAR_APART, 1, 10_000n, '52078557250741117205216717012282'],
  [[-6, -5, -4, -2, 2, 4, 5, 6], 500_000, 1_500_000n, '44348444440444444444444444344484'],
  [[2, 2, 2, 2, 2, 2, 2, 2], 500_000, 2_000_000n, '44048448440544438424444838044484'],
  [[-3, -3, -3, -3, -3, -3, -3, -3], 500_000, 2_000_000n, '44048448440544336404444838044484'],
  [[-(2 ** 20), 0, 2 ** 20], 1_000_000, 100_000n, '21033223120321103102112303011131'],
])('B6, B7: the draws among %j are those of the exponential mechanism', (scores, best, epsilon, sizes) => {
  for (const bystanders of [[], [9, -9]]) {
    const all = [...scores, ...bystanders];
    const parts = all.map((_, i) => Number(i < scores.length));
    const candidates = { ...candidatesOf(all, parts), tieBreakers: Int32Array.from(all, (_, i) => 20_000 * i * i) };
    const drawn = Array.from(sizes, (_, byte) => selectBest(new Uint8Array(32).fill(byte), candidates, best, epsilon));
    expect(drawn.map(sizeOf).join('')).toBe(sizes);
  }
});

test('B6: the seed and the tie-breakers are those that OpenSSL derives', () => {
  expect(hex(selectionSeed('07'.repeat(32)))).toBe('28d69ad3ec64f6b5879e30fbcc667f7f78fcc3f7a0ddc564f7249d584d1d4cf5');
  expect([...tieBreakersOf(new Uint8Array(32).fill(7), 4)]).toEqual([0x3f342, 0x5d0a9, 0x1bc7c, 0x4aa85]);
});

test('B6: a short seed is refused', () =>
  expect(() => selectBest(new Uint8Array(31), candidatesOf([1]), 1, 1n)).toThrow(/32 bytes/));

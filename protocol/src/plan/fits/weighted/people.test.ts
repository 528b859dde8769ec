import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { fitTraining } from '../../../rules/resolution/fit-plan.ts';
import { columnsOf } from '../../models/plan.ts';
import type { ModelState } from '../../models/state.ts';
import { roundSums, trainingStep } from '../../models/training.ts';
import type { FitSpec } from '../spec.ts';
import { decodeModel } from './model.ts';
import { personReader } from './people.ts';
import { newtonSegment, splitNewton } from './sums.ts';
import { unguardedScratch } from '../../person-guard.ts';

const number = (name: string) => ({ name, low: '0', high: '20' });
const died = { name: 'y', values: ['false', 'true'] };

test.each<FitSpec>([
  { kind: 'linear', label: 'y', columns: [number('x'), number('y')] },
  { kind: 'logistic', label: 'y', columns: [number('x'), died] },
  { kind: 'poisson', label: 'y', time: 't', columns: [number('x'), number('t'), { ...number('y'), whole: true }] },
  { kind: 'cox', time: 't', event: 'y', columns: [number('x'), { ...number('t'), step: '2' }, died] },
])('$kind: no outcome changes a weight, or gets the weighted gradient clipped', async (fit) => {
  const resolved = fitTraining({ ...fit, method: 'weighted' });
  if (!resolved.ok) throw new Error(JSON.stringify(resolved.rejection));
  const training = resolved.value;
  const outcome = fc.tuple(
    ...columnsOf(training)
      .slice(1, -1)
      .map(({ most }) => fc.integer({ min: Number(most > 20), max: most })),
  );
  const rows = (await fc.sample(fc.noBias(outcome), { numRuns: 500, seed: 1 })).map((rest, i) => [200 * i, ...rest, 1]);
  let state: ModelState | undefined;
  for (let round = 0; round < 4; round++) {
    const { add, total } = roundSums(training, round, state?.parameters ?? []);
    for (const row of rows) add(row);
    state = trainingStep(training, state, { sums: total(), vaults: 1, microRho: 10_000n });
  }
  const { parameters } = state!;
  const model = decodeModel(training, parameters);
  const personOf = personReader(training, model, false, unguardedScratch);
  const { length, writer, read } = newtonSegment(training, 1, false);
  const weightOf = (x: number, rest: readonly number[]): number => personOf([x, ...rest, 1]).outcome.weight;

  expect(weightOf(1_000_000, rows[0]!.slice(1, -1))).toBeLessThan(0.2);
  await fc.assert(
    fc.property(fc.oneof(fc.nat(150_000), fc.nat(1_000_000)), outcome, outcome, (x, one, other) => {
      expect(weightOf(x, one)).toBe(weightOf(x, other));
      const vector = new Float64Array(length);
      writer(parameters, unguardedScratch)([x, ...one, 1], vector);
      const { gradient } = splitNewton(read({ sums: Array.from(vector, BigInt), deviation: 0n }, parameters), model);
      expect(gradient.values[1]).toBeCloseTo(personOf([x, ...one, 1]).gradient[1]!, 4);
    }),
  );
});

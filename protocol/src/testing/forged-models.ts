import fc from 'fast-check';
import { expect } from 'vitest';
import { dot } from '../plan/models/fixed-point.ts';
import { columnsOf, type PlanTraining } from '../plan/models/plan.ts';
import { roundOf, roundSums } from '../plan/models/training.ts';

const parameter = fc.oneof(fc.integer({ min: -3, max: 9 }), fc.integer({ min: 1 - 2 ** 31, max: 2 ** 31 - 1 }));

/** In a pilot, the aggregator's host can give the next round any list of parameters. */
export const expectSafeUnderForgedModels = (training: PlanTraining): void => {
  const anyRow = fc.tuple(...columnsOf(training).map(({ most }) => fc.oneof(fc.constantFrom(0, most), fc.nat(most))));
  const anyModel = fc.array(parameter, { maxLength: 45, size: 'max' });
  fc.assert(
    fc.property(fc.nat(training.rounds - 1), anyModel, fc.array(anyRow, { minLength: 4 }), (round, model, rows) => {
      const sums = rows.flatMap((row) => {
        try {
          const { add, total } = roundSums(training, round, model);
          add(row);
          return [total()];
        } catch {
          return [];
        }
      });
      expect(sums.length).toBeOneOf([0, rows.length]);
      for (const sum of sums) expect(dot(sum, sum)).toBeLessThanOrEqual(BigInt(roundOf(training, round).bound) ** 2n);
    }),
    { numRuns: 200 },
  );
};

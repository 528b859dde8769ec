import { expect, test } from 'vitest';
import { forEngineThread } from './answerer.ts';

test("the engine gets a table's weights and losses, without which its cells would be wrong", () => {
  const release = { task: 'by-country', threshold: 30, plan: {} };
  const answer = {
    sums: [{ values: [100, 80], deviation: 2 }],
    weights: [{ dimension: 0, stride: 1, factors: [1, 8] }],
    centredLosses: [{ values: [5, -3], deviation: 9 }],
    hasCappedPeople: true,
  };
  const released = { ...answer, release: { ...release, answers: [answer] } };
  expect(forEngineThread(released as never)).toEqual({ ...answer, release });
});

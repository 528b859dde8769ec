import { expect, test } from 'vitest';
import { simulateEpochs } from './epochs/run.ts';

test('K9, G1, B1: a hundred epochs of proposals, joins, leaves and challenges break no promise', () => {
  const neverHappened = Object.entries(simulateEpochs(1, 100)).filter(([, count]) => count === 0);
  expect(neverHappened).toEqual([]);
});

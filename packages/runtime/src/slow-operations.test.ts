import { expect, test } from 'vitest';
import { logIfSlow } from './slow-operations.ts';

test.each([
  [0, undefined],
  [999, undefined],
  [1000, 1],
  [9999, 1],
  [10_000, 10],
  [3_600_000, 60],
])('B4: of a step of %i ms the log has its name and the class %s, and nothing else', (ms, overSeconds) => {
  const said: unknown[] = [];
  logIfSlow({ warn: (fields, message) => void said.push(fields, message) }, 'reserve', ms);
  expect(said).toEqual(overSeconds === undefined ? [] : [{ step: 'reserve', overSeconds }, 'slow']);
});

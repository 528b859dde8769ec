import { expect, test } from 'vitest';
import { timeFault } from './time-fault.ts';

test.each([
  ['before the parent', 999, 1_000, 5_000, 'TimeBeforeParent'],
  ['within the bound', 5_400, 1_000, 5_000, undefined],
  ['ahead of the clock', 5_501, 1_000, 5_000, 'TimeOutOfBound'],
  ['late, as a busy machine is', 3_000, 1_000, 5_000, undefined],
  ['long ago', 2_999, 1_000, 5_000, 'TimeOutOfBound'],
  ['as the parent, which is ahead of this clock', 6_000, 6_000, 5_000, undefined],
])('T5: a time %s', (_what, time, parent, clock, code) => expect(timeFault(time, parent, clock, 500)?.code).toBe(code));

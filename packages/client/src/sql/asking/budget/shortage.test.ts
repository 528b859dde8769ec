import { expect, test } from 'vitest';
import { spellOut } from '@scs/protocol/core';
import { stub } from '../../../testing/stubs.ts';
import { shortageOf } from './shortage.ts';

test.each<[number | undefined, Parameters<typeof shortageOf>[2], string | undefined]>([
  [undefined, {}, undefined],
  [50, {}, undefined],
  [49, {}, '24.5%'],
  [60, { spentRho: 10 }, undefined],
  [59, { spentRho: 10 }, '24.5%'],
  [50, { spentRho: 10, countedRho: 10 }, undefined],
  [49, { spentRho: 10, countedRho: 10 }, '19.5%'],
  [5, { spentRho: 10 }, '0%'],
])('a quarter of 200, with %s left before the payment %j', (leftRho, paid, left) => {
  const shortage = shortageOf(0.25, stub({ leftRho, epochRho: 200 }), paid);
  expect(shortage && spellOut(shortage)).toBe(
    left && `Only ${left} of this period's budget is left, which is too little for --budget 25%.`,
  );
});

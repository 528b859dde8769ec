import { expect, test } from 'vitest';
import { parseSym } from '@scs/protocol/core';
import { Tally, type Cap, type Spent } from './cap.ts';

const cost = (sym: string, budget: number): Spent => ({ fee: parseSym(sym), budget });

test.each([
  ['was refused', cost('0', 0), cost('1', 5)],
  ['was cheaper', cost('2', 10), cost('3', 15)],
  ['was dearer', cost('4', 30), cost('5', 35)],
])('a question that %s counts as planned while it runs, and then by its real cost', (_, real, total) => {
  const tally = new Tally({});
  const settle = tally.reserve(cost('3', 20));
  tally.reserve(cost('1', 5));
  expect(tally.spent).toEqual(cost('4', 25));
  settle(real);
  expect(tally.spent).toEqual(total);
});

test.each<[string, Cap, string | undefined]>([
  ['no cap', {}, undefined],
  ['a cap that it just meets', cost('3', 0.3), undefined],
  ['a lower cap on fees', cost('2.5', 0.3), 'This costs 2 SYM, and 1.5 of the cap of 2.5 SYM is left'],
  [
    'a lower cap on budget',
    { budget: 0.25 },
    "This takes 0.2% of this period's budget, and 0.15% of the cap of 0.25% is left",
  ],
  ['a cap of zero', { budget: 0 }, "This takes 0.2% of this period's budget, and 0% of the cap of 0% is left"],
])('the obstacle to a second question under %s', (_, cap, reason) => {
  const tally = new Tally(cap);
  tally.reserve(cost('1', 0.1));
  expect(tally.obstacleTo(cost('2', 0.2))?.message.split('. ')[0]).toBe(reason);
});

import { expect, test } from 'vitest';
import { choosePlan, plansBy } from './choose-plan.ts';

interface Case {
  readonly paid?: readonly number[];
  readonly unfit?: readonly number[];
  readonly refused?: readonly number[];
  readonly lacking?: Readonly<Record<number, number>>;
  readonly chosen: number;
  readonly planned: readonly number[];
}

test.each<[string, Case]>([
  ['the newest', { chosen: 3, planned: [3] }],
  ['the newest that is paid for', { paid: [2, 1], chosen: 2, planned: [3, 2] }],
  ['a paid one before an approved one', { paid: [1], unfit: [1], lacking: { 1: 1 }, chosen: 1, planned: [3, 2, 1] }],
  ['the newest if none is paid for', { paid: [], chosen: 3, planned: [3, 2, 1] }],
  ['the newest that is approved', { lacking: { 3: 1 }, chosen: 2, planned: [3, 2] }],
  ['the one with the most approvals', { lacking: { 3: 2, 2: 1, 1: 1 }, chosen: 2, planned: [3, 2, 1] }],
  ['the newest if none is approved', { lacking: { 3: 2, 2: 2, 1: 2 }, chosen: 3, planned: [3, 2, 1] }],
  ['the newest that fits', { unfit: [3], chosen: 2, planned: [3, 2] }],
  ['the oldest if none fits', { unfit: [3, 2], refused: [1], chosen: 2, planned: [3, 2, 1] }],
  ['none of a planner that refuses the text', { refused: [3], chosen: 2, planned: [3, 2] }],
])('it takes %s, and plans no more than it needs', async (_, { paid, unfit, refused, lacking, ...expected }) => {
  const planned = new Set<number>();
  const planOf = (planner: number): number | undefined => {
    planned.add(planner);
    return refused?.includes(planner) ? undefined : planner;
  };
  const chosen = await choosePlan(plansBy([3, 2, 1], planOf), {
    isPaid: paid && ((plan) => paid.includes(plan)),
    fits: (plan) => !unfit?.includes(plan),
    approvalsLacking: (plan) => lacking?.[plan] ?? 0,
  });
  expect({ chosen, planned: [...planned] }).toEqual(expected);
});

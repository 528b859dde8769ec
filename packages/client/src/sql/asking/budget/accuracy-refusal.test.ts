/** Which of a report's statements may stop it. The default budget counts people to ±6.2, and half of it to ±8.8. */
import { expect, test } from 'vitest';
import type { AskOptions } from '../../../api/options.ts';
import { quoteFor } from '../../../testing/small-reports.ts';
import { containing, stub } from '../../../testing/stubs.ts';
import { accuracyRefusal } from './accuracy-refusal.ts';
import { evenBudget } from './split.ts';
import type { Pricing } from './target-error.ts';

const SCARCE: AskOptions = { questions: 10 };
const NAMED: AskOptions = { within: '5%' };

/** Each statement counts people, of whom an earlier answer has shown so many. */
const refusalOf = async (sizes: readonly number[], options: AskOptions, pricing: Partial<Pricing> = {}, more = {}) => {
  const text = sizes.map((_, i) => `SELECT count(*) FROM person WHERE age > ${i}`).join('; ');
  const { preparation } = await quoteFor(text, options);
  const earlier = new Map(
    preparation.budgets.map(({ aggregate }, i) => [aggregate.sumKeys[0]!, { cellSize: sizes[i]! }]),
  );
  const budgets = preparation.budgets.map(({ aggregate }) => evenBudget(aggregate, 0.1 / sizes.length, preparation));
  const priced = { ...preparation.pricing!, toSize: new Set<string>(), sizedToSave: new Set<string>(), ...pricing };
  return accuracyRefusal({ ...preparation, budgets, earlier, pricing: priced, ...more })?.message;
};

test.each<[number[], AskOptions, string | undefined]>([
  [[1000, 20], SCARCE, undefined],
  [[30, 20], SCARCE, containing('Statement 1 would have an error of ±30% with the 10% of')],
  [[1000, 1000], NAMED, undefined],
  [[1000, 20], NAMED, containing('Statement 2 would have an error of ±44% with the 10% of')],
])('a report on %j people under %j', async (sizes, options, refusal) =>
  expect(await refusalOf(sizes, options)).toEqual(refusal),
);

test.each<[AskOptions, boolean]>([
  [SCARCE, false],
  [NAMED, true],
])('beside a reused answer, a narrow statement under %j is refused: %s', async (options, isRefused) =>
  expect((await refusalOf([20], options, {}, { reused: new Map([['other', {}]]) })) !== undefined).toBe(isRefused),
);

const ALL = stub({ has: () => true });

test.each<[string, Partial<Pricing>, boolean]>([
  ['may stop', {}, true],
  ['may not stop, whatever a Task is charged', { mayStop: false, leastCharge: 1 }, false],
  ['has no target', { priced: new Set() }, false],
  ['is sized to save, among few people', { sizedToSave: ALL, people: { fewest: 12_500, most: 1e6 } }, false],
  ['is sized to save, among many', { sizedToSave: ALL, people: { fewest: 12_501, most: 1e6 } }, true],
])('a narrow statement that %s', async (_, pricing, isRefused) =>
  expect((await refusalOf([20], SCARCE, pricing)) !== undefined).toBe(isRefused),
);

test.each<[AskOptions, number, string | undefined]>([
  [SCARCE, 0.05, undefined],
  [
    SCARCE,
    0.06,
    "The policy charges this at least 12% of this period's budget, and one of 10 questions may take 10%. Lower --questions, and ask several statements as one report.",
  ],
  [NAMED, 0.06, undefined],
])('under %j, two Tasks that are charged at least %d each', async (options, leastCharge, refusal) =>
  expect(await refusalOf([1000], options, { leastCharge }, { bounds: {} })).toBe(refusal),
);

// The error is 5.6 % for 110 people, and 5.9 % for 105.
test.each([
  [110, ALL, false],
  [105, ALL, true],
  [110, new Set<string>(), true],
])(
  'a named error may be missed by 15 percent only while a first Task is to come: %#',
  async (people, toSize, isRefused) =>
    expect((await refusalOf([people], NAMED, { toSize })) !== undefined).toBe(isRefused),
);

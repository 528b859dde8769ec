import { expect, test } from 'vitest';
import type { AskOptions } from '../../../api/options.ts';
import { quoteFor, storedWith } from '../../../testing/small-reports.ts';
import { histogramsIn } from '../stored/reuse.ts';
import { accuracyRefusal } from './accuracy-refusal.ts';
import { errorAt } from './expected-error.ts';

const SUM = 'SELECT sum(n) FROM sale';
const SCARCE: AskOptions = { questions: 100 };
const FIRST_BIN = 10;

/** The question after its first Task, which has seen so many people with Pareto amounts of index 3. */
const sized = async (people: number, options: AskOptions) => {
  const { preparation } = await quoteFor(SUM, options);
  const above = (bin: number): number => people * Math.min(1, Math.SQRT2 ** (-3 * (bin - FIRST_BIN)));
  const bins = Array.from({ length: 40 }, (_, bin) => above(bin) - above(bin + 1));
  const release = await storedWith(preparation.bounds!, [bins]).open();
  return { ...preparation, known: { ...preparation.known, histograms: histogramsIn(release!) } };
};

test.each([260, 300, 400])(
  'the price that is named for a clipped sum of %i people meets the target',
  async (people) => {
    const { message } = accuracyRefusal(await sized(people, SCARCE))!;
    const [, budget] = /About --budget ([\d.]+)% would give ±8%, unless a few people/.exec(message)!;
    const paid = await sized(people, { budget: Number(budget) });
    const { aggregate, rho } = paid.budgets[0]!;
    expect(errorAt(aggregate, rho, { ...paid, ignoresFarTails: true })).toBeLessThan(0.088);
  },
);

test.each<[AskOptions, RegExp]>([
  [SCARCE, /Too little is known to name a price. With --budget 50%, expect ±\d+% or better/],
  [{ within: '3%' }, /Too little is known to name a price.* a larger --within/],
  [{ within: '1%' }, /No budget is enough. Even --budget 50% would give ±1.\d% at best/],
])('under %j, only the number of people rules out every budget for a clipped sum', async (options, advice) =>
  expect(accuracyRefusal(await sized(200, options))?.message).toMatch(advice),
);

test.each([
  [200, 'AccuracyUnreachable'],
  [10, undefined],
])('a first Task of one of 200 questions that saw nobody gives one of %i the refusal %s', async (questions, code) => {
  const { preparation } = await quoteFor(SUM, { questions: 200 });
  const { obstacle } = await quoteFor(SUM, { questions }, [storedWith(preparation.bounds!, [[0]])]);
  expect(obstacle?.code).toBe(code);
});

test('a price says so if it is more than is left', async () => {
  const refused = await sized(300, SCARCE);
  expect(accuracyRefusal(refused)?.message).not.toContain('is left');
  expect(accuracyRefusal({ ...refused, pricing: { ...refused.pricing!, leftRho: 0.02 } })?.message).toContain(
    "Only 2% of this period's budget is left",
  );
});

/** docs/design/intervals.md, "Asking again". Budgets are in rho. */
import { describe, expect, test } from 'vitest';
import { overOf } from '@scs/planner';
import { epsilonFor } from '@scs/protocol/core';
import { quoteFor, sizedSum, storedWith } from '../../../testing/small-reports.ts';
import { stub } from '../../../testing/stubs.ts';
import type { Preparation } from '../preparation.ts';
import type { ReleasedTask } from '../runner.ts';
import { answerIn } from '../stored/reuse.ts';
import { purchaseOf } from './difference.ts';
import { evenBudget, rhoOf, sumsPlan, type AggregateBudget } from './split.ts';

const budgetIn = (preparation: Preparation, rho: number): AggregateBudget =>
  evenBudget(preparation.budgets[0]!.aggregate, rho, preparation);

/** The preparation after an answer that took this budget. */
const after = async (
  preparation: Preparation,
  budget: AggregateBudget,
  release: Partial<ReleasedTask> = {},
  ofAnswer: object = {},
): Promise<Preparation> => {
  const { key } = budget.aggregate;
  const request = stub({ plan: sumsPlan(overOf(preparation.report), [budget]), epsilon: epsilonFor(budget.rho) });
  const answer = answerIn((await storedWith(request, [], release).open())!, key);
  return { ...preparation, payments: new Map([[key, stub({ answer: { ...answer, ...ofAnswer } })]]) };
};

describe('a count that should have 0.3', () => {
  const prepared = async (list = 'count(*)') =>
    (await quoteFor(`SELECT ${list} FROM person`, { budget: 30 })).preparation;
  const twoStatements = { budgets: [{}, {}] };
  const charging = (leastCharge: number) => ({ pricing: { leastCharge } });

  test('buys all of it at first', async () => {
    const preparation = await prepared();
    const wanted = budgetIn(preparation, 0.3);
    expect(purchaseOf(wanted, 0.3, preparation)).toEqual({ whole: wanted, bought: wanted });
  });

  test.each<[string, limit: number, paidRho: number, object, bought: number]>([
    ['the difference', 0.3, 0.1, {}, 0.2],
    ['no more under a higher limit', 0.5, 0.1, {}, 0.2],
    ['what replaced answers leave of the limit', 0.3, 0.15, { budgetRequest: { target: {} } }, 0.15],
    ['all that a named error takes', 0.3, 0.15, { budgetRequest: { target: { isRequired: true } } }, 0.2],
    ['all that a named accuracy takes', 0.3, 0.15, { budgetRequest: { within: 5 } }, 0.2],
    ['what it is charged anyway', 0.3, 0.1, charging(0.25), 0.25],
    ['its part of that charge', 0.3, 0.1, { ...charging(0.5), ...twoStatements }, 0.25],
    ['never more than a first answer', 0.3, 0.1, charging(0.9), 0.3],
    ['the least that the sampler takes, if nothing is left', 0.1, 0.1, {}, 1.5e-6],
  ])('after an answer of 0.1, buys %s', async (_, limit, paidRho, more, rho) => {
    const first = await prepared();
    const again = { ...(await after(first, budgetIn(first, 0.1), {}, { paidRho })), ...more };
    const { whole, bought } = purchaseOf(budgetIn(first, 0.3), limit, again);
    expect([bought.rho / rho, rhoOf([bought]) / rho]).toEqual([expect.closeTo(1, 1.9), expect.closeTo(1, 1.9)]);
    expect(whole.rho - bought.rho).toBeCloseTo(0.1, 4);
  });

  test.each(['count(*)', 'count(*), count(*) FILTER (WHERE age > 50)'])(
    'makes up for an earlier %s that had the noise of twice as many Vaults',
    async (list) => {
      const first = await prepared(list);
      const again = await after(first, budgetIn(first, 0.1), { vaults: 4 });
      const { rho } = purchaseOf(budgetIn(first, 0.3), 0.5, again).bought;
      expect([rho > 0.2499, rho < 0.252]).toEqual([true, true]);
    },
  );
});

describe('a clipped sum that should have 0.5', () => {
  const boundOf = ({ sums }: AggregateBudget): number => sums[1]!.bound;

  interface Earlier {
    readonly rho?: number;
    /** Changes the bound that the earlier budget would choose. */
    readonly bound?: (found: number) => number;
    /** Changes the histogram from which it was found, or stands for a bound by hand. */
    readonly histogram?: object | 'none';
    readonly setting?: object;
  }
  const askAgain = async (
    { rho = 0.4, bound = (found) => found, histogram = {}, setting }: Earlier,
    limit = 0.5,
    more = {},
  ) => {
    const sized = await sizedSum(1000, { budget: 30 });
    const first = { ...sized, setting: { ...sized.setting, ...setting } };
    const found = budgetIn(first, rho);
    const [people, sum] = found.sums;
    const earlier = {
      ...found,
      sums: [
        { ...people!, bound: 0.9 },
        { ...sum!, bound: bound(sum!.bound) },
      ],
    };
    const [own] = first.known.histograms.values();
    const histograms = histogram === 'none' ? undefined : [undefined, { ...own, ...histogram }];
    const wanted = budgetIn(first, 0.5);
    const again = { ...(await after(first, earlier, {}, { histograms })), ...more };
    return { earlier, wanted, ...purchaseOf(wanted, limit, again) };
  };

  test('is quoted the difference while its bound is unknown, in each of its parts', async () => {
    const { preparation } = await quoteFor('SELECT count(*) FROM sale a JOIN sale b USING (subject)', { budget: 30 });
    const wanted = budgetIn(preparation, 0.3);
    const { whole, bought } = purchaseOf(wanted, 0.3, await after(preparation, budgetIn(preparation, 0.1)));
    expect(whole).toBe(wanted);
    expect([bought.rho, rhoOf([bought])]).toEqual([expect.closeTo(0.2, 4), expect.closeTo(0.2, 4)]);
  });

  test('keeps the earlier bound, though a first answer would take a higher one', async () => {
    const { earlier, wanted, whole, bought } = await askAgain({});
    expect(boundOf(wanted)).toBeGreaterThan(boundOf(earlier));
    const bound = expect.closeTo(boundOf(earlier));
    expect(bought.sums[1]).toMatchObject({ bound, source: 'found', choice: { ...earlier.sums[1]!.choice, bound } });
    expect(bought.sums[0]).toMatchObject({ bound: 0.9, source: 'statement' });
    expect([whole.rho, bought.rho]).toEqual([expect.closeTo(0.5, 3), expect.closeTo(0.1, 3)]);
  });

  test('under a high limit, pays more for its low bound the more of the tail its accuracy allows for', async () => {
    const under = (budgetRequest: object) => askAgain({}, 1, { budgetRequest });
    const [ofNoise, byDefault, withFarTails] = [
      await under({ within: 5 }),
      await under({}),
      await under({ target: { isRequired: true } }),
    ];
    expect(ofNoise.bought.rho).toBeCloseTo(0.1, 3);
    expect([byDefault.bought.rho > 0.15, byDefault.bought.rho < 0.3]).toEqual([true, true]);
    expect(withFarTails.bought).toEqual(withFarTails.wanted);
  });

  test('adds nothing back under a bound that the user once gave', async () => {
    const { bought } = await askAgain({ histogram: 'none', bound: () => 100 });
    expect(bought.sums[1]).toMatchObject({ bound: 100, source: 'found', choice: undefined });
  });

  const APPROVED = { needsApproval: true };

  test.each<[string, Earlier, isCombined: boolean]>([
    ['had a far smaller budget', { rho: 0.0001 }, false],
    ['had a bound by hand', { histogram: 'none' }, true],
    ['had other weights', { histogram: { weights: [2] } }, false],
    ['had a lower bound than today, which the histogram cannot judge', { bound: (found) => 0.93 * found }, false],
    ['had a higher one of that kind', { bound: (found) => 1.5 * found }, true],
    ['had a bound that approvals allow', { setting: APPROVED, histogram: 'none', bound: () => 100 }, true],
    ['had a bound that would need another approval', { setting: APPROVED, histogram: 'none', bound: () => 101 }, false],
  ])('after an answer that %s', async (_, given, isCombined) => {
    const { earlier, wanted, whole, bought } = await askAgain(given);
    expect(boundOf(bought)).toBeCloseTo(boundOf(isCombined ? earlier : wanted));
    expect(whole.rho - bought.rho).toBeCloseTo(isCombined ? earlier.rho : 0, 4);
    expect(bought.rho).toBeLessThan(0.5001 - earlier.rho);
  });
});

import { describe, expect, test } from 'vitest';
import { spellOut } from '@scs/protocol/core';
import type { AskOptions } from '../../../api/options.ts';
import { quoteFor, reportOn, sizedSum, storedWith } from '../../../testing/small-reports.ts';
import { stub } from '../../../testing/stubs.ts';
import { accuracyRefusal } from './accuracy-refusal.ts';
import { errorAt } from './expected-error.ts';
import { priceAdvice, pricePowerOf } from './named-price.ts';
import { evenBudget } from './split.ts';
import type { Pricing } from './target-error.ts';

const SUM = 'SELECT sum(n) FROM sale';
const SCARCE: AskOptions = { questions: 100 };

test.each([260, 300, 400])(
  'the price that is named for a clipped sum of %i people meets the target',
  async (people) => {
    const { message } = accuracyRefusal(await sizedSum(people, SCARCE))!;
    const [, budget] = /About --budget ([\d.]+)% would give ±8%, unless a few people/.exec(message)!;
    const paid = await sizedSum(people, { budget: Number(budget) });
    const { aggregate, rho } = paid.budgets[0]!;
    expect(errorAt(aggregate, rho, { ...paid, ignoresFarTails: true })).toBeLessThan(0.088);
  },
);

test.each<[AskOptions, RegExp]>([
  [SCARCE, /Too little is known to name a price. With --budget 50%, expect ±\d+% or better/],
  [{ within: '3%' }, /Too little is known to name a price.* a larger --within/],
  [{ within: '1%' }, /No budget is enough. Even --budget 50% would give ±1.\d% at best/],
])('under %j, only the number of people rules out every budget for a clipped sum', async (options, advice) =>
  expect(accuracyRefusal(await sizedSum(200, options))?.message).toMatch(advice),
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
  const refused = await sizedSum(300, SCARCE);
  expect(accuracyRefusal(refused)?.message).not.toContain('is left');
  expect(accuracyRefusal({ ...refused, pricing: { ...refused.pricing!, leftRho: 0.02 } })?.message).toContain(
    "Only 2% of this period's budget is left",
  );
});

test.each([
  [{ source: 'statement' }, 2],
  [{ source: 'unknown' }, 3],
  [{ source: 'found', choice: { doubt: 0 } }, 2],
  [{ source: 'found', choice: { doubt: 1 } }, 3],
])('beside a count, a sum with %j is priced by the power %i', (sum, power) =>
  expect(pricePowerOf(stub({ sums: [{ source: 'statement' }, sum] }))).toBe(power),
);

test('a bound that the user gave leaves no tail to guess', async () => {
  const sized = await sizedSum(300, SCARCE);
  const { aggregate, rho } = sized.budgets[0]!;
  const bounded = { ...sized, known: { ...sized.known, given: new Map([[aggregate.sumKeys[1]!, 150]]) } };
  const refusal = accuracyRefusal({ ...bounded, budgets: [evenBudget(aggregate, rho, bounded)] });
  expect(refusal?.message).toContain('would give ±8%. It needs less');
});

/**
 * A count's half width is 1.96 over the root of its rho. It could take a tenth of the budget, and one Task may take
 * half. A fifth of a budget goes to the first Task.
 */
describe('the advice for a count', () => {
  interface Asked extends Partial<Pricing> {
    readonly text?: string;
    /** The error that the refusal names, if it is not the plain forecast. */
    readonly forecast?: number;
    readonly usualRho?: number;
  }
  const COUNT = 'SELECT count(*) FROM person';
  const adviceOn = (earlier: object, { text = COUNT, forecast, usualRho = 0.1, ...pricing }: Asked = {}) => {
    const report = reportOn(text);
    const aggregate = report.statements.at(-1)!.aggregates[0]!;
    const refused = {
      report,
      earlier: new Map([[aggregate.sumKeys[0]!, earlier]]),
      known: { histograms: new Map(), given: new Map() },
      setting: { draws: 2, threshold: 1 },
      budgetRequest: { rho: 2 * usualRho },
      limit: 0.2,
    };
    const error = forecast ?? errorAt(aggregate, 0.1, refused) ?? 1;
    const target = stub({ error: 0.08, epochRho: 1, taskRho: 0.5, ...pricing });
    return priceAdvice(evenBudget(aggregate, 0.1, refused), error, target, refused);
  };
  const seeing = (people: number) => ({ histogram: { edges: [1], values: [people, 0], deviation: 1 } });
  const OTHER_WAYS = 'coarser cells or a longer period.';
  const NAMED = { isRequired: true };
  const LOWERED = { usualRho: 0.15 };
  const enough = (share: string): string => `About --budget ${share} would give ±8%. It needs less with ${OTHER_WAYS}`;
  const HOPELESS = 'No budget is enough. Even --budget 50% would give ±16% at best. It needs';
  const UNSEEN = 'Too few people stand out from the noise to name a price.';

  test.each<[object, Asked, string]>([
    [{ cellSize: 44 }, {}, enough('39%')],
    [{ cellSize: 44 }, { forecast: 0.1 }, enough('25%')],
    [{ cellSize: 44 }, { forecast: 0.1, ...NAMED }, enough('39%')],
    [{ cellSize: 44 }, { epochRho: 2, taskRho: 1 }, enough('20%')],
    [{ cellSize: 88 }, { text: `SELECT count(*) FROM sale; ${COUNT}`, ...NAMED }, enough('20%')],
    [{ cellSize: 20 }, {}, `${HOPELESS} ${OTHER_WAYS}`],
    [{ cellSize: 20 }, NAMED, `${HOPELESS} a larger --within, ${OTHER_WAYS}`],
    [{}, {}, 'The Vaults hold too few people for it. It needs a larger --budget or coarser cells.'],
    [seeing(0), {}, `${UNSEEN} It needs a larger --budget, ${OTHER_WAYS}`],
    [seeing(0), LOWERED, `${UNSEEN} Try --budget 30%, ${OTHER_WAYS}`],
    [
      seeing(0),
      { ...LOWERED, epochRho: 2, leftRho: 0.1 },
      `${UNSEEN} Try --budget 15%, ${OTHER_WAYS} Only 5% of this period's budget is left, which is too little for --budget 15%.`,
    ],
  ])('of one cell, after %j, under %j', (earlier, asked, advice) =>
    expect(spellOut(adviceOn(earlier, asked))).toBe(advice),
  );

  const unsure = (error: string): string =>
    `Too little is known to name a price. With --budget 50%, expect ±${error} or better.`;

  // A cell is guessed to hold an eighth of the people. It holds a sixteenth if all are equal, and a quarter at best.
  test.each<[number, Asked, string]>([
    [800, {}, enough('20%')],
    [600, NAMED, enough('14%')],
    [400, {}, `${unsure('13%')} Try --budget 31%, ${OTHER_WAYS}`],
    [400, LOWERED, `${unsure('13%')} Try --budget 30%, ${OTHER_WAYS}`],
    [200, {}, `${unsure('25%')} It needs less with ${OTHER_WAYS}`],
    [200, { forecast: 0.16 }, `${unsure('21%')} It needs less with ${OTHER_WAYS}`],
    [200, { forecast: 0.16, ...NAMED }, `${unsure('25%')} It needs less with a larger --within, ${OTHER_WAYS}`],
    [80, {}, `${HOPELESS} ${OTHER_WAYS}`],
  ])('of %i people in sixteen unseen cells, under %j', (people, asked, advice) => {
    const text = `${COUNT} WHERE age < 16 GROUP BY age`;
    expect(spellOut(adviceOn(seeing(people), { text, ...asked }))).toBe(advice);
  });

  test.each([
    [44, `It needs a larger --budget, ${OTHER_WAYS}`],
    [20, `No budget is enough. It needs ${OTHER_WAYS}`],
  ])('of %i people names no share to a tool that cannot set one', (cellSize, advice) =>
    expect(spellOut(adviceOn({ cellSize }), 'command', () => undefined)).toBe(advice),
  );
});

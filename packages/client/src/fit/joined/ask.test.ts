import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/planner/postgres';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { termsOf } from '../../sql/asking/budget-request.ts';
import { quoteOf } from '../../sql/asking/quote.ts';
import type { AskOptions, FitOptions } from '../../api/options.ts';
import { reportQuoteContext } from '../../sql/asking/join-quote-context.ts';
import { quoteLookalike } from './ask.ts';
import { planLookalike } from './plan.ts';

const postgres = await loadPostgres();
const OPTIONS = { kind: 'logistic', label: 'member' } as const;
const planned = (feature: string, more: Partial<FitOptions> = {}) =>
  planLookalike(
    {
      name: 'statement',
      text: `SELECT email, email IN (SELECT email FROM contact) AS member, ${feature} AS x FROM purchase GROUP BY email`,
    },
    { ...OPTIONS, ...more },
    joinCatalogue(),
    postgres,
  )!;
const LINES = 'least(count(*), 12)';
const report = planned(LINES);
const context = await reportQuoteContext(report, aPolicy(), termsOf({}, undefined, report), undefined);

const quoted = async (more: Partial<FitOptions>, change: object = {}) => {
  const asked: AskOptions[] = [];
  const quote = async (_: unknown, options: AskOptions) => {
    asked.push(options);
    return { ...(await quoteOf(report, options, context, new Date(0))), ...change };
  };
  return {
    asked,
    ...(await quoteLookalike({ quote, ask: () => Promise.reject(new Error('A quote asks nothing.')) }, report, {
      ...OPTIONS,
      ...more,
    })),
  };
};

test.each([
  [`${LINES} / 2.0`, {}],
  ['least(count(*), 20000000)', {}],
  [LINES, { kind: 'trees' }],
  [LINES, { rounds: 5 }],
  [LINES, { risks: 'x' }],
] as const)('across Vaults, %s with %j is not supported', (feature, more) => {
  expect(() => planned(feature, more)).toThrow(expect.objectContaining({ code: 'SqlUnsupported' }));
});

test('a lookalike is one Task for training, and always names its budget', async () => {
  expect(await quoted({})).toMatchObject({
    asked: [{ usage: 'training' }, { usage: 'training', epsilon: expect.any(String) }],
    planned: { training: { rounds: 1 } },
    noise: { vaults: context.vaults.length },
    forecast: { forecasts: [] },
  });
  await expect(quoted({ usage: 'analytics' })).rejects.toThrow('usage training');
});

test('a tenth of the epsilon needs ten times the people', async () => {
  const [few, many] = await Promise.all(['0.3', '0.03'].map((epsilon) => quoted({ epsilon })));
  expect([few!.asked.length, many!.forecast.peopleNeeded / few!.forecast.peopleNeeded]).toEqual([1, 10]);
});

test.each([
  [true, false, true],
  [true, true, false],
  [false, false, false],
])(
  'with a small Vault in sight (%s) and a stored join (%s), too few people are warned of: %s',
  async (isShown, isStored, warns) => {
    const able = [{ vault: 'a/b', sizeBand: 0 }];
    const availability = isShown ? { able, asked: able, unable: [], away: [] } : undefined;
    const { warnings } = await quoted({ epsilon: '0.03' }, { isStored, quoteContext: { ...context, availability } });
    expect(warnings.some(({ code }) => code === 'too-few-people')).toBe(warns);
  },
);

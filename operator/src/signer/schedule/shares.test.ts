/** Schedules get 500 of a budget of 1,000. `histories/shares.test.ts` follows shares through a year. */
import { describe, expect, test } from 'vitest';
import { DAY_MS, parseEpsilon } from '@scs/protocol/core';
import type { Budget, QuestionRecord } from '../records.ts';
import type { Limits } from '../spending/limits.ts';
import {
  aBudget,
  aPool,
  aRecord,
  aShare,
  aStep,
  day,
  inTwoParts,
  named,
  NOON,
  timesOf,
  upTo,
} from '../testing/schedules.ts';
import type { Demand, Pool, Share } from './pools.ts';
import { allocate } from './shares.ts';

interface Given {
  readonly records?: readonly QuestionRecord[];
  /** The default is the last record. */
  readonly quoted?: QuestionRecord;
  readonly stored?: Pool;
  readonly demand?: Demand;
  readonly budget?: Partial<Budget>;
  readonly epsilon?: string;
}
const [A, B] = [aRecord('a'), aRecord('b')];
const HOUR_MS = DAY_MS / 24;

const allocated = ({
  records = [A],
  quoted = records.at(-1)!,
  stored,
  demand = upTo(100),
  budget,
  epsilon = '1',
}: Given) =>
  allocate({
    newcomers: [],
    holds: [],
    records,
    stored,
    quoted: { record: quoted, demand, budget: aBudget(budget) },
    limits: { scheduledPercent: 50, epsilonPerTask: parseEpsilon(epsilon) } as Limits,
    nowMs: NOON,
  });

const textOf = ({ perRun, endsAtMs, isAhead, lowered }: Share): string =>
  [
    perRun,
    endsAtMs !== undefined && (endsAtMs === 0 ? 'unpaid' : `until day ${(endsAtMs - day(0)) / DAY_MS}`),
    isAhead && 'ahead',
    lowered && `from ${lowered.from} for ${lowered.forTask}`,
  ]
    .filter(Boolean)
    .join(' ');

/** Lists the shares in the order of the records. */
const sharesOf = (given: Given): string => {
  const { shares } = allocated(given).pool;
  return (given.records ?? [A]).map(({ id }) => (shares[id] ? textOf(shares[id]) : 'none')).join(', ');
};

test.each<[string, Given, string]>([
  ['spreads the half over its ten runs', {}, '50'],
  ['takes no more than it wants', { demand: upTo(30) }, '30'],
  ['keeps within the limit for a Task', { epsilon: '0.008' }, '32'],
  ['gets a named budget that just lasts', { demand: named(50) }, '50'],
  ['ends early with a named budget, whatever that limit', { demand: named(60), epsilon: '0.008' }, '60 until day 8'],
  ['can spend all on its first run', { demand: named(500) }, '500 until day 1'],
  ['gets no run that takes more than all', { demand: named(501) }, '501 unpaid'],
  ['takes two least charges', { budget: { leastCharge: 30 } }, '60 until day 8'],
  ['takes less than those if it wants less', { budget: { leastCharge: 80 } }, '100 until day 5'],
  ['never takes nothing', { budget: { left: 5 } }, '1 until day 2'],
  ['gets half of what is left', { budget: { left: 400 } }, '20'],
  ['counts on an awaited renewal', { budget: { left: 400, awaited: 200 } }, '30'],
  ['counts on no more than the whole', { budget: { left: 900, awaited: 400 } }, '50'],
  ['fits before an instalment', { budget: inTwoParts(250) }, '50'],
  ['fits there with a named budget', { budget: inTwoParts(250), demand: named(50) }, '50'],
  ['shrinks to fit there', { budget: inTwoParts(200) }, '40'],
  ['fits there by an awaited renewal', { budget: { ...inTwoParts(100), awaited: 100 } }, '40'],
  ['shrinks by half', { budget: inTwoParts(125) }, '25'],
  ['shrinks no further', { budget: inTwoParts(120) }, '50 ahead'],
  ['never shrinks a named budget', { budget: inTwoParts(200), demand: named(50) }, '50 ahead'],
  ['needs no instalment for unpaid runs', { budget: inTwoParts(500), demand: named(250) }, '250 until day 2'],
  [
    'counts on the instalments that have arrived',
    {
      budget: {
        left: 150,
        instalments: [
          { atMs: day(3), microRho: 90 },
          { atMs: day(6), microRho: 760 },
        ],
      },
    },
    '40',
  ],
])('a new schedule %s', (_, given, shares) => expect(sharesOf(given)).toBe(shares));

test('a schedule without a run in this period keeps its demand, and needs no instalment', () => {
  const yearly = aRecord('a', { schedule: '0 0 1 7 *', steps: [aStep()] });
  expect(sharesOf({ records: [yearly], budget: inTwoParts(0) })).toBe('100');
});

test.each<[Share, Demand, string]>([
  [aShare(20), upTo(100), '20, 30'],
  [aShare(37), upTo(100), '37, 13'],
  [aShare(38), upTo(100), '25 from 38 for b, 25'],
  [aShare(45), upTo(5), '45, 5'],
  [aShare(45), upTo(10), '45, 5'],
  [aShare(46), upTo(10), '40 from 46 for b, 10'],
  [aShare(45, { lowered: { from: 50, forTask: 'b' } }), upTo(100), '25 from 50 for b, 25'],
  [aShare(30), named(20), '30, 20'],
  [aShare(31), named(20), '30 from 31 for b, 20'],
  [aShare(40), named(37), '13 from 40 for b, 37'],
  [aShare(40), named(38), '25 from 40 for b, 38 until day 6'],
  [aShare(30), named(38), '30, 38 until day 5'],
  [aShare(40, { demand: named(40) }), upTo(100), '40, 10'],
  [aShare(100, { demand: named(100), endsAtMs: day(4) }), upTo(100), '100 until day 2, 25'],
  [aShare(100, { demand: named(100), endsAtMs: day(1) }), upTo(20), '100 until day 3, 20'],
])('beside %j, a new demand of %j gives %s', (running, demand, shares) => {
  expect(sharesOf({ records: [A, B], stored: aPool({ a: running }), demand })).toBe(shares);
});

test('a lowered share is paid before the new one, which then counts on an instalment', () => {
  const given = { stored: aPool({ a: aShare(50) }), budget: inTwoParts(50) };
  expect(sharesOf({ ...given, records: [A, B] })).toBe('25 from 50 for b, 25 ahead');
  expect(sharesOf({ ...given, records: [B, A], quoted: B, budget: inTwoParts(200) })).toBe('15, 25 from 50 for b');
  expect(sharesOf({ ...given, records: [A, B], budget: inTwoParts(200) })).toBe('25 from 50 for b, 15');
});

test('equal schedules get equal shares of a room that their number does not divide', () => {
  const stored = aPool({ a: aShare(20), b: aShare(20) }, { untilMs: NOON });
  expect(sharesOf({ records: [A, B, aRecord('c')], stored, budget: { left: 598 } })).toBe('9, 9, 9');
});

test('an unfinished run counts with what it has paid', () => {
  const begun = aRecord('a', { steps: [aStep({ answers: false, microRho: 20 })] });
  const budget = { left: 980 };
  const stored = aPool({ a: aShare(50) });
  expect(allocated({ records: [begun], stored, budget }).allowance).toBe(480);
  expect(sharesOf({ records: [begun], stored, budget })).toBe('50');
  expect(sharesOf({ records: [begun, B], stored, budget, demand: named(10) })).toBe('40 from 50 for b, 10');
  expect(
    sharesOf({ records: [begun], stored: aPool({ a: aShare(25, { lowered: { from: 40, forTask: 'c' } }) }) }),
  ).toBe('40');
  // Five runs share the 20 that are paid, and the 180 that are left.
  expect(
    sharesOf({ records: [begun], stored: aPool({ a: aShare(20) }, { percent: 20 }), budget: inTwoParts(180) }),
  ).toBe('40');
});

describe('a running share', () => {
  const loweredFor = (forTask: string, from = 50): Share => aShare(25, { lowered: { from, forTask } });

  test.each<[string, Pool, string]>([
    ['stays', aPool({ a: aShare(20) }), '20'],
    ['stays if a default demand changes', aPool({ a: aShare(20, { demand: upTo(70) }) }), '20'],
    ['stays until its own renewal', aPool({ a: aShare(20) }, { untilMs: day(5) }), '20'],
    ['grows with the percentage', aPool({ a: aShare(20) }, { percent: 20 }), '50'],
    ['grows with the limit for a Task', aPool({ a: aShare(20) }, { mostPerRun: 20 }), '50'],
    ['forgets its lowering when it grows', aPool({ a: loweredFor('a') }, { percent: 20 }), '50'],
    ['gets back what it gave up', aPool({ a: loweredFor('gone', 40) }), '40'],
    ['lasts longer with free room', aPool({ a: aShare(100, { endsAtMs: day(2) }) }), '100 until day 5'],
    ['is fixed again under a lower percentage', aPool({ a: aShare(20) }, { percent: 51 }), '50'],
    ['is fixed again under a lower limit', aPool({ a: aShare(20) }, { mostPerRun: 500_001 }), '50'],
    ['is fixed again at another pace', aPool({ a: aShare(20, { times: timesOf('0 0,12 * * *') }) }), '50'],
    ['is fixed again without its named budget', aPool({ a: aShare(20, { demand: named(100) }) }), '50'],
    ['is fixed again for more budget', aPool({ a: aShare(20, { demand: { ...upTo(100), whole: 900 } }) }), '50'],
    ['ends with its period', aPool({ a: aShare(20) }, { untilMs: NOON }), '50'],
    ['ends with an earlier renewal', aPool({ a: aShare(20) }, { untilMs: day(11) }), '50'],
    ['ends with the name of the budget', aPool({ a: aShare(20) }, { name: 'other' }), '50'],
  ])('%s', (_, stored, shares) => expect(sharesOf({ stored })).toBe(shares));

  test('follows a named budget', () => {
    const stored = aPool({ a: aShare(20, { demand: named(20) }) });
    expect([20, 30].map((microRho) => sharesOf({ stored, demand: named(microRho) }))).toEqual(['20', '30']);
  });

  test('gets room back only if the other schedule is gone, and only as far as it is free', () => {
    const beside = (a: Share): string => sharesOf({ records: [A, B], stored: aPool({ a, b: aShare(20) }) });
    expect([beside(loweredFor('b')), beside(loweredFor('gone'))]).toEqual(['25 from 50 for b, 20', '30, 20']);
  });

  test('is fixed again with all others after a vote that lowers the budget', () => {
    const demand = { ...upTo(100), whole: 2000 };
    const stored = aPool({ a: aShare(40, { demand }), b: aShare(40, { demand }) }, { base: 2000 });
    expect(sharesOf({ records: [A, B], stored })).toBe('25, 25');
    expect(allocated({ stored: { ...stored, base: 600 }, budget: { left: 100 } }).pool.base).toBe(600);
  });

  test.each<[Share, number, string]>([
    [aShare(20), 150, '30'],
    [aShare(20), 50, '20'],
    [aShare(20, { isAhead: true }), 50, '20 ahead'],
    [aShare(50, { endsAtMs: day(2) }), 150, '50 ahead'],
  ])('%j grows to fit the %i before an instalment', (a, left, shares) => {
    expect(sharesOf({ stored: aPool({ a }, { percent: 20 }), budget: inTwoParts(left) })).toBe(shares);
  });

  test.each([
    [day(5) + HOUR_MS, day(5)],
    [NOON, NOON],
    [undefined, undefined],
  ])('that ends at %s ends at %s after its hour is moved', (endsAtMs, moved) => {
    const a = aShare(100, { times: timesOf('0 1 * * *'), endsAtMs });
    const { shares } = allocated({ stored: aPool({ a }), budget: { left: 0 } }).pool;
    expect(shares['a']).toEqual(aShare(100, { endsAtMs: moved }));
  });

  // Five runs at midnight come before the instalment, and six at 23:00.
  test.each<[string, string, true | undefined, number, true | undefined]>([
    ['0 0 * * *', '0 23 * * *', undefined, 250, true],
    ['0 0 * * *', '0 23 * * *', undefined, 300, undefined],
    ['0 0 * * *', '0 23 * * *', undefined, 249, undefined],
    ['0 0 * * *', '0 23 * * *', true, 249, true],
    ['0 23 * * *', '0 0 * * *', true, 250, undefined],
    ['0 0 * * *', '0 0 * * *', true, 250, true],
  ])('moved from "%s" to "%s", ahead %s, with %i left is ahead: %s', (from, schedule, isAhead, left, expected) => {
    const stored = aPool({ a: aShare(50, { times: timesOf(from), isAhead }) });
    const { pool } = allocated({ records: [aRecord('a', { schedule })], stored, budget: inTwoParts(left) });
    expect(pool.shares['a']?.isAhead).toBe(expected);
  });
});

test.each<[string, Partial<QuestionRecord>, string]>([
  ['wants what its last run took', {}, '10, 40'],
  ['wants more if that run was lowered', { maxMicroRho: 10 }, '27, 24'],
  ['has no share in another usage', { steps: [aStep({ budget: aBudget({ usage: 'training' }) })] }, 'none, 49'],
  ['has no share before a scheduled run', { steps: [aStep({ isScheduled: false })] }, 'none, 49'],
  ['has no share without a recorded budget', { steps: [aStep({ budget: undefined })] }, 'none, 49'],
  ['has no share before any run', { steps: [] }, 'none, 49'],
])("release 9's schedule %s", (_, more, shares) => {
  expect(sharesOf({ records: [aRecord('old', { steps: [aStep()], ...more }), A], budget: { left: 990 } })).toBe(shares);
});

test.each<[Partial<Budget>, number]>([
  [{ poolBase: 800 }, 800],
  [{ poolBase: 2000 }, 1000],
  [{}, 100],
  [{ poolBase: 800, usage: 'training' }, 100],
  [{ poolBase: 800, name: 'other' }, 100],
  [{ poolBase: 800, renewsAtMs: NOON }, 100],
])('with 100 left, a lost pool whose step recorded %j starts from %i', (recorded, base) => {
  const steps = [aStep({ budget: undefined }), aStep({ isScheduled: false, budget: aBudget(recorded) })];
  const records = [aRecord('once', { schedule: undefined, steps }), A];
  expect(allocated({ records, budget: { left: 100 } }).pool.base).toBe(base);
});

test('the base rises only for a new share, and never falls', () => {
  const stored = aPool({ a: aShare(20) }, { base: 400 });
  const bases = [{}, { records: [A, B] }, { records: [A, B], budget: { left: 300 } }].map(
    (given) => allocated({ stored, ...given }).pool.base,
  );
  expect(bases).toEqual([400, 1000, 400]);
});

test('a new pool has the period and the limits, and the same situation gives it again', () => {
  const budget = { name: "this year's budget" };
  const { pool, allowance } = allocated({ budget });
  expect([pool, allowance]).toEqual([aPool({ a: aShare(50) }, budget), 500]);
  expect(allocated({ budget, stored: pool }).pool).toEqual(pool);
});

test('a schedule that was never quoted gets no part of a stored pool', () => {
  expect(sharesOf({ records: [B, A], stored: aPool({ a: aShare(20) }) })).toBe('none, 20');
});

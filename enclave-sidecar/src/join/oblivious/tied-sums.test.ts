/** Every tie that the plan's check accepts keeps its sensitivity in the joiner, also if no planner would write it. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { noisedVectors, PlanError, type ResolvedJoin, type Sum } from '@scs/protocol/sql';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { ARMS, BRAND, EMAIL, membersOf, resolvedJoin, sideOf, type Group } from '@scs/protocol/testing/sql/sql-join.ts';
import { call, column, constant, DOMAIN, integer, scan, sum } from '@scs/protocol/testing/sql/sql.ts';
import { joinRows, rowsOf } from '../../testing/join-rows.ts';

const spent = column('spent');
const quarter = constant('decimal', '0.25');
const neverNegative = fc.constantFrom<Sum['of']>(
  { fn: 'people' },
  { fn: 'count', filter: call('gt', spent, integer(0)) },
  { fn: 'sum', value: call('greatest', spent, integer(0)) },
  { fn: 'sum', value: call('greatest', call('negate', spent), integer(0)) },
);
const signed = fc.constantFrom<Sum['of']>(
  { fn: 'sum', value: spent },
  { fn: 'sum', value: call('multiply', spent, call('abs', spent)) },
  { fn: 'sum', value: call('subtract', call('multiply', spent, quarter), quarter) },
);
const histogram = fc.constant<Sum['of']>({ fn: 'histogram', value: spent, edges: ['0'] });
const anyContribution = fc.oneof(neverNegative, signed, histogram);
const length = fc.constantFrom('0.000001', '1', '1', '1', '10.3', '999999999999999999');
const weight = fc.constantFrom(1, 30, 100);

const aSum = (of: fc.Arbitrary<Sum['of']>, ...ties: Partial<Sum>[]): fc.Arbitrary<Sum> =>
  fc.record({ of, length, weight }).chain((drawn) => fc.constantFrom(...ties.map((tie) => ({ ...drawn, ...tie }))));

/** The masters refuse most ties that are drawn freely, so the first two kinds have an accepted form. */
const tiedSums = fc.oneof(
  fc.tuple(aSum(neverNegative, {}), aSum(signed, { limitedBy: 1 })),
  fc.array(aSum(neverNegative, { sharedBound: 0, length: '1' }), { minLength: 2, maxLength: 3 }),
  fc.array(aSum(anyContribution, {}, { limitedBy: 0 }, { limitedBy: 1 }, { sharedBound: 0 }, { sharedBound: 1 }), {
    minLength: 1,
    maxLength: 3,
  }),
);

interface Drawn {
  readonly hasCells: boolean;
  readonly sharesFactor: boolean;
  readonly ofPeople: number;
  readonly sums: readonly Sum[];
}

/** The purchases beside each arm of the brand, or beside none. Undefined if the masters would refuse the plan. */
const planOf = ({ hasCells, sharesFactor, ofPeople, sums }: Drawn): ResolvedJoin | undefined => {
  const all = [sum({ fn: 'people' }, '1', { weight: ofPeople }), ...sums];
  try {
    return resolvedJoin({
      identifier: EMAIL,
      sides: [
        sideOf(BRAND, [scan('arm')], ['arm'], [], 2),
        sideOf(DOMAIN, [scan('spend')], [], [{ name: 'spent', fn: 'sum', value: column('spend') }], 1),
      ],
      relations: [
        { op: 'carried', side: 0, carry: 0 },
        { op: 'carried', side: 1, carry: 0 },
        { op: 'pair', kind: 'left', left: 1, right: 0, on: constant('boolean', true), order: [], matched: 'matched' },
      ],
      statements: [
        {
          kind: 'sums',
          input: 2,
          dimensions: hasCells ? [{ value: column('arm'), cells: [...ARMS, null] }] : [],
          sums: sharesFactor ? all.map((one) => ({ ...one, sharedFactor: 0 })) : all,
          scaledDown: [],
        },
      ],
    });
  } catch (error) {
    if (error instanceof PlanError) return undefined;
    throw error;
  }
};

type Person = readonly [atBrand: readonly Group[], atShop: readonly Group[]];
const SENT = { arm: 'sent' };
const HELD_OUT = { arm: 'held_out' };
const HUGE = '1000000000000000000';
/** The noise must cover the replacement of any of these by any other. */
const PEOPLE: readonly Person[] = [
  [[SENT], []],
  [[SENT], [{ spent: HUGE }]],
  [[SENT], [{ spent: `-${HUGE}` }]],
  [[HELD_OUT], [{ spent: '11' }]],
  [[SENT, HELD_OUT], [{ spent: '-11' }]],
  [[], [{ spent: '1' }]],
];

const outputOf = (plan: ResolvedJoin, person: Person): Promise<bigint[]> =>
  joinRows(
    plan,
    membersOf(plan).map((member, i) => ({
      ...member,
      rows: [rowsOf(plan, member.domain, [{ identifier: 'ann', groups: person[i]! }])],
    })),
  );

/** The greatest loss in zCDP between two of the outputs, under one Vault's noise for a rho of 1. */
const greatestLoss = (plan: ResolvedJoin, outputs: readonly (readonly bigint[])[]): number => {
  const variances = noisedVectors(plan, 1_000_000n).flatMap(({ size, variance }) =>
    Array.from({ length: size }, () => Number(variance)),
  );
  const lossOf = (one: readonly bigint[], other: readonly bigint[]): number =>
    variances.reduce((loss, variance, i) => loss + Number(one[i]! - other[i]!) ** 2 / (2 * variance), 0);
  return Math.max(...outputs.flatMap((one) => outputs.map((other) => lossOf(one, other))));
};

test('J5: under any accepted ties, replacing a person costs at most the charge, and can cost all', async () => {
  const drawn = fc.record({
    hasCells: fc.boolean(),
    sharesFactor: fc.boolean(),
    ofPeople: fc.constantFrom(1, 1, 30),
    sums: tiedSums,
  });
  const samples = await fc.sample(drawn, { seed: 1, numRuns: soak({ short: 60, long: 600 }) });
  const plans = samples.flatMap((one) => planOf(one) ?? []);
  const losses: number[] = [];
  for (const plan of plans)
    losses.push(greatestLoss(plan, await Promise.all(PEOPLE.map((person) => outputOf(plan, person)))));
  expect(Math.max(...losses)).toBeCloseTo(1, 9);
});

/** Statements whose work would depend on one person's purchases, and data that differ in those. */
import { join } from 'node:path';
import fc from 'fast-check';
import { resolvedPlan } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import type { PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { aJoinPlan, aReportPlan } from '@scs/executor/testing/join-plans.ts';
import { writeQuery } from '@scs/executor/testing/parquet.ts';
import type { Plan } from '@scs/protocol/plan';
import type { Expression, SqlPlan } from '@scs/protocol/sql';
import { EMAIL, reachPlan, resolvedJoin, sideOf } from '@scs/protocol/testing/sql-join.ts';
import {
  call,
  column,
  constant,
  date,
  DOMAIN,
  filter,
  integer,
  planOf,
  scan,
  sqlCatalogue,
  sum,
} from '@scs/protocol/testing/sql.ts';

/** Nobody but Ann spends more. */
const MOST_CENTS = 5_000;
const ANN = 1;

/** How Ann differs between the two data sets of a pair. */
export const PAIRS = {
  outlier: 'never consented, and has one large purchase or none',
  heavy: 'has half of the records, all large or all small',
};
export type Pair = keyof typeof PAIRS;

export const writeNeighbours = async (folder: string, pair: Pair, records: number): Promise<PlanInputs[]> => {
  const ofAnn = pair === 'outlier' ? 1 : records / 2;
  const eligible = await writeQuery(
    join(folder, `${pair}.parquet`),
    `SELECT i AS subject FROM range(${pair === 'outlier' ? ANN + 1 : ANN}, ${ANN + 2 + records / 100}) t(i)`,
  );
  const write = async (isLarge: boolean): Promise<PlanInputs> => {
    const rows = `SELECT CASE WHEN i < ${ofAnn} THEN ${ANN} ELSE ${ANN + 1} + i // 100 END AS subject,
      CASE WHEN i < ${ofAnn} AND ${isLarge} THEN 48317 ELSE 1 + CAST(hash(i) % ${MOST_CENTS} AS BIGINT) END AS "purchase.cents",
      CAST(md5(CAST(i // 100 AS VARCHAR)) AS UUID) AS "${EMAIL}"
      FROM range(${pair === 'outlier' && !isLarge ? 1 : 0}, ${records}) t(i)`;
    return { snapshot: await writeQuery(join(folder, `${pair}-${isLarge}.parquet`), rows), eligible };
  };
  return [await write(false), await write(true)];
};

const decimal = (text: string): Expression => constant('decimal', text);
const IS_LARGE = call('gt', column('spend'), integer(MOST_CENTS));
const NEAR_ONE = decimal('1.000000001');

/** Each keeps a large decimal large, and zero zero. */
const STEPS = {
  divide: (x) => call('divide', x, NEAR_ONE),
  multiply: (x) => call('multiply', x, NEAR_ONE),
  modulo: (x) => call('modulo', x, decimal('900000000000000001.7')),
  round: (x) => call('toDecimal', call('round', x)),
  floor: (x) => call('toDecimal', call('floor', x)),
  negate: (x) => call('negate', x),
  least: (x) => call('least', x, decimal('999999999999999999')),
  months: (x) =>
    call('toDecimal', call('subtract', call('addMonths', date('2017-01-31'), call('trunc', x)), date('2017-01-31'))),
} satisfies Record<string, (x: Expression) => Expression>;
type Step = keyof typeof STEPS;

const report = (plan: SqlPlan): Plan => aReportPlan(resolvedPlan(sqlCatalogue(), plan));
const isPositive = (x: Expression): Expression => call('gt', x, integer(0));
const SPEND = scan('spend');

const PLACES = {
  sum: (value) => report(planOf([SPEND], [], [sum({ fn: 'sum', value })])),
  condition: (value) => report(planOf([SPEND, filter(0, isPositive(value))])),
  cell: (value) => report(planOf([SPEND], [{ value: isPositive(value), cells: [true, false] }])),
  subquery: (value) =>
    report(
      planOf([
        SPEND,
        { op: 'aggregate', input: 0, keys: [], aggregates: [{ name: 'x', fn: 'max', value }] },
        filter(1, isPositive(column('x'))),
      ]),
    ),
  'side of a join': (value) => {
    const side = sideOf(DOMAIN, [SPEND], [], [{ name: 'rows', fn: 'count', filter: isPositive(value) }], 1);
    return aJoinPlan(resolvedJoin({ ...reachPlan(), sides: [side] }), DOMAIN);
  },
} satisfies Record<string, (value: Expression) => Plan>;

export interface Hostile {
  readonly pair: Pair;
  readonly place: keyof typeof PLACES;
  readonly steps: readonly Step[];
}

const keysOf = <K extends string>(table: Record<K, unknown>): fc.Arbitrary<K> =>
  fc.constantFrom(...(Object.keys(table) as K[]));
const generated = fc.record({
  pair: keysOf(PAIRS),
  place: keysOf(PLACES),
  steps: fc.array(keysOf(STEPS), { minLength: 5, maxLength: 7 }),
});

/** They come first: one against the files' statistics, and one against slow division. */
export const KNOWN_STATEMENTS = 2;

export const hostileStatements = (count: number): readonly Hostile[] => [
  ...(['outlier', 'heavy'] as const).map((pair): Hostile => ({
    pair,
    place: 'sum',
    steps: Array.from({ length: 10 }, () => 'divide'),
  })),
  ...fc.sample(generated, { numRuns: count - KNOWN_STATEMENTS, seed: 1, unbiased: true }),
];

export const planOfHostile = ({ pair, place, steps }: Hostile): Plan => {
  const otherwise = pair === 'outlier' ? '800000000000000000.5' : '0';
  const start = call('case', IS_LARGE, decimal('900000000000000000.5'), decimal(otherwise));
  return PLACES[place](steps.reduce((value, step) => STEPS[step](value), start));
};

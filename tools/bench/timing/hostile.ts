/**
 * Statements whose work would depend on the purchases of one person, Ann, and pairs of data sets
 * that differ only in those. A statement picks a decimal by whether a purchase is large, sends it
 * through expensive arithmetic (`STEPS`), and uses the result in one part of a plan (`PLACES`).
 */
import { join } from 'node:path';
import * as fc from 'fast-check';
import { resolvedPlan } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import type { PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { aJoinPlan, aReportPlan } from '@scs/executor/testing/join-plans.ts';
import { writeQuery } from '@scs/executor/testing/parquet.ts';
import type { Plan } from '@scs/protocol/plan';
import type { Aggregate, Expression, Relation, SqlPlan } from '@scs/protocol/sql';
import { EMAIL, reachPlan, resolvedJoin, sideOf } from '@scs/protocol/testing/sql/sql-join.ts';
import {
  call,
  column,
  constant,
  date,
  DOMAIN,
  filter,
  integer,
  planOf,
  project,
  scan,
  sqlCatalogue,
  sum,
  text,
} from '@scs/protocol/testing/sql/sql.ts';

/** Nobody but Ann spends more. */
const MOST_CENTS = 5_000;
const ANN = 1;
/** A free text. All differ, share a long prefix, and have characters of four bytes. */
const NOTE = 'purchase.note';

/** How Ann differs between the two data sets of a pair. */
export const PAIRS = {
  outlier: 'never consented, and has one large purchase or none',
  heavy: 'has half of the records, all large or all small',
};
export type Pair = keyof typeof PAIRS;

/** The data without Ann's large purchases, and with them. */
export interface Neighbours {
  readonly without: PlanInputs;
  readonly large: PlanInputs;
}

/** Ann's records come first. After them, each hundred belongs to another person. */
const purchasesSql = (pair: Pair, records: number, isLarge: boolean): string => {
  const annsRecords = pair === 'outlier' ? 1 : records / 2;
  const omitsAnn = pair === 'outlier' && !isLarge;
  return `SELECT CASE WHEN i < ${annsRecords} THEN ${ANN} ELSE ${ANN + 1} + i // 100 END AS subject,
      CASE WHEN i < ${annsRecords} AND ${isLarge} THEN 48317 ELSE 1 + CAST(hash(i) % ${MOST_CENTS} AS BIGINT) END AS "purchase.cents",
      repeat(chr(66560), 120) || (hash(i) % 10000000) AS "${NOTE}",
      CAST(md5(CAST(i // 100 AS VARCHAR)) AS UUID) AS "${EMAIL}"
      FROM range(${omitsAnn ? 1 : 0}, ${records}) t(i)`;
};

export const writeNeighbours = async (folder: string, pair: Pair, records: number): Promise<Neighbours> => {
  const firstEligible = pair === 'outlier' ? ANN + 1 : ANN;
  const eligible = await writeQuery(
    join(folder, `${pair}.parquet`),
    `SELECT i AS subject FROM range(${firstEligible}, ${ANN + 2 + records / 100}) t(i)`,
  );
  const write = async (isLarge: boolean): Promise<PlanInputs> => ({
    snapshot: await writeQuery(join(folder, `${pair}-${isLarge}.parquet`), purchasesSql(pair, records, isLarge)),
    eligible,
  });
  return { without: await write(false), large: await write(true) };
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

const withNotes = (plan: SqlPlan): Plan => {
  const { sources } = resolvedPlan(sqlCatalogue(), planOf([SPEND]));
  return aReportPlan({ ...plan, sources: [...sources, { name: 'note', derivation: { kind: 'text', from: NOTE } }] });
};
const NOTES = scan('spend', 'note');
const noteIf = (value: Expression): Expression => call('case', isPositive(value), column('note'), text(''));
const WIDE_FRAME = { start: -5_000, end: 5_000, peers: false };
const windowOver = (input: number, value: Expression): Relation => ({
  op: 'window',
  input,
  partition: [],
  order: [{ value, descending: true, nullsFirst: false }],
  functions: [{ name: 'x', fn: 'min', value, frame: WIDE_FRAME }],
});
const COUNT_OF_X = [sum({ fn: 'count', value: column('x') })];

/**
 * Each function builds a plan that uses the hostile value in another part of a statement. `planOf`
 * takes relations, dimensions and sums, and a relation names its inputs by their index.
 */
const PLACES = {
  'functions of text': (value) =>
    withNotes(planOf([NOTES, filter(0, call('like', call('lower', noteIf(value)), text('%1_2_3%')))])),
  'least texts': (value) => {
    const names = Array.from({ length: 30 }, (_, i) => `m${i}`);
    const aggregates = names.map((name, i): Aggregate => ({
      name,
      fn: 'min',
      value: column('note'),
      filter: call('gt', value, integer(i)),
    }));
    const counts = names.map((name) => sum({ fn: 'count', filter: call('lt', column(name), column('m0')) }));
    return withNotes(planOf([NOTES, { op: 'aggregate', input: 0, keys: ['note'], aggregates }], [], counts));
  },
  window: (value) => report(planOf([SPEND, windowOver(0, value)], [], COUNT_OF_X)),
  'window of texts': (value) => withNotes(planOf([NOTES, windowOver(0, noteIf(value))], [], COUNT_OF_X)),
  product: (value) => {
    const right = [filter(0, isPositive(value)), project(1, { other: column('note') })];
    const distinct = [sum({ fn: 'countDistinct', value: column('other') })];
    return withNotes(planOf([NOTES, ...right, { op: 'product', left: 0, right: 2, on: [], limit: 16 }], [], distinct));
  },
  'window of a product': (value) => {
    const pairs: Relation = { op: 'product', left: 0, right: 1, on: [], limit: 8 };
    return withNotes(
      planOf([NOTES, project(0, { other: noteIf(value) }), pairs, windowOver(2, column('other'))], [], COUNT_OF_X),
    );
  },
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

const stepChains = fc.array(fc.constantFrom(...(Object.keys(STEPS) as Step[])), { minLength: 5, maxLength: 7 });
const places = Object.keys(PLACES) as Hostile['place'][];

/**
 * This many statements come first, and divide a number of 128 bits ten times. Generated ones
 * follow, for each place in turn.
 */
export const KNOWN_STATEMENTS = 2;

export const hostileStatements = async (count: number): Promise<readonly Hostile[]> => {
  const tenDivisions = Array.from({ length: 10 }, (): Step => 'divide');
  const known: Hostile[] = [
    { pair: 'outlier', place: 'sum', steps: tenDivisions },
    { pair: 'heavy', place: 'sum', steps: tenDivisions },
  ];
  const chains = (await fc.sample(fc.noBias(stepChains), { numRuns: count, seed: 1 })).slice(KNOWN_STATEMENTS);
  const generated = chains.map((steps, i): Hostile => ({
    pair: i < places.length ? 'heavy' : 'outlier',
    place: places[i % places.length]!,
    steps,
  }));
  return [...known, ...generated];
};

export const planOfHostile = ({ pair, place, steps }: Hostile): Plan => {
  const otherwise = pair === 'outlier' ? '800000000000000000.5' : '0';
  let value: Expression = call('case', IS_LARGE, decimal('900000000000000000.5'), decimal(otherwise));
  for (const step of steps) value = STEPS[step](value);
  return PLACES[place](value);
};

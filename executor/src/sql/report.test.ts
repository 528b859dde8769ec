import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import {
  MAX_EXPRESSION_DEPTH,
  MAX_RELATION_DEPTH,
  outputVectors,
  tableOf,
  unitsOf,
  type Relation,
  type ResolvedSql,
  type SqlPlan,
} from '@scs/protocol/sql';
import { generatedPlan } from '@scs/protocol/testing/sql/sql-generator.ts';
import {
  call,
  column,
  constant,
  DOMAIN,
  filter,
  integer,
  planOf,
  scan,
  sqlCatalogue,
  sum,
} from '@scs/protocol/testing/sql/sql.ts';
import { generatedRecords } from './testing/records.ts';
import { referenceVectors } from './testing/reference.ts';
import { answerOnRows, reportOn, resolvedPlan, snapshotOfRows, type TestSnapshot } from './testing/run-on-rows.ts';

const PLANS = Number(process.env['SCS_TEST_SQL_PLANS'] ?? soak({ short: 20, long: 40 }));
const catalogue = sqlCatalogue();
const table = tableOf(catalogue, DOMAIN)!;
const records = generatedRecords(1, 80);
let snapshot: TestSnapshot;
const alone: TestSnapshot[] = [];
beforeAll(async () => {
  snapshot = await snapshotOfRows(catalogue, records);
  for (const own of Map.groupBy(records, ({ subject }) => subject).values())
    alone.push(await snapshotOfRows(catalogue, own));
});
afterAll(() => [snapshot, ...alone].forEach((one) => one[Symbol.dispose]()));

/** Each person's vectors as text, in an order of their own. */
const compared = (people: readonly number[][][]) =>
  people
    .map((vectors) => JSON.stringify(vectors, (_, n) => (typeof n === 'number' ? n.toPrecision(13) : n)))
    .toSorted();

/** For each statement, the vectors of each person. */
const vectorsOf = async (plan: ResolvedSql) => {
  const people: number[][][][] = [];
  for (const own of alone) people.push((await reportOn(own, plan)).unclipped!);
  return plan.statements.map((_, i) => people.map((statements) => statements[i]!));
};

const outputOf = async (plan: ResolvedSql, on: TestSnapshot) => (await reportOn(on, plan)).cells;

test(
  "X3: generated plans give each person's vectors as the plain reading does, and never fail",
  { timeout: 140_000 },
  async () => {
    for (let seed = 0; seed < PLANS; seed++) {
      const plan = resolvedPlan(catalogue, generatedPlan(seed, table));
      const found = await vectorsOf(plan).catch((error) => expect.unreachable(`seed ${seed}: ${error}`));
      expect(found.map(compared), `seed ${seed}`).toEqual(referenceVectors(plan, records).map(compared));
    }
  },
);

describe('B7: scaling', () => {
  const spend = { fn: 'sum', value: column('spend') } as const;
  const byCategory = [{ value: column('category'), cells: ['COFFEE', 'TEA'] }];
  const bought = (subject: string, category: string, cents: number) => ({
    subject,
    'purchase.commodity': category,
    'purchase.cents': cents,
  });
  const shoppers = [
    bought('a', 'COFFEE', 300),
    bought('a', 'TEA', -400),
    bought('b', 'COFFEE', 30),
    bought('b', 'COFFEE', 10),
    bought('b', 'BEER', 9999),
  ];
  const answerOf = async (plan: SqlPlan) => (await answerOnRows(catalogue, plan, shoppers, { bounded: true }))[0]!;
  const near = (...numbers: number[]) => numbers.map((number) => expect.closeTo(number, 4));

  test('a long vector keeps its direction, a short one stays exact, and the scaled are counted', async () => {
    const scaledDown = [
      { sums: [0], weight: 1 },
      { sums: [1], weight: 1 },
    ];
    const sums = [sum({ fn: 'people' }, '1.414214'), sum(spend, '50')];
    const answer = await answerOf(planOf([scan('category', 'spend')], byCategory, [], { sums, scaledDown }));
    expect(answer.sums.map(({ values }) => values)).toEqual([[2, 1], near(70, -40)]);
    expect(answer.scaledDown.map(({ values }) => values)).toEqual([[0], [1]]);
  });

  // The first shopper has (300, -400), of norm 500. The second has (40, 0), and loses nothing.
  test.each([
    { bound: '501', kept: [340, -400], lost: [0, 0] },
    { bound: '400', kept: [280, -320], lost: [60, -80] },
    { bound: '50', kept: [70, -40], lost: [30, -40] },
  ])('the loss under the bound $bound is centred, and counts up to what was kept', async ({ bound, kept, lost }) => {
    const counts = { scaledDown: [{ sums: [1], weight: 1 }], losses: [{ sum: 1, weight: 1 }] };
    const { losses } = await answerOf(planOf([scan('category', 'spend')], byCategory, [sum(spend, bound)], counts));
    expect(losses![0]!.values).toEqual(lost.map((loss, cell) => expect.closeTo(2 * loss - kept[cell]!, 2)));
  });

  test("the sums of a mean share each person's smallest factor", async () => {
    const sums = [sum({ fn: 'count' }, '10', { sharedFactor: 0 }), sum(spend, '50', { sharedFactor: 0 })];
    const answer = await answerOf(planOf([scan('category', 'spend')], byCategory, sums));
    expect(answer.sums.slice(1).map(({ values }) => values)).toEqual([near(2.1, 0.1), near(70, -40)]);
  });

  test('a histogram of norms has a norm at an edge below it, and none for zero', async () => {
    const filtered = { ...spend, filter: call('lt', column('spend'), integer(0)) };
    const histograms = [spend, filtered].map((of) => ({ of, edges: ['40', '499.9', '500'], weight: 1 }));
    const statements = [{ kind: 'lengths' as const, input: 0, dimensions: byCategory, histograms }];
    const answer = await answerOf({ ...planOf([scan('category', 'spend')]), statements });
    expect(answer.histograms.map(({ values }) => values)).toEqual([
      [1, 0, 1, 0],
      [0, 1, 0, 0],
    ]);
  });

  test('numbers that differ beyond 53 bits fall into their own cells and bins', async () => {
    const large = 10n ** 18n - 2n;
    const rows = [-1n, 0n, 1n, 1n].map((offset) => ({ subject: 'a', 'purchase.cents': large + offset }));
    const cells = [{ value: column('spend'), cells: [String(large), String(large + 1n), null] }];
    const bins = sum({ fn: 'histogram', value: column('spend'), edges: [String(large), String(large + 1n)] });
    using on = await snapshotOfRows(catalogue, rows);
    const [byCell] = await on.answer(planOf([scan('spend')], cells, [sum({ fn: 'count' })]));
    expect(byCell!.sums.map(({ values }) => values)).toEqual([
      [1, 1, 0],
      [1, 2, 0],
    ]);
    expect((await on.answer(planOf([scan('spend')], [], [bins])))[0]!.sums[1]!.values).toEqual([1, 1, 2]);
  });

  test('in generated plans, one person moves no vector by more than its bound', async () => {
    const { subject } = records[0]!;
    using others = await snapshotOfRows(catalogue, records.filter((record) => record.subject !== subject).toReversed());
    for (let seed = 0; seed < PLANS / 2; seed++) {
      const plan = resolvedPlan(catalogue, generatedPlan(seed, table));
      const whole = await outputOf(plan, snapshot);
      const rest = await outputOf(plan, others);
      for (const { offset, size, length } of outputVectors(plan)) {
        const squares = whole
          .slice(offset, offset + size)
          .reduce((total, value, i) => total + (value - rest[offset + i]!) ** 2n, 0n);
        expect(squares, `seed ${seed}`).toBeLessThanOrEqual(unitsOf(length).bound ** 2n);
      }
    }
  });

  test('a vector that passes its bound by less than one output unit is clipped too', async () => {
    const bound = 2 ** 20;
    const rows = [bought('a', 'COFFEE', bound), bought('a', 'TEA', 2)];
    const plan = planOf([scan('category', 'spend')], byCategory, [sum(spend, String(bound))]);
    const [answer] = await answerOnRows(catalogue, plan, rows, { bounded: true });
    const squares = answer!.sums[1]!.values.map(Number).reduce((total, value) => total + value ** 2, 0);
    expect(squares).toBeLessThanOrEqual(bound ** 2);
    expect(squares).toBeGreaterThan((bound - 1) ** 2);
  });
});

test('the deepest and widest plans that the checker passes are answered', async () => {
  let deep = column('spend');
  for (let level = 0; level < MAX_EXPRESSION_DEPTH - 1; level++)
    deep = call(level % 2 ? 'multiply' : 'divide', deep, constant('decimal', '1.5'));
  const branches = Array.from({ length: 128 }, (_, i) => [call('eq', column('spend'), integer(i)), integer(i + 1)]);
  const wide = call('case', ...branches.flat(), integer(0));
  const chain = Array.from({ length: MAX_RELATION_DEPTH }, (_, input): Relation =>
    input % 2
      ? filter(input, call('ne', column('spend'), integer(input)))
      : { op: 'aggregate', input, keys: ['spend'], aggregates: [] },
  );
  const plans = [
    planOf(
      [scan('spend')],
      [],
      [deep, wide].map((value) => sum({ fn: 'sum', value })),
    ),
    planOf([scan('spend'), ...chain], [], [sum({ fn: 'count' })]),
  ];
  for (const plan of plans.map((of) => resolvedPlan(catalogue, of)))
    expect((await vectorsOf(plan)).map(compared)).toEqual(referenceVectors(plan, records).map(compared));
});

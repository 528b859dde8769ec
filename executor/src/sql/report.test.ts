import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import {
  MAX_EXPRESSION_DEPTH,
  MAX_RELATION_DEPTH,
  outputVectors,
  tableOf,
  unitsOf,
  type Expression,
  type Relation,
  type ResolvedSql,
  type SqlPlan,
} from '@scs/protocol/sql';
import { generatedPlan } from '@scs/protocol/testing/sql-generator.ts';
import {
  call,
  column,
  constant,
  DOMAIN,
  filter,
  integer,
  planOf,
  project,
  scan,
  sqlCatalogue,
  sum,
} from '@scs/protocol/testing/sql.ts';
import { isOutOfMemory } from '../subject-ranges.ts';
import { compileReport, runStatements } from './report.ts';
import { boundedOutput } from './scaling.ts';
import { generatedRecords } from './testing/records.ts';
import { referenceVectors } from './testing/reference.ts';
import { answerOnRows, resolvedPlan, snapshotOfRows, type TestSnapshot } from './testing/run-on-rows.ts';

const PLANS = Number(process.env['SCS_TEST_SQL_PLANS'] ?? soak({ short: 20, long: 40 }));
const catalogue = sqlCatalogue();
const table = tableOf(catalogue, DOMAIN)!;
const records = generatedRecords(1, 80);
let snapshot: TestSnapshot;
beforeAll(async () => {
  snapshot = await snapshotOfRows(catalogue, records);
});
afterAll(() => snapshot[Symbol.dispose]());

/** Each person's vectors as text, in an order of their own. */
const compared = (people: readonly number[][][]) =>
  people
    .map((vectors) => JSON.stringify(vectors, (_, n) => (typeof n === 'number' ? n.toPrecision(13) : n)))
    .toSorted();

const vectorsOf = (plan: ResolvedSql, on = snapshot) =>
  runStatements(on.database, plan, on.columns, on.input, (_, { vectors, each }) => {
    const people: number[][][] = [];
    each((first, count) =>
      people.push(
        vectors.map(({ size, slots, entries, unit }) => {
          const dense = Array.from({ length: size + 1 }, () => 0);
          for (let i = 0; i < count; i++) dense[slots[first + i]!]! += entries[i]! / unit;
          return dense.slice(0, size);
        }),
      ),
    );
    return people;
  });

const outputOf = async (plan: ResolvedSql, on: TestSnapshot) =>
  (await runStatements(on.database, plan, on.columns, on.input, boundedOutput)).flat();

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
      const [whole, rest] = [await outputOf(plan, snapshot), await outputOf(plan, others)];
      for (const { offset, size, length } of outputVectors(plan)) {
        const squares = whole
          .slice(offset, offset + size)
          .reduce((total, value, i) => total + (value - rest[offset + i]!) ** 2n, 0n);
        expect(squares, `seed ${seed}`).toBeLessThanOrEqual(unitsOf(length).bound ** 2n);
      }
    }
  });

  test('a vector that passes its bound by less than one output unit is scaled down too', async () => {
    const bound = 2 ** 20;
    const rows = [bought('a', 'COFFEE', bound), bought('a', 'TEA', 2)];
    const plan = planOf([scan('category', 'spend')], byCategory, [sum(spend, String(bound))]);
    const [answer] = await answerOnRows(catalogue, plan, rows, { bounded: true });
    const squares = answer!.sums[1]!.values.map(Number).reduce((total, value) => total + value ** 2, 0);
    expect(squares).toBeLessThanOrEqual(bound ** 2);
    expect(squares).toBeGreaterThan((bound - 1) ** 2);
  });
});

interface Operator {
  readonly operator_name: string;
  readonly operator_cardinality: number;
  readonly children: readonly Operator[];
}

describe('B4: work', () => {
  const stepsOf = ({ operator_name: name, operator_cardinality: rows, children }: Operator): string[] => [
    `${name} ${rows}`,
    ...children.flatMap(stepsOf),
  ];
  const workOf = async (plan: ResolvedSql) => {
    const { statement } = compileReport(plan, snapshot.columns, snapshot.input).statements[0]!;
    const result = await snapshot.database.result({
      ...statement,
      sql: `EXPLAIN (ANALYZE, FORMAT json) ${statement.sql}`,
    });
    return stepsOf(JSON.parse(String((await result.getRows())[0]?.at(-1)))).filter(
      (step) => !step.startsWith('PROJECTION'),
    );
  };

  test('generated plans take as many rows through each step, whatever their constants are', async () => {
    const constants = (integers: string[], day: string) => ({
      integer: integers,
      decimal: integers.map((value) => `${value}.5`),
      date: [day],
    });
    const variants = [constants(['2', '250'], '2017-01-02'), constants(['7', '3'], '2016-03-01')];
    for (let seed = 0; seed < PLANS / 2; seed++) {
      const [first, second] = variants
        .map((of) => generatedPlan(seed, table, of))
        .map((plan) => resolvedPlan(catalogue, plan));
      if (first!.statements.length > 1) continue;
      expect(await workOf(second!), `seed ${seed}`).toEqual(await workOf(first!));
    }
  });

  const joinedOn = (key: Expression, right: string) =>
    planOf(
      [
        scan('spend', 'category'),
        project(0, { key }),
        { op: 'aggregate', input: 0, keys: [right], aggregates: [] },
        { op: 'join', left: 1, right: 2, on: [{ left: 'key', right }], matched: 'matched' },
      ],
      [{ value: column('matched'), cells: [true] }],
    );

  test.each([
    ['spend', integer(250), integer(251)],
    ['category', constant('text', 'COFFEE'), constant('text', 'SHELF 14')],
  ])('a join of %s with a constant drops no row early', async (name, common, rare) => {
    const [first, second] = [common, rare].map((key) => resolvedPlan(catalogue, joinedOn(key, name)));
    const groupings = async (plan: ResolvedSql) => (await workOf(plan)).filter((step) => /GROUP_BY|PARQUET/.test(step));
    expect(await groupings(second!)).toEqual(await groupings(first!));
  });

  test('a subquery by subject shares one pass over the records with its statement', async () => {
    const plan = planOf(
      [
        scan('spend', 'category'),
        filter(0, call('gt', column('spend'), integer(100))),
        { op: 'aggregate', input: 1, keys: [], aggregates: [] },
        { op: 'join', left: 0, right: 2, on: [], matched: 'matched' },
        filter(3, column('matched')),
      ],
      [{ value: column('category'), cells: ['TEA'] }],
      [sum({ fn: 'sum', value: column('spend') })],
    );
    const steps = await workOf(resolvedPlan(catalogue, plan));
    expect(steps.filter((step) => step.endsWith(`PARQUET ${records.length}`))).toHaveLength(1);
  });

  test('a cell that follows from a condition adds no group', async () => {
    const plan = (limit: number) =>
      planOf([scan('spend')], [{ value: call('lt', column('spend'), integer(limit)), cells: [true, false] }]);
    expect(await workOf(resolvedPlan(catalogue, plan(-1000)))).toEqual(await workOf(resolvedPlan(catalogue, plan(5))));
  });

  test('many groups in few cells leave DuckDB as one row for each person and possible cell', async () => {
    const plan = planOf([scan('spend')], [{ value: call('lt', column('spend'), integer(5)), cells: [true] }]);
    const { statement } = compileReport(resolvedPlan(catalogue, plan), snapshot.columns, snapshot.input).statements[0]!;
    const people = new Set(records.map(({ subject }) => subject)).size;
    expect((await snapshot.database.result(statement)).rowCount).toBe(people * ['true', 'false', 'NULL'].length);
  });
});

test('a result that would not fit counts as a lack of memory, so that its range is halved', async () => {
  const plan = resolvedPlan(catalogue, planOf([scan('spend')], [{ value: column('spend'), cells: ['1'] }]));
  const { database, columns, input } = snapshot;
  const run = (maxBytes: number) => runStatements(database, plan, columns, input, boundedOutput, maxBytes);
  await expect(run(500)).rejects.toSatisfy(isOutOfMemory);
  expect(await run(50_000)).toEqual(await run(Infinity));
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

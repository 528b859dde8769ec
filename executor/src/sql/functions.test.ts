/** test/sql holds windows and functions against PostgreSQL. These are their other promises. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MAX_EXPRESSION_DEPTH, type Expression, type RealFunction, type Relation } from '@scs/protocol/sql';
import {
  call,
  column,
  constant,
  filter,
  integer,
  planOf,
  scan,
  sqlCatalogue,
  sum,
} from '@scs/protocol/testing/sql/sql.ts';
import { aReportPlan } from '../testing/join-plans.ts';
import { measured } from '../testing/work-of.ts';
import { compileExpression } from './expressions.ts';
import { evaluated } from './testing/evaluate.ts';
import { generatedRecords } from './testing/records.ts';
import { answerOnRows, resolvedPlan, snapshotOfRows, type TestSnapshot } from './testing/run-on-rows.ts';
import { flag } from './whole.ts';

const catalogue = sqlCatalogue();
const records = generatedRecords(1, 40);
let snapshot: TestSnapshot;
beforeAll(async () => {
  snapshot = await snapshotOfRows(catalogue, records);
});
afterAll(() => snapshot[Symbol.dispose]());

const billionths = (op: RealFunction, args: readonly string[]): bigint | null | undefined => {
  const expression = call(op, ...args.map((text) => constant(text.includes('.') ? 'decimal' : 'integer', text)));
  const result = compileExpression(new Map(), expression);
  const [[value, isKnown] = []] = evaluated(1, () => [result, flag(result.known)]);
  return isKnown ? value : null;
};

const HUGE = '1000000000000000000';

test.each([
  ['exp', ['1'], 2_718_281_828n],
  ['exp', ['20'], 485_165_195_409_800_000n],
  ['exp', [HUGE], 10n ** 27n],
  ['exp', [`-${HUGE}`], 0n],
  ['ln', ['1'], 0n],
  ['ln', ['0.000000001'], -20_723_265_837n],
  ['ln', [HUGE], 41_446_531_674n],
  ['ln', ['0'], null],
  ['log', ['10', '1000'], 3_000_000_000n],
  ['log', ['1', '5'], null],
  ['sqrt', ['999999998000000001'], 999_999_999n * 10n ** 9n],
  ['sqrt', ['-0.5'], null],
  ['power', ['10', '17'], 10n ** 26n],
  ['power', ['-2', '3'], -8_000_000_000n],
  ['power', ['-2.0', '-2.0'], 250_000_000n],
  ['power', ['-8', '0.5'], null],
  ['power', ['0', '0'], 1_000_000_000n],
  ['power', ['0', '0.1'], 0n],
  ['power', ['0', '-1'], null],
  ['power', [`-${HUGE}`, HUGE], 10n ** 27n],
] as const)('X3: %s of %j is %s billionths on every machine', (op, args, expected) => {
  expect(billionths(op, args)).toBe(expected);
});

test('the deepest plans of powers and of lookups are answered', async () => {
  const keys = Array.from({ length: 200 }, (_, i) => String(i));
  const steps = [
    (value: Expression): Expression => call('power', value, integer(1)),
    (value: Expression): Expression => ({
      op: 'lookup',
      value,
      keys: 'integer',
      from: keys,
      to: keys,
      type: 'integer',
    }),
  ];
  for (const step of steps) {
    let value = column('spend');
    for (let level = 1; level < MAX_EXPRESSION_DEPTH; level++) value = step(value);
    const plan = planOf([scan('spend')], [], [sum({ fn: 'sum', value })]);
    const [answer] = await answerOnRows(catalogue, plan, [{ subject: 'a', 'purchase.cents': 150 }]);
    expect(answer!.sums[1]!.values).toEqual([150]);
  }
});

const ALL_ROWS = { start: null, end: null, peers: false };
/** Both windows have many ties, and the second is partitioned by a result of the first. */
const windowsAbove = (least: number) => {
  const windows: Relation[] = [
    {
      op: 'window',
      input: 1,
      partition: [],
      order: [{ value: column('category'), descending: true, nullsFirst: false }],
      functions: [{ name: 'place', fn: 'rowNumber', frame: ALL_ROWS }],
    },
    {
      op: 'window',
      input: 2,
      partition: [call('gt', column('place'), integer(2))],
      order: [],
      functions: [
        { name: 'before', fn: 'first', value: column('place'), frame: { start: -1, end: -1, peers: false } },
        { name: 'total', fn: 'sum', value: column('spend'), frame: ALL_ROWS },
      ],
    },
  ];
  const products = ['place', 'before', 'total'].map((name) => call('multiply', column(name), column('spend')));
  return planOf(
    [scan('spend', 'category'), filter(0, call('gt', column('spend'), integer(least))), ...windows],
    [{ value: column('place'), cells: ['1', '2', '3', '4'] }],
    products.map((value) => sum({ fn: 'sum', value })),
  );
};

test('X3: the order of the records decides no tie, so a person adds the same in every snapshot', async () => {
  const bought = (cents: readonly number[]) => cents.map((one) => ({ subject: 'a', 'purchase.cents': one }));
  const answers = [];
  for (const cents of [
    [5, 7, 5, 9, 5],
    [9, 5, 5, 7, 5],
  ])
    answers.push(
      (await answerOnRows(catalogue, windowsAbove(0), bought(cents)))[0]!.sums.slice(1, 3).map(({ values }) => values),
    );
  const expected = [
    [5, 10, 15, 28],
    [0, 5, 0, 21],
  ];
  expect(answers).toEqual([expected, expected]);
});

test('B4: windows take as many steps, whoever passes the filter', async () => {
  const workAbove = async (least: number) =>
    (await measured(aReportPlan(resolvedPlan(catalogue, windowsAbove(least))), snapshot)).work;
  const ofEverybody = await workAbove(-1_000_000);
  for (const least of [200, 1_000_000]) expect(await workAbove(least)).toEqual(ofEverybody);
});

import { expect, test } from 'vitest';
import { INTRODUCED_IN } from '../core/protocol-version.ts';
import { call, column, filter, planOf, scan, text } from '../testing/sql/sql.ts';
import { checkFunctionVersions } from './check/version.ts';
import { NO_PLAN } from './encoding.ts';
import { FUNCTIONS, isFunction } from './functions.ts';
import type { Expression } from './plan-expressions.ts';

/** The functions that each version brought. A released line never changes. */
const ADDED: readonly (readonly [version: number, names: string])[] = [
  [
    4,
    `and or not isNull eq ne lt le gt ge same add subtract multiply divide modulo negate abs toDecimal
     round floor ceil trunc addMonths least greatest coalesce case`,
  ],
  [
    5,
    `toTimestamp toDate timeOfDay monthsBetween yearsBetween exp ln log sqrt power
     lower upper trim length substring right like`,
  ],
  [6, 'splitPart replace'],
  [7, 'toNumber'],
];
const cases = ADDED.flatMap(([version, names]) => names.split(/\s+/).map((name) => ({ name, version })));
const planWith = (value: Expression) => planOf([scan('code'), filter(0, { op: 'in', value, list: [] })]);

test('X4: every function is listed here under its version', () => {
  const inTable = Object.entries(FUNCTIONS).map(([name, { since }]) => [name, INTRODUCED_IN[since]]);
  const listed = cases.map(({ name, version }) => [name, version]);
  expect(Object.fromEntries(inTable)).toEqual(Object.fromEntries(listed));
});

test("version 5's functions pass under version 4, which verify tries first", () =>
  expect(() => checkFunctionVersions(planWith(call('lower', column('code'))), 4)).not.toThrow());

const laterCases = cases.filter(({ version }) => version > 5);

test.each(laterCases)('X4: a plan may call $name from version $version on', ({ name, version }) => {
  expect.assert(isFunction(name));
  const plan = planWith(call(name, column('code')));
  expect(() => checkFunctionVersions(plan, version - 1)).toThrow(NO_PLAN);
  expect(() => checkFunctionVersions(plan, version)).not.toThrow();
});

test("X4: a function's name in a column or a text is no call", () => {
  const plan = planWith(call('eq', column('toNumber'), text('"op":"toNumber"')));
  expect(() => checkFunctionVersions(plan, 4)).not.toThrow();
});

test('X4: version 9 refuses a fifth dimension as a master of that release does', () => {
  const withKeys = (length: number) =>
    planOf(
      [scan('category')],
      Array.from({ length }, () => ({ value: column('category'), cells: ['TEA'] })),
    );
  expect(() => checkFunctionVersions(withKeys(4), 9)).not.toThrow();
  expect(() => checkFunctionVersions(withKeys(5), 9)).toThrow(NO_PLAN);
  expect(() => checkFunctionVersions(withKeys(5), 10)).not.toThrow();
});

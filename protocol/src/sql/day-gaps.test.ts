import { expect, test } from 'vitest';
import { explain } from '../core/rejection.ts';
import { resolveTerms } from '../rules/classes/task-classes.ts';
import { aCatalogue, aGenesis, aPolicy } from '../testing/genesis.ts';
import { call, column, date, DOMAIN, filter, integer, planOf, scan, sqlCatalogue } from '../testing/sql/sql.ts';
import { aTask } from '../testing/task.ts';
import { World } from '../testing/world.ts';
import { checkPlan } from './check/plan.ts';
import type { Expression } from './plan-expressions.ts';
import type { SqlPlan } from './plan.ts';
import { tableOf } from './tables.ts';

const catalogue = { ...sqlCatalogue(7), domains: aCatalogue().domains };
const table = tableOf(catalogue, DOMAIN)!;
const day = column('day');
const first = column('first');
const later = (days: number): Expression => call('add', first, integer(days));
const until = (last: string): Expression => call('le', day, date(last));

/** Each record is beside its subject's first day from 10 March on. */
const where = (...conditions: Expression[]): SqlPlan => {
  const since = call('ge', day, date('2017-03-10'));
  return planOf([
    scan('day'),
    { op: 'aggregate', input: 0, keys: [], aggregates: [{ name: 'first', fn: 'min', value: day, filter: since }] },
    { op: 'join', left: 0, right: 1, on: [], matched: 'matched' },
    ...conditions.map((condition, i) => filter(2 + i, condition)),
  ]);
};
const ONE_DAY = where(call('eq', day, first), until('2017-03-10'));

test.each([
  ['equal', ONE_DAY, '1 day(s) from 2017-03-10 to 2017-03-10'],
  ['no earlier', where(call('le', first, day), until('2017-03-15')), '6 day(s) from 2017-03-10 to 2017-03-15'],
  ['later', where(call('gt', day, later(30)), until('2017-04-10')), '1 day(s) from 2017-04-10 to 2017-04-10'],
])("S2: a day that is %s than one's first shares its bounds", (_, plan, days) =>
  expect(() => checkPlan(plan, table)).toThrow(`this sets apart the ${days}`),
);

test.each([
  ['a whole week', where(call('eq', day, first), until('2017-03-16'))],
  ['no day', where(call('gt', day, first), until('2017-03-10'))],
  ['days before the first', where(call('le', day, first), until('2017-03-10'))],
  ['the month after the first day', where(call('ge', day, first), call('lt', day, later(30)), until('2017-04-09'))],
])('S2: %s can be asked', (_, plan) => expect(() => checkPlan(plan, table)).not.toThrow());

test('X4: the masters of version 4 accept such a plan, and a Vault does not', () => {
  const [old, current] = [4, 11].map((protocolVersion) => {
    const world = World.ready(aGenesis({ catalogue, protocolVersion }));
    return world.task(world.submit(aTask().sql(ONE_DAY)));
  });
  expect(old!.rejection).toBeUndefined();
  expect(explain(current!.rejection!)).toContain('sets apart the 1 day(s)');
  expect(resolveTerms(old!.spec, catalogue, aPolicy(), 0).ok).toBe(false);
});

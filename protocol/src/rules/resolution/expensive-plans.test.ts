import { expect, test } from 'vitest';
import { explain } from '../../core/rejection.ts';
import { priceFactorOf, standardSeconds } from '../../sql/cost/expensive-plans.ts';
import type { Expression } from '../../sql/plan-expressions.ts';
import type { SqlPlan } from '../../sql/plan.ts';
import { aCatalogue, aGenesis, aPolicy } from '../../testing/genesis.ts';
import { attributionPlan } from '../../testing/sql/sql-join.ts';
import { call, column, constant, planOf, project, scan, sqlCatalogue, sum } from '../../testing/sql/sql.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { vaultsPrice } from '../admission/fees.ts';
import { resolveTerms } from '../classes/task-classes.ts';
import { asCertified } from './compute-load.ts';
import { encodePlan } from '../../plan/encoding.ts';

const catalogue = { ...sqlCatalogue(7), domains: aCatalogue().domains };

const summing = (value: Expression, statements: number): SqlPlan => {
  const plan = planOf([scan('spend'), project(0, { value })], [], [sum({ fn: 'sum', value: column('value') })]);
  return { ...plan, statements: Array.from({ length: statements }, () => plan.statements[0]!) };
};
/** Each statement divides each record twenty times. */
const dividing = (statements: number): SqlPlan => {
  let value = column('spend');
  for (let i = 0; i < 20; i++) value = call('divide', value, constant('decimal', '1.5'));
  return summing(value, statements);
};
const ended = (protocolVersion: number, plan: SqlPlan) => {
  const world = World.ready(aGenesis({ catalogue, protocolVersion }));
  return world.runTo(world.submit(aTask().sql(plan).with({ maxFee: '100' })), 'completed');
};

// The costs are a rule of the protocol. Other costs need another version.
test('K1: the costs of some plans', () => {
  const plans = [planOf([scan()]), dividing(1), dividing(5), attributionPlan(128)];
  expect(plans.map(standardSeconds)).toEqual([1, 14, 66, 3]);
});

test.each([
  ['an amount by a rate', column('spend'), constant('decimal', '1.19'), 1],
  ['a decimal by a hundred', call('toDecimal', column('spend')), constant('integer', '100'), 1],
  ['an amount by a huge rate', column('spend'), constant('decimal', '10000000000.5'), 3],
  ['a decimal by a rate', call('toDecimal', column('spend')), constant('decimal', '1.19'), 3],
])('K1: the price of 64 statements that multiply %s', (_name, value, factor, priceFactor) => {
  expect(priceFactorOf(summing(call('multiply', value, factor), 64))).toBe(priceFactor);
});

test("K1: an expensive plan pays the Vaults' fees several times, and an ordinary one once", () => {
  const [ordinary, expensive] = [1, 5].map((statements) => ended(11, dividing(statements)));
  expect([ordinary!.plan!.priceFactor, expensive!.plan!.priceFactor]).toEqual([undefined, 3]);
  expect(expensive!.charge! - ordinary!.charge!).toBe(2n * vaultsPrice(aPolicy(), expensive!.parts, ordinary!.plan!));
});

test('K1: a plan beyond the limit is rejected for free, with the way that works', () => {
  const { rejection, charge = 0n } = ended(11, dividing(30));
  expect(charge).toBe(0n);
  expect(explain(rejection!)).toMatch(/could take 3\d\d s for a million records, and the limit is 300 s; split it/);
});

test.each([4, 5, 11])(
  'S6: a Vault arrives at the certified plan of version %i, and at no other factor or cap',
  (version) => {
    const { spec, plan } = ended(version, dividing(5));
    const resolution = resolveTerms(spec, catalogue, aPolicy(), 0);
    if (!resolution.ok) throw new Error(explain(resolution.rejection));
    expect(encodePlan(asCertified(resolution.value.plan, plan))).toEqual(encodePlan(plan!));
    expect(asCertified(resolution.value.plan, { ...plan!, priceFactor: 9 }).priceFactor).toBe(3);
    expect(plan!.recordCap).toBe(version === 11 ? 100_000 : undefined);
    expect(asCertified(resolution.value.plan, { ...plan!, recordCap: 9 }).recordCap).toBe(100_000);
  },
);

import { hash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { Chance } from '../../testing/sql/sql-generator.ts';
import {
  attributionPlan,
  evaluateCircuit,
  joinCatalogue,
  liftPlan,
  membersOf,
  overlapPlan,
  reachPlan,
  resolvedJoin,
  rowFields,
  sideOf,
  type Group,
} from '../../testing/sql/sql-join.ts';
import { call, column, constant, date, DOMAIN, scan, sum } from '../../testing/sql/sql.ts';
import { MAX_DAY, MIN_DAY } from '../constants.ts';
import { decodeReportPlan, decodeSqlPlan, encodeSqlPlan } from '../encoding.ts';
import { noisedVectors } from '../mechanism.ts';
import type { Expression } from '../plan-expressions.ts';
import { PlanError } from '../problem.ts';
import { monthsLater, partOf, startOf } from './calendar.ts';
import { circuitOf } from './circuit.ts';
import { Gates } from './gates.ts';
import { unrevised, type JoinPlan } from './plan.ts';
import { rowLayout } from './row.ts';

/** `groups` has the groups of the only carry for each Vault, the brand first. */
const entriesOf = (plan: JoinPlan, groups: readonly (readonly Group[])[]) => {
  const resolved = resolvedJoin(plan);
  const members = membersOf(plan, 2);
  const circuit = circuitOf(resolved, members);
  const layoutOf = (domain: string) =>
    rowLayout(
      resolved,
      plan.sides.findIndex((side) => side.domain === domain),
    );
  const values = evaluateCircuit(
    circuit,
    members.map(({ domain }, i) => rowFields(layoutOf(domain), [groups[i] ?? []])),
  );
  const { vectors, clipped } = circuit.statements[0]!;
  return [...vectors, ...(clipped === undefined ? [] : [[clipped]])].map((gates) => gates.map((gate) => values[gate]));
};
const bought = (day: string, spent: string | null): Group => ({ day: `2017-${day}`, spent });

describe('the entries of one person', () => {
  test.each([overlapPlan, reachPlan, attributionPlan, liftPlan])('are zero for padding: %o', (plan) => {
    expect(new Set(entriesOf(plan(), []).flat())).toEqual(new Set([0]));
  });

  test('overlap counts a member once, and a stranger never', () => {
    const shops = [[{ age: 'old' }], [{ age: 'young' }, { age: 'old' }]];
    expect(entriesOf(overlapPlan(), [[{}], ...shops])).toEqual([[1, 1, 0]]);
    expect(entriesOf(overlapPlan(), [[], ...shops])).toEqual([[0, 0, 0]]);
  });

  test('reach adds up the Vaults', () => {
    expect(entriesOf(reachPlan(), [[{ rows: '1' }], [{ rows: '2' }]])).toEqual([[0, 0, 1, 0, 0]]);
  });

  test('attribution takes the last contact, and tells of events that were left out', () => {
    const contacts = [
      { contact_day: '2017-03-10', campaign: 'summer' },
      { contact_day: '2017-03-01', campaign: 'spring' },
    ];
    const purchases = [bought('03-24', '1'), bought('03-10', '20'), bought('03-09', '300')];
    const others = [bought('03-11', null), bought('03-01', '4000')];
    expect(entriesOf(attributionPlan(3), [contacts, purchases, others])).toEqual([[1, 1, 0], [4300, 20, 0], [0]]);
    expect(entriesOf(attributionPlan(2), [contacts, purchases, others])).toEqual([[1, 1, 0], [4000, 20, 0], [1]]);
  });

  test('lift keeps a person who bought nothing', () => {
    const member = [{ arm: 'held_out', contact_day: '2017-03-01' }];
    expect(entriesOf(liftPlan(), [member]).map(([, heldOut]) => heldOut)).toEqual([1, 0, 0]);
    expect(entriesOf(liftPlan(), [member, [], [bought('03-14', '7')]]).map(([, heldOut]) => heldOut)).toEqual([
      1, 1, 7,
    ]);
  });
});

test('X4: a plan of protocol version 10 keeps its rows and its circuits', () => {
  const built = [overlapPlan(), reachPlan(), attributionPlan(), liftPlan()].map((plan) => {
    const resolved = unrevised(resolvedJoin(plan));
    const ends = rowLayout(resolved, plan.sides.length - 1).map((one) => [
      one.low,
      one.high,
      'ifNull' in one && one.ifNull,
    ]);
    return [ends, circuitOf(resolved, membersOf(plan, 2))];
  });
  // Release 10 gives this digest.
  expect(hash('sha256', JSON.stringify(built))).toBe(
    '99da56ef9ee38b6f17b36cfede29f7e8a190897c9231be788d9e65df79b2e517',
  );
});

test('the calendar agrees with Date on leap days, on the ends of years and at its own ends', () => {
  const g = new Gates();
  const day = g.input(0, 0, { low: MIN_DAY, high: MAX_DAY });
  const outputs = [
    ...(['year', 'month', 'day', 'dow', 'isoyear'] as const).map((part) => partOf(g, part, day)),
    startOf(g, 'quarter', day),
    monthsLater(g, day, g.zero),
  ];
  const { gates, indexOf } = g.needed(outputs);
  const dayOf = (year: number, month: number, of = 1): number =>
    new Date(0).setUTCFullYear(year, month, of) / 86_400_000;
  const years = [...Array.from({ length: 402 }, (_, i) => 1799 + i), 1, 2, 4, 9999];
  for (const number of years.flatMap((y) => [dayOf(y, 0), dayOf(y, 2, 0), dayOf(y, 2), dayOf(y, 11, 31)])) {
    const at = new Date(number * 86_400_000);
    const year = at.getUTCFullYear();
    const month = at.getUTCMonth();
    const isoyear = new Date((number + 4 - (at.getUTCDay() || 7)) * 86_400_000).getUTCFullYear();
    const values = evaluateCircuit({ gates }, [[number]]);
    expect(outputs.map((gate) => values[indexOf(gate)])).toEqual([
      year,
      month + 1,
      at.getUTCDate(),
      at.getUTCDay(),
      isoyear,
      dayOf(year, month - (month % 3)),
      number,
    ]);
  }
});

test('J5, B7: a join has the noise of a replacement', () => {
  const { sides, statements } = liftPlan();
  const first = statements[0]!;
  const positive = sum({ fn: 'sum', value: call('greatest', column('spent'), constant('integer', '0')) });
  const all =
    first.kind === 'sums'
      ? [{ ...first, sums: [...first.sums, positive], scaledDown: [{ sums: [2], weight: 1 }] }]
      : [];
  const alone = noisedVectors({ statements: all }, 500_000n);
  const factors = noisedVectors({ sides, statements: all }, 500_000n).map(
    ({ variance }, i) => Number(variance) / Number(alone[i]!.variance),
  );
  expect(factors).toEqual([2, 2, 4, 2, 1]);
});

describe('the checker', () => {
  const where = (condition: Expression, minimumDays = 1) => {
    const plan = liftPlan();
    plan.relations.push({ op: 'filter', input: 2, where: condition });
    plan.statements[0]!.input = 3;
    return () => resolvedJoin(plan, joinCatalogue(minimumDays));
  };

  test('reads a join only where one is expected', () => {
    const text = encodeSqlPlan(attributionPlan());
    expect(decodeReportPlan(text)).toEqual(attributionPlan());
    expect(() => decodeSqlPlan(text)).toThrow(/not a plan/);
  });

  test('S2: follows a day from its slice into the joiner', () => {
    const onOneDay = call('eq', column('day'), date('2017-03-01'));
    expect(where(onOneDay)).not.toThrow();
    expect(where(onOneDay, 7)).toThrow(/day is asked in ranges of at least 7 days/);
  });

  /** The purchases from `from` on and those before `until`, as one relation with the column `day`. */
  const united = (from: string, until: string, columns = ['day']): JoinPlan => {
    const plan = liftPlan();
    plan.relations.push(
      { op: 'filter', input: 2, where: call('ge', column('day'), date(from)) },
      { op: 'filter', input: 2, where: call('lt', column('day'), date(until)) },
      { op: 'union', left: 3, right: 4, columns },
    );
    plan.statements = [{ kind: 'sums', input: 5, dimensions: [], sums: [sum({ fn: 'people' })], scaledDown: [] }];
    return plan;
  };

  test("S2: judges the cuts of a union's inputs together, and follows a day through it", () => {
    const check = (plan: JoinPlan) => () => resolvedJoin(plan, joinCatalogue(7));
    expect(check(united('2017-03-08', '2017-03-01'))).not.toThrow();
    expect(check(united('2017-03-02', '2017-03-01'))).toThrow(/at least 7 days/);
    const narrowed = united('2017-03-08', '2017-03-01');
    narrowed.relations.push({ op: 'filter', input: 5, where: call('lt', column('day'), date('2017-03-09')) });
    narrowed.statements[0]!.input = 6;
    expect(check(narrowed)).toThrow(/at least 7 days/);
    expect(check(united('2017-03-08', '2017-03-01', ['absent']))).toThrow(/no column absent/);
  });

  test('counts each column of a union as work, so that a small plan fills no memory', () => {
    const columns = Array.from({ length: 60 }, (_, i) => `day${i}`);
    const plan = united('2017-03-08', '2017-03-01');
    plan.relations.push({ op: 'project', input: 5, columns: columns.map((name) => ({ name, value: column('day') })) });
    for (let input = 6; input < 14; input++) plan.relations.push({ op: 'union', left: input, right: input, columns });
    plan.statements[0]!.input = 14;
    expect(() => circuitOf(resolvedJoin(plan), membersOf(plan, 2))).toThrow(/the joiner would need more/);
  });

  test('refuses fractions, and a key that would leave its Vault', () => {
    expect(where(call('lt', column('spent'), constant('decimal', '0.5')))).toThrow(/whole numbers only/);
    const sides = [sideOf(DOMAIN, [scan('basket')], ['basket'], [{ name: 'rows', fn: 'count' }], 4)];
    expect(() => resolvedJoin({ ...reachPlan(), sides })).toThrow(/basket is a key, which stays in its Vault/);
  });

  test('refuses a circuit that is too large, before it is built whole', () => {
    const plan = attributionPlan(128);
    plan.relations[3] = { op: 'aggregate', input: 2, keys: ['campaign', 'spent'], aggregates: [] };
    expect(() => circuitOf(resolvedJoin(plan), membersOf(plan, 7))).toThrow(/fewer cells, Vaults or events/);
  });

  test('refuses a damaged plan with a reason, or its circuit runs and keeps padding at zero', () => {
    const chance = new Chance(1);
    const partsOf = (value: object): [object, string][] =>
      Object.entries(value).flatMap(([key, item]): [object, string][] => [
        [value, key],
        ...(item && typeof item === 'object' ? partsOf(item) : []),
      ]);
    const plans = [overlapPlan(), reachPlan(), attributionPlan(2), liftPlan(2)];
    const donors = Map.groupBy(partsOf(plans), ([, key]) => key);
    let accepted = 0;
    for (let run = 0; run < 600; run++) {
      const damaged = structuredClone(chance.pick(plans));
      const [holder, key] = chance.pick(partsOf(damaged).filter(([, name]) => name !== 'domain'));
      Reflect.set(holder, key, structuredClone(Reflect.get(chance.pick(donors.get(key)!)[0], key)));
      try {
        const plan = decodeReportPlan(encodeSqlPlan(damaged)) as JoinPlan;
        const { gates, statements } = circuitOf(resolvedJoin(plan), membersOf(plan, 2));
        const values = evaluateCircuit({ gates }, []);
        expect(statements.flatMap(({ vectors }) => vectors.flat()).filter((gate) => values[gate] !== 0)).toEqual([]);
        accepted++;
      } catch (error) {
        if (!(error instanceof PlanError)) throw error;
      }
    }
    expect(accepted).toSatisfy((count: number) => count > 100 && count < 500);
  });
});

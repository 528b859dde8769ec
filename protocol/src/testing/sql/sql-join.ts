/** For tests: a catalogue with a brand and retailers, plans of joins, and a run of a circuit. */
import type { Catalogue, QueryAttribute } from '../../catalogue/catalogue.ts';
import { constantNumber } from '../../sql/constants.ts';
import { resolveJoin } from '../../sql/join/check.ts';
import type { Circuit } from '../../sql/join/circuit.ts';
import type { Gate } from '../../sql/join/gates.ts';
import type { JoinerRelation, JoinMember, JoinPlan, ResolvedJoin, SidePlan } from '../../sql/join/plan.ts';
import type { RowField } from '../../sql/join/row.ts';
import type { Constant, Expression } from '../../sql/plan-expressions.ts';
import type { Aggregate, Dimension, Relation, Statement, Sum } from '../../sql/plan.ts';
import { tableOf } from '../../sql/tables.ts';
import { call, column, DOMAIN, filter, integer, scan, sqlCatalogue, sum, text } from './sql.ts';

export const BRAND = 'brand.contact';
export const EMAIL = 'person.email';
export const CAMPAIGNS = ['spring', 'summer', 'autumn'];
export const ARMS = ['sent', 'held_out'];

/** `sqlCatalogue`, with an identifier and the table brand.contact(campaign, arm, contact_day). */
export const joinCatalogue = (minimumDays = 1): Catalogue => {
  const { domains, canonicalAttributes, queryAttributes } = sqlCatalogue(minimumDays);
  const common = { domain: BRAND, state: 'active', description: '' } as const;
  const attribute = (name: string, derivation: QueryAttribute['derivation']): QueryAttribute => ({
    ...common,
    name,
    derivation,
    granularity: derivation.kind === 'aggregate' ? { minimumDays } : {},
    groupable: derivation.kind === 'values',
  });
  return {
    domains: [
      { name: 'global', overlapBound: 3, description: '' },
      ...[...domains, { name: BRAND, overlapBound: 3, description: '' }].map((one) => ({ ...one, parent: 'global' })),
    ],
    canonicalAttributes: [
      ...canonicalAttributes,
      { ...common, name: 'contact.campaign', type: 'string', directlyQueryable: false },
      { ...common, name: 'contact.arm', type: 'string', directlyQueryable: false },
      { ...common, name: 'contact.day', type: 'date', directlyQueryable: false },
      {
        ...common,
        name: EMAIL,
        domain: 'global',
        type: 'identifier',
        directlyQueryable: false,
        identifier: { kind: 'email' },
        joins: [{ domains: [BRAND, DOMAIN], why: 'To measure campaigns.' }],
      },
    ],
    queryAttributes: [
      ...queryAttributes,
      attribute('campaign', { kind: 'values', from: 'contact.campaign', values: CAMPAIGNS }),
      attribute('arm', { kind: 'values', from: 'contact.arm', values: ARMS }),
      attribute('contact_day', { kind: 'aggregate', from: 'contact.day', unit: 'day' }),
    ],
  };
};

/** Throws the PlanError that the masters would refuse the plan with. */
export const resolvedJoin = (plan: JoinPlan, catalogue = joinCatalogue()): ResolvedJoin =>
  resolveJoin(
    plan,
    plan.sides.map(({ domain }) => tableOf(catalogue, domain)!),
    () => '0'.repeat(64),
  );

/** A Vault for the brand if the plan has that side, and so many for purchases. */
export const membersOf = ({ sides }: JoinPlan, retailers = 1): JoinMember[] =>
  sides.flatMap(({ domain }) =>
    domain === BRAND
      ? [{ vault: 'brand/main', domain }]
      : Array.from({ length: retailers }, (_, i) => ({ vault: `shop${i}/main`, domain })),
  );

/** A side that carries one aggregate of the last of these relations. */
export const sideOf = (
  domain: string,
  relations: Relation[],
  keys: string[],
  aggregates: Aggregate[],
  limit: number,
): SidePlan => ({
  domain,
  relations: [...relations, { op: 'aggregate', input: relations.length - 1, keys, aggregates }],
  carries: [{ input: relations.length, limit }],
});

const carried = (side: number): JoinerRelation => ({ op: 'carried', side, carry: 0 });
const pair = (kind: 'inner' | 'left', left: number, right: number, on: Expression) =>
  ({ op: 'pair', kind, left, right, on, order: [], matched: 'matched' }) satisfies JoinerRelation;
const statement = (input: number, dimensions: Dimension[], sums: Sum[] = [], people = '1') =>
  ({
    kind: 'sums',
    input,
    dimensions,
    sums: [sum({ fn: 'people' }, people), ...sums],
    scaledDown: [],
  }) satisfies Statement;

const ALWAYS: Expression = { op: 'constant', type: 'boolean', value: true };
const gap = call('subtract', column('day'), column('contact_day'));
const WITHIN_TWO_WEEKS = call('and', call('ge', gap, integer(0)), call('le', gap, integer(13)));
const dailySpend = (limit: number): SidePlan =>
  sideOf(DOMAIN, [scan('day', 'spend')], ['day'], [{ name: 'spent', fn: 'sum', value: column('spend') }], limit);

/** The brand's members whom a retailer knows, by the retailer's attribute age. */
export const overlapPlan = (): JoinPlan => ({
  identifier: EMAIL,
  sides: [sideOf(BRAND, [scan()], [], [], 1), sideOf(DOMAIN, [scan('age')], ['age'], [], 3)],
  relations: [carried(0), carried(1), pair('inner', 1, 0, ALWAYS)],
  statements: [statement(2, [{ value: column('age'), cells: ['young', 'old', 'unknown'] }], [], '1.8')],
});

/** People by their number of purchases at all retailers, up to five. */
export const reachPlan = (): JoinPlan => ({
  identifier: EMAIL,
  sides: [sideOf(DOMAIN, [scan()], [], [{ name: 'rows', fn: 'count' }], 1)],
  relations: [
    carried(0),
    { op: 'aggregate', input: 0, keys: [], aggregates: [{ name: 'n', fn: 'sum', value: column('rows') }] },
  ],
  statements: [statement(1, [{ value: call('least', column('n'), integer(5)), cells: ['1', '2', '3', '4', '5'] }])],
});

/** Buyers and spend within two weeks of a contact, by the campaign of the last such contact. */
export const attributionPlan = (days = 16): JoinPlan => ({
  identifier: EMAIL,
  sides: [sideOf(BRAND, [scan('campaign', 'contact_day')], ['contact_day', 'campaign'], [], 4), dailySpend(days)],
  relations: [
    carried(0),
    { op: 'carried', side: 1, carry: 0, clipped: 'clipped' },
    {
      ...pair('left', 1, 0, WITHIN_TWO_WEEKS),
      kind: 'first',
      order: [
        { column: 'contact_day', descending: true, nullsFirst: false },
        { column: 'campaign', descending: false, nullsFirst: false },
      ],
    },
    { op: 'filter', input: 2, where: column('matched') },
    { op: 'filter', input: 1, where: column('clipped') },
  ],
  statements: [
    {
      ...statement(
        3,
        [{ value: column('campaign'), cells: CAMPAIGNS }],
        [sum({ fn: 'sum', value: column('spent') }, '100000')],
        '1.8',
      ),
      scaledDown: [{ sums: [1], weight: 1 }],
      clipped: { input: 4, weight: 1 },
    },
  ],
});

/** The plan with the loss of each cell in this sum of its statements. */
export const withLosses = (plan: JoinPlan, index: number): JoinPlan => ({
  ...plan,
  statements: plan.statements.map((one) => ({ ...one, losses: [{ sum: index, weight: 1 }] })),
});

/** People, buyers and spend within two weeks of the first contact of a campaign, by arm. */
export const liftPlan = (days = 16): JoinPlan => ({
  identifier: EMAIL,
  sides: [
    sideOf(
      BRAND,
      [scan('arm', 'campaign', 'contact_day'), filter(0, call('eq', column('campaign'), text('spring')))],
      [],
      [
        { name: 'arm', fn: 'max', value: column('arm') },
        { name: 'contact_day', fn: 'min', value: column('contact_day') },
      ],
      1,
    ),
    dailySpend(days),
  ],
  relations: [carried(0), carried(1), pair('left', 0, 1, WITHIN_TWO_WEEKS)],
  statements: [
    statement(
      2,
      [{ value: column('arm'), cells: ARMS }],
      [sum({ fn: 'people', filter: column('matched') }), sum({ fn: 'sum', value: column('spent') }, '100000')],
    ),
  ],
});

export type Group = Readonly<Record<string, Constant>>;

/**
 * A Vault's row for one identifier. `carries` has all groups of each partial aggregate, the
 * greatest first.
 */
export const rowFields = (layout: readonly RowField[], carries: readonly (readonly Group[])[]): number[] =>
  layout.map((field) => {
    const groups = carries[field.carry] ?? [];
    if (field.kind === 'groups') return Math.min(groups.length, field.high);
    const value = groups[field.slot]?.[field.column];
    if (value === undefined || value === null) return value === null ? field.ifNull! : 0;
    const number = field.texts ? field.texts.indexOf(String(value)) : Number(constantNumber(field.type, value));
    return Math.max(field.low, Math.min(field.high, number));
  });

const valueOf = (gate: Gate, values: readonly number[], rows: readonly (readonly number[])[]): number => {
  if (gate.op === 'constant') return gate.low;
  if (gate.op === 'input') return rows[gate.member]?.[gate.field] ?? 0;
  const a = values[gate.a]!;
  const b = values[gate.b]!;
  switch (gate.op) {
    case 'select':
      return a ? b : values[gate.c]!;
    case 'add':
      return a + b;
    case 'subtract':
      return a - b;
    case 'multiply':
      return a * b;
    case 'divide':
      return Math.trunc(a / b);
    case 'less':
      return Number(a < b);
    case 'equal':
      return Number(a === b);
    default:
      return Math[gate.op](a, b);
  }
};

/** The value of each gate for one identifier. Throws if one leaves its range. */
export const evaluateCircuit = ({ gates }: Pick<Circuit, 'gates'>, rows: readonly (readonly number[])[]): number[] => {
  const values: number[] = [];
  for (const gate of gates) {
    const value = valueOf(gate, values, rows) + 0;
    if (!(value >= gate.low && value <= gate.high)) throw new Error(`${JSON.stringify(gate)} gave ${value}`);
    values.push(value);
  }
  return values;
};

/** For tests: a small catalogue, and short ways to write a SQL plan by hand. */
import type { Catalogue, QueryAttribute } from '../../catalogue/catalogue.ts';
import type { FunctionName } from '../../sql/functions.ts';
import type { Constant, Expression } from '../../sql/plan-expressions.ts';
import type { ValueType } from '../../sql/types.ts';
import type { Contribution, Dimension, Relation, SqlPlan, Sum, SumsStatement } from '../../sql/plan.ts';

export const DOMAIN = 'retail.purchase';
export const CATEGORIES = [
  'COFFEE',
  'TEA',
  'BEER',
  "O'NEIL",
  'ÄPFEL',
  ...Array.from({ length: 15 }, (_, i) => `SHELF ${i}`),
];

const attribute = (
  name: string,
  derivation: QueryAttribute['derivation'],
  changes: Partial<QueryAttribute> = {},
): QueryAttribute => ({
  name,
  domain: DOMAIN,
  state: 'active',
  derivation,
  granularity: {},
  groupable: ['values', 'bucket', 'boolean'].includes(derivation.kind),
  description: '',
  ...changes,
});
const SOURCES = {
  day: 'date',
  commodity: 'string',
  age: 'string',
  cents: 'integer',
  items: 'integer',
  basket: 'string',
  store: 'string',
} as const;

export const sqlCatalogue = (minimumDays = 1): Catalogue => ({
  domains: [{ name: DOMAIN, overlapBound: 3, description: '' }],
  canonicalAttributes: Object.entries(SOURCES).map(([name, type]) => ({
    name: `purchase.${name}`,
    domain: DOMAIN,
    type,
    state: 'active',
    directlyQueryable: false,
    description: '',
  })),
  queryAttributes: [
    attribute('day', { kind: 'aggregate', from: 'purchase.day', unit: 'day' }, { granularity: { minimumDays } }),
    attribute('category', { kind: 'values', from: 'purchase.commodity', values: CATEGORIES }),
    attribute('is_drink', { kind: 'boolean', from: 'purchase.commodity', values: ['COFFEE', 'TEA', 'BEER'] }),
    attribute('age', {
      kind: 'bucket',
      from: 'purchase.age',
      buckets: [
        { name: 'young', values: ['19-24', '25-34'] },
        { name: 'old', values: ['65+'] },
      ],
      otherwise: 'unknown',
    }),
    attribute('spend', { kind: 'aggregate', from: 'purchase.cents', unit: 'number' }),
    attribute('quantity', { kind: 'aggregate', from: 'purchase.items', unit: 'number' }),
    attribute('size', {
      kind: 'threshold',
      from: 'purchase.items',
      below: 'none',
      bands: [
        { name: 'few', atLeast: 1 },
        { name: 'many', atLeast: 3 },
      ],
    }),
    attribute('basket', { kind: 'key', from: 'purchase.basket' }),
    attribute(
      'store',
      { kind: 'hash', from: 'purchase.store', groups: 6 },
      { granularity: { minimumBuckets: minimumDays > 1 ? 2 : 1 } },
    ),
  ],
});

export const column = (name: string): Expression => ({ op: 'column', name });
export const constant = (type: ValueType, value: Constant): Expression => ({ op: 'constant', type, value });
export const integer = (value: number | bigint): Expression => constant('integer', String(value));
export const date = (value: string): Expression => constant('date', value);
export const text = (value: string): Expression => constant('text', value);
export const call = (op: FunctionName, ...args: Expression[]): Expression => ({ op, args });
export const scan = (...columns: string[]): Relation => ({ op: 'scan', columns });
export const filter = (input: number, where: Expression): Relation => ({ op: 'filter', input, where });
export const project = (input: number, columns: Readonly<Record<string, Expression>>): Relation => ({
  op: 'project',
  input,
  columns: Object.entries(columns).map(([name, value]) => ({ name, value })),
});
export const sum = (of: Contribution, length = '1', changes: Partial<Sum> = {}): Sum => ({
  of,
  length,
  weight: 1,
  ...changes,
});

/** A plan of one statement over the last relation. The count of people comes before `sums`. */
export const planOf = (
  relations: Relation[],
  dimensions: Dimension[] = [],
  sums: Sum[] = [],
  changes: Partial<SumsStatement> = {},
): SqlPlan => ({
  domain: DOMAIN,
  relations,
  statements: [
    {
      kind: 'sums',
      input: relations.length - 1,
      dimensions,
      sums: [sum({ fn: 'people' }), ...sums],
      scaledDown: [],
      ...changes,
    },
  ],
});

/** Draws the aggregates and windows within one person. */
import { differing } from './differences.ts';
import { expanded, expression, someKey, someValue, type Scope } from './expressions.ts';
import { list, optional, sql, type Part, type Sql } from './sql.ts';
import type { Type } from './world.ts';

const AGGREGATES: Readonly<Partial<Record<Type, readonly string[]>>> = {
  boolean: ['{bool_or|bool_and|every}({boolean})'],
  integer: ['count(*)', 'count(*)', 'count({any})', 'count(DISTINCT {column})', '{sum|sum|min|max}({integer})'],
  decimal: ['{sum|min|max}({decimal})', 'avg({decimal})', 'avg({integer})'],
  interval: ['{sum|min|max}({interval})'],
};

export const filterOf = (scope: Scope, depth: number): Part =>
  optional(scope.random.chance(0.25) && sql` FILTER (WHERE ${expression('boolean', scope, depth)})`);

/** An aggregate over the rows of `scope`. `over` makes it a window. */
export const personAggregate = (type: Type, scope: Scope, depth: number, over: Part = ''): Sql => {
  const { pick, chance } = scope.random;
  const keys = scope.columns.filter((column) => column.type === 'key' || column.type === 'person');
  const any = (): Sql => (keys.length > 0 && chance(0.3) ? pick(keys) : someValue(scope, depth)).sql;
  const holes: Readonly<Record<string, () => Sql>> = {
    any,
    column: () => (chance(0.9) ? pick(scope.columns).sql : any()),
  };
  const form = pick((AGGREGATES[type] ?? [`{min|max}({${type}})`]).filter((one) => !over || !one.includes('DISTINCT')));
  const call = expanded(form, scope, (name) => holes[name]?.() ?? expression(name as Type, scope, depth));
  const whole = sql`${call}${filterOf(scope, depth)}${over}`;
  return type === 'decimal' ? differing('fraction', whole) : whole;
};

export const sortKey = (key: Part, { random }: Scope): Sql =>
  sql`${key}${optional(random.pick(['', '', ' DESC', ' NULLS FIRST', ' DESC NULLS LAST']))}`;

/** Ends with the keys that make the order total. They are no list, so shrinking can't drop one. */
export const totalOrder = (scope: Scope, order: readonly Sql[], depth: number): Sql => {
  const first = optional(scope.random.chance(0.7) && sql`${sortKey(someKey(scope, depth).sql, scope)}, `);
  const last = order.length > 0 ? order.map((key) => sortKey(key, scope)) : [sql`1 + 1`];
  return { parts: [first, ...last.flatMap((key, i) => [i > 0 ? ', ' : '', key])] };
};

const ROW_FRAMES = [
  ' ROWS UNBOUNDED PRECEDING',
  ' ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING',
  ' ROWS BETWEEN 2 PRECEDING AND 1 PRECEDING',
  ' ROWS BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING',
  ' ROWS BETWEEN CURRENT ROW AND 2 FOLLOWING',
  ' ROWS CURRENT ROW',
];
const PEER_FRAMES = [
  ' RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING',
  ' RANGE BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING',
  ' RANGE CURRENT ROW',
  ' RANGE UNBOUNDED PRECEDING',
  ' GROUPS 1 PRECEDING',
  ' RANGE UNBOUNDED PRECEDING EXCLUDE TIES',
];

/**
 * A window within the `person`. Functions that tell tied rows apart are drawn only if `order` has the keys that leave no
 * ties, because PostgreSQL's answer is open otherwise.
 */
export const personWindow = (
  type: Type,
  scope: Scope,
  person: Part,
  order: readonly Sql[] | undefined,
  depth: number,
): Sql => {
  const { pick, chance } = scope.random;
  const further = chance(0.3) && someValue(scope, depth, ['key', 'label', 'boolean', 'small', 'date', 'text']);
  const partition = sql`PARTITION BY ${person}${optional(further && sql`, ${further.sql}`)}`;
  if (!order || chance(0.4)) {
    const keys = list(Array.from({ length: pick([1, 1, 2]) }, () => sortKey(someKey(scope, depth).sql, scope)));
    if (type === 'integer' && chance(0.4))
      return sql`${pick(['rank', 'dense_rank'])}() OVER (${partition} ORDER BY ${keys})`;
    const frame = optional(chance(0.3) && pick(PEER_FRAMES));
    return personAggregate(
      type,
      scope,
      depth,
      sql` OVER (${partition}${optional(chance(0.6) && sql` ORDER BY ${keys}${frame}`)})`,
    );
  }
  const over = sql` OVER (${partition} ORDER BY ${totalOrder(scope, order, depth)}${optional(chance(0.5) && pick(ROW_FRAMES))})`;
  if (type === 'integer' && chance(0.3))
    return sql`${pick(['row_number()', 'row_number()', 'row_number()', 'ntile(2)'])}${over}`;
  if (chance(0.35)) return personAggregate(type, scope, depth, over);
  const form = pick([
    '{lag|lead}({value}{||, 2|, 0|, -1})',
    '{lag|lead}({value}, {1|2}, {value})',
    '{first_value|last_value}({value})',
  ]);
  return sql`${expanded(form, scope, () => expression(type, scope, depth))}${over}`;
};

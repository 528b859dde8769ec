/** For tests: plans drawn from a seed, with every operator and function, that pass the checker. */
import { checkPlan } from '../../sql/check/plan.ts';
import { dateParts, periods, type Constant, type Expression } from '../../sql/plan-expressions.ts';
import { valueTypes, type ColumnType, type ValueType } from '../../sql/types.ts';
import type { Aggregate, Contribution, Relation, SqlPlan, Statement } from '../../sql/plan.ts';
import { PlanError } from '../../sql/problem.ts';
import type { Table } from '../../sql/tables.ts';
import { call, column, constant } from './sql.ts';

export class Chance {
  #state: number;
  constructor(seed: number) {
    this.#state = Math.imul(seed + 1, 0x9e3779b1) || 1;
  }
  below(count: number): number {
    this.#state ^= this.#state << 13;
    this.#state ^= this.#state >>> 17;
    this.#state ^= this.#state << 5;
    return (this.#state >>> 4) % count;
  }
  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }
  list<T>(least: number, most: number, item: (index: number) => T): T[] {
    return Array.from({ length: least + this.below(most - least + 1) }, (_, index) => item(index));
  }
}

interface Named {
  readonly name: string;
  readonly type: ColumnType;
  readonly isKey: boolean;
}
interface Drawn {
  readonly index: number;
  readonly columns: readonly Named[];
}
export type Constants = Readonly<Record<Exclude<ValueType, 'text' | 'boolean' | 'timestamp'>, readonly string[]>>;

export const CONSTANTS: Constants = {
  integer: ['0', '1', '-1', '2', '3', '7', '250', '-300', '1000000000000000000', '-999999999999'],
  decimal: ['0', '0.5', '-2.5', '1', '0.000000001', '33.333333333', '-1000000000000000000'],
  date: ['2016-02-29', '2017-01-02', '2017-01-30', '2017-03-06', '2017-04-01', '0001-01-01', '9999-12-31'],
};

class Generator {
  readonly relations: Relation[] = [];
  readonly #chance: Chance;
  readonly #table: Table;
  readonly #constants: Readonly<Record<ValueType, readonly Constant[]>>;
  /** Timestamps are drawn only for a table that has one. */
  readonly #types: readonly ValueType[];
  #names = 0;

  constructor(chance: Chance, table: Table, constants: Constants) {
    this.#chance = chance;
    this.#table = table;
    this.#types = valueTypes.filter((type) => type !== 'timestamp' || table.columns.some((one) => one.type === type));
    this.#constants = {
      ...constants,
      boolean: [true, false],
      timestamp: ['2020-02-29 00:00:00', '1969-12-31 23:59:59.5', '0001-01-01 00:00:00', '9999-12-31 23:59:59.999999'],
      text: [...new Set(table.columns.flatMap(({ type, values = [] }) => (type === 'text' ? values.slice(0, 5) : [])))],
    };
  }

  #leaf(type: ValueType, columns: readonly Named[]): Expression {
    const fitting = columns.filter((named) => named.type === type);
    if (fitting.length > 0 && this.#chance.below(4) > 0) return column(this.#chance.pick(fitting).name);
    return constant(type, this.#chance.below(10) === 0 ? null : this.#chance.pick(this.#constants[type]));
  }

  expression(type: ValueType, columns: readonly Named[], depth = 2): Expression {
    const chance = this.#chance;
    if (depth === 0 || (type !== 'boolean' && chance.below(3) === 0)) return this.#leaf(type, columns);
    const of = (wanted: ValueType): Expression => this.expression(wanted, columns, depth - 1);
    const some = (wanted: ValueType): Constant[] => this.#constants[wanted].filter(() => chance.below(2) === 0);
    const other = chance.pick(this.#types);
    const number = (): Expression => of(chance.pick(['integer', 'decimal']));
    const arithmetic = chance.pick(['add', 'subtract', 'multiply', 'divide', 'modulo'] as const);
    const listed = this.#table.columns.filter(
      ({ name, values }) => values && columns.some((named) => named.name === name),
    );
    const timed = (...makers: (() => Expression)[]) => (this.#types.includes('timestamp') ? makers : []);
    const own: Record<ValueType, (() => Expression)[]> = {
      boolean: [
        () => call(chance.pick(['and', 'or']), ...chance.list(2, 3, () => of('boolean'))),
        () => call(chance.pick(['not', 'isNull']), of('boolean')),
        () => call('isNull', of(other)),
        () => call(chance.pick(['eq', 'ne', 'lt', 'le', 'gt', 'ge', 'same']), of(other), of(other)),
        () => call(chance.pick(['lt', 'ge']), number(), number()),
        () => ({ op: 'in', value: of(other), list: some(other) }),
        ...listed.map(({ name, values = [] }) => (): Expression => ({
          op: 'in',
          value: column(name),
          list: values.filter(() => chance.below(3) > 0),
        })),
      ],
      integer: [
        () => call(arithmetic, of('integer'), of('integer')),
        () => call(chance.pick(['negate', 'abs']), of('integer')),
        () => call(chance.pick(['round', 'floor', 'ceil', 'trunc']), number()),
        () => call('subtract', of('date'), of('date')),
        () => ({ op: 'datePart', part: chance.pick(dateParts), value: of('date') }),
        ...timed(
          () => call('timeOfDay', of('timestamp')),
          () => call('subtract', of('timestamp'), of('timestamp')),
        ),
      ],
      decimal: [
        () => call(arithmetic, of('decimal'), number()),
        () => call(arithmetic, number(), of('decimal')),
        () => call('toDecimal', number()),
      ],
      date: [
        () => call(chance.pick(['add', 'subtract', 'addMonths']), of('date'), of('integer')),
        () => ({ op: 'dateTrunc', period: chance.pick(periods), value: of('date') }),
        ...timed(() => call('toDate', of('timestamp'))),
      ],
      timestamp: [
        () => call(chance.pick(['add', 'subtract', 'addMonths']), of('timestamp'), of('integer')),
        () => call('toTimestamp', of('date')),
      ],
      text: [],
    };
    const from = [...some('text'), ...(chance.below(2) === 0 ? [null] : [])];
    return chance.pick<() => Expression>([
      ...own[type],
      ...own[type],
      () => call(chance.pick(['least', 'greatest', 'coalesce']), ...chance.list(1, 3, () => of(type))),
      () => call('case', ...chance.list(1, 2, () => [of('boolean'), of(type)]).flat(), of(type)),
      () => ({
        op: 'lookup',
        value: of('text'),
        from,
        to: from.map(() => chance.pick([null, ...this.#constants[type]])),
        type,
      }),
    ])();
  }

  #add(relation: Relation, columns: readonly Named[]): Drawn {
    return { index: this.relations.push(relation) - 1, columns };
  }

  #filter(columns: readonly Named[]): { filter?: Expression } {
    return this.#chance.below(3) === 0 ? { filter: this.expression('boolean', columns, 1) } : {};
  }

  #project({ index, columns }: Drawn): Drawn {
    const chance = this.#chance;
    const added = chance.list(1, 2, () => {
      const type = chance.pick(this.#types);
      return { type, isKey: false, value: this.expression(type, columns) };
    });
    const periodic = columns
      .filter(({ type, isKey }) => type === 'date' && isKey)
      .map(({ name }) => ({
        type: 'date' as const,
        isKey: true,
        value: { op: 'dateTrunc', period: chance.pick(periods), value: column(name) } as const,
      }));
    const all = [
      ...columns.map((named) => ({ ...named, value: column(named.name) })),
      ...[...added, ...periodic].map((one) => ({ ...one, name: `v${this.#names++}` })),
    ];
    return this.#add({ op: 'project', input: index, columns: all.map(({ name, value }) => ({ name, value })) }, all);
  }

  #aggregate({ index, columns }: Drawn, keys: readonly Named[]): Drawn {
    const chance = this.#chance;
    const distinct = columns.filter(({ isKey }) => isKey);
    const results = chance.list(0, 3, (): Named & { aggregate: Aggregate } => {
      const name = `v${this.#names++}`;
      const fn = chance.pick([
        'count',
        'sum',
        'min',
        'max',
        ...(distinct.length > 0 ? (['countDistinct'] as const) : []),
      ] as const);
      const type = chance.pick(fn === 'sum' ? (['integer', 'decimal'] as const) : this.#types);
      const value = fn === 'countDistinct' ? column(chance.pick(distinct).name) : this.expression(type, columns, 1);
      const aggregate = {
        name,
        fn,
        ...((fn !== 'count' || chance.below(2) === 0) && { value }),
        ...this.#filter(columns),
      };
      return { name, type: fn.startsWith('count') ? 'integer' : type, isKey: keys.length === 0, aggregate };
    });
    const aggregates = results.map(({ aggregate }) => aggregate);
    return this.#add({ op: 'aggregate', input: index, keys: keys.map(({ name }) => name), aggregates }, [
      ...keys,
      ...results,
    ]);
  }

  #join(left: Drawn, depth: number): Drawn {
    const input = this.#chance.below(2) === 0 ? left : this.relation(depth - 1);
    const shared = input.columns.filter(
      ({ name, isKey }) => isKey && left.columns.some((named) => named.name === name),
    );
    const keys = shared.filter(() => this.#chance.below(8) === 0);
    const grouped = this.#aggregate(input, keys);
    const renamed = grouped.columns.map((named) => ({
      ...named,
      isKey: false,
      name: `v${this.#names++}`,
      value: column(named.name),
    }));
    const right = this.#add(
      { op: 'project', input: grouped.index, columns: renamed.map(({ name, value }) => ({ name, value })) },
      renamed,
    );
    const on = keys.map(({ name }, i) => ({ left: name, right: renamed[i]!.name }));
    const further = renamed
      .slice(keys.length)
      .flatMap(({ name, type }) =>
        left.columns.filter((named) => named.type === type).map((named) => ({ left: named.name, right: name })),
      );
    if (further.length > 0 && this.#chance.below(4) === 0) on.push(this.#chance.pick(further));
    const matched = `v${this.#names++}`;
    return this.#add({ op: 'join', left: left.index, right: right.index, on, matched }, [
      ...left.columns,
      ...renamed,
      { name: matched, type: 'boolean', isKey: false },
    ]);
  }

  relation(depth: number): Drawn {
    if (depth <= 0) {
      const columns = this.#table.columns
        .filter(() => this.#chance.below(3) > 0)
        .map(({ name, type }) => ({ name, type, isKey: true }));
      return this.#add({ op: 'scan', columns: columns.map(({ name }) => name) }, columns);
    }
    const input = this.relation(depth - 1);
    return this.#chance.pick([
      () =>
        this.#add(
          { op: 'filter', input: input.index, where: this.expression('boolean', input.columns) },
          input.columns,
        ),
      () => this.#project(input),
      () =>
        this.#aggregate(
          input,
          input.columns.filter(({ isKey }) => isKey && this.#chance.below(4) === 0),
        ),
      () => this.#join(input, depth - 1),
    ])();
  }

  #contribution(columns: readonly Named[]): Contribution {
    const chance = this.#chance;
    const filter = this.#filter(columns);
    const number = (): Expression => this.expression(chance.pick(['integer', 'decimal']), columns);
    return chance.pick<() => Contribution>([
      () => ({ fn: 'people', ...filter }),
      () => ({
        fn: 'count',
        ...(columns.length > 0 && chance.below(2) === 0 && { value: column(chance.pick(columns).name) }),
        ...filter,
      }),
      () => ({ fn: 'sum', value: number(), ...filter }),
      () => ({ fn: 'sum', value: number(), ...filter }),
      () => ({ fn: 'histogram', value: number(), edges: ['-1.5', '0', '2', '250.5'], ...filter }),
      () => ({
        fn: 'countDistinct',
        value: column(chance.pick([{ name: '' }, ...columns.filter(({ isKey }) => isKey)]).name),
        ...filter,
      }),
    ])();
  }

  statement(): Statement {
    const chance = this.#chance;
    const { index: input, columns } = this.relation(chance.below(4));
    const dimensions = chance.list(0, 2, () => {
      const type = chance.pick(this.#types);
      return {
        value: this.expression(type, columns, chance.below(2)),
        cells: [null, ...this.#constants[type].slice(0, 6)],
      };
    });
    const contributions = chance.list(1, 3, () => this.#contribution(columns));
    if (chance.below(8) === 0)
      return {
        kind: 'lengths',
        input,
        dimensions,
        histograms: contributions.map((of) => ({ of, edges: ['1', '2', '16', '1000'], weight: 1 })),
      };
    const sums = [{ fn: 'people' } as const, ...contributions].map((of) => ({
      of,
      length: chance.pick(['1', '1.5', '4', '300', '0.25']),
      weight: 1 + chance.below(3),
      ...(chance.below(3) === 0 && { sharedFactor: 0 }),
    }));
    return { kind: 'sums', input, dimensions, sums, scaledDown: [{ sums: [...sums.keys()], weight: 1 }] };
  }
}

/** A plan that fits the schema, and that the checker may refuse. */
export const anyPlan = (chance: Chance, table: Table, constants = CONSTANTS): SqlPlan => {
  const generator = new Generator(chance, table, constants);
  const statements = chance.list(1, chance.pick([1, 1, 1, 3]), () => generator.statement());
  return { domain: table.name, relations: generator.relations, statements };
};

export const generatedPlan = (seed: number, table: Table, constants = CONSTANTS): SqlPlan => {
  for (const chance = new Chance(seed); ;) {
    const plan = anyPlan(chance, table, constants);
    try {
      checkPlan(plan, table);
      return plan;
    } catch (error) {
      if (!(error instanceof PlanError)) throw error;
    }
  }
};

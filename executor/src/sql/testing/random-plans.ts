/**
 * For tests: random hand-made plans over every operator and type, and records of extreme values.
 * The checker refuses some of the plans.
 */
import type {
  Aggregate,
  ColumnType,
  Constant,
  Contribution,
  Expression,
  Relation,
  SqlPlan,
  ValueType,
  WindowFunction,
} from '@scs/protocol/sql';
import { dateParts, periods } from '@scs/protocol/sql';
import { Chance } from '@scs/protocol/testing/sql/sql-generator.ts';
import { call, column, constant, integer, planOf, scan, sum, text } from '@scs/protocol/testing/sql/sql.ts';
import type { TestRecord } from './run-on-rows.ts';

const TABLE = 's.t';
export const TABLE_FILE = `table: ${TABLE}
columns: { t: text, l: [a, ab], d: date, s: timestamp, i: integer, x: { type: decimal, places: 1 }, b: boolean, k: key }`;

type Columns = Readonly<Record<string, ColumnType>>;
const TYPES: Columns = {
  t: 'text',
  l: 'text',
  d: 'date',
  s: 'timestamp',
  i: 'integer',
  x: 'decimal',
  b: 'boolean',
  k: 'key',
};
const NUMBERS = [0, 1, 1, 2, 10, -1, -37, 123_456_789_012, 2n ** 63n - 1n, -(2n ** 63n)];
const VALUES: Readonly<Record<string, readonly TestRecord[string][]>> = {
  t: ['', 'a', 'A', 'ab', 'ac', 'a ', 'a\0', 'a somewhat longer one', 'ßİ'.repeat(90), '\u{10FFFF}'.repeat(200)],
  l: ['a', 'ab'],
  d: ['0001-01-01', '1970-01-01', '1970-01-02', '2000-02-29', '2021-01-03', '9999-12-31'],
  s: NUMBERS,
  i: NUMBERS,
  x: NUMBERS,
  b: [0, 1],
  k: ['1', '2', '10', 'a key that is not short'],
};
const CELLS: Readonly<Record<ValueType, Constant[]>> = {
  text: ['a', 'ab', '', 'A'],
  date: ['1970-01-01', '0001-01-01', '9999-12-31'],
  timestamp: ['1970-01-01 00:00:00'],
  integer: ['0', '1', '2', '16777215', '1000000000000000000'],
  decimal: ['0', '1', '0.1', '1.000000001', '-1000000000000000000'],
  boolean: [true, false],
};

const some = <T>(length: number, make: () => T): T[] => Array.from({ length }, make);

export const extremeRecords = (seed: number, subject: string, count: number): TestRecord[] => {
  const chance = new Chance(seed);
  const cells = () => Object.entries(VALUES).map(([name, list]) => [`${TABLE}.${name}`, chance.pick([null, ...list])]);
  return some(count, () => ({ subject, ...Object.fromEntries(cells()) }));
};

interface Built {
  readonly index: number;
  readonly columns: Columns;
}

class RandomPlan extends Chance {
  readonly #relations: Relation[] = [];
  #names = 0;

  #name = (): string => `n${this.#names++}`;
  #type = (): ValueType =>
    this.pick<ValueType>(['text', 'text', 'integer', 'integer', 'decimal', 'date', 'timestamp', 'boolean']);
  #number = (): ValueType => this.pick<ValueType>(['integer', 'decimal']);
  #add = (relation: Relation, columns: Columns): Built => ({ index: this.#relations.push(relation) - 1, columns });
  #anyColumn = (columns: Columns): Expression => column(this.pick(Object.keys(columns)));

  #value(columns: Columns, type: ValueType, depth: number): Expression {
    const names = Object.keys(columns).filter((name) => columns[name] === type);
    if (depth === 0)
      return names.length > 0 && this.below(6) > 0
        ? column(this.pick([...names, names.at(-1)!]))
        : constant(type, this.pick([null, ...CELLS[type]]));
    const of = (wanted = type): Expression => this.#value(columns, wanted, this.below(depth));
    const other = this.#type();
    const keys = other === 'boolean' ? 'text' : other;
    const forms: Record<ValueType, (() => Expression)[]> = {
      text: [
        () => call(this.pick(['lower', 'upper', 'trim']), of()),
        () => call('substring', of(), integer(1), integer(this.pick([0, 1, 129]))),
        () => call('right', of(), integer(1)),
      ],
      integer: [
        () => call('length', of('text')),
        () => call(this.pick(['multiply', 'divide', 'modulo', 'add', 'subtract']), of(), of()),
        () => call(this.pick(['round', 'floor', 'ceil', 'trunc']), of('decimal')),
        () => call('timeOfDay', of('timestamp')),
        () => call(this.pick(['monthsBetween', 'yearsBetween']), of('date'), of('date')),
        () => ({ op: 'datePart', part: this.pick(dateParts), value: of('date') }),
      ],
      decimal: [
        () => call(this.pick(['exp', 'ln', 'sqrt']), of(this.#number())),
        () => call(this.pick(['log', 'power', 'multiply', 'divide', 'modulo']), of(), of()),
      ],
      date: [
        () => call('toDate', of('timestamp')),
        () => ({ op: 'dateTrunc', period: this.pick(periods), value: of() }),
      ],
      timestamp: [() => call('toTimestamp', of('date')), () => call('addMonths', of(), of('integer'))],
      boolean: [
        () => call(this.pick(['lt', 'ge', 'same', 'ne']), of(other), of(other)),
        () => call('like', of('text'), text(this.pick(['a%', '%_']))),
        () => call('isNull', of(other)),
      ],
    };
    const to = CELLS[keys].map(() => this.pick([null, ...CELLS[type]]));
    return this.pick<() => Expression>([
      ...forms[type],
      ...forms[type],
      () => ({ op: 'lookup', value: of(keys), from: CELLS[keys], to, type, ...(keys !== 'text' && { keys }) }),
      () => call(this.pick(['least', 'greatest', 'coalesce']), of(), of()),
      () => call('case', of('boolean'), of(), of()),
    ])();
  }

  #call<Fn extends Aggregate['fn'] | WindowFunction['fn']>(columns: Columns, fn: Fn) {
    const name = this.#name();
    if (['rowNumber', 'rank', 'denseRank'].includes(fn)) return { made: { name, fn }, type: 'integer' as const };
    const type = fn === 'sum' ? this.#number() : this.#type();
    const isFiltered = fn !== 'first' && fn !== 'last' && this.below(2) === 0;
    const value = fn === 'countDistinct' ? this.#anyColumn(columns) : this.#value(columns, type, this.below(2));
    const made = { name, fn, value, ...(isFiltered && { filter: this.#value(columns, 'boolean', 1) }) };
    return { made, type: fn.startsWith('count') ? 'integer' : type };
  }

  #grouped({ index: input, columns }: Built): Built & { readonly keys: string[] } {
    const keys = [...new Set(some(this.below(3), () => this.pick(Object.keys(columns))))];
    const { made, type } = this.#call(columns, this.pick(['min', 'max', 'sum', 'count', 'countDistinct'] as const));
    const kept = Object.fromEntries(keys.map((key) => [key, columns[key]!]));
    return { keys, ...this.#add({ op: 'aggregate', input, keys, aggregates: [made] }, { ...kept, [made.name]: type }) };
  }

  #windowed({ index: input, columns }: Built): Built {
    const fn = this.pick(['min', 'max', 'sum', 'count', 'first', 'last', 'rowNumber', 'rank', 'denseRank'] as const);
    const { made, type } = this.#call(columns, fn);
    const peers = fn !== 'first' && fn !== 'last' && this.below(3) === 0;
    const frame = peers
      ? { start: this.pick([null, 0]), end: this.pick([null, 0]), peers }
      : { start: this.pick([null, -3, -1, 1]), end: this.pick([null, -1, 1, 3]), peers };
    const keys = (): Expression[] => some(this.below(2), () => this.#anyColumn(columns));
    const order = keys().map((value) => ({ value, descending: this.below(2) === 0, nullsFirst: this.below(2) === 0 }));
    const functions = [{ ...made, frame }];
    return this.#add({ op: 'window', input, partition: keys(), order, functions }, { ...columns, [made.name]: type });
  }

  #joined(left: Built, op: 'join' | 'product'): Built {
    const ofType = ({ columns }: Built, type: ColumnType): string =>
      Object.keys(columns).find((one) => columns[one] === type) ?? 'none';
    const flag = this.#name();
    const other = this.#relation(this.below(2));
    if (op === 'join') {
      const { index, keys, columns } = this.#grouped(other);
      const orNull = this.below(2) === 0 && { orNull: true as const };
      const on = keys.map((right) => ({ left: ofType(left, columns[right]!), right, ...orNull }));
      return this.#add(
        { op, left: left.index, right: index, on, matched: flag },
        { ...left.columns, ...columns, [flag]: 'boolean' },
      );
    }
    const isPaired = this.below(2) === 0;
    const on = some(this.below(2), () => ({ left: ofType(left, 'key'), right: ofType(other, 'key') }));
    return this.#add(
      {
        op,
        left: left.index,
        right: other.index,
        on,
        limit: this.pick([1, 3, 3, 32]),
        ...(isPaired && { paired: flag }),
      },
      { ...left.columns, ...other.columns, ...(isPaired && { [flag]: 'boolean' }) },
    );
  }

  #relation(depth: number): Built {
    const name = this.#name();
    if (depth === 0) {
      const names = [...new Set(['t', 'k', ...some(3, () => this.pick(Object.keys(TYPES)))])];
      const input = this.#add(scan(...names), {}).index;
      const columns = names.map((one) => ({ name: one + name, value: column(one) }));
      return this.#add(
        { op: 'project', input, columns },
        Object.fromEntries(names.map((one) => [one + name, TYPES[one]!])),
      );
    }
    const built = this.#relation(depth - 1);
    const { index: input, columns } = built;
    const op = this.pick(['filter', 'project', 'aggregate', 'window', 'window', 'product', 'product', 'join'] as const);
    if (op === 'filter') return this.#add({ op, input, where: this.#value(columns, 'boolean', 1) }, columns);
    if (op === 'aggregate') return this.#grouped(built);
    if (op === 'window') return this.#windowed(built);
    if (op !== 'project') return this.#joined(built, op);
    const type = this.#type();
    const kept = Object.keys(columns).map((one) => ({ name: one, value: column(one) }));
    return this.#add(
      { op, input, columns: [...kept, { name, value: this.#value(columns, type, 1) }] },
      { ...columns, [name]: type },
    );
  }

  plan(): SqlPlan {
    const { columns } = this.#relation(this.below(4));
    const last = Object.keys(columns).at(-1)!;
    const dimensions = some(this.below(3), () => {
      const type = columns[last] !== 'key' && this.below(2) === 0 ? columns[last]! : this.#type();
      return { value: this.#value(columns, type, this.below(2)), cells: [null, ...CELLS[type]] };
    });
    const further: Contribution[] = [
      { fn: 'histogram', value: this.#value(columns, this.#number(), 1), edges: ['-1', '0.5', '2'] },
      { fn: 'countDistinct', value: this.#anyColumn(columns) },
    ];
    if (dimensions.length === 0) further.push({ fn: 'sketch', value: this.#value(columns, 'text', 1), buckets: 2 });
    const sums: Contribution[] = [
      { fn: 'count' },
      { fn: 'sum', value: this.#value(columns, this.#number(), this.below(3)) },
      this.pick(further),
    ];
    const bounded = sums.map((of) => sum(of, this.pick(['1', '7.5', '100000'])));
    return { ...planOf(this.#relations, dimensions, bounded), domain: TABLE };
  }
}

export const randomPlan = (seed: number): SqlPlan => new RandomPlan(seed).plan();

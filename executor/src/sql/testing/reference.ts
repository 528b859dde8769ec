/**
 * For tests: what a plan means, computed row by row in the plainest way. Filters drop rows here.
 */
import { hashGroup, scaledNumber } from '@scs/protocol/catalogue';
import {
  caseParts,
  commonType,
  compareTexts,
  constantNumber,
  DAY_MICROS,
  DECIMAL_ONE,
  MAX_DAY,
  MAX_MAGNITUDE,
  MAX_TEXT_CHARACTERS,
  MAX_TIMESTAMP,
  MIN_DAY,
  MIN_TIMESTAMP,
  monthsBetween,
  parseDecimal,
  resultType,
  TABLE_COLUMN,
  type Aggregate,
  type ColumnSource,
  type ColumnType,
  type Constant,
  type Contribution,
  type Expression,
  type FunctionName,
  type Relation,
  type ResolvedSql,
  type Statement,
} from '@scs/protocol/sql';
import type { TestRecord } from './run-on-rows.ts';

/** Booleans, numbers and dates are whole numbers, as `constantNumber` gives them. */
interface Cell {
  readonly type: ColumnType;
  readonly value: bigint | string | null;
}
type Row = Readonly<Record<string, Cell>>;

const constant = (type: ColumnType, value: Constant): Cell => ({
  type,
  value:
    value === null || type === 'text' || type === 'key' ? (value?.toString() ?? null) : constantNumber(type, value)!,
});
const truth = (value: boolean | null): Cell => constant('boolean', value);
const within = (value: bigint, low: bigint, high: bigint): bigint =>
  [low, value, high].toSorted((a, b) => Number(a - b))[1]!;
const saturated = (type: ColumnType, value: bigint): Cell => {
  if (type === 'timestamp') return { type, value: within(value, MIN_TIMESTAMP, MAX_TIMESTAMP) };
  const most = MAX_MAGNITUDE * (type === 'decimal' ? DECIMAL_ONE : 1n);
  return {
    type,
    value: type === 'date' ? within(value, BigInt(MIN_DAY), BigInt(MAX_DAY)) : within(value, -most, most),
  };
};
const converted = (cell: Cell, type: ColumnType | undefined): Cell => {
  if (type !== 'decimal' || cell.type === 'decimal') return cell;
  return cell.value === null ? { type, value: null } : saturated(type, BigInt(cell.value) * DECIMAL_ONE);
};
const unified = (cells: readonly Cell[]): Cell[] =>
  cells.map((cell) => converted(cell, commonType(cells.map(({ type }) => type))));
const order = ({ value: a }: Cell, { value: b }: Cell): number =>
  typeof a === 'string' ? compareTexts(a, String(b)) : Number(a! - BigInt(b!));
const abs = (value: bigint): bigint => (value < 0n ? -value : value);
const rounded = (a: bigint, b: bigint): bigint =>
  ((2n * abs(a) + abs(b)) / (2n * abs(b))) * (a < 0n === b < 0n ? 1n : -1n);
const floored = (a: bigint): bigint => (a - (((a % DECIMAL_ONE) + DECIMAL_ONE) % DECIMAL_ONE)) / DECIMAL_ONE;

const DAY_MS = 86_400_000;
const dateOf = (day: bigint): Date => new Date(Number(day) * DAY_MS);
const dayOf = (year: number, month: number, day = 1): bigint =>
  BigInt(new Date(0).setUTCFullYear(year, month, day) / DAY_MS);
const calendar = (day: bigint) => {
  const date = dateOf(day);
  const year = date.getUTCFullYear();
  const month = date.getUTCMonth();
  const isodow = date.getUTCDay() || 7;
  const thursday = day + BigInt(4 - isodow);
  const isoyear = dateOf(thursday).getUTCFullYear();
  const week = (thursday - dayOf(isoyear, 0)) / 7n + 1n;
  const doy = day - dayOf(year, 0) + 1n;
  return {
    parts: {
      year,
      isoyear,
      quarter: Math.floor(month / 3) + 1,
      month: month + 1,
      week,
      day: date.getUTCDate(),
      dow: isodow % 7,
      isodow,
      doy,
    },
    starts: {
      week: thursday - 3n,
      month: dayOf(year, month),
      quarter: dayOf(year, month - (month % 3)),
      year: dayOf(year, 0),
    },
  };
};
const monthsLater = (day: bigint, months: bigint): bigint => {
  const { parts } = calendar(day);
  const month = Number(within(BigInt(parts.year * 12 + parts.month - 1) + months, 12n, 119_999n));
  return within(dayOf(0, month, parts.day), dayOf(0, month), dayOf(0, month + 1, 0));
};

/** The functions that give NULL for any NULL. */
const strictCall = (op: FunctionName, type: ColumnType, args: readonly Cell[]): Cell => {
  const [x, y = x] = op === 'multiply' ? args : unified(args);
  const comparisons: Partial<Record<FunctionName, number[]>> = {
    eq: [0],
    ne: [-1, 1],
    lt: [-1],
    le: [-1, 0],
    gt: [1],
    ge: [0, 1],
  };
  if (comparisons[op]) return truth(comparisons[op].includes(Math.sign(order(x!, y!))));
  const a = BigInt(x!.value!);
  const b = BigInt(y!.value!);
  if (op === 'toDecimal') return converted(x!, type);
  if ((op === 'divide' || op === 'modulo') && b === 0n) return { type, value: null };
  if (['round', 'floor', 'ceil', 'trunc'].includes(op) && x!.type === 'integer') return x!;
  const results: Partial<Record<FunctionName, () => bigint>> = {
    not: () => 1n - a,
    add: () => a + b,
    subtract: () => a - b,
    multiply: () => (args.every((arg) => arg.type === 'decimal') ? rounded(a * b, DECIMAL_ONE) : a * b),
    divide: () => (type === 'decimal' ? rounded(a * DECIMAL_ONE, b) : a / b),
    modulo: () => a % b,
    negate: () => -a,
    abs: () => abs(a),
    round: () => rounded(a, DECIMAL_ONE),
    floor: () => floored(a),
    ceil: () => -floored(-a),
    trunc: () => a / DECIMAL_ONE,
    toTimestamp: () => a * DAY_MICROS,
    toDate: () => (a - MIN_TIMESTAMP) / DAY_MICROS + BigInt(MIN_DAY),
    timeOfDay: () => (a - MIN_TIMESTAMP) % DAY_MICROS,
    addMonths: () =>
      type === 'date' ? monthsLater(a, b) : monthsLater(results.toDate!(), b) * DAY_MICROS + results.timeOfDay!(),
    monthsBetween: () => BigInt(monthsBetween(Number(a), Number(b))),
    yearsBetween: () => BigInt(monthsBetween(Number(a), Number(b))) / 12n,
  };
  return saturated(type, results[op]!());
};

const call = (op: FunctionName, args: readonly Cell[]): Cell => {
  const type = resultType(
    op,
    args.map((arg) => arg.type),
  )!;
  const values = args.map(({ value }) => value);
  const present = unified(args).filter(({ value }) => value !== null);
  const none = { type, value: null };
  if (op === 'and' || op === 'or') {
    if (values.includes(BigInt(op === 'or'))) return truth(op === 'or');
    return truth(values.includes(null) ? null : op === 'and');
  }
  if (op === 'isNull') return truth(values[0] === null);
  if (op === 'same')
    return truth(present.length === 0 || (present.length === 2 && order(present[0]!, present[1]!) === 0));
  if (op === 'coalesce') return present[0] ?? none;
  if (op === 'least' || op === 'greatest') return present.toSorted(order).at(op === 'least' ? 0 : -1) ?? none;
  if (op !== 'case') return values.includes(null) ? none : strictCall(op, type, args);
  const { conditions, results } = caseParts(args);
  return converted(results.at(conditions.findIndex(({ value }) => value === 1n))!, type);
};

const evaluate = (expression: Expression, row: Row): Cell => {
  if (expression.op === 'column') return row[expression.name]!;
  if (expression.op === 'constant') return constant(expression.type, expression.value);
  if ('args' in expression)
    return call(
      expression.op,
      expression.args.map((arg) => evaluate(arg, row)),
    );
  const { type, value } = evaluate(expression.value, row);
  if (expression.op === 'in')
    return truth(value === null ? null : expression.list.some((item) => constant(type, item).value === value));
  if (expression.op === 'lookup')
    return constant(
      expression.type,
      expression.to[expression.from.findIndex((key) => constant(type, key).value === value)] ?? null,
    );
  const known = value === null ? undefined : calendar(BigInt(value));
  if (expression.op === 'dateTrunc') return { type: 'date', value: known?.starts[expression.period] ?? null };
  return { type: 'integer', value: known ? BigInt(known.parts[expression.part]) : null };
};

type NumberRule = Extract<ColumnSource['derivation'], { kind: 'number' | 'listedNumbers' }>;
const numberCell = (rule: NumberRule, stored: bigint | null): Cell => {
  const type = rule.places ? 'decimal' : 'integer';
  const scaled = (text: string): bigint => scaledNumber(text, rule.places);
  if (stored === null || ('values' in rule && !rule.values.map(scaled).includes(stored))) return { type, value: null };
  const held = 'range' in rule ? within(stored, scaled(rule.range.low), scaled(rule.range.high)) : stored;
  return { type, value: rule.places ? (held * DECIMAL_ONE) / scaled('1') : held };
};

const sourceCell = ({ derivation, hashKey = '' }: ColumnSource, record: TestRecord): Cell => {
  const raw = record[derivation.from]?.toString() ?? null;
  switch (derivation.kind) {
    case 'number':
    case 'listedNumbers':
      return numberCell(derivation, raw === null ? null : BigInt(raw));
    case 'nullableBoolean':
      return truth(raw === null ? null : BigInt(raw) > 0n);
    case 'timestamp':
      return raw === null ? constant('timestamp', null) : saturated('timestamp', BigInt(raw));
    case 'text':
      return constant('text', raw && Array.from(raw).slice(0, MAX_TEXT_CHARACTERS).join(''));
    case 'key':
      return constant('key', raw);
    case 'aggregate':
      return derivation.unit === 'day'
        ? constant('date', raw)
        : { type: 'integer', value: raw === null ? null : BigInt(raw) };
    case 'boolean':
      return truth(raw !== null && derivation.values.includes(raw));
    case 'values':
      return constant('text', derivation.values.find((value) => value === raw) ?? derivation.otherwise ?? null);
    case 'bucket':
      return constant(
        'text',
        derivation.buckets.find(({ values }) => raw !== null && values.includes(raw))?.name ??
          derivation.otherwise ??
          null,
      );
    case 'hash':
      return constant('text', raw === null ? null : String(hashGroup(hashKey, raw, derivation.groups)));
    case 'threshold':
      return constant(
        'text',
        raw === null
          ? null
          : (derivation.bands.findLast(({ atLeast }) => BigInt(raw) >= atLeast)?.name ?? derivation.below),
      );
  }
};

/** One subject's rows, and a row that has each column's type and is NULL throughout. */
interface Rows {
  readonly rows: readonly Row[];
  readonly blank: Row;
}
const blankOf = (row: Row): Row =>
  Object.fromEntries(Object.entries(row).map(([name, { type }]) => [name, { type, value: null }]));
const valuesOf = (
  { value, filter }: { readonly value?: Expression; readonly filter?: Expression },
  rows: readonly Row[],
): Cell[] =>
  rows
    .filter((row) => !filter || evaluate(filter, row).value === 1n)
    .map((row) => (value ? evaluate(value, row) : truth(true)))
    .filter((cell) => cell.value !== null);
const total = (cells: readonly Cell[]): bigint => cells.reduce((sum, { value }) => sum + BigInt(value!), 0n);
const distinct = (cells: readonly Cell[]): number => new Set(cells.map(({ value }) => value)).size;

const aggregated = (aggregate: Aggregate, { rows, blank }: Rows): Cell => {
  const cells = valuesOf(aggregate, rows);
  if (aggregate.fn === 'count' || aggregate.fn === 'countDistinct')
    return { type: 'integer', value: BigInt(aggregate.fn === 'count' ? cells.length : distinct(cells)) };
  const { type } = evaluate(aggregate.value!, blank);
  if (cells.length === 0) return { type, value: null };
  return aggregate.fn === 'sum'
    ? saturated(type, total(cells))
    : cells.toSorted(order).at(aggregate.fn === 'min' ? 0 : -1)!;
};

type Sides = Extract<Relation, { op: 'join' | 'product' }>;

const partnersOf = (row: Row, { on }: Sides, right: Rows): Row[] =>
  right.rows.filter((other) =>
    on.every((pair) =>
      row[pair.left]!.type === 'key'
        ? row[pair.left]!.value !== null && row[pair.left]!.value === other[pair.right]!.value
        : call('orNull' in pair ? 'same' : 'eq', [row[pair.left]!, other[pair.right]!]).value === 1n,
    ),
  );

/** Throws if the limit would leave out rows. */
const productOf = (product: Extract<Relation, { op: 'product' }>, left: Rows, right: Rows): Rows => {
  const { limit = Infinity, paired } = product;
  const beside = (row: Row, other: Row): Row => ({
    ...row,
    ...other,
    ...(paired !== undefined && { [paired]: truth(other !== right.blank) }),
  });
  const rows = left.rows.flatMap((row) => {
    const partners = partnersOf(row, product, right);
    if (partners.length > limit) throw new RangeError('the reference does not choose among rows');
    return [...partners, ...(paired === undefined ? [] : [right.blank])].map((other) => beside(row, other));
  });
  return { rows, blank: blankOf(beside(left.blank, right.blank)) };
};

const relationOf = (
  relation: Relation,
  earlier: readonly Rows[],
  plan: ResolvedSql,
  records: readonly TestRecord[],
): Rows => {
  if (relation.op === 'anybody') return { rows: [{}], blank: {} };
  if (relation.op === 'product') return productOf(relation, earlier[relation.left]!, earlier[relation.right]!);
  if (relation.op === 'scan') {
    const sources = plan.sources.filter(({ table }) => table === relation.table);
    const own = records.filter((record) => (record[TABLE_COLUMN] ?? plan.domain) === (relation.table ?? plan.domain));
    const rowOf = (record: TestRecord): Row =>
      Object.fromEntries(sources.map((source) => [source.name, sourceCell(source, record)]));
    const only = (row: Row): Row => Object.fromEntries(relation.columns.map((name) => [name, row[name]!]));
    return { rows: own.map(rowOf).map(only), blank: blankOf(only(rowOf({}))) };
  }
  if (relation.op === 'join') {
    const left = earlier[relation.left]!;
    const right = earlier[relation.right]!;
    const joined = (row: Row): Row[] => {
      const partners = partnersOf(row, relation, right);
      return (partners.length > 0 ? partners : [right.blank]).map((other) => ({
        ...row,
        ...other,
        [relation.matched]: truth(partners.length > 0),
      }));
    };
    return { rows: left.rows.flatMap(joined), blank: blankOf(joined(left.blank)[0]!) };
  }
  const { rows, blank } = earlier[relation.input]!;
  if (relation.op === 'window') throw new Error('test/sql holds windows against PostgreSQL');
  if (relation.op === 'filter')
    return { rows: rows.filter((row) => evaluate(relation.where, row).value === 1n), blank };
  if (relation.op === 'project') {
    const projected = (row: Row): Row =>
      Object.fromEntries(relation.columns.map(({ name, value }) => [name, evaluate(value, row)]));
    return { rows: rows.map(projected), blank: blankOf(projected(blank)) };
  }
  const rowOf = (group: readonly Row[]): Row =>
    Object.fromEntries([
      ...relation.keys.map((name) => [name, group[0]![name]!]),
      ...relation.aggregates.map((aggregate) => [aggregate.name, aggregated(aggregate, { rows: group, blank })]),
    ]);
  const groups = Map.groupBy(rows, (row) =>
    relation.keys.map((name) => `${typeof row[name]!.value} ${row[name]!.value}`).join('|'),
  );
  return { rows: [...groups.values()].map(rowOf), blank: blankOf(rowOf([blank])) };
};

const asNumber = (type: ColumnType | undefined, value: bigint): number =>
  Number(value) / (type === 'decimal' ? Number(DECIMAL_ONE) : 1);
const entriesOf = (of: Contribution, rows: readonly Row[]): number[] => {
  const cells = valuesOf(of, rows);
  if (of.fn === 'sum') return [asNumber(cells[0]?.type, total(cells))];
  if (of.fn === 'sketch' || of.fn === 'spelling') throw new Error('a search for keys has a reference of its own');
  if (of.fn !== 'histogram')
    return [{ people: Math.min(1, cells.length), count: cells.length, countDistinct: distinct(cells) }[of.fn]];
  const bins = cells.map(
    (cell) => of.edges.filter((edge) => BigInt(converted(cell, 'decimal').value!) >= parseDecimal(edge)!).length,
  );
  return Array.from({ length: of.edges.length + 1 }, (_, bin) => bins.filter((found) => found === bin).length);
};

const vectorsOf = (statement: Statement, rows: readonly Row[]): number[][] => {
  let cells: (readonly Row[])[] = [rows];
  for (const dimension of statement.dimensions)
    cells = cells.flatMap((within) => {
      const values = within.map((row) => evaluate(dimension.value, row));
      return dimension.cells.map((cell) =>
        within.filter((_, i) => values[i]!.value === constant(values[i]!.type, cell).value),
      );
    });
  return (statement.kind === 'sums' ? statement.sums : statement.histograms).map(({ of }) =>
    cells.flatMap((cell) => entriesOf(of, cell)),
  );
};

/** For each statement and each person, a vector for each contribution. */
export const referenceVectors = (plan: ResolvedSql, records: readonly TestRecord[]): number[][][][] => {
  const people = [...Map.groupBy(records, ({ subject }) => subject).values()].map((own) => {
    const relations: Rows[] = [];
    for (const relation of plan.relations) relations.push(relationOf(relation, relations, plan, own));
    return relations;
  });
  return plan.statements.map((statement) =>
    people.map((relations) => vectorsOf(statement, relations[statement.input]!.rows)),
  );
};

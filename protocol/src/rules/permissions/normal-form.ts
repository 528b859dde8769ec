/**
 * Reduces a plan to what it asks, so that an approval outlasts the planner's habits (ADR 0119).
 *
 * Each relation and each value gets a digest of its meaning. Generated names, projections, the
 * order of relations, and the order and nesting of conditions do not enter it. Neither do the
 * submitter's choices: bounds, weights, bins, and which of the cells are released. So the tasks
 * that find a sum's bound or its keys have parts of the task that answers.
 *
 * Two parts must be equal only if they release the same. So a field that is unknown here enters the
 * digest as it is.
 */
import { hex, utf8 } from '../../core/encoding/bytes.ts';
import { taggedHash } from '../../core/encoding/hash.ts';
import type { SignedPlan } from '../../sql/encoding.ts';
import { isJoin, type JoinerRelation, type JoinPlan } from '../../sql/join/plan.ts';
import { isKeyBits, searchesKeys } from '../../sql/key-search.ts';
import { tablesIn, type Scanning } from '../../sql/plan-tables.ts';
import type { Constant, Expression } from '../../sql/plan-expressions.ts';
import type { Contribution, Relation, Statement } from '../../sql/plan.ts';
import { givesRows, type RowsPlan } from '../../sql/rows-plan.ts';

/** Says whether these constants, which are compared with a table's column, are left open. */
export type IsParameter = (column: string, constants: readonly Constant[]) => boolean;

interface Value {
  readonly id: string;
  /** The table's column whose values it has. */
  readonly column?: string | undefined;
  /** The conditions that it is the conjunction of. */
  readonly all?: readonly string[] | undefined;
}
interface Rows {
  readonly source: string;
  readonly conditions: readonly string[];
  readonly columns: ReadonlyMap<string, Value>;
}

const sortedKeys = (_key: string, value: unknown): unknown =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
    ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
    : value;
export const digestOf = (...content: unknown[]): string =>
  hex(taggedHash('SCS::statement', utf8(JSON.stringify(content, sortedKeys))));

const idOf = ({ source, conditions }: Rows): string => digestOf(source, conditions.toSorted());
const rowsOf = (source: string, columns: Iterable<readonly [string, Value]>): Rows => ({
  source,
  conditions: [],
  columns: new Map(columns),
});
const columnOf = ({ columns }: Rows, name: string): Value => columns.get(name) ?? { id: digestOf('missing', name) };
const conjuncts = ({ id, all }: Value): readonly string[] => all ?? [id];
/** The same column of another relation is another value. */
const movedTo = (source: string, { id, column }: Value): Value => ({ id: digestOf(source, id), column });
const allMovedTo = (source: string, { columns }: Rows) =>
  [...columns].map(([name, value]) => [name, movedTo(source, value)] as const);
const flag = (source: string, meaning: string, name: string | undefined) =>
  name === undefined ? [] : [[name, { id: digestOf(source, meaning) }] as const];

const MIRRORED: Readonly<Record<string, string>> = { gt: 'lt', ge: 'le' };
const COMPARISONS: ReadonlySet<string> = new Set(['eq', 'ne', 'lt', 'le', 'gt', 'ge']);
const UNORDERED: ReadonlySet<string> = new Set(['or', 'eq', 'ne', 'same', 'add', 'multiply']);
const PARAMETER = 'parameter';
const OTHER_KEYS = '(other)';

const isEverybody = (of: Contribution): boolean => of.fn === 'people' && !of.filter;
/**
 * The sums of one statement can share a factor, and a count of the people who are scaled down. Both
 * show who adds to two of them, so two sums may stand together only if they were approved together.
 */
const pairsOf = (sums: readonly string[]): string[] =>
  sums.flatMap((one, i) =>
    sums.slice(0, i).map((other) => (one === other ? one : digestOf('together', [one, other].toSorted()))),
  );

class NormalForm {
  readonly parts: string[] = [];
  readonly #isParameter: IsParameter;

  constructor(isParameter: IsParameter) {
    this.#isParameter = isParameter;
  }

  #isOpen({ column }: Value, constants: readonly Constant[]): boolean {
    return column !== undefined && this.#isParameter(column, constants);
  }

  #value(expression: Expression, rows: Rows): Value {
    if (expression.op === 'column') return columnOf(rows, expression.name);
    if (expression.op === 'constant') return { id: digestOf(expression) };
    if (!('args' in expression)) {
      const value = this.#value(expression.value, rows);
      if (expression.op !== 'in') return { id: digestOf({ ...expression, value: value.id }) };
      const list = this.#isOpen(value, expression.list) ? PARAMETER : expression.list.toSorted(byText);
      return { id: digestOf({ ...expression, value: value.id, list }) };
    }
    const { op, args } = expression;
    const values = args.map((argument) => this.#value(argument, rows));
    if (op === 'and') {
      const all = values.flatMap(conjuncts).toSorted();
      return { id: digestOf(op, all), all };
    }
    const ids = values.map(({ id }, i) => {
      const argument = args[i];
      const other = values[1 - i];
      const isOpen =
        COMPARISONS.has(op) && argument?.op === 'constant' && other && this.#isOpen(other, [argument.value]);
      return isOpen ? PARAMETER : id;
    });
    const mirrored = MIRRORED[op];
    if (mirrored) return { id: digestOf({ ...expression, op: mirrored, args: ids.toReversed() }) };
    return { id: digestOf({ ...expression, args: UNORDERED.has(op) ? ids.toSorted() : ids }) };
  }

  /** Describes an aggregate, a window's function or a contribution, without its name. */
  #call(call: { readonly value?: Expression; readonly filter?: Expression }, rows: Rows): object {
    const { value, filter } = call;
    return {
      ...call,
      name: undefined,
      value: value && this.#value(value, rows).id,
      filter: filter && this.#value(filter, rows).id,
    };
  }

  #grouped({ keys, aggregates, ...rest }: Extract<Relation, { op: 'aggregate' }>, rows: Rows): Rows {
    const source = digestOf({ ...rest, input: idOf(rows), keys: keys.map((key) => columnOf(rows, key).id) });
    const computed = aggregates.map((aggregate) => {
      const { name, fn, value } = aggregate;
      const column = value && (fn === 'min' || fn === 'max') ? this.#value(value, rows).column : undefined;
      return [name, { id: digestOf(source, this.#call(aggregate, rows)), column }] as const;
    });
    return rowsOf(source, [...keys.map((key) => [key, movedTo(source, columnOf(rows, key))] as const), ...computed]);
  }

  #windowed({ partition, order, functions, ...rest }: Extract<Relation, { op: 'window' }>, rows: Rows): Rows {
    const window = digestOf({
      ...rest,
      input: idOf(rows),
      partition: partition.map((value) => this.#value(value, rows).id).toSorted(),
      order: order.map((key) => this.#call(key, rows)),
    });
    const computed = functions.map((call) => [call.name, { id: digestOf(window, this.#call(call, rows)) }] as const);
    return { ...rows, columns: new Map([...rows.columns, ...computed]) };
  }

  #joined(relation: Extract<Relation, { op: 'join' | 'product' }>, left: Rows, right: Rows): Rows {
    const on = relation.on.map((pair) =>
      digestOf({ ...pair, left: columnOf(left, pair.left).id, right: columnOf(right, pair.right).id }),
    );
    const marker = relation.op === 'join' ? relation.matched : relation.paired;
    const sides = { left: idOf(left), right: idOf(right), on: on.toSorted() };
    const source = digestOf({ ...relation, ...sides, matched: undefined, paired: marker !== undefined });
    // Every column of the right side has a say in which of its rows are within the limit.
    if (relation.op === 'product' && relation.limit !== undefined)
      for (const { id } of right.columns.values()) this.parts.push(digestOf('orders', source, id));
    return rowsOf(source, [...left.columns, ...allMovedTo(source, right), ...flag(source, 'matched', marker)]);
  }

  #paired({ on, order, matched, ...rest }: Extract<JoinerRelation, { op: 'pair' }>, left: Rows, right: Rows): Rows {
    const sides = digestOf({ ...rest, left: idOf(left), right: idOf(right) });
    const both = rowsOf(sides, [...left.columns, ...allMovedTo(sides, right)]);
    const keys = order.map((key) => ({ ...key, column: columnOf(right, key.column).id }));
    const source = digestOf(sides, this.#value(on, both).id, keys);
    return rowsOf(source, [...left.columns, ...allMovedTo(source, right), ...flag(source, 'matched', matched)]);
  }

  #operator(relation: Exclude<Relation | JoinerRelation, Leaf>, at: (index: number) => Rows): Rows {
    if (relation.op === 'pair') return this.#paired(relation, at(relation.left), at(relation.right));
    if ('left' in relation) return this.#joined(relation, at(relation.left), at(relation.right));
    const rows = at(relation.input);
    switch (relation.op) {
      case 'filter':
        return { ...rows, conditions: [...rows.conditions, ...conjuncts(this.#value(relation.where, rows))] };
      case 'project':
        return {
          ...rows,
          columns: new Map(relation.columns.map(({ name, value }) => [name, this.#value(value, rows)])),
        };
      case 'aggregate':
        return this.#grouped(relation, rows);
      case 'window':
        return this.#windowed(relation, rows);
    }
  }

  /** Returns each relation by its index. */
  #relations<R extends Relation | JoinerRelation>(relations: readonly R[], leaf: (relation: R & Leaf) => Rows) {
    const known: Rows[] = [];
    const at = (index: number): Rows => known[index] ?? rowsOf('missing', []);
    for (const relation of relations)
      known.push(isLeaf(relation) ? leaf(relation) : this.#operator(relation as Exclude<R, Leaf>, at));
    return at;
  }

  /** A column that is only scanned still breaks a window's ties, so each is a part. */
  inVault(plan: Scanning): (index: number) => Rows {
    const tables = tablesIn(plan);
    this.parts.push(...tables.map((table) => digestOf('table', table)));
    return this.#relations(plan.relations, (relation) => {
      if (relation.op !== 'scan') return rowsOf(digestOf(relation), []);
      const source = digestOf({ ...relation, table: relation.table ?? plan.domain, columns: undefined });
      const columns = relation.columns.map((column) => [column, { id: digestOf(source, column), column }] as const);
      this.parts.push(...columns.map(([, { id }]) => id));
      return rowsOf(source, columns);
    });
  }

  inJoiner({ identifier, sides, relations }: JoinPlan): (index: number) => Rows {
    const carries = sides.map((side) => {
      const at = this.inVault(side);
      return side.carries.map(({ input, ...rest }) => {
        const source = digestOf('carried', identifier, idOf(at(input)), rest);
        return rowsOf(source, allMovedTo(source, at(input)));
      });
    });
    return this.#relations(relations, (relation) => {
      // Any carried group makes somebody, even one that nothing else reads.
      if (relation.op !== 'carried') return rowsOf(digestOf(relation, carries.flat().map(idOf).toSorted()), []);
      const { source, columns } = carries[relation.side]?.[relation.carry] ?? rowsOf('missing', []);
      const further = [...flag(source, 'vault', relation.vault), ...flag(source, 'clipped', relation.clipped)];
      return rowsOf(source, [...columns, ...further]);
    });
  }

  /** Keys that a search found are cells like any other, so only their text counts (ADR 0115). */
  #searchedText(dimension: Expression, rows: Rows): string | undefined {
    const [isNull, none, named, ...more] = dimension.op === 'case' ? dimension.args : [];
    const [lookup, other, ...further] = named?.op === 'coalesce' ? named.args : [];
    if (lookup?.op !== 'lookup' || other?.op !== 'constant' || more.length + further.length > 0) return undefined;
    const isAsFound =
      digestOf(isNull, none, lookup.from) ===
      digestOf({ op: 'isNull', args: [lookup.value] }, { op: 'constant', type: 'text', value: null }, lookup.to);
    return isAsFound && other.value === OTHER_KEYS ? this.#value(lookup.value, rows).id : undefined;
  }

  #dimension(value: Expression, rows: Rows): string {
    const text = this.#searchedText(value, rows);
    return text === undefined ? this.#value(value, rows).id : digestOf('found', text);
  }

  /** Takes away the weights of cells, which `client/src/sql/cell-weights.ts` describes. */
  #unweighted(of: Contribution, dimensions: readonly string[], rows: Rows): Contribution {
    if (of.fn !== 'sum') return of;
    const { value, ...rest } = of;
    const [amount, weight] = value.op === 'multiply' ? value.args : [undefined, value];
    const lookup = weight?.op === 'coalesce' && weight.args.length === 1 ? weight.args[0] : undefined;
    if (lookup?.op !== 'lookup' || !dimensions.includes(this.#dimension(lookup.value, rows))) return of;
    return amount ? { ...rest, value: amount } : { ...rest, fn: 'count' };
  }

  /** Rows and their use are one part, so that two approvals don't add up to a third. */
  handOver({ input, columns }: RowsPlan['rows'], use: unknown, at: (index: number) => Rows): void {
    const values = columns.map((column) => this.#value(column, at(input)).id);
    this.parts.push(digestOf('rows', idOf(at(input)), values, use));
  }

  release(statement: Statement, at: (index: number) => Rows): void {
    const rows = at(statement.input);
    const dimensions = statement.dimensions.map(({ value }) => this.#dimension(value, rows)).toSorted();
    for (const text of statement.dimensions.flatMap(({ value }) => this.#searchedText(value, rows) ?? []))
      this.parts.push(digestOf('keys', idOf(rows), text));
    const isSearch = searchesKeys(statement) && dimensions.length === 0;
    const partOf = (of: Contribution): string => {
      if (isSearch && isKeyBits(of) && !of.filter) return digestOf('keys', idOf(rows), this.#value(of.value, rows).id);
      const call = this.#call(this.#unweighted(of, dimensions, rows), rows);
      return digestOf('sum', idOf(rows), dimensions, { ...call, edges: undefined });
    };
    if (statement.kind === 'lengths') {
      this.parts.push(...statement.histograms.map(({ of }) => partOf(of)));
      return;
    }
    const contributions = statement.sums.map(({ of }) => of);
    // A search counts its people only for suppression.
    if (!isSearch) this.parts.push(...contributions.filter(isEverybody).map(partOf));
    const sums = contributions.filter((of) => !isEverybody(of)).map(partOf);
    this.parts.push(...sums, ...pairsOf(sums));
    if (statement.clipped) this.parts.push(digestOf('clipped', idOf(at(statement.clipped.input))));
  }
}

type Leaf = { readonly op: 'scan' | 'anybody' | 'carried' };
const isLeaf = <R extends { readonly op: string }>(relation: R): relation is R & Leaf =>
  relation.op === 'scan' || relation.op === 'anybody' || relation.op === 'carried';
const byText = (a: Constant, b: Constant): number => (String(a) < String(b) ? -1 : 1);

/**
 * Returns what the plan reads and releases. Number and order of the parts follow from it alone.
 * `use` is the section of the spec that takes a plan's rows.
 */
export const partsOfPlan = (plan: SignedPlan, isParameter: IsParameter, use?: unknown): readonly string[] => {
  const form = new NormalForm(isParameter);
  const at = isJoin(plan) ? form.inJoiner(plan) : form.inVault(plan);
  if (givesRows(plan)) form.handOver(plan.rows, use, at);
  else for (const statement of plan.statements) form.release(statement, at);
  return form.parts;
};

/**
 * Reduces a plan to what it asks, so that an approval outlasts the planner's habits (ADR 0119).
 *
 * Each relation and each value gets a digest of its meaning. Generated names, projections, the
 * order of relations, and the order and nesting of conditions do not enter it. Neither do cells,
 * bounds and a parameter's constants, which `template.ts` compares.
 *
 * Two terms must be equal only if they mean the same. So a field that is unknown here enters the
 * digest as it is. Clients of every release look for these digests in a Vault's note on its rule.
 */
import type { SignedPlan } from '../../sql/encoding.ts';
import { isJoin, type JoinerRelation, type JoinPlan } from '../../sql/join/plan.ts';
import { isKeyBits, searchesKeys } from '../../sql/key-search.ts';
import { cellCount } from '../../sql/layout.ts';
import { tablesIn, type Scanning } from '../../sql/plan-tables.ts';
import { MIRRORED, type Constant, type Expression } from '../../sql/plan-expressions.ts';
import type { Contribution, Dimension, Relation, Statement, Sum, SumsStatement } from '../../sql/plan.ts';
import { givesRows, type RowsPlan } from '../../sql/rows-plan.ts';
import { isTime } from '../../sql/types.ts';
import { byText, sorted, termOf, type Term } from './term.ts';

export interface ReleasedSum extends Pick<Sum, 'of' | 'sharedFactor'> {
  readonly term: Term;
  /** Its value, or the two that this is the product of. */
  readonly factors: readonly Term[];
  /** The edges of a percentile's bins. */
  readonly bins: readonly string[];
  /** The bounds above which people are counted. */
  readonly counted: readonly number[];
}

/** Numbers that depend on each other: a statement of sums, or one histogram of norms. */
export interface Release {
  readonly kind: Statement['kind'];
  /** The rows and their dimensions. */
  readonly groups: Term;
  readonly dimensions: readonly { readonly term: Term; readonly cells: ReadonlySet<Constant> }[];
  readonly cells: number;
  readonly sums: readonly ReleasedSum[];
  readonly clipped?: Term | undefined;
}

/** A Task is allowed if each of its pieces fits some approval. */
export interface Piece {
  readonly parts: readonly Term[];
  readonly release?: Release;
  /** The free texts whose values it may search for. */
  readonly searched?: readonly Term[];
}

type IsParameter = (column: string) => boolean;

/** A relation in normal form: where its rows come from, its filters, and its columns by name. */
interface Rows {
  readonly source: Term;
  readonly conditions: readonly Term[];
  readonly columns: ReadonlyMap<string, Term>;
}

const MISSING = termOf('missing');

/** A term for a source of rows. A value does not count as reading the source's columns. */
const sourceOf = (...content: unknown[]): Term => termOf(...content).with({ reads: [] });
const termOfRows = ({ source, conditions }: Rows): Term => sourceOf(source, sorted(conditions));
const rowsOf = (source: Term, columns: Iterable<readonly [string, Term]>): Rows => ({
  source,
  conditions: [],
  columns: new Map(columns),
});
const columnOf = ({ columns }: Rows, name: string): Term => columns.get(name) ?? MISSING;
const conjuncts = (condition: Term): readonly Term[] => condition.all ?? [condition];

/**
 * Returns the value as a column of `source`. The same column of another relation is another value.
 */
const movedTo = (source: Term, value: Term): Term =>
  termOf(source, value).with({ column: value.column, selecting: [value, ...source.children] });
const allMovedTo = (source: Term, { columns }: Rows) =>
  [...columns].map(([name, value]) => [name, movedTo(source, value)] as const);

/** The column that an operator adds, such as `matched`, if the plan gives it a name. */
const flag = (source: Term, meaning: string, name: string | undefined, isPaired = false) =>
  name === undefined ? [] : [[name, termOf(source, meaning).with({ selecting: source.children, isPaired })] as const];

const COMPARISONS: ReadonlySet<string> = new Set(['eq', 'ne', 'lt', 'le', 'gt', 'ge']);
const UNORDERED: ReadonlySet<string> = new Set(['or', 'eq', 'ne', 'same', 'add', 'multiply']);
const OTHER_KEYS = '(other)';
/**
 * `losses` is left out on purpose. It enters the digest, so an approval without it permits none.
 */
const STATEMENT_FIELDS = new Set(['kind', 'input', 'dimensions', 'sums', 'scaledDown', 'clipped', 'histograms']);

const isEverybody = (of: Contribution): boolean => of.fn === 'people' && !of.filter;

/** A term for each two sums that are released together. */
const pairsOf = (sums: readonly Term[]): Term[] =>
  sums.flatMap((one, i) =>
    sums.slice(0, i).map((other) => (one.id === other.id ? one : termOf('together', sorted([one, other])))),
  );

const isNothing = (value: Expression | undefined): boolean =>
  value?.op === 'constant' && [null, false, '0'].includes(value.value);

/** Whether a condition in argument `i` takes rows away, as in NOT x, x = 0 or THEN 'hidden'. */
const excludesBy = ({ op, args }: Extract<Expression, { args: unknown }>, i: number): boolean => {
  if (op === 'case' && i % 2 === 0)
    return isNothing(args[i + 1]) || (args[i + 1]?.op === 'constant' && args.at(-1)?.op !== 'constant');
  if (op in MIRRORED) return i === (op === 'lt' || op === 'le' ? 0 : 1);
  if (op !== 'or') return ['not', 'isNull', 'eq', 'same'].includes(op);
  // NOT BETWEEN can be written as x < 1 OR x > 2.
  const ends = args.flatMap((end) => (end.op in MIRRORED && 'args' in end ? [JSON.stringify(end.args[0])] : []));
  return new Set(ends).size < ends.length;
};

/**
 * Whether a search for keys has only unfiltered sums with the bound 1. Any other bound, factor or
 * count would show who has two of the texts.
 */
const isPlainSearch = ({ sums, scaledDown, clipped }: SumsStatement): boolean =>
  !clipped &&
  scaledDown.length === 0 &&
  sums.every(
    ({ of, length, sharedFactor }, i) =>
      (i === 0 || isKeyBits(of)) && !of.filter && length === '1' && sharedFactor === undefined,
  );

class NormalForm {
  readonly pieces: Piece[] = [];
  /** A term for each statement, or for the rows that are handed over. */
  readonly outputs: Term[] = [];
  /** The columns that each comparison reads. */
  readonly compared: (readonly string[])[] = [];
  readonly #isParameter: IsParameter;

  constructor(isParameter: IsParameter) {
    this.#isParameter = isParameter;
  }

  /** Adds each of these terms as a piece of its own. */
  #read(parts: readonly Term[]): void {
    this.pieces.push(...parts.map((part) => ({ parts: [part] })));
  }

  /**
   * The placeholder for constants that a parameter's column is compared with, or else undefined.
   */
  #hole({ column }: Term, op: string, constants: readonly Constant[]): Term | undefined {
    if (column === undefined || !this.#isParameter(column)) return undefined;
    this.compared.push([column]);
    return termOf().with({ id: 'parameter', comparison: { column, op, constants } });
  }

  /** Returns an expression's term. `isExcluding` is set within a condition that takes rows away. */
  #value(expression: Expression, rows: Rows, isExcluding = false): Term {
    if (expression.op === 'column') return columnOf(rows, expression.name);
    if (expression.op === 'constant') return termOf(expression);
    if (!('args' in expression)) {
      const value = this.#value(expression.value, rows, isExcluding);
      if (expression.op !== 'in') return termOf({ ...expression, value });
      const list = expression.list.toSorted(byText);
      return termOf({ ...expression, value, list: this.#hole(value, 'in', list) ?? list });
    }
    const { op, args } = expression;
    const excluding = args.map((_, i) => excludesBy(expression, i));
    const values = args.map((argument, i) => this.#value(argument, rows, isExcluding || excluding[i]));
    if (op === 'and') {
      const all = sorted(values.flatMap(conjuncts));
      return termOf(op, all).with({ all });
    }
    const terms = values.map((value, i) => {
      const argument = args[i];
      const other = values[1 - i];
      if (!COMPARISONS.has(op) || argument?.op !== 'constant' || !other) return value;
      const isPeriod = op in MIRRORED && isTime(argument.type) && !isExcluding;
      return this.#hole(other, i === 0 ? (MIRRORED[op] ?? op) : op, [argument.value])?.with({ isPeriod }) ?? value;
    });
    const term =
      op === 'gt' || op === 'ge'
        ? termOf({ ...expression, op: MIRRORED[op], args: terms.toReversed() })
        : termOf({ ...expression, args: UNORDERED.has(op) ? sorted(terms) : terms });
    if (COMPARISONS.has(op)) this.compared.push(term.reads);
    // This is how a left product keeps its rows, with or without a pair.
    if (op === 'or' && values.flatMap(conjuncts).some(({ isPaired }) => isPaired)) return term.with({ selecting: [] });
    return term.with({ selecting: terms.filter(({ comparison }, i) => (comparison ? op !== 'ne' : !excluding[i])) });
  }

  /** Describes an aggregate, a window's function or a contribution, without its name. */
  #call(call: { readonly value?: Expression; readonly filter?: Expression }, rows: Rows): object {
    const { value, filter } = call;
    return {
      ...call,
      name: undefined,
      value: value && this.#value(value, rows),
      filter: filter && this.#value(filter, rows),
    };
  }

  #grouped({ keys, aggregates, ...rest }: Extract<Relation, { op: 'aggregate' }>, rows: Rows): Rows {
    const source = sourceOf({ ...rest, input: termOfRows(rows), keys: keys.map((key) => columnOf(rows, key)) });
    const computed = aggregates.map((aggregate) => {
      const { name, fn, value } = aggregate;
      const column = value && (fn === 'min' || fn === 'max') ? this.#value(value, rows).column : undefined;
      return [name, termOf(source, this.#call(aggregate, rows)).with({ column })] as const;
    });
    return rowsOf(source, [...keys.map((key) => [key, movedTo(source, columnOf(rows, key))] as const), ...computed]);
  }

  #windowed({ partition, order, functions, ...rest }: Extract<Relation, { op: 'window' }>, rows: Rows): Rows {
    const window = sourceOf({
      ...rest,
      input: termOfRows(rows),
      partition: sorted(partition.map((value) => this.#value(value, rows))),
      order: order.map((key) => this.#call(key, rows)),
    });
    const computed = functions.map((call) => [call.name, termOf(window, this.#call(call, rows))] as const);
    return { ...rows, columns: new Map([...rows.columns, ...computed]) };
  }

  #joined(relation: Extract<Relation, { op: 'join' | 'product' }>, left: Rows, right: Rows): Rows {
    const on = relation.on.map((pair) =>
      termOf({ ...pair, left: columnOf(left, pair.left), right: columnOf(right, pair.right) }),
    );
    const marker = relation.op === 'join' ? relation.matched : relation.paired;
    const sides = { left: termOfRows(left), right: termOfRows(right), on: sorted(on) };
    const source = sourceOf({ ...relation, ...sides, matched: undefined, paired: marker !== undefined });
    // The right side of a left join selects only where its columns or its marker do.
    if (marker !== undefined) source.selecting = [sides.left];
    // Every column of the right side has a say in which of its rows are within the limit.
    if (relation.op === 'product' && relation.limit !== undefined)
      this.#read([...right.columns.values()].map((value) => termOf('orders', source, value)));
    return rowsOf(source, [
      ...left.columns,
      ...allMovedTo(source, right),
      ...flag(source, 'matched', marker, relation.op === 'product'),
    ]);
  }

  #paired({ on, order, matched, ...rest }: Extract<JoinerRelation, { op: 'pair' }>, left: Rows, right: Rows): Rows {
    const sides = sourceOf({ ...rest, left: termOfRows(left), right: termOfRows(right) });
    const both = rowsOf(sides, [...left.columns, ...allMovedTo(sides, right)]);
    const keys = order.map((key) => ({ ...key, column: columnOf(right, key.column) }));
    const source = sourceOf(sides, this.#value(on, both), keys);
    if (rest.kind !== 'inner') source.selecting = [termOfRows(left)];
    return rowsOf(source, [...left.columns, ...allMovedTo(source, right), ...flag(source, 'matched', matched)]);
  }

  #operator(relation: Exclude<Relation | JoinerRelation, Leaf>, relationAt: (index: number) => Rows): Rows {
    if (relation.op === 'pair') return this.#paired(relation, relationAt(relation.left), relationAt(relation.right));
    if ('left' in relation) return this.#joined(relation, relationAt(relation.left), relationAt(relation.right));
    const rows = relationAt(relation.input);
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
    const relationAt = (index: number): Rows => known[index] ?? rowsOf(MISSING, []);
    for (const relation of relations)
      known.push(isLeaf(relation) ? leaf(relation) : this.#operator(relation as Exclude<R, Leaf>, relationAt));
    return relationAt;
  }

  /**
   * Reduces the relations that run in a Vault, and returns them by index. A column that is only
   * scanned still breaks a window's ties, so each is a part.
   */
  inVault(plan: Scanning): (index: number) => Rows {
    const tables = tablesIn(plan);
    this.#read(tables.map((table) => termOf('table', table)));
    return this.#relations(plan.relations, (relation) => {
      if (relation.op !== 'scan') return rowsOf(termOf(relation), []);
      const source = sourceOf({ ...relation, table: relation.table ?? plan.domain, columns: undefined });
      const columns = relation.columns.map(
        (column) => [column, termOf(source, column).with({ column, reads: [column] })] as const,
      );
      this.#read(columns.map(([, value]) => value));
      return rowsOf(source, columns);
    });
  }

  /** Reduces a join's sides and the joiner's relations, and returns the latter by index. */
  inJoiner({ identifier, sides, relations }: JoinPlan): (index: number) => Rows {
    const carries = sides.map((side) => {
      const relationAt = this.inVault(side);
      return side.carries.map(({ input, ...rest }) => {
        const source = sourceOf('carried', identifier, termOfRows(relationAt(input)), rest);
        return rowsOf(source, allMovedTo(source, relationAt(input)));
      });
    });
    return this.#relations(relations, (relation) => {
      // Any carried group makes somebody, even one that nothing else reads.
      if (relation.op !== 'carried')
        return rowsOf(termOf(relation, sorted(carries.flat().map(termOfRows))).with({ selecting: [] }), []);
      const { source, columns } = carries[relation.side]?.[relation.carry] ?? rowsOf(MISSING, []);
      const further = [...flag(source, 'vault', relation.vault), ...flag(source, 'clipped', relation.clipped)];
      return rowsOf(source, [...columns, ...further]);
    });
  }

  /** Recognises the dimension of keys that a search found (ADR 0115). */
  #found(dimension: Expression, rows: Rows): { text: Term; keys: readonly Constant[] } | undefined {
    const [isNull, none, named, ...more] = dimension.op === 'case' ? dimension.args : [];
    const [lookup, other, ...further] = named?.op === 'coalesce' ? named.args : [];
    if (lookup?.op !== 'lookup' || other?.op !== 'constant' || more.length + further.length > 0) return undefined;
    const isAsFound =
      termOf(isNull, none, lookup.from).id ===
      termOf({ op: 'isNull', args: [lookup.value] }, { op: 'constant', type: 'text', value: null }, lookup.to).id;
    return isAsFound && other.value === OTHER_KEYS
      ? { text: this.#value(lookup.value, rows), keys: lookup.from }
      : undefined;
  }

  /**
   * Reduces a dimension. Found keys are no part of its cells, unless one of them was left without a
   * cell.
   */
  #dimension({ value, cells }: Dimension, rows: Rows): Release['dimensions'][number] {
    const found = this.#found(value, rows);
    if (!found) return { term: this.#value(value, rows), cells: new Set(cells) };
    const rest = new Set(cells);
    const hasAll = found.keys.every((key) => key !== OTHER_KEYS && key !== null && rest.delete(key));
    return { term: sourceOf('found', found.text), cells: hasAll ? rest : new Set([termOf(found.keys, cells).id]) };
  }

  /**
   * Takes away the weights of cells, which `packages/planner/src/formats/cell-weights.ts`
   * describes.
   */
  #unweighted(of: Contribution, dimensions: readonly Term[], rows: Rows): Contribution {
    if (of.fn !== 'sum') return of;
    const { value, ...rest } = of;
    const [amount, weight] = value.op === 'multiply' ? value.args : [undefined, value];
    const lookup = weight?.op === 'coalesce' && weight.args.length === 1 ? weight.args[0] : undefined;
    if (lookup?.op !== 'lookup' || !dimensions.some(({ id }) => id === this.#value(lookup.value, rows).id)) return of;
    return amount ? { ...rest, value: amount } : { ...rest, fn: 'count' };
  }

  /**
   * Adds the rows that a model or an audience takes. Rows and their use are one part, so that two
   * approvals don't add up to a third.
   */
  handOver({ input, columns }: RowsPlan['rows'], use: unknown, relationAt: (index: number) => Rows): void {
    const values = columns.map((column) => this.#value(column, relationAt(input)));
    this.outputs.push(termOf('rows', termOfRows(relationAt(input)), values, use));
    this.#read(this.outputs);
  }

  #sum(
    { of, weight: _share, ...otherFields }: Pick<Sum, 'of' | 'weight'>,
    counted: readonly string[],
    rows: Rows,
  ): ReleasedSum {
    const value = 'value' in of && of.value ? [of.value] : [];
    return {
      of,
      term: termOf({ ...this.#call(of, rows), edges: undefined }, otherFields),
      factors: (value[0]?.op === 'multiply' ? value[0].args : value).map((factor) => this.#value(factor, rows)),
      bins: of.fn === 'histogram' ? of.edges : [],
      counted: counted.map(Number),
    };
  }

  /**
   * Reduces a statement's sums. A person above one bound is clipped in all sums with its factor,
   * and counted for those.
   */
  #sums({ sums, scaledDown }: SumsStatement, rows: Rows): ReleasedSum[] {
    const factorAt = (index: number): number => sums[index]?.sharedFactor ?? -1 - index;
    const counted = new Set(scaledDown.flatMap((count) => count.sums).map(factorAt));
    return sums.map(({ length, sharedFactor, ...sum }, i) => {
      // Under a bound below 1, a count would mark everybody who has a row.
      const isCounted = counted.has(factorAt(i)) || (sum.of.fn !== 'sum' && Number(length) < 1);
      return {
        ...this.#sum(sum, isCounted ? [length] : [], rows),
        ...(sharedFactor !== undefined && { sharedFactor }),
      };
    });
  }

  /** Adds the pieces that one statement releases. */
  release(statement: Statement, relationAt: (index: number) => Rows): void {
    const rows = relationAt(statement.input);
    const input = termOfRows(rows);
    const dimensions = statement.dimensions
      .map((one) => this.#dimension(one, rows))
      .toSorted((a, b) => byText(a.term.id, b.term.id));
    const groupKeys = dimensions.map(({ term }) => term);
    const otherFields = Object.entries(statement).filter(([field]) => !STATEMENT_FIELDS.has(field));
    const table = {
      kind: statement.kind,
      groups: termOf(input, groupKeys, otherFields),
      dimensions,
      cells: cellCount(statement),
    };
    const partOf = ({ of }: ReleasedSum): Term =>
      termOf('sum', input, groupKeys, { ...this.#call(this.#unweighted(of, groupKeys, rows), rows), edges: undefined });
    const search = (searched: readonly Term[]): void =>
      void this.pieces.push({ parts: searched.map((text) => termOf('keys', input, text)), searched });
    search(statement.dimensions.flatMap(({ value }) => this.#found(value, rows)?.text ?? []));
    const sums =
      statement.kind === 'sums'
        ? this.#sums(statement, rows)
        : statement.histograms.map(({ edges, ...sum }) => this.#sum(sum, edges, rows));
    this.outputs.push(termOf(table.groups, ...sums.map(({ term }) => term)));
    if (statement.kind === 'lengths') {
      this.pieces.push(...sums.map((sum) => ({ parts: [partOf(sum)], release: { ...table, sums: [sum] } })));
      return;
    }
    if (searchesKeys(statement) && groupKeys.length + otherFields.length === 0 && isPlainSearch(statement))
      return search(sums.flatMap(({ factors }) => factors));
    const clipped = statement.clipped && termOf('clipped', termOfRows(relationAt(statement.clipped.input)));
    const people = sums.filter(({ of }) => isEverybody(of)).map(partOf);
    const others = sums.filter(({ of }) => !isEverybody(of)).map(partOf);
    const parts = [...people, ...others, ...pairsOf(others), ...(clipped ? [clipped] : [])];
    this.pieces.push({ parts, release: { ...table, sums, clipped } });
  }
}

type Leaf = { readonly op: 'scan' | 'anybody' | 'carried' };
const isLeaf = <R extends { readonly op: string }>(relation: R): relation is R & Leaf =>
  relation.op === 'scan' || relation.op === 'anybody' || relation.op === 'carried';

/**
 * Returns what the plan reads and releases. Number and order of the pieces follow from it alone.
 * `use` is the section of the spec that takes a plan's rows.
 */
export const normalFormOf = (plan: SignedPlan, isParameter: IsParameter, use?: unknown): NormalForm => {
  const form = new NormalForm(isParameter);
  const relationAt = isJoin(plan) ? form.inJoiner(plan) : form.inVault(plan);
  if (givesRows(plan)) form.handOver(plan.rows, use, relationAt);
  else for (const statement of plan.statements) form.release(statement, relationAt);
  return form;
};

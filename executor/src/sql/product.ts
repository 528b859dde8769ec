/**
 * Compiles a product (ADR 0110). The right side becomes a table with columns of its own, so a table
 * can be paired with itself. DuckDB pairs all its rows, live or not, so no condition decides the
 * number of pairs (rule B4). Under a limit, the live rows come first. A condition can then decide
 * the number of groups, so one subject's pairs have a public bound that must fit into memory.
 */
import type { Relation } from '@scs/protocol/sql';
import { dateAttribute } from './dates.ts';
import { boolean } from './expressions.ts';
import type { Frame } from './grouping.ts';
import { textAttribute } from './open-text.ts';
import type { Table } from './tables.ts';
import type { Terms } from './terms.ts';
import { all, any, holds, isOpen, literal, not, sameKind, type Value } from './values.ts';

type Product = Extract<Relation, { op: 'product' }>;

/** The columns of the right side's table, by the expressions that fill them. */
class Copies {
  readonly columns = new Map<string, string>();
  /** The columns that hold dates, and those that hold any value of the right side. */
  readonly dates = new Set<string>();
  readonly values = new Set<string>();
  /** Set if each row of the left side also stands alone. It is NULL in that row, and else 1. */
  readonly side: string | undefined;
  readonly #terms: Terms;
  readonly #product: { readonly factor: number };

  constructor(terms: Terms, { limit, paired }: Product, right: Frame) {
    this.#terms = terms;
    this.#product = { factor: ((limit ?? 1) + Number(paired !== undefined)) * (right.factor ?? 1) };
    this.side = paired === undefined ? undefined : this.#attribute('(1)', undefined);
  }

  get factor(): number {
    return this.#product.factor;
  }

  #attribute(sql: string, attribute: string | undefined): string {
    const name = this.columns.get(sql) ?? this.#terms.newCopy(attribute, this.#product);
    this.columns.set(sql, name);
    return name;
  }

  /** A column that follows from copies of the attributes that `sql` follows from. */
  column(sql: string): string {
    const determinants = this.#terms.determinants([sql]).map((attribute) => this.#attribute(attribute, attribute));
    const name =
      this.columns.get(sql) ?? this.#terms.newGroupingColumn([...determinants, ...(this.side ? [this.side] : [])]);
    this.columns.set(sql, name);
    this.values.add(name);
    return name;
  }

  /** The value as the pairs have it. */
  value(value: Value): Value {
    const terms = this.#terms;
    const { attribute, date, known, ...rest } = value;
    if (attribute === undefined) {
      const sql =
        value.type === 'key'
          ? this.column(value.sql)
          : `coalesce(${this.column(value.sql)}, ${literal(value.low).sql})`;
      if (value.type === 'date') this.dates.add(this.column(value.sql));
      return sameKind(terms, value, { ...rest, sql }, `coalesce(${this.column(known)}, 0)`);
    }
    // One column holds the value and its NULL, so it has as many values as the attribute.
    const whole = value.type === 'key' ? value.sql : (date ?? `(CASE WHEN ${known} = 1 THEN ${value.sql} END)`);
    const copy = this.#attribute(whole, attribute);
    this.values.add(copy);
    if (date !== undefined) {
      this.dates.add(copy);
      return dateAttribute(terms, copy, copy);
    }
    if (isOpen(value)) return textAttribute(terms, copy);
    const sql = value.type === 'key' ? copy : `coalesce(${copy}, 0)`;
    return { ...rest, sql, known: holds(terms, `${copy} IS NOT NULL`), attribute: copy };
  }
}

const tiesOf = ({ ties, uniqueBy = [] }: Frame): readonly string[] =>
  ties ?? uniqueBy.flatMap(({ attribute }) => attribute ?? []);

/** Returns the pairs, and the table of the right side, which gets this `name`. */
export const compileProduct = (
  terms: Terms,
  product: Product,
  { left, right }: { readonly left: Frame; readonly right: Frame },
  name: string,
): { readonly frame: Frame; readonly table: Table } => {
  const { on, limit, paired } = product;
  const copies = new Copies(terms, product, right);
  const subject = terms.newName();
  const brought = new Map(Array.from(right.columns, ([column, value]) => [column, copies.value(value)]));
  const isLive = right.live === '1' && !copies.side ? '1' : `coalesce(${copies.column(right.live)}, 0)`;
  const ties = [
    ...tiesOf(left),
    ...tiesOf(right).map((column) => copies.column(column)),
    ...(copies.side ? [copies.side] : []),
  ];
  const keys = on.map((pair) => [left.columns.get(pair.left)!, brought.get(pair.right)!] as const);
  const equalities = keys.map(([a, b]) => `${a.sql} = ${b.sql}`);
  const { from, defined } = terms.providing(left, equalities);
  const condition = [`subject = ${subject}`, ...equalities].join(' AND ');
  const columns = new Map([['subject', subject], ...copies.columns]);
  const cap =
    limit === undefined
      ? undefined
      : {
          limit,
          left,
          within: keys.map(([, b]) => b.attribute!),
          live: right.live,
          order: [...new Set([...copies.dates, ...copies.values])],
        };
  const table = { name, input: right, columns, isKeyed: true, cap };
  const factor = (left.factor ?? 1) * copies.factor;
  if (!copies.side || paired === undefined) {
    const pairs = `(SELECT * FROM ${from} AS l JOIN ${name} ON ${condition})`;
    const live = all(terms, [left.live, isLive]);
    return {
      table,
      frame: { from: pairs, defined, columns: new Map([...left.columns, ...brought]), live, factor, ties },
    };
  }
  const turn = terms.newName();
  const twice = `(SELECT * FROM ${from} AS l, (VALUES (0), (1)) AS turns(${turn}))`;
  const pairs = `(SELECT * FROM (SELECT * FROM ${twice} AS l LEFT JOIN ${name} ON ${condition} AND ${turn} = ${copies.side}) WHERE ${turn} = coalesce(${copies.side}, 0))`;
  const isPaired = `coalesce(${copies.side}, 0)`;
  const frame = {
    from: pairs,
    defined,
    columns: new Map([...left.columns, ...brought, [paired, boolean(isPaired)]]),
    live: all(terms, [left.live, any(terms, [isLive, not(terms, isPaired)])]),
    factor,
    ties,
  };
  return { table, frame };
};

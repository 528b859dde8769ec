/** GROUP BY subject and further columns, in which rows that don't count add nothing (rule B4). */
import type { RowSource, Terms } from './terms.ts';
import { all, compute, flag, holds, isOpen, maxOf, minOf, times, type Value, type Whole } from './values.ts';

/** A relation. A filter drops none of its rows and only clears `live`. */
export interface Frame extends RowSource {
  readonly columns: ReadonlyMap<string, Value>;
  readonly live: string;
  /** Set if there is one row for each subject and each combination of these attributes. */
  readonly uniqueBy?: readonly Value[];
  /** Set for records. Those of a subject that agree in these columns can't be told apart. */
  readonly ties?: readonly string[];
  /** Set after a product: there are at most so many rows for each record. */
  readonly factor?: number;
}

/** No snapshot has more rows. */
const MAX_ROWS = 2n ** 36n;

/** The result of a sum over values of this range, in the type that its range calls for. */
export const totalOf = (terms: Terms, name: string, { low, high }: Whole): Whole =>
  compute(
    terms,
    minOf(0n, low * MAX_ROWS),
    maxOf(0n, high * MAX_ROWS),
    [{ sql: name, low: 0n, high: 2n ** 64n }],
    String,
  );

export type Combiner = 'sum' | 'min' | 'max' | 'bit_or';

export interface NamedAggregate {
  readonly name: string;
  readonly combiner: Combiner;
  readonly argument: string;
}

export const groupsQuery = (
  terms: Terms,
  input: RowSource,
  columns: readonly string[],
  aggregates: readonly NamedAggregate[],
): string => {
  const keys = ['subject', ...columns];
  const results = aggregates.map(({ name, combiner, argument }) => `${combiner}(${argument}) AS ${name}`);
  return `${terms.select(input, [...keys, ...results])} GROUP BY ${keys.join(', ')}`;
};

/** The columns to group by, so that these values are the same throughout each group. */
export const groupKeys = (terms: Terms, values: readonly Value[]): readonly string[] => {
  const parts = values.flatMap(({ sql, known, attribute }) => (attribute ? [attribute] : [sql, known]));
  return [...new Set([...terms.groupingColumns(parts), ...terms.determinants(parts)])];
};

/** The bytes of an open text in a group, for the plan of memory alone. */
const TEXT_BYTES = 144;

export class Grouping {
  readonly keys: readonly string[];
  readonly #terms: Terms;
  readonly #aggregates = new Map<string, NamedAggregate>();

  constructor(terms: Terms, values: readonly Value[]) {
    this.#terms = terms;
    this.keys = groupKeys(terms, values);
  }

  /**
   * Returns the name of the result. A sum is a HUGEINT, and the others have their argument's type.
   */
  aggregate(combiner: Combiner, argument: string): string {
    const sql = `${combiner}(${argument})`;
    if (!this.#aggregates.has(sql))
      this.#aggregates.set(sql, {
        name: this.#terms.newGroupingColumn(this.#terms.determinants(this.keys)),
        combiner,
        argument,
      });
    return this.#aggregates.get(sql)!.name;
  }

  get aggregates(): readonly NamedAggregate[] {
    return [...this.#aggregates.values()];
  }

  /**
   * Splits a flag into the conditions that are the same throughout each group, and the others. The
   * former are computed once for the group, and not for each of its rows.
   */
  split(counts: string): readonly [ofGroup: string, ofRow: string] {
    const terms = this.#terms;
    const { ofGroup = [], ofRow = [] } = Object.groupBy(terms.conjunctions.get(counts) ?? [counts], (part) =>
      terms.groupingColumns([part]).every((column) => this.keys.includes(column)) ? 'ofGroup' : 'ofRow',
    );
    const rest = all(terms, ofRow);
    // With a name, a conjunction is computed once for all aggregates that use it.
    return [all(terms, ofGroup), ofRow.length > 1 ? terms.define(rest) : rest];
  }

  /** 1 for a group in which some row has the flag. */
  some(counts: string): string {
    const [ofGroup, ofRow] = this.split(counts);
    return ofRow === '1' ? ofGroup : all(this.#terms, [ofGroup, this.aggregate('max', ofRow)]);
  }

  /** The total of the rows that have the flag, as a HUGEINT. */
  total(value: Whole, counts: string): string {
    const [ofGroup, ofRow] = this.split(counts);
    const total = this.aggregate('sum', times(this.#terms, value, flag(ofRow)).sql);
    return ofGroup === '1' ? total : this.#terms.operand(`${total} * ${ofGroup}`);
  }

  /** About how many bytes DuckDB takes for the groups of one subject, and for one group. */
  get memory(): { readonly groups: number; readonly perRecord: number; readonly bytes: number } {
    return {
      perRecord: this.#terms.groupsPerRecord(this.keys),
      groups: this.#terms.groupsPerSubject(this.keys),
      bytes: 48 + 8 * this.keys.length + 24 * this.#aggregates.size + TEXT_BYTES * this.#terms.textsAmong(this.keys),
    };
  }
}

/** Whether two groups of a subject by these keys always differ in one of the values. */
export const tellGroupsApart = (terms: Terms, values: readonly Value[], keys: readonly string[]): boolean =>
  terms.determinants(keys).every((column) => values.some(({ attribute }) => attribute === column));

/** Only one of the rows that agree in `values` and have the flag keeps it. It sorts all rows. */
export const onceForEach = (terms: Terms, counts: string, values: readonly Value[]): string => {
  const parts = values.flatMap(({ sql, known, attribute, ...range }) =>
    attribute ? [attribute] : [isOpen(range) ? sql : `${sql} * ${known}`, `${known} + 0`],
  );
  const rank = terms.define(
    `row_number() OVER (PARTITION BY ${['subject', ...parts].join(', ')} ORDER BY ${counts} + 0 DESC)`,
  );
  return all(terms, [counts, holds(terms, `${rank} = 1`)]);
};

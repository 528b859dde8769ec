/**
 * Names for the expressions of one SQL statement. They serve two purposes.
 *
 * 1. A long expression gets a name, so that using it twice doesn't double the statement. `select`
 *    then computes the names that it needs, each in a subquery around those that it uses:
 *
 *      define('c0 * 100')       t0
 *      define('t0 + c1')        t1
 *      select(rows, ['t1'])     SELECT t1 FROM (
 *                                 SELECT *, t0 + c1 AS t1 FROM (
 *                                   SELECT *, c0 * 100 AS t0 FROM rows))
 *
 * 2. Some names are grouping columns: an attribute, an aggregate, or a column of a joined table.
 *    Each depends functionally on the subject and on some attributes, which are its determinants:
 *
 *      grouping column                     determinants
 *      the attribute `store`               store
 *      sum(spend), by store and week       store, week
 *
 *    A GROUP BY lists grouping columns together with their determinants. That gives as many groups
 *    as the determinants alone, so no condition of a statement can change that number (rule B4).
 */
import { SqlParameters, type SqlStatement } from '../statement.ts';

/** Columns of the records are named c0, c1 and so on, and everything else t0, t1 and so on. */
const NAME = /\b[ct]\d+\b/g;
const namesIn = (sql: string): readonly string[] => sql.match(NAME) ?? [];
const ONLY_A_WORD = /^\w+$/;
const MAX_INLINE_LENGTH = 240;

/** Something that can follow FROM, and the defined names and joined tables that it has already. */
export interface RowSource {
  readonly from: string;
  readonly defined: ReadonlySet<string>;
}

/** A table with at most one row for each subject, which is in the column `subject`. */
export interface SubjectTable {
  readonly name: string;
  readonly subject: string;
}

export class Terms {
  readonly parameters = new SqlParameters();
  /** The flags that a conjunction is made of, so that none of them is computed twice. */
  readonly conjunctions = new Map<string, readonly string[]>();
  /** The expression of each defined name. */
  readonly #definitions = new Map<string, string>();
  /** The name of each defined expression. */
  readonly #names = new Map<string, string>();
  /** Its keys are the grouping columns. */
  readonly #determinants = new Map<string, readonly string[]>();
  readonly #cardinalities = new Map<string, number>();
  readonly #products = new Map<string, { readonly factor: number }>();
  readonly #lookups = new Map<string, SubjectTable>();
  readonly #texts = new Set<string>();
  #count = 0;

  newName(): string {
    return `t${this.#count++}`;
  }

  /** Names the expression. Equal expressions get the same name. */
  define(sql: string): string {
    const name = this.#names.get(sql) ?? this.newName();
    this.#names.set(sql, name);
    this.#definitions.set(name, sql);
    return name;
  }

  /** The expression as an operand: in parentheses, or by name if it is long. */
  operand(sql: string): string {
    if (ONLY_A_WORD.test(sql)) return sql;
    return sql.length > MAX_INLINE_LENGTH ? this.define(sql) : `(${sql})`;
  }

  /**
   * Makes the name a grouping column that determines itself. `cardinality` estimates how many
   * values one subject has, for the plan of memory.
   */
  markAttribute(name: string, cardinality: number, product?: { readonly factor: number }): string {
    if (product) this.#products.set(name, product);
    this.#determinants.set(name, [name]);
    this.#cardinalities.set(name, cardinality);
    return name;
  }

  /** Names the copy of an attribute on the right side of a product, or without one a flag. */
  newCopy(attribute: string | undefined, product: { readonly factor: number }): string {
    return this.markAttribute(
      this.newName(),
      attribute === undefined ? 2 : this.#cardinalities.get(attribute)!,
      product,
    );
  }

  /** The most groups under these keys that one record can give. */
  groupsPerRecord(keys: readonly string[]): number {
    const attributes = new Set(this.determinants(keys));
    // A period is defined by its day, which may be such a copy.
    for (const name of attributes) for (const used of namesIn(this.#definitions.get(name) ?? '')) attributes.add(used);
    const products = new Set([...attributes].flatMap((name) => this.#products.get(name) ?? []));
    return [...products].reduce((groups, { factor }) => groups * factor, 1);
  }

  /** Notes that the attribute is an open text, which takes more memory than a number. */
  markText(name: string): string {
    this.#texts.add(name);
    return name;
  }

  /** Counts the open texts among the attributes that determine these expressions. */
  textsAmong(expressions: readonly string[]): number {
    return this.determinants(expressions).filter((attribute) => this.#texts.has(attribute)).length;
  }

  /** Names an aggregate, or a column of a table that is joined by further keys. */
  newGroupingColumn(determinants: readonly string[]): string {
    const name = this.newName();
    this.#determinants.set(name, determinants);
    return name;
  }

  /**
   * Names a column of the table. It is no grouping column, because the table can be joined to any
   * rows. So the join is made as late as possible, which is mostly after the records are grouped.
   */
  newLookup(table: SubjectTable): string {
    const name = this.newName();
    this.#lookups.set(name, table);
    return name;
  }

  /** Follows definitions down to the grouping columns that these expressions are computed from. */
  groupingColumns(expressions: readonly string[]): string[] {
    const reached = new Set(expressions.flatMap(namesIn));
    // A loop over a Set also visits the names that are added meanwhile.
    for (const name of reached) {
      if (this.#determinants.has(name)) continue;
      for (const used of namesIn(this.#definitions.get(name) ?? '')) reached.add(used);
    }
    return [...reached].filter((name) => this.#determinants.has(name));
  }

  /** Returns the attributes that, with the subject, determine the values of these expressions. */
  determinants(expressions: readonly string[]): string[] {
    const attributes = this.groupingColumns(expressions).flatMap((column) => this.#determinants.get(column) ?? []);
    return [...new Set(attributes)];
  }

  /** Estimates how many groups one subject has under these keys. */
  groupsPerSubject(keys: readonly string[]): number {
    return this.determinants(keys).reduce((product, attribute) => product * this.#cardinalities.get(attribute)!, 1);
  }

  /** Returns the source with a column for each name that these expressions need. */
  providing(source: RowSource, expressions: readonly string[]): RowSource {
    const { depths, tables } = this.#missingFrom(source, expressions);
    let { from } = source;
    for (const { name, subject } of tables)
      from = `(SELECT * FROM ${from} AS l LEFT JOIN ${name} ON subject = ${subject})`;

    const deepest = Math.max(0, ...depths.values());
    for (let depth = 1; depth <= deepest; depth++) {
      const names = [...depths.keys()].filter((name) => depths.get(name) === depth);
      const columns = names.map((name) => `${this.#definitions.get(name)} AS ${name}`);
      from = `(SELECT *, ${columns.join(', ')} FROM ${from})`;
    }
    const joined = Array.from(tables, ({ name }) => name);
    return { from, defined: new Set([...source.defined, ...depths.keys(), ...joined]) };
  }

  /**
   * Finds the definitions and the tables that the expressions need and the source lacks. A
   * definition has depth 1 if it uses only what the source has, depth 2 if it uses a definition of
   * depth 1, and so on.
   */
  #missingFrom(source: RowSource, expressions: readonly string[]) {
    const depths = new Map<string, number>();
    const tables = new Set<SubjectTable>();
    const visit = (name: string): number => {
      const table = this.#lookups.get(name);
      if (table && !source.defined.has(table.name)) tables.add(table);

      const definition = this.#definitions.get(name);
      if (definition === undefined || source.defined.has(name)) return 0;
      const depth = depths.get(name) ?? 1 + Math.max(0, ...namesIn(definition).map(visit));
      depths.set(name, depth);
      return depth;
    };
    for (const name of expressions.flatMap(namesIn)) visit(name);
    return { depths, tables };
  }

  /**
   * Leaves out the parameters that the text lacks, because DuckDB refuses those, and numbers the
   * others anew. A `$1` within a quoted name is no parameter.
   */
  statement(text: string): SqlStatement {
    const places = new Map<number, number>();
    const sql = text.replaceAll(/"(?:[^"]|"")*"|\$(\d+)/g, (quoted, place?: string) => {
      if (place === undefined) return quoted;
      if (!places.has(Number(place))) places.set(Number(place), places.size + 1);
      return `$${places.get(Number(place))}`;
    });
    return { sql, parameters: [...places.keys()].map((place) => this.parameters.list[place - 1]!) };
  }

  /** A column is an expression, with or without `AS name`. */
  select(source: RowSource, columns: readonly string[]): string {
    const expressions = columns.map((column) => column.replace(/ AS \w+$/, ''));
    return `SELECT ${columns.join(', ')} FROM ${this.providing(source, expressions).from}`;
  }
}

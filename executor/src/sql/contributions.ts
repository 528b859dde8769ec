/**
 * Compiles the last step of a statement. DuckDB groups each person's rows by the attributes that
 * decide their cell, and never by the cell itself, which may follow from a condition (rule B4).
 * `vectors.ts` then adds up the groups that fall into one cell.
 */
import {
  commonType,
  constantNumber,
  DECIMAL_ONE,
  isKeyBits,
  parseDecimal,
  runsOf,
  type Constant,
  type Contribution,
  type Dimension,
  type Statement as PlanStatement,
} from '@scs/protocol/sql';
import { folded, isWorthFolding, type RowColumn } from './folding.ts';
import { Grouping, tellGroupsApart } from './grouping.ts';
import { compileBits, type BitColumns } from './key-bits.ts';
import { named } from './open-text.ts';
import { WORDS } from './person-rows.ts';
import type { Compiler } from './relations.ts';
import { all, codesOf, flag, literal, packed, times, widthOf, type Value, type Whole, type Width } from './values.ts';

/** How to read one dimension from the rows. */
export interface CellColumn {
  readonly column: number;
  /** The column's number in each cell. It is undefined where no row can have it. */
  readonly cells: readonly (bigint | undefined)[];
}

/** How to read one contribution from the rows. */
export interface EntryColumn {
  readonly column: number;
  /** The column's number for one unit of the value. */
  readonly unit: number;
  /** A person's entry in a cell is at most this. */
  readonly most: number;
  readonly bins?: { readonly column: number; readonly edges: readonly bigint[] };
  /** Set if the bins are runs, and the output has the bits of their texts. */
  readonly bits?: BitColumns;
}

export interface CompiledStatement {
  /**
   * It reads the table `people`. Its first column is the person's place, which is not counted
   * below.
   */
  readonly query: string;
  readonly dimensions: readonly CellColumn[];
  readonly entries: readonly EntryColumn[];
  /** The bytes that one row takes outside of DuckDB's limit, in the result and in its copy. */
  readonly rowBytes: number;
  /** A person has at most one row in each cell. */
  readonly isMerged: boolean;
}

export const contributionsOf = (statement: PlanStatement): readonly Contribution[] =>
  (statement.kind === 'sums' ? statement.sums : statement.histograms).map(({ of }) => of);

const cellNumbers = ({ type, texts = [] }: Value, { cells }: Dimension, none: bigint): CellColumn['cells'] => {
  const codes = codesOf(texts);
  const numberOf = (cell: Exclude<Constant, null>): bigint | undefined => {
    const number =
      type === 'text' ? BigInt(codes.get(String(cell)) ?? none) : constantNumber(commonType([type])!, cell);
    return number === none ? undefined : number;
  };
  return cells.map((cell) => (cell === null ? none : numberOf(cell)));
};

/** The least number of the value's type that reaches each edge. */
const edgeNumbers = ({ type }: Value, edges: readonly string[]): readonly bigint[] =>
  edges.map((text) => {
    const edge = parseDecimal(text)!;
    return type === 'decimal' ? edge : edge / DECIMAL_ONE + BigInt(edge % DECIMAL_ONE > 0n);
  });

/** With `firstSubject` the subjects are consecutive numbers, and their places need no join. */
export const compileStatement = (
  compiler: Compiler,
  statement: PlanStatement,
  firstSubject?: number,
): CompiledStatement => {
  const { terms } = compiler;
  const input = compiler.relation(statement.input);
  const contributions = contributionsOf(statement);
  const cellValues = statement.dimensions.map(({ value }) => compiler.value(input, value));
  const values = contributions.map((of) =>
    of.fn !== 'people' && of.value ? compiler.value(input, of.value) : undefined,
  );
  const keyValues = values.flatMap((value, i) =>
    value && ['histogram', 'countDistinct', 'sketch', 'spelling'].includes(contributions[i]!.fn) ? [value] : [],
  );
  const grouping = new Grouping(terms, [...cellValues, ...keyValues]);
  const isGrouped = input.uniqueBy?.every(({ attribute }) => grouping.keys.includes(attribute!)) ?? false;
  const some = (counts: string): string => (isGrouped ? counts : grouping.some(counts));
  const total = (value: Whole, counts: string): string =>
    isGrouped ? times(terms, value, flag(counts)).sql : grouping.total(value, counts);

  const columns: RowColumn[] = [];
  const select = (sql: string, width: Width, key?: Whole): number => {
    const cast = `CAST(${sql} AS ${width})`;
    const index = columns.findIndex((column) => column.sql === cast && !column.key === !key);
    return index >= 0 ? index : columns.push({ sql: cast, width, ...(key && { key }) }) - 1;
  };
  const dimensions = cellValues.map((given, i): CellColumn => {
    const value = named(terms, given, statement.dimensions[i]!.cells);
    const number = packed(terms, value);
    return {
      column: select(number.sql, widthOf(number), number),
      cells: cellNumbers(value, statement.dimensions[i]!, number.none),
    };
  });
  const entries = contributions.map((of, i): EntryColumn => {
    const value = values[i];
    const counts = compiler.counted(input, of.filter, value);
    const plain = { unit: 1, most: Infinity };
    if (of.fn === 'people') return { column: select(some(counts), 'INTEGER'), unit: 1, most: 1 };
    if (of.fn === 'count' || !value) return { ...plain, column: select(total(literal(1n), counts), 'BIGINT') };
    if (of.fn === 'countDistinct')
      return {
        ...plain,
        column: select(compiler.once(some(counts), [...cellValues, value], grouping), 'INTEGER'),
      };
    if (isKeyBits(of)) {
      const { run, hasRun, words, wordBytes } = compileBits(terms, of, value);
      const runs = runsOf(of);
      return {
        ...plain,
        column: select(all(terms, [compiler.once(some(counts), [value], grouping), hasRun]), 'INTEGER'),
        bins: { column: select(run.sql, 'INTEGER', run), edges: runs.slice(1).map((_, bin) => BigInt(bin + 1)) },
        bits: { runs, wordBytes, columns: words.map((word) => select(word.sql, 'BIGINT', word)) },
      };
    }
    if (of.fn === 'histogram') {
      const bins = { column: select(value.sql, widthOf(value), value), edges: edgeNumbers(value, of.edges) };
      return { ...plain, column: select(total(literal(1n), counts), 'BIGINT'), bins };
    }
    const unit = value.type === 'decimal' ? Number(DECIMAL_ONE) : 1;
    return { ...plain, unit, column: select(total(value, compiler.added(input, of.filter, value)), 'HUGEINT') };
  });
  const selected = columns.map(({ sql }) => sql);
  const words = columns.reduce((sum, { width }) => sum + WORDS[width], 0);
  const { from } = terms.providing(isGrouped ? input : compiler.groups(grouping, input), selected);
  const rows =
    firstSubject === undefined
      ? `SELECT place, ${selected.join(', ')} FROM ${from} AS r JOIN people USING (subject)`
      : `SELECT CAST(subject - ${firstSubject} AS INTEGER) AS place, ${selected.join(', ')} FROM ${from} AS r`;
  const isMerged = tellGroupsApart(terms, cellValues, grouping.keys);
  const folds = !isMerged && isWorthFolding(columns, terms.groupsPerSubject(grouping.keys));
  return {
    query: folds ? folded(rows, columns) : rows,
    dimensions,
    entries,
    rowBytes: Int32Array.BYTES_PER_ELEMENT * (3 + 2 * words + entries.filter(({ bins }) => bins).length),
    isMerged,
  };
};

/**
 * The columns of a program that come from tables without people (docs/design/imports.md, "Linked tables"). The scan
 * decodes only the row numbers that lead there, and `fill.ts` does the rest. Nothing here reads a file.
 */
import { linkedSources, type Plan } from '@scs/protocol/plan';
import { hopFiles, linkedField, rowField, valueFile, type LinkedSize } from '@scs/protocol/sql';
import type { ScanColumn } from '../../kernel/columns.ts';
import type { Program } from '../../kernel/program.ts';

export interface SizedFile extends LinkedSize {
  readonly name: string;
}

/** The columns that decode one linked field for the records of one table. */
export interface Lookup {
  /** The row numbers in the first linked table. */
  readonly start: ScanColumn;
  /** The files that lead from each linked table's row numbers to those of the next table. */
  readonly hops: readonly SizedFile[];
  /** The file with the field's values. Undefined if the plan only asks whether a row is linked. */
  readonly values: SizedFile | undefined;
  readonly columns: readonly ScanColumn[];
}

const lookupsByProgram = new WeakMap<Program, readonly Lookup[]>();

/**
 * Returns the lookups that `addLookups` made. There are none if the linked columns are stored with
 * the records themselves.
 */
export const lookupsOf = (program: Program): readonly Lookup[] => lookupsByProgram.get(program) ?? [];

/** Adds the row numbers to the program's columns. `sizes` has all of the plan's files. */
export const addLookups = (program: Program, plan: Plan, sizes: ReadonlyMap<string, LinkedSize>): void => {
  const paths = new Map(linkedSources(plan).map((path) => [linkedField(path), path]));
  const linked = Array.from(program.columns.values(), ({ column }) => column).filter(({ from }) => paths.has(from));
  const sized = ({ name }: { readonly name: string }): SizedFile => ({ name, ...sizes.get(name)! });
  const lookups = Array.from(Map.groupBy(linked, ({ table, from }) => `${table} ${from}`).values(), (columns) => {
    const { table, from } = columns[0]!;
    const path = paths.get(from)!;
    const file = valueFile(path);
    const start = program.placeOf({ kind: 'integer', table, from: rowField(path.steps[0]!) }).column;
    return { start, hops: hopFiles(path).map(sized), values: file && sized(file), columns };
  });
  lookupsByProgram.set(program, lookups);
};

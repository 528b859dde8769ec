/**
 * A snapshot holds a link as a row number (docs/design/imports.md, "Linked tables"). Each column that a plan reads of a
 * table without people is a Parquet file of its own, and so is each further link of that table.
 *
 *   a line's segment     product: its supplier     supplier: country
 *   subject  product     row  value                row  value
 *   17       2           0    NULL                 0    NULL
 *   17       NULL        1    1                    1    Kenya
 *   18       1           2    1
 *
 * Row 0 stands for a link that finds nothing.
 *
 * In this example, the first record links to product 2, whose supplier is row 1, in Kenya.
 */
import { linkedField } from '../linked-columns.ts';
import type { LinkPath, LinkStep } from '../tables.ts';

/** A row's own number. No attribute has this name. */
export const ROW_FIELD = 'link/row';

/** The field with the number of the row that a step leads to. */
export const rowField = (step: LinkStep): string => linkedField({ steps: [step], field: ROW_FIELD });

export interface LinkedFile {
  readonly name: string;
  readonly table: string;
  readonly field: string;
  /** Set if the field is this step's `rowField`. */
  readonly step?: LinkStep;
}

/** A file's row numbers are below `rows`, and it has so many `bytes` when uncompressed. */
export interface LinkedSize {
  readonly rows: number;
  readonly bytes: number;
}

const fileOf = (table: string, field: string): LinkedFile => ({ name: `${table}:${field}`, table, field });

/** The files that lead from a path's first table to its last. */
export const hopFiles = ({ steps }: LinkPath): LinkedFile[] =>
  steps.slice(1).map((step, i) => ({ ...fileOf(steps[i]!.table, rowField(step)), step }));

/**
 * The file with the values at a path's end. Undefined if the path only asks whether there is a row.
 */
export const valueFile = ({ steps, field }: LinkPath): LinkedFile | undefined =>
  field ? fileOf(steps.at(-1)!.table, field) : undefined;

export const linkedFiles = (paths: readonly LinkPath[]): LinkedFile[] => {
  const files = paths.flatMap((path) => hopFiles(path).concat(valueFile(path) ?? []));
  return [...new Map(files.map((file) => [file.name, file])).values()];
};

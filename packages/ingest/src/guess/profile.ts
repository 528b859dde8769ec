/** The evidence that a sample of one or more files gives about a column. */
import type { FileColumn } from '../fields.ts';
import { DOUBTFUL_MARKERS, MARKERS } from '../spelling.ts';

export interface FirstRows {
  readonly columns: readonly FileColumn[];
  readonly rows: readonly (readonly (string | null)[])[];
}
export interface CountedValue {
  readonly value: string;
  readonly rows: number;
  readonly rowsByFile: readonly number[];
  /** At least so many people have the value. */
  readonly people: number;
  /**
   * The least and the greatest hash of the people who have the value. Both are equal for one
   * person.
   */
  readonly persons: readonly bigint[];
}
/**
 * The cells of one file that differ in their digits alone. The examples include the first and the
 * last in text order, which are the extremes if the cells are numbers.
 */
export interface Shape {
  readonly file: number;
  readonly rows: number;
  readonly examples: readonly string[];
}
/** A cheap summary of a column. It suffices to guess the person, without ranking the values. */
export interface Sketch {
  readonly shapes: readonly Shape[];
  /** The number of cells that are not missing. */
  readonly rows: number;
  /** The number of different cells, summed over the files. */
  readonly distinct: number;
  /**
   * The number of different cells in all files together. Counting may stop once it exceeds the most
   * values that a catalogue can list for a column (`MAX_LISTED_VALUES`).
   */
  readonly variety: number;
}
export interface Profile extends Sketch {
  /** The commonest values. If the column has at most `MAX_LISTED_VALUES`, these are all of them. */
  readonly values: readonly CountedValue[];
  /** Whether two people of one file have the same cell. */
  readonly isShared: boolean;
  readonly longest: number;
}

const MARKER = /^(\?+|\.[a-z.]?|[-–—]+|n\.?\/?a\.?|none|null|unknown|missing|#(div\/0|value|num|null)!)$/i;
/** Whether the cell stands for a missing value if it is among numbers or dates. */
export const isMarker = (cell: string): boolean =>
  MARKER.test(cell) || MARKERS.includes(cell) || DOUBTFUL_MARKERS.includes(cell);
export const isPresent = (cell: string): boolean => cell !== '' && !isMarker(cell);

export const examplesOf = ({ shapes }: Sketch, file = 0): readonly string[] => [
  ...new Set(shapes.flatMap((shape) => (shape.file === file ? shape.examples : []))),
];
export const rowsOf = (counted: readonly { readonly rows: number }[]): number =>
  counted.reduce((sum, { rows }) => sum + rows, 0);

/** The form that every kind of step takes, before it becomes HTML, SVG and CSV. */
import type { Note } from '@scs/protocol/core';
import type { StepResult } from '@scs/client/study';
import type { Svg } from './svg.ts';

export const REHEARSAL_MARK = 'Rehearsal: not private';

export interface Cell {
  readonly text: string;
  /** The reach of the noise, such as "±12". */
  readonly margin?: string | undefined;
  /** Only a rehearsal has it. */
  readonly truth?: string | undefined;
  /** Only a p-value has it. */
  readonly isSignificant?: boolean;
  /** The noise of a rehearsal has moved this p-value across 0.05. */
  readonly hasCrossed?: boolean;
}

export interface Row {
  readonly label: string;
  /** Finds the same row among those without noise, since labels may repeat. */
  readonly key?: string;
  readonly isIndented?: boolean;
  readonly cells: readonly Cell[];
}

export interface Table {
  readonly caption: string;
  /** The first heading is that of the labels. */
  readonly headings: readonly string[];
  readonly rows: readonly Row[];
  readonly notes: readonly string[];
}

export interface Picture {
  readonly caption: string;
  readonly svg: Svg;
  readonly notes: readonly string[];
}

export interface Section {
  readonly lead?: string;
  readonly exhibits: readonly (Table | Picture)[];
  readonly outcome?: string;
  /** The labels of a regression's variables other than the exposure. */
  readonly adjustedFor?: readonly string[];
  /** Its rows of the first page's table. Each has an estimate and a p-value. */
  readonly findings: readonly Row[];
  readonly methods: readonly string[];
  readonly csv: string;
}

export interface ReportedStep extends Section {
  readonly step: StepResult;
  /** Those of the whole study are not repeated here. */
  readonly warnings: readonly Note[];
}

export const inSubgroup = (text: string, { where }: StepResult): string => (where ? `${text}, where ${where}` : text);

const besideTruth = (cell: Cell, truth: Cell | undefined): Cell => ({
  ...cell,
  truth: truth?.text,
  hasCrossed: cell.isSignificant !== undefined && truth?.isSignificant === !cell.isSignificant,
});

/** Makes the rows of an answer, and puts those of the truth into their cells. */
export const rowsBesideTruth = <Answer>(
  rowsOf: (answer: Answer) => Row[],
  answer: Answer,
  truth: Answer | undefined,
): Row[] => {
  const keyOf = ({ key, label }: Row): string => key ?? label;
  const exact = new Map((truth ? rowsOf(truth) : []).map((row) => [keyOf(row), row.cells]));
  return rowsOf(answer).map((row) => ({
    ...row,
    cells: row.cells.map((cell, i) => besideTruth(cell, exact.get(keyOf(row))?.[i])),
  }));
};

/**
 * The form that each step of a study takes in its report, before it becomes HTML, SVG and CSV. A
 * rehearsal runs the study on local files, so it also knows the truth: each number without noise.
 */
import type { Note } from '@scs/protocol/core';
import type { Estimate } from '@scs/client';
import type { StepResult } from '@scs/client/study';
import type { Svg } from './svg.ts';

export const REHEARSAL_MARK = 'Rehearsal: not private';

export interface Cell {
  readonly text: string;
  /** The reach of the noise, such as "±12". */
  readonly margin?: string | undefined;
  /** The same number without noise. Only a rehearsal has it. */
  readonly truth?: string | undefined;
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

/** A main result, with the words of its sentence. */
export interface Finding {
  /** Names it in the chart, as in "Male vs Female". */
  readonly label: string;
  /** Follows "was higher", as in "for Male than for Female". */
  readonly where: string;
  /** The groups' own numbers, as in "24 % against 30 %". */
  readonly levels?: string | undefined;
  readonly estimate: Estimate | null | undefined;
  readonly truth: Estimate | null | undefined;
}

export interface Findings {
  /** Begins a sentence, as in "The mean of “Age”". */
  readonly subject: string;
  /** Such as "difference" or "odds ratio". */
  readonly measure: string;
  readonly unit?: string | undefined;
  readonly isRatio: boolean;
  readonly items: readonly Finding[];
  readonly notes: readonly string[];
}

export interface Section {
  readonly lead?: string;
  readonly exhibits: readonly (Table | Picture)[];
  /** Absent if the step only describes the cohort. */
  readonly findings?: Findings | undefined;
  readonly methods: readonly string[];
  readonly csv: string;
}

export interface ReportedStep extends Section {
  readonly step: StepResult;
  /** Those of the whole study are not repeated here. */
  readonly warnings: readonly Note[];
}

export const subgroupNotes = ({ where }: StepResult): string[] => (where ? [`Only people with ${where}.`] : []);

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
    cells: row.cells.map((cell, i) => ({ ...cell, truth: exact.get(keyOf(row))?.[i]?.text })),
  }));
};

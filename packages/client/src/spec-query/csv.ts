/**
 * The result of `spec.query` or `spec.compute` as CSV (RFC 4180), in the form that programs rely
 * on: one row for each number, with the ends of its 95 % interval. Each row also says which Vaults
 * it covers, so that the rows of an incomplete result say so wherever they go.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Plan } from '@scs/protocol/plan';
import type { TaskResult } from '@scs/protocol/task';
import type { ResultFacts } from '../result/facts.ts';
import { textField as sqlTextField } from '../sql/output/csv.ts';
import { displayCount, displayMeasure, measureName, measureWords, type MeasureDisplay } from './measures.ts';
import { clippingNote, vectorSums } from './vector.ts';
import { unsuppliedCsv } from '../result/unsupplied.ts';

const HEAD = 'cell,measure,unit,value,low,high,suppressed,vaults_answered,vaults_total,missing_vaults,note';

interface Row {
  readonly names: readonly [cell: string, measure: string, unit: string];
  /** Value, low and high; empty if the number is suppressed. */
  readonly figures: readonly (string | bigint | undefined)[];
  readonly mostlyNoise?: boolean | undefined;
  readonly note?: string | undefined;
}

/** These files leave an empty text without quotes. */
const textField = (text: string): string => text && sqlTextField(text);

const rowOf = (names: Row['names'], shown: MeasureDisplay | undefined): Row => {
  if (!shown) return { names, figures: [] };
  const { value, from, to, below, mostlyNoise, note } = shown;
  return { names, figures: [value, from, to ?? below], mostlyNoise, note };
};

const cellRows = (result: TaskResult, catalogue: Catalogue | undefined): Row[] =>
  result.cells.flatMap((cell): Row[] => {
    const { label, count } = cell;
    return [
      rowOf([label, 'count', 'subjects'], count === undefined ? undefined : displayCount(result, count)),
      ...(result.measures ?? []).map((measure, measureIndex) =>
        rowOf(
          [label, measureName(measure), measureWords(measure, catalogue)?.unit ?? ''],
          count === undefined ? undefined : displayMeasure(result, cell, measureIndex),
        ),
      ),
    ];
  });

const vectorRows = (result: TaskResult, plan: Plan | undefined): Row[] => {
  const note = result.vector && clippingNote(result.vector.bound, plan);
  return vectorSums(result, plan).map(({ name, value, low, high, mostlyNoise }) => ({
    names: [name, 'sum', ''],
    figures: [value, low, high],
    mostlyNoise,
    note,
  }));
};

export const resultCsv = (
  result: TaskResult,
  catalogue?: Catalogue,
  { plan, coverage }: ResultFacts = {},
  hidesNoise = false,
): string => {
  const coverageFields = [
    result.vaults,
    coverage?.total,
    textField(coverage?.missing.map(({ vault }) => vault).join(' ') ?? ''),
  ];
  const unsupplied = unsuppliedCsv([coverage]);
  const lineOf = ({ names, figures: [value, low, high], mostlyNoise, note }: Row): string => {
    const notes = [mostlyNoise && 'mostly noise', note].filter(Boolean).join('; ');
    return [
      ...names.map(textField),
      hidesNoise && mostlyNoise ? '' : value,
      low,
      high,
      value === undefined,
      ...coverageFields,
      ...[notes, ...unsupplied.fields].map(textField),
    ].join(',');
  };
  return [
    [HEAD, ...unsupplied.heads].join(),
    ...[...cellRows(result, catalogue), ...vectorRows(result, plan)].map(lineOf),
  ].join('\n');
};

/**
 * Turns the result of `spec.query` or `spec.compute` into tables, as SQL would give them. A query
 * that groups by age_group and measures the mean of spend becomes:
 *
 *   age_group    count (people)  95 %  mean_spend (cents)  95 %
 *   under_45                412  ±20                2,432  2,249 to 2,618
 *
 * A vector is a table of its own, before that of the count.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { formatEpsilon, noteOf, type Note } from '@scs/protocol/core';
import { epsilonShare, noiseSharesText, type PlanMeasure } from '@scs/protocol/plan';
import type { Task, TaskSpec } from '@scs/protocol/resources';
import type { TaskRecord, TaskResult } from '@scs/protocol/task';
import { formatNumber, type Interval } from '@scs/statistics/numbers';
import type { ResultColumn, ResultValue } from '@scs/statistics/answer';
import { factsOf, taskFactsOf, type ResultFacts } from '../result/facts.ts';
import { suppressedCellsText } from '../sql/output/notes.ts';
import type { PrintableAnswer, PrintableTable, PrintableTask } from '../sql/output/printable-answer.ts';
import { resultCsv } from './csv.ts';
import { countHalfWidth, vectorHalfWidth } from './interval.ts';
import { resultJson } from './json.ts';
import {
  clippingOf,
  displayCount,
  displayMeasure,
  measureName,
  measureWords,
  type MeasureDisplay,
} from './measures.ts';
import { suppressionOf } from '../sql/quote/suppression.ts';
import { clippingNote, vectorSums } from './vector.ts';
import { resultWarnings } from './warnings.ts';
import { carriedNotes } from '../task/carried-notes.ts';

/** Types by their OIDs in PostgreSQL. */
const BIGINT = 20;
const TEXT = 25;
const NUMERIC = 1700;

const MAX_NAMED_SUMS = 6;

interface OpenedResult extends ResultFacts {
  readonly spec: TaskSpec;
  readonly result: TaskResult;
  readonly catalogue: Catalogue | undefined;
}

/** A cell's key, and its numbers unless it is suppressed. */
interface Cell {
  readonly key: string;
  readonly values: readonly ResultValue[] | undefined;
}

type TableBody = Pick<PrintableTable, 'result' | 'groupBy'>;

const keyColumn = (name: string, type = TEXT): ResultColumn => ({ name, type, unit: undefined, noised: false, key: 0 });
const noisedColumn = (name: string, unit?: string): ResultColumn => ({
  name,
  type: NUMERIC,
  unit,
  noised: true,
  key: undefined,
});

/**
 * An interval is cut to the possible values. A number that noise moved past them is shown as the
 * nearest one, as in SQL. JSON and CSV keep the number itself.
 */
const shownValue = (text: string, interval: Interval, mostlyNoise = false): ResultValue => {
  const possible = Math.min(interval.high, Math.max(interval.low, Number(text)));
  return { text: possible === Number(text) ? text : String(possible), interval, mostlyNoise };
};

const noisedValue = ({ value, from, to, below, mostlyNoise }: MeasureDisplay): ResultValue =>
  shownValue(value, { low: Number(from ?? -Infinity), high: Number(to ?? below ?? Infinity) }, mostlyNoise);

/**
 * Makes a row of each cell. As in SQL, a suppressed cell has no row, unless it is the only cell.
 */
const tabulate = (
  key: ResultColumn | undefined,
  numbers: readonly ResultColumn[],
  cells: readonly Cell[],
): TableBody => {
  const shown = cells.length === 1 ? cells : cells.filter(({ values }) => values);
  const rowOf = (cell: Cell): ResultValue[] => [
    ...(key ? [{ text: cell.key }] : []),
    ...(cell.values ?? numbers.map(() => ({ text: null }))),
  ];
  return {
    groupBy: key ? [{ key: 0, values: cells.map((cell) => cell.key) }] : [],
    result: {
      columns: key ? [key, ...numbers] : numbers,
      rows: shown.map(rowOf),
      cells: cells.length,
      suppressed: cells.filter(({ values }) => !values).map((cell) => (key ? [cell.key] : [])),
      scaledDown: undefined,
      clipped: undefined,
    },
  };
};

/** Such as mean_spend, or p95_spend for the quantile 0.95. */
const columnName = ({ spec }: OpenedResult, measure: PlanMeasure, index: number): string => {
  const attribute = spec.query?.measures?.[index]?.attribute ?? measure.column;
  if (measure.kind !== 'quantile') return `${measure.kind}_${attribute}`;
  return `p${(100 * measure.rank.numerator) / measure.rank.denominator}_${attribute}`;
};

const meaningText = (measure: PlanMeasure, catalogue: Catalogue | undefined): string => {
  const label = measureWords(measure, catalogue)?.label ?? measure.column;
  const labelSuffix = label === measure.column ? '' : ` (${label})`;
  const treatment =
    measure.kind === 'quantile'
      ? `each subject's total rounded down to the grid ${measure.grid.join(', ')}`
      : clippingOf(measure);
  return `the ${measureName(measure)}${labelSuffix}, with ${treatment}`;
};

/** Says what a measure's column means, and which cells of a quantile have no interval. */
const measureNotes = (opened: OpenedResult, measure: PlanMeasure, index: number): Note[] => {
  const { result, catalogue } = opened;
  const name = columnName(opened, measure, index);
  const notes = [noteOf('measure-meaning', `${name} is ${meaningText(measure, catalogue)}.`, { columns: [name] })];
  if (measure.kind !== 'quantile') return notes;
  for (const cell of result.cells) {
    if (cell.count === undefined) continue;
    const { note } = displayMeasure(result, cell, index);
    if (note !== undefined)
      notes.push(noteOf('no-interval', `${name} (${cell.label}) has ${note}.`, { columns: [name] }));
  }
  return notes;
};

const suppressionNotes = ({ spec, plan }: OpenedResult, { result }: TableBody): Note[] => {
  if (result.suppressed.length === 0) return [];
  const suppression = plan && suppressionOf(spec, plan);
  const notes = [noteOf('cells-suppressed', suppressedCellsText(result, suppression?.below ?? 'the minimum'))];
  if (suppression?.why) notes.push(noteOf('threshold-raised', suppression.why));
  return notes;
};

const noiseNotes = (result: TaskResult): Note[] => {
  const vaults = result.vaults === 1 ? '1 Vault, with' : `${result.vaults} Vaults, each with`;
  const epsilon = formatEpsilon(epsilonShare(result));
  const noise = result.noiseShares
    ? `discrete Gaussian at epsilon ${epsilon}, of which ${noiseSharesText(result.noiseShares, result.vaults)}`
    : `${vaults} discrete Laplace at epsilon ${epsilon}`;
  return [
    noteOf(
      'noise-size',
      `Noise: ${noise}. It moves a count by at most ±${formatNumber(countHalfWidth(result))} in 95 of 100 cases.`,
    ),
    noteOf(
      'interval-meaning',
      'Where few people match, a cell may be shown only because noise lifted it: then the truth lies below its interval.',
    ),
  ];
};

type TitledTable = Pick<PrintableTable, 'title' | 'notes'> & TableBody;

const countsTable = (opened: OpenedResult): TitledTable => {
  const { spec, result, catalogue } = opened;
  const measures = result.measures ?? [];
  const valuesOf = (cell: TaskResult['cells'][number], count: bigint): ResultValue[] =>
    [displayCount(result, count), ...measures.map((_, i) => displayMeasure(result, cell, i))].map(noisedValue);
  const groupBy = spec.query?.groupBy;
  const key = groupBy === undefined ? undefined : keyColumn(groupBy);
  const measureColumns = measures.map((measure, i) =>
    noisedColumn(columnName(opened, measure, i), measureWords(measure, catalogue)?.unit),
  );
  const cells = result.cells.map((cell) => ({
    key: cell.label,
    values: cell.count === undefined ? undefined : valuesOf(cell, cell.count),
  }));
  const body = tabulate(key, [noisedColumn('count', 'people'), ...measureColumns], cells);
  return {
    ...body,
    title: result.vector && 'Subjects',
    notes: [
      ...suppressionNotes(opened, body),
      ...measures.flatMap((measure, i) => measureNotes(opened, measure, i)),
      ...noiseNotes(result),
    ],
  };
};

/** An audience's size in a trial, beside its `truth`. A size below `minimum` is suppressed. */
export const trialSizeTable = (result: TaskResult, minimum: number, truth: number): PrintableTable => {
  const { label, count } = result.cells[0]!;
  const values = count === undefined ? undefined : [{ ...noisedValue(displayCount(result, count)), trial: { truth } }];
  const body = tabulate(undefined, [noisedColumn('count', 'people')], [{ key: label, values }]);
  const suppression = values ? [] : [noteOf('cells-suppressed', suppressedCellsText(body.result, minimum))];
  return { ...body, title: undefined, sql: '', bounds: [], tasks: [], notes: [...suppression, ...noiseNotes(result)] };
};

type Vector = NonNullable<TaskResult['vector']>;

/** Says why the whole vector is suppressed, or which of its sums are. */
const vectorSuppressionText = ({ cells }: TaskResult, { values, names, length }: Vector): string | undefined => {
  if (!values && cells[0]?.count === undefined) return 'The vector is suppressed with its count.';
  if (!values) return 'The vector is suppressed: fewer people than the minimum could make up each of its sums.';
  const hidden = values.flatMap((value, i) => (value === null ? [names?.[i] ?? `place ${i}`] : []));
  if (hidden.length === 0) return undefined;
  const which =
    hidden.length <= MAX_NAMED_SUMS ? hidden.join(', ') : `${formatNumber(hidden.length)} of ${formatNumber(length)}`;
  return `A sum is suppressed where fewer people than the minimum could make it up: ${which}.`;
};

const vectorNotes = ({ result, plan }: OpenedResult, vector: Vector): Note[] => {
  const suppression = vectorSuppressionText(result, vector);
  const notes = suppression ? [noteOf('cells-suppressed', suppression)] : [];
  if (!vector.values) return notes;
  const width = formatNumber(vectorHalfWidth(vector, result));
  notes.push(noteOf('noise-size', `Noise: discrete Gaussian. It moves a sum by at most ±${width} in 95 of 100 cases.`));
  if (vector.length > 1)
    notes.push(noteOf('interval-meaning', 'Each interval holds by itself, so among 20 sums, expect one that misses.'));
  const clipping = clippingNote(vector.bound, plan);
  if (clipping) notes.push(noteOf('vector-clipped', `Note that ${clipping}.`));
  return notes;
};

const sumsTable = (opened: OpenedResult, vector: Vector): TitledTable => {
  const sums = vectorSums(opened.result, opened.plan);
  const cells = Array.from({ length: vector.length }, (_, i): Cell => {
    const { value, low, high, mostlyNoise } = sums[i] ?? {};
    const interval = { low: Number(low), high: Number(high) };
    return {
      key: vector.names?.[i] ?? String(i),
      values: value === undefined ? undefined : [shownValue(String(value), interval, mostlyNoise)],
    };
  });
  const key = vector.names ? keyColumn('name') : keyColumn('place', BIGINT);
  return { ...tabulate(key, [noisedColumn('sum')], cells), title: 'Sums', notes: vectorNotes(opened, vector) };
};

/**
 * `catalogue` gives the measures their units. Throws RangeError if a cell lacks its values, since a
 * sealed result is untrusted input.
 */
export const queryAnswer = (
  task: Pick<Task, 'metadata' | 'spec' | 'status'>,
  record: TaskRecord | undefined,
  result: TaskResult,
  catalogue?: Catalogue,
  faultNotes: readonly Note[] = [],
): PrintableAnswer => {
  const facts = { ...factsOf(record, result), notes: [...faultNotes, ...carriedNotes(task)] };
  const opened: OpenedResult = { ...facts, spec: task.spec, result, catalogue };
  const domain = (task.spec.query ?? task.spec.compute ?? record?.plan)?.domain;
  const tasks: PrintableTask[] = [
    { ...taskFactsOf(task, record, result), purpose: 'answer', stored: false, domains: domain ? [domain] : [] },
  ];
  const contents = [...(result.vector ? [sumsTable(opened, result.vector)] : []), countsTable(opened)];
  return {
    warnings: resultWarnings(result, facts),
    tables: contents.map((content) => ({ ...content, sql: '', bounds: [], tasks })),
    tasks,
    files: {
      json: (hidesNoise) => resultJson(result, catalogue, facts, hidesNoise),
      csv: (hidesNoise) => resultCsv(result, catalogue, facts, hidesNoise),
    },
  };
};

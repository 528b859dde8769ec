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
import { suppressionOf } from './suppression.ts';
import { clippingNote, vectorSums } from './vector.ts';
import { resultWarnings } from './warnings.ts';

/** Types by their OIDs in PostgreSQL. */
const BIGINT = 20;
const TEXT = 25;
const NUMERIC = 1700;

const MAX_NAMED_SUMS = 6;

interface Opened extends ResultFacts {
  readonly spec: TaskSpec;
  readonly result: TaskResult;
  readonly catalogue: Catalogue | undefined;
}

/** A cell's key, and its numbers unless it is suppressed. */
interface Cell {
  readonly key: string;
  readonly values: readonly ResultValue[] | undefined;
}

type Cells = Pick<PrintableTable, 'result' | 'groupBy'>;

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
const tabulate = (key: ResultColumn | undefined, numbers: readonly ResultColumn[], cells: readonly Cell[]): Cells => {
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
const columnName = ({ spec }: Opened, measure: PlanMeasure, index: number): string => {
  const attribute = spec.query?.measures?.[index]?.attribute ?? measure.column;
  if (measure.kind !== 'quantile') return `${measure.kind}_${attribute}`;
  return `p${(100 * measure.rank.numerator) / measure.rank.denominator}_${attribute}`;
};

const measureNotes = (opened: Opened, measure: PlanMeasure, index: number): Note[] => {
  const { result, catalogue } = opened;
  const name = columnName(opened, measure, index);
  const label = measureWords(measure, catalogue)?.label ?? measure.column;
  const meaning = `${name} is the ${measureName(measure)}${label === measure.column ? '' : ` (${label})`}`;
  if (measure.kind !== 'quantile')
    return [noteOf('measure-meaning', `${meaning}, with ${clippingOf(measure)}.`, { columns: [name] })];
  const withoutInterval = result.cells.flatMap((cell) => {
    const note = cell.count === undefined ? undefined : displayMeasure(result, cell, index).note;
    return note === undefined
      ? []
      : [noteOf('no-interval', `${name} (${cell.label}) has ${note}.`, { columns: [name] })];
  });
  return [
    noteOf(
      'measure-meaning',
      `${meaning}, with each subject's total rounded down to the grid ${measure.grid.join(', ')}.`,
      { columns: [name] },
    ),
    ...withoutInterval,
  ];
};

const suppressionNotes = ({ spec, plan }: Opened, { result }: Cells): Note[] => {
  if (result.suppressed.length === 0) return [];
  const suppression = plan && suppressionOf(spec, plan);
  return [
    noteOf('cells-suppressed', suppressedCellsText(result, suppression?.below ?? 'the minimum')),
    suppression?.why ? noteOf('threshold-raised', suppression.why) : [],
  ].flat();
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

type Content = Pick<PrintableTable, 'title' | 'notes'> & Cells;

const countsTable = (opened: Opened): Content => {
  const { spec, result, catalogue } = opened;
  const measures = result.measures ?? [];
  const valuesOf = (cell: TaskResult['cells'][number], count: bigint): ResultValue[] =>
    [displayCount(result, count), ...measures.map((_, i) => displayMeasure(result, cell, i))].map(noisedValue);
  const groupBy = spec.query?.groupBy;
  const cells = tabulate(
    groupBy === undefined ? undefined : keyColumn(groupBy),
    [
      noisedColumn('count', 'people'),
      ...measures.map((one, i) => noisedColumn(columnName(opened, one, i), measureWords(one, catalogue)?.unit)),
    ],
    result.cells.map((cell) => ({
      key: cell.label,
      values: cell.count === undefined ? undefined : valuesOf(cell, cell.count),
    })),
  );
  return {
    ...cells,
    title: result.vector && 'Subjects',
    notes: [
      ...suppressionNotes(opened, cells),
      ...measures.flatMap((measure, i) => measureNotes(opened, measure, i)),
      ...noiseNotes(result),
    ],
  };
};

type Vector = NonNullable<TaskResult['vector']>;

const vectorNotes = ({ result, plan }: Opened, vector: Vector): Note[] => {
  if (!vector.values && result.cells[0]?.count === undefined)
    return [noteOf('cells-suppressed', 'The vector is suppressed with its count.')];
  if (!vector.values)
    return [
      noteOf(
        'cells-suppressed',
        'The vector is suppressed: fewer people than the minimum could make up each of its sums.',
      ),
    ];
  const clipping = clippingNote(vector.bound, plan);
  const width = formatNumber(vectorHalfWidth(vector, result));
  const hidden = vector.values.flatMap((value, i) => (value === null ? [vector.names?.[i] ?? `place ${i}`] : []));
  const which =
    hidden.length <= MAX_NAMED_SUMS
      ? hidden.join(', ')
      : `${formatNumber(hidden.length)} of ${formatNumber(vector.length)}`;
  return [
    ...(hidden.length > 0
      ? [
          noteOf(
            'cells-suppressed',
            `A sum is suppressed where fewer people than the minimum could make it up: ${which}.`,
          ),
        ]
      : []),
    noteOf('noise-size', `Noise: discrete Gaussian. It moves a sum by at most ±${width} in 95 of 100 cases.`),
    ...(vector.length > 1
      ? [noteOf('interval-meaning', 'Each interval holds by itself, so among 20 sums, expect one that misses.')]
      : []),
    ...(clipping ? [noteOf('vector-clipped', `Note that ${clipping}.`)] : []),
  ];
};

const sumsTable = (opened: Opened, vector: Vector): Content => {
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
): PrintableAnswer => {
  const facts = factsOf(record, result);
  const opened: Opened = { ...facts, spec: task.spec, result, catalogue };
  const domain = (task.spec.query ?? task.spec.compute ?? record?.plan)?.domain;
  const tasks: PrintableTask[] = [
    { ...taskFactsOf(task, record, result), purpose: 'answer', stored: false, domains: domain ? [domain] : [] },
  ];
  const contents = [...(result.vector ? [sumsTable(opened, result.vector)] : []), countsTable(opened)];
  return {
    warnings: resultWarnings(result, facts),
    tables: contents.map((content) => ({ ...content, sql: '', bounds: [], tasks })),
    tasks,
    files: { json: () => resultJson(result, catalogue, facts), csv: () => resultCsv(result, catalogue, facts) },
  };
};

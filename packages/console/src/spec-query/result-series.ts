/**
 * Builds the fields `series` and `privacyLoss` of /api/result, for results that are not of SQL.
 * They are for other programs, because the page itself draws the fields `answer` and `card`.
 */
import { personLossText } from '@scs/protocol/privacy';
import type { MeasureDisplay } from '@scs/client/query';
import { nearestPossible, plusOrMinus } from '@scs/client/sql';
import type { ResultFacts } from '@scs/client/tasks';
import type { ModelCard } from '@scs/client/results';
import type { ChartPoint, ChartSeries, ResultView } from '../api.ts';
import type { UnitReader } from '../sql/sql-view.ts';

/** `measure` is a text such as "mean of cents". */
type PrintedMeasure = MeasureDisplay & { measure: string; label?: string; unit?: string };
interface PrintedResult extends Pick<ResultFacts, 'privacyLoss'> {
  readonly halfWidth95: number;
  readonly cells: readonly {
    label: string;
    count?: number;
    measures?: readonly PrintedMeasure[];
  }[];
  readonly vector?: {
    readonly names?: readonly string[];
    readonly values?: readonly (number | null)[];
    readonly intervals?: readonly ({ readonly from: number; readonly to: number } | null)[];
    readonly halfWidth95: number;
    readonly note?: string;
  };
}
const INTERVAL = '95 % interval';
const noiseNote = (width: number): string =>
  `Noise moves each number by ±${width.toLocaleString('en-US')} at most, in 95 of 100 cases.`;
const numberOf = (text: string | undefined): number | undefined => (text === undefined ? undefined : Number(text));

const countSeries = ({ cells, halfWidth95: width }: PrintedResult): ChartSeries => ({
  title: 'Subjects',
  unit: 'people',
  note: noiseNote(width),
  range: INTERVAL,
  points: cells.map(({ label, count }) => {
    if (count === undefined) return { label };
    // Noise can make a count negative, so the count and its interval are raised to at least zero.
    const { value, low, high } = nearestPossible(count, plusOrMinus(count, width));
    return { label, value, from: low, to: high };
  }),
});

const accuracyOf = ({ measure, unit, note }: PrintedMeasure): Pick<ChartSeries, 'range' | 'note'> => {
  if (!measure.startsWith('quantile')) {
    const inUnit = unit ? `, in ${unit}` : '';
    return { range: INTERVAL, note: `Computed with ${note}${inUnit}.` };
  }
  const hasInterval = note === undefined;
  if (hasInterval) return { range: INTERVAL, note: "The interval is in steps of the attribute's grid." };
  return { note: 'This result holds no interval: noise may have chosen any step of the grid with a rank nearby.' };
};

const titleOf = ({ measure, label }: PrintedMeasure): string => {
  const [statistic] = measure.split(' of ');
  return label ? `${label}: ${statistic}` : measure;
};

const pointOf = (label: string, measure: PrintedMeasure | undefined): ChartPoint => {
  const { value, from, to, below } = measure ?? {};
  return { label, value: numberOf(value), from: numberOf(from), to: numberOf(to ?? below) };
};

/** Returns a series for each measure. The first cell that has measures describes them for all. */
const measureSeries = ({ cells }: PrintedResult, unitOf: UnitReader): ChartSeries[] => {
  const measures = cells.find((cell) => cell.measures)?.measures ?? [];
  return measures.map((measure, i) => ({
    title: titleOf(measure),
    ...unitOf(measure.unit),
    ...accuracyOf(measure),
    points: cells.map((cell) => pointOf(cell.label, cell.measures?.[i])),
  }));
};

const sumSeries = ({ vector }: PrintedResult): ChartSeries[] => {
  if (!vector?.values) return [];
  const { values, names, intervals, note, halfWidth95: width } = vector;
  const points = values.map((value, i) => ({
    label: names?.[i] ?? String(i),
    value: value ?? undefined,
    ...intervals?.[i],
  }));
  const caveat = note ? ` Note that ${note}.` : '';
  return [{ title: 'Sums', note: noiseNote(width) + caveat, range: INTERVAL, points }];
};

/** `json` is what `result -o json` prints for `spec.query` or `spec.compute`. */
export const querySeries = (json: string, unitOf: UnitReader): Pick<ResultView, 'series' | 'privacyLoss'> => {
  const printed = JSON.parse(json) as PrintedResult;
  const { privacyLoss: loss } = printed;
  return {
    privacyLoss: loss && personLossText(loss, loss.vaults),
    series: [...sumSeries(printed), ...measureSeries(printed, unitOf), countSeries(printed)],
  };
};

export const WEIGHTS_NOTE = 'How much the log-odds change as a feature goes from 0 to its bound.';
export const modelSeries = ({ model, features }: ModelCard): ChartSeries[] => {
  if (model.kind !== 'logistic') return [];
  const points = features.map(({ name }, i) => ({ label: name, value: model.weights[i] }));
  return [{ title: 'What speaks for a yes', note: WEIGHTS_NOTE, points }];
};

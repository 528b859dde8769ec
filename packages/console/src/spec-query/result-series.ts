/**
 * The fields `series` and `privacyLoss` of /api/result. The page draws `answer` and `card`, so
 * these are for programs that read them.
 */
import { personLossText } from '@scs/protocol/privacy';
import type { MeasureDisplay } from '@scs/client/query';
import { nearestPossible, plusOrMinus } from '@scs/client/sql';
import type { ResultFacts } from '@scs/client/tasks';
import type { ModelCard } from '@scs/client/results';
import type { ChartPoint, ChartSeries, ResultView } from '../api.ts';
import type { UnitReader } from '../sql/sql-view.ts';

interface PrintedResult extends Pick<ResultFacts, 'privacyLoss'> {
  readonly halfWidth95: number;
  readonly cells: readonly {
    label: string;
    count?: number;
    measures?: readonly (MeasureDisplay & { measure: string; label?: string; unit?: string })[];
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

const counts = ({ cells, halfWidth95: width }: PrintedResult): ChartSeries => ({
  title: 'Subjects',
  unit: 'people',
  note: noiseNote(width),
  range: INTERVAL,
  points: cells.map(({ label, count }) => {
    if (count === undefined) return { label };
    const { value, low, high } = nearestPossible(count, plusOrMinus(count, width));
    return { label, value, from: low, to: high };
  }),
});
const quantileSeries = (hasInterval: boolean): Pick<ChartSeries, 'range' | 'note'> =>
  hasInterval
    ? {
        range: INTERVAL,
        note: "The interval is in steps of the attribute's grid.",
      }
    : { note: 'This result holds no interval: noise may have chosen any step of the grid with a rank nearby.' };
const measures = ({ cells }: PrintedResult, unitOf: UnitReader): ChartSeries[] =>
  (cells.find((cell) => cell.measures)?.measures ?? []).map(({ measure, label: meaning, unit, note }, index) => ({
    title: meaning ? `${meaning}: ${measure.split(' of ')[0]}` : measure,
    ...unitOf(unit),
    ...(measure.startsWith('quantile')
      ? quantileSeries(note === undefined)
      : { range: INTERVAL, note: `Computed with ${note}${unit ? `, in ${unit}` : ''}.` }),
    points: cells.map(({ label, measures: cellMeasures }): ChartPoint => {
      const { value, from, to, below } = cellMeasures?.[index] ?? {};
      return { label, value: numberOf(value), from: numberOf(from), to: numberOf(to ?? below) };
    }),
  }));
const sums = ({ vector }: PrintedResult): ChartSeries[] => {
  if (!vector?.values) return [];
  const { values, names, intervals, note, halfWidth95: width } = vector;
  const points = values.map((value, i) => ({
    label: names?.[i] ?? String(i),
    value: value ?? undefined,
    ...intervals?.[i],
  }));
  return [{ title: 'Sums', note: `${noiseNote(width)}${note ? ` Note that ${note}.` : ''}`, range: INTERVAL, points }];
};

/** `json` is what `result -o json` prints for `spec.query` or `spec.compute`. */
export const querySeries = (json: string, unitOf: UnitReader): Pick<ResultView, 'series' | 'privacyLoss'> => {
  const printed = JSON.parse(json) as PrintedResult;
  const { privacyLoss: loss } = printed;
  return {
    privacyLoss: loss && personLossText(loss, loss.vaults),
    series: [...sums(printed), ...measures(printed, unitOf), counts(printed)],
  };
};

export const WEIGHTS_NOTE = 'How much the log-odds change as a feature goes from 0 to its bound.';
export const modelSeries = ({ model, features }: ModelCard): ChartSeries[] => {
  if (model.kind !== 'logistic') return [];
  const points = features.map(({ name }, i) => ({ label: name, value: model.weights[i] }));
  return [{ title: 'What speaks for a yes', note: WEIGHTS_NOTE, points }];
};

/** Kaplan-Meier curves, with their table. */
import { textsOf } from '@scs/protocol/core';
import type { SurvivalCurve } from '@scs/client';
import { medianText, type FitAnswer, type FitNumbers } from '@scs/client/fit';
import { formatRoughly } from '@scs/client/sql';
import { curvesOf } from '@scs/console/figures';
import { EMPTY, inPercent, intervalCell, marginCell, numberText, pCell } from './cells.ts';
import { dataOf, longCsv, type Datum } from './csv.ts';
import type { Names } from './names.ts';
import { COMPLETE_CASES, leadOf } from './regression.ts';
import {
  rowsBesideTruth,
  type Cell,
  type Findings,
  type Picture,
  type Row,
  type Section,
  type Table,
} from './section.ts';
import { drawn } from './svg.ts';

const KAPLAN_MEIER =
  "Survival was estimated by the Kaplan-Meier method, from noised counts of events and censorings in equal steps of time. People without the event were censored at the end of their follow-up. Where noise made a curve rise, its points were pooled by isotonic regression. The bands combine Greenwood's variance with that of the noise.";
const LOG_RANK = 'Curves were compared by a log-rank test that allows for the noise.';
const BANDS =
  "Bands are pointwise 95 % confidence intervals for sampling error and noise. The noise adds up over time, so it can part the curves late. A number at risk is for the step that ends at its time, so it includes that step's events.";
const BY_PERIOD =
  'To check for proportional hazards, the unadjusted hazard ratio was also estimated in each half of the compared time.';

const curveData = (curve: SurvivalCurve): Datum[] => {
  const { group, people, events, median, hazardRatio, hazardRatioByPeriod: periods, censoredEarly, points } = curve;
  const figures = {
    people,
    events,
    median,
    hazard_ratio: hazardRatio,
    hazard_ratio_until: hazardRatio?.until,
    censored_early: censoredEarly,
    hazard_ratio_split: periods?.split,
    hazard_ratio_early: periods?.early,
    hazard_ratio_late: periods?.late,
  };
  const ofPoints = points.flatMap((point) =>
    dataOf({ variable: 'time', level: String(point.time), group }, { survival: point, at_risk: point.atRisk }),
  );
  return [...dataOf({ group }, figures), ...ofPoints];
};

const survivalData = ({ people, incomplete, curves, logRank }: FitNumbers): Datum[] => [
  ...dataOf({}, { people, incomplete, log_rank_p: logRank?.p }),
  ...curves.flatMap(curveData),
];

/** The reference curve is the one whose hazard ratio has no uncertainty. */
const isReference = ({ hazardRatio }: SurvivalCurve): boolean =>
  hazardRatio !== undefined && hazardRatio.low === hazardRatio.high;

const ratioCell = (curve: SurvivalCurve): Cell =>
  isReference(curve) ? { text: 'reference' } : intervalCell(curve.hazardRatio, true);

const comparedUntil = (curve: SurvivalCurve): string =>
  curve.hazardRatio && !isReference(curve) ? formatRoughly(curve.hazardRatio.until) : '';

const periodCell = (curve: SurvivalCurve, period: 'early' | 'late'): Cell => {
  const { hazardRatioByPeriod: ratios } = curve;
  if (!ratios) return isReference(curve) ? EMPTY : { text: 'too few events' };
  const when = `${period === 'early' ? 'until' : 'after'} ${formatRoughly(ratios.split)}`;
  return { text: `${when}: ${intervalCell(ratios[period], true).text}` };
};

const findingsOf = (
  { fit: { by = '', event = '' }, statistics, withoutNoise }: FitAnswer,
  { quoted, groupOf, versus }: Names,
): Findings | undefined => {
  const reference = statistics.curves.find(isReference)?.group ?? '';
  // The ratios without noise are comparable only if they have the same reference.
  const exact = withoutNoise?.curves.find(isReference)?.group === reference ? withoutNoise.curves : [];
  const items = statistics.curves
    .filter((curve) => curve.hazardRatio && !isReference(curve))
    .map((curve) => ({
      label: `${groupOf(by, curve.group!)} vs ${groupOf(by, reference)}`,
      where: `${versus(by, curve.group!, reference)} until time ${comparedUntil(curve)}`,
      estimate: curve.hazardRatio,
      truth: exact.find(({ group }) => group === curve.group)?.hazardRatio,
    }));
  if (items.length === 0) return undefined;
  return {
    subject: `The hazard of ${quoted(event)}`,
    measure: 'unadjusted hazard ratio',
    isRatio: true,
    items,
    notes: [],
  };
};

const atRiskNote = (curves: readonly SurvivalCurve[]): string => {
  const margin = Math.max(...curves.flatMap(({ points }) => points.map(({ atRisk }) => atRisk.high - atRisk.value)));
  return `The numbers at risk have noise of up to ±${numberText(margin)} each, so they can add up to more than the cohort.`;
};

const hasPeriods = ({ curves }: FitNumbers): boolean => curves.some(({ hazardRatioByPeriod }) => hazardRatioByPeriod);
const hasCensored = ({ curves }: FitNumbers): boolean => curves.some(({ censoredEarly }) => censoredEarly);

const groupName = (group: string | null, { by = '' }: FitAnswer['fit'], { groupOf }: Names): string =>
  group === null ? 'All' : groupOf(by, group);

/** The curve in each column of the table. Undefined where the numbers lack that group. */
type Columns = readonly (SurvivalCurve | undefined)[];

const row = (label: string, columns: Columns, cellOf: (curve: SurvivalCurve) => Cell): Row => ({
  label,
  cells: columns.map((curve) => (curve ? cellOf(curve) : EMPTY)),
});

/** The rows that describe each curve on its own. */
const summaryRows = (columns: Columns, { fit, statistics }: FitAnswer): Row[] => {
  const rows = [
    row('People', columns, ({ people }) => marginCell(people)),
    row('Events', columns, ({ events }) => marginCell(events)),
  ];
  if (hasCensored(statistics)) {
    const end = formatRoughly(Number(fit.columns?.[0]?.high));
    rows.push(row(`Censored before time ${end}`, columns, ({ censoredEarly }) => marginCell(censoredEarly)));
  }
  const { curves } = statistics;
  const lastCommonPoint = Math.min(...curves.map(({ points }) => points.length)) - 1;
  const lastCommonTime = formatRoughly(curves[0]!.points[lastCommonPoint]!.time);
  rows.push(
    row('Median time (95 % CI)', columns, ({ median }) => ({ text: medianText(median) })),
    row(`Without the event at time ${lastCommonTime}, % (95 % CI)`, columns, ({ points }) => {
      const point = points[lastCommonPoint];
      return intervalCell(point && inPercent(point));
    }),
  );
  return rows;
};

const comparisonRows = (columns: Columns, logRankP: number | undefined, showsPeriods: boolean): Row[] => {
  const details = [row('Compared until time', columns, (curve) => ({ text: comparedUntil(curve) }))];
  if (showsPeriods)
    details.push(
      row('First half', columns, (curve) => periodCell(curve, 'early')),
      row('Second half', columns, (curve) => periodCell(curve, 'late')),
    );
  return [
    row('Unadjusted hazard ratio (95 % CI)', columns, ratioCell),
    ...details.map((one) => ({ ...one, isIndented: true })),
    row('Log-rank test of all curves, p', columns, (curve) => (curve === columns.at(-1) ? pCell(logRankP) : EMPTY)),
  ];
};

const survivalTable = (answer: FitAnswer, names: Names): Table => {
  const { fit, statistics, withoutNoise } = answer;
  const { curves } = statistics;
  const rowsOf = (from: FitNumbers): Row[] => {
    // The truth may have curves that the noise hides.
    const columns = curves.map(({ group }) => from.curves.find((one) => one.group === group));
    const rows = summaryRows(columns, answer);
    if (curves.length > 1) rows.push(...comparisonRows(columns, from.logRank?.p, hasPeriods(statistics)));
    return rows;
  };
  const notes = [`Time: ${names.withUnit(fit.time ?? '')}.`];
  if (hasCensored(statistics)) notes.push('People who were censored within the last step count in part.');
  return {
    caption: `${names.labelOf(fit.event ?? '')}: events and survival`,
    headings: ['Measure', ...curves.map(({ group }) => groupName(group, fit, names))],
    rows: rowsBesideTruth(rowsOf, statistics, withoutNoise),
    notes: [...notes, ...textsOf(answer.notes)],
  };
};

const curvesPicture = (answer: FitAnswer, names: Names): Picture => {
  const { fit, statistics, withoutNoise } = answer;
  const curves = curvesOf(answer).map((curve) => {
    const exact = withoutNoise?.curves.find(({ group }) => group === curve.group);
    return {
      ...curve,
      group: curve.group && groupName(curve.group, fit, names),
      withoutNoise: exact?.points.slice(0, curve.points.length),
    };
  });
  const byGroup = fit.by ? ` by group (${names.labelOf(fit.by)})` : '';
  const notes = [BANDS, atRiskNote(statistics.curves)];
  if (withoutNoise) notes.push('Circles show the curves without noise.');
  return {
    caption: `${names.labelOf(fit.event ?? '')}: Kaplan-Meier curves${byGroup}`,
    svg: drawn({ time: names.withUnit(fit.time ?? ''), curves }),
    notes,
  };
};

const methodsOf = ({ fit, statistics }: FitAnswer, { quoted }: Names): string[] => {
  const { event = '', time = '', until } = fit;
  const sentences = [KAPLAN_MEIER];
  if (until)
    sentences.push(`The curves of ${quoted(event)} were censored where ${quoted(time)} reached ${numberText(until)}.`);
  if (statistics.logRank) sentences.push(LOG_RANK);
  if (hasPeriods(statistics)) sentences.push(BY_PERIOD);
  return [...sentences, COMPLETE_CASES];
};

export const survivalSection = (answer: FitAnswer, names: Names): Section => {
  const { statistics, withoutNoise } = answer;
  return {
    lead: leadOf(answer, 'Survival was estimated'),
    exhibits: statistics.curves.length > 0 ? [curvesPicture(answer, names), survivalTable(answer, names)] : [],
    findings: findingsOf(answer, names),
    methods: methodsOf(answer, names),
    csv: longCsv<FitNumbers>(survivalData, statistics, withoutNoise),
  };
};

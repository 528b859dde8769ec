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
import { rowsBesideTruth, type Cell, type Findings, type Row, type Section } from './section.ts';
import { drawn } from './svg.ts';

const KAPLAN_MEIER =
  "Survival was estimated by the Kaplan-Meier method, from noised counts of events and censorings in equal steps of time. People without the event were censored at the end of their follow-up. Where noise made a curve rise, its points were pooled by isotonic regression. The bands combine Greenwood's variance with that of the noise.";
const LOG_RANK = 'Curves were compared by a log-rank test that allows for the noise.';
const BANDS =
  "Bands are pointwise 95 % confidence intervals for sampling error and noise. The noise adds up over time, so it can part the curves late. A number at risk is for the step that ends at its time, so it includes that step's events.";
const BY_PERIOD =
  'To check for proportional hazards, the unadjusted hazard ratio was also estimated in each half of the compared time.';

const survivalData = ({ people: allPeople, incomplete, curves, logRank }: FitNumbers): Datum[] => [
  ...dataOf({}, { people: allPeople, incomplete, log_rank_p: logRank?.p }),
  ...curves.flatMap(
    ({ group, people, events, median, hazardRatio, hazardRatioByPeriod: periods, censoredEarly, points }) => [
      ...dataOf(
        { group },
        { people, events, median, hazard_ratio: hazardRatio, hazard_ratio_until: hazardRatio?.until },
      ),
      ...dataOf(
        { group },
        {
          censored_early: censoredEarly,
          hazard_ratio_split: periods?.split,
          hazard_ratio_early: periods?.early,
          hazard_ratio_late: periods?.late,
        },
      ),
      ...points.flatMap((point) =>
        dataOf({ variable: 'time', level: String(point.time), group }, { survival: point, at_risk: point.atRisk }),
      ),
    ],
  ),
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

export const survivalSection = (answer: FitAnswer, names: Names): Section => {
  const { labelOf, groupOf, withUnit, quoted } = names;
  const { statistics, withoutNoise } = answer;
  const { by = '', event = '', time = '', until } = answer.fit;
  const { curves } = statistics;
  const nameOf = (group: string | null): string => (group === null ? 'All' : groupOf(by, group));
  const hasPeriods = curves.some(({ hazardRatioByPeriod }) => hazardRatioByPeriod);
  const hasCensored = curves.some(({ censoredEarly }) => censoredEarly);
  const end = formatRoughly(Number(answer.fit.columns?.[0]?.high));
  const lastCommonPoint = Math.min(...curves.map(({ points }) => points.length)) - 1;
  const rowsOf = (from: FitNumbers): Row[] => {
    // The truth may have curves that the noise hides.
    const matchingCurves = curves.map(({ group }) => from.curves.find((one) => one.group === group));
    const row = (label: string, cellOf: (curve: SurvivalCurve) => Cell): Row => ({
      label,
      cells: matchingCurves.map((curve) => (curve ? cellOf(curve) : EMPTY)),
    });
    const periods = [
      row('First half', (curve) => periodCell(curve, 'early')),
      row('Second half', (curve) => periodCell(curve, 'late')),
    ];
    const compared = [
      row('Unadjusted hazard ratio (95 % CI)', ratioCell),
      { ...row('Compared until time', (curve) => ({ text: comparedUntil(curve) })), isIndented: true },
      ...(hasPeriods ? periods.map((one) => ({ ...one, isIndented: true })) : []),
      row('Log-rank test of all curves, p', (curve) =>
        curve === matchingCurves.at(-1) ? pCell(from.logRank?.p) : EMPTY,
      ),
    ];
    return [
      row('People', ({ people }) => marginCell(people)),
      row('Events', ({ events }) => marginCell(events)),
      ...(hasCensored ? [row(`Censored before time ${end}`, ({ censoredEarly }) => marginCell(censoredEarly))] : []),
      row('Median time (95 % CI)', ({ median }) => ({ text: medianText(median) })),
      row(
        `Without the event at time ${formatRoughly(curves[0]!.points[lastCommonPoint]!.time)}, % (95 % CI)`,
        ({ points }) => intervalCell(points[lastCommonPoint] && inPercent(points[lastCommonPoint])),
      ),
      ...(curves.length > 1 ? compared : []),
    ];
  };
  const exhibitsOf = (): Section['exhibits'] => {
    const named = curvesOf(answer).map((curve) => ({
      ...curve,
      group: curve.group && nameOf(curve.group),
      withoutNoise: withoutNoise?.curves
        .find(({ group }) => group === curve.group)
        ?.points.slice(0, curve.points.length),
    }));
    return [
      {
        caption: `${labelOf(event)}: Kaplan-Meier curves${by && ` by group (${labelOf(by)})`}`,
        svg: drawn({ time: withUnit(time), curves: named }),
        notes: [BANDS, atRiskNote(curves), ...(withoutNoise ? ['Circles show the curves without noise.'] : [])],
      },
      {
        caption: `${labelOf(event)}: events and survival`,
        headings: ['Measure', ...curves.map(({ group }) => nameOf(group))],
        rows: rowsBesideTruth(rowsOf, statistics, withoutNoise),
        notes: [
          `Time: ${withUnit(time)}.`,
          ...(hasCensored ? ['People who were censored within the last step count in part.'] : []),
          ...textsOf(answer.notes),
        ],
      },
    ];
  };
  return {
    lead: leadOf(answer, 'Survival was estimated'),
    exhibits: curves.length > 0 ? exhibitsOf() : [],
    findings: findingsOf(answer, names),
    methods: [
      KAPLAN_MEIER,
      ...(until
        ? [`The curves of ${quoted(event)} were censored where ${quoted(time)} reached ${numberText(until)}.`]
        : []),
      ...(statistics.logRank ? [LOG_RANK] : []),
      ...(hasPeriods ? [BY_PERIOD] : []),
      COMPLETE_CASES,
    ],
    csv: longCsv<FitNumbers>(survivalData, statistics, withoutNoise),
  };
};

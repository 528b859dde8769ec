/** A fit for the terminal. */
import type { Coefficient, Estimate, FitStatistics, SurvivalCurve } from '../../api.ts';
import { taskNotes } from '../../sql/output/notes.ts';
import { tableLines, type TextColumn } from '../../sql/output/text.ts';
import { formatRoughly } from '../../sql/output/values.ts';
import { fitWarnings, type FitAnswer } from '../answer.ts';
import { curveChart } from './curve-chart.ts';
import { countText, estimateText, estimateTexts, pText } from './figures.ts';

const columnsOver =
  <Row>(rows: readonly Row[]) =>
  (heading: string, cell: (row: Row, index: number) => string | undefined, alignRight = true): TextColumn[] => {
    const cells = rows.map(cell);
    return cells.every((text) => text === undefined)
      ? []
      : [{ cells: [heading, ...cells.map((text) => text ?? '')], alignRight }];
  };

const coefficientLines = (coefficients: readonly Coefficient[], plain: readonly Coefficient[] = []): string[] => {
  const column = columnsOver(coefficients);
  return tableLines([
    ...column('', ({ term }) => term, false),
    ...column('coef', (one) => estimateTexts(one).value),
    ...column('std err', (one) => estimateTexts(one).shown(one.standardError, Math.ceil)),
    ...column('P>|z|', ({ p }) => pText(p)),
    ...column('95 %', (one) => estimateTexts(one).interval, false),
    ...column('odds ratio', ({ oddsRatio }) => oddsRatio && estimateText(oddsRatio, true), false),
    ...column('without noise', (_, i) => plain[i] && estimateText(plain[i]), false),
  ]);
};

const lookalikeLines = ({ fit: { label = '' }, statistics: { lookalike }, withoutNoise }: FitAnswer): string[] => {
  if (!lookalike) return [];
  const { terms, labelled } = lookalike;
  const plain = withoutNoise?.lookalike?.terms ?? [];
  const column = columnsOver(terms);
  return [
    ...tableLines([
      ...column('', ({ term }) => term, false),
      ...column(`mean if ${label}`, (one) => estimateText(one.labelled), false),
      ...column('mean of the others', ({ others }) => estimateText(others), false),
      ...column('coef', ({ coefficient }) => formatRoughly(coefficient)),
      ...column('without noise', (_, i) => plain[i] && formatRoughly(plain[i].coefficient)),
    ]),
    '',
    `${label} is true of ${countText(labelled)} people.`,
  ];
};

const medianText = ({ value, low, high }: Estimate): string => {
  const interval =
    high < Infinity ? `${formatRoughly(low)} to ${formatRoughly(high)}` : `at least ${formatRoughly(low)}`;
  return `${value < Infinity ? formatRoughly(value) : 'not reached'} (${interval})`;
};

const ratioText = (ratio: Estimate): string => (ratio.low === ratio.high ? '1' : estimateText(ratio, true));

/** `at` is the index of the time whose survival is shown. */
const curveLines = ({ curves, logRank }: FitStatistics, by: string, at: number): string[] => {
  const column = columnsOver(curves);
  const survival = `survival at ${formatRoughly(curves[0]?.points[at]?.time ?? 0)}`;
  return [
    ...tableLines([
      ...column(by, ({ group }) => group ?? undefined, false),
      ...column('people', ({ people }) => countText(people)),
      ...column('events', ({ events }) => countText(events)),
      ...column('median', ({ median }) => medianText(median), false),
      ...column(survival, ({ points }) => points[at] && estimateText(points[at]), false),
      ...column('hazard ratio', ({ hazardRatio }) => hazardRatio && ratioText(hazardRatio), false),
    ]),
    ...(logRank
      ? [
          `Log-rank test: chi-square ${formatRoughly(logRank.chiSquare)}, df ${logRank.degreesOfFreedom}, p ${pText(logRank.p)}`,
        ]
      : []),
  ];
};

const lastCommonTime = (curves: readonly SurvivalCurve[]): number =>
  Math.min(...curves.map(({ points }) => points.length)) - 1;

const survivalSections = ({ fit: { time = '', by = '', until }, statistics, withoutNoise }: FitAnswer): string[][] => {
  const { curves } = statistics;
  const last = lastCommonTime([...curves, ...(withoutNoise?.curves ?? [])]);
  // Few people are left at the end of a range, but --until names the time that matters.
  const at = until === undefined ? Math.ceil(last / 2) : last;
  return [
    curves.length > 0 ? [...curveChart(curves, time), '', ...curveLines(statistics, by, at)] : [],
    withoutNoise?.curves.length ? ['Without noise:', ...curveLines(withoutNoise, by, at)] : [],
  ];
};

const TITLES = {
  linear: 'Linear regression of',
  logistic: 'Logistic regression of',
  trees: 'Boosted trees for',
  survival: 'Survival until',
};

const summaryLines = ({ fit: { kind, label, event }, statistics, withoutNoise }: FitAnswer): string[] => {
  const { people, incomplete, auc } = statistics;
  const title = statistics.lookalike ? 'Linear discriminant of' : TITLES[kind];
  const leftOut = incomplete ? `. Left out for a NULL: ${countText(incomplete)}` : '';
  const plainAuc = withoutNoise?.auc ? `, and ${withoutNoise.auc.value} without noise` : '';
  return [
    ...(people ? [`${title} ${label ?? event}, over ${countText(people)} people${leftOut}.`] : []),
    ...(auc ? [`AUC ${estimateText(auc)}${plainAuc}.`] : []),
  ];
};

export const fitLines = (answer: FitAnswer, now: Date): string[] => {
  const { statistics, withoutNoise, notes } = answer;
  const plain = withoutNoise?.coefficients ?? [];
  const sections = [
    fitWarnings(answer),
    summaryLines(answer),
    statistics.coefficients.length === 0 && plain.length > 0
      ? ['Without noise:', ...coefficientLines(plain)]
      : coefficientLines(statistics.coefficients, plain),
    lookalikeLines(answer),
    ...survivalSections(answer),
    statistics.people ? notes.map((note) => `- ${note}`) : [],
    taskNotes({ ...answer, tables: [] }, now),
  ];
  return sections.filter((lines) => lines.length > 0).flatMap((lines, i) => (i === 0 ? lines : ['', ...lines]));
};

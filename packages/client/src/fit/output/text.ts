/** A fit for the terminal. The console shows the same tables. */
import { textsOf } from '@scs/protocol/core';
import type { Coefficient, Estimate, SurvivalCurve } from '@scs/statistics/estimates';
import type { FitNumbers } from '@scs/statistics/fit';
import { formatRoughly, roundDown } from '@scs/statistics/numbers';
import { escapeControls } from '@scs/runtime/escapes';
import { briefNotes } from '../../sql/output/brief-notes.ts';
import { clippingOfFit, closingLines } from '../../sql/output/closing-line.ts';
import { taskNotes } from '../../sql/output/notes.ts';
import { tableLines, type TextColumn, type TextStyle } from '../../sql/output/text.ts';
import { briefFitWarnings, fitWarnings, type FitAnswer } from '../answer.ts';
import { columnPictures, pictureLegend, qualityLines } from './card.ts';
import { curveChart } from './curve-chart.ts';
import { countText, effectText, estimateText, estimateTexts, markText, pText } from './figures.ts';

interface FitTable {
  readonly title: string;
  readonly columns: readonly TextColumn[];
  readonly below: readonly string[];
}
const WITHOUT_NOISE = 'Without noise';

interface ColumnSpec<Row> {
  readonly heading: string;
  readonly cell: (row: Row, index: number) => string | undefined;
  readonly alignRight?: boolean;
}

/** Fills each column from the rows. A column is left out if none of its cells is defined. */
const fillColumns = <Row>(rows: readonly Row[], specs: readonly ColumnSpec<Row>[]): TextColumn[] =>
  specs.flatMap(({ heading, cell, alignRight = false }) => {
    const cells = rows.map(cell);
    if (cells.every((text) => text === undefined)) return [];
    return [{ cells: [heading, ...cells.map((text) => text ?? '')], alignRight }];
  });

const ratioCell = (ratio: Estimate | undefined): string | undefined => ratio && effectText(ratio, true);

/** A trial on local files also has the `exact` coefficients, which are fitted without noise. */
const coefficientColumns = (coefficients: readonly Coefficient[], exact: readonly Coefficient[] = []): TextColumn[] =>
  fillColumns(coefficients, [
    { heading: '', cell: ({ term }) => term },
    { heading: 'coef', cell: (row) => estimateTexts(row).value, alignRight: true },
    { heading: 'std err', cell: (row) => estimateTexts(row).shown(row.standardError, Math.ceil), alignRight: true },
    { heading: 'P>|z|', cell: ({ p }) => pText(p), alignRight: true },
    { heading: '95 %', cell: (row) => estimateTexts(row).interval + markText(row) },
    { heading: 'odds ratio', cell: ({ oddsRatio }) => ratioCell(oddsRatio) },
    { heading: 'hazard ratio', cell: ({ hazardRatio }) => ratioCell(hazardRatio) },
    { heading: 'rate ratio', cell: ({ rateRatio }) => ratioCell(rateRatio) },
    { heading: 'without noise', cell: (_, i) => exact[i] && estimateText(exact[i].hazardRatio ?? exact[i]) },
  ]);

const coefficientTable = ({ statistics: { coefficients }, withoutNoise }: FitAnswer): FitTable => {
  const exact = withoutNoise?.coefficients ?? [];
  if (coefficients.length === 0) return { title: WITHOUT_NOISE, columns: coefficientColumns(exact), below: [] };
  return { title: 'Coefficients', columns: coefficientColumns(coefficients, exact), below: [] };
};

const testTable = ({ jointTests = [] }: FitNumbers): FitTable => {
  const columns = fillColumns(jointTests, [
    { heading: 'joint test', cell: (test) => test.of },
    { heading: 'chi-square', cell: (test) => test.chiSquare.toFixed(1), alignRight: true },
    { heading: 'df', cell: (test) => String(test.degreesOfFreedom), alignRight: true },
    { heading: 'p', cell: (test) => pText(test.p) + markText(test), alignRight: true },
  ]);
  return { title: 'Joint tests', columns, below: [] };
};

const RISK_ROWS = ['unexposed', 'exposed', 'difference', 'ratio'] as const;

const riskText = (risks: NonNullable<FitNumbers['risks']>, row: (typeof RISK_ROWS)[number]): string => {
  const estimate = risks[row];
  return estimate ? effectText(estimate, row === 'ratio') : 'not estimable';
};

const riskTables = ({ statistics: { risks }, withoutNoise }: FitAnswer): FitTable[] => {
  if (!risks) return [];
  const names = {
    unexposed: `without ${risks.of}`,
    exposed: `with ${risks.of}`,
    difference: 'difference',
    ratio: 'ratio',
  };
  const columns = fillColumns(RISK_ROWS, [
    { heading: 'adjusted risk', cell: (row) => names[row] },
    { heading: 'estimate (95 %)', cell: (row) => riskText(risks, row) },
    { heading: 'p', cell: (row) => (row === 'difference' ? pText(risks.p) : ''), alignRight: true },
    { heading: 'without noise', cell: (row) => withoutNoise?.risks && riskText(withoutNoise.risks, row) },
  ]);
  return [{ title: 'Adjusted risks', columns, below: [] }];
};

const lookalikeTables = ({ fit: { label = '' }, statistics: { lookalike }, withoutNoise }: FitAnswer): FitTable[] => {
  if (!lookalike) return [];
  const { terms, labelled } = lookalike;
  const exact = withoutNoise?.lookalike?.terms ?? [];
  const columns = fillColumns(terms, [
    { heading: '', cell: (row) => row.term },
    { heading: `mean if ${label}`, cell: (row) => estimateText(row.labelled) },
    { heading: 'mean of the others', cell: (row) => estimateText(row.others) },
    { heading: 'coef', cell: (row) => formatRoughly(row.coefficient), alignRight: true },
    { heading: 'without noise', cell: (_, i) => exact[i] && formatRoughly(exact[i].coefficient), alignRight: true },
  ]);
  return [{ title: 'Features', columns, below: ['', `${label} is true of ${countText(labelled)} people.`] }];
};

const effectTables = ({ statistics: { model, card } }: FitAnswer): FitTable[] => {
  if (model?.kind !== 'predictor' || !card) return [];
  const columns = fillColumns(columnPictures(model, card), [
    { heading: '', cell: (row) => row.column },
    { heading: 'importance', cell: (row) => row.importance, alignRight: true },
    { heading: 'class', cell: (row) => row.class },
    { heading: 'effect', cell: (row) => row.picture },
    { heading: 'lowest', cell: (row) => row.lowest },
    { heading: 'highest', cell: (row) => row.highest },
    { heading: 'if missing', cell: (row) => row.missing, alignRight: true },
  ]);
  return [{ title: 'Effects', columns, below: ['', ...pictureLegend(model)] }];
};

export const medianText = ({ value, low, high }: Estimate): string => {
  const interval =
    high < Infinity ? `${formatRoughly(low)} to ${formatRoughly(high)}` : `at least ${formatRoughly(low)}`;
  return `${value < Infinity ? formatRoughly(value) : 'not reached'} (${interval})`;
};

const hazardRatioText = (ratio: NonNullable<SurvivalCurve['hazardRatio']>): string =>
  ratio.low === ratio.high ? '1' : `${estimateText(ratio, true)} until ${formatRoughly(ratio.until)}`;

/** `at` is the index of the time whose survival is shown. */
const curveTable = (title: string, { curves, logRank }: FitNumbers, by: string, at: number): FitTable => {
  const time = formatRoughly(curves[0]?.points[at]?.time ?? 0);
  const columns = fillColumns(curves, [
    { heading: by, cell: ({ group }) => group ?? undefined },
    { heading: 'people', cell: ({ people }) => countText(people), alignRight: true },
    { heading: 'events', cell: ({ events }) => countText(events), alignRight: true },
    { heading: 'median', cell: ({ median }) => medianText(median) },
    { heading: `survival at ${time}`, cell: ({ points }) => points[at] && estimateText(points[at]) },
    { heading: 'hazard ratio', cell: ({ hazardRatio }) => hazardRatio && hazardRatioText(hazardRatio) },
  ]);
  if (!logRank) return { title, columns, below: [] };
  const test = `Log-rank test: chi-square ${formatRoughly(logRank.chiSquare)}, df ${logRank.degreesOfFreedom}, p ${pText(logRank.p)}`;
  return { title, columns, below: [test] };
};

const curveTables = ({ fit: { by = '', until }, statistics, withoutNoise }: FitAnswer): FitTable[] => {
  const allCurves = [...statistics.curves, ...(withoutNoise?.curves ?? [])];
  const lastCommonIndex = Math.min(...allCurves.map(({ points }) => points.length)) - 1;
  // Few people are left at the end of a range, but --until names the time that matters.
  const at = until === undefined ? Math.ceil(lastCommonIndex / 2) : lastCommonIndex;
  const tables = [curveTable('Estimates, with 95 % intervals', statistics, by, at)];
  if (withoutNoise) tables.push(curveTable(WITHOUT_NOISE, withoutNoise, by, at));
  return tables;
};

const percentText = (share: number | undefined): string | undefined =>
  share === undefined ? undefined : `${roundDown(100 * share)} %`;

const runsTable = ({ runs = [], trial }: FitAnswer): FitTable => {
  const columns = fillColumns(runs, [
    { heading: `${trial?.runs} runs`, cell: (row) => row.of },
    { heading: 'without noise', cell: (row) => formatRoughly(row.withoutNoise), alignRight: true },
    { heading: 'bounded', cell: (row) => percentText(row.bounded), alignRight: true },
    {
      heading: 'typical error',
      cell: ({ typicalError }) => (typicalError === undefined ? '' : formatRoughly(typicalError)),
      alignRight: true,
    },
    { heading: 'coverage', cell: (row) => percentText(row.coverage), alignRight: true },
    { heading: 'significant', cell: (row) => percentText(row.significant), alignRight: true },
  ]);
  const below = [
    "A feature's row is about its coef. Error and coverage are of the runs with a bounded interval.",
    'All runs have the same people, so they show noise alone.',
  ];
  return { title: 'Runs', columns, below };
};

export const fitTables = (answer: FitAnswer): FitTable[] => {
  const tables = [
    coefficientTable(answer),
    testTable(answer.statistics),
    ...riskTables(answer),
    ...lookalikeTables(answer),
    ...effectTables(answer),
    ...curveTables(answer),
    runsTable(answer),
  ];
  return tables.filter(({ columns }) => columns.length > 0);
};

const TITLES = {
  linear: 'Linear regression of',
  logistic: 'Logistic regression of',
  poisson: 'Poisson regression of',
  predictor: 'Predictor of',
  trees: 'Boosted trees for',
  survival: 'Survival until',
  cox: 'Proportional hazards of',
};

export const fitTitle = ({ kind, label, event }: FitAnswer['fit'], isJoined: boolean): string =>
  `${isJoined ? 'Linear discriminant of' : TITLES[kind]} ${label ?? event}`;

export const summaryLines = (answer: FitAnswer, opening: string): string[] => {
  const { statistics, withoutNoise } = answer;
  const { people, events, incomplete, auc, card, model } = statistics;
  const withEvent = events ? `, ${countText(events)} with the event` : '';
  const cause = model?.kind === 'predictor' ? 'a missing label' : 'a NULL';
  const leftOut = incomplete ? `. Left out for ${cause}: ${countText(incomplete)}` : '';
  const plainAuc = withoutNoise?.auc ? `, and ${withoutNoise.auc.value} without noise` : '';
  return [
    ...(people ? [`${opening} over ${countText(people)} people${withEvent}${leftOut}.`] : []),
    ...qualityLines(answer),
    ...(auc && !card ? [`AUC ${estimateText(auc)}${plainAuc}.`] : []),
  ];
};

const warningLines = (answer: FitAnswer, { isBrief, tool }: TextStyle): string[] => {
  if (!isBrief) return textsOf(fitWarnings(answer));
  const warnings = briefNotes(answer.warnings, { tool });
  return textsOf(briefFitWarnings({ ...answer, warnings }, tool));
};

const fitTableLines = ({ title, columns, below }: FitTable): string[] => {
  const lines = [...tableLines(columns), ...below.map(escapeControls)];
  return title === WITHOUT_NOISE ? [`${title}:`, ...lines] : lines;
};

const noteLines = ({ statistics, notes }: FitAnswer, { isBrief, tool }: TextStyle): string[] => {
  // A suppressed fit has no numbers to explain, but mixed units also spoil the fit without noise.
  const shown = statistics.people ? notes : notes.filter(({ code }) => code === 'units-differ');
  return textsOf(isBrief ? briefNotes(shown, { tool }) : shown).map((note) => `- ${escapeControls(note)}`);
};

const costLines = (answer: FitAnswer, now: Date, { isBrief, tool }: TextStyle): string[] => {
  const withoutTables = { ...answer, tables: [] };
  if (isBrief) return closingLines(withoutTables, clippingOfFit(answer.notes), now, tool);
  return tool === 'study' ? [] : textsOf(taskNotes(withoutTables, now));
};

/** The whole printout, with an empty line between its sections. */
export const fitLines = (answer: FitAnswer, now: Date, style: TextStyle = {}): string[] => {
  const { fit, statistics } = answer;
  const sections = [
    warningLines(answer, style),
    summaryLines(answer, `${fitTitle(fit, statistics.lookalike !== undefined)},`),
    statistics.curves.length > 0 ? curveChart(statistics.curves, fit.time ?? '') : [],
    ...fitTables(answer).map(fitTableLines),
    noteLines(answer, style),
    costLines(answer, now, style),
  ];
  return sections.filter((lines) => lines.length > 0).flatMap((lines, i) => (i === 0 ? lines : ['', ...lines]));
};

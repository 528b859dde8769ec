/** A fit for the terminal. The console shows the same tables. */
import { textsOf } from '@scs/protocol/core';
import type { Coefficient, Estimate, SurvivalCurve } from '@scs/statistics/estimates';
import type { FitNumbers } from '@scs/statistics/fit';
import { formatRoughly, roundDown } from '@scs/statistics/numbers';
import { briefNotes } from '../../sql/output/brief-notes.ts';
import { clippingOfFit, closingLines } from '../../sql/output/closing-line.ts';
import { taskNotes } from '../../sql/output/notes.ts';
import { tableLines, type TextColumn, type TextStyle } from '../../sql/output/text.ts';
import { briefFitWarnings, fitWarnings, type FitAnswer } from '../answer.ts';
import { curveChart } from './curve-chart.ts';
import { countText, effectText, estimateText, estimateTexts, markText, pText } from './figures.ts';

interface FitTable {
  readonly title: string;
  readonly columns: readonly TextColumn[];
  readonly below: readonly string[];
}
const WITHOUT_NOISE = 'Without noise';

const columnsOver =
  <Row>(rows: readonly Row[]) =>
  (heading: string, cell: (row: Row, index: number) => string | undefined, alignRight = true): TextColumn[] => {
    const cells = rows.map(cell);
    return cells.every((text) => text === undefined)
      ? []
      : [{ cells: [heading, ...cells.map((text) => text ?? '')], alignRight }];
  };

const coefficientColumns = (coefficients: readonly Coefficient[], plain: readonly Coefficient[] = []): TextColumn[] => {
  const column = columnsOver(coefficients);
  return [
    ...column('', ({ term }) => term, false),
    ...column('coef', (one) => estimateTexts(one).value),
    ...column('std err', (one) => estimateTexts(one).shown(one.standardError, Math.ceil)),
    ...column('P>|z|', ({ p }) => pText(p)),
    ...column('95 %', (one) => estimateTexts(one).interval + markText(one), false),
    ...column('odds ratio', ({ oddsRatio }) => oddsRatio && effectText(oddsRatio, true), false),
    ...column('hazard ratio', ({ hazardRatio }) => hazardRatio && effectText(hazardRatio, true), false),
    ...column('rate ratio', ({ rateRatio }) => rateRatio && effectText(rateRatio, true), false),
    ...column('without noise', (_, i) => plain[i] && estimateText(plain[i].hazardRatio ?? plain[i]), false),
  ];
};

const testTable = ({ jointTests = [] }: FitNumbers): FitTable => {
  const column = columnsOver(jointTests);
  const columns = [
    ...column('joint test', ({ of }) => of, false),
    ...column('chi-square', ({ chiSquare }) => chiSquare.toFixed(1)),
    ...column('df', ({ degreesOfFreedom }) => String(degreesOfFreedom)),
    ...column('p', (test) => pText(test.p) + markText(test)),
  ];
  return { title: 'Joint tests', columns, below: [] };
};

const riskTables = ({ statistics: { risks }, withoutNoise }: FitAnswer): FitTable[] => {
  if (!risks) return [];
  const names = {
    unexposed: `without ${risks.of}`,
    exposed: `with ${risks.of}`,
    difference: 'difference',
    ratio: 'ratio',
  };
  const textOf = (of: typeof risks, row: keyof typeof names): string =>
    of[row] ? effectText(of[row], row === 'ratio') : 'not estimable';
  const column = columnsOver(['unexposed', 'exposed', 'difference', 'ratio'] as const);
  const columns = [
    ...column('adjusted risk', (row) => names[row], false),
    ...column('estimate (95 %)', (row) => textOf(risks, row), false),
    ...column('p', (row) => (row === 'difference' ? pText(risks.p) : '')),
    ...column('without noise', (row) => withoutNoise?.risks && textOf(withoutNoise.risks, row), false),
  ];
  return [{ title: 'Adjusted risks', columns, below: [] }];
};

const lookalikeTables = ({ fit: { label = '' }, statistics: { lookalike }, withoutNoise }: FitAnswer): FitTable[] => {
  if (!lookalike) return [];
  const { terms, labelled } = lookalike;
  const plain = withoutNoise?.lookalike?.terms ?? [];
  const column = columnsOver(terms);
  const columns = [
    ...column('', ({ term }) => term, false),
    ...column(`mean if ${label}`, (one) => estimateText(one.labelled), false),
    ...column('mean of the others', ({ others }) => estimateText(others), false),
    ...column('coef', ({ coefficient }) => formatRoughly(coefficient)),
    ...column('without noise', (_, i) => plain[i] && formatRoughly(plain[i].coefficient)),
  ];
  return [{ title: 'Features', columns, below: ['', `${label} is true of ${countText(labelled)} people.`] }];
};

export const medianText = ({ value, low, high }: Estimate): string => {
  const interval =
    high < Infinity ? `${formatRoughly(low)} to ${formatRoughly(high)}` : `at least ${formatRoughly(low)}`;
  return `${value < Infinity ? formatRoughly(value) : 'not reached'} (${interval})`;
};

const ratioText = (ratio: NonNullable<SurvivalCurve['hazardRatio']>): string =>
  ratio.low === ratio.high ? '1' : `${estimateText(ratio, true)} until ${formatRoughly(ratio.until)}`;

/** `at` is the index of the time whose survival is shown. */
const curveTable = (title: string, { curves, logRank }: FitNumbers, by: string, at: number): FitTable => {
  const column = columnsOver(curves);
  const survival = `survival at ${formatRoughly(curves[0]?.points[at]?.time ?? 0)}`;
  return {
    title,
    columns: [
      ...column(by, ({ group }) => group ?? undefined, false),
      ...column('people', ({ people }) => countText(people)),
      ...column('events', ({ events }) => countText(events)),
      ...column('median', ({ median }) => medianText(median), false),
      ...column(survival, ({ points }) => points[at] && estimateText(points[at]), false),
      ...column('hazard ratio', ({ hazardRatio }) => hazardRatio && ratioText(hazardRatio), false),
    ],
    below: logRank
      ? [
          `Log-rank test: chi-square ${formatRoughly(logRank.chiSquare)}, df ${logRank.degreesOfFreedom}, p ${pText(logRank.p)}`,
        ]
      : [],
  };
};

const lastCommonTime = (curves: readonly SurvivalCurve[]): number =>
  Math.min(...curves.map(({ points }) => points.length)) - 1;

const percentText = (share: number | undefined) => (share === undefined ? undefined : `${roundDown(100 * share)} %`);

const runsTable = ({ runs = [], trial }: FitAnswer): FitTable => {
  const column = columnsOver(runs);
  const columns = [
    ...column(`${trial?.runs} runs`, ({ of }) => of, false),
    ...column('without noise', ({ withoutNoise }) => formatRoughly(withoutNoise)),
    ...column('bounded', ({ bounded }) => percentText(bounded)),
    ...column('typical error', ({ typicalError }) => (typicalError === undefined ? '' : formatRoughly(typicalError))),
    ...column('coverage', ({ coverage }) => percentText(coverage)),
    ...column('significant', ({ significant }) => percentText(significant)),
  ];
  const below = [
    "A feature's row is about its coef. Error and coverage are of the runs with a bounded interval.",
    'All runs have the same people, so they show noise alone.',
  ];
  return { title: 'Runs', columns, below };
};

export const fitTables = (answer: FitAnswer): FitTable[] => {
  const { statistics, withoutNoise } = answer;
  const { by = '', until } = answer.fit;
  const { coefficients, curves } = statistics;
  const plain = withoutNoise?.coefficients ?? [];
  const last = lastCommonTime([...curves, ...(withoutNoise?.curves ?? [])]);
  // Few people are left at the end of a range, but --until names the time that matters.
  const at = until === undefined ? Math.ceil(last / 2) : last;
  const tables = [
    coefficients.length > 0
      ? { title: 'Coefficients', columns: coefficientColumns(coefficients, plain), below: [] }
      : { title: WITHOUT_NOISE, columns: coefficientColumns(plain), below: [] },
    testTable(statistics),
    ...riskTables(answer),
    ...lookalikeTables(answer),
    curveTable('Estimates, with 95 % intervals', statistics, by, at),
    ...(withoutNoise ? [curveTable(WITHOUT_NOISE, withoutNoise, by, at)] : []),
    runsTable(answer),
  ];
  return tables.filter(({ columns }) => columns.length > 0);
};

const TITLES = {
  linear: 'Linear regression of',
  logistic: 'Logistic regression of',
  poisson: 'Poisson regression of',
  trees: 'Boosted trees for',
  survival: 'Survival until',
  cox: 'Proportional hazards of',
};

export const fitTitle = ({ kind, label, event }: FitAnswer['fit'], isJoined: boolean): string =>
  `${isJoined ? 'Linear discriminant of' : TITLES[kind]} ${label ?? event}`;

export const summaryLines = ({ statistics, withoutNoise }: FitAnswer, opening: string): string[] => {
  const { people, events, incomplete, auc } = statistics;
  const withEvent = events ? `, ${countText(events)} with the event` : '';
  const leftOut = incomplete ? `. Left out for a NULL: ${countText(incomplete)}` : '';
  const plainAuc = withoutNoise?.auc ? `, and ${withoutNoise.auc.value} without noise` : '';
  return [
    ...(people ? [`${opening} over ${countText(people)} people${withEvent}${leftOut}.`] : []),
    ...(auc ? [`AUC ${estimateText(auc)}${plainAuc}.`] : []),
  ];
};

export const fitLines = (answer: FitAnswer, now: Date, { isBrief, tool }: TextStyle = {}): string[] => {
  const { fit, statistics, notes } = answer;
  const withoutTables = { ...answer, tables: [] };
  const cost = tool === 'study' ? [] : textsOf(taskNotes(withoutTables, now));
  const sections = [
    textsOf(
      isBrief
        ? briefFitWarnings({ ...answer, warnings: briefNotes(answer.warnings, { tool }) }, tool)
        : fitWarnings(answer),
    ),
    summaryLines(answer, `${fitTitle(fit, statistics.lookalike !== undefined)},`),
    statistics.curves.length > 0 ? curveChart(statistics.curves, fit.time ?? '') : [],
    ...fitTables(answer).map(({ title, columns, below }) => [
      ...(title === WITHOUT_NOISE ? [`${title}:`] : []),
      ...tableLines(columns),
      ...below,
    ]),
    statistics.people ? textsOf(isBrief ? briefNotes(notes, { tool }) : notes).map((note) => `- ${note}`) : [],
    isBrief ? closingLines(withoutTables, clippingOfFit(notes), now, tool) : cost,
  ];
  return sections.filter((lines) => lines.length > 0).flatMap((lines, i) => (i === 0 ? lines : ['', ...lines]));
};

/** A regression: its forest plot, its table, and the sentences that name its estimator. */
import { textsOf } from '@scs/protocol/core';
import type { Coefficient, Estimate } from '@scs/client';
import { mainTerms, summaryLines, termName, type FitAnswer, type FitNumbers } from '@scs/client/fit';
import { effectsOf, RATIOS, capitalizeFirst } from '@scs/console/figures';
import { EMPTY, inPercent, intervalCell, LIST, NOISE_AND_SAMPLING, numberText, pCell, withMinus } from './cells.ts';
import { dataOf, longCsv, type Datum } from './csv.ts';
import type { Names } from './names.ts';
import { rowsBesideTruth, type Findings, type Picture, type Row, type Section, type Table } from './section.ts';
import { drawn } from './svg.ts';

type Fit = FitAnswer['fit'];
interface Term {
  readonly name: string;
  readonly label: string;
  /** Follows "higher" in a sentence. */
  readonly where: string;
  /** An interaction has two. */
  readonly columns: readonly string[];
}

const MODELS: Partial<Record<Fit['kind'], string>> = {
  linear: 'linear regression',
  logistic: 'logistic regression',
  poisson: 'Poisson regression',
  cox: 'proportional-hazards regression',
};
const WEIGHTED =
  "Regressions were generalised M-estimators with Mallows' weights, which give people with unusual covariates less weight and never depend on the outcome. They were fitted by Newton's method over noised sums. Wald's intervals and tests combined the variance of the noise with that of sampling, which was the sandwich estimate as far as the noise let it be measured.";
const UNWEIGHTED =
  'Regressions were fitted to noised sums, and their intervals inverted a test that allows for the noise.';
export const COMPLETE_CASES = 'People with a missing value in any variable of an analysis were left out of it.';

/**
 * Maps every possible term's name to its words, interactions included. A name can't simply be split
 * at its colon, since a value may have a colon.
 */
const termsOf = ({ columns = [] }: Fit, { labelOf, withUnit, levelOf, versus }: Names): Map<string, Term> => {
  const simple = columns.flatMap(({ name: column, values: [reference = '', ...others] = [] }): Term[] => {
    const whole = {
      name: column,
      label: (others.length > 0 ? labelOf : withUnit)(column),
      where: `with each further unit of “${withUnit(column)}”`,
      columns: [column],
    };
    const levels = others.map((value) => ({
      ...whole,
      name: termName({ column, value }),
      where: versus(column, value, reference),
      label:
        value === 'true' ? whole.label : `${whole.label}: ${levelOf(column, value)} vs ${levelOf(column, reference)}`,
    }));
    return [whole, ...levels];
  });
  const products = simple.flatMap((a) =>
    simple.map((b) => ({
      name: `${a.name}:${b.name}`,
      label: `${a.label} × ${b.label}`,
      where: `${b.where} (${a.label})`,
      columns: [...a.columns, ...b.columns],
    })),
  );
  return new Map([...products, ...simple].map((term) => [term.name, term]));
};

export const leadOf = (answer: FitAnswer, opening: string): string =>
  summaryLines(answer, opening).join(' ').replace('a NULL', 'a missing value').replaceAll(' ±', '\u00A0±');

const ratioOf = (one: Coefficient): Estimate | undefined => {
  const ratio = one.hazardRatio ?? one.oddsRatio ?? one.rateRatio;
  return ratio && { ...ratio, ...(one.noiseOnly && { noiseOnly: true }) };
};

/** The value of a CSV row noise_only. Only a number that may be biased gets that row. */
const markOf = (estimate: Estimate | undefined): 1 | undefined => (estimate?.noiseOnly ? 1 : undefined);

const regressionData = ({
  people,
  events,
  incomplete,
  auc,
  coefficients,
  jointTests = [],
  risks,
}: FitNumbers): Datum[] => [
  ...dataOf({}, { people, events, incomplete, auc }),
  ...coefficients.flatMap((one) =>
    dataOf(
      { variable: one.term },
      { coef: one, std_err: one.standardError, ratio: ratioOf(one), p: one.p, noise_only: markOf(one) },
    ),
  ),
  ...jointTests.flatMap(({ of, chiSquare, degreesOfFreedom, p }) =>
    dataOf({ variable: of }, { chi_square: chiSquare, df: degreesOfFreedom, joint_p: p }),
  ),
  ...dataOf(
    { variable: risks?.of },
    {
      risk_unexposed: risks?.unexposed,
      risk_exposed: risks?.exposed,
      risk_difference: risks?.difference,
      risk_ratio: risks && (risks.ratio ?? null),
      risk_p: risks?.p,
      risk_noise_only: markOf(risks?.difference),
    },
  ),
];

const riskRows = ({ risks }: FitNumbers): Row[] => {
  if (!risks) return [];
  return [
    { label: 'Risk if nobody is exposed, %', cells: [intervalCell(inPercent(risks.unexposed)), EMPTY] },
    { label: 'Risk if everybody is exposed, %', cells: [intervalCell(inPercent(risks.exposed)), EMPTY] },
    { label: 'Risk difference, percentage points', cells: [intervalCell(inPercent(risks.difference)), pCell(risks.p)] },
    { label: 'Risk ratio', cells: [intervalCell(risks.ratio, true), EMPTY] },
  ];
};

const methodsOf = (
  { fit, statistics: { weighting, risks } }: FitAnswer,
  variables: readonly string[],
  { quoted }: Names,
): string[] => {
  const on = variables.length > 0 ? ` on ${LIST.format(variables.map(quoted))}` : '';
  const time = fit.time ? `, with ${quoted(fit.time)} as the time` : '';
  const censoring = fit.until ? `, censored at ${numberText(fit.until)}` : '';
  const sentences = [
    `We fitted a ${MODELS[fit.kind]} of ${quoted(fit.label ?? fit.event ?? '')}${on}${time}${censoring} (${fit.formula}).`,
    fit.method === 'weighted' ? WEIGHTED : UNWEIGHTED,
    weighting?.residuals && 'Large residuals of a numeric outcome were clipped, at the limit given below its table.',
    fit.kind === 'cox' &&
      'The hazards model was piecewise exponential, and censored people with a very high predicted risk early. Its hazards were assumed to be proportional, which was not tested.',
    risks && 'Adjusted risks were standardised to the covariates of the people in the model.',
    COMPLETE_CASES,
  ];
  return sentences.flatMap((sentence) => sentence || []);
};

const forestPlots = (answer: FitAnswer, caption: string, termLabel: (term: string) => string): Picture[] => {
  const view = effectsOf(answer);
  if (!view) return [];
  const effects = view.effects.map((one) => ({ ...one, term: termLabel(one.term), text: withMinus(one.text) }));
  const notes = [
    'Lines are 95 % confidence intervals for sampling error and noise. Each term is adjusted for all others.',
    ...textsOf(answer.notes.filter(({ code }) => code === 'interaction-meaning')),
  ];
  return [{ caption, svg: drawn({ ...view, effects }), notes }];
};

const SUBJECTS: Partial<Record<Fit['kind'], string>> = {
  linear: 'mean',
  logistic: 'chance',
  poisson: 'rate',
  cox: 'hazard',
};

/** `variables` begin with the exposure. */
const findingsOf = (
  { fit, statistics, withoutNoise }: FitAnswer,
  variables: readonly string[],
  names: Names,
): Findings => {
  const terms = termsOf(fit, names);
  const fitted = statistics.coefficients.map(({ term }) => term);
  const main = mainTerms(fit.columns ?? [], fitted).flatMap((name) => terms.get(name) ?? []);
  const effectIn = (numbers: FitNumbers | undefined, name: string) => {
    const coefficient = numbers?.coefficients.find(({ term }) => term === name);
    return coefficient && (ratioOf(coefficient) ?? coefficient);
  };
  const isRatio = fit.kind !== 'linear';
  const measure = RATIOS[fit.kind] ?? 'difference';
  const interacts = main.some(({ columns }) => columns.length > 1);
  const outcome = names.quoted(fit.label ?? fit.event ?? '');
  const { risks } = statistics;
  const notes = [
    variables.length > 1 && `Adjusted for ${LIST.format(variables.slice(1).map(names.quoted))}.`,
    risks &&
      `The adjusted risk difference of “${terms.get(risks.of)?.label ?? risks.of}” is ${intervalCell(inPercent(risks.difference)).text} percentage points.`,
  ];
  return {
    subject: interacts ? `The ${measure} for ${outcome}` : `The ${SUBJECTS[fit.kind]} of ${outcome}`,
    measure: interacts ? `${isRatio ? 'ratio' : 'difference'} of ${measure}s` : measure,
    isRatio,
    items: main.map(({ name, label, where }) => ({
      label,
      where,
      estimate: effectIn(statistics, name),
      truth: effectIn(withoutNoise, name),
    })),
    notes: notes.flatMap((note) => note || []),
  };
};

export const regressionSection = (answer: FitAnswer, names: Names): Section => {
  const { labelOf } = names;
  const { fit, statistics, withoutNoise } = answer;
  const terms = termsOf(fit, names);
  const termLabel = (name: string): string => terms.get(name)?.label ?? name;
  const measure = capitalizeFirst(RATIOS[fit.kind] ?? 'coefficient');
  const outcome = labelOf(fit.label ?? fit.event ?? '');
  const termRows = ({ coefficients }: FitNumbers): Row[] =>
    coefficients
      .filter(({ term }) => fit.kind === 'linear' || terms.has(term))
      .map((one) => ({
        key: one.term,
        label: termLabel(one.term),
        cells: [intervalCell(ratioOf(one) ?? one, ratioOf(one) !== undefined), pCell(one.p)],
      }));
  const testRows = ({ jointTests = [] }: FitNumbers): Row[] =>
    jointTests.map(({ of, degreesOfFreedom, p }) => ({
      key: of,
      label: `Joint test of ${termLabel(of)} (${degreesOfFreedom} df)`,
      cells: [EMPTY, pCell(p)],
    }));
  const rows = rowsBesideTruth(termRows, statistics, withoutNoise);
  const risks = rowsBesideTruth(riskRows, statistics, withoutNoise);
  const exposed = termLabel(statistics.risks?.of ?? '');
  const tables: Table[] = [
    {
      caption: `${outcome}: ${MODELS[fit.kind]}`,
      headings: ['Term', `${measure} (95 % CI)`, 'p'],
      rows: [...rows, ...rowsBesideTruth(testRows, statistics, withoutNoise)],
      // The rows name their references already.
      notes: [
        "A number's estimate is for one unit of it.",
        ...textsOf(answer.notes.filter(({ code }) => code !== 'reference-values')),
      ],
    },
    {
      caption: `${outcome}: adjusted risks (${exposed})`,
      headings: ['Measure', 'Estimate (95 % CI)', 'p'],
      rows: risks,
      notes: [NOISE_AND_SAMPLING],
    },
  ];

  const columnsOf = ({ key = '' }: Row): readonly string[] => terms.get(key)?.columns ?? [];
  const variables = [...new Set(rows.flatMap(columnsOf))];
  return {
    lead: leadOf(answer, 'The model was fitted'),
    exhibits: [
      ...forestPlots(answer, `${outcome}: ${measure.toLowerCase()}s`, termLabel),
      ...tables.filter((table) => table.rows.length > 0),
    ],
    findings: findingsOf(answer, variables, names),
    methods: methodsOf(answer, variables, names),
    csv: longCsv<FitNumbers>(regressionData, statistics, withoutNoise),
  };
};

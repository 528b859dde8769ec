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

type FitColumn = NonNullable<Fit['columns']>[number];

/** The term of the column as a whole, and one for each listed value but the reference. */
const termsOfColumn = ({ name: column, values = [] }: FitColumn, names: Names): Term[] => {
  const { labelOf, withUnit, levelOf, versus } = names;
  const [reference = '', ...others] = values;
  const whole = {
    name: column,
    label: others.length > 0 ? labelOf(column) : withUnit(column),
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
};

/**
 * Maps every possible term's name to its words, interactions included. A name can't simply be split
 * at its colon, since a value may have a colon.
 */
const termsOf = ({ columns = [] }: Fit, names: Names): Map<string, Term> => {
  const simple = columns.flatMap((column) => termsOfColumn(column, names));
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

const termLabel = (terms: ReadonlyMap<string, Term>, name: string): string => terms.get(name)?.label ?? name;

const outcomeColumn = ({ label, event }: Fit): string => label ?? event ?? '';

/** A section's first paragraph: the fit's summary, with no line break before a margin. */
export const leadOf = (answer: FitAnswer, opening: string): string =>
  summaryLines(answer, opening).join(' ').replace('a NULL', 'a missing value').replaceAll(' ±', '\u00A0±');

const ratioOf = (one: Coefficient): Estimate | undefined => {
  const ratio = one.hazardRatio ?? one.oddsRatio ?? one.rateRatio;
  if (!ratio) return undefined;
  return one.noiseOnly ? { ...ratio, noiseOnly: true } : ratio;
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
    `We fitted a ${MODELS[fit.kind]} of ${quoted(outcomeColumn(fit))}${on}${time}${censoring} (${fit.formula}).`,
    fit.method === 'weighted' ? WEIGHTED : UNWEIGHTED,
  ];
  if (weighting?.residuals)
    sentences.push('Large residuals of a numeric outcome were clipped, at the limit given below its table.');
  if (fit.kind === 'cox')
    sentences.push(
      'The hazards model was piecewise exponential, and censored people with a very high predicted risk early. Its hazards were assumed to be proportional, which was not tested.',
    );
  if (risks) sentences.push('Adjusted risks were standardised to the covariates of the people in the model.');
  return [...sentences, COMPLETE_CASES];
};

const forestPlots = (answer: FitAnswer, caption: string, terms: ReadonlyMap<string, Term>): Picture[] => {
  const view = effectsOf(answer);
  if (!view) return [];
  const effects = view.effects.map((one) => ({ ...one, term: termLabel(terms, one.term), text: withMinus(one.text) }));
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

/** A term's ratio, or its coefficient if the model has no ratios. */
const effectIn = (numbers: FitNumbers | undefined, name: string): Estimate | undefined => {
  const coefficient = numbers?.coefficients.find(({ term }) => term === name);
  return coefficient && (ratioOf(coefficient) ?? coefficient);
};

const findingNotes = (
  { risks }: FitNumbers,
  covariates: readonly string[],
  terms: ReadonlyMap<string, Term>,
  { quoted }: Names,
): string[] => {
  const notes: string[] = [];
  if (covariates.length > 0) notes.push(`Adjusted for ${LIST.format(covariates.map(quoted))}.`);
  if (risks) {
    const difference = intervalCell(inPercent(risks.difference)).text;
    notes.push(`The adjusted risk difference of “${termLabel(terms, risks.of)}” is ${difference} percentage points.`);
  }
  return notes;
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
  const isRatio = fit.kind !== 'linear';
  const measure = RATIOS[fit.kind] ?? 'difference';
  const interacts = main.some(({ columns }) => columns.length > 1);
  const outcome = names.quoted(outcomeColumn(fit));
  const contrast = isRatio ? 'ratio' : 'difference';
  return {
    subject: interacts ? `The ${measure} for ${outcome}` : `The ${SUBJECTS[fit.kind]} of ${outcome}`,
    measure: interacts ? `${contrast} of ${measure}s` : measure,
    isRatio,
    items: main.map(({ name, label, where }) => ({
      label,
      where,
      estimate: effectIn(statistics, name),
      truth: effectIn(withoutNoise, name),
    })),
    notes: findingNotes(statistics, variables.slice(1), terms, names),
  };
};

const measureHeading = ({ kind }: Fit): string => capitalizeFirst(RATIOS[kind] ?? 'coefficient');

const coefficientTable = (answer: FitAnswer, outcome: string, terms: ReadonlyMap<string, Term>): Table => {
  const { fit, statistics, withoutNoise } = answer;
  // Only a linear model shows its intercept, which is not among `terms`.
  const termRows = ({ coefficients }: FitNumbers): Row[] =>
    coefficients
      .filter(({ term }) => fit.kind === 'linear' || terms.has(term))
      .map((one) => ({
        key: one.term,
        label: termLabel(terms, one.term),
        cells: [intervalCell(ratioOf(one) ?? one, ratioOf(one) !== undefined), pCell(one.p)],
      }));
  const testRows = ({ jointTests = [] }: FitNumbers): Row[] =>
    jointTests.map(({ of, degreesOfFreedom, p }) => ({
      key: of,
      label: `Joint test of ${termLabel(terms, of)} (${degreesOfFreedom} df)`,
      cells: [EMPTY, pCell(p)],
    }));
  return {
    caption: `${outcome}: ${MODELS[fit.kind]}`,
    headings: ['Term', `${measureHeading(fit)} (95 % CI)`, 'p'],
    rows: [
      ...rowsBesideTruth(termRows, statistics, withoutNoise),
      ...rowsBesideTruth(testRows, statistics, withoutNoise),
    ],
    // The rows name their references already.
    notes: [
      "A number's estimate is for one unit of it.",
      ...textsOf(answer.notes.filter(({ code }) => code !== 'reference-values')),
    ],
  };
};

const riskTable = (
  { statistics, withoutNoise }: FitAnswer,
  outcome: string,
  terms: ReadonlyMap<string, Term>,
): Table => ({
  caption: `${outcome}: adjusted risks (${termLabel(terms, statistics.risks?.of ?? '')})`,
  headings: ['Measure', 'Estimate (95 % CI)', 'p'],
  rows: rowsBesideTruth(riskRows, statistics, withoutNoise),
  notes: [NOISE_AND_SAMPLING],
});

export const regressionSection = (answer: FitAnswer, names: Names): Section => {
  const { fit, statistics, withoutNoise } = answer;
  const terms = termsOf(fit, names);
  const outcome = names.labelOf(outcomeColumn(fit));
  const variables = [...new Set(statistics.coefficients.flatMap(({ term }) => terms.get(term)?.columns ?? []))];
  const tables = [coefficientTable(answer, outcome, terms), riskTable(answer, outcome, terms)];
  return {
    lead: leadOf(answer, 'The model was fitted'),
    exhibits: [
      ...forestPlots(answer, `${outcome}: ${measureHeading(fit).toLowerCase()}s`, terms),
      ...tables.filter((table) => table.rows.length > 0),
    ],
    findings: findingsOf(answer, variables, names),
    methods: methodsOf(answer, variables, names),
    csv: longCsv<FitNumbers>(regressionData, statistics, withoutNoise),
  };
};

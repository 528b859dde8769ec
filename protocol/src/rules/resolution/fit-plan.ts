/**
 * Turns `spec.fit` into a training (rules T1, S6). Its columns are those of the plan's rows:
 *
 *   a regression            each feature's number or indicators, the label, 1 if none is NULL
 *   survival                the time, any group's index, the event, 1 if none is NULL
 *   cox                     the features, the time, the event, 1 if none is NULL
 *   poisson                 the features, any exposure time, the count, 1 if none is NULL
 *
 * A row holds integers from 0 to each feature's `most`. A numeric column's range, `low` to `high`,
 * is scaled to 0 to `RANGE_PARTS`. An indicator is 1 if a listed column has a given value.
 */
import {
  MAX_CURVES,
  MAX_TIME_STEPS,
  needsPredictors,
  needsWeightedFits,
  RANGE_PARTS,
  STEP_PARTS,
  stepsOf,
  type FitColumn,
  type FitSpec,
} from '../../plan/fits/spec.ts';
import type { PlanFeature, PlanTraining } from '../../plan/models/plan.ts';
import { MAX_FEATURES, MAX_ROUNDS } from '../../plan/models/spec.ts';
import { invalid, resolved, type Resolved } from './outcome.ts';
import { predictorTraining } from './predictor-plan.ts';

type Option = Exclude<keyof FitSpec, 'kind' | 'columns'>;
interface KindRules {
  readonly trains: PlanTraining['kind'];
  /** The required options. */
  readonly needs: readonly Option[];
  /** The further options that are allowed. */
  readonly takes: readonly Option[];
  readonly usualRounds: number;
}

const WEIGHTED_OPTIONS = ['method', 'revision', 'formula', 'rounds'] as const;
/** A regression has `method: weighted`, in which unusual people get less weight. */
const KINDS: Readonly<Record<Exclude<FitSpec['kind'], 'trees'>, KindRules>> = {
  predictor: { trains: 'predictor', needs: ['label'], takes: ['rounds'], usualRounds: 8 },
  survival: { trains: 'survival', needs: ['time', 'event'], takes: ['by', 'until'], usualRounds: 1 },
  linear: { trains: 'ols', needs: ['label'], takes: WEIGHTED_OPTIONS, usualRounds: 6 },
  logistic: { trains: 'logit', needs: ['label'], takes: [...WEIGHTED_OPTIONS, 'risks'], usualRounds: 7 },
  poisson: { trains: 'poisson', needs: ['label', 'method'], takes: [...WEIGHTED_OPTIONS, 'time'], usualRounds: 7 },
  cox: { trains: 'cox', needs: ['time', 'event'], takes: [...WEIGHTED_OPTIONS, 'until'], usualRounds: 7 },
};
/** No such fit runs (`removed-trainings.ts`). The privacy cost of a stored one follows from its rounds. */
const REMOVED = {
  trees: { trains: 'trees', needs: ['label'], takes: ['rounds'], usualRounds: 6 },
  linear: { trains: 'ols', needs: ['label'], takes: [], usualRounds: 3 },
  logistic: { trains: 'logit', needs: ['label'], takes: ['rounds'], usualRounds: 5 },
  cox: { trains: 'cox', needs: ['time', 'event'], takes: ['until', 'rounds'], usualRounds: 6 },
} as const satisfies Record<string, KindRules>;
const rulesOf = ({ kind, method }: FitSpec): KindRules => {
  if (kind === 'trees') return REMOVED.trees;
  return !method && (kind === 'linear' || kind === 'logistic' || kind === 'cox') ? REMOVED[kind] : KINDS[kind];
};

const OPTIONS: readonly Option[] = [
  'label',
  'time',
  'event',
  'by',
  'until',
  'rounds',
  'formula',
  'risks',
  'method',
  'revision',
];
const LEAST_ROUNDS = 4;

/** Says what a fit of this kind needs or takes. The name of `option` completes the text. */
export const fitOptionsProblem = (fit: FitSpec): { text: string; option?: string } | undefined => {
  const { needs, takes } = rulesOf(fit);
  const missing = needs.find((name) => fit[name] === undefined);
  if (missing) return { text: 'needs', option: missing };
  const stray = OPTIONS.find((name) => fit[name] !== undefined && !needs.includes(name) && !takes.includes(name));
  if (stray) return { text: 'takes no', option: stray };
  const { rounds = LEAST_ROUNDS } = fit;
  return rounds < LEAST_ROUNDS ? { text: `takes ${LEAST_ROUNDS} to ${MAX_ROUNDS} rounds` } : undefined;
};

const feature = (name: string, most: number): PlanFeature => ({
  name,
  kind: 'column',
  where: [],
  most,
  scale: 'linear',
});

/** A number gives one feature. A listed column gives an indicator for each value but its first. */
const columnFeatures = ({ name, values, vaults: valuesAreVaults }: FitColumn): PlanFeature[] => {
  if (!values) return [feature(name, RANGE_PARTS)];
  return values.slice(1).map((value) => (valuesAreVaults ? { ...feature(name, 1), vault: value } : feature(name, 1)));
};

/**
 * Returns the feature of a time column, or undefined if the column is no time or has too many
 * steps. A row holds a time of t steps as 1 + t * `STEP_PARTS`, and a negative time as 0.
 */
const timeFeature = (column: FitColumn): PlanFeature | undefined => {
  const steps = stepsOf(column);
  return steps >= 1 && steps <= MAX_TIME_STEPS ? feature(column.name, 1 + steps * STEP_PARTS) : undefined;
};

const survivalFeatures = ([timeColumn, group, ...more]: readonly FitColumn[]): PlanFeature[] => {
  const time = timeFeature(timeColumn!);
  if (!time || more.length > 0) return [];
  if (!group) return [time];
  if (!group.values || group.values.length > MAX_CURVES) return [];
  return [time, feature(group.name, group.values.length - 1)];
};

const coxFeatures = (inputs: readonly FitColumn[]): PlanFeature[] => {
  const time = timeFeature(inputs.at(-1)!);
  const covariates = inputs.slice(0, -1);
  if (!time || covariates.length === 0) return [];
  return [...covariates.flatMap(columnFeatures), time];
};

/** `inputs` are all columns but the label. The list is empty if they don't fit this kind. */
const featuresOf = (kind: FitSpec['kind'], inputs: readonly FitColumn[]): PlanFeature[] => {
  if (kind === 'survival') return survivalFeatures(inputs);
  if (kind === 'cox') return coxFeatures(inputs);
  return inputs.flatMap(columnFeatures);
};

/**
 * Returns the label, or undefined if this kind of fit can't predict the column. A Poisson fit's
 * count of whole numbers is not scaled, so that the training knows that one event is 1.
 */
const labelOf = ({ kind }: FitSpec, column: FitColumn): PlanFeature | undefined => {
  const [label, ...more] = columnFeatures(column);
  if (!label || more.length > 0 || column.vaults) return undefined;
  const isBinary = label.most === 1;
  if (isBinary || kind === 'linear') return label;
  if (kind !== 'poisson' || Number(column.low) !== 0) return undefined;
  if (!column.whole) return label;
  const most = Number(column.high);
  return Number.isInteger(most) && most <= RANGE_PARTS ? feature(column.name, most) : undefined;
};

const isNumberFromZero = ({ values, low }: FitColumn): boolean => !values && Number(low) === 0;

const hasValuesOrRange = ({ values, low, high }: FitColumn): boolean =>
  values !== undefined || Number(low) < Number(high);

const interactOnlyWithEarlier = (covariates: readonly FitColumn[]): boolean => {
  const earlier = new Set<string>();
  for (const { name, interacts = [] } of covariates) {
    if (!interacts.every((other) => earlier.has(other))) return false;
    earlier.add(name);
  }
  return true;
};

const featureIndexes = (features: readonly PlanFeature[], column: string): number[] =>
  [...features.keys()].filter((i) => features[i]!.name === column);

/** Pairs each feature of a column with each feature of the columns that it interacts with. */
const interactionPairs = (covariates: readonly FitColumn[], features: readonly PlanFeature[]): number[][] => {
  const pairs: number[][] = [];
  for (const { name, interacts = [] } of covariates) {
    const partners = interacts.flatMap((other) => featureIndexes(features, other));
    for (const partner of partners) for (const own of featureIndexes(features, name)) pairs.push([partner, own]);
  }
  return pairs;
};

/**
 * Returns a weighted fit's interactions and options, or undefined if the columns don't fit them.
 */
const weightedTerms = (
  { time, risks, columns = [] }: FitSpec,
  features: readonly PlanFeature[],
): PlanTraining['weighted'] => {
  const hasTime = time !== undefined;
  // The columns end with any time, and then the label.
  const covariates = columns.slice(0, hasTime ? -2 : -1);
  const hasDuplicateNames = new Set(columns.map(({ name }) => name)).size < columns.length;
  if (covariates.length === 0 || hasDuplicateNames || features.length > MAX_FEATURES) return undefined;
  if (hasTime && !isNumberFromZero(columns.at(-2)!)) return undefined;
  if (!interactOnlyWithEarlier(covariates)) return undefined;

  const products = interactionPairs(covariates, features);
  if (features.length + products.length > MAX_FEATURES) return undefined;
  if (risks === undefined) return { hasTime, products };
  const isBinary = covariates.some(({ name, values }) => name === risks && values?.length === 2);
  return isBinary ? { hasTime, products, risksOf: featureIndexes(features, risks)[0]! } : undefined;
};

/**
 * Returns the fields of a weighted fit's revision 2. If the label can be negative, `labelZero` is
 * the scaled value that stands for 0: half of `RANGE_PARTS` for a label from -5 to 5.
 */
const revisionFields = ({ revision }: FitSpec, { low, high }: FitColumn): { revision?: 2; labelZero?: number } => {
  if (revision === undefined) return {};
  const labelZero = Math.round((-Number(low) * RANGE_PARTS) / (Number(high) - Number(low)));
  return labelZero > 0 && labelZero <= RANGE_PARTS ? { revision: 2, labelZero } : { revision: 2 };
};

/** Returns undefined if the columns don't fit the kind and the options. */
const trainingOver = (fit: FitSpec, columns: readonly FitColumn[]): PlanTraining | undefined => {
  const { trains, usualRounds } = rulesOf(fit);
  const { rounds = usualRounds } = fit;
  if (fit.kind === 'predictor' && !needsWeightedFits(fit)) return predictorTraining(columns, rounds);
  if (needsPredictors(fit)) return undefined;
  const labelColumn = columns.at(-1)!;
  const features = featuresOf(fit.kind, columns.slice(0, -1));
  const label = labelOf(fit, labelColumn);
  if (!label || !columns.every(hasValuesOrRange)) return undefined;
  if (features.length === 0 || features.length > MAX_FEATURES) return undefined;

  const training = { kind: trains, features, label, known: feature('complete', 1), rounds };
  const weighted = fit.method && weightedTerms(fit, features);
  if (!weighted) return needsWeightedFits(fit) ? undefined : training;
  return { ...training, weighted: { ...weighted, ...revisionFields(fit, labelColumn) } };
};

export const fitTraining = (fit: FitSpec): Resolved<PlanTraining> => {
  const problem = fitOptionsProblem(fit);
  const field = problem?.option ? ` spec.fit.${problem.option}` : '';
  if (problem) return invalid(`a fit of kind ${fit.kind} ${problem.text}${field}`);
  const { kind, columns } = fit;
  if (!columns) return invalid('spec.fit.columns is missing; kubectl symphony submit and sign fill it in');
  const training = trainingOver(fit, columns);
  if (training) return resolved(training);
  return invalid(`spec.fit.columns are not those of a fit of kind ${kind}; leave them to kubectl symphony submit`);
};

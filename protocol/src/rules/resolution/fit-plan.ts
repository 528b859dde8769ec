/**
 * Turns `spec.fit` into a training (rules T1, S6). Its columns are those of the plan's rows:
 *
 *   a regression or trees   each feature's number or indicators, the label, 1 if none is NULL
 *   survival                the time, any group's index, the event, 1 if none is NULL
 *   cox                     the features, the time, the event, 1 if none is NULL
 *   poisson                 the features, any exposure time, the count, 1 if none is NULL
 */
import {
  MAX_CURVES,
  MAX_TIME_STEPS,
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

type Option = Exclude<keyof FitSpec, 'kind' | 'columns'>;
interface KindRules {
  readonly trains: PlanTraining['kind'];
  readonly needs: readonly Option[];
  readonly takes: readonly Option[];
  readonly usualRounds: number;
}
const UNWEIGHTED: Readonly<Record<Exclude<FitSpec['kind'], 'poisson'>, KindRules>> = {
  linear: { trains: 'ols', needs: ['label'], takes: [], usualRounds: 3 },
  logistic: { trains: 'logit', needs: ['label'], takes: ['rounds'], usualRounds: 5 },
  trees: { trains: 'trees', needs: ['label'], takes: ['rounds'], usualRounds: 6 },
  survival: { trains: 'survival', needs: ['time', 'event'], takes: ['by', 'until'], usualRounds: 1 },
  cox: { trains: 'cox', needs: ['time', 'event'], takes: ['until', 'rounds'], usualRounds: 6 },
};
const OF_WEIGHTED = ['method', 'revision', 'formula', 'rounds'] as const;
const WEIGHTED: Readonly<Record<FitSpec['kind'], KindRules>> = {
  ...UNWEIGHTED,
  linear: { trains: 'ols', needs: ['label'], takes: OF_WEIGHTED, usualRounds: 6 },
  logistic: { trains: 'logit', needs: ['label'], takes: [...OF_WEIGHTED, 'risks'], usualRounds: 7 },
  poisson: { trains: 'poisson', needs: ['label', 'method'], takes: [...OF_WEIGHTED, 'time'], usualRounds: 7 },
  cox: { trains: 'cox', needs: ['time', 'event'], takes: [...OF_WEIGHTED, 'until'], usualRounds: 7 },
};
const rulesOf = ({ kind, method }: FitSpec): KindRules =>
  method || kind === 'poisson' ? WEIGHTED[kind] : UNWEIGHTED[kind];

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

/** Says which option is missing or out of place. `prefix` stands before an option's name. */
export const fitOptionsProblem = (fit: FitSpec, prefix: string): string | undefined => {
  const { needs, takes } = rulesOf(fit);
  const missing = needs.find((name) => fit[name] === undefined);
  if (missing) return `a fit of kind ${fit.kind} needs ${prefix}${missing}`;
  const stray = OPTIONS.find((name) => fit[name] !== undefined && !needs.includes(name) && !takes.includes(name));
  if (stray) return `a fit of kind ${fit.kind} takes no ${prefix}${stray}`;
  const { rounds = LEAST_ROUNDS } = fit;
  return rounds < LEAST_ROUNDS ? `a fit of kind ${fit.kind} takes ${LEAST_ROUNDS} to ${MAX_ROUNDS} rounds` : undefined;
};

const feature = (name: string, most: number): PlanFeature => ({
  name,
  kind: 'column',
  where: [],
  most,
  scale: 'linear',
});

/** A number gives one feature. A listed column gives an indicator for each value but its first. */
const termsOf = ({ name, values, vaults }: FitColumn): PlanFeature[] =>
  values
    ? values.slice(1).map((vault) => ({ ...feature(name, 1), ...(vaults && { vault }) }))
    : [feature(name, RANGE_PARTS)];

/** The time and any group. The list is empty if the columns don't fit a survival curve. */
const survivalFeatures = ([time, group, ...more]: readonly FitColumn[]): PlanFeature[] => {
  const steps = stepsOf(time!);
  const curves = group?.values?.length ?? Infinity;
  if (!(steps >= 1 && steps <= MAX_TIME_STEPS) || more.length > 0 || (group && curves > MAX_CURVES)) return [];
  return [feature(time!.name, 1 + steps * STEP_PARTS), ...(group ? [feature(group.name, curves - 1)] : [])];
};

const featuresOf = (kind: FitSpec['kind'], inputs: readonly FitColumn[]): PlanFeature[] => {
  if (kind !== 'cox') return kind === 'survival' ? survivalFeatures(inputs) : inputs.flatMap(termsOf);
  const [time] = survivalFeatures(inputs.slice(-1));
  return time && inputs.length > 1 ? [...inputs.slice(0, -1).flatMap(termsOf), time] : [];
};

/**
 * Returns the label, or undefined if this kind of fit can't predict the column. A row holds a whole
 * count as it is, so that the rounds know the size of one event.
 */
const labelOf = ({ kind }: FitSpec, column: FitColumn): PlanFeature | undefined => {
  const [label, ...more] = termsOf(column);
  if (!label || more.length > 0 || column.vaults) return undefined;
  if (label.most === 1 || kind === 'linear') return label;
  if (kind !== 'poisson' || Number(column.low) !== 0) return undefined;
  if (!column.whole) return label;
  const most = Number(column.high);
  return Number.isInteger(most) && most <= RANGE_PARTS ? feature(column.name, most) : undefined;
};

/**
 * Returns a weighted fit's interactions and options, or undefined if the columns don't fit them.
 */
const weightedTerms = (
  { time, risks, columns = [] }: FitSpec,
  features: readonly PlanFeature[],
): PlanTraining['weighted'] => {
  const hasTime = time !== undefined;
  const inputs = columns.slice(0, hasTime ? -2 : -1);
  const names = columns.map(({ name }) => name);
  if (inputs.length === 0 || new Set(names).size < names.length || features.length > MAX_FEATURES) return undefined;
  if (hasTime && (columns.at(-2)!.values || Number(columns.at(-2)!.low) !== 0)) return undefined;
  if (inputs.some(({ interacts = [] }, i) => interacts.some((name) => !names.slice(0, i).includes(name))))
    return undefined;
  const placesOf = (name: string): number[] => [...features.keys()].filter((i) => features[i]!.name === name);
  const products = inputs.flatMap(({ name, interacts = [] }) =>
    interacts.flatMap(placesOf).flatMap((first) => placesOf(name).map((second) => [first, second])),
  );
  if (features.length + products.length > MAX_FEATURES) return undefined;
  if (risks === undefined) return { hasTime, products };
  const isBinary = inputs.some(({ name, values }) => name === risks && values?.length === 2);
  return isBinary ? { hasTime, products, risksOf: placesOf(risks)[0]! } : undefined;
};

const revisionOf = ({ revision }: FitSpec, { low, high }: FitColumn) => {
  if (revision === undefined) return {};
  const labelZero = Math.round((-Number(low) * RANGE_PARTS) / (Number(high) - Number(low)));
  return { revision: 2 as const, ...(labelZero > 0 && labelZero <= RANGE_PARTS && { labelZero }) };
};

export const fitTraining = (fit: FitSpec): Resolved<PlanTraining> => {
  const problem = fitOptionsProblem(fit, 'spec.fit.');
  if (problem) return invalid(problem);
  const { trains, usualRounds } = rulesOf(fit);
  const { kind, columns, rounds = usualRounds } = fit;
  if (!columns) return invalid('spec.fit.columns is missing; kubectl symphony submit and sign fill it in');
  const features = featuresOf(kind, columns.slice(0, -1));
  const label = labelOf(fit, columns.at(-1)!);
  const weighted = fit.method && weightedTerms(fit, features);
  const areDescribed = columns.every(({ values, low, high }) => values ?? Number(low) < Number(high));
  const hasTerms = features.length > 0 && features.length <= MAX_FEATURES && (weighted || !needsWeightedFits(fit));
  if (!label || !areDescribed || !hasTerms)
    return invalid(`spec.fit.columns are not those of a fit of kind ${kind}; leave them to kubectl symphony submit`);
  return resolved({
    kind: trains,
    features,
    label,
    known: feature('complete', 1),
    rounds,
    ...(weighted && { weighted: { ...weighted, ...revisionOf(fit, columns.at(-1)!) } }),
  });
};

/**
 * Turns `spec.fit` into a training (rules T1, S6). Its columns are those of the plan's rows:
 *
 *   a regression or trees   each feature's number or indicators, the label, 1 if none is NULL
 *   survival                the time, any group's index, the event, 1 if none is NULL
 *   cox                     the features, the time, the event, 1 if none is NULL
 */
import {
  MAX_CURVES,
  MAX_TIME_STEPS,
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
const KINDS: Readonly<Record<FitSpec['kind'], KindRules>> = {
  linear: { trains: 'ols', needs: ['label'], takes: [], usualRounds: 3 },
  logistic: { trains: 'logit', needs: ['label'], takes: ['rounds'], usualRounds: 5 },
  trees: { trains: 'trees', needs: ['label'], takes: ['rounds'], usualRounds: 6 },
  survival: { trains: 'survival', needs: ['time', 'event'], takes: ['by', 'until'], usualRounds: 1 },
  cox: { trains: 'cox', needs: ['time', 'event'], takes: ['until', 'rounds'], usualRounds: 6 },
};
const OPTIONS: readonly Option[] = ['label', 'time', 'event', 'by', 'until', 'rounds'];
const LEAST_ROUNDS = 4;

/** Says which option is missing or out of place. `prefix` stands before an option's name. */
export const fitOptionsProblem = (fit: FitSpec, prefix: string): string | undefined => {
  const { needs, takes } = KINDS[fit.kind];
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

const termsOf = ({ name, values }: FitColumn): PlanFeature[] =>
  values ? values.slice(1).map(() => feature(name, 1)) : [feature(name, RANGE_PARTS)];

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

export const fitTraining = (fit: FitSpec): Resolved<PlanTraining> => {
  const problem = fitOptionsProblem(fit, 'spec.fit.');
  if (problem) return invalid(problem);
  const { kind, columns, rounds = KINDS[kind].usualRounds } = fit;
  if (!columns) return invalid('spec.fit.columns is missing; kubectl symphony submit and sign fill it in');
  const features = featuresOf(kind, columns.slice(0, -1));
  const [label, ...more] = termsOf(columns.at(-1)!);
  const hasLabel = label && more.length === 0 && (kind === 'linear' || label.most === 1);
  const areDescribed = columns.every(({ values, low, high }) => values ?? Number(low) < Number(high));
  if (!hasLabel || !areDescribed || features.length === 0 || features.length > MAX_FEATURES)
    return invalid(`spec.fit.columns are not those of a fit of kind ${kind}; leave them to kubectl symphony submit`);
  return resolved({ kind: KINDS[kind].trains, features, label, known: feature('complete', 1), rounds });
};

/**
 * Translates features and models from query attributes into canonical ones (rules S2, S6). A model
 * that can't be trained is rejected before it costs anything.
 */
import type { PlanPredicate, PlanWhere } from '../../plan/predicate.ts';
import type { Predicate } from '../../catalogue/predicate-spec.ts';
import { measureOf } from './measures.ts';
import { invalid, resolved, type Derived, type Resolved } from './outcome.ts';
import { MAX_ITEM_ROUNDS } from '../../plan/models/items.ts';
import { scoringKinds } from '../../plan/models/scoring.ts';
import type { PlanFeature, PlanModel, PlanTraining } from '../../plan/models/plan.ts';
import type { Feature, ModelSpec, TrainedModel } from '../../plan/models/spec.ts';

/** Resolves predicates and attributes within the task's domain. */
export interface FeatureResolver {
  readonly where: (
    predicates: Predicate[],
  ) => Resolved<{ readonly where: PlanWhere; readonly used: readonly Derived[] }>;
  readonly derive: (attribute: string) => Resolved<Derived>;
}

/** A resolved value, with the attributes that it reads. */
export type Using<T> = { readonly value: T; readonly used: readonly Derived[] };
type ResolvedUsing<T> = Resolved<Using<T>>;

const daysOf = (where: PlanWhere): Extract<PlanPredicate, { op: 'days' }>[] =>
  where.flat().filter((p) => p.op === 'days');

/** Completes a feature of kind `sum` with the column that it adds up. */
const withSummedColumn = (
  { value: feature, used }: Using<PlanFeature>,
  attribute: string,
  resolver: FeatureResolver,
): ResolvedUsing<PlanFeature> => {
  const derived = resolver.derive(attribute);
  if (!derived.ok) return derived;
  const measure = measureOf(derived.value, { kind: 'sum', attribute });
  if (!measure.ok) return measure;
  const { name, most } = feature;
  const { high } = derived.value.attribute!.measure!;
  if (most > high)
    return invalid(`feature ${name} has most ${most}, above the bound ${high} that the catalogue gives ${attribute}`);
  return resolved({ value: { ...feature, column: measure.value.column }, used: [...used, derived.value] });
};

/** Completes a feature of kind `days` or `recency` from the range of days in its condition. */
const withDateColumn = ({ value: feature, used }: Using<PlanFeature>): ResolvedUsing<PlanFeature> => {
  const { name, kind } = feature;
  const [days, ...more] = daysOf(feature.where);
  if (!days || more.length > 0)
    return invalid(`feature ${name} is of kind ${kind}, which needs one range of days in its "where"`);
  const dated = { ...feature, column: days.column };
  return resolved({ value: kind === 'recency' ? { ...dated, until: days.until } : dated, used });
};

const resolveFeature = (
  { name, kind, attribute, where = [], most, scale = 'log' }: Feature,
  resolver: FeatureResolver,
): ResolvedUsing<PlanFeature> => {
  if (kind === 'sum' && attribute === undefined)
    return invalid(`feature ${name} is of kind ${kind}, which needs an attribute`);
  if (kind !== 'sum' && attribute !== undefined)
    return invalid(`feature ${name} is of kind ${kind}, which takes no attribute`);
  const conditions = resolver.where(where);
  if (!conditions.ok) return conditions;
  const feature: Using<PlanFeature> = {
    value: { name, kind, where: conditions.value.where, most, scale },
    used: conditions.value.used,
  };
  if (kind === 'count') return resolved(feature);
  return attribute === undefined ? withDateColumn(feature) : withSummedColumn(feature, attribute, resolver);
};

export const resolveFeatures = (
  features: readonly Feature[],
  resolver: FeatureResolver,
): ResolvedUsing<PlanFeature[]> => {
  const value: PlanFeature[] = [];
  const used: Derived[] = [];
  for (const feature of features) {
    if (value.some(({ name }) => name === feature.name)) return invalid(`two features are named ${feature.name}`);
    const planFeature = resolveFeature(feature, resolver);
    if (!planFeature.ok) return planFeature;
    value.push(planFeature.value.value);
    used.push(...planFeature.value.used);
  }
  return resolved({ value, used });
};

/** Returns the feature that says whether a subject has a record of the item. */
export const itemFeature = (attribute: string, item: string): Feature => ({
  name: item,
  kind: 'count',
  where: [{ attribute, in: [item] }],
  most: 1,
  scale: 'linear',
});

/** A model of kind `items` has one indicator for each bucket of its attribute. */
export const resolveTraining = (spec: ModelSpec, resolver: FeatureResolver): ResolvedUsing<PlanTraining> => {
  const { items, rounds = MAX_ITEM_ROUNDS } = spec;
  if (rounds > MAX_ITEM_ROUNDS)
    return invalid(`a model of kind items takes 1 to ${MAX_ITEM_ROUNDS} rounds, not ${rounds}`);
  const stray = (['features', 'label', 'targetAuc'] as const).find((field) => spec[field] !== undefined);
  if (stray) return invalid(`a model of kind items takes no "${stray}"`);
  if (items === undefined) return invalid('a model of kind items needs "items", an attribute with buckets');
  const derived = resolver.derive(items);
  if (!derived.ok) return derived;
  const rule = derived.value.attribute?.derivation;
  if (rule?.kind !== 'bucket' || rule.buckets.length < 3)
    return invalid(`"items" needs an attribute with at least three buckets; ${items} is none`);
  const asked = rule.buckets.map(({ name }) => itemFeature(items, name));
  const itemFeatures = resolveFeatures(asked, resolver);
  if (!itemFeatures.ok) return itemFeatures;
  const { value: features, used } = itemFeatures.value;
  return resolved({ value: { kind: 'items', features, rounds }, used });
};

export const resolveModel = (
  { kind, features, parameters }: TrainedModel,
  resolver: FeatureResolver,
): ResolvedUsing<PlanModel> => {
  const problem = scoringKinds[kind].problem(features.length, parameters);
  if (problem) return invalid(`the model does not fit its kind ${kind}: ${problem}`);
  const inputs = resolveFeatures(features, resolver);
  if (!inputs.ok) return inputs;
  const { value: planFeatures, used } = inputs.value;
  return resolved({ value: { kind, features: planFeatures, parameters }, used });
};

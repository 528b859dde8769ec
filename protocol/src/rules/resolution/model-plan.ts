/**
 * Translates features and models from query attributes into canonical ones (rules S2, S6). A model
 * that can't be trained is rejected before it costs anything.
 */
import { hex } from '../../core/encoding/bytes.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import type { PlanPredicate, PlanWhere } from '../../plan/predicate.ts';
import type { Predicate } from '../../catalogue/predicate-spec.ts';
import { measureOf } from './measures.ts';
import { invalid, resolved, type Derived, type Resolved } from './outcome.ts';
import { learners } from '../../plan/models/learners.ts';
import type { PlanFeature, PlanModel, PlanTraining } from '../../plan/models/plan.ts';
import type { Feature, ModelSpec, TrainedModel } from '../../plan/models/spec.ts';

/** Resolves predicates and attributes within the task's domain. */
export interface FeatureResolver {
  readonly where: (
    predicates: Predicate[],
  ) => Resolved<{ readonly where: PlanWhere; readonly used: readonly Derived[] }>;
  readonly derive: (attribute: string) => Resolved<Derived>;
}
export type Using<T> = { readonly value: T; readonly used: readonly Derived[] };
type Found<T> = Resolved<Using<T>>;

const text = (value: unknown): string => hex(encodeCanonical(value));
const daysOf = (where: PlanWhere): Extract<PlanPredicate, { op: 'days' }>[] =>
  where.flat().filter((p) => p.op === 'days');

const resolveFeature = (
  { name, kind, attribute, where = [], most, scale = 'log' }: Feature,
  resolver: FeatureResolver,
): Found<PlanFeature> => {
  if ((kind === 'sum') !== (attribute !== undefined))
    return invalid(`feature ${name} is of kind ${kind}, which ${kind === 'sum' ? 'needs an' : 'takes no'} attribute`);
  const found = resolver.where(where);
  if (!found.ok) return found;
  const { used } = found.value;
  const value = { name, kind, where: found.value.where, most, scale };
  if (kind === 'count') return resolved({ value, used });
  if (attribute !== undefined) {
    const derived = resolver.derive(attribute);
    if (!derived.ok) return derived;
    const measure = measureOf(derived.value, { kind: 'sum', attribute });
    if (!measure.ok) return measure;
    const { high } = derived.value.attribute!.measure!;
    if (most > high)
      return invalid(`feature ${name} has most ${most}, above the bound ${high} that the catalogue gives ${attribute}`);
    return resolved({ value: { ...value, column: measure.value.column }, used: [...used, derived.value] });
  }
  const [days, ...more] = daysOf(value.where);
  if (!days || more.length > 0)
    return invalid(`feature ${name} is of kind ${kind}, which needs one range of days in its "where"`);
  return resolved({ value: { ...value, column: days.column, ...(kind === 'recency' && { until: days.until }) }, used });
};

export const resolveFeatures = (features: readonly Feature[], resolver: FeatureResolver): Found<PlanFeature[]> => {
  const value: PlanFeature[] = [];
  const used: Derived[] = [];
  for (const feature of features) {
    if (value.some(({ name }) => name === feature.name)) return invalid(`two features are named ${feature.name}`);
    const found = resolveFeature(feature, resolver);
    if (!found.ok) return found;
    value.push(found.value.value);
    used.push(...found.value.used);
  }
  return resolved({ value, used });
};

const indicatorFeature = (name: string, where: Predicate[]): Feature => ({
  name,
  kind: 'count',
  where,
  most: 1,
  scale: 'linear',
});
/** Returns the feature that says whether a subject has a record of the item. */
export const itemFeature = (attribute: string, item: string): Feature =>
  indicatorFeature(item, [{ attribute, in: [item] }]);

type Columns = Pick<PlanTraining, 'features' | 'label' | 'known'>;
const resolveItems = (spec: ModelSpec, resolver: FeatureResolver): Found<Columns> => {
  const { items } = spec;
  const stray = (['features', 'label', 'targetAuc'] as const).find((field) => spec[field] !== undefined);
  if (stray) return invalid(`a model of kind items takes no "${stray}"`);
  if (items === undefined) return invalid('a model of kind items needs "items", an attribute with buckets');
  const derived = resolver.derive(items);
  if (!derived.ok) return derived;
  const rule = derived.value.attribute?.derivation;
  if (rule?.kind !== 'bucket' || rule.buckets.length < 3)
    return invalid(`"items" needs an attribute with at least three buckets; ${items} is none`);
  const asked = rule.buckets.map(({ name }) => itemFeature(items, name));
  const found = resolveFeatures(asked, resolver);
  return found.ok ? resolved({ ...found.value, value: { features: found.value.value } }) : found;
};

/** A feature leaks the label if it has the label's conditions and their days overlap. */
const leaksLabel = (feature: PlanWhere, label: PlanWhere): boolean => {
  const others = (where: PlanWhere) => text(where.filter(([first]) => first!.op !== 'days'));
  const apart = daysOf(feature).some((a) =>
    daysOf(label).some((b) => a.column === b.column && (a.until <= b.from || b.until <= a.from)),
  );
  return !apart && others(feature) === others(label);
};

const resolveLabelled = ({ kind, features, label, items }: ModelSpec, resolver: FeatureResolver): Found<Columns> => {
  if (items !== undefined) return invalid(`a model of kind ${kind} takes no "items"`);
  if (!features || !label) return invalid(`a model of kind ${kind} needs "${features ? 'label' : 'features'}"`);
  const inputs = resolveFeatures(features, resolver);
  if (!inputs.ok) return inputs;
  const labels = resolveFeatures(
    [indicatorFeature('label', label.where), ...(label.known ? [indicatorFeature('known', label.known)] : [])],
    resolver,
  );
  if (!labels.ok) return labels;
  const target = labels.value.value[0]!;
  const known = labels.value.value[1];
  if (known && text(known.where) === text(target.where))
    return invalid('label.known equals label.where, so every label would be yes');
  const telling = inputs.value.value.find(({ where }) => leaksLabel(where, target.where));
  if (telling)
    return invalid(
      `feature ${telling.name} reads the records that make the label; end its days before the label's begin, or remove it`,
    );
  return resolved({
    value: { features: inputs.value.value, label: target, ...(known && { known }) },
    used: [...inputs.value.used, ...labels.value.used],
  });
};

export const resolveTraining = (spec: ModelSpec, resolver: FeatureResolver): Found<PlanTraining> => {
  const { least, usual, most } = learners[spec.kind].rounds;
  const { kind, rounds = usual, targetAuc } = spec;
  if (rounds < least || rounds > most)
    return invalid(`a model of kind ${kind} takes ${least} to ${most} rounds, not ${rounds}`);
  const found = kind === 'items' ? resolveItems(spec, resolver) : resolveLabelled(spec, resolver);
  if (!found.ok) return found;
  if (targetAuc !== undefined && rounds < 3)
    return invalid(`targetAuc can save no round of ${rounds}; allow at least 3, or remove it`);
  const target = targetAuc !== undefined && { targetAuc: Number(targetAuc.slice(2).padEnd(3, '0')) };
  return resolved({ value: { kind, ...found.value.value, rounds, ...target }, used: found.value.used });
};

export const resolveModel = (
  { kind, features, parameters }: TrainedModel,
  resolver: FeatureResolver,
): Found<PlanModel> => {
  const problem = learners[kind].problem(features.length, parameters);
  if (problem) return invalid(`the model does not fit its kind ${kind}: ${problem}`);
  const found = resolveFeatures(features, resolver);
  return found.ok
    ? resolved({ value: { kind, features: found.value.value, parameters }, used: found.value.used })
    : found;
};

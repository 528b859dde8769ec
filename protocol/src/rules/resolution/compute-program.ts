/**
 * Resolves the records that a compute task or a training reads, and the program that turns each
 * subject's records into a row of numbers (rules S2, S6). A program is the submitter's WebAssembly
 * module, or is built in: a model's score, a list of features, or a rule over features.
 *
 * Kept features are those that an earlier task of the submitter left in the Vault.
 */
import { keptColumn, type PlanInput, type PlanProgram } from '../../plan/compute-plan.ts';
import type { PlanFeature } from '../../plan/models/plan.ts';
import type { Compute, Program } from '../../resources/compute.ts';
import type { Query } from '../../resources/task.ts';
import { resolveFeatures, resolveModel, type FeatureResolver, type Using } from './model-plan.ts';
import { invalid, refused, resolved, type Derived, type Resolved } from './outcome.ts';
import { inputOf, MAX_INPUT } from './program-inputs.ts';
import { combinedRejection, cutRejection, derive, resolveWhere, type Semantics } from './semantics.ts';
import type { PlanWhere } from '../../plan/predicate.ts';

type FeatureRule = NonNullable<Compute['rule']>;
type RuleProgram = Extract<PlanProgram, { kind: 'rule' }>;

/** The records that a task reads. */
export interface RecordSelection {
  readonly semantics: Semantics;
  readonly domain: string;
  readonly where: PlanWhere;
  readonly used: readonly Derived[];
}

export const resolveRecords = (
  semantics: Semantics,
  asked: Pick<Query, 'domain' | 'where' | 'anyOf'>,
): Resolved<RecordSelection> => {
  const conditions = resolveWhere(semantics, asked);
  return conditions.ok ? resolved({ semantics, domain: asked.domain, ...conditions.value }) : conditions;
};

/**
 * Returns the resolver for features. A feature's condition and the task's may not constrain the
 * same canonical attribute (rule S2).
 */
export const featureResolverOf = ({ semantics, domain, used }: RecordSelection): FeatureResolver => ({
  derive: (name) => derive(semantics, domain, name),
  where: (predicates) => {
    const conditions = resolveWhere(semantics, { domain, where: [...predicates] });
    if (!conditions.ok) return conditions;
    const rejection = combinedRejection([used, conditions.value.used]);
    return rejection ? refused(rejection) : conditions;
  },
});

const resolveModule = (
  program: Program,
  records: RecordSelection,
  keptColumns: readonly string[] = [],
): Resolved<Using<PlanProgram>> => {
  const { semantics, domain, where } = records;
  const inputs: PlanInput[] = [];
  const used: Derived[] = [];
  for (const name of program.inputs) {
    if (keptColumns.includes(name)) {
      inputs.push({ kind: 'number', column: name, low: -MAX_INPUT, high: MAX_INPUT });
      continue;
    }
    const derived = derive(semantics, domain, name);
    if (!derived.ok) return derived;
    const tooFine = cutRejection([...records.used, ...used], derived.value);
    if (tooFine) return refused(tooFine);
    const input = inputOf(derived.value, where, semantics.keyOf);
    if (!input.ok) return input;
    inputs.push(input.value);
    used.push(derived.value);
  }
  return resolved({ value: { ...program, kind: 'module', inputs, parameters: program.parameters ?? [] }, used });
};

const ruleProblem = (
  rule: FeatureRule,
  computed: readonly PlanFeature[],
  keptColumns: readonly string[],
): string | undefined => {
  const known = [...computed.map(({ name }) => name), ...keptColumns];
  const unknown = rule.find(({ feature }) => !known.includes(feature));
  if (unknown) return `the rule names ${unknown.feature}, and the task's features are: ${known.join(', ') || 'none'}`;
  for (const { name, most } of computed) {
    const ranges = rule.filter(({ feature }) => feature === name);
    if (ranges.some(({ atLeast = 0, below = 0 }) => Math.max(atLeast, below) > most))
      return `the rule compares ${name} with more than its bound ${most}; raise the feature's most`;
  }
  return undefined;
};

/** Builds a rule's program. Its ranges name their features by index. */
const ruleProgram = (
  rule: FeatureRule,
  computed: readonly PlanFeature[],
  keptColumns: readonly string[],
): RuleProgram => {
  const features = [...computed];
  const ranges: RuleProgram['ranges'] = [];
  for (const { feature, atLeast, below } of rule) {
    const range = { ...(atLeast !== undefined && { atLeast }), ...(below !== undefined && { below }) };
    if (keptColumns.includes(feature)) {
      // A kept value is repeated on each of the subject's records, so one match is enough.
      const where: PlanFeature['where'] = [[{ op: 'range', column: feature, ...range }]];
      features.push({ name: 'kept', kind: 'count', where, most: 1, scale: 'linear' });
      ranges.push({ feature: features.length - 1, atLeast: 1 });
    } else {
      ranges.push({ feature: computed.findIndex(({ name }) => name === feature), ...range });
    }
  }
  return { kind: 'rule', features, ranges };
};

export const resolveProgram = (
  { program, score, rule, features = [], kept }: Compute,
  records: RecordSelection,
): Resolved<Using<PlanProgram>> => {
  const keptColumns = kept?.names.map(keptColumn) ?? [];
  if (program) return resolveModule(program, records, keptColumns);
  if (score) {
    const resolvedModel = resolveModel(score.model, featureResolverOf(records));
    if (!resolvedModel.ok) return resolvedModel;
    const { value: model, used } = resolvedModel.value;
    return resolved({ value: { kind: 'score', model }, used });
  }
  const resolvedFeatures = resolveFeatures(features, featureResolverOf(records));
  if (!resolvedFeatures.ok) return resolvedFeatures;
  const { value: computed, used } = resolvedFeatures.value;
  if (!rule) return resolved({ value: { kind: 'features', features: [...computed] }, used });
  const problem = ruleProblem(rule, computed, keptColumns);
  if (problem !== undefined) return invalid(problem);
  return resolved({ value: ruleProgram(rule, computed, keptColumns), used });
};

/**
 * Resolves a compute task (rules T1, S2, S6, B7). Its plan is a query plan with one cell, a program
 * and an output, so the later stages treat it like a query.
 */
import { parseEpsilon, rhoOfEpsilon } from '../../core/amounts.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { scoreOfProbability } from '../../plan/models/learners.ts';
import { integerSqrt } from '../../privacy/gaussian.ts';
import { epsilonShare } from '../../plan/output-noise.ts';
import type { PlanFeature } from '../../plan/models/plan.ts';
import { resolveFeatures, resolveModel, type Using } from './model-plan.ts';
import {
  keptColumn,
  type PlanCompute,
  type PlanInput,
  type PlanOutput,
  type PlanProgram,
} from '../../plan/compute-plan.ts';
import { encodePlan, type Plan } from '../../plan/plan.ts';
import type { Policy } from '../../governance/policy.ts';
import { MAX_AUDIENCE_SCORE, type Audience, type Compute, type Program } from '../../resources/compute.ts';
import type { Predicate, Query, TaskTerms } from '../../resources/task.ts';
import { all, invalid, refused, resolved, type Derived, type Resolved } from './outcome.ts';
import { inputOf, MAX_INPUT } from './program-inputs.ts';
import {
  ALL,
  combinedRejection,
  cutRejection,
  derive,
  resolutionOf,
  resolveWhere,
  type Resolution,
  type Semantics,
} from './semantics.ts';
import { resolveRows, type Checking } from './sql-plan.ts';

/** The records that a task reads. */
export interface RecordSelection {
  readonly semantics: Semantics;
  readonly domain: string;
  readonly where: Plan['where'];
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
export const featureResolverOf = ({ semantics, domain, used }: RecordSelection) => ({
  derive: (name: string) => derive(semantics, domain, name),
  where: (predicates: readonly Predicate[]): ReturnType<typeof resolveWhere> => {
    const conditions = resolveWhere(semantics, { domain, where: [...predicates] });
    const combined = conditions.ok && combinedRejection([used, conditions.value.used]);
    return combined ? refused(combined) : conditions;
  },
});

/**
 * Resolves a module's inputs. `kept` lists the columns of the kept features that the task reads.
 */
export const resolveModule = (
  program: Program,
  records: RecordSelection,
  kept: readonly string[] = [],
): Resolved<Using<PlanProgram>> => {
  const { semantics, domain, where } = records;
  const used: Derived[] = [];
  const input = (name: string): Resolved<PlanInput> => {
    if (kept.includes(name)) return resolved({ kind: 'number', column: name, low: -MAX_INPUT, high: MAX_INPUT });
    const derived = derive(semantics, domain, name);
    if (!derived.ok) return derived;
    const cut = cutRejection([...records.used, ...used], derived.value);
    used.push(derived.value);
    return cut ? refused(cut) : inputOf(derived.value, where, semantics.keyOf);
  };
  const inputs = all(program.inputs.map(input));
  if (!inputs.ok) return inputs;
  return resolved({
    value: { ...program, kind: 'module', inputs: [...inputs.value], parameters: program.parameters ?? [] },
    used,
  });
};

/** Builds the program of a rule over the task's computed features and those that the Vault kept. */
const ruleOf = (
  rule: NonNullable<Compute['rule']>,
  computed: readonly PlanFeature[],
  kept: readonly string[],
): Resolved<PlanProgram> => {
  const known = [...computed.map(({ name }) => name), ...kept];
  const unknown = rule.find(({ feature }) => !known.includes(feature));
  if (unknown)
    return invalid(`the rule names ${unknown.feature}, and the task's features are: ${known.join(', ') || 'none'}`);
  const beyond = computed.find(({ name, most }) =>
    rule.some((r) => r.feature === name && Math.max(r.atLeast ?? 0, r.below ?? 0) > most),
  );
  if (beyond)
    return invalid(
      `the rule compares ${beyond.name} with more than its bound ${beyond.most}; raise the feature's most`,
    );
  const features = [...computed];
  const ranges = rule.map(({ feature, atLeast, below }) => {
    const range = { ...(atLeast !== undefined && { atLeast }), ...(below !== undefined && { below }) };
    if (!kept.includes(feature)) return { feature: known.indexOf(feature), ...range };
    // A kept value is repeated on each of the subject's records, so one matching record is enough.
    features.push({
      name: 'kept',
      kind: 'count',
      where: [[{ op: 'range', column: feature, ...range }]],
      most: 1,
      scale: 'linear',
    });
    return { feature: features.length - 1, atLeast: 1 };
  });
  return resolved({ kind: 'rule', features, ranges });
};

const resolveProgram = (
  { program, score, rule, features = [], kept }: Compute,
  records: RecordSelection,
): Resolved<Using<PlanProgram>> => {
  const columns = kept?.names.map(keptColumn) ?? [];
  if (program) return resolveModule(program, records, columns);
  if (score) {
    const model = resolveModel(score.model, featureResolverOf(records));
    return model.ok ? resolved({ value: { kind: 'score', model: model.value.value }, used: model.value.used }) : model;
  }
  const planFeatures = resolveFeatures(features, featureResolverOf(records));
  if (!planFeatures.ok) return planFeatures;
  const { value, used } = planFeatures.value;
  const built = rule ? ruleOf(rule, value, columns) : resolved<PlanProgram>({ kind: 'features', features: [...value] });
  return built.ok ? resolved({ value: built.value, used }) : built;
};

/** Returns the names and bounds of the numbers that a built-in program outputs. */
const builtInRow = (program: PlanProgram): readonly Pick<PlanFeature, 'name' | 'most'>[] => {
  if (program.kind === 'features') return program.features;
  return program.kind === 'rule' ? [{ name: 'eligible', most: 1 }] : [{ name: 'score', most: MAX_INPUT }];
};
/** Returns the smallest Euclidean norm that clips no subject. */
const maxRowNorm = (program: PlanProgram): number =>
  Number(integerSqrt(builtInRow(program).reduce((sum, { most }) => sum + BigInt(most) ** 2n, 0n) - 1n) + 1n);

const outputOf = (
  { vector, audience, features }: Compute['output'],
  program: PlanProgram,
  microRho: bigint,
): PlanOutput => {
  if (audience) {
    const { best, chance } = audience;
    // "0.25" becomes 250,000 millionths.
    const bestPart = best !== undefined && { bestPerMillion: Number(best.slice(2).padEnd(6, '0')) };
    if (chance !== undefined) return { kind: 'audience', atLeast: scoreOfProbability(chance), ...bestPart };
    return { kind: 'audience', ...(bestPart || { atLeast: 1 }) };
  }
  const names = (vector ?? features)?.names ?? builtInRow(program).map(({ name }) => name);
  if (features) return { kind: 'features', ...features, names };
  const shape = vector?.length === undefined ? { length: names.length, names } : { length: vector.length };
  return { kind: 'vector', ...shape, bound: vector?.bound ?? maxRowNorm(program), microRho };
};

/** The proof holds terms and plan next to the result, and must fit into a ConfigMap. */
const MAX_PLAN_BYTES = 128 * 1024;

/** Builds the plan that runs `compute` over these records. `cost` holds its privacy cost. */
export const computePlan = (
  terms: TaskTerms,
  policy: Policy,
  { semantics, domain, where, used }: RecordSelection,
  compute: Using<PlanCompute>,
  cost: Pick<Plan, 'epsilon' | 'microRho' | 'audience'>,
): Resolved<Resolution> => {
  const resolution = resolutionOf(terms, semantics, policy, [...used, ...compute.used], {
    domain,
    where,
    group: ALL,
    cellsPerSubject: 1,
    compute: compute.value,
    ...cost,
  });
  const bytes = resolution.ok ? encodePlan(resolution.value.plan).length + encodeCanonical(terms).length : 0;
  return bytes <= MAX_PLAN_BYTES
    ? resolution
    : invalid(`terms and plan would have ${bytes} bytes, above ${MAX_PLAN_BYTES}; use fewer features or buckets`);
};

/**
 * Expects `asked` to have passed `specProblem`. A vector and its count get half of epsilon each.
 */
export const resolveCompute = (
  terms: TaskTerms,
  asked: Compute,
  semantics: Semantics,
  policy: Policy,
): Resolved<Resolution> => {
  const records = resolveRecords(semantics, asked);
  if (!records.ok) return records;
  const program = resolveProgram(asked, records.value);
  if (!program.ok) return program;
  const { vector, audience, features } = asked.output;
  // A later task could read the other domain's values, bypassing its offer and odometer (rule S4).
  const crossed = features && [...records.value.used, ...program.value.used].find(({ crosses }) => crosses);
  if (crossed)
    return invalid(
      `features that depend on ${crossed.canonical.name} of domain ${crossed.canonical.domain} can't be kept`,
    );
  const epsilon = parseEpsilon(terms.privacy.epsilon);
  const share = epsilonShare({ epsilon, vector });
  if (share < 1n) return invalid('privacy.epsilon is too small to be shared between the count and the vector');
  const value = {
    program: program.value.value,
    output: outputOf(asked.output, program.value.value, rhoOfEpsilon(share)),
    ...(asked.kept && { kept: { submitter: terms.submitter, ...asked.kept } }),
  };
  const cost = {
    epsilon,
    microRho: (vector ? 2n : 1n) * rhoOfEpsilon(share),
    ...(audience && { audience: { expiresSeconds: audience.expiresSeconds } }),
  };
  return computePlan(terms, policy, records.value, { value, used: program.value.used }, cost);
};

/**
 * Resolves an audience whose people come from SQL. The row's one column is the score by which the
 * best are chosen. Without `best`, 1 selects.
 */
export const resolveAudience = (
  terms: TaskTerms,
  audience: Audience,
  semantics: Checking,
  policy: Policy,
): Resolved<Resolution> => {
  const score: PlanFeature = { name: 'score', kind: 'column', where: [], most: MAX_AUDIENCE_SCORE, scale: 'linear' };
  const program: PlanProgram = { kind: 'features', features: [score] };
  const epsilon = parseEpsilon(terms.privacy.epsilon);
  const microRho = rhoOfEpsilon(epsilon);
  const compute = { program, output: outputOf({ audience }, program, microRho) };
  const { expiresSeconds } = audience;
  return resolveRows(terms, semantics, policy, compute, { epsilon, microRho, audience: { expiresSeconds } });
};

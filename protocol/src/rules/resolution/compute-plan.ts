/**
 * Resolves a compute task (rules T1, S2, S6, B7). Its plan has conditions, a program and an output.
 */
import { parseEpsilon, rhoOfEpsilon } from '../../core/amounts.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { scoreOfProbability } from '../../plan/models/scoring.ts';
import { integerSqrt } from '../../privacy/gaussian.ts';
import { epsilonShare } from '../../plan/output-noise.ts';
import type { PlanFeature } from '../../plan/models/plan.ts';
import { resolveProgram, resolveRecords, type RecordSelection } from './compute-program.ts';
import type { Using } from './model-plan.ts';
import type { PlanCompute, PlanOutput, PlanProgram } from '../../plan/compute-plan.ts';
import type { ProgramPlan } from '../../plan/plan.ts';
import type { Policy } from '../../governance/policy.ts';
import { MAX_AUDIENCE_SCORE, type Audience, type Compute } from '../../resources/compute.ts';
import type { TaskTerms } from '../../resources/task.ts';
import { invalid, type Derived, type Resolved } from './outcome.ts';
import { MAX_INPUT } from './program-inputs.ts';
import { resolutionOf, type Resolution, type Semantics } from './semantics.ts';
import { resolveRows } from './sql-plan.ts';
import { encodePlan } from '../../plan/encoding.ts';

/** Returns the names and bounds of the numbers that a built-in program outputs. */
const builtInRow = (program: PlanProgram): readonly Pick<PlanFeature, 'name' | 'most'>[] => {
  if (program.kind === 'features') return program.features;
  return program.kind === 'rule' ? [{ name: 'eligible', most: 1 }] : [{ name: 'score', most: MAX_INPUT }];
};

const ceilSqrt = (n: bigint): bigint => integerSqrt(n - 1n) + 1n;

/** Returns the smallest Euclidean norm that clips no subject. */
const maxRowNorm = (program: PlanProgram): number => {
  const sumOfSquares = builtInRow(program).reduce((sum, { most }) => sum + BigInt(most) ** 2n, 0n);
  return Number(ceilSqrt(sumOfSquares));
};

/** "0.25" becomes 250,000. */
const millionthsOf = (fraction: string): number => Number(fraction.slice('0.'.length).padEnd(6, '0'));

/**
 * Says which subjects an audience selects: those whose score means a probability of at least
 * `chance`, the fraction `best` with the highest scores, or those who meet both conditions. With
 * neither option, a score of 1 or more selects a subject.
 */
const audienceOutput = ({ best, chance }: NonNullable<Compute['output']['audience']>): PlanOutput => {
  if (best === undefined) return { kind: 'audience', atLeast: chance === undefined ? 1 : scoreOfProbability(chance) };
  const bestPerMillion = millionthsOf(best);
  if (chance === undefined) return { kind: 'audience', bestPerMillion };
  return { kind: 'audience', atLeast: scoreOfProbability(chance), bestPerMillion };
};

const outputOf = (
  { vector, audience, features }: Compute['output'],
  program: PlanProgram,
  microRho: bigint,
): PlanOutput => {
  if (audience) return audienceOutput(audience);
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
  cost: Pick<ProgramPlan, 'epsilon' | 'microRho' | 'audience'>,
): Resolved<Resolution<ProgramPlan>> => {
  const resolution = resolutionOf(terms, semantics, policy, [...used, ...compute.used], {
    kind: 'compute',
    domain,
    where,
    compute: compute.value,
    ...cost,
  });
  if (!resolution.ok) return resolution;
  const bytes = encodePlan(resolution.value.plan).length + encodeCanonical(terms).length;
  if (bytes <= MAX_PLAN_BYTES) return resolution;
  return invalid(`terms and plan would have ${bytes} bytes, above ${MAX_PLAN_BYTES}; use fewer features or buckets`);
};

/**
 * Refuses to keep features that depend on another domain. A later task could read that domain's
 * values, bypassing its offer and odometer (rule S4).
 */
const keepingProblem = (used: readonly Derived[]): string | undefined => {
  const crossed = used.find(({ crosses }) => crosses);
  if (!crossed) return undefined;
  return `features that depend on ${crossed.canonical.name} of domain ${crossed.canonical.domain} can't be kept`;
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
  const resolvedProgram = resolveProgram(asked, records.value);
  if (!resolvedProgram.ok) return resolvedProgram;
  const { value: program, used } = resolvedProgram.value;
  const { vector, audience, features } = asked.output;
  const problem = features && keepingProblem([...records.value.used, ...used]);
  if (problem) return invalid(problem);

  const epsilon = parseEpsilon(terms.privacy.epsilon);
  const share = epsilonShare({ epsilon, vector });
  if (share < 1n) return invalid('privacy.epsilon is too small to be shared between the count and the vector');
  const compute = {
    program,
    output: outputOf(asked.output, program, rhoOfEpsilon(share)),
    ...(asked.kept && { kept: { submitter: terms.submitter, ...asked.kept } }),
  };
  const cost = {
    epsilon,
    microRho: (vector ? 2n : 1n) * rhoOfEpsilon(share),
    ...(audience && { audience: { expiresSeconds: audience.expiresSeconds } }),
  };
  return computePlan(terms, policy, records.value, { value: compute, used }, cost);
};

/**
 * Resolves an audience whose people come from SQL. Each person's row has one column, the score by
 * which `audienceOutput` selects.
 */
export const resolveAudience = (
  terms: TaskTerms,
  audience: Audience,
  semantics: Semantics,
  policy: Policy,
): Resolved<Resolution> => {
  const score: PlanFeature = { name: 'score', kind: 'column', where: [], most: MAX_AUDIENCE_SCORE, scale: 'linear' };
  const program: PlanProgram = { kind: 'features', features: [score] };
  const epsilon = parseEpsilon(terms.privacy.epsilon);
  const microRho = rhoOfEpsilon(epsilon);
  const compute = { program, output: audienceOutput(audience) };
  const { expiresSeconds } = audience;
  return resolveRows(terms, semantics, policy, compute, { epsilon, microRho, audience: { expiresSeconds } });
};

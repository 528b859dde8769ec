/** Checks which fields of a compute task go together, which its schema can't express (rule T1). */
import type { Usage } from '../../governance/policy.ts';
import { KeptName, type Compute } from '../../resources/compute.ts';

type Check = (compute: Compute, usage: Usage) => string | undefined;
const countDefined = (...fields: readonly unknown[]): number => fields.filter((field) => field !== undefined).length;
const firstDuplicate = (names: readonly string[] = []): string | undefined =>
  names.find((name, i) => names.indexOf(name) !== i);

const isZeroDecimal = (decimal: string): boolean => !/[1-9]/.test(decimal);

const oneProgram: Check = ({ program, score, rule, features }) => {
  if (countDefined(program, score, rule ?? features) === 1) return undefined;
  return 'spec.compute needs exactly one of program, score, and features or a rule';
};

const oneOutput: Check = ({ output: { vector, audience, features } }) => {
  if (countDefined(vector, audience, features) === 1) return undefined;
  return 'spec.compute.output needs exactly one of vector, audience and features';
};

const namesDiffer: Check = ({ output, kept, features }) => {
  const name =
    firstDuplicate((output.vector ?? output.features)?.names) ??
    firstDuplicate(kept?.names) ??
    firstDuplicate(features?.map((feature) => feature.name));
  return name === undefined ? undefined : `spec.compute has the name ${name} twice`;
};

const rangesHold: Check = ({ rule = [] }) => {
  for (const { feature, atLeast, below } of rule) {
    const isUnbounded = atLeast === undefined && below === undefined;
    const isEmpty = (atLeast ?? -Infinity) >= (below ?? Infinity);
    if (isUnbounded || isEmpty)
      return `the rule on ${feature} needs atLeast or below, or both with atLeast the smaller`;
  }
  return undefined;
};

const keptIsRead: Check = ({ kept, rule, program }) =>
  kept && !rule && !program ? 'kept features are read by a rule or by a program' : undefined;

const vectorValid: Check = ({ output: { vector }, program, score }) => {
  if (!vector) return undefined;
  if (score) return 'scores are not added up: their output is an audience or features';
  const shapes = countDefined(vector.names, vector.length);
  if (!program) return shapes === 0 ? undefined : 'output.vector takes names or length only of a program';
  return shapes === 1 && vector.bound !== undefined
    ? undefined
    : "a program's output.vector needs bound, and either names or length";
};

export const audienceProblem = (
  { best, chance }: NonNullable<Compute['output']['audience']>,
  usage: Usage,
): string | undefined => {
  if (usage !== 'marketing') return `an audience is for usage marketing, not ${usage}`;
  const hasZero = [best, chance].some((share) => share !== undefined && isZeroDecimal(share));
  return hasZero ? "an audience's best and chance must be above 0" : undefined;
};

const audienceValid: Check = ({ output: { audience }, features = [], rule, score }, usage) => {
  if (!audience) return undefined;
  const problem = audienceProblem(audience, usage);
  if (problem !== undefined) return problem;
  const { best, chance } = audience;
  if (score?.model.kind === 'items' && chance !== undefined)
    return 'a model of kind items gives no chance; select by best';
  if (score) return countDefined(best, chance) > 0 ? undefined : 'an audience by score needs best or chance';
  if (chance !== undefined) return 'output.audience.chance is for a score';
  if (rule) return best === undefined ? undefined : 'a rule holds or does not hold, so it has no best part';
  return features.length > 1
    ? 'an audience is selected by one number: give one feature, or a rule over several'
    : undefined;
};

const keptFeaturesValid: Check = ({ output, program, rule, features }) => {
  if (!output.features) return undefined;
  const hasProgram = program !== undefined;
  const hasNames = output.features.names !== undefined;
  if (hasProgram !== hasNames) return 'output.features needs names for a program, and takes none otherwise';
  // A rule keeps only its verdict, and not the features that it reads.
  if (rule) return undefined;
  const misnamed = features?.find(({ name }) => !KeptName.safeParse(name).success);
  if (!misnamed) return undefined;
  return `feature ${misnamed.name} is kept, so its name needs a lowercase letter first, then such letters, digits, _ and -`;
};

const checks = [
  oneProgram,
  oneOutput,
  namesDiffer,
  rangesHold,
  keptIsRead,
  vectorValid,
  audienceValid,
  keptFeaturesValid,
];
/** Returns the first problem as a sentence, or undefined. */
export const computeProblem: Check = (compute, usage) =>
  checks.map((check) => check(compute, usage)).find((problem) => problem !== undefined);

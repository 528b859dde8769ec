/** Applies a proposal to a policy, and lists the differences between two policies (rule G1). */
import type { z } from 'zod';
import {
  isAmount,
  NONE,
  parameterName,
  parameters,
  printedValue,
  withPolicyDefaults,
  withValue,
} from './policy-parameters.ts';
import { Policy } from './policy.ts';
import type { ChangeOf } from './proposal.ts';
import { BESIDE_YEARLY_LIMIT_PROBLEM, periodLimits } from './yearly-limit.ts';
import { nearestName } from '../core/nearest-name.ts';

const unknownParameterProblem = (name: string): string => {
  if (name === 'enclave.measurements') return 'measurements are not set as a list: allow and retire them one by one';
  const names = parameters().map((parameter) => parameter.name);
  const nearest = nearestName(name, names);
  const advice = nearest ? `the nearest is ${nearest}` : 'kubectl symphony group policy --parameters lists them';
  return `there is no parameter ${name}; ${advice}`;
};

const issueText = (issue: z.core.$ZodIssue): string => {
  const name = parameterName(issue.path);
  const unit = parameters().find((parameter) => parameter.name === name)?.unit;
  if (issue.code === 'too_small' && issue.origin !== 'array' && unit)
    return `${name} must be at least ${unit.print(issue.minimum)}`;
  if (issue.code === 'too_big' && issue.origin !== 'array' && unit)
    return `${name} must be at most ${unit.print(issue.maximum)}`;
  if (issue.code === 'too_big' && issue.origin === 'array') return `${name} can have at most ${issue.maximum} items`;
  if (issue.code === 'invalid_value' && name === 'privacy.yearlyLimit.schedule')
    return `${name} is one of ${issue.values.join(', ')} and ${NONE}`;
  if (issue.code === 'invalid_type') return `${name} needs a value`;
  return issue.code === 'custom' ? `${name}: ${issue.message}` : `${name} can't have that value`;
};

/** Returns the new list, or a sentence that says why the change is refused. */
const updateAllowList = (
  what: string,
  before: readonly string[],
  allow: readonly string[],
  retire: readonly string[],
): string[] | string => {
  const unlisted = retire.find((value) => !before.includes(value));
  if (unlisted) return `${what} ${unlisted} is not allowed, so it can't be retired`;
  if (allow.some((value) => retire.includes(value))) return `it allows and retires the same ${what}`;
  const after = [...new Set([...before, ...allow])].filter((value) => !retire.includes(value));
  return after.length === 0 && before.length > 0
    ? `no ${what} would be left, so no enclave could run; allow the next image with it`
    : after;
};

/** Allows and retires enclave images, which a policy lists by measurement and by host data. */
const withImages = (policy: Policy, change: ChangeOf<'policy'>): Policy | string => {
  const { set = {}, allow = [], retire = [], allowHostData = [], retireHostData = [] } = change;
  if ('enclave.hostData' in set && allowHostData.length + retireHostData.length > 0)
    return 'it sets enclave.hostData as a list and changes single values of it; do one or the other';
  const { enclave } = policy;
  const measurements = updateAllowList(
    'measurement',
    enclave.measurements,
    allow.map((one) => one.measurement),
    retire,
  );
  if (typeof measurements === 'string') return measurements;
  const hostData = updateAllowList(
    'host data',
    enclave.hostData ?? [],
    allowHostData.map((one) => one.hostData),
    retireHostData,
  );
  if (typeof hostData === 'string') return hostData;
  return { ...policy, enclave: { ...enclave, measurements, ...(hostData.length > 0 && { hostData }) } };
};

/**
 * Records the source commits that `allow` and `allowHostData` name, and drops those of images that
 * the policy does not list.
 */
export const withSources = (
  policy: Policy,
  { allow = [], allowHostData = [] }: Pick<ChangeOf<'policy'>, 'allow' | 'allowHostData'>,
): Policy => {
  const { sources: oldSources, ...enclave } = policy.enclave;
  const sources = new Map<string, string>();
  for (const image of [...enclave.measurements, ...(enclave.hostData ?? [])]) {
    const given = allow.find((one) => one.measurement === image) ?? allowHostData.find((one) => one.hostData === image);
    const source = given?.source ?? oldSources?.[image];
    if (source !== undefined) sources.set(image, source);
  }
  if (sources.size === 0) return { ...policy, enclave };
  return { ...policy, enclave: { ...enclave, sources: Object.fromEntries(sources) } };
};

const followsFromYearlyLimit = (parameter: string): boolean =>
  parameter.startsWith('privacy.subjectLimitMicroRho.') || parameter === 'privacy.replenishEpochs';

/**
 * Derives the budgets from the yearly limit, if there is one. Refuses a change that also sets them.
 */
const withPeriodLimits = (policy: Policy, { set = {} }: ChangeOf<'policy'>): Policy | string => {
  const { replenishEpochs: _, ...privacy } = policy.privacy;
  if (!privacy.yearlyLimit) return policy;
  if (Object.entries(set).some(([name, text]) => followsFromYearlyLimit(name) && text !== NONE))
    return BESIDE_YEARLY_LIMIT_PROBLEM;
  const subjectLimitMicroRho = periodLimits(privacy.yearlyLimit, privacy.deltaExponent);
  return { ...policy, privacy: { ...privacy, subjectLimitMicroRho } };
};

/** Sets the parameters in the order of their names, and validates the result. */
const withParameters = (policy: Policy, { set = {} }: ChangeOf<'policy'>): Policy | string => {
  const known = parameters();
  const settings = Object.entries(set).toSorted(([a], [b]) => (a < b ? -1 : 1));
  let draft: unknown = policy;
  for (const [name, text] of settings) {
    const parameter = known.find((candidate) => candidate.name === name);
    if (!parameter) return unknownParameterProblem(name);
    try {
      const value = text === NONE ? undefined : parameter.unit.read(String(text));
      draft = withValue(draft, parameter.path, value);
    } catch (cause) {
      if (!(cause instanceof RangeError)) throw cause;
      return `${name} is written as ${parameter.unit.form}, not as "${String(text).slice(0, 100)}"`;
    }
  }
  const { data, error } = Policy.safeParse(draft);
  return error ? issueText(error.issues[0]!) : data;
};

/**
 * Returns the changed policy with the same version number, or a sentence that says why it is
 * invalid.
 */
export const changedPolicy = (policy: Policy, change: ChangeOf<'policy'>): Policy | string => {
  const afterImages = withImages(withPolicyDefaults(policy), change);
  if (typeof afterImages === 'string') return afterImages;
  const afterParameters = withParameters(afterImages, change);
  if (typeof afterParameters === 'string') return afterParameters;
  return withPeriodLimits(withSources(afterParameters, change), change);
};

/**
 * Describes each allowed image. Host data without a commit appears only in the parameter
 * `enclave.hostData`.
 */
function* imageTexts({ enclave: { measurements, hostData = [], sources } }: Policy): Generator<string> {
  for (const measurement of measurements) {
    const commit = sources?.[measurement];
    const origin = commit ? `built from commit ${commit}` : 'whose source is not named';
    yield `measurement ${measurement}, ${origin}`;
  }
  for (const digest of hostData) {
    const commit = sources?.[digest];
    if (commit) yield `host data ${digest}, built from commit ${commit}`;
  }
}

export const policyDifference = (before: Policy, after: Policy): readonly string[] => {
  const lines: string[] = [];
  for (const parameter of parameters()) {
    const oldValue = printedValue(before, parameter);
    const newValue = printedValue(after, parameter);
    const currency = isAmount(parameter) && newValue !== NONE ? ' SYM' : '';
    if (oldValue !== newValue) lines.push(`${parameter.name}: ${oldValue} -> ${newValue}${currency}`);
  }
  const oldImages = new Set(imageTexts(before));
  for (const image of imageTexts(after)) if (!oldImages.has(image)) lines.push(`allows ${image}`);
  for (const measurement of before.enclave.measurements)
    if (!after.enclave.measurements.includes(measurement)) lines.push(`retires measurement ${measurement}`);
  return lines;
};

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
  const near = nearestName(name, names);
  return `there is no parameter ${name}; ${near ? `the nearest is ${near}` : 'kubectl symphony explain policy --parameters lists them'}`;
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
  const { sources: named, ...enclave } = policy.enclave;
  const sources = [...enclave.measurements, ...(enclave.hostData ?? [])].flatMap((value) => {
    const given = allow.find((one) => one.measurement === value) ?? allowHostData.find((one) => one.hostData === value);
    const source = given?.source ?? named?.[value];
    return source === undefined ? [] : [[value, source] as const];
  });
  return { ...policy, enclave: { ...enclave, ...(sources.length > 0 && { sources: Object.fromEntries(sources) }) } };
};

/**
 * Derives the budgets from the yearly limit, if there is one. Refuses a change that also sets them.
 */
const withPeriodLimits = (policy: Policy, { set = {} }: ChangeOf<'policy'>): Policy | string => {
  const { replenishEpochs: _, ...privacy } = policy.privacy;
  if (!privacy.yearlyLimit) return policy;
  const isDerived = /^privacy\.(subjectLimitMicroRho\.|replenishEpochs$)/;
  if (Object.entries(set).some(([name, text]) => isDerived.test(name) && text !== NONE))
    return BESIDE_YEARLY_LIMIT_PROBLEM;
  const subjectLimitMicroRho = periodLimits(privacy.yearlyLimit, privacy.deltaExponent);
  return { ...policy, privacy: { ...privacy, subjectLimitMicroRho } };
};

/**
 * Returns the changed policy with the same version number, or a sentence that says why it is
 * invalid.
 */
export const changedPolicy = (policy: Policy, change: ChangeOf<'policy'>): Policy | string => {
  let next: unknown = withImages(withPolicyDefaults(policy), change);
  if (typeof next === 'string') return next;
  const known = parameters();
  for (const [name, text] of Object.entries(change.set ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const parameter = known.find((of) => of.name === name);
    if (!parameter) return unknownParameterProblem(name);
    try {
      next = withValue(next, parameter.path, text === NONE ? undefined : parameter.unit.read(String(text)));
    } catch (cause) {
      if (!(cause instanceof RangeError)) throw cause;
      return `${name} is written as ${parameter.unit.form}, not as "${String(text).slice(0, 100)}"`;
    }
  }
  const { data, error } = Policy.safeParse(next);
  return error ? issueText(error.issues[0]!) : withPeriodLimits(withSources(data, change), change);
};

/**
 * Describes each allowed image. Host data without a commit appears only in the parameter
 * `enclave.hostData`.
 */
const imagesOf = ({ enclave: { measurements, hostData = [], sources } }: Policy): readonly string[] => [
  ...measurements.map(
    (m) => `measurement ${m}, ${sources?.[m] ? `built from commit ${sources[m]}` : 'whose source is not named'}`,
  ),
  ...hostData.flatMap((digest) =>
    sources?.[digest] ? [`host data ${digest}, built from commit ${sources[digest]}`] : [],
  ),
];

export const policyDifference = (before: Policy, after: Policy): readonly string[] => [
  ...parameters().flatMap((parameter) => {
    const was = printedValue(before, parameter);
    const is = printedValue(after, parameter);
    return was === is ? [] : [`${parameter.name}: ${was} -> ${is}${isAmount(parameter) && is !== NONE ? ' SYM' : ''}`];
  }),
  ...imagesOf(after).flatMap((image) => (imagesOf(before).includes(image) ? [] : [`allows ${image}`])),
  ...before.enclave.measurements.flatMap((m) =>
    after.enclave.measurements.includes(m) ? [] : [`retires measurement ${m}`],
  ),
];

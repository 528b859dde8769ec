/** What a proposal makes of a policy (rule G1), and the difference between two policies in lines. */
import type { z } from 'zod';
import { isAmount, NONE, parameterName, parameters, printedValue, spelledOut, withValue } from './policy-parameters.ts';
import { Policy } from './policy.ts';
import type { ChangeOf } from './proposal.ts';
import { nearestName } from './rules/nearest-name.ts';

const noSuch = (name: string): string => {
  if (name === 'enclave.measurements') return 'measurements are not set as a list: allow and retire them one by one';
  const names = parameters().map((parameter) => parameter.name);
  const near = nearestName(name, names);
  return `there is no parameter ${name}; ${near ? `the nearest is ${near}` : 'kubectl symphony explain policy --parameters lists them'}`;
};

const issueText = (issue: z.core.$ZodIssue): string => {
  const name = parameterName(issue.path);
  const unit = parameters().find((parameter) => parameter.name === name)?.unit;
  if (issue.code === 'too_small' && issue.origin !== 'array' && unit) return `${name} must be at least ${unit.print(issue.minimum)}`;
  if (issue.code === 'too_big' && issue.origin !== 'array' && unit) return `${name} must be at most ${unit.print(issue.maximum)}`;
  if (issue.code === 'too_big' && issue.origin === 'array') return `${name} can have at most ${issue.maximum} items`;
  if (issue.code === 'invalid_type') return `${name} needs a value`;
  return issue.code === 'custom' ? `${name}: ${issue.message}` : `${name} can't have that value`;
};

const withImages = (policy: Policy, { allow = [], retire = [] }: ChangeOf<'policy'>): Policy | string => {
  const { measurements: before, sources: named, ...rest } = policy.enclave;
  const unlisted = retire.find((measurement) => !before.includes(measurement));
  if (unlisted) return `measurement ${unlisted} is not allowed, so it can't be retired`;
  if (allow.some(({ measurement }) => retire.includes(measurement))) return 'it allows and retires the same measurement';
  const measurements = [...new Set([...before, ...allow.map(({ measurement }) => measurement)])].filter((m) => !retire.includes(m));
  if (measurements.length === 0) return 'no measurement would be left, so no enclave could run; allow the next image with it';
  const sources = measurements.flatMap((measurement) => {
    const source = allow.find((image) => image.measurement === measurement)?.source ?? named?.[measurement];
    return source === undefined ? [] : [[measurement, source] as const];
  });
  return { ...policy, enclave: { ...rest, measurements, ...(sources.length > 0 && { sources: Object.fromEntries(sources) }) } };
};

/** The policy after the change, under the same number; or why that would be no policy. */
export const changedPolicy = (policy: Policy, change: ChangeOf<'policy'>): Policy | string => {
  let next: unknown = withImages(spelledOut(policy), change);
  if (typeof next === 'string') return next;
  const known = parameters();
  for (const [name, text] of Object.entries(change.set ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const parameter = known.find((of) => of.name === name);
    if (!parameter) return noSuch(name);
    try {
      next = withValue(next, parameter.path, text === NONE ? undefined : parameter.unit.read(String(text)));
    } catch (cause) {
      if (!(cause instanceof RangeError)) throw cause;
      return `${name} is written as ${parameter.unit.form}, not as "${String(text).slice(0, 100)}"`;
    }
  }
  const { data, error } = Policy.safeParse(next);
  return error ? issueText(error.issues[0]!) : data;
};

/** Each allowed measurement, with its source. */
export const imagesOf = ({ enclave: { measurements, sources } }: Policy): readonly string[] =>
  measurements.map((m) => `${m}, ${sources?.[m] ? `built from commit ${sources[m]}` : 'whose source is not named'}`);

export const policyDifference = (before: Policy, after: Policy): readonly string[] => [
  ...parameters().flatMap((parameter) => {
    const [was, is] = [printedValue(before, parameter), printedValue(after, parameter)];
    return was === is ? [] : [`${parameter.name}: ${was} -> ${is}${isAmount(parameter) && is !== NONE ? ' SYM' : ''}`];
  }),
  ...imagesOf(after).flatMap((image) => (imagesOf(before).includes(image) ? [] : [`allows measurement ${image}`])),
  ...before.enclave.measurements.flatMap((m) => (after.enclave.measurements.includes(m) ? [] : [`retires measurement ${m}`])),
];

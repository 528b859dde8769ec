/**
 * Checks what the schema of a task's spec can't express (rules N5, S2, B5): the rules of its class,
 * then the decimals and dates that all classes share.
 */
import { parseEpsilon, parseSym, U64_MAX } from '../../core/amounts.ts';
import { instantMs } from '../../core/dates.ts';
import type { Policy } from '../../governance/policy.ts';
import type { TaskSpec } from '../../resources/task.ts';
import { joinSpecProblem } from '../joins/join-plan.ts';
import { rulesOfClass, sectionProblem } from '../classes/task-classes.ts';

type Check = (spec: TaskSpec, policy: Policy, isFree: boolean) => string | undefined;

const isDecimal = (parse: (text: string) => bigint, text: string, least = 1n): boolean => {
  try {
    return parse(text) >= least;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
};
const validForClass: Check = (spec) => rulesOfClass(spec.class)?.validate(spec);
const epsilonPositive: Check = ({ privacy }) =>
  isDecimal(parseEpsilon, privacy.epsilon) ? undefined : 'privacy.epsilon must be above 0, with at most six decimals';
const feeInRange: Check = ({ maxFee }, _, isFree) =>
  isDecimal(parseSym, maxFee, isFree ? 0n : 1n) && parseSym(maxFee) <= U64_MAX
    ? undefined
    : 'maxFee must be above 0 and below 184467440737 SYM';
const deadlineWithinPolicy: Check = ({ deadlineSeconds }, { windows }) =>
  deadlineSeconds * 1000 <= windows.maxTaskMs
    ? undefined
    : `deadlineSeconds is above the policy's ${Math.floor(windows.maxTaskMs / 1000)}`;
const expiryReadable: Check = ({ authorization }) =>
  !authorization || instantMs(authorization.expiry) !== undefined
    ? undefined
    : 'authorization.expiry must be an RFC 3339 time in UTC with at most three decimals, such as 2026-01-31T12:00:00Z';

const checks: readonly Check[] = [
  sectionProblem,
  joinSpecProblem,
  validForClass,
  epsilonPositive,
  feeInRange,
  deadlineWithinPolicy,
  expiryReadable,
];

/** Returns the first problem as a sentence, or undefined. A pilot's task is free. */
export const specProblem = (spec: TaskSpec, policy: Policy, { isFree = false } = {}): string | undefined => {
  for (const check of checks) {
    const problem = check(spec, policy, isFree);
    if (problem !== undefined) return problem;
  }
  return undefined;
};

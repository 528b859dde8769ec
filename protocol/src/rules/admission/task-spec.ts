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

const isDecimal = (parse: (text: string) => bigint, text: string, least = 1n): boolean => {
  try {
    return parse(text) >= least;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
};

/** Returns the first problem as a sentence, or undefined. A pilot's task is free. */
export const specProblem = (spec: TaskSpec, { windows }: Policy, { isFree = false } = {}): string | undefined => {
  const ofClass = sectionProblem(spec) ?? joinSpecProblem(spec) ?? rulesOfClass(spec.class)?.validate(spec);
  if (ofClass !== undefined) return ofClass;

  const { privacy, maxFee, deadlineSeconds, authorization } = spec;
  if (!isDecimal(parseEpsilon, privacy.epsilon)) return 'privacy.epsilon must be above 0, with at most six decimals';
  if (!isDecimal(parseSym, maxFee, isFree ? 0n : 1n) || parseSym(maxFee) > U64_MAX)
    return 'maxFee must be above 0 and below 184467440737 SYM';
  if (deadlineSeconds * 1000 > windows.maxTaskMs)
    return `deadlineSeconds is above the policy's ${Math.floor(windows.maxTaskMs / 1000)}`;
  if (authorization && instantMs(authorization.expiry) === undefined)
    return 'authorization.expiry must be an RFC 3339 time in UTC with at most three decimals, such as 2026-01-31T12:00:00Z';
  return undefined;
};

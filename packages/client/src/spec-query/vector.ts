/** Gives each number of a compute task's vector its interval. */
import { computeOf, type Plan } from '@scs/protocol/plan';
import type { TaskResult } from '@scs/protocol/task';
import { countHalfWidth, clampInterval, vectorHalfWidth } from './interval.ts';

/**
 * The true count exceeds the noisy one by this many half widths in fewer than 1 of 10,000 cases.
 */
const COUNT_MARGIN = 3n;

export interface VectorSum {
  readonly name: string;
  /** A suppressed sum, which may come from too few subjects, has no value, low or high. */
  readonly value?: bigint;
  readonly low?: bigint;
  readonly high?: bigint;
  readonly mostlyNoise: boolean;
}

/**
 * Returns one subject's maximum contribution to each number, for built-in programs whose outputs
 * are never negative.
 */
export const featureBounds = (plan: Plan): readonly number[] | undefined => {
  const compute = computeOf(plan);
  if (compute?.program.kind === 'rule') return [1];
  return compute?.program.kind === 'features' ? compute.program.features.map(({ most }) => most) : undefined;
};

/** Returns undefined if the vector's bound clips no subject's numbers. */
export const clippingNote = (bound: number, plan: Plan | undefined): string | undefined => {
  const bounds = plan && featureBounds(plan);
  return bounds && Math.hypot(...bounds) <= bound
    ? undefined
    : `each subject's numbers are clipped to length ${bound} if they are longer, and the interval is of those clipped numbers`;
};

/**
 * Returns each sum with its 95 % interval, cut to the values that the subjects could add up to.
 * Returns no sums if the vector is absent or suppressed.
 */
export const vectorSums = (result: TaskResult, plan?: Plan): VectorSum[] => {
  const { vector, cells } = result;
  if (!vector?.values) return [];
  const width = BigInt(vectorHalfWidth(vector, result));
  const subjectsAtMost = (cells[0]?.count ?? 0n) + COUNT_MARGIN * BigInt(countHalfWidth(result));
  const bounds = plan && featureBounds(plan);
  return vector.values.map((value, i): VectorSum => {
    const name = vector.names?.[i] ?? String(i);
    if (value === null) return { name, mostlyNoise: false };
    const most = subjectsAtMost * BigInt(Math.min(bounds?.[i] ?? vector.bound, vector.bound));
    const least = bounds ? 0n : -most;
    const [low, high] = clampInterval([value - width, value + width], [least, most]);
    const size = value < 0n && !bounds ? -value : value;
    return { name, value, low, high, mostlyNoise: width >= size || width >= most };
  });
};

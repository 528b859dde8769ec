/**
 * Predicts whether a task might not fit into a slice's memory, or into its window (rule B4;
 * docs/design/side-channels.md, "Timing padding"). The Vault checks this before it reserves, because a slice finds out
 * only when the budget is spent.
 */
import { sqlOf } from '@scs/protocol/plan';
import { estimateSlice, type SliceEstimate, type SliceFacts } from '../slice-estimate.ts';

/** The chart allows no higher `slices.mostPods`. */
const MAX_PODS = 16;
/** Advice leaves this factor of room, for the start of pods and the transfer of ranges. */
const MARGIN = 1.25;

const SMALLER_RANGES = "the Vault's operator may lower spec.resources.rangeRecords";

const seconds = (ms: number): number => Math.ceil(ms / 1000);

/** Names the settings with which even the upper end of the size class would fit. */
const remedies = ({ record, policy }: SliceFacts, { mostMs, allowedMs, pods, usefulPods }: SliceEstimate): string[] => {
  const neededMs = (MARGIN * mostMs) / pods;
  const limitsMs = {
    "the Task's deadlineSeconds": 1000 * record.spec.deadlineSeconds,
    "the policy's windows.execution": policy.windows.executionMs,
    "the policy's windows.maxTask": policy.windows.maxTaskMs,
  };
  const tooShort = Object.entries(limitsMs).flatMap(([name, ms]) => (ms < neededMs ? [name] : []));
  const moreTime = `raise ${tooShort.join(' and ')} to ${seconds(neededMs)} s`;
  const neededPods = Math.ceil((MARGIN * mostMs) / allowedMs);
  if (neededPods > Math.min(MAX_PODS, usefulPods)) return [moreTime];
  return [`have the Vault's operator raise the chart's slices.mostPods to ${neededPods}`, moreTime];
};

/** Says why a task might not fit, or returns undefined. */
export const timeProblem = (facts: SliceFacts): string | undefined => {
  const plan = facts.record.plan!;
  let estimate: SliceEstimate;
  try {
    estimate = estimateSlice(facts);
  } catch (thrown) {
    return `the report can't be compiled (${String(thrown).slice(0, 100)}): split it`;
  }
  const { rangeMs, mostMs, allowedMs, pods, isTooLong } = estimate;
  if (rangeMs === Infinity)
    return "one person's rows might not fit into a slice's memory: split the report, or sort or join fewer columns";
  // The masters have checked the time of one range for the other plans.
  if (sqlOf(plan) && rangeMs >= facts.policy.windows.executionMs)
    return `the report could outlast the policy's window: split it, or compute less for each record; ${SMALLER_RANGES}`;
  if (!isTooLong) return undefined;
  const need = `up to ${seconds(mostMs / pods)} s on ${pods === 1 ? 'one pod' : `${pods} pods`}`;
  return `the task needs ${need}, and has ${seconds(allowedMs)} s: ${remedies(facts, estimate).join(', or ')}, or compute less for each record`;
};

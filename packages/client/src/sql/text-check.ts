/**
 * Checks that a Task's plan and its presentation follow from its SQL text, by planning the text again
 * (docs/design/planner.md, "Results outlive the planner"). The presentation is the annotation that says how to print
 * the result.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Task } from '@scs/protocol/resources';
import { withDesignOf } from '@scs/statistics/fit';
import { PLANNER_VERSION } from '@scs/planner';
import { PLANNER_OF_RELEASE_5 } from './legacy/release-5.ts';
import { plannedParts, plannerOf, presentationIn } from '../task/annotation.ts';
import { replan } from './replanning.ts';
import { replanWithoutPresentation } from './task-answer.ts';
import type { ProofCheck } from '../verify/check.ts';

const LINE = {
  name: 'sql',
  basis: 'recomputation',
  proves: 'the signed plan follows from the SQL text beside it',
} as const;

const notChecked = (reason: string): ProofCheck => ({
  ...LINE,
  skipped: `not checked: ${reason}, and this release has planner ${PLANNER_VERSION}. Only the submitter's signature ties the SQL text to the plan`,
});

export const sqlCheck = async (
  task: Pick<Task, 'metadata' | 'spec'>,
  catalogue: Catalogue | undefined,
): Promise<ProofCheck> => {
  const carried = presentationIn(task);
  if (carried.kind === 'invalid') return { ...LINE, problem: carried.problem };
  if (carried.kind === 'later' || (carried.kind === 'valid' && carried.planner !== PLANNER_VERSION))
    return notChecked(`the Task names planner ${carried.planner}`);
  if (!catalogue) return { ...LINE, problem: "the task's catalogue is neither the genesis' nor in the proof" };
  if (carried.kind === 'absent') {
    const { problem } = await replanWithoutPresentation(task.spec, catalogue);
    // A stored fit or audience of release 5 names no planner, and today's may give its text another plan.
    const mayDiffer = task.spec.class !== 'query' && PLANNER_VERSION !== PLANNER_OF_RELEASE_5;
    return problem !== undefined && mayDiffer
      ? notChecked(`the Task names no planner, like those of planner ${PLANNER_OF_RELEASE_5}`)
      : { ...LINE, problem };
  }
  const { problem, presentation } = await replan(task.spec, catalogue, plannerOf(task));
  if (!presentation) return { ...LINE, problem };
  // Planning does not yield the design of a lookalike model, so that is copied from the Task.
  const planned = withDesignOf(carried.presentation, presentation);
  const isSame = isDeepStrictEqual(plannedParts(planned), plannedParts(carried.presentation));
  return { ...LINE, problem: isSame ? undefined : 'the presentation prints something else than the SQL text asks' };
};

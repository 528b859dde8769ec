/** Checks that a Task's plan and its presentation follow from its SQL text (ADR 0093). */
import { isDeepStrictEqual } from 'node:util';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Task } from '@scs/protocol/resources';
import { PLANNER_VERSION } from '../sql/planner/version.ts';
import { plannedParts, presentationIn } from '../sql/presentation-annotation.ts';
import { replan } from '../sql/replanning.ts';
import { replanWithoutPresentation } from '../sql/task-answer.ts';
import type { ProofCheck } from './check.ts';

const LINE = {
  name: 'sql',
  basis: 'recomputation',
  proves: 'the signed plan follows from the SQL text beside it',
} as const;

export const sqlCheck = async (
  task: Pick<Task, 'metadata' | 'spec'>,
  catalogue: Catalogue | undefined,
): Promise<ProofCheck> => {
  const carried = presentationIn(task);
  if (carried.kind === 'invalid') return { ...LINE, problem: carried.problem };
  if (carried.kind === 'later' || (carried.kind === 'valid' && carried.planner !== PLANNER_VERSION)) {
    const reason = `the Task names planner ${carried.planner}, and this release has planner ${PLANNER_VERSION}`;
    return { ...LINE, skipped: `not checked: ${reason}. Only the submitter's signature ties the SQL text to the plan` };
  }
  if (!catalogue) return { ...LINE, problem: "the task's catalogue is neither the genesis' nor in the proof" };
  if (carried.kind === 'absent')
    return { ...LINE, problem: (await replanWithoutPresentation(task.spec, catalogue)).problem };
  const { problem, presentation } = await replan(task.spec, catalogue);
  if (!presentation) return { ...LINE, problem };
  const isSame = isDeepStrictEqual(plannedParts(presentation), plannedParts(carried.presentation));
  return { ...LINE, problem: isSame ? undefined : 'the presentation prints something else than the SQL text asks' };
};

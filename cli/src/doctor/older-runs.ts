/** Names the Tasks that must end before an upgrade, because this release could neither review them nor go on from them. */
import * as z from 'zod';
import { OLDEST_PLANNER } from '@scs/client/planner';
import { plannerOfFixes } from '@scs/client/submit';
import type { HealthStatus } from '@scs/console/api';
import { isRemovedTraining } from '@scs/protocol/rules';
import { withRow } from './upgrade/rows.ts';

/** The API server knows this field of a Task, so most finished ones are never sent. */
export const NOT_COMPLETED = 'status.state!=completed';

export const TrainingKinds = z.object({
  train: z.object({ model: z.object({ kind: z.string() }), program: z.unknown().optional() }).optional(),
  fit: z.object({ kind: z.string(), method: z.string().optional() }).optional(),
});

const TaskList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({
        name: z.string(),
        namespace: z.string(),
        annotations: z.record(z.string(), z.string()).exactOptional(),
      }),
      spec: TrainingKinds.extend({ sqlPlan: z.string().optional(), round: z.unknown().optional() }),
      status: z.object({ state: z.string().optional(), result: z.unknown().optional() }).optional(),
    }),
  ),
});

type ListedTask = z.infer<typeof TaskList>['items'][number];

const hasOlderPlanner = ({ metadata, spec, status }: ListedTask): boolean =>
  status?.result === undefined && spec.sqlPlan !== undefined && plannerOfFixes({ metadata }) < OLDEST_PLANNER;

const findingsOn = (tasks: readonly ListedTask[], messageOf: (names: string) => string): HealthStatus[] => {
  if (tasks.length === 0) return [];
  const names = tasks.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).join(', ');
  return [{ name: 'open runs', mood: 'waiting', reason: 'OlderRunsOpen', message: messageOf(names) }];
};

/** `list` is the API server's list of Tasks. */
export const olderRunFindings = (list: unknown): HealthStatus[] => {
  // A training stands for its rounds, which have no annotation.
  const open = TaskList.parse(list).items.filter(
    ({ spec, status }) => !spec.round && !['completed', 'rejected', 'timed_out'].includes(status?.state ?? ''),
  );
  // A removed training counts even with a result, because no enclave could answer a challenge of it.
  const { removed = [], other = [] } = Object.groupBy(open, ({ spec }) =>
    isRemovedTraining(spec) ? 'removed' : 'other',
  );
  return [
    ...findingsOn(other.filter(hasOlderPlanner), (names) =>
      withRow(
        `These Tasks have plans of a planner that this release lacks: ${names}. Let them and their runs end before you upgrade.`,
        'open-runs',
      ),
    ),
    ...findingsOn(removed, (names) =>
      withRow(
        `These Tasks are trainings of a kind that this release lacks: ${names}. Let them complete before you upgrade.`,
        'removed-trainings',
      ),
    ),
  ];
};

/** Names the open Tasks of a planner that this release lacks. It could neither review their plans nor go on from them. */
import * as z from 'zod';
import { OLDEST_PLANNER } from '@scs/client/planner';
import { plannerOfFixes } from '@scs/client/submit';
import type { HealthStatus } from '@scs/console/api';

/** The API server knows this field of a Task, so most finished ones are never sent. */
export const NOT_COMPLETED = 'status.state!=completed';

const TaskList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({
        name: z.string(),
        namespace: z.string(),
        annotations: z.record(z.string(), z.string()).exactOptional(),
      }),
      spec: z.object({ sqlPlan: z.string().optional(), round: z.unknown().optional() }),
      status: z.object({ state: z.string().optional(), result: z.unknown().optional() }).optional(),
    }),
  ),
});

/** `list` is the API server's list of Tasks. */
export const olderRunFindings = (list: unknown): HealthStatus[] => {
  const open = TaskList.parse(list).items.filter(({ metadata, spec, status }) => {
    const hasEnded = status?.result !== undefined || ['rejected', 'timed_out'].includes(status?.state ?? '');
    // A fit's rounds have no annotation, and their parent stands for them.
    return spec.sqlPlan !== undefined && !spec.round && !hasEnded && plannerOfFixes({ metadata }) < OLDEST_PLANNER;
  });
  if (open.length === 0) return [];
  const names = open.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).join(', ');
  const message = `These Tasks have plans of a planner that this release lacks: ${names}. Let them and their runs end before you upgrade.`;
  return [{ name: 'open runs', mood: 'waiting', reason: 'OlderRunsOpen', message }];
};

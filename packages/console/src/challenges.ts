/** Shows a task's challenges, and opens one. */
import * as z from 'zod';
import { formatSym, parseSym } from '@scs/protocol/core';
import { challengePolicy } from '@scs/protocol/governance';
import { ChallengeSpec, ChallengeStatus } from '@scs/protocol/resources';
import { hasClosed } from '@scs/protocol/rules';
import { ignoring } from '@scs/client/core';
import type { ChallengesView, HealthStatus, TaskName } from './api.ts';
import { Named, request } from './requests.ts';
import type { ConsoleSources } from './sources.ts';
import type { GroupAccess } from './group-access.ts';

const ChallengeObject = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ taskUid: ChallengeSpec.shape.taskUid, reason: ChallengeSpec.shape.reason }),
  status: ChallengeStatus.default({}),
});
const Objection = Named.extend({
  id: z.string().regex(/^[0-9a-f]{8}$/),
  reason: z.string(),
  vault: z.string(),
  maxBond: z.string().min(1),
  disclose: z.boolean(),
});
const STEPS: Readonly<Record<NonNullable<ChallengeStatus['state']>, string>> = {
  refused: 'Refused',
  opened: 'Opened',
  reviewing: 'Reviewing',
  confirmed: 'Confirmed',
  not_confirmed: 'Not confirmed',
  approved: 'Penalty approved',
  penalty_recorded: 'Penalty recorded',
  closed_without_penalty: 'Closed without a penalty',
};
const UNSEEN: HealthStatus = { name: 'Submitted', mood: 'waiting', message: 'Waiting for the masters.' };

export const challengesOf = async (sources: ConsoleSources, { name, namespace }: TaskName): Promise<ChallengesView> => {
  const [{ metadata, status }, objects, { policy }] = await Promise.all([
    sources.kube.task(name, namespace),
    sources.list('challenges', ChallengeObject, namespace),
    sources.session.rules(),
  ]);
  const charge = status?.fee?.charged ?? status?.fee?.quoted;
  const bondBasisPoints = BigInt(challengePolicy(policy).bondBasisPoints);
  return {
    bond: charge && formatSym((parseSym(charge) * bondBasisPoints) / 10_000n || 1n),
    challenges: objects
      .filter(({ spec }) => spec.taskUid === metadata.uid)
      .map(({ metadata: challengeMetadata, spec, status: { history = [] } }) => {
        const closed = history.some(({ state }) => state === 'refused' || hasClosed(state));
        const steps = history.map(({ state, reason, message }, i): HealthStatus => {
          const isUnderWay = !closed && i === history.length - 1;
          return {
            name: STEPS[state],
            mood: state === 'refused' ? 'bad' : isUnderWay ? 'waiting' : 'good',
            reason,
            message,
          };
        });
        return {
          name: challengeMetadata.name,
          reason: spec.reason,
          closed,
          steps: steps.length > 0 ? steps : [UNSEEN],
        };
      }),
  };
};

/**
 * Opens a challenge. The API server takes a name once, so a repeated request bonds nothing more.
 */
export const challengeOnce = async (group: GroupAccess, input: unknown): Promise<TaskName> => {
  const { id, reason, vault, maxBond, disclose, ...task } = request(Objection, input);
  const name = `${task.name.slice(0, 200)}-${id}`;
  await group
    .challenge(task, { name, reason, vault: vault || undefined, maxBond, disclose })
    .catch(ignoring('AlreadyExists'));
  return { namespace: task.namespace, name };
};

/** Creates and follows Challenge objects. */
import { CustomObjectsApi } from '@kubernetes/client-node';
import * as z from 'zod';
import { ChallengeStatus, GROUP, VERSION, type Challenge } from '@scs/protocol/resources';
import { hasClosed } from '@scs/protocol/rules';
import { sleep } from '@scs/runtime';
import { relayedError } from '@scs/client/core';
import { apiCaller, kubeConfig } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';

const ChallengeWithStatus = z.object({ status: ChallengeStatus });
const POLL_MS = 250;
/** A progress line is printed after this many polls without a change. */
const MAX_QUIET_POLLS = 60;

/**
 * Creates the Challenge, and prints each step until it is open or, with `toEnd`, closed. Throws
 * ScsError if it is rejected.
 */
export const submitChallenge = async (invocation: Invocation, body: Challenge, toEnd: boolean): Promise<void> => {
  const { out, err, signal } = invocation;
  const { name, namespace = '' } = body.metadata;
  const config = kubeConfig(invocation);
  const objects = config.makeApiClient(CustomObjectsApi);
  const kind = { group: GROUP, version: VERSION, plural: 'challenges', namespace };
  const callApi = (call: () => Promise<unknown>) => apiCaller(signal, config)(`challenge ${namespace}/${name}`, call);
  await callApi(() => objects.createNamespacedCustomObject({ ...kind, body, fieldManager: 'kubectl-symphony' }));
  out(`challenge/${name} created`);
  for (let printedSteps = 0, quietPolls = 1; ; quietPolls++) {
    const history =
      ChallengeWithStatus.safeParse(await callApi(() => objects.getNamespacedCustomObject({ ...kind, name }))).data
        ?.status.history ?? [];
    for (const { state, reason, message } of history.slice(printedSteps)) {
      if (state === 'refused') throw relayedError(reason, `${message} No bond was taken.`);
      out(`${state.padEnd(24)}${message}`);
      if (hasClosed(state)) return;
      [printedSteps, quietPolls] = [printedSteps + 1, 1];
    }
    if (printedSteps > 0 && !toEnd) return;
    if (quietPolls % MAX_QUIET_POLLS === 0)
      err(
        `Still ${history.at(-1)?.state ?? 'waiting for the masters'}. The challenge goes on if you stop this command.`,
      );
    await sleep(POLL_MS, signal);
  }
};

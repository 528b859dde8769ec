/** Creates and follows Challenge objects. */
import { CustomObjectsApi } from '@kubernetes/client-node';
import * as z from 'zod';
import { ChallengeStatus, GROUP, VERSION, type Challenge } from '@scs/protocol/resources';
import { hasClosed } from '@scs/protocol/rules';
import { sleep } from '@scs/runtime';
import { relayedError } from '@scs/client/core';
import { apiCaller, kubeConfig } from '@scs/client/cluster';
import { escapeControls } from '@scs/runtime/escapes';
import type { Invocation } from '../shell/command.ts';

const ChallengeWithStatus = z.object({ status: ChallengeStatus });
const POLL_MS = 250;
/** A progress line is printed after this many polls without a change. */
const MAX_QUIET_POLLS = 60;

/** Polls a Challenge with `read`, and prints each new step of its history. */
const followChallenge = async (
  { out, err, signal }: Invocation,
  read: () => Promise<unknown>,
  toEnd: boolean,
): Promise<void> => {
  let printedSteps = 0;
  let quietPolls = 0;
  for (;;) {
    const challenge = ChallengeWithStatus.safeParse(await read()).data;
    const history = challenge?.status.history ?? [];
    for (const { state, reason, message } of history.slice(printedSteps)) {
      if (state === 'refused') throw relayedError(reason, `${message} No bond was taken.`);
      out(`${state.padEnd(24)}${escapeControls(message)}`);
      if (hasClosed(state)) return;
      printedSteps++;
      quietPolls = 0;
    }
    if (printedSteps > 0 && !toEnd) return;

    quietPolls++;
    if (quietPolls % MAX_QUIET_POLLS === 0) {
      const lastState = history.at(-1)?.state ?? 'waiting for the masters';
      err(`Still ${lastState}. The challenge goes on if you stop this command.`);
    }
    await sleep(POLL_MS, signal);
  }
};

/**
 * Creates the Challenge, and prints each step until it is open or, with `toEnd`, closed. Throws
 * ScsError if it is rejected.
 */
export const submitChallenge = async (invocation: Invocation, body: Challenge, toEnd: boolean): Promise<void> => {
  const { out, signal } = invocation;
  const { name, namespace = '' } = body.metadata;
  const config = kubeConfig(invocation);
  const objects = config.makeApiClient(CustomObjectsApi);
  const kind = { group: GROUP, version: VERSION, plural: 'challenges', namespace };
  const callApi = (call: () => Promise<unknown>) => apiCaller(signal, config)(`challenge ${namespace}/${name}`, call);
  await callApi(() => objects.createNamespacedCustomObject({ ...kind, body, fieldManager: 'kubectl-symphony' }));
  out(`challenge/${name} created`);
  const read = (): Promise<unknown> => callApi(() => objects.getNamespacedCustomObject({ ...kind, name }));
  await followChallenge(invocation, read, toEnd);
};

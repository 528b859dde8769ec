/**
 * Tries a pod's connections for `kubectl symphony doctor -f`. The termination message maps each
 * check's name to its problem, which is empty if the check passed.
 */
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { connect } from 'node:net';
import { sleep, writeTerminationMessage } from '@scs/runtime';

/** A check rejects if it fails. */
export type Check = readonly [name: string, run: () => Promise<unknown>];

const TIMEOUT_MS = 5_000;
/** A CNI may take some seconds to apply the policies to a new pod. */
const PAUSES_MS = [2_000, 8_000];
/** All problems must fit into one termination message. */
const MAX_PROBLEM_LENGTH = 150;

const reachApiServer = async (): Promise<void> => {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  const socket = connect(Number(port), host);
  await once(socket, 'connect', { signal: AbortSignal.timeout(TIMEOUT_MS) }).finally(() => socket.destroy());
};

/** Runs a check, and again after each pause. Returns its last error, or '' once it passes. */
export const problemOf = async (run: () => Promise<unknown>, pausesMs = PAUSES_MS): Promise<string> => {
  try {
    await run();
    return '';
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const [pauseMs, ...later] = pausesMs;
    if (pauseMs !== undefined) return sleep(pauseMs).then(() => problemOf(run, later));
    if (error.name === 'AbortError' || error.message === '') return 'No answer';
    return error.message.slice(0, MAX_PROBLEM_LENGTH);
  }
};

const requireIsolation = async (): Promise<void> => {
  const problem = await problemOf(reachApiServer, []);
  if (problem === '') throw new Error('A pod that may reach nothing reached the API server');
};

/** In the mode `isolated`, the pod's NetworkPolicy allows nothing. */
export const probe = async (mode: string | undefined, extraChecks: readonly Check[]): Promise<void> => {
  const checks: readonly Check[] =
    mode === 'isolated'
      ? [['isolation', requireIsolation]]
      : [['DNS', () => lookup('kubernetes.default.svc')], ['API server', reachApiServer], ...extraChecks];
  const problems = await Promise.all(checks.map(async ([name, run]) => [name, await problemOf(run)]));
  writeTerminationMessage(JSON.stringify(Object.fromEntries(problems)));
};

/**
 * Tells a Vault that a pod of its slices has crashed (rule B4;
 * docs/design/side-channels.md, "Suspension after a failure"). A killed process can't say so itself, and only
 * Kubernetes knows why it ended.
 */
import { AGAIN, errorCode, retry, type Clock, type Logger } from '@scs/runtime';
import type { Pod } from '../../kube/objects.ts';
import { ownStatuses } from '../pod-diagnosis.ts';
import { vaultOfEnclave } from './slice-objects.ts';

/** 128 plus SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE or SIGSEGV. A drain sends none of them. */
const FATAL_SIGNALS: ReadonlySet<number> = new Set([132, 133, 134, 135, 136, 139]);
const RETRY_MS = 2_000;
/** A Vault that is away for longer has restarted, and has forgotten the pod's task. */
const MAX_TRIES = 300;

/** Returns the causes of the pod's crashes, each under a key of its own. */
const crashesOf = (pod: Pod): { readonly key: string; readonly code: string }[] => {
  const { status } = pod;
  const isDisrupted = status?.conditions?.some((one) => one.type === 'DisruptionTarget' && one.status === 'True');
  if (!status || isDisrupted || status.reason === 'Evicted') return [];
  return ownStatuses(pod).flatMap(({ name, state, lastState }) => {
    const ended = state?.terminated ?? lastState?.terminated;
    if (!ended) return [];
    const key = `${name} ${ended.containerID}`;
    if (ended.reason === 'OOMKilled') return [{ key, code: 'OOMKilled' }];
    // A sidecar also exits with 1 for the network's faults, and reports its other errors itself.
    const hasCrashed = FATAL_SIGNALS.has(ended.exitCode) || (name === 'executor' && ended.exitCode === 1);
    return hasCrashed ? [{ key, code: 'Crashed' }] : [];
  });
};

interface CrashContext {
  readonly report: (vault: string, crash: { readonly pod: string; readonly code: string }) => Promise<unknown>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/**
 * Returns a handler for pod changes that reports each crash once. It reads only the pod, because
 * cancelling a task removes the Slice.
 */
export const crashReporter = ({ report, clock, log, signal }: CrashContext) => {
  const reported = new Map<string, readonly string[]>();
  return async (changed: Pod, isDeleted: boolean): Promise<void> => {
    const pod = changed.metadata.name;
    const vault = vaultOfEnclave(changed);
    const crashes = crashesOf(changed);
    const crash = crashes.find(({ key }) => !reported.get(pod)?.includes(key));
    const keys = crashes.map(({ key }) => key);
    if (isDeleted) reported.delete(pod);
    else if (crash) reported.set(pod, keys);
    if (!crash || vault === undefined) return;
    await retry({ clock, signal, delayMs: () => RETRY_MS }, async (tries) => {
      if (tries > MAX_TRIES || signal.aborted) return undefined;
      try {
        return await report(vault, { pod, code: crash.code });
      } catch (error) {
        if (tries === 1) log.warn({ pod, vault, code: errorCode(error) }, 'the Vault has not heard of a crash yet');
        return AGAIN;
      }
    });
  };
};

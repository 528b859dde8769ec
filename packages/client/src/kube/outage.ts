/** Repeats requests while the API server is away, for work that has begun to spend budget. */
import { AGAIN, retry } from '@scs/runtime';
import { ScsError, withoutKubeconfigAdvice } from '../errors.ts';
import { ServerFailure } from '../kube-errors.ts';
import type { Settings } from '../settings.ts';

/** A single API server restarts within a few minutes. */
const MAX_OUTAGE_MS = 600_000;
const REMINDER_MS = 60_000;
const retryMs = (attempts: number): number => Math.min(2_000, 10 * 2 ** (attempts - 1));

/** An API server that is starting does not know its roles and custom resources yet. */
const WHILE_STARTING: ReadonlySet<string> = new Set(['Forbidden', 'NotInstalled', 'Refused']);

export const isOutage = (error: ScsError): boolean =>
  error.code === 'ClusterUnreachable' || error instanceof ServerFailure;

interface OutageOptions extends Pick<Settings, 'signal' | 'now'> {
  /** Is called at the first failure, and then once a minute. */
  readonly onOutage: () => void;
  readonly limitMs?: number | undefined;
}

/**
 * Repeats a request until the API server answers, or `limitMs` has passed. The request must be safe
 * to repeat. Throws ScsError.
 */
export const throughOutage = async <T>(request: () => Promise<T>, options: OutageOptions): Promise<T> => {
  const { signal, now, onOutage, limitMs = MAX_OUTAGE_MS } = options;
  const start = now().getTime();
  let remindAtMs = 0;
  return retry<T>({ delayMs: retryMs, signal }, async (attempt) => {
    if (signal.aborted) throw new ScsError('Interrupted', 'Interrupted.');
    try {
      return await request();
    } catch (error) {
      if (!(error instanceof ScsError)) throw error;
      const waitedMs = now().getTime() - start;
      const mayBeStarting = attempt > 1 && waitedMs < MAX_OUTAGE_MS && WHILE_STARTING.has(error.code);
      if (!isOutage(error) && !mayBeStarting) throw error;
      if (waitedMs >= limitMs) throw new ScsError('ClusterUnreachable', withoutKubeconfigAdvice(error));
      if (waitedMs >= remindAtMs) {
        onOutage();
        remindAtMs = waitedMs + REMINDER_MS;
      }
      return AGAIN;
    }
  });
};

/**
 * Returns settings whose requests outlast an outage. Nothing is repeated before the cluster's first
 * answer, so a wrong kubeconfig fails at once.
 */
export const withRetries = (settings: Settings): Settings => {
  const onOutage = () => settings.err('The API server does not answer. Trying again; running Tasks go on.');
  let hasAnswered = false;
  return {
    ...settings,
    retrying: async (request) => {
      const answer = await (hasAnswered ? throughOutage(request, { ...settings, onOutage }) : request());
      hasAnswered = true;
      return answer;
    },
  };
};

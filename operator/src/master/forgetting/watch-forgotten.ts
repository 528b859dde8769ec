/**
 * Reports changes of the Tasks that have `status.forgotten` (rule T9). Unlike an informer it never
 * lists them and keeps none. A change that it misses is found by the checks in turns.
 */
import { errorFields, type Clock, type Logger } from '@scs/runtime';
import type { Cluster } from '../../kube/client.ts';
import { isApiError } from '../../kube/errors.ts';
import { scpKind } from '../../kube/kinds.ts';
import type { ArchiveBatches } from './archive-batches.ts';

export interface WatchForgottenOptions {
  readonly cluster: Cluster;
  readonly archiveBatches: Pick<ArchiveBatches, 'holds' | 'checks'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const WATCH_SECONDS = 300;
const PAUSE_MS = { ended: 1_000, failed: 10_000 } as const;
/** The delay keeps two masters that disagree from overwriting each other without a pause. */
const CHECK_AFTER_MS = 1_000;

/** Runs until the signal aborts. */
export const watchForgotten = async (
  { cluster, archiveBatches, clock, logger }: WatchForgottenOptions,
  namespace: string,
  signal: AbortSignal,
): Promise<void> => {
  const kind = scpKind('Task');
  let version: string | undefined;
  while (!signal.aborted) {
    let pauseMs: number = PAUSE_MS.ended;
    try {
      // A list by name is the cheapest way to learn the version from which to watch.
      version ??= (await cluster.list(kind, { namespace, fieldSelector: 'metadata.name=none', signal }))
        .resourceVersion;
      for await (const event of cluster.rawWatch(kind, {
        namespace,
        fieldSelector: 'status.forgotten=true',
        resourceVersion: version,
        timeoutSeconds: WATCH_SECONDS,
        signal: AbortSignal.any([signal, AbortSignal.timeout((WATCH_SECONDS + 30) * 1000)]),
      })) {
        const { uid, resourceVersion } =
          event.type === 'BOOKMARK' ? { ...event, uid: undefined } : event.object.metadata;
        version = resourceVersion ?? version;
        // A Task is added to this watch when a master marks it, and that needs no further check.
        if (uid !== undefined && !(event.type === 'ADDED' && archiveBatches.holds(uid)))
          archiveBatches.checks.add([uid], clock.now() + CHECK_AFTER_MS);
      }
    } catch (error) {
      if (isApiError(error, 'Gone')) version = undefined;
      else if (!signal.aborted) {
        pauseMs = PAUSE_MS.failed;
        logger.warn({ namespace, ...errorFields(error) }, 'forgotten Tasks could not be watched; trying again');
      }
    }
    await clock.sleep(pauseMs, signal);
  }
};

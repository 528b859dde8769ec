/** Reports changes of objects by their metadata. Unlike an informer, it lists and keeps none. */
import { errorFields, type Clock, type Logger } from '@scs/runtime';
import type { Cluster } from './client.ts';
import { isApiError } from './errors.ts';
import type { ResourceKind } from './kinds.ts';
import type { KubeObject } from './objects.ts';
import type { WatchEvent } from './watch.ts';
import type { ObjectSelection } from './wire.ts';

export interface MetadataWatch {
  readonly cluster: Pick<Cluster, 'list' | 'rawWatch'>;
  readonly kind: ResourceKind;
  readonly selection: ObjectSelection;
  readonly onChange: (type: 'ADDED' | 'MODIFIED' | 'DELETED', metadata: KubeObject['metadata']) => void;
  /** Called when earlier changes may have been missed, which includes the start. */
  readonly onGap?: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

const WATCH_SECONDS = 300;
/** The client ends a watch that the server has failed to end in time. */
const CLIENT_TIMEOUT_MS = (WATCH_SECONDS + 30) * 1000;
const PAUSE_MS = { ended: 1_000, failed: 10_000 } as const;

const openWatch = (
  { cluster, kind, selection }: MetadataWatch,
  resourceVersion: string,
  signal: AbortSignal,
): AsyncIterable<WatchEvent<KubeObject>> =>
  cluster.rawWatch(kind, {
    ...selection,
    metadataOnly: true,
    resourceVersion,
    timeoutSeconds: WATCH_SECONDS,
    signal: AbortSignal.any([signal, AbortSignal.timeout(CLIENT_TIMEOUT_MS)]),
  });

/** Runs until the signal aborts. */
export const watchMetadata = async (watch: MetadataWatch, signal: AbortSignal): Promise<void> => {
  const { cluster, kind, selection, onChange, onGap, clock, logger } = watch;
  const { namespace } = selection;
  let version: string | undefined;
  while (!signal.aborted) {
    let pauseMs: number = PAUSE_MS.ended;
    try {
      if (version === undefined) {
        // A list by name is the cheapest way to learn the version from which to watch.
        const list = await cluster.list(kind, { namespace, fieldSelector: 'metadata.name=none', signal });
        version = list.resourceVersion;
        onGap?.();
      }
      const events: AsyncIterable<WatchEvent<KubeObject>> = openWatch(watch, version, signal);
      for await (const event of events) {
        if (event.type === 'BOOKMARK') {
          version = event.resourceVersion;
        } else {
          version = event.object.metadata.resourceVersion ?? version;
          onChange(event.type, event.object.metadata);
        }
      }
    } catch (error) {
      if (isApiError(error, 'Gone')) version = undefined;
      else if (!signal.aborted) {
        pauseMs = PAUSE_MS.failed;
        logger.warn({ plural: kind.plural, namespace, ...errorFields(error) }, 'watching failed; trying again');
      }
    }
    await clock.sleep(pauseMs, signal);
  }
};

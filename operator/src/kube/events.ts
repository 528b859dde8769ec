import { hash } from 'node:crypto';
import { BoundedMap, errorFields, realClock, type Clock, type Logger } from '@scs/runtime';
import type { Cluster } from './client.ts';
import { ignoring } from './errors.ts';
import { Event as eventKind, apiVersionOf } from './kinds.ts';
import type { KubeEvent, KubeObject } from './objects.ts';
import { rateLimit } from './rate-limit.ts';
import { cutUtf8 } from './text.ts';

export interface EventOccurrence {
  readonly regarding: KubeObject;
  readonly type: 'Normal' | 'Warning';
  /** A stable PascalCase word, which matches the condition's reason. */
  readonly reason: string;
  /** The action that was taken or attempted, in PascalCase. */
  readonly action: string;
  /** A message, truncated at 1 KiB. It must not contain secrets, records or counts of people. */
  readonly note: string;
  /** Marks a one-time event that several processes may record. The first one wins. */
  readonly once?: true;
}

export interface EventRecorder {
  /** Queues an event and never throws. Identical occurrences become one event with a count. */
  record(occurrence: EventOccurrence): void;
  /** Resolves when all events so far are written or abandoned. */
  flush(): Promise<void>;
  /** Flushes for at most 2 s, and drops all remaining and later events. */
  stop(): Promise<void>;
  counts(): { readonly written: number; readonly failed: number; readonly dropped: number };
}

export interface EventRecorderOptions {
  readonly cluster: Cluster;
  /** The `reportingController`, a qualified name such as `scp.symphony.foundation/master`. */
  readonly controller: string;
  /** The `reportingInstance`, which is the pod's name. */
  readonly instance: string;
  /** The sustained rate and the burst. The defaults are 5 and 25. */
  readonly perSecond?: number;
  readonly burst?: number;
  readonly maxWaiting?: number;
  readonly clock?: Clock;
  readonly logger: Logger;
}

const noteBytes = 1024;
const nameBytes = 128;
/** A series ends after this much quiet, and the next occurrence starts a new event. */
const seriesMs = 6 * 60_000;
const MAX_SERIES = 4096;
/** A stopping process has little time, but its last events explain why it stopped. */
const stopMs = 2_000;

interface Series {
  readonly event: KubeEvent;
  readonly once: boolean;
  count: number;
  lastAt: number;
  /** The count that was last written. It is 1 for an event without a series. */
  written: number;
}

/** Formats wall-clock milliseconds as metav1.MicroTime. Events require six fractional digits. */
const microTime = (ms: number): string => new Date(ms).toISOString().replace('Z', '000Z');

/**
 * Writes events.k8s.io/v1 events in the background. It uses server-side apply with a name derived
 * from the content and start time, so a lost reply can be retried. An occurrence over the rate
 * limit is counted in its series or dropped.
 */
export function createEventRecorder(options: EventRecorderOptions): EventRecorder {
  const { cluster, controller, instance, clock = realClock, logger, maxWaiting = 1000 } = options;
  const isWithinRate = rateLimit({ perSecond: options.perSecond ?? 5, burst: options.burst ?? 25 }, clock);
  const series = new BoundedMap<string, Series>(MAX_SERIES);
  const dirty = new Set<Series>();
  const counts = { written: 0, failed: 0, dropped: 0 };
  const givingUp = new AbortController();
  let pumping: Promise<void> | undefined;

  const seriesOf = (occurrence: EventOccurrence): Series => {
    const key = seriesKey(occurrence);
    const now = clock.now();
    const known = series.get(key);
    const current = known !== undefined && now - known.lastAt < seriesMs ? known : begin(key, occurrence, now);
    current.count += 1;
    current.lastAt = now;
    series.set(key, current);
    return current;
  };

  const begin = (key: string, occurrence: EventOccurrence, now: number): Series => ({
    event: eventFor(key, occurrence, now, controller, instance),
    once: occurrence.once === true,
    count: 0,
    lastAt: now,
    written: 0,
  });

  /** Writes a series at counts 1, 2, 4, 8 and so on, which limits load on the API server. */
  const worthWriting = (entry: Series): boolean =>
    entry.written === 0 || (!entry.once && entry.count >= entry.written * 2);

  const write = async (entry: Series): Promise<void> => {
    const { count } = entry;
    const { signal } = givingUp;
    const repeated = count < 2 ? {} : { series: { count, lastObservedTime: microTime(entry.lastAt) } };
    try {
      if (entry.once) await cluster.create(entry.event, { signal }).catch(ignoring('AlreadyExists'));
      else await cluster.apply<KubeEvent>({ ...entry.event, ...repeated }, { signal });
      entry.written = count;
      counts.written += 1;
    } catch (thrown) {
      counts.failed += 1;
      logger.warn({ reason: entry.event.reason, ...errorFields(thrown) }, 'an event could not be written');
    }
  };

  const pump = async (): Promise<void> => {
    for (const entry of dirty) {
      dirty.delete(entry);
      await write(entry);
    }
    pumping = undefined;
  };

  const enqueue = (occurrence: EventOccurrence): void => {
    const entry = seriesOf(occurrence);
    if (dirty.has(entry) || !worthWriting(entry)) return;
    if (givingUp.signal.aborted || dirty.size >= maxWaiting || !isWithinRate(instance)) {
      counts.dropped += 1;
      return;
    }
    dirty.add(entry);
    pumping ??= pump();
  };

  const flush = async (): Promise<void> => {
    while (pumping !== undefined) await pumping;
  };

  const stop = async (): Promise<void> => {
    const over = new AbortController();
    await Promise.race([flush(), clock.sleep(stopMs, over.signal)]);
    over.abort();
    givingUp.abort();
    counts.dropped += dirty.size;
    dirty.clear();
  };

  return {
    record: (occurrence) => {
      try {
        enqueue(occurrence);
      } catch (thrown) {
        counts.failed += 1;
        logger.error({ reason: occurrence.reason, ...errorFields(thrown) }, 'an event could not be made');
      }
    },
    flush,
    stop,
    counts: () => ({ ...counts }),
  };
}

const seriesKey = ({ regarding, type, reason, action, note }: EventOccurrence): string => {
  const { namespace, name, uid } = regarding.metadata;
  const content = JSON.stringify([regarding.kind, namespace, name, uid, type, reason, action, note]);
  return hash('sha256', content).slice(0, 16);
};

function eventFor(
  key: string,
  { regarding, type, reason, action, note, once }: EventOccurrence,
  now: number,
  controller: string,
  instance: string,
): KubeEvent {
  const { name, namespace, uid, resourceVersion } = regarding.metadata;
  return {
    apiVersion: apiVersionOf(eventKind),
    kind: eventKind.kind,
    // Events about cluster-scoped objects go into `default`.
    metadata: {
      name: `${name.slice(0, 200)}.${once ? 'once' : now.toString(16)}.${key}`,
      namespace: namespace ?? 'default',
    },
    eventTime: microTime(now),
    reportingController: cutUtf8(controller, nameBytes),
    reportingInstance: cutUtf8(instance, nameBytes),
    type,
    reason: cutUtf8(reason, nameBytes),
    action: cutUtf8(action, nameBytes),
    note: cutUtf8(note, noteBytes),
    regarding: {
      ...(regarding.apiVersion === undefined ? {} : { apiVersion: regarding.apiVersion }),
      ...(regarding.kind === undefined ? {} : { kind: regarding.kind }),
      ...(namespace === undefined ? {} : { namespace }),
      ...(uid === undefined ? {} : { uid }),
      ...(resourceVersion === undefined ? {} : { resourceVersion }),
      name,
    },
  };
}

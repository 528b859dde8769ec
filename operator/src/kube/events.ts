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

const MAX_NOTE_BYTES = 1024;
const MAX_NAME_BYTES = 128;
/** A series ends after this much quiet, and the next occurrence starts a new event. */
const SERIES_QUIET_MS = 6 * 60_000;
const MAX_SERIES = 4096;
/** A stopping process has little time, but its last events explain why it stopped. */
const STOP_FLUSH_MS = 2_000;

/** Identical occurrences, which share one event. */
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
  return new BackgroundRecorder(options);
}

/** Writes a series at counts 1, 2, 4, 8 and so on, which limits load on the API server. */
const isWorthWriting = ({ written, once, count }: Series): boolean => written === 0 || (!once && count >= written * 2);

class BackgroundRecorder implements EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #clock: Clock;
  readonly #isWithinRate: (caller: string) => boolean;
  readonly #seriesByKey = new BoundedMap<string, Series>(MAX_SERIES);
  readonly #waiting = new Set<Series>();
  readonly #counts = { written: 0, failed: 0, dropped: 0 };
  readonly #givingUp = new AbortController();
  /** Set while `#writeWaiting` runs. */
  #writing: Promise<void> | undefined;

  constructor(options: EventRecorderOptions) {
    const { clock = realClock, perSecond = 5, burst = 25 } = options;
    this.#options = options;
    this.#clock = clock;
    this.#isWithinRate = rateLimit({ perSecond, burst }, clock);
  }

  record(occurrence: EventOccurrence): void {
    try {
      this.#enqueue(this.#addToSeries(occurrence));
    } catch (thrown) {
      this.#counts.failed += 1;
      this.#options.logger.error({ reason: occurrence.reason, ...errorFields(thrown) }, 'an event could not be made');
    }
  }

  async flush(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing;
  }

  async stop(): Promise<void> {
    const timer = new AbortController();
    await Promise.race([this.flush(), this.#clock.sleep(STOP_FLUSH_MS, timer.signal)]);
    timer.abort();
    this.#givingUp.abort();
    this.#counts.dropped += this.#waiting.size;
    this.#waiting.clear();
  }

  counts(): ReturnType<EventRecorder['counts']> {
    return { ...this.#counts };
  }

  #addToSeries(occurrence: EventOccurrence): Series {
    const key = seriesKey(occurrence);
    const now = this.#clock.now();
    let series = this.#seriesByKey.get(key);
    if (series === undefined || now - series.lastAt >= SERIES_QUIET_MS) {
      const event = eventFor(key, occurrence, now, this.#options);
      series = { event, once: occurrence.once === true, count: 0, lastAt: now, written: 0 };
    }
    series.count += 1;
    series.lastAt = now;
    this.#seriesByKey.set(key, series);
    return series;
  }

  #enqueue(series: Series): void {
    const { instance, maxWaiting = 1000 } = this.#options;
    if (this.#waiting.has(series) || !isWorthWriting(series)) return;
    if (this.#givingUp.signal.aborted || this.#waiting.size >= maxWaiting || !this.#isWithinRate(instance)) {
      this.#counts.dropped += 1;
      return;
    }
    this.#waiting.add(series);
    this.#writing ??= this.#writeWaiting();
  }

  async #writeWaiting(): Promise<void> {
    for (const series of this.#waiting) {
      this.#waiting.delete(series);
      await this.#write(series);
    }
    this.#writing = undefined;
  }

  async #write(series: Series): Promise<void> {
    const { cluster, logger } = this.#options;
    const { signal } = this.#givingUp;
    const { event, count } = series;
    const repeated = count < 2 ? {} : { series: { count, lastObservedTime: microTime(series.lastAt) } };
    try {
      if (series.once) await cluster.create(event, { signal }).catch(ignoring('AlreadyExists'));
      else await cluster.apply<KubeEvent>({ ...event, ...repeated }, { signal });
      series.written = count;
      this.#counts.written += 1;
    } catch (thrown) {
      this.#counts.failed += 1;
      logger.warn({ reason: event.reason, ...errorFields(thrown) }, 'an event could not be written');
    }
  }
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
  { controller, instance }: EventRecorderOptions,
): KubeEvent {
  const { name, namespace, uid, resourceVersion } = regarding.metadata;
  // A cut may leave a dot or a dash at the end, which no name may have before a dot.
  const prefix = name.slice(0, 200).replace(/[.-]+$/, '');
  return {
    apiVersion: apiVersionOf(eventKind),
    kind: eventKind.kind,
    // Events about cluster-scoped objects go into `default`.
    metadata: {
      name: `${prefix}.${once ? 'once' : now.toString(16)}.${key}`,
      namespace: namespace ?? 'default',
    },
    eventTime: microTime(now),
    reportingController: cutUtf8(controller, MAX_NAME_BYTES),
    reportingInstance: cutUtf8(instance, MAX_NAME_BYTES),
    type,
    reason: cutUtf8(reason, MAX_NAME_BYTES),
    action: cutUtf8(action, MAX_NAME_BYTES),
    note: cutUtf8(note, MAX_NOTE_BYTES),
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

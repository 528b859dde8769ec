import { backoffMs, errorFields, monotonic, realClock, type Backoff, type Clock, type Logger } from '@scs/runtime';
import type { Cluster } from './client.ts';
import { ApiError, isApiError, isTransient } from './errors.ts';
import type { ResourceKind } from './kinds.ts';
import type { KubeObject } from './objects.ts';
import { type Change, createObjectStore } from './object-store.ts';
import type { WatchEvent } from './watch.ts';
import type { ObjectSelection, TransformOption } from './wire.ts';

export type { Change } from './object-store.ts';

export interface InformerOptions<T extends KubeObject> extends ObjectSelection, TransformOption<T> {
  readonly cluster: Cluster;
  readonly kind: ResourceKind;
  /** Called for each change, in order, and not awaited. Its errors are logged and counted. */
  readonly onChange: (change: Change<T>) => void | Promise<void>;
  /** The interval for redelivering everything. The default is 10 minutes. */
  readonly resyncMs?: number;
  /**
   * A watch is reopened after this long without an event. The default is 120 s, because bookmarks
   * come each minute.
   */
  readonly inactivityMs?: number;
  readonly pageSize?: number;
  readonly maxItems?: number;
  readonly maxLineBytes?: number;
  readonly backoff?: Backoff;
  readonly signal?: AbortSignal;
  readonly clock?: Clock;
  readonly random?: () => number;
  readonly logger: Logger;
  readonly observer?: InformerObserver;
}

/** Hooks for metrics. */
export interface InformerObserver {
  listed(objects: number): void;
  event(): void;
  /** Called when a list or watch fails and will be retried. `code` is the ApiError's. */
  failed(code: string): void;
  handlerFailed(): void;
}

export interface Informer<T extends KubeObject> {
  /** Resolves once the handler has seen the first list. Rejects if the informer stops first. */
  hasSynced(): Promise<void>;
  list(): readonly T[];
  /** Cluster-scoped objects have no namespace. */
  get(namespace: string | undefined, name: string): T | undefined;
  /**
   * Returns the wall-clock time of the last event or attempt, for the liveness probe. Failed
   * attempts count too, because restarting this pod would not fix the API server.
   */
  lastProgressAt(): number;
  /** Resolves when the informer has stopped. No change is delivered afterwards. */
  stop(): Promise<void>;
}

/** An empty watch that ends sooner than this counts as a failure, to avoid a busy loop. */
const MIN_HEALTHY_WATCH_MS = 1_000;

const DEFAULT_INACTIVITY_MS = 120_000;
const DEFAULT_RESYNC_MS = 600_000;
/** The server ends a watch after a random time, so that informers don't reconnect together. */
const WATCH_SECONDS = { min: 270, spread: 60 } as const;
const DEFAULT_BACKOFF: Backoff = { baseMs: 500, capMs: 30_000 };

/**
 * Lists and watches one kind into a store until the signal aborts. client-go calls this a reflector
 * too.
 */
class Reflector<T extends KubeObject> {
  readonly store = createObjectStore<T>((change) => this.#notify(change));
  readonly synced = Promise.withResolvers<void>();
  lastProgressAt: number;

  readonly #options: InformerOptions<T>;
  readonly #signal: AbortSignal;
  readonly #clock: Clock;
  readonly #random: () => number;
  readonly #keep: NonNullable<TransformOption<T>['keep']>;
  readonly #inactivityMs: number;
  readonly #selection: ObjectSelection;

  /** Monotonic time, like `#resyncAt`. */
  #lastActivity: number;
  #resyncAt = 0;
  #resourceVersion: string | undefined;
  #failures = 0;
  /** Makes the next resync a real list. An API server that was away may have a restored etcd. */
  #hasFailedSinceList = false;

  constructor(options: InformerOptions<T>, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#clock = options.clock ?? realClock;
    this.#random = options.random ?? Math.random;
    this.#keep = options.keep ?? ((object) => object);
    this.#inactivityMs = options.inactivityMs ?? DEFAULT_INACTIVITY_MS;
    const { namespace, labelSelector, fieldSelector } = options;
    this.#selection = { namespace, labelSelector, fieldSelector };
    this.lastProgressAt = this.#clock.now();
    this.#lastActivity = monotonic(this.#clock);
    // Callers of hasSynced() get the rejection. Without a caller it must not count as unhandled.
    this.synced.promise.catch(() => {});
  }

  #stopped(): boolean {
    return this.#signal.aborted;
  }

  #noteActivity(): void {
    this.lastProgressAt = this.#clock.now();
    this.#lastActivity = monotonic(this.#clock);
  }

  #handlerFailed(thrown: unknown): void {
    const { kind, logger, observer } = this.#options;
    observer?.handlerFailed();
    logger.error({ plural: kind.plural, ...errorFields(thrown) }, 'an informer handler failed');
  }

  #notify(change: Change<T>): void {
    if (this.#stopped()) return;
    try {
      Promise.resolve(this.#options.onChange(change)).catch((thrown: unknown) => this.#handlerFailed(thrown));
    } catch (thrown) {
      this.#handlerFailed(thrown);
    }
  }

  async #relist(): Promise<void> {
    const redeliver = this.#resyncAt !== 0 && monotonic(this.#clock) >= this.#resyncAt;
    const { items, resourceVersion: version } = await this.#options.cluster.list<T>(this.#options.kind, {
      ...this.#selection,
      limit: this.#options.pageSize,
      maxItems: this.#options.maxItems,
      keep: this.#keep,
      signal: this.#signal,
    });
    if (this.#stopped()) return;
    this.#noteActivity();
    this.store.replace(items, redeliver);
    this.#resourceVersion = version;
    this.#hasFailedSinceList = false;
    this.#scheduleResync();
    this.#options.observer?.listed(items.length);
    this.synced.resolve();
  }

  #scheduleResync(): void {
    const { resyncMs = DEFAULT_RESYNC_MS } = this.#options;
    const jitterFactor = 0.9 + this.#random() * 0.2;
    this.#resyncAt = monotonic(this.#clock) + resyncMs * jitterFactor;
  }

  /** Redelivers all objects. An unbroken watch has missed nothing, so that needs no request. */
  async #resync(): Promise<void> {
    if (this.#hasFailedSinceList) return this.#relist();
    const objects = this.store.list().map((object) => this.#keep(object));
    this.store.replace(objects, true);
    this.#options.observer?.listed(objects.length);
    this.#scheduleResync();
  }

  /** Aborts the watch when it is inactive or a resync is due, with one timer per watch. */
  async #abortWhenDue(watch: AbortController, watchEnded: AbortSignal): Promise<void> {
    for (;;) {
      const now = monotonic(this.#clock);
      const waitMs = Math.min(this.#lastActivity + this.#inactivityMs, this.#resyncAt) - now;
      if (waitMs <= 0) return watch.abort();
      await this.#clock.sleep(waitMs, watchEnded);
      if (watchEnded.aborted) return;
    }
  }

  #openWatch(resourceVersion: string, signal: AbortSignal): AsyncIterable<WatchEvent<T>> {
    const { cluster, kind, maxLineBytes } = this.#options;
    const timeoutSeconds = Math.round(WATCH_SECONDS.min + this.#random() * WATCH_SECONDS.spread);
    return cluster.rawWatch<T>(kind, { ...this.#selection, resourceVersion, timeoutSeconds, signal, maxLineBytes });
  }

  #handleEvent(event: WatchEvent<T>): void {
    this.#noteActivity();
    this.#failures = 0;
    this.#options.observer?.event();
    if (event.type === 'BOOKMARK') {
      this.#resourceVersion = event.resourceVersion;
      return;
    }
    this.#resourceVersion = event.object.metadata.resourceVersion ?? this.#resourceVersion;
    this.store.take(event.type, this.#keep(event.object));
  }

  async #watchOnce(from: string): Promise<void> {
    const watch = new AbortController();
    const watchEnded = new AbortController();
    const stop = (): void => watch.abort();
    this.#signal.addEventListener('abort', stop, { once: true });
    const startedAt = monotonic(this.#clock);
    this.#lastActivity = startedAt;
    let events = 0;
    const watchdog = this.#abortWhenDue(watch, watchEnded.signal);
    try {
      for await (const event of this.#openWatch(from, watch.signal)) {
        if (this.#stopped()) return;
        events += 1;
        this.#handleEvent(event);
      }
    } catch (thrown) {
      if (!watch.signal.aborted || this.#stopped()) throw thrown;
      // The watchdog ended the watch, for a resync or after silence. Neither is a failure: a
      // healthy watch can be silent if nothing changes.
      this.#failures = 0;
      return;
    } finally {
      watchEnded.abort();
      this.#signal.removeEventListener('abort', stop);
      await watchdog;
    }
    if (events === 0 && monotonic(this.#clock) - startedAt < MIN_HEALTHY_WATCH_MS)
      throw new ApiError('Unavailable', 200, 'the watch ended as soon as it began');
    this.#failures = 0;
  }

  async #step(): Promise<void> {
    if (this.#resourceVersion === undefined) await this.#relist();
    else if (monotonic(this.#clock) >= this.#resyncAt) await this.#resync();
    else await this.#watchOnce(this.#resourceVersion);
  }

  async #recover(thrown: unknown): Promise<void> {
    this.#failures += 1;
    this.#hasFailedSinceList = true;
    this.#options.observer?.failed(isApiError(thrown) ? thrown.code : 'Unknown');
    // The watch can resume after a transient or an authorization error. Others need a new list.
    const canResumeWatch = isTransient(thrown) || isApiError(thrown, 'Unauthorized', 'Forbidden');
    if (!canResumeWatch) this.#resourceVersion = undefined;
    // One `Gone` is normal after a compaction, so relist at once.
    if (isApiError(thrown, 'Gone') && this.#failures === 1) return;
    const waitMs = Math.max(
      backoffMs(this.#failures, this.#options.backoff ?? DEFAULT_BACKOFF, this.#random),
      isApiError(thrown) ? (thrown.retryAfterMs ?? 0) : 0,
    );
    this.#options.logger.warn(
      { plural: this.#options.kind.plural, failures: this.#failures, waitMs, ...errorFields(thrown) },
      'listing or watching failed; trying again',
    );
    await this.#clock.sleep(waitMs, this.#signal);
  }

  async run(): Promise<void> {
    while (!this.#stopped()) {
      this.lastProgressAt = this.#clock.now();
      try {
        await this.#step();
      } catch (thrown) {
        if (!this.#stopped()) await this.#recover(thrown);
      }
    }
    this.synced.reject(new ApiError('Aborted', 0, 'the informer was stopped before its first list'));
  }
}

/**
 * Caches a kind's objects and reports each change. It lists, then watches, and lists again after a
 * 410 or a failure. It retries forever with capped, jittered backoff. The objects are shared, so
 * callers must not modify them.
 */
export function startInformer<T extends KubeObject>(options: InformerOptions<T>): Informer<T> {
  const stopping = new AbortController();
  const signal = options.signal ? AbortSignal.any([options.signal, stopping.signal]) : stopping.signal;
  const reflector = new Reflector(options, signal);
  const running = reflector.run();

  return {
    hasSynced: () => reflector.synced.promise,
    list: () => reflector.store.list(),
    get: (namespace, name) => reflector.store.get(namespace, name),
    lastProgressAt: () => reflector.lastProgressAt,
    stop: () => {
      stopping.abort();
      return running;
    },
  };
}

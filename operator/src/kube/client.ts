import type { KubeConfig } from '@kubernetes/client-node';
import { AGAIN, backoffMs, realClock, retry, type Clock } from '@scs/runtime';
import * as z from 'zod';
import { ApiError, ignoring, isApiError } from './errors.ts';
import { type ObjectRef, type ResourceKind, collectionPath, kindOf, objectPath, refOf } from './kinds.ts';
import type { KubeObject } from './objects.ts';
import { type HttpRequest, type Transport, createTransport } from './transport.ts';
import { type WatchEvent, type WatchOptions, watchEvents } from './watch.ts';
import { type TransformOption, type ListBounds, type ObjectSelection, asObject, bodyOf, listAll } from './wire.ts';

export interface ApiCallOptions {
  readonly signal?: AbortSignal;
  /** The timeout of one attempt. The default is the cluster's. */
  readonly timeoutMs?: number;
  /** The maximum number of attempts, where retrying is safe. The default is 4. */
  readonly attempts?: number;
}

export type ListOptions = ApiCallOptions & ObjectSelection & ListBounds;

export interface WriteOptions extends ApiCallOptions {
  readonly dryRun?: boolean;
  /** Needed only for kinds that kinds.ts does not list. */
  readonly kind?: ResourceKind;
}

export interface ApplyOptions extends WriteOptions {
  /** Takes over other managers' fields. The default is true. If false, they cause a `Conflict`. */
  readonly force?: boolean;
}

export interface DeleteOptions extends ApiCallOptions {
  /** Deletes only the object with this uid. Another one is left alone and reported as `gone`. */
  readonly uid?: string | undefined;
  /** Deletes only this version. A changed object is reported as `gone`. This needs `uid`. */
  readonly resourceVersion?: string | undefined;
  readonly propagation?: 'Foreground' | 'Background' | 'Orphan';
}

/** The port to the Kubernetes API server. Every failure is thrown as an `ApiError`. */
export interface Cluster {
  get<T extends KubeObject>(ref: ObjectRef, options?: ApiCallOptions): Promise<T | undefined>;
  /** Reads all pages of one consistent snapshot. */
  list<T extends KubeObject>(
    kind: ResourceKind,
    options?: ListOptions & TransformOption<T>,
  ): Promise<{ items: T[]; resourceVersion: string }>;
  /** Runs an idempotent server-side apply under our field manager. Do not use it for status. */
  apply<T extends KubeObject>(object: T, options?: ApplyOptions): Promise<T>;
  /** Applies the status subresource. The object needs only its identity and status. */
  applyStatus<T extends KubeObject>(object: T, options?: WriteOptions): Promise<T>;
  /**
   * Is not retried after a lost reply. It throws `Network` or `Timeout`, and the object may exist.
   */
  create<T extends KubeObject>(object: T, options?: WriteOptions): Promise<T>;
  /** Updates the whole object. It requires `resourceVersion`, and a stale one is a `Conflict`. */
  replace<T extends KubeObject>(object: T, options?: WriteOptions): Promise<T>;
  /** Updates the whole status. This is the only way to remove another manager's fields. */
  replaceStatus<T extends KubeObject>(object: T, options?: WriteOptions): Promise<T>;
  delete(ref: ObjectRef, options?: DeleteOptions): Promise<'deleted' | 'gone'>;
  /** Returns the user name under which the API server knows us. */
  user(): Promise<string>;
  /** Opens one watch until the server ends it. An ERROR event throws (`Gone` for 410). */
  rawWatch<T extends KubeObject>(kind: ResourceKind, options: WatchOptions): AsyncIterable<WatchEvent<T>>;
}

export interface ClusterOptions {
  /** The server-side apply field manager. It must not change during an installation's life. */
  readonly fieldManager?: string;
  readonly userAgent?: string;
  readonly requestTimeoutMs?: number;
  readonly clock?: Clock;
  readonly random?: () => number;
}

const SelfReview = z.object({ status: z.object({ userInfo: z.object({ username: z.string() }) }) });
const DEFAULT_ATTEMPTS = 4;
const BACKOFF = { baseMs: 200, capMs: 5_000 };
/** A longer Retry-After is left to the caller's queue, so that the call does not block. */
const MAX_WAIT_IN_CALL_MS = 10_000;

/** Permanent errors are never retried. After a lost reply, only idempotent requests are. */
function isRetryable(error: ApiError, idempotent: boolean): boolean {
  if (error.code === 'TooManyRequests') return true;
  if (error.code === 'Unavailable') return idempotent || error.retryAfterMs !== undefined;
  return idempotent && (error.code === 'Network' || error.code === 'Internal');
}

/** Sends a request and returns the reply's JSON. A request counts as idempotent by default. */
type Send = (request: HttpRequest, call?: ApiCallOptions, traits?: { idempotent: boolean }) => Promise<unknown>;

function withRetries(transport: Transport, clock: Clock, random: () => number): Send {
  return async (request, call = {}, { idempotent } = { idempotent: true }) => {
    const { signal, timeoutMs, attempts = DEFAULT_ATTEMPTS } = call;
    let delayMs = 0;
    return retry({ clock, signal, delayMs: () => delayMs }, async (attempt) => {
      try {
        return await transport.send({ ...request, signal, timeoutMs });
      } catch (thrown) {
        if (!(thrown instanceof ApiError) || attempt >= attempts || !isRetryable(thrown, idempotent)) throw thrown;
        delayMs = Math.max(thrown.retryAfterMs ?? 0, backoffMs(attempt, BACKOFF, random));
        if (delayMs > MAX_WAIT_IN_CALL_MS) throw thrown;
        return AGAIN;
      }
    });
  };
}

/**
 * Creates a client that uses raw JSON, so times stay strings and no field is dropped. Throws a
 * TypeError if the kubeconfig names no cluster.
 */
export function createCluster(kubeConfig: KubeConfig, options: ClusterOptions = {}): Cluster {
  const { fieldManager = 'symphony-scs', userAgent = 'symphony-scs', requestTimeoutMs = 30_000 } = options;
  const { clock = realClock, random = Math.random } = options;
  const transport = createTransport(kubeConfig, { userAgent, requestTimeoutMs, clock });
  const send = withRetries(transport, clock, random);
  const writer = new ObjectWriter(send, fieldManager);
  return {
    get: async <T extends KubeObject>(ref: ObjectRef, call?: ApiCallOptions) =>
      send({ method: 'GET', path: objectPath(ref) }, call).then(asObject<T>, ignoring('NotFound')),
    list: (kind, call = {}) =>
      listAll(kind, call, (query) => send({ method: 'GET', path: collectionPath(kind, call.namespace), query }, call)),
    apply: (object, call) => writer.apply(pathOf(object, call), object, call),
    applyStatus: (object, call) => writer.apply(pathOf(object, call, 'status'), object, { ...call, force: true }),
    create: (object, call) => writer.create(object, call),
    user: () => reviewOwnUser(send),
    replace: (object, call) => writer.replace(object, call),
    replaceStatus: (object, call) => writer.replace(object, call, 'status'),
    delete: (ref, call) => writer.delete(ref, call),
    rawWatch: (kind, call) => watchEvents(transport, kind, call),
  };
}

const pathOf = (object: KubeObject, call?: WriteOptions, subresource?: 'status'): string =>
  objectPath(refOf(object, call?.kind), subresource);

async function reviewOwnUser(send: Send): Promise<string> {
  const body = JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' });
  const review = await send({ method: 'POST', path: '/apis/authentication.k8s.io/v1/selfsubjectreviews', body });
  return SelfReview.parse(review).status.userInfo.username;
}

/** The requests of `Cluster` that change objects. */
class ObjectWriter {
  readonly #send: Send;
  readonly #fieldManager: string;

  constructor(send: Send, fieldManager: string) {
    this.#send = send;
    this.#fieldManager = fieldManager;
  }

  async apply<T extends KubeObject>(path: string, object: T, call?: ApplyOptions): Promise<T> {
    const request: HttpRequest = {
      method: 'PATCH',
      path,
      query: { ...this.#query(call), force: String(call?.force ?? true) },
      contentType: 'application/apply-patch+yaml',
      body: bodyOf(object),
    };
    return asObject<T>(await this.#send(request, call));
  }

  async create<T extends KubeObject>(object: T, call?: WriteOptions): Promise<T> {
    const path = collectionPath(call?.kind ?? kindOf(object), object.metadata.namespace);
    const request: HttpRequest = { method: 'POST', path, query: this.#query(call), body: bodyOf(object) };
    return asObject<T>(await this.#send(request, call, { idempotent: false }));
  }

  async replace<T extends KubeObject>(object: T, call?: WriteOptions, subresource?: 'status'): Promise<T> {
    if (object.metadata.resourceVersion === undefined)
      throw new TypeError('replace needs the resourceVersion that it builds on');
    const path = pathOf(object, call, subresource);
    const request: HttpRequest = { method: 'PUT', path, query: this.#query(call), body: bodyOf(object) };
    return asObject<T>(await this.#send(request, call, { idempotent: false }));
  }

  async delete(ref: ObjectRef, options: DeleteOptions = {}): Promise<'deleted' | 'gone'> {
    const { uid, resourceVersion, propagation = 'Background', ...call } = options;
    const body = JSON.stringify({
      apiVersion: 'v1',
      kind: 'DeleteOptions',
      propagationPolicy: propagation,
      ...(uid !== undefined && { preconditions: { uid, resourceVersion } }),
    });
    try {
      await this.#send({ method: 'DELETE', path: objectPath(ref), body }, call);
      return 'deleted';
    } catch (thrown) {
      const hasPreconditionFailed = uid !== undefined && isApiError(thrown, 'Conflict');
      if (hasPreconditionFailed || isApiError(thrown, 'NotFound')) return 'gone';
      throw thrown;
    }
  }

  #query({ dryRun }: WriteOptions = {}): Record<string, string> {
    const query = { fieldManager: this.#fieldManager, fieldValidation: 'Strict' };
    return dryRun === true ? { ...query, dryRun: 'All' } : query;
  }
}

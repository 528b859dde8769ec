/**
 * The console's data sources: the API server with the user's permissions, and the client's session.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { CustomObjectsApi } from '@kubernetes/client-node';
import * as z from 'zod';
import { GROUP, VERSION } from '@scs/protocol/resources';
import {
  apiCaller,
  connect,
  findGenesis,
  kubeConfig,
  tryFindGenesis,
  withCurrentMasters,
  type Kubeconfig,
} from '@scs/client/cluster';
import { keysOf, readPublicFile, ScsError, Unauthenticated } from '@scs/client/core';
import { Session } from '@scs/client/sql';
import type { ConsoleSettings } from './settings.ts';
import type { ApiProblem, ApiReply } from './api.ts';

const Page = z.object({
  metadata: z.object({ resourceVersion: z.string(), continue: z.string().optional() }),
  items: z.array(z.unknown()),
});
const FIRST_PAGE_SIZE = 200;
const LATER_PAGE_SIZE = 500;

/** How long a caller waits for a new value before it gets the stale one. */
const PATIENCE_MS = 300;
/**
 * Caches a value for `ms`. On a slow connection, the stale value is served until the new one
 * arrives.
 */
export const cachedFor = <T>(ms: number, load: () => Promise<T>): (() => Promise<T>) => {
  let last: { readonly at: number; readonly answer: T } | undefined;
  let loading: Promise<T> | undefined;
  return async () => {
    if (last && Date.now() - last.at <= ms) return last.answer;
    loading ??= load()
      .then((answer) => {
        last = { at: Date.now(), answer };
        return answer;
      })
      .finally(() => {
        loading = undefined;
      });
    if (!last) return loading;
    return Promise.race([loading, setTimeout(PATIENCE_MS, last.answer)]);
  };
};

const expiryOf = (config: Kubeconfig): Date | undefined => {
  const { certData, certFile } = config.getCurrentUser() ?? {};
  try {
    return new X509Certificate(certFile ? readFileSync(certFile) : Buffer.from(certData ?? '', 'base64')).validToDate;
  } catch {
    return undefined; // The user authenticates in another way.
  }
};
/**
 * Turns an error into the page's problem, and detects expired certificates. An API server reports
 * an expired certificate only as "unauthorized".
 */
const diagnoseAuthError = (error: ScsError, config: Kubeconfig, now: Date): ApiProblem => {
  const { code, message } = error;
  if (code === 'ClusterUnreachable' && message.includes('certificate has expired'))
    return {
      code: 'CertificateExpired',
      message: "The API server's certificate has expired. The cluster's administrator must renew it.",
    };
  if (!(error instanceof Unauthenticated)) return { code, message };
  const expiry = expiryOf(config);
  return expiry && expiry < now
    ? {
        code: 'CertificateExpired',
        message: `The certificate in your kubeconfig expired on ${expiry.toUTCString()}. Renew it.`,
      }
    : { code: 'SignedOut', message };
};

export class ConsoleSources {
  readonly settings: ConsoleSettings;
  readonly session: Session;
  readonly fitter: Pick<Session, 'quoteFit' | 'fit'>;
  #connected: { readonly config: Kubeconfig; readonly kube: ReturnType<typeof connect> };

  /** Throws ScsError when the kubeconfig can't be read. */
  constructor(settings: ConsoleSettings) {
    this.settings = settings;
    // The page says what is wrong with the cluster, so the terminal need not repeat it.
    this.session = new Session({ ...this.settings, err: () => undefined });
    this.fitter = this.session;
    this.#connected = this.#connect();
  }
  #connect() {
    return { config: kubeConfig(this.settings), kube: connect(this.settings) };
  }
  /** Picks up renewed credentials. */
  reconnect(): void {
    this.#connected = this.#connect();
  }
  get config() {
    return this.#connected.config;
  }
  get kube() {
    return this.#connected.kube;
  }
  readonly genesis = cachedFor(60_000, async () =>
    withCurrentMasters(this.settings, (await findGenesis(this.settings, () => this.kube)).genesis),
  );

  /** Whether the group has no chain. False without a genesis, so that the page still opens. */
  async isChainless(): Promise<boolean> {
    const genesis = valueOf(await this.toReply(() => tryFindGenesis(this.settings)));
    return genesis !== undefined && !genesis.chain;
  }

  async actor() {
    return readPublicFile(keysOf(this.settings));
  }

  /** Returns errors that the user can fix as values. */
  async toReply<T>(work: () => T | Promise<T>): Promise<ApiReply<T>> {
    try {
      return { value: await work() };
    } catch (cause) {
      if (cause instanceof ScsError) return { problem: diagnoseAuthError(cause, this.config, this.settings.now()) };
      throw cause;
    }
  }

  /** Lists all namespaces, unless one is given. */
  async *pages(plural: string, namespace?: string): AsyncGenerator<z.infer<typeof Page>> {
    const objects = this.config.makeApiClient(CustomObjectsApi);
    const ask = apiCaller(this.settings.signal, this.config);
    let continueToken: string | undefined;
    do {
      const paging = continueToken ? { limit: LATER_PAGE_SIZE, _continue: continueToken } : { limit: FIRST_PAGE_SIZE };
      const asked = { group: GROUP, version: VERSION, plural, ...paging };
      const list = () =>
        namespace
          ? objects.listNamespacedCustomObject({ ...asked, namespace })
          : objects.listClusterCustomObject(asked);
      const page = Page.parse(await ask(`the ${plural}`, list));
      yield page;
      continueToken = page.metadata.continue;
    } while (continueToken);
  }
  /** Objects that don't match the schema are skipped. */
  async list<T>(plural: string, schema: z.ZodType<T>, namespace?: string): Promise<T[]> {
    const objects: T[] = [];
    for await (const { items } of this.pages(plural, namespace))
      objects.push(...items.flatMap((item) => schema.safeParse(item).data ?? []));
    return objects;
  }
  /**
   * Reads the namespace of `-n`; without it, all namespaces if the user may, and otherwise the
   * context's.
   */
  async readWidestScope<T>(read: (namespace: string | undefined) => Promise<T>): Promise<T> {
    const named = this.settings.text('namespace');
    if (named !== undefined) return read(named);
    return read(undefined).catch((cause: unknown) => {
      if (cause instanceof ScsError && cause.code === 'Forbidden') return read(this.kube.namespace);
      throw cause;
    });
  }
}

export const valueOf = <T>(reply: ApiReply<T>): T | undefined => ('value' in reply ? reply.value : undefined);
export const problemOf = (reply: ApiReply<unknown>): ApiProblem | undefined =>
  'problem' in reply ? reply.problem : undefined;

/**
 * The subject rights service (rule C4). It serves HTTPS without client certificates, so anybody can
 * connect, and every resource is bounded. The API's schemas validate requests and responses. Logs
 * and metrics never reveal who asked or what was returned.
 */
import type http from 'node:http';
import https from 'node:https';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import type { RightsSpec } from '@scs/protocol/resources';
import { close, errorCode, listen, type Logger } from '@scs/runtime';
import { ANSWER_TIMEOUT_MS } from '../receipts/reader-queue.ts';
import { Busy } from '../store/database/mutex.ts';
import { ConcurrencyLimit } from '../stream-reply.ts';
import { answer, type ParsedRequest } from './answers.ts';
import { AuthorizationCode, NewKey } from '../rights-api/api.ts';
import { operations, type Operation } from '../rights-api/operations.ts';
import { readCertificate, type Certificate } from './certificate.ts';
import { Connections } from './connections.ts';
import { Download } from './export.ts';
import { Lanes } from './lanes.ts';
import { openApi } from './openapi.ts';
import { pageFiles, securityHeaders, type StaticFile } from './page-files.ts';
import { problemOf, problems, RequestRefused, type ProblemCode } from '../rights-api/problem.ts';
import { RateLimit } from './rate-limit.ts';
import {
  assertValidTarget,
  parseRequest,
  readBody,
  readLargeBody,
  routeOf,
  splitTarget,
  type Route,
} from './requests.ts';
import type { RightsContext } from './shapes.ts';
import { UploadSlots } from './upload-slots.ts';
import { relayToSponsor } from './wallet.ts';
import { redeemCode } from './authentication/sign-in.ts';
import { Authenticator, type Caller, type ReceivedRequest } from './authentication/authenticate.ts';

export interface RightsOptions extends RightsContext {
  readonly host: string;
  /** Port 0 picks a free port. */
  readonly port: number;
  /** The folder with tls.crt and tls.key. */
  readonly certificate: string;
  /** The folder with the client's secret for the issuer. */
  readonly client?: string;
  /** The folder with the page's files. */
  readonly page: string;
  readonly log: Logger;
  /** Returns `spec.rights` as the owner has declared it by now. */
  readonly declaredRights?: () => RightsSpec | undefined;
  /**
   * Called only for refusals and failures, because metrics must not reveal how often subjects act.
   */
  readonly onRefusal?: (code: string) => void;
}
export interface RightsServer {
  readonly port: number;
  /** Reloads the certificate at once. The server also does so every minute. */
  renew(): Promise<void>;
  close(): Promise<void>;
}
/** The time allowed for a small body to arrive, and for a picture from a phone. */
const BODY_MS = 10_000;
const UPLOAD_MS = 120_000;
/** A signed-in caller's connection stays open this long while the request waits for its turn. */
const QUEUE_MS = 120_000;
/** The limit on codes that are being redeemed at the issuer. */
const MAX_SIGN_INS = 32;
const RELOAD_MS = 60_000;
const VERSION = '1.0.0';
/** The limits on concurrent exports and on their duration. */
const MAX_EXPORTS = 4;
const EXPORT_MS = 600_000;

const codeOf = (error: unknown): ProblemCode => {
  if (error instanceof RequestRefused) return error.code;
  if (error instanceof Busy) return 'Busy';
  return 'Unavailable';
};

const jsonFile = (value: unknown, type = 'application/json'): StaticFile => ({
  type,
  bytes: Buffer.from(JSON.stringify(value)),
});

const rateLimitKey = (caller: Caller): string => {
  if (caller.kind === 'subject') return `subject ${caller.subject}`;
  if (caller.kind === 'auditor') return `auditor ${caller.publicKey}`;
  return `producer ${caller.account}`;
};

/** A request that has passed authentication and validation. */
interface AdmittedRequest {
  readonly route: Route;
  readonly socket: Socket;
  readonly received: ReceivedRequest;
  /** Undefined for an operation that anyone may call. */
  readonly caller: Caller | undefined;
  readonly parsed: ParsedRequest;
}

class RightsService {
  readonly #options: RightsOptions;
  readonly #authenticator: Authenticator;
  readonly #files: ReadonlyMap<string, StaticFile>;
  readonly #headers: Readonly<Record<string, string>>;
  readonly connections = new Connections();
  /** The queues to the store, by kind of request. Each lane runs one request at a time. */
  readonly #lanes = new Lanes();
  readonly #exports = new ConcurrencyLimit(MAX_EXPORTS);
  readonly #signIns = new ConcurrencyLimit(MAX_SIGN_INS);
  readonly #uploads = new UploadSlots();
  /**
   * Limits the lookups of callers' keys, which load the store. A caller is a stranger until that
   * lookup. Other requests are limited by caller, because many subjects may share one address.
   */
  readonly #byAddress = new RateLimit({ burst: 400, perSecond: 20 });
  readonly #signInsByAddress = new RateLimit({ burst: 60, perSecond: 2 });
  readonly #reads = new RateLimit({ burst: 60, perSecond: 1 });
  readonly #writes = new RateLimit({ burst: 20, perSecond: 0.1 });

  /** Throws when the page or the manifest's key set can't be read. */
  constructor(options: RightsOptions) {
    this.#options = options;
    const rights = options.manifest.rights!;
    this.#authenticator = new Authenticator(
      rights,
      options.store,
      options.now,
      options.dividends,
      options.declaredRights,
    );
    this.#headers = securityHeaders(rights);
    this.#files = new Map([...pageFiles(options.page), ['/openapi.json', jsonFile(openApi(VERSION))]]);
  }

  async serve(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const bodyTimer = setTimeout(() => {
      if (!request.complete) request.socket.destroy();
    }, BODY_MS).unref();
    request.once('close', () => clearTimeout(bodyTimer));
    try {
      await this.#serve(request, response, bodyTimer);
    } catch (error) {
      const code = codeOf(error);
      if (code === 'Unavailable') this.#options.log.warn({ code: errorCode(error) }, "a subject's request failed");
      this.#options.onRefusal?.(code);
      this.#refuse(response, code, error instanceof RequestRefused ? error.detail : undefined);
    }
  }

  async #serve(request: http.IncomingMessage, response: http.ServerResponse, bodyTimer: NodeJS.Timeout): Promise<void> {
    const { method = '', url: target = '' } = request;
    const { path, search } = splitTarget(target);
    // The page's address may be long, because an issuer sends its code there.
    const file = this.#files.get(path);
    if (file && method === 'GET') return this.#send(response, 200, file);
    assertValidTarget(target);
    const route = routeOf(method, path);

    // A small body is read at once. A large one is read only for an authenticated caller.
    const { headers, socket } = request;
    const { large: maxUploadBytes, addsKey } = route.operation;
    let body: ReceivedRequest['body'] = maxUploadBytes ? 'unread' : await readBody(request);
    const received: ReceivedRequest = { method, target, headers, body };
    const caller = await this.#admit(route.operation, received, socket.remoteAddress ?? '');
    if (caller) response.once('close', this.connections.hold(socket));
    using _slot = maxUploadBytes ? this.#uploads.acquire(JSON.stringify(caller), headers, maxUploadBytes) : undefined;
    clearTimeout(bodyTimer);
    if (body === 'unread') {
      body = await readLargeBody(request, maxUploadBytes!);
      socket.setTimeout(ANSWER_TIMEOUT_MS + BODY_MS);
    }

    const parsed = parseRequest(route, search, headers['content-type'], body);
    if (addsKey) this.#authenticator.checkNewKey(received, NewKey.parse(parsed.body).publicKey);
    const signers = route.name === 'setAccount' ? this.#authenticator.signersOf(received) : [];
    const callerKey = route.name === 'removeKey' ? this.#authenticator.keyOf(received) : undefined;
    await this.#respond(response, { route, socket, received, caller, parsed: { ...parsed, signers, callerKey } });
  }

  async #respond(response: http.ServerResponse, admitted: AdmittedRequest): Promise<void> {
    const { socket, received, caller, parsed } = admitted;
    const { name, operation } = admitted.route;
    if (name === 'signIn') return this.#signIn(response, parsed.body, socket.remoteAddress ?? '');
    if (name === 'signOut') {
      this.#authenticator.endSession(received);
      return this.#send(response, 200, jsonFile({}));
    }
    // A restore can leave a subject's account without its name, and `recall` puts the name back. A
    // consent change skips this: it finds such an account itself, and a revocation must not wait.
    if (caller?.kind === 'subject' && name !== 'consent') await this.#options.store.recall(caller.subject);
    if (name === 'session') {
      const token = this.#authenticator.openSession(received);
      return this.#send(response, 200, jsonFile({ token, role: caller!.kind }));
    }
    if (operation.relays) {
      const lane = this.#lanes.choose(operations.wallet);
      const relayed = await relayToSponsor(operation.relays, this.#options, caller!, parsed, lane);
      return this.#send(response, 200, jsonFile(relayed));
    }
    if (name === 'export' || name === 'document') return this.#export(response, admitted);
    if (caller && !operation.large) socket.setTimeout(QUEUE_MS);
    const reply = await this.#runHandler(admitted);
    this.#send(response, 200, jsonFile(operation.reply.parse(reply)));
  }

  #runHandler({ route, caller, parsed }: AdmittedRequest): Promise<unknown> {
    const handle = (): Promise<unknown> => answer(route.name, this.#options, caller, parsed);
    // A picture waits for a reader, and must hold no lane meanwhile.
    if (route.name === 'addReceipt') return handle();
    return this.#lanes.choose(route.operation).run(handle);
  }

  /**
   * Redeems an authorization code. Anybody can thus make the Vault call the issuer, so the rate is
   * limited.
   */
  async #signIn(response: http.ServerResponse, body: unknown, address: string): Promise<void> {
    const { manifest, client, now } = this.#options;
    if (!this.#signInsByAddress.take(address, now())) throw new RequestRefused('TooManyRequests');
    using slot = this.#signIns.enter();
    if (!slot) throw new RequestRefused('Busy');
    const token = await redeemCode(manifest.rights?.oidc?.login, client, AuthorizationCode.parse(body));
    this.#send(response, 200, jsonFile(token));
  }

  /** Authenticates the caller, and checks their rate and role. Throws RequestRefused and Busy. */
  async #admit(operation: Operation, request: ReceivedRequest, address: string): Promise<Caller | undefined> {
    const { audience, admitsProducers, revokes, writes } = operation;
    if (audience === 'anyone') return undefined;
    return this.#authenticator.authenticate(request, {
      audience,
      look: async (work) => {
        if (revokes) return this.#lanes.strangersWhoRevoke.run(work);
        if (!this.#byAddress.take(address, this.#options.now())) throw new RequestRefused('TooManyRequests');
        return this.#lanes.strangers.run(work);
      },
      admit: (caller) => {
        const rate = writes ? this.#writes : this.#reads;
        if (!rate.take(rateLimitKey(caller), this.#options.now())) throw new RequestRefused('TooManyRequests');
        const isAdmitted = caller.kind === audience || (admitsProducers && caller.kind === 'producer');
        if (!isAdmitted) throw new RequestRefused('NotPermitted');
      },
    });
  }

  /**
   * Streams a download with backpressure, and limits how many run at once. Throws RequestRefused,
   * or whatever the handler throws.
   */
  async #export(response: http.ServerResponse, admitted: AdmittedRequest): Promise<void> {
    using slot = this.#exports.enter();
    if (!slot) throw new RequestRefused('Busy');
    const download = await this.#runHandler(admitted);
    if (!(download instanceof Download)) throw new Error('what is exported is a file');
    try {
      const disposition = `attachment; filename="${download.name.replaceAll(/[^A-Za-z0-9._-]/g, '_')}"`;
      response.writeHead(200, {
        ...this.#headers,
        'content-type': download.type,
        'content-disposition': disposition,
      });
      await pipeline(download.parts, response, { signal: AbortSignal.timeout(EXPORT_MS) });
    } catch (error) {
      // A client that disconnects is not an error.
      if (errorCode(error) !== 'ERR_STREAM_PREMATURE_CLOSE') throw error;
    } finally {
      await download.close();
    }
  }
  #refuse(response: http.ServerResponse, code: ProblemCode, detail?: string): void {
    if (response.headersSent) return void response.destroy();
    const { status } = problems[code];
    const extraHeaders: http.OutgoingHttpHeaders = {};
    if (status === 401) extraHeaders['www-authenticate'] = 'Bearer';
    if (status === 429 || status === 503) extraHeaders['retry-after'] = '10';
    // The rest of the body is not read.
    if (code === 'BodyTooLarge') extraHeaders['connection'] = 'close';
    this.#send(response, status, jsonFile(problemOf(code, detail), 'application/problem+json'), extraHeaders);
  }
  #send(
    response: http.ServerResponse,
    status: number,
    { type, bytes }: StaticFile,
    extraHeaders?: http.OutgoingHttpHeaders,
  ): void {
    response
      .writeHead(status, { ...this.#headers, ...extraHeaders, 'content-type': type, 'content-length': bytes.length })
      .end(bytes);
  }
}

/** Returns a function that installs the Secret's certificate if it has changed. */
const certificateReloader = (server: https.Server, folder: string, log: Logger): (() => Promise<void>) => {
  let current: Certificate | undefined;
  return async () => {
    const next = await readCertificate(folder);
    if (!next) log.warn({ code: 'CertificateMissing' }, 'the certificate for subjects is missing or unusable');
    if (!next || next.cert === current?.cert) return;
    server.setSecureContext({ ...next, minVersion: 'TLSv1.2' });
    current = next;
  };
};

/** Rejects if the address is in use, the page is missing, or the manifest's key set is invalid. */
export const startRights = async (options: RightsOptions): Promise<RightsServer> => {
  const { log } = options;
  const service = new RightsService(options);
  await options.store.logSignInChanges(options.manifest.rights!);
  const limits = {
    handshakeTimeout: 5_000,
    requestTimeout: UPLOAD_MS,
    headersTimeout: 5_000,
    connectionsCheckingInterval: 1_000,
    keepAliveTimeout: 5_000,
    maxHeaderSize: 16_384,
    minVersion: 'TLSv1.2',
  } as const;
  const server = https.createServer(limits, (request, response) => {
    service
      .serve(request, response)
      .catch((error: unknown) => log.error({ code: errorCode(error) }, "a subject's request broke"));
  });
  server.on('connection', (socket: Socket) => service.connections.enter(socket));
  server.setTimeout(30_000);
  const renew = certificateReloader(server, options.certificate, log);
  await renew();
  const reload = setInterval(() => {
    renew().catch((error: unknown) =>
      log.error({ code: errorCode(error) }, 'the certificate for subjects could not be renewed'),
    );
  }, RELOAD_MS).unref();
  return {
    port: await listen(server, { host: options.host, port: options.port }),
    renew,
    close: () => {
      clearInterval(reload);
      return close(server);
    },
  };
};

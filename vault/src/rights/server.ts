/**
 * The subject rights service (rule C4). It serves HTTPS without client certificates, so anybody can
 * connect, and every resource is bounded. The API's schemas validate requests and responses. Logs
 * and metrics never reveal who asked or what was returned.
 */
import type http from 'node:http';
import https from 'node:https';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import * as z from 'zod';
import { close, errorCode, listen, readAtMost, type Logger } from '@scs/runtime';
import { ANSWER_TIMEOUT_MS } from '../receipts/reader-queue.ts';
import { Busy, Mutex } from '../store/database/mutex.ts';
import { ConcurrencyLimit } from '../stream-reply.ts';
import { answer } from './answers.ts';
import { AuthorizationCode, NewKey } from '../rights-api/api.ts';
import { operations, type Operation, type OperationName } from '../rights-api/operations.ts';
import { readCertificate, type Certificate } from './certificate.ts';
import { Connections } from './connections.ts';
import { Download } from './export.ts';
import { openApi } from './openapi.ts';
import { pageFiles, securityHeaders, type StaticFile } from './page-files.ts';
import { problemOf, problems, RequestRefused, type ProblemCode } from '../rights-api/problem.ts';
import { RateLimit } from './rate-limit.ts';
import { Picture } from '../rights-api/receipts-api.ts';
import type { RightsContext } from './shapes.ts';
import { relayToSponsor } from './wallet.ts';
import { redeemCode } from './authentication/sign-in.ts';
import { digestOf } from './authentication/signed-request.ts';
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
const MAX_BODY = 4_096;
/** The time allowed for a small body to arrive, and for a picture from a phone. */
const BODY_MS = 10_000;
const UPLOAD_MS = 120_000;
/** The limits on concurrent uploads, per caller and in total. Each is held in memory. */
const MAX_UPLOADS = { ofOne: 2, ofAll: 64, bytes: 128 * 1024 ** 2 };
/** A signed-in caller's connection stays open this long while the request waits for its turn. */
const QUEUE_MS = 120_000;
const MAX_TARGET = 2_048;
/** The limit on codes that are being redeemed at the issuer. */
const MAX_SIGN_INS = 32;
const RELOAD_MS = 60_000;
const VERSION = '1.0.0';
/** A visit takes about ten requests, so each queue has room for 32 visitors who come at once. */
const MAX_WAITING = 320;
/**
 * Queues to the store that each run one request at a time, leaving its remaining capacity to tasks.
 * Flooding one kind of queue does not block the others. A stranger is a caller whose key has not
 * been looked up yet.
 */
const lanes = () => ({
  strangers: new Mutex(MAX_WAITING),
  strangersWhoRevoke: new Mutex(MAX_WAITING),
  revoking: new Mutex(MAX_WAITING),
  erasing: new Mutex(MAX_WAITING),
  writing: new Mutex(MAX_WAITING),
  asking: [new Mutex(MAX_WAITING), new Mutex(MAX_WAITING)] as const,
});
/** The limits on concurrent exports and on their duration. */
const MAX_EXPORTS = 4;
const EXPORT_MS = 600_000;

const routes = (Object.entries(operations) as [OperationName, Operation][]).map(([name, operation]) => ({
  name,
  operation,
  pattern: new RegExp(`^${operation.path.replace(/\{\w+\}$/, '([A-Za-z0-9]{1,64})')}$`),
}));
interface Route {
  readonly name: OperationName;
  readonly operation: Operation;
  readonly parameter: string | undefined;
}
/** Finds the operation for a method and a path. Throws RequestRefused. */
const routeOf = (method: string, path: string): Route => {
  const atPath = routes.flatMap(({ pattern, ...route }) => {
    const match = pattern.exec(path);
    return match ? [{ ...route, parameter: match[1] }] : [];
  });
  const found = atPath.find(({ operation }) => operation.method === method);
  if (!found) throw new RequestRefused(atPath.length > 0 ? 'MethodNotAllowed' : 'NotFound');
  return found;
};

const bodyOf = async (request: http.IncomingMessage, max = MAX_BODY): Promise<Uint8Array> =>
  Uint8Array.from(await readAtMost(request, max, () => new RequestRefused('BodyTooLarge')));
/** Reads the body of a caller who was authenticated by the headers. Throws RequestRefused. */
const largeBodyOf = async (request: http.IncomingMessage, max: number): Promise<Uint8Array> => {
  const { socket, headers } = request;
  if (Number(headers['content-length']) > max)
    throw new RequestRefused('BodyTooLarge', `It has more than ${max / 1024 ** 2} MiB.`);
  const body = await bodyOf(request, max);
  if (headers['signature'] !== undefined && headers['content-digest'] !== digestOf(body))
    throw new RequestRefused('Unauthenticated');
  socket.setTimeout(ANSWER_TIMEOUT_MS + BODY_MS);
  return body;
};
/** Parses a body by the operation's schema. Throws RequestRefused, SyntaxError and ZodError. */
const readBody = (schema: z.ZodType | undefined, type: string | undefined, bytes: Uint8Array): unknown => {
  if (!schema) {
    if (bytes.length > 0) throw new RequestRefused('RequestInvalid');
    return undefined;
  }
  if (schema === Picture) return bytes;
  if (!/^application\/json(;|$)/i.test(type ?? '')) throw new RequestRefused('MediaTypeUnsupported');
  return schema.parse(JSON.parse(Buffer.from(bytes).toString('utf8')));
};
const NO_QUERY = z.strictObject({});
/** A parameter given twice is a mistake, not a list. */
const readQuery = (search: URLSearchParams): Record<string, string> => {
  const query = Object.fromEntries(search);
  if (Object.keys(query).length !== search.size) throw new RequestRefused('RequestInvalid');
  return query;
};

const codeOf = (error: unknown): ProblemCode => {
  if (error instanceof RequestRefused) return error.code;
  if (error instanceof Busy) return 'Busy';
  return 'Unavailable';
};

const jsonFile = (value: unknown, type = 'application/json'): StaticFile => ({
  type,
  bytes: Buffer.from(JSON.stringify(value)),
});

class RightsService {
  readonly #options: RightsOptions;
  readonly #gatekeeper: Authenticator;
  readonly #files: ReadonlyMap<string, StaticFile>;
  readonly #headers: Readonly<Record<string, string>>;
  readonly connections = new Connections();
  readonly #lanes = lanes();
  #nextLane = 0;
  readonly #exports = new ConcurrencyLimit(MAX_EXPORTS);
  readonly #signIns = new ConcurrencyLimit(MAX_SIGN_INS);
  readonly #uploading = new Set<{ readonly caller: string; readonly bytes: number }>();
  /**
   * This limit applies only to strangers, whose lookups load the store, because many subjects may
   * share one address.
   */
  readonly #byAddress = new RateLimit({ burst: 400, perSecond: 20 });
  readonly #signInsByAddress = new RateLimit({ burst: 60, perSecond: 2 });
  readonly #reads = new RateLimit({ burst: 60, perSecond: 1 });
  readonly #writes = new RateLimit({ burst: 20, perSecond: 0.1 });

  /** Throws when the page or the manifest's key set can't be read. */
  constructor(options: RightsOptions) {
    this.#options = options;
    const rights = options.manifest.rights!;
    this.#gatekeeper = new Authenticator(rights, options.store, options.now, options.dividends);
    this.#headers = securityHeaders(rights);
    this.#files = new Map([...pageFiles(options.page), ['/openapi.json', jsonFile(openApi(VERSION))]]);
  }

  async serve(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const bodyTimer = setTimeout(() => request.complete || request.socket.destroy(), BODY_MS).unref();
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
    const [path = '/', search = ''] = target.split(/\?(.*)/s, 2);
    // The page's address may be long, because an issuer sends its code there.
    const file = this.#files.get(path);
    if (file && method === 'GET') return this.#send(response, 200, file);
    if (target.length > MAX_TARGET || !/^\/[!-~]*$/.test(target)) throw new RequestRefused('RequestInvalid');
    const route = routeOf(method, path);
    const { large, relays } = route.operation;
    const received: ReceivedRequest = {
      method,
      target,
      headers: request.headers,
      body: large ? 'unread' : await bodyOf(request),
    };
    const caller = await this.#admit(route.operation, received, request.socket.remoteAddress ?? '');
    if (caller) response.once('close', this.connections.hold(request.socket));
    using _slot = large ? this.#acquireUploadSlot(JSON.stringify(caller), request, large) : undefined;
    clearTimeout(bodyTimer);
    const body = received.body === 'unread' ? await largeBodyOf(request, large!) : received.body;
    const asked = this.#read(route, new URLSearchParams(search), request.headers['content-type'], body);
    if (route.operation.addsKey) this.#gatekeeper.checkNewKey(received, NewKey.parse(asked.body).publicKey);
    const { name } = route;
    if (name === 'signIn') return this.#signIn(response, asked.body, request.socket.remoteAddress ?? '');
    // A revocation finds an account without a name by itself, and must not wait.
    if (caller?.kind === 'subject' && name !== 'consent') await this.#options.store.recall(caller.subject);
    const work = () => answer(name, this.#options, caller, asked);
    if (name === 'session')
      return this.#send(response, 200, jsonFile({ token: this.#gatekeeper.openSession(received), role: caller!.kind }));
    if (relays) {
      const relayed = await relayToSponsor(relays, this.#options, caller!, asked.body, this.#laneOf(operations.wallet));
      return this.#send(response, 200, jsonFile(relayed));
    }
    // A picture waits for a reader, and must hold no lane meanwhile.
    const answered = route.name === 'addReceipt' ? work : () => this.#laneOf(route.operation).run(work);
    if (route.name === 'export' || route.name === 'document') return this.#export(response, answered);
    if (caller && !large) request.socket.setTimeout(QUEUE_MS);
    this.#send(response, 200, jsonFile(route.operation.reply.parse(await answered())));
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

  /** Reserves memory for an upload until the result is disposed. Throws RequestRefused. */
  #acquireUploadSlot(caller: string, { headers }: http.IncomingMessage, maxBytes: number): Disposable {
    const upload = { caller, bytes: Math.min(Number(headers['content-length'] ?? maxBytes), maxBytes) };
    const others = [...this.#uploading];
    if (others.filter((other) => other.caller === caller).length >= MAX_UPLOADS.ofOne)
      throw new RequestRefused('TooManyRequests');
    const bytes = others.reduce((sum, other) => sum + other.bytes, upload.bytes);
    if (others.length >= MAX_UPLOADS.ofAll || bytes > MAX_UPLOADS.bytes) throw new RequestRefused('Busy');
    this.#uploading.add(upload);
    return { [Symbol.dispose]: () => void this.#uploading.delete(upload) };
  }

  /**
   * Chooses an operation's queue. Erasures and other writes wait for an import, and must hold up no
   * revocation or read.
   */
  #laneOf(operation: Operation): Mutex {
    const { erasing, revoking, writing, asking } = this.#lanes;
    if (operation === operations.erase) return erasing;
    if (operation.revokes) return revoking;
    return operation.method === 'GET' ? asking[this.#nextLane++ % 2]! : writing;
  }

  /** Authenticates the caller, and checks their rate and role. Throws RequestRefused and Busy. */
  async #admit(operation: Operation, request: ReceivedRequest, address: string): Promise<Caller | undefined> {
    const { audience, admitsProducers, revokes, writes } = operation;
    if (audience === 'anyone') return undefined;
    return this.#gatekeeper.authenticate(request, {
      audience,
      look: async (work) => {
        if (revokes) return this.#lanes.strangersWhoRevoke.run(work);
        if (!this.#byAddress.take(address, this.#options.now())) throw new RequestRefused('TooManyRequests');
        return this.#lanes.strangers.run(work);
      },
      admit: (caller) => {
        const name = `${caller.kind} ${caller.kind === 'subject' ? caller.subject : caller.kind === 'auditor' ? caller.publicKey : caller.account}`;
        const rate = writes ? this.#writes : this.#reads;
        if (!rate.take(name, this.#options.now())) throw new RequestRefused('TooManyRequests');
        const isAdmitted = caller.kind === audience || (admitsProducers && caller.kind === 'producer');
        if (!isAdmitted) throw new RequestRefused('NotPermitted');
      },
    });
  }

  /** Validates the path's parameter, the query and the body. Throws RequestRefused. */
  #read({ operation, parameter }: Route, search: URLSearchParams, type: string | undefined, body: Uint8Array) {
    try {
      return {
        parameter: operation.parameter?.parse(parameter),
        query: (operation.query ?? NO_QUERY).parse(readQuery(search)),
        body: readBody(operation.body, type, body),
      };
    } catch (error) {
      const [issue] = operation.large && error instanceof z.ZodError ? error.issues : [];
      if (issue)
        throw new RequestRefused(
          'RequestInvalid',
          `${issue.path.join('.') || 'The request'}: ${issue.message.slice(0, 200)}.`,
        );
      throw error instanceof z.ZodError || error instanceof SyntaxError ? new RequestRefused('RequestInvalid') : error;
    }
  }

  /**
   * Streams a download with backpressure, and limits how many run at once. Throws RequestRefused,
   * or whatever `answered` throws.
   */
  async #export(response: http.ServerResponse, answered: () => Promise<unknown>): Promise<void> {
    using slot = this.#exports.enter();
    if (!slot) throw new RequestRefused('Busy');
    const download = await answered();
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
    const more = {
      ...(status === 401 && { 'www-authenticate': 'Bearer' }),
      ...((status === 429 || status === 503) && { 'retry-after': '10' }),
      // The rest of the body is not read.
      ...(code === 'BodyTooLarge' && { connection: 'close' }),
    };
    this.#send(response, status, jsonFile(problemOf(code, detail), 'application/problem+json'), more);
  }
  #send(
    response: http.ServerResponse,
    status: number,
    { type, bytes }: StaticFile,
    more?: http.OutgoingHttpHeaders,
  ): void {
    response
      .writeHead(status, { ...this.#headers, ...more, 'content-type': type, 'content-length': bytes.length })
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

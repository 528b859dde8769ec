/**
 * The Vault's gRPC service. Its callers are its own enterprise's sidecars and agent, over mutual
 * TLS. The certified record and the attestation decide what a slice receives. Concurrency is
 * bounded.
 */
import { create } from '@bufbuild/protobuf';
import { Server, status, type sendUnaryData, type ServerUnaryCall, type ServerWritableStream } from '@grpc/grpc-js';
import {
  callerIdentity,
  channelOptions,
  BindJoinReplySchema,
  ClaimRangeReplySchema,
  enterpriseIdentity,
  HandInSumReplySchema,
  HealthReplySchema,
  RangeChunkSchema,
  ReleaseReplySchema,
  ReportIncidentReplySchema,
  ReportWorkReplySchema,
  SealedChunkSchema,
  serverCredentials,
  serviceDefinition,
  SignRowUrlsReplySchema,
  VaultNode,
  type Authorities,
  type BindJoinReply,
  type BindJoinRequest,
  type ClaimRangeReply,
  type ClaimRangeRequest,
  type HandInSumReply,
  type HandInSumRequest,
  type HealthReply,
  type HealthRequest,
  type OpenSliceRequest,
  type RangeChunk,
  type ReadRangeRequest,
  type ReadSubjectsRequest,
  type ReleaseReply,
  type ReleaseRequest,
  type ReportIncidentRequest,
  type ReportWorkRequest,
  type SealedChunk,
  type SignRowUrlsReply,
  type SignRowUrlsRequest,
  type TlsFiles,
} from '@scs/proto';
import { decodeCanonical, encodeCanonical } from '@scs/protocol/core';
import type { RulesReport, SourcesReport } from '@scs/protocol/resources';
import { HelperEnclave } from '@scs/protocol/task';
import { bindAddress, CodedError, errorCode, type Logger } from '@scs/runtime';
import { isPilot } from '@scs/protocol/governance';
import { localAttributes } from './import/local-attributes.ts';
import { IncidentReports, suspensionRefusal } from './permissions/incident-reports.ts';
import { openSlice, type OpenedSlice } from './tasks/open-slice.ts';
import { RangeDealer } from './tasks/ranges/range-dealer.ts';
import { rangesOfTask, readRange } from './tasks/ranges/read-range.ts';
import { readSubjects } from './tasks/ranges/read-subjects.ts';
import { bindJoin } from './tasks/bind-join.ts';
import { signRowUrls } from './tasks/ranges/join-rows.ts';
import type { SegmentBucket } from './tasks/ranges/segment-bucket.ts';
import { addReaderService } from './receipts/reader-service.ts';
import type { ReaderQueue } from './receipts/reader-queue.ts';
import type { Refusal } from './tasks/refusal.ts';
import { storeAndRelease, type ReleaseContext } from './tasks/release.ts';
import { peekNextJournalHead, ROLLED_BACK_HEALTH, refreshedRollbackRefusal } from './tasks/checks/rollback-check.ts';
import { ConcurrencyLimit, mapped, streamReply, type Streamed } from './stream-reply.ts';

export interface VaultHealthStatus {
  readonly ready: boolean;
  /** A PascalCase code. `message` says what the Vault is waiting for. */
  readonly reason: string;
  readonly message: string;
}
export interface ServerOptions extends ReleaseContext {
  /** The `address:port` to listen on. Port 0 picks a free port. */
  readonly listen: string;
  readonly tls: TlsFiles;
  readonly authorities: Authorities;
  readonly log: Logger;
  readonly health: () => VaultHealthStatus;
  readonly sources?: () => SourcesReport | undefined;
  readonly rules?: () => RulesReport | undefined;
  readonly backups?: () => Partial<Pick<HealthReply, 'lastBackupTime' | 'lastRestore'>>;
  /** Present if the Vault parses receipts. */
  readonly desk?: ReaderQueue | undefined;
  /** Present if slices may read the segments from a bucket. */
  readonly bucket?: Pick<SegmentBucket, 'urlsOf' | 'rowUrls'> | undefined;
  readonly drainMs?: number;
  readonly onCall?: (method: string, code: string) => void;
}
/** Shorter than a pod's grace period of 30 s. */
const DRAIN_MS = 20_000;
/** The longest time that a health check waits for the masters. */
const HEALTH_MS = 1_000;
const MAX_OPENING = 8;
const MAX_RELEASING = 64;
/** Each stream of a range holds a few chunks in memory. */
const MAX_READING = 32;
/** Enough for the maximum of kept features in Base64, plus the largest padded output of a plan. */
const MAX_SEALED_OUTPUT = 12 * 1024 * 1024;

type Call = ServerUnaryCall<unknown, unknown> | ServerWritableStream<unknown, unknown>;

const NOT_OURS = 'only this Vault’s enterprise may ask';

const sealedChunks = (opened: OpenedSlice): Streamed<SealedChunk> =>
  opened.ok ? mapped(opened.parts, (part) => create(SealedChunkSchema, part)) : opened.refusal;

const reply = (code: string, message: string, height = 0n): ReleaseReply =>
  create(ReleaseReplySchema, { code, message, height });

/** Ends a call whose reply has no field for a refusal. */
class CallRefused extends CodedError<string> {
  constructor({ code, message }: Refusal) {
    super(code, message);
  }
}

class VaultService {
  readonly #options: ServerOptions;
  readonly #releasing = new ConcurrencyLimit(MAX_RELEASING);
  readonly #dealer = new RangeDealer();
  readonly incidents: IncidentReports;
  constructor(options: ServerOptions) {
    this.#options = options;
    this.incidents = new IncidentReports(options);
  }

  allowed(call: Call): boolean {
    return callerIdentity(call, this.#options.authorities) === enterpriseIdentity(this.#options.manifest.enterprise);
  }

  open({ task, sealKey, helper, ...options }: OpenSliceRequest): Promise<Streamed<SealedChunk>> {
    const enclave = helper.length === 0 ? undefined : HelperEnclave.parse(decodeCanonical(helper));
    return openSlice(task, sealKey, this.#options, { ...options, helper: enclave }).then(sealedChunks);
  }
  readSubjects(request: ReadSubjectsRequest): Promise<Streamed<SealedChunk>> {
    return readSubjects(request, this.#options).then(sealedChunks);
  }
  async readRange(request: ReadRangeRequest): Promise<Streamed<RangeChunk>> {
    const { store, bucket } = this.#options;
    const reservation = await store.reservation(request.task);
    // A review reads the ranges of a committed task, and must get them (H5).
    const suspended = reservation?.state === 'reserved' && suspensionRefusal(store, reservation.submitter);
    if (suspended) return suspended;
    const segments = request.takesUrls && bucket && (await rangesOfTask(store, request))?.[request.range]?.segments;
    const urls = segments && (await bucket.urlsOf(segments));
    if (urls) return [create(RangeChunkSchema, { urls })];
    const read = await readRange(store, request);
    return 'code' in read ? read : mapped(read, (bytes) => create(RangeChunkSchema, { bytes }));
  }

  /** A task without that snapshot has no ranges to deal. */
  async claimRange(request: ClaimRangeRequest): Promise<ClaimRangeReply> {
    const ranges = await rangesOfTask(this.#options.store, request);
    return create(ClaimRangeReplySchema, ranges && (await this.#dealer.claim(request, ranges.length)));
  }
  async handInSum(request: HandInSumRequest): Promise<HandInSumReply> {
    if (await rangesOfTask(this.#options.store, request)) this.#dealer.handIn(request);
    return create(HandInSumReplySchema);
  }

  async signRowUrls(request: SignRowUrlsRequest): Promise<SignRowUrlsReply> {
    const urls = await signRowUrls(request, this.#options, this.#options.bucket);
    if ('code' in urls) throw new CallRefused(urls);
    return create(SignRowUrlsReplySchema, urls);
  }

  async bindJoin(request: BindJoinRequest): Promise<BindJoinReply> {
    const refused = await bindJoin(request, this.#options);
    if (refused) throw new CallRefused(refused);
    return create(BindJoinReplySchema);
  }

  async release(request: ReleaseRequest): Promise<ReleaseReply> {
    if (request.sealedOutput.length > MAX_SEALED_OUTPUT)
      return reply('EvidenceInvalid', 'the sealed output is too large');
    if (!this.#releasing.enter()) return reply('Busy', 'other slices are being released');
    try {
      const released = await storeAndRelease(request, this.#options);
      if (!released.ok) return reply(released.refusal.code, released.refusal.message);
      this.#dealer.forget(request.task);
      this.incidents.endWork(request.task);
      return reply('', '', released.height);
    } catch (error) {
      return reply(errorCode(error), 'the release could not be completed now; ask again');
    } finally {
      this.#releasing.leave();
    }
  }

  async health(): Promise<HealthReply> {
    const { store, health } = this.#options;
    // A rolled-back Vault must not be registered again (B8). If the masters are unreachable, the
    // next call retries the check.
    const isRolledBack = await refreshedRollbackRefusal(this.#options, HEALTH_MS).catch(() => undefined);
    const { sequence, head } = await peekNextJournalHead(store);
    const { publicKey, noiseKeyCommitment } = store.keys;
    // An attribute's coverage has no noise.
    const local = isPilot(this.#options.genesis) ? [] : await localAttributes(store);
    // Nothing is awaited from here on. Otherwise new sources could seem loaded, and be offered.
    const { ready, reason, message } = isRolledBack ? ROLLED_BACK_HEALTH : health();
    return create(HealthReplySchema, {
      ready,
      reason,
      message,
      publicKey,
      noiseKeyCommitment,
      journalSequence: sequence,
      journalHead: head,
      ...this.#options.backups?.(),
      sources: JSON.stringify(this.#options.sources?.()) ?? '',
      rules: JSON.stringify(this.#options.rules?.()) ?? '',
      suspended: store.suspensions.submitters,
      localAttributes: local.length === 0 ? new Uint8Array() : encodeCanonical(local),
    });
  }
}

export interface RunningServer {
  readonly port: number;
  /** Rejects new calls, lets running ones drain for a while, and then cancels them. */
  close(): Promise<void>;
}

/** Rejects when the address is taken. */
export const startServer = async (options: ServerOptions): Promise<RunningServer> => {
  const service = new VaultService(options);
  const server = new Server(channelOptions);
  const recordCall = (method: string, code: string): void => {
    options.onCall?.(method, code);
    if (code !== 'OK' && method !== 'Health') options.log.info({ vault: options.store.vault, method, code }, 'refused');
  };
  const unary =
    <Request, Reply>(method: string, work: (request: Request) => Promise<Reply>, codeOf?: (reply: Reply) => string) =>
    (call: ServerUnaryCall<Request, Reply>, done: sendUnaryData<Reply>): void => {
      if (!service.allowed(call)) return done({ code: status.PERMISSION_DENIED, details: NOT_OURS });
      const serve = async (): Promise<void> => {
        const message = await work(call.request);
        recordCall(method, codeOf?.(message) || 'OK');
        done(null, message);
      };
      serve().catch((error: unknown) => {
        recordCall(method, errorCode(error));
        if (error instanceof CallRefused)
          done({ code: status.FAILED_PRECONDITION, details: `${error.code}: ${error.message}` });
        else done({ code: status.UNAVAILABLE, details: errorCode(error) });
      });
    };
  if (options.desk) addReaderService(server, options.desk, (call) => service.allowed(call));
  const streaming =
    <Request, Reply>(method: string, limit: ConcurrencyLimit, work: (request: Request) => Promise<Streamed<Reply>>) =>
    (call: ServerWritableStream<Request, Reply>): void => {
      if (!service.allowed(call)) return void call.emit('error', { code: status.PERMISSION_DENIED, details: NOT_OURS });
      void streamReply(call, limit, work).then((code) => recordCall(method, code));
    };
  const opening = new ConcurrencyLimit(MAX_OPENING);
  server.addService(serviceDefinition(VaultNode), {
    openSlice: streaming('OpenSlice', opening, (request: OpenSliceRequest) => service.open(request)),
    readSubjects: streaming('ReadSubjects', opening, (request: ReadSubjectsRequest) => service.readSubjects(request)),
    readRange: streaming('ReadRange', new ConcurrencyLimit(MAX_READING), (request: ReadRangeRequest) =>
      service.readRange(request),
    ),
    claimRange: unary('ClaimRange', (request: ClaimRangeRequest) => service.claimRange(request)),
    handInSum: unary('HandInSum', (request: HandInSumRequest) => service.handInSum(request)),
    signRowUrls: unary('SignRowUrls', (request: SignRowUrlsRequest) => service.signRowUrls(request)),
    bindJoin: unary('BindJoin', (request: BindJoinRequest) => service.bindJoin(request)),
    release: unary<ReleaseRequest, ReleaseReply>(
      'Release',
      (request) => service.release(request),
      ({ code }) => code,
    ),
    reportWork: unary('ReportWork', async ({ task, pod }: ReportWorkRequest) => {
      service.incidents.beginWork(task, pod);
      return create(ReportWorkReplySchema);
    }),
    reportIncident: unary('ReportIncident', async (request: ReportIncidentRequest) => {
      await service.incidents.take(request);
      return create(ReportIncidentReplySchema);
    }),
    health: unary<HealthRequest, HealthReply>('Health', () => service.health()),
  });
  const credentials = serverCredentials(options.tls, options.authorities);
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync(bindAddress(options.listen), credentials, (error, bound) =>
      error ? reject(error) : resolve(bound),
    ),
  );
  return {
    port,
    close: () =>
      new Promise((resolve) => {
        const cut = setTimeout(() => server.forceShutdown(), options.drainMs ?? DRAIN_MS);
        server.tryShutdown(() => {
          clearTimeout(cut);
          resolve();
        });
      }),
  };
};

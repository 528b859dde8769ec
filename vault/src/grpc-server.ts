/**
 * The Vault's gRPC service. Its callers are its own enterprise's sidecars and agent, over mutual
 * TLS. The task's certified record and the enclave's attestation decide what a slice receives.
 * Concurrency is bounded.
 *
 * - A slice is this Vault's part of a task, and the enclave that computes it.
 * - A range is a run of subjects whose records a slice reads together, from sealed segment files.
 * - A release is the masters' decision that a slice's output may leave the Vault.
 */
import { create, isMessage } from '@bufbuild/protobuf';
import { Server, status, type ServerUnaryCall, type ServerWritableStream } from '@grpc/grpc-js';
import {
  bindServer,
  channelOptions,
  HealthReplySchema,
  ownCallerCheck,
  RangeChunkSchema,
  ReadingDesk,
  ReleaseReplySchema,
  SealedChunkSchema,
  serverCredentials,
  serviceDefinition,
  unaryHandlers,
  VaultNode,
  type Authorities,
  type HealthReply,
  type HealthRequest,
  type OpenSliceRequest,
  type RangeChunk,
  type ReadRangeRequest,
  type ReadSubjectsRequest,
  type SealedChunk,
  type TlsFiles,
  type UnaryAnswers,
} from '@scs/proto';
import { decodeCanonical, encodeCanonical } from '@scs/protocol/core';
import type { PayoutsReport, RulesReport, SourcesReport } from '@scs/protocol/resources';
import { HelperEnclave } from '@scs/protocol/task';
import { bindAddress, CodedError, errorCode, sleep, type Logger } from '@scs/runtime';
import { isPilot } from '@scs/protocol/governance';
import { replenishEveryIn } from '@scs/protocol/rules';
import { localAttributes } from './import/local-attributes.ts';
import { incidentRefusal, IncidentReports } from './permissions/incident-reports.ts';
import { RequestRefused } from './rights-api/problem.ts';
import { openSlice, type OpenedSlice } from './tasks/open-slice.ts';
import { RangeDealer } from './tasks/ranges/range-dealer.ts';
import { rangesOfTask, readRange } from './tasks/ranges/read-range.ts';
import { readSubjects } from './tasks/ranges/read-subjects.ts';
import { bindJoin } from './tasks/bind-join.ts';
import { signRowUrls } from './tasks/ranges/join-rows.ts';
import type { SegmentBucket } from './tasks/ranges/segment-bucket.ts';
import type { ReaderQueue } from './receipts/reader-queue.ts';
import { MANIFEST_PENDING, refusal } from './refusal.ts';
import { storeAndRelease, type ReleaseContext } from './tasks/release.ts';
import { peekNextJournalHead, ROLLED_BACK_HEALTH, refreshedRollbackRefusal } from './masters/rollback-check.ts';
import { ConcurrencyLimit, mapped, streamReply, type Streamed } from './stream-reply.ts';
import { podsOfTask } from './tasks/slice-estimate.ts';
import { tablesReport } from './tasks/supply.ts';
import { ownCharges } from './store/budget/odometers.ts';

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
  /** True while the Vault waits for its first records. */
  readonly lacksRecords?: () => boolean;
  readonly sources?: () => SourcesReport | undefined;
  readonly rules?: () => RulesReport | undefined;
  readonly payouts?: () => PayoutsReport | undefined;
  readonly wrappingKeyId?: () => string;
  readonly hasRoomInBand?: () => boolean | undefined;
  readonly backups?: () => Partial<Pick<HealthReply, 'lastBackupTime' | 'lastRestore'>>;
  /** Present if the Vault parses receipts. */
  readonly desk?: ReaderQueue | undefined;
  /** Present if slices may read the segments from a bucket. */
  readonly bucket?: Pick<SegmentBucket, 'urlsOf' | 'rowUrls'> | undefined;
  readonly drainMs?: number;
  readonly onCall?: (method: string, code: string) => void;
}
/** How long running calls may go on at shutdown. A pod's grace period is 30 s. */
const DRAIN_MS = 20_000;
/** The longest time that a health check waits for the masters, or for a changed manifest. */
const HEALTH_MS = 1_000;
const MAX_OPENING = 8;
const MAX_RELEASING = 64;
/** Each stream of a range holds a few chunks in memory. */
const MAX_READING = 32;
/** Enough for the maximum of kept features in Base64, plus the largest padded output of a plan. */
const MAX_SEALED_OUTPUT = 12 * 1024 * 1024;

type Call = ServerUnaryCall<unknown, unknown> | ServerWritableStream<unknown, unknown>;

/**
 * Refuses a slice until the first records are loaded. A task that was reserved before a restore
 * would otherwise count nobody. The slice retries.
 */
const NO_RECORDS = { code: 'NotReady', message: 'this Vault waits for its records' } as const;
const NOT_OURS = { code: status.PERMISSION_DENIED, details: 'only this Vault’s enterprise may ask' };

const sealedChunks = (opened: OpenedSlice): Streamed<SealedChunk> =>
  opened.ok ? mapped(opened.parts, (part) => create(SealedChunkSchema, part)) : opened.refusal;

/** Ends a call whose reply has no field for a refusal. */
class CallRefused extends CodedError<string> {}

const sliceChunks = (
  { task, sealKey, helper, ...how }: OpenSliceRequest,
  options: ServerOptions,
): Promise<Streamed<SealedChunk>> => {
  if (options.lacksRecords?.()) return Promise.resolve(NO_RECORDS);
  const enclave = helper.length === 0 ? undefined : HelperEnclave.parse(decodeCanonical(helper));
  return openSlice(task, sealKey, options, { ...how, helper: enclave }).then(sealedChunks);
};

/** Answers with the URLs of the range's segments where it can, and otherwise with bytes. */
const rangeChunks = async (
  request: ReadRangeRequest,
  { store, bucket }: ServerOptions,
): Promise<Streamed<RangeChunk>> => {
  const reservation = await store.reservation(request.task);
  // A suspension stops only running tasks. A review must still get a committed task's ranges (H5).
  if (reservation?.state === 'reserved') {
    const suspension = incidentRefusal(store, reservation);
    if (suspension) return suspension;
  }
  if (request.takesUrls && bucket) {
    const ranges = await rangesOfTask(store, request);
    const segments = ranges?.[request.range]?.segments;
    const urls = segments && (await bucket.urlsOf(segments));
    if (urls) return [create(RangeChunkSchema, { urls })];
  }
  const read = await readRange(store, request);
  return 'code' in read ? read : mapped(read, (bytes) => create(RangeChunkSchema, { bytes }));
};

const healthReply = async (request: HealthRequest, options: ServerOptions): Promise<HealthReply> => {
  const { store, health, enforcement } = options;
  // The agent sends the current manifest with each health check, and `declare` applies it.
  await Promise.race([enforcement?.declare(request), sleep(HEALTH_MS)]);
  // A rolled-back Vault must not be registered again (B8). If the masters are unreachable, the
  // next call retries the check.
  const isRolledBack = await refreshedRollbackRefusal(options, HEALTH_MS).catch(() => undefined);
  const { sequence, head } = await peekNextJournalHead(store);
  const { publicKey, noiseKeyCommitment } = store.keys;
  // A pilot reports no local attributes, because their coverage has no noise.
  const local = isPilot(options.genesis) ? [] : await localAttributes(store);
  const tables = JSON.stringify(await tablesReport(options));
  const charges = await store.database.read((sql) =>
    ownCharges(sql, (usage) => replenishEveryIn(options.manifest, usage)),
  );
  // Nothing is awaited from here on. Otherwise new sources could seem loaded, and be offered.
  const { ready, reason, message } = isRolledBack ? ROLLED_BACK_HEALTH : health();
  const refused = enforcement?.refusal;
  return create(HealthReplySchema, {
    ready,
    reason,
    message,
    publicKey,
    noiseKeyCommitment,
    journalSequence: sequence,
    journalHead: head,
    specDigest: enforcement?.digest ?? '',
    specProblem: refused && refused !== MANIFEST_PENDING ? refused.message : '',
    wrappingKeyId: options.wrappingKeyId?.() ?? '',
    hasRoomInBand: options.hasRoomInBand?.(),
    ...options.backups?.(),
    sources: JSON.stringify(options.sources?.()) ?? '',
    rules: JSON.stringify(options.rules?.()) ?? '',
    payouts: JSON.stringify(options.payouts?.()) ?? '',
    suspended: store.suspensions.submitters,
    tables,
    charges: encodeCanonical(charges),
    localAttributes: local.length === 0 ? new Uint8Array() : encodeCanonical(local),
  });
};

const vaultAnswers = (options: ServerOptions): UnaryAnswers<typeof VaultNode> => {
  const releasing = new ConcurrencyLimit(MAX_RELEASING);
  // The dealer shares a slice's ranges among its pods, and passes their sums to the leading pod.
  const dealer = new RangeDealer();
  const incidents = new IncidentReports(options);
  return {
    claimRange: async (request) => {
      const ranges = await rangesOfTask(options.store, request);
      // A task without that snapshot has no ranges to deal.
      return ranges ? dealer.claim(request, ranges.length) : {};
    },
    handInSum: async (request) => {
      if (await rangesOfTask(options.store, request)) dealer.handIn(request);
      return {};
    },
    signRowUrls: async (request) => {
      const urls = await signRowUrls(request, options, options.bucket);
      if ('code' in urls) throw new CallRefused(urls.code, urls.message);
      return urls;
    },
    bindJoin: async (request) => {
      const refused = await bindJoin(request, options);
      if (refused) throw new CallRefused(refused.code, refused.message);
      return {};
    },
    release: async (request) => {
      if (request.sealedOutput.length > MAX_SEALED_OUTPUT)
        return refusal('EvidenceInvalid', 'the sealed output is too large');
      using slot = releasing.enter();
      if (!slot) return refusal('Busy', 'other slices are being released');
      try {
        const released = await storeAndRelease(request, options);
        if (!released.ok) return released.refusal;
        dealer.forget(request.task);
        incidents.endWork(request.task);
        return { height: released.height };
      } catch (error) {
        return refusal(errorCode(error), 'the release could not be completed now; ask again');
      }
    },
    reportWork: (work) => {
      incidents.beginWork(work);
      return {};
    },
    reportIncident: (request) => incidents.take(request).then(() => ({})),
    sizeSlice: async ({ task }) => ({ pods: await podsOfTask(task, options) }),
    health: (request) => healthReply(request, options),
  };
};

const deskAnswers = (desk: ReaderQueue): UnaryAnswers<typeof ReadingDesk> => ({
  nextPicture: ({ enclave }, cancelled) => desk.next(enclave, cancelled),
  handIn: ({ job, answer }) => {
    desk.submitAnswer(job, answer);
    return {};
  },
});

/** Returns the gRPC status with which a caller is refused, or undefined if it may call. */
type CallerCheck = (call: Call) => typeof NOT_OURS | undefined;

/** Serves the enclaves that fetch pictures of receipts and hand in what they read. */
const addDeskService = (server: Server, desk: ReaderQueue, refusalOf: CallerCheck): void => {
  const handlers = unaryHandlers(ReadingDesk, deskAnswers(desk), {
    refusalOf,
    statusOf: (error) => ({
      code: status.FAILED_PRECONDITION,
      details: error instanceof RequestRefused ? error.detail : errorCode(error),
    }),
  });
  server.addService(serviceDefinition(ReadingDesk), handlers);
};

const replyCodeOf = (reply: object): string => (isMessage(reply, ReleaseReplySchema) && reply.code ? reply.code : 'OK');

const addVaultService = (server: Server, options: ServerOptions, refusalOf: CallerCheck): void => {
  const recordCall = (method: string, code: string): void => {
    options.onCall?.(method, code);
    if (code !== 'OK' && method !== 'Health') options.log.info({ method, code }, 'refused');
  };
  const streaming =
    <Request, Reply>(method: string, limit: ConcurrencyLimit, work: (request: Request) => Promise<Streamed<Reply>>) =>
    (call: ServerWritableStream<Request, Reply>): void => {
      if (refusalOf(call)) call.emit('error', NOT_OURS);
      else void streamReply(call, limit, work).then((code) => recordCall(method, code));
    };
  const opening = new ConcurrencyLimit(MAX_OPENING);
  const reading = new ConcurrencyLimit(MAX_READING);
  server.addService(serviceDefinition(VaultNode), {
    openSlice: streaming('OpenSlice', opening, (request: OpenSliceRequest) => sliceChunks(request, options)),
    readSubjects: streaming('ReadSubjects', opening, (request: ReadSubjectsRequest) =>
      readSubjects(request, options).then(sealedChunks),
    ),
    readRange: streaming('ReadRange', reading, (request: ReadRangeRequest) => rangeChunks(request, options)),
    ...unaryHandlers(VaultNode, vaultAnswers(options), {
      refusalOf,
      onReply: (reply, method) => recordCall(method, replyCodeOf(reply)),
      statusOf: (error, method) => {
        recordCall(method, errorCode(error));
        return error instanceof CallRefused
          ? { code: status.FAILED_PRECONDITION, details: `${error.code}: ${error.message}` }
          : { code: status.UNAVAILABLE, details: errorCode(error) };
      },
    }),
  });
};

const shutDown = (server: Server, drainMs: number): Promise<void> =>
  new Promise((resolve) => {
    const forceTimer = setTimeout(() => server.forceShutdown(), drainMs);
    server.tryShutdown(() => {
      clearTimeout(forceTimer);
      resolve();
    });
  });

export interface RunningServer {
  readonly port: number;
  /** Rejects new calls, lets running ones drain for a while, and then cancels them. */
  close(): Promise<void>;
}

/** Rejects when the address is taken. */
export const startServer = async (options: ServerOptions): Promise<RunningServer> => {
  const server = new Server(channelOptions);
  const isOwnCaller = ownCallerCheck(options.tls);
  const refusalOf: CallerCheck = (call) => (isOwnCaller(call) ? undefined : NOT_OURS);
  if (options.desk) addDeskService(server, options.desk, refusalOf);
  addVaultService(server, options, refusalOf);
  return {
    port: await bindServer(server, bindAddress(options.listen), serverCredentials(options.tls, options.authorities)),
    close: () => shutDown(server, options.drainMs ?? DRAIN_MS),
  };
};

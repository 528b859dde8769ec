/**
 * The Peers service (port 7443) and its client. Masters authenticate each other by certificate.
 * `Peer` in ../log/peers.ts describes the log's calls. Two calls have other names on the wire:
 * `tell` is `vote`, and `fold` is `archiveBatch`.
 */
import { create } from '@bufbuild/protobuf';
import { status, type ServerWritableStream, type UntypedServiceImplementation } from '@grpc/grpc-js';
import {
  decodeEntries,
  encodeEntries,
  fromHex,
  hex,
  KubeName,
  MAX_PREFIX_BITS,
  type MerklePart,
} from '@scs/protocol/core';
import {
  certificateFromWire,
  certificateToWire,
  clientCredentials,
  grpcClient,
  headFromWire,
  headToWire,
  HistoryBlockSchema,
  masterIdentity,
  Peers as PeersService,
  voteFromWire,
  voteToWire,
  type Authorities,
  type HistoryBlock,
  type HistoryRequest,
  type PartReply,
  type SignRequest,
  type TlsFiles,
} from '@scs/proto';
import type { BatchPeer } from '../forgetting/batch-archivist.ts';
import { MAX_ARCHIVE_BATCH_BYTES } from '../forgetting/batch-file.ts';
import type { ArchiveBatches } from '../forgetting/archive-batches.ts';
import { archivedResult } from '../forgetting/forgotten-tasks.ts';
import type { Archive } from '../log/archive/archive.ts';
import { endsFile } from '../log/archive/archive-file.ts';
import type { ArchiveStore } from '../log/archive/archive-store.ts';
import type { StoredBlock } from '../log/storage/disk.ts';
import type { Peer, PeerHandlers, BlockProposal } from '../log/peers.ts';
import type { BlobPeer, Blobs } from './blobs.ts';
import { denied, invalid, notFound, resourceExhausted } from './call-error.ts';
import { implement, type CallContext } from './serve.ts';
import type { HomePeer, TaskName } from '../homes/foreign-tasks.ts';

const BLOB_MS = 5_000;
const QUICK_MS = 2_000;
/** Validating a block involves calls to an API server and a chain node. */
const SIGN_MS = 5_000;
const HISTORY_MS = 30_000;
const BATCH_PART_BYTES = 4 * 1024 * 1024;

const indexOf = (identity: string): number => {
  const index = /^scs:\/\/master\/([0-2])$/.exec(identity)?.[1];
  if (index === undefined) throw denied('only masters call this');
  return Number(index);
};

/** The parts of a master that answer its peers. */
export interface PeersApi {
  readonly log: PeerHandlers;
  /** Fields that every statement has, but that are not sent on the wire. */
  readonly about: { readonly register: string; readonly genesis: string };
  readonly blobs: Blobs;
  readonly archive: Pick<Archive, 'blocks'>;
  readonly archiveBatches: Pick<ArchiveBatches, 'content' | 'holds'>;
  readonly results: ArchiveStore;
  readonly deletedTasks: HomePeer['deletedTasks'];
}

type HistoryCall = ServerWritableStream<HistoryRequest, HistoryBlock>;
/** Resolves when the caller can take more data or has disconnected. */
const drained = (call: HistoryCall): Promise<void> =>
  new Promise((resolve) => {
    const done = (): void => {
      for (const event of ['drain', 'close', 'cancelled']) call.off(event, done);
      resolve();
    };
    for (const event of ['drain', 'close', 'cancelled']) call.on(event, done);
  });
/** Streams one archive file's blocks. A peer gets one call at a time, as each may unpack a file. */
const historyOf = (archive: Pick<Archive, 'blocks'>) => {
  const busy = new Set<number>();
  return async (call: HistoryCall, from: number): Promise<void> => {
    if (busy.has(from)) throw resourceExhausted('one call at a time');
    busy.add(from);
    try {
      let bytes = 0;
      for await (const { height, bytes: block, certificate } of archive.blocks(call.request.fromHeight)) {
        if (call.destroyed || call.cancelled) return;
        if (!call.write(create(HistoryBlockSchema, { block, certificate: certificateToWire(certificate) })))
          await drained(call);
        bytes += block.length;
        if (endsFile(height, bytes)) break;
      }
      call.end();
    } finally {
      busy.delete(from);
    }
  };
};

/** A peer gets one call at a time, so that it can't load this cluster's API server. */
export const deletedTasksOf = (answer: PeersApi['deletedTasks']) => {
  const busy = new Set<number>();
  return async ({ tasks }: { readonly tasks: readonly TaskName[] }, from: number): Promise<{ uids: string[] }> => {
    if (busy.has(from)) throw resourceExhausted('one call at a time');
    if (!tasks.every(({ name }) => KubeName.safeParse(name).success)) throw invalid('that is no name of a Task');
    busy.add(from);
    try {
      return { uids: [...(await answer(tasks))] };
    } finally {
      busy.delete(from);
    }
  };
};

export const proposalFromWire = (request: SignRequest, about: PeersApi['about']): BlockProposal => {
  const { generation, height, parent, digest, expires, signature, block } = request;
  return {
    statement: { ...about, generation, height, parent: hex(parent), block: hex(digest), expires },
    signature: hex(signature),
    bytes: block,
  };
};
const partToWire = (part: MerklePart) =>
  part.kind === 'halves'
    ? { left: fromHex(part.left), right: fromHex(part.right) }
    : { entries: encodeEntries(part.entries) };
/** Throws RangeError if the reply is malformed. */
export const partFromWire = ({ left, right, entries }: PartReply): MerklePart =>
  left.length > 0
    ? { kind: 'halves', left: hex(left), right: hex(right) }
    : { kind: 'entries', entries: decodeEntries(entries) };
export const isPrefix = (prefix: string): boolean => prefix.length <= MAX_PREFIX_BITS && /^[01]*$/.test(prefix);

export const peersService = (
  { log, about, blobs, archive, archiveBatches, results, deletedTasks }: PeersApi,
  context: CallContext,
): UntypedServiceImplementation =>
  implement(PeersService, context, indexOf, {
    bring: ({ commands }, from) => {
      log.bring(from, commands);
      return {};
    },
    sign: async (request, from) => {
      const answer = await log.sign(from, proposalFromWire(request, about));
      return answer.ok ? { signature: fromHex(answer.signature) } : answer;
    },
    tell: ({ head, vote }, from) => {
      if (!head || !vote) throw invalid('a vote has a head');
      const known = log.vote(from, headFromWire(head), voteFromWire(vote));
      return {
        ...(known.vote && { vote: voteToWire(known.vote) }),
        ...(known.certificate && { certificate: certificateToWire(known.certificate) }),
      };
    },
    body: ({ digest }) => {
      const block = log.body(hex(digest));
      if (!block) throw notFound('that block');
      return { block };
    },
    last: () => {
      const { certificate, time, condition, links } = log.last();
      return {
        ...(certificate && { certificate: certificateToWire(certificate) }),
        time: BigInt(Math.floor(time)),
        condition,
        links: links.map(({ to, state }) => ({ to, state })),
      };
    },
    snapshot: (_request, from) => {
      const block = log.snapshot(from);
      if (!block) throw notFound('a decided block');
      return { block: block.bytes, certificate: certificateToWire(block.certificate) };
    },
    part: ({ height, prefix }, from) => {
      const part = isPrefix(prefix) ? log.part(from, height, prefix) : undefined;
      if (!part) throw notFound('that state');
      return partToWire(part);
    },
    history: historyOf(archive),
    fold: async ({ number, offset }) => {
      const content = await archiveBatches.content(number);
      if (!content) throw notFound('that archive batch');
      return { part: content.subarray(offset, offset + BATCH_PART_BYTES), size: content.length };
    },
    deletedTasks: deletedTasksOf(deletedTasks),
    storeBlob: ({ task, name, blob }) => ({ digest: blobs.take(task, name, blob) }),
    fetchBlob: async ({ task, name }) => {
      const blob =
        blobs.local(task, name) ?? (archiveBatches.holds(task) ? await archivedResult(results, task) : undefined);
      if (!blob) throw notFound(name);
      return { blob };
    },
  });

/** Throws RangeError when the certificate is missing. */
const blockFromWire = ({ block, certificate }: HistoryBlock): StoredBlock => {
  const decoded = certificate && certificateFromWire(certificate);
  if (!decoded) throw new RangeError('a block came without its certificate');
  return { height: decoded.head.height, bytes: block, certificate: decoded };
};
/** Turns NOT_FOUND into undefined. */
const orNone = <T>(call: Promise<T>): Promise<T | undefined> =>
  call.catch((thrown: unknown) => {
    if (thrown instanceof Error && 'code' in thrown && thrown.code === status.NOT_FOUND) return undefined;
    throw thrown;
  });

export interface PeerConnection extends Peer, BlobPeer, BatchPeer, HomePeer {
  close(): void;
}

/** Returns a client for the master at `host:port`. It connects lazily and reconnects. */
export const connectPeer = (
  index: number,
  address: string,
  tls: TlsFiles,
  authorities: Authorities,
): PeerConnection => {
  const client = grpcClient(PeersService, address, clientCredentials(tls, authorities, masterIdentity(index)));
  return {
    index,
    bring: async (commands) => {
      await client.bring({ commands: [...commands] }, { timeoutMs: QUICK_MS });
    },
    sign: async ({ statement, signature, bytes }) => {
      const { generation, height, parent, block, expires } = statement;
      const request = {
        generation,
        height,
        parent: fromHex(parent),
        digest: fromHex(block),
        expires,
        signature: fromHex(signature),
        block: bytes,
      };
      const answer = await client.sign(request, { timeoutMs: SIGN_MS });
      const { code, message, command } = answer;
      if (answer.signature.length > 0) return { ok: true, signature: hex(answer.signature) };
      return { ok: false, code, message, ...(command !== undefined && { command }) };
    },
    vote: async (head, vote) => {
      const known = await client.tell({ head: headToWire(head), vote: voteToWire(vote) }, { timeoutMs: QUICK_MS });
      const certificate = known.certificate && certificateFromWire(known.certificate);
      return { ...(known.vote && { vote: voteFromWire(known.vote) }), ...(certificate && { certificate }) };
    },
    body: async (digest) => (await orNone(client.body({ digest: fromHex(digest) }, { timeoutMs: BLOB_MS })))?.block,
    last: async () => {
      const { certificate, time, condition, links } = await client.last({}, { timeoutMs: QUICK_MS });
      return {
        certificate: certificate && certificateFromWire(certificate),
        time: Number(time),
        condition,
        links,
      };
    },
    snapshot: async () => {
      const block = await orNone(client.snapshot({}, { timeoutMs: BLOB_MS }));
      return block && blockFromWire(block);
    },
    part: async (height, prefix) => {
      const part = await orNone(client.part({ height, prefix }, { timeoutMs: BLOB_MS }));
      return part && partFromWire(part);
    },
    async *history(from, signal) {
      const limit = AbortSignal.any([signal, AbortSignal.timeout(HISTORY_MS)]);
      for await (const block of client.history({ fromHeight: from }, { signal: limit })) yield blockFromWire(block);
    },
    archiveBatch: async (number) => {
      const parts: Uint8Array[] = [];
      for (let offset = 0; offset < MAX_ARCHIVE_BATCH_BYTES; offset += BATCH_PART_BYTES) {
        const reply = await orNone(client.fold({ number, offset }, { timeoutMs: HISTORY_MS }));
        if (!reply) return undefined;
        parts.push(reply.part.subarray(0, BATCH_PART_BYTES));
        if (offset + BATCH_PART_BYTES >= reply.size) break;
      }
      return Buffer.concat(parts);
    },
    storeBlob: async (task, name, blob) => {
      await client.storeBlob({ task, name, blob }, { timeoutMs: BLOB_MS });
    },
    fetchBlob: async (task, name) => (await orNone(client.fetchBlob({ task, name }, { timeoutMs: BLOB_MS })))?.blob,
    deletedTasks: async (tasks) => (await client.deletedTasks({ tasks: [...tasks] }, { timeoutMs: BLOB_MS })).uids,
    close: () => client.close(),
  };
};

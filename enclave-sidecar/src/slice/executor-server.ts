/**
 * Serves the Enclave service on a Unix socket in the pod's scratch volume, where only the executor
 * can reach it. Message sizes and streams are limited.
 */
import { chmodSync, rmSync } from 'node:fs';
import { create } from '@bufbuild/protobuf';
import {
  Server,
  ServerCredentials,
  status,
  type handleUnaryCall,
  type ServerUnaryCall,
  type StatusObject,
} from '@grpc/grpc-js';
import {
  Enclave,
  FinishReplySchema,
  ReportOverrunReplySchema,
  serviceDefinition,
  WithdrawnReplySchema,
  WorkSchema,
  type FailRequest,
  type FinishReply,
  type FinishRequest,
  type GetWorkRequest,
  type ReportOverrunRequest,
  type WithdrawnReply,
  type WithdrawnRequest,
  type Work,
} from '@scs/proto';
import { MAX_OUTPUT_VALUES } from '@scs/protocol/plan';
import type { ExecutorDesk, WorkResult } from './work-queue.ts';

/** Matches an exact integer. Sums may be negative, and they never exceed 128 bits. */
const NUMBER = /^(0|-?[1-9]\d{0,38})$/;
const CODE = /^[A-Z][A-Za-z]{2,60}$/;

/** Returns a signal that aborts when the caller cancels. */
const callerSignal = <A, B>(call: ServerUnaryCall<A, B>): AbortSignal => {
  const gone = new AbortController();
  call.on('cancelled', () => gone.abort());
  return gone.signal;
};

const resultOf = ({ cells, audience, features, program, overran }: FinishRequest): WorkResult => {
  const fits =
    cells.length <= MAX_OUTPUT_VALUES && cells.every((c) => NUMBER.test(c)) && /^[0-9a-f]{64}$/.test(program);
  return fits
    ? {
        kind: 'cells',
        cells: cells.map(BigInt),
        audience,
        program,
        ...(features.length > 0 && { features }),
        ...(overran && { overran }),
      }
    : { kind: 'failed', code: 'ExecutorFaulty', message: 'The executor handed in what is no list of integers.' };
};
const failureOf = ({ code, message }: FailRequest): WorkResult => ({
  kind: 'failed',
  code: CODE.test(code) ? code : 'ExecutorFaulty',
  message: message.slice(0, 500),
});

/**
 * Wraps an async function as a gRPC handler. An exception becomes INTERNAL, without its message.
 */
const handler =
  <Q, R>(answer: (request: Q, signal: AbortSignal) => Promise<R | Partial<StatusObject>>): handleUnaryCall<Q, R> =>
  (call, callback) => {
    const respond = async (): Promise<void> => {
      try {
        const reply = await answer(call.request, callerSignal(call));
        if (isStatus(reply)) callback(reply);
        else callback(null, reply as R);
      } catch {
        callback({ code: status.INTERNAL, details: 'the slice failed' });
      }
    };
    void respond();
  };
const isStatus = (reply: unknown): reply is Partial<StatusObject> =>
  typeof reply === 'object' && reply !== null && 'details' in reply;

const TOO_OLD = {
  kind: 'failed',
  code: 'ExecutorFaulty',
  message: 'The executor is older than its sidecar, and would miss records. Give both the images of one release.',
} as const satisfies WorkResult;
const getWork = (queue: ExecutorDesk): handleUnaryCall<GetWorkRequest, Work> =>
  handler<GetWorkRequest, Work>(async ({ readsLaterSegments }, signal) => {
    const answer = await queue.getWork(signal);
    if (!answer) return { code: status.CANCELLED, details: '' };
    if ('task' in answer) {
      if (readsLaterSegments || !answer.laterSegments?.length) return create(WorkSchema, answer);
      await queue.finish(TOO_OLD, answer.round, signal);
      return { code: status.FAILED_PRECONDITION, details: TOO_OLD.code };
    }
    return { code: answer.released ? status.ALREADY_EXISTS : status.FAILED_PRECONDITION, details: answer.code };
  });
const finishHandler = <Q extends { readonly round: number }>(
  queue: ExecutorDesk,
  read: (request: Q) => WorkResult,
): handleUnaryCall<Q, FinishReply> =>
  handler<Q, FinishReply>(async (request, signal) =>
    create(FinishReplySchema, { ...(await queue.finish(read(request), request.round, signal)) }),
  );
const withdrawn = (queue: ExecutorDesk): handleUnaryCall<WithdrawnRequest, WithdrawnReply> =>
  handler<WithdrawnRequest, WithdrawnReply>(async ({ round }, signal) => {
    await queue.withdrawn(round, signal);
    return create(WithdrawnReplySchema);
  });

export interface LocalServer {
  close(): Promise<void>;
}
/** Listens at the absolute path `socket`, replacing any socket that an earlier process left. */
export const serveExecutor = async (queue: ExecutorDesk, socket: string): Promise<LocalServer> => {
  const server = new Server({
    // The largest message holds a score and a bit for each subject of the largest size band.
    'grpc.max_receive_message_length': 5 * 2 ** 24,
    'grpc.max_concurrent_streams': 8,
  });
  server.addService(serviceDefinition(Enclave), {
    getWork: getWork(queue),
    finish: finishHandler(queue, resultOf),
    fail: finishHandler(queue, failureOf),
    withdrawn: withdrawn(queue),
    reportOverrun: handler(async ({ round }: ReportOverrunRequest) => {
      await queue.reportOverrun(round);
      return create(ReportOverrunReplySchema);
    }),
  });
  rmSync(socket, { force: true });
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(`unix:${socket}`, ServerCredentials.createInsecure(), (error) =>
      error ? reject(error) : resolve(),
    );
  });
  chmodSync(socket, 0o600);
  return {
    close: () =>
      new Promise((resolve) => {
        server.tryShutdown(() => resolve());
        setTimeout(() => (server.forceShutdown(), resolve()), 1_000).unref();
      }),
  };
};

/**
 * Serves the Enclave service on a Unix socket in the pod's scratch volume, where only the executor
 * can reach it. Message sizes and streams are limited.
 */
import { chmodSync, rmSync } from 'node:fs';
import { Server, ServerCredentials, status } from '@grpc/grpc-js';
import {
  bindServer,
  Enclave,
  serviceDefinition,
  unaryHandlers,
  type FailRequest,
  type FinishRequest,
  type UnaryAnswers,
} from '@scs/proto';
import { MAX_OUTPUT_VALUES } from '@scs/protocol/plan';
import type { ExecutorDesk, WorkResult } from './work-queue.ts';

/** Matches an exact integer. Sums may be negative, and they never exceed 128 bits. */
const NUMBER = /^(0|-?[1-9]\d{0,38})$/;
const FAULT_CODE = /^[A-Z][A-Za-z]{2,60}$/;
const DIGEST = /^[0-9a-f]{64}$/;
const MAX_FAULT_MESSAGE_LENGTH = 500;
const SHUTDOWN_GRACE_MS = 1_000;

const resultOf = ({ cells, audience, features, program, overran }: FinishRequest): WorkResult => {
  const isWellFormed =
    cells.length <= MAX_OUTPUT_VALUES && cells.every((cell) => NUMBER.test(cell)) && DIGEST.test(program);
  if (!isWellFormed)
    return { kind: 'failed', code: 'ExecutorFaulty', message: 'The executor handed in what is no list of integers.' };
  return {
    kind: 'cells',
    cells: cells.map(BigInt),
    audience,
    program,
    ...(features.length > 0 && { features }),
    ...(overran && { overran }),
  };
};
const failureOf = ({ code, message }: FailRequest): WorkResult => ({
  kind: 'failed',
  code: FAULT_CODE.test(code) ? code : 'ExecutorFaulty',
  message: message.slice(0, MAX_FAULT_MESSAGE_LENGTH),
});

/** Ends a call for work with a status that the executor acts on. */
class NoWork extends Error {
  readonly code: status;
  constructor(code: status, details: string) {
    super(details);
    this.code = code;
  }
}

/** Maps an error to a gRPC status. All but `NoWork` become INTERNAL, without their message. */
const statusOf = (error: unknown): { code: status; details: string } =>
  error instanceof NoWork
    ? { code: error.code, details: error.message }
    : { code: status.INTERNAL, details: 'the slice failed' };

const TOO_OLD = {
  kind: 'failed',
  code: 'ExecutorFaulty',
  message: 'The executor is older than its sidecar, and would miss records. Give both the images of one release.',
} as const satisfies WorkResult;
const answersOf = (queue: ExecutorDesk): UnaryAnswers<typeof Enclave> => ({
  getWork: async ({ readsLaterSegments }, signal) => {
    const answer = await queue.getWork(signal);
    if (!answer) throw new NoWork(status.CANCELLED, '');
    const isSliceOver = !('task' in answer);
    if (isSliceOver)
      throw new NoWork(answer.released ? status.ALREADY_EXISTS : status.FAILED_PRECONDITION, answer.code);
    const canReadAllSegments = readsLaterSegments || !answer.laterSegments?.length;
    if (canReadAllSegments) return answer;
    await queue.finish(TOO_OLD, answer.round, signal);
    throw new NoWork(status.FAILED_PRECONDITION, TOO_OLD.code);
  },
  finish: async (request, signal) => (await queue.finish(resultOf(request), request.round, signal)) ?? {},
  fail: async (request, signal) => (await queue.finish(failureOf(request), request.round, signal)) ?? {},
  withdrawn: ({ round }, signal) => queue.withdrawn(round, signal).then(() => ({})),
  reportOverrun: ({ round }) => queue.reportOverrun(round).then(() => ({})),
});

/** Waits for the running calls, and cancels those that outlast the grace period. */
const shutDown = (server: Server): Promise<void> =>
  new Promise((resolve) => {
    server.tryShutdown(() => resolve());
    setTimeout(() => {
      server.forceShutdown();
      resolve();
    }, SHUTDOWN_GRACE_MS).unref();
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
  server.addService(serviceDefinition(Enclave), unaryHandlers(Enclave, answersOf(queue), { statusOf }));
  rmSync(socket, { force: true });
  await bindServer(server, `unix:${socket}`, ServerCredentials.createInsecure());
  chmodSync(socket, 0o600);
  return { close: () => shutDown(server) };
};

/** The Worker service of a warm pod, through which its enterprise's agent assigns tasks. */
import { Server, status } from '@grpc/grpc-js';
import {
  bindServer,
  channelOptions,
  ownCallerCheck,
  serverCredentials,
  serviceDefinition,
  unaryHandlers,
  Worker,
  type Authorities,
  type TlsFiles,
  type UnaryAnswers,
} from '@scs/proto';
import { START_NONCE, type StartReport } from '@scs/protocol/attestation';
import { bindAddress, errorCode } from '@scs/runtime';
import type { Places } from './places.ts';

const TASK = /^[0-9a-f-]{0,64}$/;
const REFUSED = { code: status.PERMISSION_DENIED, details: 'only this enterprise may ask' };
const INVALID = { code: status.INVALID_ARGUMENT, details: 'task is no uid' };
const INVALID_NONCE = { code: status.INVALID_ARGUMENT, details: 'nonce is not 32 bytes in hex' };
const NO_REPORTS = { code: status.UNIMPLEMENTED, details: 'a simulated enclave makes no start report' };

export interface WorkerOptions {
  /** The `address:port` to listen on. Port 0 picks a free one. */
  readonly listen: string;
  readonly tls: TlsFiles;
  readonly authorities: Authorities;
  /** Absent in simulation. */
  readonly startReport?: ((nonce: string) => Promise<StartReport>) | undefined;
}
/** Rejects if the address is in use. */
export const serveWorker = async (
  places: Places,
  { listen, tls, authorities, startReport }: WorkerOptions,
): Promise<{ readonly port: number; close(): void }> => {
  const isOwnCaller = ownCallerCheck(tls);
  const answers: UnaryAnswers<typeof Worker> = {
    serve: ({ task }) => {
      const tasks = [...places.serve(task)];
      return { task: tasks[0]?.task ?? '', tasks, places: places.count };
    },
    leave: ({ task }) => places.leave(task).then(() => ({})),
    attest: async ({ nonce }) => ({ report: JSON.stringify(await startReport?.(nonce)) }),
  };
  const handlers = unaryHandlers(Worker, answers, {
    refusalOf: (call) => {
      if (!isOwnCaller(call)) return REFUSED;
      if ('nonce' in call.request) {
        if (!startReport) return NO_REPORTS;
        return START_NONCE.test(String(call.request.nonce)) ? undefined : INVALID_NONCE;
      }
      return 'task' in call.request && TASK.test(String(call.request.task)) ? undefined : INVALID;
    },
    statusOf: (error) => ({ code: status.UNKNOWN, details: errorCode(error) }),
  });
  const server = new Server({ ...channelOptions, 'grpc.max_receive_message_length': 4096 });
  server.addService(serviceDefinition(Worker), handlers);
  const port = await bindServer(server, bindAddress(listen), serverCredentials(tls, authorities));
  return { port, close: () => server.forceShutdown() };
};

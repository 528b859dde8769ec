/** A gRPC server with mutual TLS, rate limits and error messages that hide internal details. */
import {
  create,
  type DescService,
  type MessageInitShape,
  type MessageShape,
  type DescMessage,
} from '@bufbuild/protobuf';
import {
  Server,
  status,
  type sendUnaryData,
  type ServerCredentials,
  type ServerReadableStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type ServiceError,
  type UntypedServiceImplementation,
  Metadata,
} from '@grpc/grpc-js';
import { callerIdentity, channelOptions, serviceDefinition, type Authorities } from '@scs/proto';
import { errorFields, type Logger } from '@scs/runtime';
import { listenWithLimit } from './tcp-listener.ts';
import { limitBufferedBytes } from './buffer-limit.ts';
import { denied, CallError, resourceExhausted } from './call-error.ts';

export interface CallContext {
  readonly authorities: Authorities;
  /** Returns whether this identity may call the service. */
  readonly admits: (identity: string) => boolean;
  readonly withinRate: (identity: string) => boolean;
  readonly logger: Logger;
}

type Call =
  | ServerUnaryCall<unknown, unknown>
  | ServerWritableStream<unknown, unknown>
  | ServerReadableStream<unknown, unknown>;
const identified = (call: Call, context: CallContext): string => {
  const identity = callerIdentity(call, context.authorities);
  if (identity === undefined || !context.admits(identity))
    throw denied('the certificate stands for nobody who may call this');
  if (!context.withinRate(identity)) throw resourceExhausted('too many calls; slow down');
  return identity;
};

const asServiceError = (thrown: unknown, path: string, logger: Logger): ServiceError => {
  const refusal = thrown instanceof CallError ? thrown : undefined;
  if (!refusal) logger.error({ path, ...errorFields(thrown) }, 'a call failed');
  const message = refusal?.message ?? 'internal error';
  const code = refusal?.status ?? status.INTERNAL;
  return Object.assign(new Error(message), { code, details: message, metadata: new Metadata() });
};

/** Wraps a unary method's handler. */
export const unary =
  <I extends DescMessage, O extends DescMessage>(
    _input: I,
    output: O,
    context: CallContext,
    handle: (request: MessageShape<I>, identity: string) => Promise<MessageInitShape<O>> | MessageInitShape<O>,
  ) =>
  (call: ServerUnaryCall<MessageShape<I>, MessageShape<O>>, reply: sendUnaryData<MessageShape<O>>): void => {
    const answer = async (): Promise<MessageShape<O>> =>
      create(output, await handle(call.request, identified(call, context)));
    answer().then(
      (message) => reply(null, message),
      (thrown: unknown) => reply(asServiceError(thrown, call.getPath(), context.logger)),
    );
  };

/** Wraps a server stream's handler, which owns the call. An exception ends the call. */
export const serverStream =
  <I extends DescMessage, O extends DescMessage>(
    _input: I,
    _output: O,
    context: CallContext,
    handle: (call: ServerWritableStream<MessageShape<I>, MessageShape<O>>, identity: string) => Promise<void> | void,
  ) =>
  (call: ServerWritableStream<MessageShape<I>, MessageShape<O>>): void => {
    call.on('error', () => call.end()); // The client has disconnected. Writers check `destroyed`.
    const run = async (): Promise<void> => handle(call, identified(call, context));
    // grpc-js sends a status for an `error` event. Destroying the stream would hang the caller.
    run().catch((thrown: unknown) => call.emit('error', asServiceError(thrown, call.getPath(), context.logger)));
  };

export interface RunningGrpcServer {
  /** The bound port. */
  readonly port: number;
  /** Uses the credentials for new connections. Open ones are unaffected. */
  renew(credentials: ServerCredentials): void;
  /** Stops the server, and cancels the remaining calls after the grace period. */
  stop(graceMs?: number): Promise<void>;
}

/** Starts the server. Port 0 picks a free one. Rejects if the port is in use. */
export const serve = async (
  address: string,
  credentials: ServerCredentials,
  authorities: Authorities,
  maxConnectionsPerIp: number,
  services: readonly { readonly service: DescService; readonly methods: UntypedServiceImplementation }[],
): Promise<RunningGrpcServer> => {
  const server = new Server({ ...channelOptions, interceptors: [limitBufferedBytes(authorities)] });
  for (const { service, methods } of services) server.addService(serviceDefinition(service), methods);
  let injector = server.createConnectionInjector(credentials);
  const listener = await listenWithLimit(address, maxConnectionsPerIp, (socket) => injector.injectConnection(socket));
  return {
    port: listener.port,
    renew: (next) => void (injector = server.createConnectionInjector(next)),
    stop: (graceMs = 1_000) =>
      new Promise((resolve) => {
        listener.close();
        const force = setTimeout(() => {
          server.forceShutdown();
          end();
        }, graceMs);
        const end = (): void => {
          clearTimeout(force);
          listener.end();
          resolve();
        };
        server.tryShutdown(end);
      }),
  };
};

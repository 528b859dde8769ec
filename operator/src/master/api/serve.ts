/** A gRPC server with mutual TLS, rate limits and error messages that hide internal details. */
import {
  create,
  type DescMessage,
  type DescMethod,
  type DescService,
  type MessageInitShape,
  type MessageShape,
} from '@bufbuild/protobuf';
import {
  Server,
  status,
  type handleServerStreamingCall,
  type handleUnaryCall,
  type ServerCredentials,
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
import { REVOKED, type Revocations } from './revocations.ts';

export interface CallContext {
  readonly authorities: Authorities;
  /** Returns whether this identity may call the service. */
  readonly admits: (identity: string) => boolean;
  readonly revocations?: Revocations;
  readonly withinRate: (identity: string) => boolean;
  readonly logger: Logger;
}

type Message = MessageShape<DescMessage>;
type Call = ServerUnaryCall<Message, Message> | ServerWritableStream<Message, Message>;
const authorize = (call: Call, context: CallContext): string => {
  const identity = callerIdentity(call, context.authorities);
  if (identity === undefined || !context.admits(identity))
    throw denied('the certificate stands for nobody who may call this');
  if (context.revocations?.isRevoked(call, identity)) throw denied(REVOKED);
  if (!context.withinRate(identity)) throw resourceExhausted('too many calls; slow down');
  return identity;
};

const asServiceError = (thrown: unknown, call: Call, { logger }: CallContext): ServiceError => {
  const refusal = thrown instanceof CallError ? thrown : undefined;
  if (!refusal) logger.error({ path: call.getPath(), ...errorFields(thrown) }, 'a call failed');
  const message = refusal?.message ?? 'internal error';
  const code = refusal?.status ?? status.INTERNAL;
  return Object.assign(new Error(message), { code, details: message, metadata: new Metadata() });
};

type Reply<M extends DescMethod> = MessageInitShape<M['output']>;
/** A server stream's handler owns its call. An exception ends any call. */
type Handler<M extends DescMethod, Caller> = M['methodKind'] extends 'server_streaming'
  ? (call: ServerWritableStream<MessageShape<M['input']>, MessageShape<M['output']>>, caller: Caller) => unknown
  : (request: MessageShape<M['input']>, caller: Caller) => Promise<Reply<M>> | Reply<M>;

/** Authorizes a call and runs its handler. The input is the request or, for a stream, the call. */
type RunHandler = (input: Message | Call, call: Call) => Promise<Reply<DescMethod>>;

const streamingMethod =
  (run: RunHandler, context: CallContext): handleServerStreamingCall<Message, Message> =>
  (call) => {
    call.on('error', () => call.end()); // The client has disconnected. Writers check `destroyed`.
    // grpc-js sends a status for an `error` event. Destroying the stream would hang the caller.
    run(call, call).catch((thrown: unknown) => call.emit('error', asServiceError(thrown, call, context)));
  };

const unaryMethod =
  (run: RunHandler, output: DescMessage, context: CallContext): handleUnaryCall<Message, Message> =>
  (call, reply) => {
    const answer = async (): Promise<Message> => create(output, await run(call.request, call));
    answer().then(
      (message) => reply(null, message),
      (thrown: unknown) => reply(asServiceError(thrown, call, context)),
    );
  };

/** Wraps a service's handlers. `callerOf` reads an admitted identity, and may throw CallError. */
export const implement = <S extends DescService, Caller>(
  service: S,
  context: CallContext,
  callerOf: (identity: string) => Caller,
  handlers: { readonly [M in keyof S['method']]: Handler<S['method'][M], Caller> },
): UntypedServiceImplementation => {
  const methods: UntypedServiceImplementation = {};
  for (const { localName, methodKind, output } of service.methods) {
    const isStream = methodKind === 'server_streaming';
    const handle = handlers[localName] as (input: Message | Call, caller: Caller) => Promise<Reply<DescMethod>>;
    const run: RunHandler = async (input, call) => {
      const identity = authorize(call, context);
      if (isStream) context.revocations?.track(call, identity);
      return handle(input, callerOf(identity));
    };
    methods[localName] = isStream ? streamingMethod(run, context) : unaryMethod(run, output, context);
  }
  return methods;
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
    renew: (next) => {
      injector = server.createConnectionInjector(next);
    },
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

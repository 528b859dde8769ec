/** Serves a gRPC service from plain functions, which its descriptor gives their types. */
import {
  create,
  type DescMethod,
  type DescService,
  type MessageInitShape,
  type MessageShape,
} from '@bufbuild/protobuf';
import type {
  sendUnaryData,
  Server,
  ServerCredentials,
  ServerUnaryCall,
  StatusObject,
  UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { WOKEN } from '@scs/runtime';

type Answer<M extends DescMethod> = (
  request: MessageShape<M['input']>,
  cancelled: AbortSignal,
) => MessageInitShape<M['output']> | Promise<MessageInitShape<M['output']>>;
export type UnaryAnswers<S extends DescService> = { readonly [M in keyof S['method']]?: Answer<S['method'][M]> };
type Status = Pick<StatusObject, 'code' | 'details'>;

interface CallRules {
  /** Returns undefined if the call may be answered. */
  readonly refusalOf?: (call: ServerUnaryCall<object, unknown>) => Status | undefined;
  /** Decides what the caller learns of an error, whose message may quote private data. */
  readonly statusOf: (error: unknown, method: string) => Status;
  readonly onReply?: (reply: object, method: string) => void;
}

/** Returns the handlers for `Server.addService`. */
export const unaryHandlers = <S extends DescService>(
  service: S,
  answers: UnaryAnswers<S>,
  { refusalOf, statusOf, onReply }: CallRules,
): UntypedServiceImplementation => {
  const handlers: UntypedServiceImplementation = {};
  for (const { localName, name, output } of service.methods) {
    const answer = answers[localName];
    if (!answer) continue;
    handlers[localName] = (
      call: ServerUnaryCall<Parameters<typeof answer>[0], unknown>,
      done: sendUnaryData<unknown>,
    ) => {
      const refusal = refusalOf?.(call);
      if (refusal) return done(refusal);
      const gone = new AbortController();
      call.on('cancelled', () => gone.abort(WOKEN));
      const serve = async (): Promise<void> => {
        const reply = create(output, await answer(call.request, gone.signal));
        onReply?.(reply, name);
        done(null, reply);
      };
      serve().catch((error: unknown) => done(statusOf(error, name)));
    };
  }
  return handlers;
};

/** Resolves with the bound port. Rejects if the address is in use. */
export const bindServer = (server: Server, address: string, credentials: ServerCredentials): Promise<number> =>
  new Promise((resolve, reject) =>
    server.bindAsync(address, credentials, (error, port) => (error ? reject(error) : resolve(port))),
  );

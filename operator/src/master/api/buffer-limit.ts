/**
 * Limits the memory that one caller's requests and unread replies can hold (rules N1, N7). gRPC
 * limits a single message, but buffers each one until its last byte arrives. A caller that starts
 * hundreds and finishes none could otherwise exhaust a master's memory.
 */
import { constants, type ServerHttp2Stream } from 'node:http2';
import { ServerInterceptingCall, status, type ServerInterceptor } from '@grpc/grpc-js';
import { callerIdentity, type Authorities } from '@scs/proto';

/** This is four messages of the largest size. */
const MAX_BYTES = 64 * 1024 * 1024;
/** Each chunk is charged an overhead, because the caller chooses how small chunks are. */
const CHUNK_OVERHEAD_BYTES = 256;

/** Compression could expand the counted bytes a thousandfold, and our clients never use it. */
const COMPRESSION_UNSUPPORTED = { code: status.UNIMPLEMENTED, details: 'nothing is unpacked here' };

/** Untyped fields of a grpc-js call. They are the only way to see an incomplete message. */
interface Incoming {
  readonly stream: ServerHttp2Stream;
  readonly incomingEncoding: string;
}
const isIncoming = (call: object): call is Incoming => 'stream' in call && 'incomingEncoding' in call;

/** Returns an interceptor that ends only the call that exceeds its caller's limit. */
export const limitBufferedBytes = (authorities: Authorities): ServerInterceptor => {
  const bytesByCaller = new Map<string, number>();
  const callers = new WeakMap<
    object,
    { readonly caller: string; readonly auth: ReturnType<ServerInterceptingCall['getAuthContext']> }
  >();
  return ({ requestStream, responseStream }, call) => {
    if (!isIncoming(call)) throw new TypeError('this version of grpc-js keeps the stream of a call elsewhere');
    const { stream, incomingEncoding } = call;
    const connection = stream.session ?? stream;
    const { caller, auth } = callers.get(connection) ?? {
      caller: callerIdentity(call, authorities) ?? '',
      auth: call.getAuthContext(),
    };
    callers.set(connection, { caller, auth });
    let callBytes = 0;
    let isRead = false;
    /** Sets the bytes that this call holds, and returns its caller's total. */
    const hold = (bytes: number): number => {
      const callerBytes = (bytesByCaller.get(caller) ?? 0) + bytes - callBytes;
      callBytes = bytes;
      if (callerBytes > 0) bytesByCaller.set(caller, callerBytes);
      else bytesByCaller.delete(caller);
      return callerBytes;
    };
    // A request stream pauses until each message is read. A unary request is held to the end.
    if (requestStream) stream.on('resume', () => (isRead = true));
    const holdOrEnd = (bytes: number): void => {
      if (hold(bytes) > MAX_BYTES) stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    };
    stream.on('data', (piece: Buffer) => {
      const before = isRead ? 0 : callBytes;
      isRead = false;
      holdOrEnd(before + piece.length + CHUNK_OVERHEAD_BYTES);
    });
    stream.once('close', () => hold(0));
    const bounded = new ServerInterceptingCall(call, {
      start: (next) => (incomingEncoding === 'identity' ? next() : call.sendStatus(COMPRESSION_UNSUPPORTED)),
      sendMessage: (message, next) => {
        next(message);
        if (!responseStream) holdOrEnd(callBytes + stream.writableLength); // Streaming handlers apply backpressure themselves.
      },
    });
    bounded.getAuthContext = () => auth; // Cache the connection's certificate, which grpc-js would parse again for each call.
    return bounded;
  };
};

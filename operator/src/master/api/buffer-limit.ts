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

/** Counts one call's bytes towards its caller's total, and ends the call beyond the limit. */
class CallMeter {
  readonly #stream: ServerHttp2Stream;
  readonly #caller: string;
  readonly #bytesByCaller: Map<string, number>;
  #callBytes = 0;
  #wasRead = false;

  constructor(stream: ServerHttp2Stream, caller: string, bytesByCaller: Map<string, number>) {
    this.#stream = stream;
    this.#caller = caller;
    this.#bytesByCaller = bytesByCaller;
  }

  /** Notes that the handler has read the bytes so far. They stop counting with the next chunk. */
  markRead(): void {
    this.#wasRead = true;
  }

  addChunk(chunk: Buffer): void {
    const unreadBytes = this.#wasRead ? 0 : this.#callBytes;
    this.#wasRead = false;
    this.#holdOrEnd(unreadBytes + chunk.length + CHUNK_OVERHEAD_BYTES);
  }

  addUnsentReply(): void {
    this.#holdOrEnd(this.#callBytes + this.#stream.writableLength);
  }

  release(): void {
    this.#hold(0);
  }

  #holdOrEnd(bytes: number): void {
    const callerBytes = this.#hold(bytes);
    if (callerBytes > MAX_BYTES) this.#stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
  }

  /** Sets the bytes that this call holds, and returns its caller's total. */
  #hold(bytes: number): number {
    const callerBytes = (this.#bytesByCaller.get(this.#caller) ?? 0) + bytes - this.#callBytes;
    this.#callBytes = bytes;
    if (callerBytes > 0) this.#bytesByCaller.set(this.#caller, callerBytes);
    else this.#bytesByCaller.delete(this.#caller);
    return callerBytes;
  }
}

interface Caller {
  readonly identity: string;
  readonly auth: ReturnType<ServerInterceptingCall['getAuthContext']>;
}

/** Returns an interceptor that ends only the call that exceeds its caller's limit. */
export const limitBufferedBytes = (authorities: Authorities): ServerInterceptor => {
  const bytesByCaller = new Map<string, number>();
  const callerByConnection = new WeakMap<object, Caller>();
  return ({ requestStream, responseStream }, call) => {
    if (!isIncoming(call)) throw new TypeError('this version of grpc-js keeps the stream of a call elsewhere');
    const { stream, incomingEncoding } = call;
    const connection = stream.session ?? stream;
    const caller = callerByConnection.get(connection) ?? {
      identity: callerIdentity(call, authorities) ?? '',
      auth: call.getAuthContext(),
    };
    callerByConnection.set(connection, caller);

    const meter = new CallMeter(stream, caller.identity, bytesByCaller);
    // A request stream pauses until each message is read. A unary request is held to the end.
    if (requestStream) stream.on('resume', () => meter.markRead());
    stream.on('data', (chunk: Buffer) => meter.addChunk(chunk));
    stream.once('close', () => meter.release());

    const bounded = new ServerInterceptingCall(call, {
      start: (next) => (incomingEncoding === 'identity' ? next() : call.sendStatus(COMPRESSION_UNSUPPORTED)),
      sendMessage: (message, next) => {
        next(message);
        // Streaming handlers apply backpressure themselves.
        if (!responseStream) meter.addUnsentReply();
      },
    });
    // Cache the connection's certificate, which grpc-js would parse again for each call.
    bounded.getAuthContext = () => caller.auth;
    return bounded;
  };
};

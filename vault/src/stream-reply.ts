/** Answers a gRPC call with a stream, as fast as its caller reads. */
import { once } from 'node:events';
import { status, type ServerWritableStream } from '@grpc/grpc-js';
import { errorCode } from '@scs/runtime';
import type { Refusal } from './refusal.ts';

export type Streamed<Reply> = AsyncIterable<Reply> | Iterable<Reply> | Refusal;

/** Admits at most `limit` concurrent calls. Further callers must retry. */
export class ConcurrencyLimit {
  readonly #limit: number;
  #active = 0;
  constructor(limit: number) {
    this.#limit = limit;
  }
  /** Returns the call's slot, or undefined if none is free. */
  enter(): Disposable | undefined {
    if (this.#active >= this.#limit) return undefined;
    this.#active++;
    return { [Symbol.dispose]: () => void this.#active-- };
  }
}

export const mapped = async function* <A, B>(items: AsyncIterable<A>, map: (item: A) => B): AsyncGenerator<B, void> {
  for await (const item of items) yield map(item);
};

const drained = async (call: ServerWritableStream<unknown, never>): Promise<void> => {
  const settled = new AbortController();
  try {
    await Promise.race(['drain', 'cancelled', 'close'].map((event) => once(call, event, { signal: settled.signal })));
  } finally {
    settled.abort();
  }
};

/** Streams the replies of `work`. Returns OK or the code that ended the call, and never rejects. */
export const streamReply = async <Request, Reply>(
  call: ServerWritableStream<Request, Reply>,
  limit: ConcurrencyLimit,
  work: (request: Request) => Promise<Streamed<Reply>>,
): Promise<string> => {
  const fail = (grpcCode: status, { code, message }: Refusal): string => {
    call.emit('error', { code: grpcCode, details: `${code}: ${message}` });
    return code;
  };
  using slot = limit.enter();
  if (!slot) return fail(status.RESOURCE_EXHAUSTED, { code: 'Busy', message: 'other slices are being served' });
  try {
    const replies = await work(call.request);
    if ('code' in replies) return fail(status.FAILED_PRECONDITION, replies);
    for await (const reply of replies) {
      if (call.cancelled) return 'Cancelled';
      if (!call.write(reply)) await drained(call);
    }
    call.end();
    return 'OK';
  } catch (error) {
    return fail(status.UNAVAILABLE, { code: errorCode(error), message: 'the slice could not be served now' });
  }
};

import { once } from 'node:events';
import { duplexPair, type Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { constants, createDeflate } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DICTIONARY } from './spdy-dictionary.ts';
import { acceptStreams, FIN, frameOf, SYN_STREAM, type StreamHandler } from './spdy.ts';

const uint32 = (value: number) => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');
const sized = (text: string) => Buffer.concat([uint32(Buffer.byteLength(text)), Buffer.from(text)]);

/** Opens each stream, and then sends each its data. One zlib stream compresses all headers. */
const conversation = async (streams: readonly { type: string; data: Uint8Array }[]) => {
  const zlib = createDeflate({ dictionary: DICTIONARY, flush: constants.Z_SYNC_FLUSH });
  const frames: Buffer[] = [];
  for (const [i, { type }] of streams.entries()) {
    await new Promise((done) => zlib.write(Buffer.concat([uint32(1), sized('streamtype'), sized(type)]), done));
    const headers = zlib.read(zlib.readableLength);
    frames.push(frameOf(SYN_STREAM, 0, Buffer.concat([uint32(2 * i + 1), Buffer.alloc(6), headers])));
  }
  return Buffer.concat([...frames, ...streams.map(({ data }, i) => frameOf(2 * i + 1, FIN, data))]);
};

const connected = (onStream: StreamHandler) => {
  const [caller, node] = duplexPair();
  acceptStreams(node, 'test', onStream);
  return { caller: caller.resume(), node };
};

/** An iterator would destroy the half-open stream at its end, and with it the connection of the others. */
const bytesOf = (stream: Duplex): Promise<Buffer> => buffer(stream.iterator({ destroyOnReturn: false }));

const someStreams = fc.array(fc.record({ type: fc.string(), data: fc.uint8Array() }), { minLength: 1 });

test('each stream gets its own headers and bytes, however the network cuts them', () =>
  fc.assert(
    fc.property(someStreams, fc.integer({ min: 1, max: 50 }), async (streams, size) => {
      const received: Promise<object>[] = [];
      const { caller, node } = connected((headers, stream) =>
        received.push(
          bytesOf(stream).then((data) => ({ type: headers.get('streamtype'), data: new Uint8Array(data) })),
        ),
      );
      const bytes = await conversation(streams);
      for (let at = 0; at < bytes.length; at += size)
        await new Promise((done) => caller.write(bytes.subarray(at, at + size), done));
      await new Promise(setImmediate);
      expect(await Promise.all(received)).toEqual(streams);
      await once(node.destroy(), 'close');
    }),
    { numRuns: 30 },
  ));

test('a damaged frame ends only its connection, and leaves no stream open', () =>
  fc.assert(
    fc.property(someStreams, fc.nat(), fc.nat(255), async (streams, place, byte) => {
      const opened: { destroyed: boolean }[] = [];
      const { caller, node } = connected((_, stream) => opened.push(stream.resume()));
      const bytes = await conversation(streams);
      bytes[place % bytes.length] = byte;
      caller.on('error', () => undefined).end(bytes);
      await new Promise((closed) => node.on('error', () => undefined).on('close', closed));
      expect(opened.filter(({ destroyed }) => !destroyed)).toEqual([]);
    }),
  ));

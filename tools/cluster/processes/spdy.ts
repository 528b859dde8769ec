/**
 * The part of SPDY/3.1 that the API server speaks to a node, for exec and port-forward. Only the
 * caller opens streams, and Kubernetes uses no flow control.
 *
 * A frame has 4 bytes for its type or its stream, 1 for flags, 3 for its length, and then its body.
 */
import { Duplex } from 'node:stream';
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib';
import { DICTIONARY } from './spdy-dictionary.ts';

const CONTROL = 0x8003_0000;
export const SYN_STREAM = CONTROL + 1;
const SYN_REPLY = CONTROL + 2;
const RST_STREAM = CONTROL + 3;
const PING = CONTROL + 6;
export const FIN = 1;
const HEAD_BYTES = 8;
/** In SYN_STREAM, two stream IDs and a priority stand before the headers. */
const HEADERS_OFFSET = 10;

// All header blocks of one direction form one zlib stream, so only the first has zlib's header.
const ZLIB_HEADER = Buffer.from([0x78, 0x01]);
const ZLIB_HEADER_WITH_DICTIONARY_BYTES = 6;
const ZLIB_WINDOW_BYTES = 32_768;
const FLUSHED = { finishFlush: constants.Z_SYNC_FLUSH };
const NO_HEADERS = deflateRawSync(Buffer.alloc(4), FLUSHED);

export type StreamHandler = (headers: ReadonlyMap<string, string>, stream: Duplex) => void;

export const frameOf = (typeOrStream: number, flags: number, body: Uint8Array = Buffer.alloc(0)): Buffer => {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt32BE(typeOrStream);
  head.writeUInt8(flags, 4);
  head.writeUIntBE(body.length, 5, 3);
  return Buffer.concat([head, body]);
};

/** A block has a count, and then each name and each value after its length. */
const parseHeaders = (block: Buffer): Map<string, string> => {
  let offset = 4;
  const nextText = (): string => {
    const start = offset + 4;
    offset = start + block.readUInt32BE(offset);
    return block.toString('utf8', start, offset);
  };
  const headers = new Map<string, string>();
  for (let left = block.readUInt32BE(0); left > 0; left -= 1) headers.set(nextText(), nextText());
  return headers;
};

class Session {
  readonly #socket: Duplex;
  readonly #onStream: StreamHandler;
  readonly #streams = new Map<number, Duplex>();
  #unread: Buffer = Buffer.alloc(0);
  /** The text to which the next header block may refer. */
  #window: Buffer = DICTIONARY;

  constructor(socket: Duplex, onStream: StreamHandler) {
    this.#socket = socket;
    this.#onStream = onStream;
  }

  /** Throws on a malformed frame. */
  receive(chunk: Buffer): void {
    this.#unread = Buffer.concat([this.#unread, chunk]);
    while (this.#unread.length >= HEAD_BYTES) {
      const frame = this.#unread;
      const end = HEAD_BYTES + frame.readUIntBE(5, 3);
      if (frame.length < end) return;
      this.#unread = frame.subarray(end);
      this.#handle(frame.readUInt32BE(0), frame.readUInt8(4), frame.subarray(HEAD_BYTES, end));
    }
  }

  close(): void {
    for (const stream of this.#streams.values()) stream.destroy();
  }

  #handle(typeOrStream: number, flags: number, body: Buffer): void {
    if (typeOrStream === SYN_STREAM) return this.#open(body);
    if (typeOrStream === PING) return void this.#socket.write(frameOf(PING, 0, body));
    if (typeOrStream === RST_STREAM) return void this.#streams.get(body.readUInt32BE(0))?.destroy();
    const stream = this.#streams.get(typeOrStream);
    if (!stream || stream.destroyed) return;
    // A slow reader holds up the whole connection, so that a large import does not fill the memory.
    if (body.length > 0 && !stream.push(body)) this.#socket.pause();
    if (flags & FIN) {
      stream.push(null);
      this.#socket.resume();
    }
  }

  #open(body: Buffer): void {
    const id = body.readUInt32BE(0);
    const isFirst = this.#window === DICTIONARY;
    const compressed = body.subarray(HEADERS_OFFSET + (isFirst ? ZLIB_HEADER_WITH_DICTIONARY_BYTES : 0));
    const block = inflateRawSync(compressed, {
      ...FLUSHED,
      dictionary: this.#window,
      maxOutputLength: ZLIB_WINDOW_BYTES,
    });
    this.#window = Buffer.concat([this.#window, block]).subarray(-ZLIB_WINDOW_BYTES);
    const headers = parseHeaders(block);
    const reply = [body.subarray(0, 4), ...(isFirst ? [ZLIB_HEADER] : []), NO_HEADERS];
    this.#socket.write(frameOf(SYN_REPLY, 0, Buffer.concat(reply)));
    this.#onStream(headers, this.#newStream(id));
  }

  #newStream(id: number): Duplex {
    const socket = this.#socket;
    const stream = new Duplex({
      read: () => void socket.resume(),
      write: (chunk: Buffer, _encoding, done) => void socket.write(frameOf(id, 0, chunk), done),
      final: (done) => void socket.write(frameOf(id, FIN), done),
    });
    this.#streams.set(id, stream);
    stream.on('error', () => socket.destroy());
    return stream.on('close', () => {
      this.#streams.delete(id);
      socket.resume();
    });
  }
}

/** Accepts an HTTP request's upgrade, and hands over each stream that the caller opens. */
export const acceptStreams = (socket: Duplex, protocol: string, onStream: StreamHandler): void => {
  const headers = ['Connection: Upgrade', 'Upgrade: SPDY/3.1', `X-Stream-Protocol-Version: ${protocol}`];
  socket.write(['HTTP/1.1 101 Switching Protocols', ...headers, '', ''].join('\r\n'));
  const session = new Session(socket, onStream);
  socket.on('end', () => socket.end());
  socket.on('close', () => session.close());
  socket.on('data', (chunk: Buffer) => {
    try {
      session.receive(chunk);
    } catch (error) {
      socket.destroy(new Error('malformed SPDY frame', { cause: error }));
    }
  });
};

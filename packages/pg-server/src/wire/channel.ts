/**
 * Messages over one socket. Both directions hold a bounded number of bytes, so a client that floods
 * the server or stops reading costs only its own connection.
 */
import type { Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { SqlStateError, sqlError, type Diagnostic } from './errors.ts';
import { diagnosticResponse, type Message } from './messages.ts';

const CHUNK_BYTES = 64 * 1024;
/** The size of a message's length field, which counts itself too. */
const LENGTH_BYTES = 4;
/** Other connections get their turn after this many messages that had already arrived. */
const MESSAGES_IN_A_TURN = 64;

/** The connection can't go on. The client gets the diagnostic as FATAL, if it still listens. */
export class FatalError extends SqlStateError {}
export const fatal = (...args: Parameters<typeof sqlError>): FatalError => new FatalError(sqlError(...args).diagnostic);

export class Channel {
  readonly #socket: Socket;
  readonly #stallMs: number;
  readonly #ending = new AbortController();
  #input: Buffer[] = [];
  #inputBytes = 0;
  #output: Uint8Array[] = [];
  #outputBytes = 0;
  #received = 0;
  /** One call waits at a time, for input or for room to write. */
  #wake: (() => void) | undefined;

  /** A client that takes no byte for `stallMs` loses its connection. */
  constructor(socket: Socket, stallMs: number) {
    this.#socket = socket;
    this.#stallMs = stallMs;
    socket.on('data', (chunk: Buffer) => {
      if (this.signal.aborted) return void socket.pause();
      this.#input.push(chunk);
      this.#inputBytes += chunk.length;
      if (this.#inputBytes > CHUNK_BYTES) socket.pause();
      this.#wake?.();
    });
    socket.on('drain', () => this.#wake?.());
    // The event 'close' follows every error.
    socket.on('error', () => undefined);
    socket.on('close', () => this.abort(fatal('connectionFailure', 'The client has gone.')));
  }

  /** Its reason is a FatalError. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  /** Makes the current and every later `receive` and `flush` throw. */
  abort(reason: FatalError): void {
    this.#ending.abort(reason);
    this.#wake?.();
  }

  async #nextSocketEvent(): Promise<void> {
    this.signal.throwIfAborted();
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
    this.signal.throwIfAborted();
  }

  async #take(count: number): Promise<Buffer> {
    while (this.#inputBytes < count) {
      this.#socket.resume();
      await this.#nextSocketEvent();
    }
    const held = this.#input.length === 1 ? this.#input[0]! : Buffer.concat(this.#input);
    this.#input = [held.subarray(count)];
    this.#inputBytes -= count;
    return held.subarray(0, count);
  }

  /**
   * Reads a length and a body, without a type byte, as in a connection's first message. The length
   * is checked before the body is read.
   */
  async receiveBody(maxBytes: number): Promise<Buffer> {
    const lengthField = await this.#take(LENGTH_BYTES);
    const length = lengthField.readInt32BE() - LENGTH_BYTES;
    if (length < 0) throw fatal('protocolViolation', 'The message has no valid length.');
    if (length > maxBytes)
      throw fatal('protocolViolation', `The message has ${length} bytes, and this server takes ${maxBytes}.`);
    return this.#take(length);
  }

  async receive(maxBytes: number): Promise<Message> {
    this.#received++;
    if (this.#received % MESSAGES_IN_A_TURN === 0) await setImmediate();
    if (this.#outputBytes > CHUNK_BYTES) await this.flush();
    else if (this.#socket.writableNeedDrain) await this.#drained();
    this.signal.throwIfAborted();
    return { type: (await this.#take(1)).toString('latin1'), body: await this.receiveBody(maxBytes) };
  }

  /** Takes whole frames, and keeps them until the next flush. */
  send(...frames: readonly Uint8Array[]): void {
    this.#output.push(...frames);
    for (const { length } of frames) this.#outputBytes += length;
  }

  /**
   * Writes the queued frames without waiting. The next `flush` or `receive` waits for the client.
   */
  push(): void {
    if (this.#socket.writable && this.#outputBytes > 0) this.#socket.write(Buffer.concat(this.#output));
    this.#output = [];
    this.#outputBytes = 0;
  }

  /** Writes the queued frames, and waits whenever the client is slow to take them. */
  async flush(): Promise<void> {
    const bytes = Buffer.concat(this.#output);
    this.#output = [];
    this.#outputBytes = 0;
    let at = 0;
    try {
      while (at < bytes.length) {
        this.signal.throwIfAborted();
        const chunk = bytes.subarray(at, at + CHUNK_BYTES);
        at += CHUNK_BYTES;
        const hasRoom = this.#socket.write(chunk);
        if (!hasRoom) await this.#drained();
      }
    } finally {
      // After an abort, the unwritten bytes are queued again. Otherwise the error that `close`
      // sends would land in the middle of a frame.
      if (at < bytes.length) this.send(bytes.subarray(at));
    }
  }

  async #drained(): Promise<void> {
    const stalled = (): void =>
      this.abort(fatal('connectionFailure', `The client has read nothing for ${this.#stallMs / 1000} s.`));
    using _ = setTimeout(stalled, this.#stallMs);
    while (this.#socket.writableNeedDrain) await this.#nextSocketEvent();
  }

  /** Ends the connection. The client has `lingerMs` to read what is left. */
  close(last: Diagnostic | undefined, lingerMs: number): void {
    if (last) this.send(diagnosticResponse('FATAL', last));
    this.push();
    this.abort(fatal('connectionFailure', 'The connection is closed.'));
    if (this.#socket.destroyed) return;
    const timer = setTimeout(() => this.#socket.destroy(), lingerMs).unref();
    // A socket that closes over unread input sends a reset, which may overtake the last message.
    this.#socket.removeAllListeners('data').once('close', () => clearTimeout(timer));
    this.#socket.resume().end();
  }
}

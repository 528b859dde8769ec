/** A client that sends any bytes, to try the server with what no driver would send. */
import { createHmac, hash, pbkdf2Sync } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { frame, int32, readDiagnostic, string, type Message } from '@scs/pg-server/internal/wire/messages.ts';
import { PASSWORD } from './served.ts';

export const untyped = (...parts: readonly Buffer[]): Buffer => frame(' ', ...parts).subarray(1);
export const startup = (version = 3 << 16, ...pairs: string[]): Buffer =>
  untyped(int32(version), ...['user', 'analyst', ...pairs, ''].map(string));
export const query = (sql: string): Buffer => frame('Q', string(sql));

/** The messages' types, with the SQLSTATE after each error. */
export const outline = (messages: readonly Message[]): string =>
  messages.map(({ type, body }) => (type === 'E' ? `E(${readDiagnostic(body).code})` : type)).join('');

const hmac = (key: Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();
const saltedPasswords = new Map<string, Buffer>();

export class RawClient implements Disposable {
  readonly socket: Socket;
  /** The body of BackendKeyData. */
  key: Buffer = Buffer.alloc(0);
  #chunks: AsyncIterator<Buffer> | undefined;
  #held: Buffer = Buffer.alloc(0);

  constructor(port: number) {
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true }).on('error', () => undefined);
  }

  [Symbol.dispose](): void {
    this.socket.destroy();
  }

  send(...bytes: readonly Buffer[]): this {
    this.socket.write(Buffer.concat(bytes));
    return this;
  }

  /** Undefined once the server has closed the connection. */
  async take(count: number): Promise<Buffer | undefined> {
    while (this.#held.length < count) {
      const { value, done } = await (this.#chunks ??= this.socket[Symbol.asyncIterator]()).next();
      if (done) return undefined;
      this.#held = Buffer.concat([this.#held, value]);
    }
    const taken = this.#held.subarray(0, count);
    this.#held = this.#held.subarray(count);
    return taken;
  }

  /** Reads up to a message of this type, or to the end. It throws if a frame is cut short. */
  async until(last?: string): Promise<Message[]> {
    const messages: Message[] = [];
    for (let header = await this.take(5); header; header = await this.take(5)) {
      const body = await this.take(header.readInt32BE(1) - 4);
      if (!body) throw new Error('The server ended in the middle of a message.');
      messages.push({ type: header.toString('latin1', 0, 1), body });
      if (messages.at(-1)!.type === last) break;
    }
    return messages;
  }

  /** Gives all that the server says after the password, up to ReadyForQuery. */
  async signIn(hello = startup()): Promise<Message[]> {
    const before = await this.send(hello).until('R');
    const first = 'n=,r=nonce';
    this.send(frame('p', string('SCRAM-SHA-256'), int32(first.length + 3), Buffer.from(`n,,${first}`)));
    const challenge = (await this.until('R'))[0]!.body.toString('utf8', 4);
    const [nonce, salt] = challenge.split(',').map((part) => part.slice(2)) as [string, string];
    if (!saltedPasswords.has(salt))
      saltedPasswords.set(salt, pbkdf2Sync(PASSWORD, Buffer.from(salt, 'base64'), 4096, 32, 'sha256'));
    const key = hmac(saltedPasswords.get(salt)!, 'Client Key');
    const final = `c=biws,r=${nonce}`;
    const proof = hmac(hash('sha256', key, 'buffer'), `${first},${challenge},${final}`).map(
      (byte, i) => byte ^ key[i]!,
    );
    const after = await this.send(frame('p', Buffer.from(`${final},p=${Buffer.from(proof).toString('base64')}`))).until(
      'Z',
    );
    this.key = after.find(({ type }) => type === 'K')?.body ?? this.key;
    return [...before.slice(0, -1), ...after];
  }
}

export const signedIn = async (port: number): Promise<RawClient> => {
  const client = new RawClient(port);
  await client.signIn();
  return client;
};

/** Sends a CancelRequest, and waits until the server has dealt with it. */
export const cancel = async (port: number, key: Buffer): Promise<void> => {
  using client = new RawClient(port).send(untyped(int32(80_877_102), key));
  await once(client.socket.resume(), 'close');
};

/** Listens on 127.0.0.1, signs clients in, and keeps the list of their connections. */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { ScsError } from '@scs/client/core';
import type { Surroundings } from './backend.ts';
import { Connection } from './connection.ts';
import type { Settings } from './engine/calls.ts';
import { checkedSetting } from './settings.ts';
import { Channel, fatal } from './wire/channel.ts';
import { SQLSTATE, SqlStateError, type Diagnostic } from './wire/errors.ts';
import { verifierOf, type Verifier } from './wire/scram.ts';
import { startUp, type Startup } from './wire/startup.ts';

export const HOST = '127.0.0.1';

export interface Limits {
  readonly connections: number;
  readonly signInMs: number;
  /** A client that reads nothing for this long loses its connection. */
  readonly stallMs: number;
  /** After that, it has this long to read why. */
  readonly lingerMs: number;
}
const LIMITS: Limits = { connections: 100, signInMs: 60_000, stallMs: 300_000, lingerMs: 60_000 };

export interface ServerOptions extends Pick<Surroundings, 'engines' | 'answerer'> {
  /** 0 takes any free one. */
  readonly port: number;
  readonly password: string;
  /** Every connection starts with these. */
  readonly settings: Settings;
  readonly log: (line: string) => void;
  readonly limits?: Partial<Limits>;
}

export interface RunningServer extends AsyncDisposable {
  readonly port: number;
}

const CANCEL_SECRET_BYTES = 4;

interface Client {
  readonly connection: Connection;
  readonly channel: Channel;
  /** A request to cancel comes over a new socket, and must repeat this. */
  readonly secret: Buffer;
}

/** Signs clients in, serves them, and lets them cancel or end each other's work. */
class Clients {
  readonly #options: ServerOptions;
  readonly #limits: Limits;
  readonly #verifier: Verifier;
  readonly #surroundings: Surroundings;
  readonly #byPid = new Map<number, Client>();
  /**
   * The clients that have not signed in yet. The oldest makes room for a newcomer, so that silent
   * sockets can't keep a client out.
   */
  readonly #signingIn = new Set<Channel>();
  #lastPid = 0;

  constructor(options: ServerOptions, limits: Limits) {
    this.#options = options;
    this.#limits = limits;
    this.#verifier = verifierOf(options.password);
    this.#surroundings = {
      engines: options.engines,
      answerer: options.answerer,
      activity: () => [...this.#byPid.values()].map(({ connection }) => connection.activity),
      signal: (pid, kind) => {
        const client = this.#byPid.get(pid);
        if (kind === 'cancel') client?.connection.cancel();
        else client?.channel.abort(fatal('adminShutdown', 'pg_terminate_backend() ended this connection.'));
      },
    };
  }

  /** Serves one socket from its first message to its last. Throws SqlStateError. */
  async serve(channel: Channel): Promise<void> {
    const startup = await this.#signIn(channel);
    if (startup.kind === 'cancel') {
      const client = this.#byPid.get(startup.pid);
      if (client && timingSafeEqual(client.secret, startup.secret)) client.connection.cancel();
      return;
    }
    const { connection, secret } = this.#admit(channel, startup.settings);
    try {
      await connection.serve(secret);
    } finally {
      this.#byPid.delete(connection.pid);
    }
  }

  async #signIn(channel: Channel): Promise<Startup> {
    this.#signingIn.add(channel);
    if (this.#signingIn.size > this.#limits.connections) {
      const [oldest] = this.#signingIn;
      this.#abortSignIn(oldest!);
    }
    using _ = setTimeout(() => this.#abortSignIn(channel), this.#limits.signInMs);
    try {
      return await startUp(channel, this.#verifier);
    } finally {
      this.#signingIn.delete(channel);
    }
  }

  #abortSignIn(channel: Channel): void {
    this.#signingIn.delete(channel);
    channel.abort(fatal('queryCanceled', 'The client did not sign in in time.'));
  }

  #admit(channel: Channel, clientSettings: ReadonlyMap<string, string>): Client {
    if (this.#byPid.size >= this.#limits.connections)
      throw fatal('tooManyConnections', `This server takes ${this.#limits.connections} connections. Close some.`);
    const checked = [...clientSettings].map(([name, value]) => [name, checkedSetting(name, value)] as const);
    const settings = { ...this.#options.settings, ...Object.fromEntries(checked) };
    this.#options.answerer.checkSettings(settings);
    this.#lastPid++;
    const connection = new Connection(this.#lastPid, channel, settings, this.#surroundings);
    const client = { connection, channel, secret: randomBytes(CANCEL_SECRET_BYTES) };
    this.#byPid.set(connection.pid, client);
    return client;
  }
}

/** Throws ScsError if the port can't be had. */
export const startServer = async (options: ServerOptions): Promise<RunningServer> => {
  const { log } = options;
  const limits = { ...LIMITS, ...options.limits };
  const clients = new Clients(options, limits);
  const open = new Map<Channel, { socket: Socket; served: Promise<void> }>();

  const finalDiagnostic = (error: unknown): Diagnostic => {
    if (error instanceof SqlStateError) return error.diagnostic;
    log(`A connection ended by a bug: ${error instanceof Error ? error.stack : String(error)}`);
    return { code: SQLSTATE.internalError, message: `The server has a bug: ${String(error)}` };
  };

  const server = createServer({ noDelay: true }, (socket) => {
    const channel = new Channel(socket, limits.stallMs);
    const served = clients
      .serve(channel)
      .then(() => undefined, finalDiagnostic)
      .then((last) => channel.close(last, limits.lingerMs));
    open.set(channel, { socket, served });
    socket.once('close', () => open.delete(channel));
  });
  await once(server.listen(options.port, HOST), 'listening').catch((cause: NodeJS.ErrnoException) => {
    throw new ScsError('PortTaken', `Port ${options.port} can't be used (${cause.code}). Give another with --port.`);
  });
  server.on('error', (error) => log(`A connection could not be accepted: ${error.message}`));
  return {
    port: (server.address() as AddressInfo).port,
    [Symbol.asyncDispose]: async () => {
      server.close();
      for (const [channel, { socket, served }] of open) {
        channel.abort(fatal('adminShutdown', 'The server is stopping.'));
        await served;
        socket.destroy();
      }
    },
  };
};

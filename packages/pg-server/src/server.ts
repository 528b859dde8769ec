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
import { verifierOf } from './wire/scram.ts';
import { startUp } from './wire/startup.ts';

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

/** Throws ScsError if the port can't be had. */
export const startServer = async (options: ServerOptions): Promise<RunningServer> => {
  const { engines, answerer, log } = options;
  const limits = { ...LIMITS, ...options.limits };
  const verifier = verifierOf(options.password);
  const clients = new Map<number, { connection: Connection; channel: Channel; secret: Buffer }>();
  const open = new Map<Channel, { socket: Socket; served: Promise<void> }>();
  /**
   * The clients that have not signed in yet. The oldest makes room for a newcomer, so that silent
   * sockets can't keep a client out.
   */
  const signingIn = new Set<Channel>();
  let lastPid = 0;
  const around: Surroundings = {
    engines,
    answerer,
    activity: () => [...clients.values()].map(({ connection }) => connection.activity),
    signal: (pid, kind) => {
      if (kind === 'cancel') clients.get(pid)?.connection.cancel();
      else clients.get(pid)?.channel.abort(fatal('adminShutdown', 'pg_terminate_backend() ended this connection.'));
    },
  };

  const signIn = async (channel: Channel): ReturnType<typeof startUp> => {
    const giveUp = (late: Channel): void => {
      signingIn.delete(late);
      late.abort(fatal('queryCanceled', 'The client did not sign in in time.'));
    };
    if (signingIn.add(channel).size > limits.connections) giveUp(signingIn.values().next().value!);
    using _ = setTimeout(giveUp, limits.signInMs, channel);
    try {
      return await startUp(channel, verifier);
    } finally {
      signingIn.delete(channel);
    }
  };

  const converse = async (channel: Channel): Promise<void> => {
    const startup = await signIn(channel);
    if (startup.kind === 'cancel') {
      const client = clients.get(startup.pid);
      return client && timingSafeEqual(client.secret, startup.secret) ? client.connection.cancel() : undefined;
    }
    if (clients.size >= limits.connections)
      throw fatal('tooManyConnections', `This server takes ${limits.connections} connections. Close some.`);
    const given = [...startup.settings].map(([name, value]) => [name, checkedSetting(name, value)] as const);
    const settings = { ...options.settings, ...Object.fromEntries(given) };
    answerer.checkSettings(settings);
    const connection = new Connection(++lastPid, channel, settings, around);
    const secret = randomBytes(4);
    clients.set(connection.pid, { connection, channel, secret });
    try {
      await connection.serve(secret);
    } finally {
      clients.delete(connection.pid);
    }
  };

  const finalDiagnostic = (error: unknown): Diagnostic => {
    if (error instanceof SqlStateError) return error.diagnostic;
    log(`A connection ended by a bug: ${error instanceof Error ? error.stack : String(error)}`);
    return { code: SQLSTATE.internalError, message: `The server has a bug: ${String(error)}` };
  };

  const server = createServer({ noDelay: true }, (socket) => {
    const channel = new Channel(socket, limits.stallMs);
    const served = converse(channel)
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

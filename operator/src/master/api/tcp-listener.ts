/**
 * A TCP listener that limits the connections per client address (rules N1, N7). Each connection
 * costs about 80 KB even when idle, and gRPC has no limit of its own.
 */
import { createServer, type Socket } from 'node:net';
import { listen, parseHostPort } from '@scs/runtime';

export interface TcpListener {
  readonly port: number;
  /** Stops accepting connections. */
  close(): void;
  /** Destroys the open connections. */
  end(): void;
}

/** Listens on `host:port`, where port 0 picks a free one. Rejects if the port is in use. */
export const listenWithLimit = async (
  address: string,
  maxConnectionsPerIp: number,
  onConnection: (socket: Socket) => void,
): Promise<TcpListener> => {
  const open = new Map<string, Set<Socket>>();
  const server = createServer((socket) => {
    const { remoteAddress: from = '' } = socket;
    const sockets = open.get(from) ?? new Set();
    if (sockets.size >= maxConnectionsPerIp) return void socket.destroy();
    open.set(from, sockets.add(socket));
    socket.once('close', () => {
      sockets.delete(socket);
      if (sockets.size === 0) open.delete(from);
    });
    onConnection(socket);
  });
  const port = await listen(server, parseHostPort(address));
  // Running out of file descriptors emits an error, which would end the process if unhandled.
  server.on('error', (error) => process.emitWarning(error));
  return {
    port,
    close: () => void server.close(),
    end: () => {
      for (const sockets of open.values()) for (const socket of sockets) socket.destroy();
    },
  };
};

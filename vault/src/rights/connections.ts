/**
 * Limits the connections to the subject rights service. At the limit, a new connection evicts the
 * oldest idle one. Silent connections therefore cannot lock others out, even if a load balancer
 * gives all callers one address.
 */
import type { Socket } from 'node:net';

export interface ConnectionLimits {
  readonly all: number;
  readonly ofAddress: number;
}
/** A browser opens six connections, and 64 visitors may have a load balancer's address. */
const BOUNDS: ConnectionLimits = { all: 1024, ofAddress: 384 };

type RemoteEndpoint = Pick<Socket, 'remoteAddress' | 'remotePort'>;
interface TrackedSocket extends RemoteEndpoint {
  once(event: 'close', listener: () => void): unknown;
  destroy(): unknown;
}
interface Connection {
  readonly socket: TrackedSocket;
  readonly address: string;
  /** The number of authenticated requests in progress. A busy connection is never evicted. */
  busy: number;
}
/** The name is the same for a connection's TCP socket and its TLS socket. */
const nameOf = ({ remoteAddress, remotePort }: RemoteEndpoint): string => `${remoteAddress} ${remotePort}`;

export class Connections {
  readonly #bounds: ConnectionLimits;
  /** Ordered from oldest to newest. */
  readonly #open = new Map<string, Connection>();
  constructor(bounds = BOUNDS) {
    this.#bounds = bounds;
  }

  enter(socket: TrackedSocket): void {
    const name = nameOf(socket);
    const address = socket.remoteAddress ?? '';
    this.#open.set(name, { socket, address, busy: 0 });
    socket.once('close', () => {
      // The caller may have connected again from the same port.
      if (this.#open.get(name)?.socket === socket) this.#open.delete(name);
    });
    const ofAddress = [...this.#open.values()].filter(({ address: other }) => other === address).length;
    if (ofAddress > this.#bounds.ofAddress) this.#evictOldestIdle(address);
    else if (this.#open.size > this.#bounds.all) this.#evictOldestIdle(this.#busiestAddress());
  }
  /** Protects the connection from eviction until the returned function is called. */
  hold(ends: RemoteEndpoint): () => void {
    const connection = this.#open.get(nameOf(ends));
    if (!connection) return () => undefined;
    connection.busy++;
    return () => void connection.busy--;
  }

  #evictOldestIdle(address: string): void {
    for (const [name, connection] of this.#open) {
      if (connection.address !== address || connection.busy !== 0) continue;
      this.#open.delete(name);
      connection.socket.destroy();
      return;
    }
  }
  #busiestAddress(): string {
    const byAddress = Map.groupBy(this.#open.values(), ({ address }) => address);
    let busiest = { address: '', count: 0 };
    for (const [address, connections] of byAddress)
      if (connections.length > busiest.count) busiest = { address, count: connections.length };
    return busiest.address;
  }
}

/**
 * A gRPC channel that is recreated if it cannot connect in time, since grpc-js has no connect
 * timeout. When packets are dropped, as after a pod's replacement or a partition, the kernel's
 * backoff would otherwise delay the connection for minutes after the network recovers.
 */
import { isIP } from 'node:net';
import { Client, connectivityState, type ChannelCredentials, type ChannelOptions } from '@grpc/grpc-js';
import { grpcProxyFor, NO_SERVER_NAME } from '@scs/runtime';
import { closeRefusedTunnels } from './refused-tunnels.ts';

/** This exceeds a handshake on a busy machine, and the pause between two attempts. */
const CONNECT_TIMEOUT_MS = 8_000;

/**
 * Creates a client with the proxy that `grpcProxyFor` chooses. grpc-js takes a proxy only from the
 * environment, and exempts every host that merely ends like an entry of no_proxy. It reads the
 * variables in its constructor, so they are overridden just for that call.
 */
const newClient = (address: string, credentials: ChannelCredentials, options: ChannelOptions): Client => {
  const proxy = options['grpc.enable_http_proxy'] === 0 ? undefined : grpcProxyFor(address, process.env);
  if (proxy === undefined) return new Client(address, credentials, { ...options, 'grpc.enable_http_proxy': 0 });
  const { grpc_proxy = '', no_grpc_proxy = '' } = process.env;
  Object.assign(process.env, { grpc_proxy: proxy, no_grpc_proxy: 'localhost' });
  try {
    return new Client(address, credentials, options);
  } finally {
    Object.assign(process.env, { grpc_proxy, no_grpc_proxy });
  }
};

/** grpc-js would send an address as the server's name. Our credentials check a server's identity, and not its host. */
const serverNameFor = (address: string): ChannelOptions => {
  const host = address.replace(/:\d+$/, '').replaceAll(/[[\]]/g, '');
  return isIP(host) ? { 'grpc.ssl_target_name_override': NO_SERVER_NAME } : {};
};

export class ReconnectingChannel {
  readonly #make: () => Client;
  readonly #connectTimeoutMs: number;
  #client: Client;
  #closed = false;

  /** Connects on the first call. Calls waiting on an abandoned channel fail with UNAVAILABLE. */
  constructor(
    address: string,
    credentials: ChannelCredentials,
    options: ChannelOptions,
    connectTimeoutMs = CONNECT_TIMEOUT_MS,
  ) {
    closeRefusedTunnels();
    // With the global subchannel pool, the new channel would wait for the old one's attempt.
    this.#make = () =>
      newClient(address, credentials, { ...serverNameFor(address), ...options, 'grpc.use_local_subchannel_pool': 1 });
    this.#connectTimeoutMs = connectTimeoutMs;
    this.#client = this.#begin();
  }
  /** Returns the current client. Do not keep it, because it may be replaced. */
  client(): Client {
    return this.#client;
  }
  close(): void {
    this.#closed = true;
    this.#client.close();
  }

  #begin(): Client {
    const client = this.#make();
    this.#watch(client);
    return client;
  }
  /** Replaces the client if it does not connect in time. `since` is when it began trying. */
  #watch(client: Client, since?: number): void {
    const channel = client.getChannel();
    const state = channel.getConnectivityState(false);
    const { IDLE, READY } = connectivityState;
    const isSettled = state === IDLE || state === READY;
    const from = since ?? Date.now();
    channel.watchConnectivityState(state, isSettled ? Infinity : from + this.#connectTimeoutMs, (late) => {
      if (this.#closed) return;
      if (!late) return this.#watch(client, isSettled ? undefined : from);
      this.#client = this.#begin();
      client.close();
    });
  }
}

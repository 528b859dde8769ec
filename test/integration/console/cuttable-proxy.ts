/** A connection to the test's API server that a test can cut. */
import { connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { listen } from '@scs/runtime';

export const cuttableProxyTo = async (server: string) => {
  const sockets = new Set<Socket>();
  let isUp = true;
  const relay = createServer((near) => {
    if (!isUp) return void near.destroy();
    sockets.add(near);
    pipeline(near, connect(Number(new URL(server).port), '127.0.0.1'), near, () => sockets.delete(near));
  });
  const cut = (): void => {
    isUp = false;
    for (const socket of sockets) socket.destroy();
  };
  return {
    server: `https://127.0.0.1:${await listen(relay, { host: '127.0.0.1', port: 0 })}`,
    cut,
    fix: () => void (isUp = true),
    [Symbol.dispose]: () => {
      cut();
      relay.close();
    },
  };
};

/** Promise wrappers for starting and stopping servers. */
import type { Server as HttpServer } from 'node:http';
import type { ListenOptions, Server } from 'node:net';

/** Resolves with the bound port. Port 0 picks a free one. Rejects if the address is in use. */
export const listen = (server: Server, at: ListenOptions): Promise<number> =>
  new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(at, () => {
      server.off('error', reject);
      const bound = server.address();
      resolve(typeof bound === 'object' && bound !== null ? bound.port : 0);
    });
  });

/** Closes the server and its open connections. */
export const close = (server: Pick<HttpServer, 'close' | 'closeAllConnections'>): Promise<void> =>
  new Promise((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });
